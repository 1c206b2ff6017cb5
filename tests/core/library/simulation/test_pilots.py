"""Machines that get the reactions of a pilot have the same changes as each of them alone."""

import random
from datetime import UTC, datetime, timedelta

import pytest

from fivespot.core import Delays, Fleet, Policy
from fivespot.core.library.simulation.grouping import group_machines
from fivespot.core.library.simulation.pilots import places_from_pilots
from fivespot.core.names import OVERRIDE
from tests.core.library.simulation.checked_runs import checked
from tests.core.library.simulation.spec_samples import SAMPLES, WAYS, ways_with, with_field
from tests.support import builders
from tests.support.desks import MONDAY, nights, plain_desk, stored
from tests.support.random_desks import CASES, random_fleet_with_weeks
from tests.support.sizes import seeds

NOON = MONDAY + timedelta(hours=12)
NIGHT = MONDAY + timedelta(hours=23)
DAYS = timedelta(days=2)
NAMES = ["desk-0", "desk-1", "desk-2", "desk-3"]
WEEKS = [nights(f"18:{n}0", f"06:{n}0", name=f"week-{n}") for n in range(4)]
REFERENCES = [builders.reference(f"week-{n}") for n in range(4)]


def own_weeks(make=plain_desk, **spec):
    return [make(name, schedule=it, **spec) for name, it in zip(NAMES, REFERENCES, strict=True)]


def followers(documents, start, **arguments):
    """Return the machines that follow a pilot, after comparing each machine with its own simulation."""
    fleet = Fleet.from_documents(documents, strict=False)
    checked(fleet, start, length=DAYS, **arguments)
    places = places_from_pilots(
        group_machines(fleet.machines, {}),
        fleet.providers,
        scripted=(),
        start=start,
        end=start + DAYS,
        policy=Policy(),
        delays=arguments.get("delays", Delays()),
    )
    return sorted(key.removeprefix("default/") for key in places)


def with_last_week(*windows, **spec):
    daily = [{"days": ["mon-sun"], "start": start, "end": end} for start, end in windows]
    return [*WEEKS[:3], builders.provider("TimeBasedSpotSchedule", "week-3", windows=daily, **spec)]


@pytest.mark.quick(2)
@pytest.mark.parametrize("is_stored", [True, False])
@pytest.mark.parametrize("start", [NOON, NIGHT])
@pytest.mark.parametrize("way", WAYS)
def test_machines_with_own_weeks_follow_a_pilot(way, start, is_stored):
    documents = [*WEEKS, *own_weeks(WAYS[way], killIfCommands=["java"])]
    assert followers(stored(documents, start) if is_stored else documents, start) == NAMES


@pytest.mark.quick(0)
def test_released_machines_follow_a_pilot():
    script = [{"at": "10m", "reclaim": NAMES[0]}, {"at": "20m", "release": NAMES[0]}]
    objects = stored([*WEEKS, *own_weeks(killIfCommands=["java"])], NIGHT, script=script)
    assert objects[len(WEEKS)]["status"]["reclaim"]["history"]
    assert followers(objects, NIGHT) == NAMES


@pytest.mark.quick(0)
def test_unsuitable_week_follows_no_pilot(subtests):
    weeks = {
        "short window": with_last_week(("18:00", "18:01")),
        "short gap": with_last_week(("18:00", "20:00"), ("20:01", "06:00")),
        "could flap": with_last_week(("18:00", "18:05")),
        "just closed": with_last_week(("08:00", "12:00")),
        "never opens again": with_last_week(("18:00", "20:00"), validThrough="2026-03-02"),
        "unknown days": with_last_week(("18:00", "06:00"), validFrom="2026-03-03", otherDaysUnknown=True),
        "missing": WEEKS[:3],
    }
    for name, schedules in weeks.items():
        with subtests.test(name):
            assert followers([*schedules, *own_weeks(builders.scheduled_machine)], NOON) == NAMES[:3]


@pytest.mark.quick(0)
def test_window_shorter_than_a_slow_join_is_simulated():
    documents = [*with_last_week(("18:00", "19:00")), *own_weeks(builders.scheduled_machine)]
    assert followers(documents, NOON, delays=Delays(join=timedelta(hours=2))) == NAMES[:3]


@pytest.mark.quick(0)
def test_machines_that_are_not_at_rest_follow_no_pilot(subtests):
    changed_at = ["2026-03-02T22:57:00Z", "2026-03-02T22:58:00Z"]
    waits = {"type": "Scheduled", "status": "False", "reason": "WaitingForOwner"}
    edits = {
        "notice": {"spec.notice": "1h"},
        "override": {"metadata.annotations": {OVERRIDE: "off until 2026-03-04T00:00:00Z"}},
        "opening": {"status.phase": "Pending"},
        "owner": {"status.conditions": [waits]},
        "other answer": {"status.spotSchedule.active": False},
        "other schedule": {"status.spotSchedule.heldFrom": "TimeBasedSpotSchedule/old"},
        "no answer": {"status.spotSchedule.resolved": False},
        "unannounced changes": {"status.spotSchedule.changedAt": changed_at},
        "overdue": {"status.nextCleanup": "2026-03-02T06:00:00Z"},
        "hold": {"status.reclaim": {"state": "Held", "observedAt": "2026-03-02T22:00:00Z"}},
    }
    objects = stored([*WEEKS, *own_weeks()], NIGHT)
    for name, edit in edits.items():
        with subtests.test(name):
            assert followers([*objects[:4], *(builders.changed(it, edit) for it in objects[4:])], NIGHT) == []


@pytest.mark.quick(0)
def test_pilot_without_time_to_repeat_itself_is_unused():
    assert followers([*WEEKS, *own_weeks()], datetime(9975, 1, 1, 12, tzinfo=UTC)) == []


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "event",
    [
        {"reclaim": "desk-0"},
        {"unreadable": "tbss/week-0", "for": "12h"},
        {"edit": "desk-0", "spec": {"infrastructureSpec": {"spec": {"address": "desk-1.invalid"}}}},
    ],
)
def test_script_reaches_a_machine_among_followers(event):
    fleet = Fleet.from_documents([*WEEKS, *own_weeks(builders.scheduled_machine)])
    checked(fleet, NOON, [{"at": "13:00", **event}, {"at": "23:00", **event}])


@pytest.mark.quick(0)
@pytest.mark.parametrize("way", WAYS)
def test_own_weeks_with_each_field_equal_their_reconciles(way, subtests):
    weeks = with_last_week(("18:00", "18:12"), ("18:24", "11:48"))  # just long enough for a pilot
    for field in (it for it in SAMPLES if way in ways_with(it)):
        value = SAMPLES[field][-1]
        machines = [with_field(way, name, field, value) for name in NAMES]
        machines = [
            builders.changed(it, {"spec.schedule.name": reference["name"]})
            for it, reference in zip(machines, REFERENCES, strict=True)
        ]
        with subtests.test(field=field, value=value):
            fleet = Fleet.from_documents([*weeks, *machines], strict=False)
            checked(fleet, NOON, length=timedelta(days=1))


@pytest.mark.quick(1)
@pytest.mark.ci(10)
@pytest.mark.parametrize("seed", seeds(1, 3))
@pytest.mark.parametrize(
    ("state", "plain"), [*CASES, *[it for it in CASES if it[0] in {"new", "at rest"}] * 3]
)
def test_random_weeks_equal_their_reconciles(seed, state, plain, request):
    chance = random.Random(request.node.name)
    timeouts = {it: chance.choice(SAMPLES[it]) for it in ("gracefulShutdownTimeout", "nodeDrainTimeout")}
    spec = chance.choice([{}, {}, timeouts, timeouts, {"notice": "1h"}, {"enabled": False}])
    made = random_fleet_with_weeks(request.node.name, state, plain=plain, **spec)
    longest = chance.choice([1, 100, 1500])
    delays = Delays(
        **{it: timedelta(seconds=chance.randrange(longest)) for it in ("provision", "join", "remove")}
    )
    script = chance.choice([[], made.script])
    checked(Fleet.from_documents(made.documents), made.start, script, length=timedelta(days=3), delays=delays)
