"""The mishaps that test when a loan begins, and that it ends. They happen to both ways of lending."""

import asyncio

from fivespot.core.names import CAPI_PAUSED_ANNOTATION
from tests.faults.seeded.night import PLAIN, Night
from tests.faults.seeded.programs import taint_is_stripped
from tests.support import builders
from tests.support.site.scenario import NAMESPACE

_TAINT = {"key": "example.org/desk", "effect": "NoSchedule"}


async def provider_dies(night: Night, name: str) -> None:
    """A provider never ends its window. Afterwards the desk is enabled or wakes, or its agent gives up."""
    cause = night.chance.choice(("enabled", "wakes", "scan")) if name.startswith(PLAIN) else "enabled"
    with night.fault_of(name):
        if cause == "wakes":
            night.installer.sleep(night.register(name))
        agent = {"killIfCommands": ["game"]} if cause == "scan" else {}
        night.add(name, active=False, enabled=cause != "enabled", **agent)
        await night.pause(5, 20)
        night.answer(name, active=True, lasts=night.chance.uniform(5, 15))
        await night.pause(30, 400)
        if cause == "wakes":
            night.installer.wake(night.plain[name])
        night.edit(name, enabled=True)
        await night.pause(30, 60)
        night.answer(name, active=False)


async def schedule_is_misspelt(night: Night, name: str) -> None:
    """A new machine names a schedule that is missing, or has no answer. A plain Node is open, with a pod."""
    typo = f"{name}-typo"
    if name.startswith(PLAIN):
        night.register(name, closed=False).add_pod(app=night.chance.choice(("protected", "other")))
    if night.chance.random() < 0.4:
        body = builders.time_based(typo)
        night.here.management.create(body["apiVersion"], "timebasedspotschedules", body, NAMESPACE)
    with night.fault_of(name):
        night.add(name, schedule=builders.reference(typo))
        await night.pause(*night.chance.choice(((5, 25), (160, 200))))
        night.edit(name, schedule=builders.reference(name))


async def idle_twin_is_killed(night: Night, name: str) -> None:
    """Two machines take turns on a host, and the idle one gets the kill switch. The reset is late."""
    twin = f"{name}-twin"
    await night.lend(name)
    with night.fault_of(twin), night.fault_of(name):
        night.add(twin, host=name, active=False)
        night.installer.stalled.add(name)
        if night.chance.random() < 0.5:
            night.annotate(name, {CAPI_PAUSED_ANNOTATION: ""})
        await night.pause(5, 30)
        night.edit(twin, killSwitch=True)
        await night.pause(20, 25)
        night.here.edit(name, annotations={})
        night.installer.stalled.discard(name)
        night.installer.restart()
        await night.until(f"{name} is back", lambda: night.is_back(name))
        night.here.delete_machine(twin)
        await night.until(f"{twin} is deleted", lambda: twin not in night.machines())


async def secret_vanishes(night: Night, name: str) -> None:
    """The Secret of a lent machine is deleted, and the host is due back. Then it is wanted again."""
    secret, way = (
        f"{name}-kubeconfig",
        night.chance.choice(("deletion", "reclaim", "kill switch", "schedule")),
    )
    night.here.give_kubeconfig(name=secret)
    await night.lend(name, kubeconfigSecretRef={"name": secret}, reclaim={})
    await night.until_calm()
    with night.fault_of(name):
        night.here.management.world.store.remove("secrets", (NAMESPACE, secret))
        night.connected[name] = night.controller.metrics
        await asyncio.sleep(night.chance.choice((0, 20)))  # a namespace deletes both at once
        night.want_back(name, way)
        await night.pause(160, 200)
        if way == "schedule":
            night.answer(name, active=True)
            await night.pause(20, 40)
        night.here.give_kubeconfig(name=secret)
        del night.connected[name]


async def tool_owns_the_taints(night: Night, name: str) -> None:
    """A tool removes the taint of `nodeTaints` from a lent Node, again and again."""
    await night.lend(name, nodeTaints=[_TAINT])
    with night.fault_of(name):
        async with taint_is_stripped(
            night.here, name, _TAINT["key"], lambda: night.strip(name, _TAINT["key"])
        ):
            await night.until(
                f"{name} reports the tool",
                lambda: night.here.condition("AsWanted", name)["status"] == "False",
            )
            await night.pause(10, 200)
        await night.pause(60, 70)  # the controller's longest wait before it repeats the write


LENDING_MISHAPS = (
    provider_dies, schedule_is_misspelt, idle_twin_is_killed, secret_vanishes, tool_owns_the_taints,
)  # fmt: skip
