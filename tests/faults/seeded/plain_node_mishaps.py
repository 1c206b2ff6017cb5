"""The mishaps of a desk with `spec.node`: those that any desk can have, and some of its own."""

import asyncio

from fivespot.cli.sandbox.apiserver.deleting import delete
from fivespot.cli.sandbox.apiserver.kinds import POD
from fivespot.cli.sandbox.apiserver.world import ApiTarget
from fivespot.core import names
from tests.faults.seeded import mishaps
from tests.faults.seeded.lending_mishaps import LENDING_MISHAPS
from tests.faults.seeded.night import DRAIN, UPSTAIRS, Night
from tests.faults.seeded.office import annotations_of
from tests.faults.seeded.plain_node_laws import OUT_OF_SERVICE, is_let_go
from tests.faults.seeded.programs import pod_is_kept, taint_is_stripped
from tests.support import builders
from tests.support.site.plain_node import PlainNode
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import MACHINES, SCHEDULES, SECRET

_APPS = ("protected", "other")


async def consent_comes_late(night: Night, name: str) -> None:
    """A Node is open and has work. It has not consented, or only to another namespace."""
    node = night.register(name, consent=night.chance.choice(("", UPSTAIRS)), closed=False)
    if night.chance.random() < 0.3:
        node.change(
            annotations={
                names.NODE_MACHINE_ANNOTATION: f"{UPSTAIRS}-7",
                names.NODE_CLUSTER_NAMESPACE: UPSTAIRS,
            }
        )
    pod = node.add_pod()
    with night.fault_of(name):
        night.add(name, active=night.chance.random() < 0.5, killSwitch=night.chance.random() < 0.3)
        await night.pause(100, 200)
        await night.until(f"{name} keeps its pod", lambda: pod in node.pods())
        node.change(annotations=dict.fromkeys((names.NODE_MACHINE_ANNOTATION, names.NODE_CLUSTER_NAMESPACE)))
        node.consent()


async def consent_is_withdrawn(night: Night, name: str) -> None:
    """A lent Node loses its consent before the morning, is closed, and gets the consent back."""
    await night.lend(name, reclaim={})
    await night.until_calm()
    with night.fault_of(name):
        night.plain[name].consent(None)
        await night.until(f"{name} closes", lambda: not night.plain[name].is_open)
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
            node.add_pod(app=night.chance.choice(_APPS))
            await night.until(f"{name} is empty", lambda: not node.pods())


async def old_agent_asks_by_day(night: Night, name: str) -> None:
    """An agent that does not know the taint asks for a host that its owner has. Then the evening comes."""
    node = night.register(name)
    night.add(name, active=False, reclaim={})
    await night.pause(5, 30)
    node.request()
    await night.pause(0, 30)
    night.answer(name, active=True)


async def request_meets_a_pod(night: Night, name: str) -> None:
    """A protected pod names a closed Node, and the owner asks for the host. Then the evening comes."""
    node = night.register(name)
    night.add(name, active=False, reclaim={})
    await night.pause(5, 30)
    with night.fault_of(name):
        node.add_pod(app="protected")
        await night.pause(0, 20)
        node.request()
        await night.until(f"{name} is empty", lambda: not night.pods_on(name))
    await night.pause(0, 30)
    night.answer(name, active=True)


async def second_pod_arrives_late(night: Night, name: str) -> None:
    """A pod names a closed Node late in the time of another. Then an administrator replaces our cordon."""
    node = night.register(name)
    night.add(name, active=False)
    await night.pause(5, 30)
    with night.fault_of(name):
        node.add_pod(app="protected")
        await night.pause(DRAIN - 20, DRAIN - 5)
        node.add_pod(app=night.chance.choice(_APPS))
        await night.until(f"{name} is empty", lambda: not night.pods_on(name))
        await night.pause(5, 20)
        await night.until_calm()
        node.uncordon()
        await night.until(
            f"{name} drops its mark", lambda: names.CORDONED_BY not in annotations_of(node.body)
        )
        node.cordon()
        night.answer(name, active=True)
        await night.until(f"{name} opens", lambda: node.is_open)
        node.uncordon()


async def deleted_with_pods(night: Night, name: str) -> None:
    """A machine is deleted while a pod is on its closed Node."""
    node = night.register(name)
    night.add(name, active=False)
    await night.pause(5, 30)
    with night.fault_of(name):
        night.installer.slow_pods.add(node.add_pod(app=night.chance.choice(_APPS)))
        await night.pause(11, 20)
        night.here.delete_machine(name)
        await night.until(f"{name} is deleted", lambda: name not in night.machines())


async def foreign_finalizer_stays(night: Night, name: str) -> None:
    """A finalizer keeps a deleted machine. Its Node is opened for good, and then the host is asked for."""
    await night.lend(name, reclaim={})
    node, store, key = night.plain[name], night.here.management.world.store, (NAMESPACE, name)
    found = night.here.machine(name)
    finalizers = [*found["metadata"]["finalizers"], "example.org/backup"]
    store.put(MACHINES, key, found | {"metadata": found["metadata"] | {"finalizers": finalizers}})
    with night.fault_of(name):
        night.here.delete_machine(name)
        await night.until(f"{name} lets go", lambda: is_let_go(night.here.machine(name)))
        await night.pause(15, 30)
        night.strip(name, names.CLOSED_TAINT)
        node.add_pod()
        if night.chance.choice(("kill switch", "kill switch", "request")) == "request":
            node.request()
        else:
            night.edit(name, killSwitch=True)
        await night.pause(10, 30)
        store.remove(MACHINES, key)


async def desk_sleeps(night: Night, name: str) -> None:
    """A lent desk sleeps through the morning or a kill switch, or from its drain on. Then it wakes."""
    await night.lend(name)
    node, way = night.plain[name], night.chance.choice(("schedule", "schedule", "kill switch", "deletion"))
    night.installer.slow_pods.add(node.add_pod(app=night.chance.choice(("other", *_APPS))))
    with night.fault_of(name):
        steps = [lambda: night.installer.sleep(node), lambda: night.want_back(name, way)]
        for step in steps[:: night.chance.choice((1, 1, -1))]:
            await night.pause(11, 15)
            step()
        await night.pause(140, 200)
        night.installer.wake(node)
        await night.until(f"{name} is empty", lambda: not night.pods_on(name))


async def woken_out_of_service(night: Night, name: str) -> None:
    """An administrator frees the pods of a sleeping desk with a taint. It wakes that night, or by day."""
    await night.lend(name)
    node, by_day = night.plain[name], night.chance.random() < 0.6
    with night.fault_of(name):
        night.installer.sleep(node)
        night.answer(name, active=not by_day)
        await night.pause(20, 60)
        node.change(taints=[*(node.body["spec"].get("taints") or ()), OUT_OF_SERVICE])
        for pod in night.pods_on(name):
            node.server.world.store.remove("pods", ("default", pod["metadata"]["name"]))
        await night.pause(15, 30)
        night.installer.wake(node)
        await night.pause(0, 60)
        night.answer(name, active=True)
        await night.pause(40, 60)
        night.strip(name, OUT_OF_SERVICE["key"])


async def pod_keeps_returning(night: Night, name: str) -> None:
    """Under a hold or a kill switch, a controller keeps replacing its pod."""
    await night.lend(name, reclaim={})
    with night.fault_of(name):
        async with pod_is_kept(night.plain[name], "protected", heeds_cordon=False):
            await night.pause(5, 10)
            night.want_back(name, night.chance.choice(("reclaim", "kill switch")))
            await night.pause(40, 60)


async def pods_survive_a_reclaim(night: Night, name: str) -> None:
    """A reclaim finds a DaemonSet's pod, and one in a long grace period. Another DaemonSet comes later."""
    await night.lend(name, reclaim={})
    node, daemons = night.plain[name], (f"{name}-network", f"{name}-logs")
    with night.fault_of(name):
        night.installer.slow_pods.add(slow := node.add_pod())
        target = ApiTarget(kind=POD, version="v1", namespace="default", name=slow)
        delete(node.server.world, target, {"gracePeriodSeconds": 70})
        for daemon in daemons:
            node.cluster.add_pod(daemon, name, daemon, "DaemonSet")
            if daemon == daemons[0]:
                night.reclaim(name)
            await night.pause(55, 70)
        for daemon in daemons:
            node.server.world.store.remove("pods", ("default", daemon))


async def storage_knows_only_cordons(night: Night, name: str) -> None:
    """A controller keeps a protected pod on each Node that is not cordoned, from the night or the day on."""
    node = night.register(name)
    night.add(name, active=night.chance.random() < 0.7)
    await night.pause(5, 20)
    with night.fault_of(name):
        async with pod_is_kept(node, "protected", heeds_cordon=True):
            await night.pause(5, 20)
            night.answer(name, active=False)
            await night.pause(200, 300)
            night.answer(name, active=True)
            await night.until(f"{name} opens", lambda: node.is_at(wanted=True))


async def consent_moves(night: Night, name: str) -> None:
    """A desk of another namespace is held, or in a drain. Then its consent moves to this one."""
    node, held = night.register(name, consent=UPSTAIRS), night.chance.random() < 0.5
    node.pod_labels = {"app": "protected"}
    _lend_upstairs(night, node, active=True)
    await night.until(f"{name} is lent upstairs", node.pods)
    await night.pause(5, 20)
    if held:
        night.reclaimed.add(f"node:{name}")
        node.request()
    else:
        _lend_upstairs(night, node, active=False)
    await night.until(f"{name} closes", lambda: not (node.is_lent if held else node.is_open))
    with night.fault_of(name):
        night.add(name, reclaim={})
        await night.pause(5, 20)
        node.consent()
        await night.pause(20, 40)
    if held:
        await _release(night, name)


def _lend_upstairs(night: Night, node: PlainNode, *, active: bool) -> None:
    """Give another namespace a machine for the Node, or change the answer of its schedule."""
    server, name = night.here.management, f"{UPSTAIRS}-desk"
    if not server.world.namespace(UPSTAIRS):
        server.create("v1", "namespaces", {"metadata": {"name": UPSTAIRS}})
        secret = {"metadata": {"name": name}, "data": night.here.get("secrets", SECRET)["data"]}
        server.create("v1", "secrets", secret, UPSTAIRS)
        spec = {"node": {"name": node.name}, "schedule": builders.reference(name), "reclaim": {}}
        spec |= {} if node.own else {"kubeconfigSecretRef": {"name": name}}
        for plural, body in (
            ("timebasedspotschedules", builders.time_based(name)),
            ("scheduledmachines", builders.scheduled_machine(name) | {"spec": spec}),
        ):
            server.create(body["apiVersion"], plural, body, UPSTAIRS)
    found = server.world.store.get(SCHEDULES, (UPSTAIRS, name)) or {}
    status = {"active": active, "observedGeneration": 1}
    server.world.store.put(SCHEDULES, (UPSTAIRS, name), found | {"status": status})


async def held_desk_is_created_again(night: Night, name: str) -> None:
    """A machine is deleted and created again: once under its hold, and once after the release."""
    await night.lend(name, reclaim={})
    night.reclaim(name)
    for held in (True, False):
        await (_until_held if held else _release)(night, name)
        night.here.delete_machine(name)
        await night.until(f"{name} is deleted", lambda: name not in night.machines())
        await night.pause(0, 20)
        night.add(name, reclaim={})
        await night.pause(20, 40)


async def _until_held(night: Night, name: str) -> None:
    await night.until(
        f"{name} is held", lambda: night.here.status(name).get("reclaim", {}).get("state") == "Held"
    )


async def _release(night: Night, name: str) -> None:
    await _until_held(night, name)
    night.release(name)
    await night.until(f"{name} opens after its release", lambda: night.has_joined(name))


async def closed_taint_is_stripped(night: Night, name: str) -> None:
    """A tool removes our taint by day or in a drain, once or again and again. The agent may then ask."""
    night.protected.add(name)
    await night.lend(name, reclaim={})
    node, draining = night.plain[name], night.chance.random() < 0.3
    night.answer(name, active=False)
    await night.until(f"{name} closes", lambda: not (node.is_open if draining else node.is_lent))
    await night.pause(11, 20)
    with night.fault_of(name):
        night.strip(name, names.CLOSED_TAINT)
        if not node.is_lent and night.chance.random() < 0.5:
            node.request()
        if night.chance.random() < 0.5:
            await asyncio.sleep(10)
            async with taint_is_stripped(
                night.here, name, names.CLOSED_TAINT, lambda: night.strip(name, names.CLOSED_TAINT)
            ):
                await night.pause(60, 120)
        await night.until(f"{name} closes again", lambda: night.is_back(name))
    night.answer(name, active=True)


PLAIN_NODE_MISHAPS = (
    pods_arrive_by_day, administrator_cordons, mishaps.wanted_back_in_an_outage, consent_comes_late,
    old_agent_asks_by_day, mishaps.webhook_is_slow, consent_is_withdrawn, mishaps.twin_and_kill_switch,
    mishaps.deleted_while_off, mishaps.access_is_lost, mishaps.override_is_dropped,
    second_pod_arrives_late, deleted_with_pods, foreign_finalizer_stays, desk_sleeps, woken_out_of_service,
    pod_keeps_returning, pods_survive_a_reclaim, storage_knows_only_cordons, *LENDING_MISHAPS, consent_moves,
    held_desk_is_created_again, closed_taint_is_stripped, request_meets_a_pod,
)  # fmt: skip
