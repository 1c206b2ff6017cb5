"""AsWanted, Events, the gauges, `status` and `doctor` agree on what is wrong with a machine."""

from datetime import datetime, timedelta
from typing import Any

import pytest

from fivespot.adapters.telemetry.fleet import FleetGauges
from fivespot.cli.shared.health.rules.fleet_health import problems
from fivespot.core.api.codec import encode
from fivespot.core.api.common import Condition
from fivespot.core.api.reasons import CONDITION_TYPES, REASONS, ReasonSeverity
from fivespot.core.decision.actions import Event
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.status.judge import as_wanted, find_troubles
from fivespot.core.library.fleet import Fleet
from fivespot.core.public.remarks import Level
from tests.cli.findings import needs_attention
from tests.core.decision.machine_gauges import Stopped, gauges
from tests.model.scenarios import Told
from tests.model.situations import SITUATIONS
from tests.releases.stored import RELEASES, objects_of
from tests.support.builders import changed
from tests.support.desks import EVENING, desks, nights, stored

SCHEDULE, DESK = stored([nights(), *desks(1)])
LEVELS = {
    ReasonSeverity.WARNING: Level.WARNING,
    ReasonSeverity.FAULT: Level.WARNING,
    ReasonSeverity.FAILURE: Level.ERROR,
}
MORNING = EVENING + timedelta(hours=11, minutes=45)
MINUTE = timedelta(minutes=1)
NO_FAULT_BUT_LISTED = {"held", "second attempt", "drain blocked", "paused"}
NOT_JOINING = {"installation failed", "second attempt", "host off", "no Cluster"}


def with_condition(of_type: str, reason: str) -> dict[str, Any]:
    others = [each for each in DESK["status"]["conditions"] if each["type"] != of_type]
    one = encode(Condition(type=of_type, status="False", reason=reason, message="why"))
    return changed(DESK, {"status.conditions": [*others, one]})


def troubles(document: dict[str, Any], now: datetime) -> list[str]:
    return [each.reason for each in find_troubles(read_machine(document).status, now)]


def test_gauges_follow_the_machines_and_the_clock() -> None:
    machines, clock = {"key": read_machine(DESK)}, Stopped(EVENING)
    states = {state.name: state for state in FleetGauges(machines, {}, clock).states()}

    def count(name: str) -> float:
        return sum(sample.value for sample in states[name].read())

    for clock.at, late in ((EVENING, 0), (EVENING + timedelta(days=1), 1), (EVENING, 0)):
        assert (count("machines_lent_too_long"), count("machine_faults")) == (late, 0)
    machines["key"] = read_machine(with_condition("ReturnedOnTime", "LentTooLong"))
    assert count("machine_faults") == 1


def test_all_agree_on_every_reason(subtests: pytest.Subtests) -> None:
    rows = [(name, "Ready", row.on.get("Ready", row.severity)) for name, row in REASONS.items()]
    rows += [(name, "SpotScheduleResolved", row.severity) for name, row in REASONS.items()]
    rows += [(name, *exception) for name, row in REASONS.items() for exception in row.on.items()]
    for reason, of_type, severity in rows:
        with subtests.test(f"{reason} on {of_type}"):
            document, fault = with_condition(of_type, reason), severity >= ReasonSeverity.FAULT
            machine = read_machine(document)
            state = as_wanted("Active", {each.type: each for each in machine.status.conditions})
            assert (state[:2] == ("False", reason)) is fault
            assert gauges(machine, EVENING)["machine_faults"] == fault
            doctor = problems([machine], {}, EVENING)
            assert [each.level for each in doctor] == ([LEVELS[severity]] if severity else [])
            assert all(each.remedy.startswith(REASONS[reason].remedy.partition("{")[0]) for each in doctor)
            assert [*needs_attention(Fleet.from_documents([SCHEDULE, document]), EVENING)] == doctor


def test_events_follow_the_severity_with_few_exceptions() -> None:
    warns = {name for name in REASONS if Event(reason=name, message="").severity.value == "Warning"}
    serious = {name for name, row in REASONS.items() if row.severity}
    assert warns - serious == {
        "KillSwitchActivated",
        "EmergencyReclaim",
        "OverrideRemoved",
        "PodsDisrupted",
        "NodeLeftClosed",
    }
    assert serious - warns == {"Paused", "WaitingForPrevious", "HostShared"}


def test_every_reason_but_a_routine_one_has_a_remedy() -> None:
    assert all(bool(row.remedy) is bool(row.severity) for row in REASONS.values())
    assert all(of_type in CONDITION_TYPES for row in REASONS.values() for of_type in row.on)


@pytest.mark.parametrize("situation", SITUATIONS)
def test_all_agree_on_every_situation(situation: str) -> None:
    state, reason, steps = SITUATIONS[situation]
    told = Told()
    for step in steps:
        step(told)
    machine, now = told.life.fake.machine, told.life.now
    counted = gauges(machine, now)
    doctor = {each.code: each.level for each in problems([machine], {}, now) if each.code in REASONS}
    assert bool(counted["machine_faults"]) is (state == "False")
    assert bool(doctor) is (state == "False" or situation in NO_FAULT_BUT_LISTED)
    assert "status" not in {each.subject for each in problems([machine], {}, now)}
    if state == "False":
        assert doctor[reason] is LEVELS[REASONS[reason].severity]
    else:
        assert Level.ERROR not in doctor.values()
    assert counted["machines_not_joining"] == (situation in NOT_JOINING)
    assert counted["machines_drain_blocked"] == (situation == "drain blocked") == ("DrainBlocked" in doctor)
    assert counted["machines_lent_too_long"] == (situation == "late") == ("LentTooLong" in doctor)


def test_announced_end_counts_without_a_controller() -> None:
    assert troubles(DESK, MORNING + 4 * MINUTE) == []
    assert troubles(DESK, MORNING + 5 * MINUTE) == ["LentTooLong"]
    assert gauges(read_machine(DESK), MORNING + 5 * MINUTE)["machines_lent_too_long"] == 1


def test_end_that_does_not_apply_is_not_late() -> None:
    for changes in (
        {"status.decidedBy": "Override"},
        {"status.spotSchedule.lastTransitionTime": "2026-03-03T06:30:00Z"},
        {"status.machineRef": None},
    ):
        assert troubles(changed(DESK, changes), MORNING + 60 * MINUTE) == []


def test_unknown_reason_is_no_all_clear() -> None:
    assert troubles(with_condition("Ready", "OfALaterRelease"), EVENING) == ["OfALaterRelease"]
    assert troubles(with_condition("AsWanted", "OfALaterRelease"), EVENING) == ["OfALaterRelease"]


def test_owner_first_of_the_last_release_is_found() -> None:
    text = "the node agent on Node a watches, but spec.reclaim.ownerFirst is not in force there"
    agent = {"type": "AgentReady", "status": "True", "reason": "AgentWatching", "message": text}
    assert troubles(changed(DESK, {"status.conditions": [agent]}), EVENING) == ["OwnerNotFirst"]


@pytest.mark.parametrize("release", RELEASES)
def test_removal_of_a_release_is_late_only_after_its_time(release: str) -> None:
    machines = [each for each in objects_of(release) if each["kind"] == "ScheduledMachine"]
    leaving = [each for each in machines if each["status"].get("shutdown", {}).get("deadline")]
    assert leaving
    for each in leaving:
        deadline = datetime.fromisoformat(each["status"]["shutdown"]["deadline"])
        assert "LentTooLong" not in troubles(each, deadline)
        assert "LentTooLong" in troubles(each, deadline + 5 * MINUTE)
