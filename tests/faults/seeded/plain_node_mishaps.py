"""The mishaps of a desk with `spec.node`: those that any desk can have, and some of its own."""

from __future__ import annotations

from tests.faults.seeded import mishaps
from tests.faults.seeded.night import Night


async def consent_comes_late(night: Night, name: str) -> None:
    """A Node is open and has work. It has not consented, or only to another namespace."""
    node = night.register(name, consent=night.chance.choice(("", "other")), closed=False)
    pod = node.add_pod()
    with night.fault_of(name):
        night.add(name, active=night.chance.random() < 0.5, killSwitch=night.chance.random() < 0.3)
        await night.pause(100, 200)
        await night.until(f"{name} keeps its pod", lambda: pod in node.pods())
        node.consent()


async def consent_is_withdrawn(night: Night, name: str) -> None:
    """A lent Node loses its consent before the morning, and gets it back."""
    await night.lend(name, reclaim={})
    await night.until_calm()
    with night.fault_of(name):
        night.plain[name].consent(None)
        await night.pause(5, 20)
        night.answer(name, active=False)
        await night.pause(100, 200)
        night.plain[name].consent()


async def administrator_cordons(night: Night, name: str) -> None:
    """An administrator cordons an open or a closed Node, and leaves it so for a morning and an evening."""
    node, active = night.register(name), night.chance.random() < 0.5
    night.add(name, active=active)
    await night.pause(5, 20)
    with night.fault_of(name):
        node.cordon()
        for wanted in (not active, active):
            night.answer(name, active=wanted)
            await night.until(f"{name} follows", lambda wanted=wanted: node.is_open == node.is_lent == wanted)
            await night.pause(5, 20)
        node.uncordon()


async def pods_arrive_by_day(night: Night, name: str) -> None:
    """Pods name a closed Node. A budget protects some."""
    node = night.register(name)
    night.add(name, active=False)
    for _ in range(2):
        await night.pause(5, 30)
        with night.fault_of(name):
            node.add_pod(app=night.chance.choice(("protected", "other")))
            await night.until(f"{name} is empty", lambda: not node.pods())


async def old_agent_asks_by_day(night: Night, name: str) -> None:
    """An agent that does not know the taint asks for a host that its owner has. Then the evening comes."""
    node = night.register(name)
    night.add(name, active=False, reclaim={})
    await night.pause(5, 30)
    node.request()
    await night.pause(0, 30)
    night.answer(name, active=True)


PLAIN_NODE_MISHAPS = (
    pods_arrive_by_day, administrator_cordons, mishaps.wanted_back_in_an_outage, consent_comes_late,
    old_agent_asks_by_day, mishaps.webhook_is_slow, consent_is_withdrawn, mishaps.twin_and_kill_switch,
    mishaps.deleted_while_off, mishaps.access_is_lost, mishaps.override_is_dropped,
)  # fmt: skip
