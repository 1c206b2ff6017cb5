"""Metrics count each change once."""

from datetime import UTC, datetime

import attrs
import pytest

from fivespot.core.api.common import Condition
from fivespot.core.api.machine_status import ScheduledMachineStatus, Shutdown, SpotScheduleStatus
from fivespot.core.decision.actions import Event, EventType
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.status.metrics import (
    DRAINED,
    TIMED_OUT,
    ReclaimTimes,
    Tally,
    reclaim_times,
    tally,
)
from tests.model.observations import NOW, SECOND, follow, look, machine, node, pod, requested, up

NOON = datetime(2026, 3, 2, 12, tzinfo=UTC)
NOTHING = ScheduledMachineStatus()


def answer(active: bool | None) -> ScheduledMachineStatus:
    return ScheduledMachineStatus(spot_schedule=SpotScheduleStatus(active=active))


def saying(reason: str) -> ScheduledMachineStatus:
    return ScheduledMachineStatus(conditions=(Condition(type="Ready", status="False", reason=reason),))


KILLED = ScheduledMachineStatus(decided_by="KillSwitch")
DRAINING = ScheduledMachineStatus(shutdown=Shutdown(started_at=NOON))
EMPTY = ScheduledMachineStatus(shutdown=Shutdown(started_at=NOON, drained_at=NOON))


@pytest.mark.parametrize(
    ("before", "after", "counted"),
    [
        (NOTHING, KILLED, Tally(killed=True)),
        (KILLED, KILLED, Tally()),
        (KILLED, NOTHING, Tally()),
        (answer(False), answer(True), Tally(transition=True)),
        (answer(True), answer(False), Tally(transition=True)),
        (answer(True), answer(True), Tally()),
        (answer(None), answer(True), Tally()),
        (answer(True), answer(None), Tally()),
        (NOTHING, answer(True), Tally()),
        (DRAINING, EMPTY, Tally(drain=DRAINED)),
        (NOTHING, EMPTY, Tally(drain=DRAINED)),
        (EMPTY, EMPTY, Tally()),
        (saying("NodeDraining"), saying("NodeDrainTimedOut"), Tally(drain=TIMED_OUT)),
        (saying("NodeDrainTimedOut"), saying("NodeDrainTimedOut"), Tally()),
        (saying("NodeDrainTimedOut"), saying("MachineDeleted"), Tally()),
    ],
)
def test_change_of_status_is_counted_once(
    before: ScheduledMachineStatus, after: ScheduledMachineStatus, counted: Tally
) -> None:
    assert tally(before, after, ()) == counted


@pytest.mark.parametrize(
    ("reason", "field"),
    [
        ("EmergencyReclaim", "reclaim"),
        ("RapidReReclaim", "rapid_reclaim"),
        ("FinalizerCleanupTimedOut", "cleanup_timed_out"),
    ],
)
def test_event_is_counted_once(reason: str, field: str) -> None:
    event = Event(severity=EventType.WARNING, reason=reason, message="x")
    assert tally(NOTHING, NOTHING, [event]) == attrs.evolve(Tally(), **{field: True})


def test_reclaim_is_measured_when_the_machine_is_deleted() -> None:
    asked = up(machine(reclaim={}), node=node(annotations=requested()), pods=Present(()))
    begun, decision = follow(asked)
    assert reclaim_times(decision, NOW) is None
    empty, full = (attrs.evolve(begun, pods=Present(pods)) for pods in ((), (pod(),)))
    assert reclaim_times(look(full, NOW + SECOND), NOW + SECOND) is None
    assert reclaim_times(look(empty, NOW), NOW + SECOND) == ReclaimTimes(
        latency=SECOND, drain=SECOND, outcome=DRAINED
    )
    late = NOW + 4 * SECOND
    assert reclaim_times(look(full, late), late) == ReclaimTimes(
        latency=4 * SECOND, drain=4 * SECOND, outcome=TIMED_OUT
    )
    deleting, _ = follow(full, NOW)
    freed, _ = follow(attrs.evolve(deleting, pods=Present((pod(deleting=True),))), NOW + SECOND)
    assert reclaim_times(look(freed, late + SECOND), late + SECOND) == ReclaimTimes(
        latency=5 * SECOND, drain=SECOND, outcome=DRAINED
    )


def test_pods_that_were_deleted_before_a_reclaim_take_no_time() -> None:
    begun, _ = follow(up(machine(reclaim={}), node=node(annotations=requested()), pods=Present(())))
    late = NOW + 3 * SECOND
    decision = look(attrs.evolve(begun, pods_stopped_at=NOW - SECOND), late)
    assert reclaim_times(decision, late) == ReclaimTimes(
        latency=3 * SECOND, drain=0 * SECOND, outcome=DRAINED
    )
