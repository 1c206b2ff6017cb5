"""Stories of one machine. Each ends in a stable state, and the controller may crash at any point."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

import pytest

from fivespot.adapters.kube.client.resources import Object
from fivespot.core.names import (
    AGENT_CONFIG_ANNOTATION,
    AGENT_LABEL,
    CLOSED_TAINT,
    MACHINE_LABEL,
    RECLAIM_REASON,
    RECLAIM_RELEASE,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
    SYSTEM_NAMESPACE,
)
from tests.faults.seeded.desk import AgentDesk
from tests.support import builders
from tests.support.site.lab import Lab
from tests.support.site.plain_node import PROGRAM
from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.scenario import DESK, NAMESPACE, our_crds
from tests.support.site.site import CAPI, CLUSTER, MACHINES, SCHEDULES
from tests.support.site.standins import CLUSTERS
from tests.support.site.way import ClusterApiWay

PROVIDERS = "spotschedules.5spot.finos.org/v1alpha1"


async def up(here: Lab, *, told: bool = True, **spec: Any) -> None:
    """Bring a machine into the cluster.

    With `told`, crashes are only tested afterwards: another story covers this.
    """
    here.add_machine(**spec)
    await here.until_phase("Active")
    if told:
        here.begin()


async def closing(here: Lab, *, told: bool = True, **spec: Any) -> None:
    """Begin to drain a machine: one pod is evicted, a budget protects another, and a third ends slowly."""
    await up(here, **spec)
    here.budget("web", 0)
    for name in ("batch-0", "web-0"):
        here.pod(name)
    here.pod("slow-0", grace=20)
    here.others.slow_pods.add("slow-0")
    here.pod("agent-0", owner="DaemonSet")
    here.pod("static-0", annotations={"kubernetes.io/config.mirror": "x"})
    here.schedule(active=False)
    await here.until(lambda: not has_pod(here, "batch-0") and bool(here.shutdown().get("blockedBy")))
    if told:
        here.begin()


def has_pod(here: Lab, name: str) -> bool:
    return here.child.world.store.get("pods", ("default", name)) is not None


def runs(here: Lab, name: str) -> bool:
    """Whether a pod exists, and is not being deleted. A deleted pod may wait for its kubelet."""
    found = here.child.world.store.get("pods", ("default", name))
    return found is not None and not going(found)


async def it_opens(here: Lab) -> None:
    await up(here, told=False)


async def it_closes(here: Lab) -> None:
    await closing(here, told=False)
    here.budget("web", 1)
    await here.until_phase("Inactive")


async def it_opens_and_closes_twice(here: Lab) -> None:
    await up(here)
    here.schedule(active=False)
    await here.until_phase("Inactive")
    here.begin()
    here.schedule(active=True)
    await here.until_phase("Active")
    here.schedule(active=False)
    await here.until_phase("Inactive")


async def the_bound_passes(here: Lab) -> None:
    await closing(here, nodeDrainTimeout="1m")
    await here.until_phase("Inactive")


async def the_bound_passes_and_it_holds(here: Lab) -> None:
    await closing(here, nodeDrainTimeout="1m", onDrainTimeout="Hold")
    await here.until(lambda: "NodeDrainTimedOut" in str(here.status()["conditions"]))
    await here.rest(30)
    here.budget("web", 1)
    await here.until_phase("Inactive")


async def no_time_at_all(here: Lab) -> None:
    await up(here, nodeDrainTimeout="0s", gracefulShutdownTimeout="0s")
    here.pod("web-0")
    here.schedule(active=False)
    await here.until_phase("Inactive")


async def a_change_of_mind_in_the_drain(here: Lab) -> None:
    await closing(here)
    here.schedule(active=True)
    await here.until_phase("Active")
    await here.until(lambda: not here.shutdown() and here.takes_pods())


async def a_change_of_mind_after_the_deletion(here: Lab) -> None:
    await up(here)
    here.schedule(active=False)
    await here.until(here.way.is_taken_back)
    here.schedule(active=True)
    await here.until(lambda: here.way.loans() == 2 and here.phase() == "Active")


async def its_object_is_deleted_in_the_drain(here: Lab) -> None:
    await closing(here)
    here.delete_machine()
    await here.until(lambda: here.status().get("decidedBy") == "Deleted")
    here.budget("web", 1)
    await here.until(lambda: here.get(MACHINES) is None)


async def its_object_is_deleted_while_it_opens(here: Lab) -> None:
    here.way.let_hosts_join(join=False)
    here.add_machine()
    await here.until(lambda: DESK in here.way.lent() or here.phase() == "Pending")
    here.delete_machine()
    await here.until(lambda: here.get(MACHINES) is None)


async def the_kill_switch(here: Lab) -> None:
    await up(here)
    here.pod("web-0")
    here.budget("web", 0)
    here.edit(killSwitch=True)
    await here.until(lambda: here.phase() == "Terminated" and here.way.is_back())
    here.edit(killSwitch=False)
    await here.until_phase("Active")


async def the_kill_switch_in_the_drain(here: Lab) -> None:
    await closing(here)
    here.edit(killSwitch=True)
    await here.until(lambda: here.phase() == "Terminated" and here.way.is_back())


async def it_is_disabled(here: Lab) -> None:
    await up(here)
    here.edit(enabled=False)
    await here.until_phase("Disabled")


async def a_pause_in_the_drain(here: Lab) -> None:
    await closing(here)
    here.way.pause(paused=True)
    await here.until(lambda: here.shutdown().get("startedAt") is None)
    here.budget("web", 1)
    await here.rest(400)
    here.way.pause(paused=False)
    await here.until_phase("Inactive")


async def a_pause_before_it_opens(here: Lab) -> None:
    here.way.pause(paused=True)
    here.add_machine()
    await here.until(lambda: "Paused" in str(here.status().get("conditions")))
    await here.rest()
    here.way.pause(paused=False)
    await here.until_phase("Active")


async def its_taints_change(here: Lab) -> None:
    here_to_stay = {"key": "example.com/theirs", "value": "1", "effect": "NoExecute"}
    first = {"key": "example.com/lent", "value": "a", "effect": "NoSchedule"}
    await up(here, told=False, nodeTaints=[first])
    await here.until(lambda: "example.com/lent" in taints(here))
    found = here.node()["spec"]["taints"]
    here.change_node(taints=[*found, here_to_stay])
    here.edit(nodeTaints=[{**first, "value": "b"}, {"key": "example.com/more", "effect": "NoSchedule"}])
    await here.until(lambda: "example.com/more" in taints(here))
    here.edit(nodeTaints=[])
    await here.until(lambda: taints(here).isdisjoint({"example.com/lent", "example.com/more"}))
    assert here_to_stay["key"] in taints(here)


def taints(here: Lab) -> set[str]:
    return {taint["key"] for taint in here.node()["spec"].get("taints") or []}


async def its_owners_programs_change(here: Lab) -> None:
    """The node agent gets a ConfigMap, and the Node a label and the list. All go when the list is empty."""
    here.add_agent_namespace()
    store, key = here.child.world.store, (SYSTEM_NAMESPACE, f"reclaim-agent-{DESK}")

    def looked_for(name: str = "reclaim.toml") -> str:
        return (store.get("configmaps", key) or {"data": {}})["data"].get(name, "")

    def is_labelled() -> bool:
        return AGENT_LABEL in (here.node()["metadata"].get("labels") or {})

    def on_node() -> str:
        return str((here.node()["metadata"].get("annotations") or {}).get(AGENT_CONFIG_ANNOTATION, ""))

    await up(here, told=False, killIfCommands=["java"], reclaim={"requireAgent": False})
    await here.until(is_labelled)
    assert '"java"' in looked_for()
    assert '"java"' in on_node()
    here.edit(killIfCommands=["idea"])
    await here.until(lambda: '"idea"' in looked_for() and '"java"' not in looked_for())
    await here.until(lambda: '"idea"' in on_node())
    assert looked_for("ownerFirst") == "true"
    here.edit(reclaim={"requireAgent": False, "ownerFirst": False})
    await here.until(lambda: looked_for("ownerFirst") == "false" and "ownerFirst" not in on_node())
    store.remove("configmaps", key)
    await here.until(lambda: '"idea"' in looked_for())
    here.edit(killIfCommands=[], reclaim={"ownerFirst": False})
    await here.until(lambda: not is_labelled())
    assert (store.get("configmaps", key), on_node()) == (None, "")


async def its_machine_vanishes(here: Lab) -> None:
    await up(here)
    vanish(here)
    await here.until(lambda: here.way.loans() == 2 and here.phase() == "Active")


def vanish(here: Lab) -> None:
    """Remove the Machine and its Node in spite of their finalizers. The Machine's dependents remain."""
    here.vanishing.add(DESK)
    here.management.world.store.remove(CAPI, (NAMESPACE, DESK))
    here.child.world.store.remove("nodes", ("", DESK))


async def a_restored_backup(here: Lab) -> None:
    """All objects get new uids and the machine loses its status, but owner references keep the old uids."""
    await up(here)
    store, collecting = here.management.world.store, here.others
    collecting.collects = False
    for label in (MACHINES, *here.made()):
        found = here.get(label)
        assert found is not None
        restored = {key: value for key, value in found.items() if key != "status" or label != MACHINES}
        meta = {**found["metadata"], "uid": f"restored-{label}"}
        store.put(label, (NAMESPACE, DESK), {**restored, "metadata": meta})
    await here.until_phase("Active")
    await here.until(lambda: owners(here) <= {f"restored-{MACHINES}"})
    collecting.collects = True
    collecting.collect()


def owners(here: Lab) -> set[str]:
    """Return the uids that the Machine has as its owners; none without a Machine."""
    found = here.get(CAPI)
    return {owner["uid"] for owner in found["metadata"]["ownerReferences"]} if found else set()


async def a_name_that_somebody_else_holds(here: Lab) -> None:
    body = {"metadata": {"name": DESK, "labels": {"their": "own"}}, "spec": {"clusterName": "grid"}}
    stranger = here.management.create("cluster.x-k8s.io/v1beta2", "machines", body, NAMESPACE)
    here.leave_alone(CAPI, stranger)
    here.others.adopts = False
    here.add_machine()
    await here.until(lambda: "NameConflict" in str(here.status().get("conditions")))
    await here.rest(400)
    here.strangers.clear()
    here.others.adopts = True
    here.management.world.store.remove(CAPI, (NAMESPACE, DESK))
    await here.until_phase("Active")


async def an_orphan(here: Lab) -> None:
    """A Machine has our label and an owner with our name, but the status does not mention it."""
    here.schedule(active=False)
    here.add_machine()
    await here.until_phase("Inactive")
    owner = {
        "apiVersion": "5spot.finos.org/v1beta1",
        "kind": "ScheduledMachine",
        "name": DESK,
        "uid": "before",
    }
    meta = {"name": DESK, "labels": {MACHINE_LABEL: DESK}, "ownerReferences": [owner]}
    for version, plural in (
        ("bootstrap.cluster.x-k8s.io/v1beta1", "k0sworkerconfigs"),
        ("infrastructure.cluster.x-k8s.io/v1beta1", "remotemachines"),
    ):
        here.management.create(version, plural, {"metadata": meta, "spec": {}}, NAMESPACE)
    spec = {
        "clusterName": "grid",
        "bootstrap": {
            "configRef": {"apiGroup": "bootstrap.cluster.x-k8s.io", "kind": "K0sWorkerConfig", "name": DESK}
        },
        "infrastructureRef": {
            "apiGroup": "infrastructure.cluster.x-k8s.io",
            "kind": "RemoteMachine",
            "name": DESK,
        },
    }
    here.management.create(
        "cluster.x-k8s.io/v1beta2", "machines", {"metadata": meta, "spec": spec}, NAMESPACE
    )
    await here.until(lambda: here.get(CAPI) is None and not here.made())


async def a_reclaim(here: Lab) -> None:
    await up(here, reclaim={})
    here.pod("web-0")
    here.budget("web", 0)
    ask_for_the_host(here)
    await here.until_phase("Disabled")
    here.edit(annotations={RECLAIM_RELEASE: here.status()["reclaim"]["observedAt"]})
    await here.until_phase("Active")


async def a_reclaim_in_the_drain(here: Lab) -> None:
    await closing(here, killIfCommands=["game"], reclaim={"requireAgent": False})
    ask_for_the_host(here)
    await here.until_phase("Disabled")


def ask_for_the_host(here: Lab) -> None:
    at = here.clock.now().strftime("%Y-%m-%dT%H:%M:%SZ")
    here.change_node(
        annotations={
            RECLAIM_REQUESTED: "true",
            RECLAIM_REASON: "process-match: game",
            RECLAIM_REQUESTED_AT: at,
        }
    )


async def the_child_is_away_for_a_while(here: Lab) -> None:
    await closing(here, gracefulShutdownTimeout="10m", nodeDrainTimeout="10m")
    await here.child.stop()
    await here.until(lambda: here.condition("ChildClusterReachable").get("status") == "Unknown")
    here.budget("web", 1)
    await here.child.start()
    await here.until_phase("Inactive")


async def the_child_is_away_for_good(here: Lab) -> None:
    await closing(here, gracefulShutdownTimeout="5m")
    await here.child.stop()
    here.others.reaches_child = False
    await here.until(lambda: here.get(CAPI) is None)
    await here.until_phase("Inactive")


async def the_kind_of_its_schedule_goes_and_comes_back(here: Lab) -> None:
    await up(here)
    schedule = here.get(SCHEDULES, "nights")
    assert schedule is not None
    here.delete_kind(SCHEDULES)
    await here.until(lambda: "ProviderCRDNotInstalled" in str(here.status()["conditions"]))
    await here.rest(400)
    assert here.phase() == "Active"
    here.management.install(crd for crd in our_crds() if crd["metadata"]["name"] == SCHEDULES)
    here.management.create(PROVIDERS, "timebasedspotschedules", builders.time_based(), NAMESPACE)
    here.schedule(active=False)
    await here.until_phase("Inactive")


async def its_schedule_is_another_one_in_the_drain(here: Lab) -> None:
    await closing(here)
    here.management.create(PROVIDERS, "timebasedspotschedules", builders.time_based("days"), NAMESPACE)
    here.edit(schedule=builders.reference("days"))
    await here.until(lambda: "StatusActiveMissing" in str(here.status()["conditions"]))
    here.schedule(active=True, name="days")
    await here.until_phase("Active")
    await here.until(lambda: not here.shutdown() and here.takes_pods())


async def its_machine_fails_for_good(here: Lab) -> None:
    here.others.joins = False
    here.add_machine()
    await here.until(lambda: bool(here.status().get("machineRef")))
    here.fail()
    await here.until(lambda: here.way.loans() == 2)
    here.others.joins = True
    here.others.look_again()
    await here.until_phase("Active")


async def its_host_comes_back_after_it_was_removed(here: Lab) -> None:
    """The host's old kubelet registers again, as a Node with another uid, and runs pods."""
    await up(here)
    found = here.node()
    here.schedule(active=False)
    await here.until_phase("Inactive")
    here.begin()
    # k0smotron tells the kubelet to set this label.
    meta = {"name": DESK, "labels": {"k0smotron.io/machine-name": DESK}}
    again = {"metadata": meta, "spec": {"providerID": "x://desk-1"}, "status": found["status"]}
    here.child.create("v1", "nodes", again)
    here.pod("web-0")
    await here.until(lambda: not here.node())


async def its_node_is_left_over(here: Lab) -> None:
    """Cluster API cannot reach the Node when it deletes the Machine, and the host is stopped."""
    await up(here)
    here.others.reaches_child = False
    here.schedule(active=False)
    await here.until(lambda: going(here.get(CAPI)))
    here.node_is_silent()
    await here.until_phase("Inactive")
    await here.until(lambda: not here.node())


async def its_owner_edits_it_all_the_time(here: Lab) -> None:
    """Each status update meets a conflict, because the owner has changed the machine since it was read."""
    await up(here)
    for number in range(2):
        here.meddle(priority=60 + number)
        here.schedule(active=number % 2 == 1)
        await here.until_phase("Active" if number % 2 else "Inactive")


async def its_cluster_is_deleted(here: Lab) -> None:
    await closing(here)
    here.hold_cluster()
    here.others.reaches_child = False
    await here.until(lambda: not here.made())
    await here.until_phase("Inactive")
    here.management.world.store.remove(CLUSTERS, (NAMESPACE, CLUSTER))
    await here.until(lambda: not here.status().get("lastNode"))


async def its_host_sleeps_through_the_morning(here: Lab) -> None:
    """When the owner wakes the host, a pod that has minutes of grace ends within seconds."""
    await up(here)
    here.pod("slow-0", grace=300)
    here.others.slow_pods.add("slow-0")
    here.node_is_silent()
    here.schedule(active=False)
    await here.until_phase("Inactive")
    assert has_pod(here, "slow-0"), "only the kubelet proves that it has ended"
    here.node_wakes()
    await here.rest(2)
    assert not has_pod(here, "slow-0")


async def a_pod_arrives_on_its_closed_node(here: Lab) -> None:
    here.add_machine(enabled=False, nodeDrainTimeout="1m")
    await here.until_phase("Disabled")
    here.begin()
    here.budget("web", 0)
    here.pod("web-0")
    await here.until(lambda: not has_pod(here, "web-0"))


async def its_closed_taint_is_stripped(here: Lab) -> None:
    await up(here)
    here.schedule(active=False)
    await here.until_phase("Inactive")
    here.begin()
    here.change_node(taints=[])
    await here.until(lambda: CLOSED_TAINT in taints(here))
    await here.rest()
    assert not here.status().get("failedJoins")


async def it_is_created_again_under_a_hold(here: Lab) -> None:
    await up(here, reclaim={})
    ask_for_the_host(here)
    await here.until_phase("Disabled")
    await here.rest(5)
    here.begin()
    here.delete_machine()
    await here.until(lambda: here.get(MACHINES) is None)
    here.add_machine(reclaim={})
    await here.until_phase("Disabled")
    assert here.way.loans() == 1


async def it_waits_for_its_owner(here: Lab) -> None:
    """The owner leaves, plays a game, and leaves again."""
    here.add_machine(killIfCommands=[PROGRAM], reclaim={"awayFor": "10s"})
    desk = AgentDesk(here.way.nodes[DESK])
    agent = asyncio.ensure_future(desk.run())
    for reason in ("WaitingForOwner", "EmergencyReclaimDisabledSchedule"):
        desk.owner_comes()
        await here.until(lambda reason=reason: here.condition("Scheduled").get("reason") == reason)
        await here.rest(20)
        desk.owner_leaves()
        await here.until(lambda: here.phase() == "Active")
    agent.cancel()
    assert here.way.loans() == 2


def going(item: Object | None) -> bool:
    return item is not None and bool(item["metadata"].get("deletionTimestamp"))


STORIES: dict[str, Callable[[Lab], Awaitable[None]]] = {
    "a machine that opens": it_opens,
    "a machine that closes, a budget in its way": it_closes,
    "two days": it_opens_and_closes_twice,
    "a bound that passes": the_bound_passes,
    "a bound that passes under Hold": the_bound_passes_and_it_holds,
    "no time at all": no_time_at_all,
    "a change of mind in the drain": a_change_of_mind_in_the_drain,
    "a change of mind after the deletion": a_change_of_mind_after_the_deletion,
    "an object that is deleted in the drain": its_object_is_deleted_in_the_drain,
    "an object that is deleted while its machine opens": its_object_is_deleted_while_it_opens,
    "the kill switch, and back": the_kill_switch,
    "the kill switch in the drain": the_kill_switch_in_the_drain,
    "a machine that is disabled": it_is_disabled,
    "a pause in the drain": a_pause_in_the_drain,
    "a pause before it opens": a_pause_before_it_opens,
    "taints that change": its_taints_change,
    "programs that change": its_owners_programs_change,
    "a Machine that vanishes": its_machine_vanishes,
    "a restored backup": a_restored_backup,
    "a name that somebody else holds": a_name_that_somebody_else_holds,
    "an orphan": an_orphan,
    "a reclaim, and its release": a_reclaim,
    "a reclaim in the drain": a_reclaim_in_the_drain,
    "a child cluster that is away for a while": the_child_is_away_for_a_while,
    "a child cluster that is away for good": the_child_is_away_for_good,
    "a kind of schedule that goes and comes back": the_kind_of_its_schedule_goes_and_comes_back,
    "another schedule in the drain": its_schedule_is_another_one_in_the_drain,
    "a Machine that fails for good": its_machine_fails_for_good,
    "a host that comes back after it was removed": its_host_comes_back_after_it_was_removed,
    "a Node that is left over": its_node_is_left_over,
    "an owner who edits all the time": its_owner_edits_it_all_the_time,
    "a Cluster that is deleted": its_cluster_is_deleted,
    "a host that sleeps through the morning": its_host_sleeps_through_the_morning,
    "a pod on a closed Node": a_pod_arrives_on_its_closed_node,
    "a taint that is stripped": its_closed_taint_is_stripped,
    "a machine that is created again under a hold": it_is_created_again_under_a_hold,
    "an owner who leaves, plays and leaves": it_waits_for_its_owner,
}
ONLY_MACHINES = {
    "a change of mind after the deletion": "the drain of a plain Node can be undone until its end",
    "a Machine that vanishes": "a plain Node has no Machine",
    "a name that somebody else holds": "the name is that of a Machine",
    "an orphan": "the orphan is a Machine",
    "a child cluster that is away for good": "without its cluster, nothing can close a plain Node",
    "a Machine that fails for good": "a plain Node has no Machine",
    "a host that comes back after it was removed": "a plain Node is never removed",
    "a Node that is left over": "a plain Node is never removed",
    "a Cluster that is deleted": "a plain Node has no Cluster",
}
"""The stories that are about Cluster API only, and why."""
ONLY_PLAIN_NODES = {
    "a host that sleeps through the morning": "a reset ends the pods of a Machine",
    "a pod on a closed Node": "no Node outlasts its Machine",
    "a taint that is stripped": "no Node outlasts its Machine",
    "a machine that is created again under a hold": "the hold is on the Node, which goes with its Machine",
    "an owner who leaves, plays and leaves": "awayFor needs spec.node",
}
_MARKS = {
    name: pytest.mark.one_way(why, way=way)
    for way, reasons in ((ClusterApiWay, ONLY_MACHINES), (PlainNodeWay, ONLY_PLAIN_NODES))
    for name, why in reasons.items()
}
CASES = [pytest.param(name, marks=_MARKS.get(name, ())) for name in STORIES]
