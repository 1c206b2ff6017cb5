"""With each field of the spec, a long simulation equals one that reconciles each machine at each answer."""

import random
from datetime import UTC, datetime, timedelta

import pytest

from fivespot.core import Delays, Fleet, simulate
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.simulation.shortcuts import (
    FIELDS,
    SAME_FOR_EACH_MACHINE,
    SAME_IN_EACH_WINDOW,
    FieldList,
    may_copy_windows,
)
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, OVERRIDE
from tests.core.library.simulation.checked_runs import checked
from tests.core.library.simulation.spec_samples import AGENT, SAMPLES, TAINT, WAYS, ways_with, with_field
from tests.support import builders
from tests.support.desks import plain_desk, stored
from tests.support.sizes import seeds, sized

CLOCK_CHANGES = [
    ("Europe/Zurich", datetime(2026, 3, 29, tzinfo=UTC)),
    ("America/New_York", datetime(2026, 11, 1, tzinfo=UTC)),
]


def random_weeks(chance):
    """Return providers, a start and a length. Copies begin on a weekday; a weekend changes the clocks."""
    zone, sunday = chance.choice(CLOCK_CHANGES)
    opens, closes = f"{chance.randrange(17, 23)}:{chance.randrange(60):02}", f"0{chance.randrange(4, 9)}:30"
    windows = [{"days": ["mon-fri"], "start": opens, "end": closes}]
    if chance.random() < sized(1, 0.7):
        windows += [{"days": ["sat-sun"], "start": "00:00", "end": "24:00"}]
        windows += [{"days": ["mon"], "start": "00:00", "end": closes}]
    if chance.random() < sized(0, 0.5):
        # About as long as a host needs to join or to leave.
        windows += [
            {"days": [day], "start": "12:00", "end": f"12:0{chance.randint(1, 3)}"} for day in ("wed", "thu")
        ]
    providers = [
        builders.provider("TimeBasedSpotSchedule", "nights", timezone=zone, windows=windows),
        builders.composite("nights", anyOf=[builders.reference()]),
    ]
    weeks = sized(1, 3)
    start = sunday - timedelta(days=6 + 7 * (weeks // 2), minutes=-chance.randrange(24 * 60))
    return providers, start, timedelta(weeks=weeks, days=1)


def test_each_field_has_a_sample_that_a_way_accepts():
    assert set(SAMPLES) == set(FIELDS), "give each field of the spec a value in SAMPLES"
    assert [field for field in SAMPLES if not ways_with(field)] == []
    assert set(SAME_FOR_EACH_MACHINE) <= set(FIELDS)


@pytest.mark.quick(0)
@pytest.mark.ci(2)
@pytest.mark.parametrize("seed", seeds(1, 2))
@pytest.mark.parametrize("way", WAYS)
def test_weeks_with_each_field_equal_their_reconciles(way, seed, subtests):
    chance = random.Random(f"{way} {seed}")
    fields = [field for field in SAMPLES if way in ways_with(field)]
    for field in fields:
        providers, start, length = random_weeks(chance)
        value = chance.choice(SAMPLES[field])
        # The twin and the machine without the field show a group that is too large.
        machines = [with_field(way, f"desk-{n}", field, value) for n in range(sized(1, 2))]
        documents = [*providers, *machines, *sized([], [WAYS[way]("desk-a")])]
        if chance.random() < sized(0, 0.3):
            documents = stored(documents, start)
        delays = Delays(
            **{it: timedelta(seconds=chance.randrange(100)) for it in ("provision", "join", "remove")}
        )
        with subtests.test(field=field, value=value):
            checked(Fleet.from_documents(documents), start, length=length, delays=delays)


@pytest.mark.quick(0)
@pytest.mark.ci(10)
@pytest.mark.parametrize("seed", seeds(2, 40))
def test_copies_after_a_script_equal_their_reconciles(seed):
    chance = random.Random(seed)
    providers, start, length = random_weeks(chance)
    way, names = list(WAYS)[seed % 2], ["desk-1", "desk-2"]
    spec = chance.choice(
        [{}, AGENT, {"reclaim": {"rejoinAfter": "3h", "onUnlock": True, "requireAgent": True}}]
    )
    edits = [{"killSwitch": True}, {"killSwitch": False}, {"enabled": False}, {"enabled": True}]
    edits += [{"notice": "1h"}, {"notice": None}, {"nodeTaints": [TAINT]}, {"killIfCommands": ["steam"]}]
    hours = {"windows": [{"days": ["mon-sun"], "start": "21:00", "end": chance.choice(["21:01", "05:00"])}]}
    events = [
        *({"edit": names, "spec": it} for it in edits),
        {"reclaim": names},
        {"release": names},
        {"unreadable": "tbss/nights", "for": f"{chance.randint(1, 24)}h"},
        {"edit": "tbss/nights", "spec": hours},
    ]
    script = [
        {"at": start + timedelta(minutes=minutes), **chance.choice(events)}
        for minutes in sorted(chance.sample(range(3 * 24 * 60), chance.randint(1, 3)))
    ]
    documents = [*providers, *(WAYS[way](name, **spec) for name in names)]
    checked(
        Fleet.from_documents(chance.choice([documents, stored(documents, start)])),
        start,
        script,
        length=length,
    )


def test_end_of_an_interrupted_join_is_not_copied():
    windows = [{"days": ["mon-sun"], "start": f"{hour}:00", "end": f"{hour}:01"} for hour in (12, 13)]
    windows += [{"days": ["mon-sun"], "start": "18:00", "end": "20:00"}]
    schedule = builders.provider("TimeBasedSpotSchedule", "nights", windows=windows)
    checked(
        Fleet.from_documents([schedule, builders.scheduled_machine("desk-1")]), length=timedelta(hours=12)
    )


@pytest.mark.quick(0)
@pytest.mark.parametrize("way", WAYS)
def test_field_that_is_not_listed_prevents_the_shortcut(way):
    for field in (it for it in SAMPLES if way in ways_with(it)):
        spec = read_machine(with_field(way, "desk-1", field, SAMPLES[field][0])).spec
        others = FieldList(set(FIELDS) - {field})
        assert FieldList(FIELDS).covers(spec)
        assert not others.covers(spec), field
        assert not others.covers_edit({field.partition(".")[0]: {}}), field


@pytest.mark.quick(0)
@pytest.mark.parametrize("way", WAYS)
def test_listed_fields_keep_the_shortcuts(way):
    for field in (it for it in SAME_IN_EACH_WINDOW if way in ways_with(it)):
        assert may_copy_windows(read_machine(with_field(way, "desk-1", field, SAMPLES[field][0]))), field
    fleet = Fleet.from_documents([*(WAYS[way](f"desk-{n}", notice="1h") for n in range(2))])
    start = CLOCK_CHANGES[0][1]
    assert len(simulate(fleet, start=start, end=start + timedelta(hours=1)).groups) == 1


def test_only_a_known_annotation_of_ours_keeps_the_copies():
    def copied(key):
        return may_copy_windows(
            read_machine(plain_desk("a") | {"metadata": {"name": "a", "annotations": {key: ""}}})
        )

    assert [copied(key) for key in ("room", CAPI_PAUSED_ANNOTATION, OVERRIDE, "5spot.finos.org/new")] == [
        True,
        True,
        False,
        False,
    ]
