"""Bring machines into the states of README.md, and print the objects of both clusters, one per line."""

import asyncio
import json

from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.cli.commands.override import replace_override
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.cli.shared.changes.rules.keeping_out import kill_switch_change
from fivespot.cli.shared.fleets.in_cluster import patch_machine, read_machines
from fivespot.core.agent.config.file import parse
from fivespot.core.decision.want.override import Override
from fivespot.core.library.selection import Selection
from fivespot.core.names import AGENT_CONFIG_KEY, CAPI_DRAIN_LABEL, KEPT_UNTIL_ANNOTATION, SYSTEM_NAMESPACE
from fivespot.core.protocol.features import KEEP_AWAKE, LOAD, WAKE_UP
from fivespot.core.protocol.request import KEEP_REASON, request_annotations
from fivespot.core.provider.kinds import PROVIDER_KINDS
from fivespot.core.times.instant import format_instant
from tests.releases.stored import LOCK, OWN, install_lock, put
from tests.support.heartbeats import AWAY, THERE, heartbeat
from tests.support.site.borrowers import OPTS_IN
from tests.support.site.lab import Lab, lab
from tests.support.site.node_controllers import UNREACHABLE, tolerations
from tests.support.site.plain_node import CLOSED, PROGRAM, PlainNode
from tests.support.site.scenario import NAMESPACE, NOON, gateway_to
from tests.support.site.site import SCHEDULES
from tests.support.site.standins import HOSTS, MADE
from tests.support.site.virtual_time import VirtualClock, run_virtually

GROUP = "spotschedules.5spot.finos.org/v1alpha1"
LEFT_OUT = ("CustomResourceDefinition", "Namespace", "Cluster", "Secret", "Event", "Lease")
WINDOWS = {"noons": ("11:00", "13:00"), "days": ("09:00", "17:00"), "evenings": ("19:00", "23:00")}
DAILY = {
    name: {"timezone": "UTC", "windows": [{"days": ["mon-sun"], "start": start, "end": end}]}
    for name, (start, end) in WINDOWS.items()
}
FREEZE = {"apiVersion": "spotschedules.5spot.finos.org/v1", "kind": LOCK, "name": "freeze"}
PROVIDERS = {
    "open": ("ManualSpotSchedule", {"active": True}),
    "closing": ("ManualSpotSchedule", {"active": True}),
    "closed": ("ManualSpotSchedule", {"active": False}),
    "idle": ("PrometheusSpotSchedule", {"query": "sum(load) < bool 1", "for": "0s"}),
    "unfrozen": ("CompositeSpotSchedule", {"allOf": [FREEZE]}),
    **{name: ("TimeBasedSpotSchedule", spec) for name, spec in DAILY.items()},
}
TAINT = {"key": "lent", "value": "yes", "effect": "NoSchedule"}
JAVA = {"killIfCommands": ["java"]}
WIPES_DATA = {
    "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta1",
    "kind": "K0sWorkerConfig",
    "spec": {"version": "v1.31.2+k0s.0", "args": ["--kubelet-root-dir=/data"]},
}
MACHINES = {
    "active": ("open", {"nodeTaints": [TAINT], "machineTemplate": {"labels": {"floor": "2"}}}),
    "draining": ("closing", {"gracefulShutdownTimeout": "2h", "nodeDrainTimeout": "1h"}),
    "held": ("open", JAVA),
    "overridden": ("closed", {}),
    "queried": ("idle", {}),
    "noticed": ("noons", {"notice": "2h"}),
    "watched": ("open", JAVA | {"reclaim": {"requireAgent": True, "ownerFirst": True}}),
    "waiting": ("noons", {"reclaim": {"rejoin": "NextWindow"}}),
    "unlocked": ("open", {"reclaim": {"onUnlock": True, "ownerFirst": True}}),
    "short": ("open", JAVA | {"reclaim": {"ownerFirst": True, "keepAwake": True}}),
    "unreachable": ("open", JAVA | {"kubeconfigSecretRef": {"name": "missing"}}),
    "cordoned": ("open", {}),
    "not-reset": ("closing", {}),
    "harmful": ("open", {"bootstrapSpec": WIPES_DATA}),
    "corrected": ("open", {}),
    "with-sudo": ("open", JAVA),
    "mistyped": ("open", {}),
    "pending": ("open", {}),
}
GAME = {"killIfCommands": [PROGRAM]}
AWAY_FOR = GAME | {"reclaim": {"awayFor": "10m"}}
ON_LOAD = GAME | {"reclaim": {"awayFor": "10m", "onLoad": "500m"}}
WAKING = GAME | {"reclaim": {"keepAwake": True, "wakeUp": True}}
KEPT_END = NOON.replace(hour=18)
PLAIN_NODES = {
    "plain-closed": ("closed", GAME),
    "plain-open": ("noons", GAME | {"notice": "2h", "nodeTaints": [TAINT]}),
    OWN: ("open", {}),
    "plain-draining": ("closing", {"gracefulShutdownTimeout": "2h", "nodeDrainTimeout": "1h"}),
    "plain-cordoned": ("closing", {}),
    "plain-asleep": ("closing", {}),
    "plain-visited": ("closed", {"nodeDrainTimeout": "1h"}),
    "plain-held": ("open", GAME),
    "plain-killed": ("open", {}),
    "plain-refused": ("open", {}),
    "plain-left": ("open", {}),
    "plain-in-use": ("open", AWAY_FOR),
    "plain-played": ("open", AWAY_FOR),
    "plain-away": ("open", GAME | {"reclaim": {"awayFor": "10m", "keepAwake": True}}),
    "plain-kept": ("closed", GAME),
    "plain-taken": ("open", GAME),
    "plain-staying": ("days", {"notice": "10m"}),
    "plain-waking": ("evenings", WAKING),
    "plain-occupied": ("closed", GAME | {"nodeDrainTimeout": "1h"}),
    "plain-server": ("open", ON_LOAD),
    "plain-busy": ("open", ON_LOAD),
    "plain-awake": ("days", WAKING),
    "plain-suspended": ("open", GAME),
    "plain-full": ("open", {}),
    "plain-skipped": ("closed", GAME),
    "plain-ending": ("open", GAME),
    "plain-off": ("open", {}),
    "plain-tainted": ("open", {}),
    "plain-overdue": ("unfrozen", {}),
    "plain-revoked": ("open", {"gracefulShutdownTimeout": "2h", "nodeDrainTimeout": "1h"}),
    "plain-opening": ("open", GAME),
}


def _reference(provider: str) -> Object:
    return {"apiVersion": GROUP, "kind": PROVIDERS[provider][0], "name": provider}


def refer_to(here: Lab, name: str, provider: str) -> None:
    """Give a machine another of the story's schedules."""
    here.edit(name, schedule=_reference(provider))


def take_over(here: Lab, objects: list[Object]) -> None:
    """Continue the story in another lab, from its stored objects."""
    here.others.joins = False
    here.others.asleep.update(("plain-ending", "plain-off"))
    here.child.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
    put(objects, here.management, here.child)
    here.changes.clear()


def disturbances(here: Lab) -> list[Revision]:
    """Return the changes of Cluster API's objects, of agents' lists, and of pods not yet terminating."""
    return [
        change
        for change in here.changes
        if change.resource in MADE
        or (change.resource == "configmaps" and change.key[1] != "5spot-pool" and _changes_list(change))
        or (change.resource == "pods" and "deletionTimestamp" not in (change.old or {}).get("metadata", {}))
    ]


def _changes_list(change: Revision) -> bool:
    """`ownerFirst` is in the same ConfigMap, and its default is not the same in each release."""
    if not (change.old and change.new):
        return True
    old, new = (parse(it["data"][AGENT_CONFIG_KEY].encode()) for it in (change.old, change.new))
    return old != new


def _add(here: Lab, name: str) -> None:
    provider, spec = MACHINES[name]
    host = {"address": f"192.0.2.{[*MACHINES].index(name) + 1}", "user": "k0s", "sshKeyRef": {"name": "ssh"}}
    if name == "with-sudo":
        host |= {"user": "lender", "useSudo": True}
    remote = {"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "RemoteMachine", "spec": host}
    here.add_machine(name, schedule=_reference(provider), infrastructureSpec=remote, **spec)


def _change_host(here: Lab, name: str, part: str, **fields: object) -> None:
    """Add fields to the spec or the status of a RemoteMachine."""
    host = here.get(HOSTS, name) or {}
    here.management.world.store.put(HOSTS, (NAMESPACE, name), host | {part: host.get(part, {}) | fields})


def _add_plain(here: Lab, name: str) -> PlainNode:
    provider, spec = PLAIN_NODES[name]
    node = PlainNode(here, name, own=name == OWN, consent="" if name == "plain-refused" else NAMESPACE)
    # A real cluster removes the taint `not-ready` of a new Node.
    node.change(taints=[CLOSED])
    node.employs = False
    # With `reclaim.awayFor`, `_owners_come_and_go` writes the heartbeats.
    node.scans = "killIfCommands" in spec and "reclaim" not in spec and name != "plain-opening"
    node.add_machine(schedule=_reference(provider), **spec)
    return node


def _add_pod(here: Lab, name: str, node: str, grace: int = 30) -> None:
    here.pod(name, owner="ReplicaSet", grace=grace)
    pod = here.child.world.store.get("pods", ("default", name)) or {}
    here.child.world.store.put("pods", ("default", name), {**pod, "spec": {**pod["spec"], "nodeName": node}})


def _request(here: Lab, reason: str) -> dict[str, str]:
    return request_annotations(reason, here.clock.now())


def _heartbeat(here: Lab, program: str, *words: str, owner_first: bool = False) -> dict[str, str]:
    return heartbeat(program, here.clock.now(), *words, *["owner-first"] * owner_first)


async def answer_scan(here: Lab, *names: str) -> None:
    """Report that the agents of these Nodes watch for the owner's program."""
    for name in names:
        here.change_node(name, annotations=_heartbeat(here, PROGRAM))
    await here.rest(5)


async def answer_away(here: Lab, *names: str) -> None:
    """Report for 10 seconds that the owners are away. The first answer begins a loan, the second opens."""
    for _ in range(2):
        for name in names:
            feature = LOAD if PLAIN_NODES[name][1] is ON_LOAD else KEEP_AWAKE
            here.change_node(name, annotations=_heartbeat(here, PROGRAM, *AWAY, feature.heartbeat_word))
        await here.rest(5)


async def _owners_come_and_go(here: Lab) -> None:
    """Do in 60 seconds what owners do with `awayFor`, `onLoad` and `request --until`."""
    await answer_away(here, "plain-played", "plain-away", "plain-server", "plain-busy")
    here.change_node("plain-busy", annotations=_request(here, f"{LOAD.reason}: busy"))
    for name in ("plain-played", "plain-away"):
        here.change_node(name, annotations=_request(here, f"process-match: {PROGRAM}"))
    kept = {KEPT_UNTIL_ANNOTATION: format_instant(KEPT_END)}
    here.change_node("plain-kept", annotations=kept)
    here.change_node("plain-taken", annotations=kept | _request(here, KEEP_REASON))
    await here.rest(20)
    refer_to(here, "plain-kept", "open")
    for name in ("plain-played", "plain-in-use"):
        here.change_node(name, annotations=_heartbeat(here, PROGRAM, *THERE))
    here.change_node("plain-busy", annotations=_heartbeat(here, PROGRAM, *THERE, LOAD.heartbeat_word))
    await answer_away(here, "plain-away")
    await here.rest(20)


def _pressure_taint(resource: str) -> Object:
    return {"key": f"node.kubernetes.io/{resource}-pressure", "effect": "NoSchedule"}


def _disturb_nodes(here: Lab, plain: dict[str, PlainNode]) -> None:
    """Keep new pods off three lent Nodes, and leave a pod on two closed ones."""
    here.change_node("cordoned", unschedulable=True)
    plain["plain-full"].change(taints=[_pressure_taint("disk")])
    _add_pod(here, "job-3", "plain-suspended")
    _add_pod(here, "job-4", "plain-ending")
    here.change_node("plain-suspended", annotations=_heartbeat(here, PROGRAM, "host-stops"))
    here.node_is_silent("plain-ending")
    plain["plain-ending"].request()
    plain["plain-skipped"].add_pod("cache-1", **{CAPI_DRAIN_LABEL: "skip"})


def _switch_off(here: Lab, node: PlainNode) -> None:
    """Silence a Node with two pods of a Job. One asks to be given up after 30 seconds."""
    store = here.child.world.store
    job = {"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": "job", "controller": True}
    for name, labels, seconds in (("job-5", OPTS_IN, 30), ("job-6", {}, 900)):
        _add_pod(here, name, node.name)
        pod = store.get("pods", ("default", name)) or {}
        metadata = pod["metadata"] | {"labels": pod["metadata"]["labels"] | labels, "ownerReferences": [job]}
        spec = pod["spec"] | {"tolerations": tolerations(unreachable=seconds)}
        store.put("pods", ("default", name), pod | {"metadata": metadata, "spec": spec})
    here.node_is_silent(node.name)
    node.change(taints=[{"key": UNREACHABLE, "effect": "NoExecute", "timeAdded": here.child.world.now()}])


def _add_overdue_member(here: Lab) -> None:
    install_lock(here.management)
    body = {"metadata": {"name": "freeze"}, "spec": {"path": "/lock"}}
    made = here.management.create(FREEZE["apiVersion"], "lockspotschedules", body, NAMESPACE)
    status = {"active": True, "observedGeneration": 1, "nextTransitionTime": "2026-03-02T11:00:00Z"}
    put([made | {"status": status}], here.management, here.child)


async def _kill_despite_manifest(here: Lab, name: str) -> None:
    """Set the kill switch as the command does if Helm has applied `killSwitch: false`."""
    entry = {"manager": "helm", "operation": "Apply", "fieldsV1": {"f:spec": {"f:killSwitch": {}}}}
    stored = {"metadata": {"managedFields": [entry]}, "spec": {"killSwitch": False}}
    found = await read_machines(here.gateway, Selection(names=(f"{NAMESPACE}/{name}",)))
    await patch_machine(here.gateway, found.machines[0].view, stored, kill_switch_change(on=True))


async def _use(here: Lab) -> None:
    """Do what users, owners and agents do in 150 seconds."""
    for name in [*MACHINES][:-2]:
        _add(here, name)
    plain = {name: _add_plain(here, name) for name in [*PLAIN_NODES][:-1]}
    await here.rest(10)
    plain["plain-tainted"].change(taints=[{"key": "node.cilium.io/agent-not-ready", "effect": "NoSchedule"}])
    await here.rest(50)
    registration = {"metadata": {"name": "not-reset"}, "spec": here.node("not-reset")["spec"]}
    _switch_off(here, plain["plain-off"])
    plain["plain-cordoned"].cordon()
    plain["plain-held"].request()
    # The record gets the seconds of this fault when the next one replaces it.
    plain["plain-full"].change(taints=[_pressure_taint("pid")])
    here.node_is_silent("plain-asleep")
    await _kill_despite_manifest(here, "plain-killed")
    here.delete_machine("plain-left")
    found = await read_machines(here.gateway, Selection(names=(f"{NAMESPACE}/overridden",)))
    await replace_override(here.gateway, found.machines[0].view, Override(active=True), here.clock.now())
    _add_pod(here, "web-1", "draining")
    _add_pod(here, "web-2", "plain-draining")
    _add_pod(here, "web-3", "plain-visited")
    _add_pod(here, "web-4", "plain-occupied")
    _add_pod(here, "job-1", "plain-open")
    _add_pod(here, "job-2", "plain-asleep", grace=600)
    here.others.slow_pods.add("job-2")
    here.budget("web", 0)
    _add_pod(here, "web-5", "plain-revoked")
    plain["plain-revoked"].consent(None)
    _change_host(here, "corrected", "spec", customCleanUpCommands=[])
    label = "manualspotschedules.spotschedules.5spot.finos.org"
    closing = here.get(label, "closing") or {}
    closed = {**closing, "metadata": {**closing["metadata"], "generation": 2}, "spec": {"active": False}}
    here.management.world.store.put(label, (NAMESPACE, "closing"), closed)
    for name in ("held", "waiting"):
        here.change_node(name, annotations=_request(here, "process-match: java"))
    await _owners_come_and_go(here)
    here.change_node("watched", annotations=_heartbeat(here, "java", owner_first=True))
    short = (KEEP_AWAKE.heartbeat_word, "memory-short")
    here.change_node("short", annotations=_heartbeat(here, "java", *short, owner_first=True))
    awake = (KEEP_AWAKE.heartbeat_word, WAKE_UP.heartbeat_word)
    here.change_node("plain-awake", annotations=_heartbeat(here, PROGRAM, *awake))
    _disturb_nodes(here, plain)
    here.child.create("v1", "nodes", registration)
    here.others.joins = False
    _add(here, "pending")
    _add(here, "mistyped")
    await here.rest(5)
    _change_host(here, "mistyped", "status", failureReason="ProvisionFailed")
    refer_to(here, "mistyped", "closed")
    await here.rest(15)
    _add_plain(here, "plain-opening")
    await here.rest(10)


async def answer_true(_: object) -> bool:
    return True


async def stored(clock: VirtualClock) -> list[Object]:
    """Run the controller and the providers, and return the objects of both clusters."""
    async with lab(clock) as here, gateway_to(here.management) as gateway, asyncio.TaskGroup() as group:
        here.management.world.store.remove(SCHEDULES, (NAMESPACE, "nights"))
        here.child.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
        _add_overdue_member(here)
        for name, (kind, spec) in PROVIDERS.items():
            here.management.create(
                GROUP, f"{kind.lower()}s", {"metadata": {"name": name}, "spec": spec}, NAMESPACE
            )
        providers = [
            ProviderController(gateway, clock, of, clock_trusted_from=NOON, run_query=answer_true)
            for of in PROVIDER_KINDS
        ]
        tasks = [group.create_task(provider.run(no_election)) for provider in providers]
        await here.start_controller()
        await _use(here)
        await here.end()
        for task in tasks:
            task.cancel()
        stores = (here.management.world.store, here.child.world.store)
        found = [item for store in stores for items in store._objects.values() for item in items.values()]
    return [
        {
            **item,
            "metadata": {key: value for key, value in item["metadata"].items() if key != "managedFields"},
        }
        for item in sorted(found, key=lambda item: (item["kind"], item["metadata"]["name"]))
        if item["kind"] not in LEFT_OUT
    ]


if __name__ == "__main__":
    for entry in run_virtually(stored):
        print(json.dumps(entry, sort_keys=True, separators=(",", ":")))
