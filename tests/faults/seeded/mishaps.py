"""The faults of a night. Each mishap has desks of its own, and ends with their faults corrected.

A mishap only acts, and records which faults are real. `night_laws.py` judges the controller.
"""

import copy
from typing import Any

from fivespot.cli.sandbox.apiserver.definitions import serve_changed_crd
from fivespot.cli.sandbox.apiserver.kinds import CRD
from fivespot.core.names import RECLAIM_HOLD
from tests.faults.seeded.lending_mishaps import LENDING_MISHAPS
from tests.faults.seeded.night import ALL, Night
from tests.faults.seeded.office import annotations_of
from tests.support import builders
from tests.support.faultyapi.faults import Answer, Delay
from tests.support.faultyapi.server import DRY_RUN, WRITES
from tests.support.site.installer import Flaw
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import CAPI, CLUSTER, HOSTS, MACHINES

_TAINT = {"key": "example.org/desk", "value": "true", "effect": "NoSchedule"}
_NEEDS_ACCESS: tuple[dict[str, Any], ...] = (
    {"reclaim": {}},
    {"nodeTaints": [_TAINT]},
    {"killIfCommands": ["game"]},
)


async def access_is_missing(night: Night, name: str) -> None:
    """A new machine lacks the Role for its Secret, the Secret, or its Cluster. That lasts into the night."""
    lacks, secret = night.chance.choice(("Role", "Secret", "Cluster")), f"{name}-kubeconfig"
    if lacks != "Secret":
        night.here.give_kubeconfig(name=secret)
    if lacks == "Role":
        night.unreadable.add(secret)
    with night.fault_of(name):
        cluster = "gird" if lacks == "Cluster" else CLUSTER
        needs = night.chance.choice(_NEEDS_ACCESS)
        night.add(name, active=False, clusterName=cluster, kubeconfigSecretRef={"name": secret}, **needs)
        await night.pause(100, 200)
        night.answer(name, active=True)
        await night.pause(20, 100)
        night.unreadable.discard(secret)
        night.here.give_kubeconfig(name=secret)
        if lacks == "Cluster":
            night.edit(name, clusterName=CLUSTER)
        await night.until(f"{name} joins", lambda: night.has_joined(name))
        night.answer(name, active=False)  # no node agent runs here


async def access_is_lost(night: Night, name: str) -> None:
    """The Secret of a lent machine is deleted."""
    secret = f"{name}-kubeconfig"
    night.here.give_kubeconfig(name=secret)
    await night.lend(name, kubeconfigSecretRef={"name": secret}, reclaim={})
    with night.fault_of(name):
        night.here.management.world.store.remove("secrets", (NAMESPACE, secret))
        await night.pause(100, 200)
        night.here.give_kubeconfig(name=secret)


async def deleted_while_off(night: Night, name: str) -> None:
    """A machine is deleted while its host is off, before or after the end of its window."""
    await night.lend(name)
    with night.fault_of(name):
        night.switched_off.add(name)
        if name in night.plain:
            night.installer.sleep(night.plain[name])
        else:
            night.here.node_is_silent(name)
        await night.pause(10, 100)
        if night.chance.random() < 0.5:
            night.answer(name, active=False)
            await night.pause(10, 200)
        night.here.delete_machine(name)
        await night.until(f"{name} is deleted", lambda: name not in night.machines())


async def address_of_a_worker(night: Night, name: str) -> None:
    """A machine has the address of a permanent worker, which is installed before or after its Machine."""
    here, worker = night.here, f"{name}-worker"
    with night.fault_of(name):
        if night.chance.random() < 0.5:
            night.add(name, host=worker)
            await night.until(f"{name} is created", lambda: here.get(CAPI, name))
        spec = {"address": f"{worker}.invalid", "port": 22, "providerID": f"x://{worker}"}
        body = {"metadata": {"name": worker}, "spec": spec}
        here.management.create("infrastructure.cluster.x-k8s.io/v1beta1", "remotemachines", body, NAMESPACE)
        if name not in night.machines():
            await night.pause(5, 20)
            night.add(name, host=worker)
        await night.pause(100, 500)
        night.edit(name, infrastructureSpec=builders.scheduled_machine(name)["spec"]["infrastructureSpec"])
        await night.until(f"{name} joins", lambda: night.has_joined(name))


async def twin_and_kill_switch(night: Night, name: str) -> None:
    """Two machines have one address, and either gets the kill switch."""
    twin = f"{name}-twin"
    await night.lend(name)
    with night.fault_of(twin), night.fault_of(name):
        night.add(twin, host=name)
        await night.pause(5, 30)
        night.edit(night.chance.choice((name, twin)), killSwitch=True)
        await night.pause(100, 150)
        night.here.delete_machine(twin)
        await night.until(f"{twin} is deleted", lambda: twin not in night.machines())


async def twin_waits(night: Night, name: str) -> None:
    """A machine has a copied address, and waits for its host for a long time."""
    twin = f"{name}-twin"
    await night.lend(name)
    with night.fault_of(twin):
        night.add(twin, host=name)
        await night.pause(1100, 1200)
        night.here.delete_machine(night.chance.choice((name, twin)))
        await night.until("a twin is deleted", lambda: not {name, twin} <= night.machines().keys())


async def hold_is_copied(night: Night, name: str) -> None:
    """The manifest of a held desk is copied for another host. Then the desk is restored, or renamed."""
    here = night.here
    await night.lend(name, reclaim={})
    night.reclaim(name)
    await night.until(f"{name} is held", lambda: RECLAIM_HOLD in annotations_of(here.machine(name)))
    await night.until(f"{name} is back", lambda: here.phase(name) == "Disabled")
    copied = annotations_of(here.machine(name))
    night.add(f"{name}-copy", reclaim={}, annotations=copied)
    await night.pause(10, 30)
    here.management.world.store.remove(MACHINES, (NAMESPACE, name))
    night.add(night.chance.choice((name, f"{name}-moved")), host=name, reclaim={}, annotations=copied)
    await night.pause(10, 30)


async def override_is_dropped(night: Night, name: str) -> None:
    """`kubectl replace` removes the annotation of an override that has not ended."""
    await night.lend(name)
    until = night.here.management.world.time_text_after(86400)
    night.override(name, night.chance.choice(("off", f"off until {until}")))
    await night.until(f"{name} leaves", lambda: night.here.phase(name) == "Inactive")
    await night.pause(5, 60)
    night.here.edit(name, annotations={})


async def kubelet_has_the_taint(night: Night, name: str) -> None:
    """The kubelet registers with the taint of `nodeTaints`."""
    night.installer.taints[name] = [_TAINT]
    await night.lend(name, nodeTaints=[_TAINT])


async def refusal_ends(night: Night, name: str) -> None:
    """At noon, a webhook refuses the objects of a machine for a while."""
    denied = Answer(403, "Forbidden", 'admission webhook "policy.example.org" denied the request')
    with night.fault_of(name):
        rule = night.here.management.faults.add(denied, times=None, verb=DRY_RUN, name=name)
        night.add(name, active=False)
        await night.pause(10, 300)
        rule.remove()


async def quota_just_fits(night: Night, name: str) -> None:
    """The spec of a lent machine is edited, and a quota has no room for a second Machine."""
    await night.lend(name)
    count = f"count/{CAPI}=1"
    why = f"exceeded quota: desks, requested: {count}, used: {count}, limited: {count}"
    full = Answer(403, "Forbidden", f'{CAPI} "{name}" is forbidden: {why}')
    night.here.management.faults.add(full, times=None, verb=DRY_RUN, resource=CAPI, name=name)
    bootstrap = night.here.machine(name)["spec"]["bootstrapSpec"]
    night.edit(name, bootstrapSpec=bootstrap | {"spec": {"version": "v1.32.0+k0s.0"}})


async def crd_is_outdated(night: Night, name: str) -> None:
    """The CRD lacks a field of status until it is upgraded."""
    world = night.here.management.world
    current = world.store.get(CRD.label, ("", MACHINES)) or {}
    old = copy.deepcopy(current)
    for version in old["spec"]["versions"]:
        del version["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]["lastJoin"]
    with night.fault_of(ALL):
        serve_changed_crd(world, old)
        await night.lend(name)
        await night.pause(10, 200)
        serve_changed_crd(world, current)


async def disabled_without_schedule(night: Night, name: str) -> None:
    """A spare desk is disabled, and its schedule or its Cluster does not exist."""
    lacks = night.chance.choice(({}, {"clusterName": "gone"}))
    night.add(name, enabled=False, schedule=builders.reference("gone"), **lacks)


async def installation_fails_late(night: Night, name: str) -> None:
    """A Node takes work, and its installation then reports a failure. The next one succeeds."""
    if night.chance.random() < 0.7:
        night.protected.add(name)
    with night.fault_of(name):
        night.installer.flaws[name] = Flaw.FAILS_LATE
        night.installer.stops_kubelets = night.chance.random() < 0.5
        night.add(name)
        await night.until(f"{name} fails", lambda: (night.here.get(HOSTS, name) or {}).get("status"))
        del night.installer.flaws[name]
        await night.pause(290, 310)
        await night.until(f"{name} joins", lambda: night.has_joined(name))


async def health_check_condemns(night: Night, name: str) -> None:
    """A health check condemns a Machine whose Node has work."""
    if night.chance.random() < 0.7:
        night.protected.add(name)
    await night.lend(name)
    with night.fault_of(name):
        uid = _condemn(night, name)
        await night.until(f"{name} is replaced", lambda: _uid(night, name) != uid and night.has_joined(name))


async def health_check_is_impatient(night: Night, name: str) -> None:
    """A host does not join, and a health check condemns each of its Machines after the same time."""
    delay, end = night.chance.choice((120, 600)), night.here.clock.monotonic() + 1100
    with night.fault_of(name):
        night.installer.flaws[name] = Flaw.NEVER_JOINS
        night.add(name)
        condemned = ""
        while night.here.clock.monotonic() < end:
            await night.until(f"{name} is created", lambda old=condemned: _uid(night, name) not in (old, ""))
            await night.pause(delay, delay + 5)
            condemned = _condemn(night, name)
        night.answer(name, active=False)
        await night.until(f"{name} leaves", lambda: not night.here.made(name))


def _condemn(night: Night, name: str) -> str:
    """Ask for the remediation of a Machine, as a MachineHealthCheck does, and return its uid."""
    if found := night.here.get(CAPI, name):
        conditions = [
            {"type": "HealthCheckSucceeded", "status": "False", "reason": "UnhealthyNode"},
            {"type": "OwnerRemediated", "status": "False", "reason": "WaitingForRemediation"},
        ]
        status = found.get("status", {}) | {"conditions": conditions}
        night.here.management.world.store.put(CAPI, (NAMESPACE, name), found | {"status": status})
    return _uid(night, name)


def _uid(night: Night, name: str) -> str:
    return str((night.here.get(CAPI, name) or {"metadata": {"uid": ""}})["metadata"]["uid"])


async def webhook_is_slow(night: Night, name: str) -> None:
    """A webhook delays each write to a desk's pods, or also to its Node, while the host is due back."""
    await night.lend(name, reclaim={})
    night.slowed.add(name)
    rule = night.cluster_of(name).child.faults.add(
        Delay(night.chance.uniform(4, 8)),
        times=None,
        resource=night.chance.choice(("pods", None)),
        when=lambda asked: asked.verb in WRITES and asked.name.startswith(name),
    )
    await _want_back(night, name, night.chance.choice(("reclaim", "reclaim", "kill switch", "schedule")))
    rule.remove()


async def wanted_back_in_an_outage(night: Night, name: str) -> None:
    """A host is due back while no controller runs."""
    night.protected.add(name)
    await night.lend(name, reclaim={})
    await night.outage(night.chance.choice((50, 600)))
    ways = ("reclaim", "reclaim", "kill switch", "schedule", "enabled", "override", "deletion")
    await _want_back(night, name, night.chance.choice(ways))


async def _want_back(night: Night, name: str, way: str) -> None:
    night.want_back(name, way)
    await night.until(f"{name} is back after its {way}", lambda: night.is_back(name))
    await night.pause(20, 30)


MISHAPS = (
    access_is_missing, wanted_back_in_an_outage, address_of_a_worker, installation_fails_late, refusal_ends,
    access_is_lost, deleted_while_off, twin_and_kill_switch, twin_waits, hold_is_copied, override_is_dropped,
    kubelet_has_the_taint, quota_just_fits, crd_is_outdated, disabled_without_schedule,
    health_check_condemns, health_check_is_impatient, webhook_is_slow, *LENDING_MISHAPS,
)  # fmt: skip
