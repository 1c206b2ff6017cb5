"""Slots over time: which machines are woken, and when a slot is free again."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from typing import Any

import attrs
import pytest

from fivespot.adapters.kube.control.machine.slots import Slots
from fivespot.core.api.machine_status import LastJoin, Provisioning, ScheduledMachineStatus
from fivespot.core.decision.observation import MachineView, Slot
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.decision.reading import read_machine
from fivespot.core.reconcile.caps import Caps, SlotTable, Stage
from tests.support import builders
from tests.support.clock import FakeClock

NOON = datetime(2026, 3, 2, 12, tzinfo=UTC)
UP = Stage.PROVISIONING


def machine(name: str, priority: int = 50, **status: Any) -> MachineView:
    body = builders.scheduled_machine(name, priority=priority)
    body["metadata"] |= {"namespace": "ns", "creationTimestamp": "2026-01-01T00:00:00Z"}
    return attrs.evolve(read_machine(body), status=ScheduledMachineStatus(**status))


def coming(view: MachineView, last_join: LastJoin | None = None) -> MachineView:
    status = ScheduledMachineStatus(
        phase="Pending", provisioning=Provisioning(started_at=NOON), last_join=last_join
    )
    return attrs.evolve(view, status=status)


@attrs.define
class Table:
    """The slots under test, and the machines that were woken."""

    slots: Slots
    clock: FakeClock
    woken: asyncio.Queue[str]

    async def dealt(self) -> None:
        """Advance the clock past the short wait for other requests."""
        for _ in range(20):
            await asyncio.sleep(0)
            self.clock.advance(0.05)


def run(caps: dict[Stage, Caps], scenario: Callable[[Table], Awaitable[None]]) -> None:
    async def whole() -> None:
        async with table(caps) as made:
            await asyncio.wait_for(scenario(made), 240)

    asyncio.run(whole())


@asynccontextmanager
async def table(caps: dict[Stage, Caps]) -> AsyncIterator[Table]:
    clock, woken = FakeClock(NOON), asyncio.Queue[str]()
    slots = Slots(caps, DEFAULT_POLICY, clock, woken.put_nowait)
    dealing = asyncio.create_task(slots.run())
    try:
        yield Table(slots, clock, woken)
    finally:
        dealing.cancel()
        await asyncio.wait([dealing])


def test_slot_is_granted_at_once_without_a_cap() -> None:
    async def scenario(it: Table) -> None:
        assert it.slots.ask(UP, machine("a")) is Slot.GRANTED

    run({Stage.DRAINING: Caps(overall=1)}, scenario)


def test_highest_priority_gets_the_slot() -> None:
    async def scenario(it: Table) -> None:
        asking = [machine("idle", 10), machine("urgent", 90), machine("usual")]
        assert [it.slots.ask(UP, view) for view in asking] == [None, None, None]
        await it.dealt()
        assert [it.slots.ask(UP, view) for view in asking] == [Slot.WAITING, Slot.GRANTED, Slot.WAITING]
        assert it.woken.qsize() == 3, "who got it, and who has to wait, is told once"

    run({UP: Caps(overall=1)}, scenario)


def test_free_slot_wakes_the_next_machine() -> None:
    async def scenario(it: Table) -> None:
        first, second = machine("a", 90), machine("b")
        it.slots.ask(UP, first)
        it.slots.ask(UP, second)
        await it.dealt()
        while not it.woken.empty():
            it.woken.get_nowait()
        it.slots.seen(coming(first))
        await it.dealt()
        assert it.woken.empty(), "it is on its way, and has not arrived"
        it.slots.cancel_request("ns/a", ScheduledMachineStatus(phase="Active"))
        await it.dealt()
        assert it.woken.get_nowait() == "ns/b"
        assert it.slots.ask(UP, second) is Slot.GRANTED

    run({UP: Caps(overall=1)}, scenario)


@pytest.mark.parametrize("clock_set_by", [0, -7200])
@pytest.mark.parametrize(("last_join", "held"), [(None, 300), (10, 60), (100, 200)])
def test_host_that_never_joins_gives_up_its_slot(clock_set_by: int, last_join: int | None, held: int) -> None:
    """The other machine waits already when the status of the dead one says how long its slot lasts."""

    async def scenario(it: Table) -> None:
        dead, other = machine("dead", 90), machine("b")
        it.slots.ask(UP, dead)
        it.slots.ask(UP, other)
        await it.dealt()
        last = LastJoin(started_at=NOON - timedelta(seconds=last_join), joined_at=NOON) if last_join else None
        dead = coming(dead, last)
        it.slots.seen(dead)
        it.clock.step(clock_set_by)
        it.slots.seen(dead)
        it.clock.advance(held - 5)
        await it.dealt()
        assert it.slots.ask(UP, other) is Slot.WAITING
        it.clock.advance(5)
        await it.dealt()
        assert it.slots.ask(UP, other) is Slot.GRANTED
        it.slots.cancel_request("ns/b", None)
        it.slots.seen(dead)
        it.slots.ask(UP, machine("c"))
        await it.dealt()
        assert it.slots.ask(UP, machine("c")) is Slot.GRANTED, "its next status does not renew the slot"

    run({UP: Caps(overall=1)}, scenario)


def test_slot_that_no_status_shows_ends_after_five_minutes() -> None:
    table = SlotTable({UP: Caps(overall=1)}, DEFAULT_POLICY)
    table.ask(UP, machine("a"))
    table.ask(UP, machine("b"))
    table.grant_free_slots(0)
    assert table.next_expiry() == 300
    assert table.grant_free_slots(300) == ["ns/b"]


def test_raised_priority_moves_a_waiting_machine_ahead() -> None:
    table = SlotTable({UP: Caps(overall=1)}, DEFAULT_POLICY)
    for name in "abc":
        table.ask(UP, machine(name))
    table.grant_free_slots(0)
    assert table.ask(UP, machine("c", 90)) is Slot.WAITING
    table.cancel_request("ns/a", None)
    assert table.grant_free_slots(1) == ["ns/c"]


def test_deleted_machine_gives_up_its_slot() -> None:
    async def scenario(it: Table) -> None:
        for name in ("a", "b", "c"):
            it.slots.ask(UP, machine(name))
        await it.dealt()
        it.slots.cancel_request("ns/b", None)
        it.slots.cancel_request("ns/a", None)
        await it.dealt()
        assert it.slots.ask(UP, machine("c")) is Slot.GRANTED

    run({UP: Caps(overall=1)}, scenario)


def test_each_cluster_has_its_own_slots() -> None:
    async def scenario(it: Table) -> None:
        here, there = machine("a"), machine("b")
        there = attrs.evolve(there, intent=attrs.evolve(there.intent, cluster_name="other"))
        it.slots.seen(coming(here))
        it.slots.ask(UP, machine("c"))
        it.slots.ask(UP, there)
        await it.dealt()
        assert it.slots.ask(UP, machine("c")) is Slot.WAITING
        assert it.slots.ask(UP, there) is Slot.GRANTED

    run({UP: Caps(per_cluster=1)}, scenario)
