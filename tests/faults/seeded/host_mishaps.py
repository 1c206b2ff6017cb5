"""What can happen to the host of an evening. During each fault, the owner does something."""

from collections.abc import Awaitable
from typing import TYPE_CHECKING

from tests.faults.seeded.desk import LATENCY
from tests.support.agent_host import commands
from tests.support.agent_host.network import Link
from tests.support.agent_host.truth import Blindness

if TYPE_CHECKING:
    from tests.faults.seeded.evening import Evening

# The owner


def owner_keeps(it: Evening) -> Awaitable[None]:
    return it.laws.agent.run(lambda host: commands.keep(host, it.chance.uniform(5, 300)))


def owner_cancels(it: Evening) -> Awaitable[None]:
    return it.laws.agent.run(commands.cancel)


def owner_requests(it: Evening) -> Awaitable[None]:
    return it.laws.agent.run(commands.request)


def owner_reads_status(it: Evening) -> Awaitable[None]:
    return it.laws.agent.run(commands.status)


async def owner_unlocks(it: Evening) -> None:
    it.desk.host.unlock()
    it.laws.agent.check_now()
    await it.night.pause(0, it.chance.choice((1, 60)))
    it.desk.host.unlocked = False


async def short_program_runs(it: Evening) -> None:
    it.desk.owner_comes()
    it.laws.agent.check_now()
    it.desk.owner_leaves()


async def agent_restarts(it: Evening) -> None:
    it.desk.start_agent()


_MEANWHILE = (owner_keeps, owner_cancels, owner_requests, owner_unlocks, short_program_runs, agent_restarts)


async def _fault_lasts(it: Evening) -> None:
    for event in (*it.chance.choices(_MEANWHILE, k=2), owner_reads_status):
        await it.night.pause(1, it.chance.choice((5, 40)))
        it.told.append(f"{it.laws.now():.1f} meanwhile, {event.__name__}")
        await event(it)


# Faults


async def _link_is(it: Evening, link: Link) -> None:
    it.desk.host.link = link
    await _fault_lasts(it)
    it.desk.host.link = Link.UP


def network_is_lost(it: Evening) -> Awaitable[None]:
    return _link_is(it, Link.DOWN)


def responses_are_lost(it: Evening) -> Awaitable[None]:
    return _link_is(it, Link.LOSES_RESPONSES)


async def network_is_slow(it: Evening) -> None:
    it.desk.host.latency = it.chance.uniform(1, 5)
    await _fault_lasts(it)
    it.desk.host.latency = LATENCY


async def owner_meets_no_controller(it: Evening) -> None:
    await it.night.outage(it.chance.uniform(30, 150))
    await _fault_lasts(it)


async def agent_is_blind(it: Evening) -> None:
    fault = it.chance.choice(list(Blindness))
    it.told.append(fault.name)
    it.desk.host.toggle(fault)
    await _fault_lasts(it)
    it.desk.host.toggle(fault)


def events_are_lost(it: Evening) -> None:
    it.desk.host.lose_events()


async def host_sleeps(it: Evening) -> None:
    """Suspend the host. Its Node stays Ready, as it does for 50 seconds."""
    it.desk.host.asleep = True
    await it.night.pause(3, 50)
    it.desk.host.asleep = False
    it.desk.host.advance(0)


THEMES = (
    (network_is_lost, responses_are_lost, network_is_slow, owner_meets_no_controller),
    (agent_is_blind, agent_is_blind, events_are_lost, host_sleeps, owner_unlocks, owner_reads_status),
)
