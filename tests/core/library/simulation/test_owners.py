"""Owners who are at their desks: by a script, or by a stored status. `nights` lasts from 19:00 to 07:00."""

import random
from datetime import timedelta

import pytest

from fivespot.core import Fleet, InvalidSpec, Phase, explain
from fivespot.core.api import reasons
from fivespot.core.library.simulation.as_json import as_json
from fivespot.core.protocol.request import KEEP_REASON
from tests.core.library.simulation.checked_runs import checked
from tests.support import builders
from tests.support.builders import changed
from tests.support.desks import MONDAY, nights, plain_desk, reclaimed
from tests.support.sizes import seeds

NOON = MONDAY + timedelta(hours=12)
EVENING = MONDAY + timedelta(hours=20)
DAY = timedelta(days=1)
NIGHTS = nights("19:00", "07:00", "UTC")
GAMES = {"killIfCommands": ["steam"]}
AWAY = {**GAMES, "reclaim": {"awayFor": "10m"}}


def present(start, end=None, name="desk"):
    return {"at": start, "present": name} | ({"until": end} if end else {})


def run_of(machines, script=(), start=NOON, length=DAY, schedule=NIGHTS):
    fleet = Fleet.from_documents([schedule, *machines])
    assert fleet.problems == ()
    return checked(fleet, start, script, length=length)


def loans(story):
    return [f"{it.start:%H:%M}-{it.end:%H:%M}" for it in story.intervals if it.phase is Phase.ACTIVE]


def reclaims(story):
    return sum(it.after is Phase.EMERGENCY_REMOVE for it in story.changes)


EVENINGS = {
    "nobody": (AWAY, [], ["19:00-07:00"], 0),
    "works late": (AWAY, [present("18:00", "23:00")], ["23:10-07:00"], 0),
    "arrives at the opening": (AWAY, [present("19:00", "23:00")], ["23:10-07:00"], 0),
    "comes back": (AWAY, [present("20:00", "23:00")], ["19:00-20:00", "23:10-07:00"], 1),
    "has just left": (AWAY, [present("13:00", "18:55")], ["19:05-07:00"], 0),
    "has left in time": (AWAY, [present("13:00", "18:50")], ["19:00-07:00"], 0),
    "stays": (AWAY, [present("20:00")], ["19:00-20:00"], 1),
    "overlap": (AWAY, [present("18:00", "23:00"), present("20:00", "21:00")], ["23:10-07:00"], 0),
    "short break": (AWAY, [present("18:00", "20:00"), present("20:09", "21:00")], ["21:10-07:00"], 0),
    "early release": (
        AWAY, [present("20:00", "23:00"), {"at": "21:00", "release": "desk"}],
        ["19:00-20:00", "23:10-07:00"], 1,
    ),
    "operator": (AWAY, [{"at": "8h", "reclaim": "desk", "reason": "process-match: x"}], ["19:00-20:00"], 1),
    "longer by an edit": (
        AWAY,
        [present("18:00", "20:00"), {"at": "20:05", "edit": "desk", "spec": {"reclaim": {"awayFor": "1h"}}}],
        ["21:00-07:00"], 0,
    ),
    "unlock with awayFor": (
        {"reclaim": {"onUnlock": True, "awayFor": "10m"}}, [present("18:00", "23:00")], ["23:10-07:00"], 0,
    ),
    "unlock before the loan": ({"reclaim": {"onUnlock": True}}, [present("18:00")], [], 0),
    "unlock in the loan": ({"reclaim": {"onUnlock": True}}, [present("20:00")], ["19:00-20:00"], 1),
    "program before the loan": (GAMES, [present("18:00", "23:00")], [], 1),
    "program that has ended": (GAMES, [present("13:00", "19:00")], ["19:00-07:00"], 0),
}  # fmt: skip


@pytest.mark.quick(0)
def test_presence_decides_when_the_node_is_lent(subtests):
    for name, (spec, script, lent, count) in EVENINGS.items():
        with subtests.test(name):
            (story,) = run_of([plain_desk("desk", **spec)], script).machines
            assert (loans(story), reclaims(story)) == (lent, count)


@pytest.mark.quick(0)
def test_fridays_game_costs_its_own_time_and_away_for():
    windows = [
        {"days": ["mon-fri"], "start": "19:00", "end": "07:00"},
        {"days": ["sat-sun"], "start": "07:00", "end": "07:00"},
    ]
    schedule = builders.provider("TimeBasedSpotSchedule", "nights", timezone="UTC", windows=windows)
    rejoins = {"away": {"awayFor": "15m"}, "next": {"rejoin": "NextWindow"}, "timer": {"rejoinAfter": "15m"}}
    machines = [plain_desk(name, **GAMES, reclaim=it) for name, it in rejoins.items()]
    script = [present("friday 19:30", "23:30", list(rejoins))]
    run = run_of(machines, script, length=7 * DAY, schedule=schedule)
    lost = [(108 - it.hours_active, reclaims(it)) for it in run.machines]
    assert lost == [(4.25, 1), (59.5, 1), (7.75, 5)]


@pytest.mark.parametrize("way", [plain_desk, builders.scheduled_machine])
def test_program_reclaims_each_loan_while_it_runs(way):
    machine = way("desk", **GAMES, reclaim={"rejoinAfter": "1h"})
    (story,) = run_of([machine], [present("20:00", "22:00")]).machines
    assert [it.at.hour for it in story.changes if it.after is Phase.EMERGENCY_REMOVE] == [20, 21]
    assert [it[:2] for it in loans(story)] == ["19", "23"]


def test_owner_at_the_start_causes_no_reclaim():
    (story,) = run_of([plain_desk("desk", **AWAY)], [present("now", "21:00")], EVENING).machines
    assert (loans(story)[0], reclaims(story)) == ("21:10-07:00", 0)


def test_waiting_is_an_interval_but_no_transition():
    run = run_of([plain_desk("desk", **AWAY), plain_desk("idle", **AWAY)], [present("18:00")])
    desk, idle = as_json(run)["machines"]
    causes = [it["cause"].partition(":")[0] for it in desk["intervals"]]
    assert causes == [reasons.SCHEDULE_INACTIVE, reasons.WAITING_FOR_OWNER, reasons.SCHEDULE_INACTIVE]
    assert "the owner of Node pc has been away for 10m" in desk["intervals"][1]["cause"]
    assert (desk["transitions"], idle["transitions"], len(run.machines[1].changes)) == (0, 4, 5)


def test_presence_without_an_agent_says_so():
    run = run_of([plain_desk("desk", reclaim={})], [present("20:00", "21:00")])
    assert "spec.killIfCommands or reclaim.onUnlock" in run.script[0].ignored
    assert loans(run.machines[0]) == ["19:00-07:00"]


def test_owner_belongs_to_the_node():
    machines = [plain_desk(name, "pc", **AWAY) for name in ("desk", "twin")]
    assert loans(run_of(machines, [present("18:00", "20:00", "twin")]).machines[0]) == ["20:10-07:00"]


def test_refused_presence_names_field_and_remedy(subtests):
    for entry, field, remedy in [
        (present("20:00", name="nights"), "present", "name a machine"),
        (present("20:00", "2026-03-02"), "until", "presence must end after"),
        (present("20:00", "21:00") | {"for": "1h"}, "for", "either"),
        (present("20:00") | {"to": "21:00"}, "to", "known here: at, present, for, until"),
    ]:
        with subtests.test(field), pytest.raises(InvalidSpec, match=rf"script\[0\]\.{field}.*{remedy}"):
            run_of([plain_desk("desk", **AWAY)], [entry])


def waiting(machine, reason, *, until=None, agent=reasons.AGENT_WATCHING):
    of_type = {"Ready": reason, "Scheduled": reason, "AgentReady": agent}
    conditions = [{"type": key, "status": "False", "reason": it} for key, it in of_type.items()]
    status = {"phase": "Inactive", "decidedBy": "Owner", "conditions": conditions}
    return machine | {"status": status | ({"nextTransition": until} if until else {})}


@pytest.mark.quick(0)
def test_stored_status_says_when_the_owner_is_done(subtests):
    waits, kept, until = reasons.WAITING_FOR_OWNER, reasons.KEPT_BY_OWNER, "2026-03-06T22:00:00Z"
    rows = {
        "waits": (AWAY, lambda it: waiting(it, waits), "02 20:10", True),
        "silent agent": (AWAY, lambda it: waiting(it, waits, agent=reasons.AGENT_SILENT), None, True),
        "no longer waits": (GAMES, lambda it: waiting(it, waits), "02 20:00", False),
        "kept": (GAMES, lambda it: waiting(it, kept, until=until), "06 22:00", False),
        "hold of a program": (AWAY, reclaimed, "02 20:10", True),
        "hold of an operator": (AWAY, lambda it: reclaimed(it, "by hand"), None, False),
        "hold of a keep": (
            GAMES, lambda it: changed(reclaimed(it, KEEP_REASON), {"status.nextTransition": until}),
            "06 22:00", False,
        ),
        "hold of a keep without its end": (GAMES, lambda it: reclaimed(it, KEEP_REASON), "09 00:00", False),
    }  # fmt: skip
    for name, (spec, store, first, warns) in rows.items():
        with subtests.test(name):
            machines = [store(plain_desk(f"desk-{n}", **spec)) for n in range(2)]
            run = run_of(machines, start=EVENING, length=7 * DAY if "ke" in name else DAY)
            lent = (f"{it.at:%d %H:%M}" for it in run.changes if it.after is Phase.ACTIVE)
            assert (next(lent, None), bool(run.warnings)) == (first, warns)


def test_verdict_waits_only_if_the_stored_status_does():
    machines = [plain_desk("new", **AWAY), waiting(plain_desk("old", **AWAY), reasons.WAITING_FOR_OWNER)]
    fleet = Fleet.from_documents([NIGHTS, *machines])
    assert [explain(fleet, name, EVENING).target.up for name in ("new", "old")] == [True, False]


@pytest.mark.quick(0)
def test_windows_within_one_absence_are_not_copied():
    windows = [{"days": ["mon-sun"], "start": f"{n:02}:00", "end": f"{n:02}:30"} for n in range(13, 23)]
    schedule = builders.provider("TimeBasedSpotSchedule", "nights", timezone="UTC", windows=windows)
    machine = plain_desk("desk", **GAMES, reclaim={"awayFor": "6h"})
    (story,) = run_of([machine], [present("12:10", "12:40")], schedule=schedule).machines
    assert loans(story)[0] == "19:00-19:30"


@pytest.mark.quick(0)
@pytest.mark.ci(10)
@pytest.mark.parametrize("seed", seeds(2, 40))
def test_node_is_never_lent_while_its_owner_counts(seed):
    chance, names = random.Random(seed), ["desk-1", "desk-2"]
    away = timedelta(minutes=chance.choice([1, 10, 900]))
    reclaim = {"awayFor": f"{away.seconds}s", "onUnlock": True, "requireAgent": chance.random() < 0.3}
    reclaim |= chance.choice([{}, {"rejoinAfter": "5m"}, {"rejoin": "NextWindow"}])
    spec = chance.choice([{}, GAMES, {"notice": "1h"}])
    starts = [NOON + timedelta(minutes=chance.randrange(3000)) for _ in range(chance.randint(1, 4))]
    visits = [(at, at + timedelta(minutes=chance.randint(1, 600))) for at in starts]
    script = [present(*visit, names) for visit in visits]
    script += chance.choice([[], [{"at": chance.choice(starts), "unreadable": "nights", "for": "9h"}]])
    run = run_of([plain_desk(it, **spec, reclaim=reclaim) for it in names], script, length=8 * DAY)
    ((story, _),) = run.groups
    lent = [it for it in story.intervals if it.phase is Phase.ACTIVE]
    assert not [it for it in lent for start, end in visits if it.start < end + away and start < it.end]
    assert reclaims(story) <= len(visits)
    assert loans(story)[-1] == "19:00-07:00"
