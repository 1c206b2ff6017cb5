"""Drain a real node: pods end in their own time, budgets are enforced, and the kubelet starts and stops.

When a schedule changes, the host's kubelet starts or stops. All that happens to the pods in between is the
product's work. The audit log shows who did what, and when.
"""

import signal
from collections import Counter
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from typing import Any

import attrs
import psutil
import pytest

from fivespot.core.decision.node.stop_work import HEAD_START
from fivespot.core.names import CORDONED_BY, RECLAIM_REASON, RECLAIM_REQUESTED, SKIP_REMEDIATION
from fivespot.core.reconcile.urgency import URGENT_TIMEOUT
from fivespot.core.times.instant import parse_instant
from tests.live import product
from tests.live.product import CONTROLLER, IN_CHILD, PROVIDER, World, machine
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.node.binaries import NodePrograms
from tests.support.node.hosts import RealHosts
from tests.support.node.pods import NEVER_ENDS, main, pod
from tests.support.node.scheduler import Scheduler
from tests.support.node.settings import LEASE_SECONDS

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = pytest.mark.xdist_group("node")

MACHINES = "machines.cluster.x-k8s.io"
SILENCE = timedelta(seconds=LEASE_SECONDS + 2)
"""The time without a heartbeat after which a kubelet counts as dead."""
STATIC = "kept"
"""The namespace of the static pod."""


@attrs.frozen
class Lab:
    """The running product and its hosts."""

    world: World
    hosts: RealHosts

    def up(self, namespace: str, *names: str, **spec: Any) -> None:
        """Create machines in a new namespace, and wait until they are Active."""
        product.namespace_with_cluster(self.world, namespace, "grid")
        # kubectl 1.30 has no `wait --for=create`.
        wait_until(
            lambda: self.world.get(namespace, "sa", "default"), seconds=30, what="pods have an account"
        )
        self.world.apply(
            product.open_now(namespace), *(machine(namespace, name, **spec) for name in names or (namespace,))
        )
        self.world.wait_for_phases(namespace, dict.fromkeys(names or (namespace,), "Active"))

    def run(self, *pods: Mapping[str, Any], ready: bool = True) -> None:
        """Apply pods, and wait until they are Ready."""
        self.world.apply(*pods)
        for made in pods if ready else ():
            meta = made["metadata"]
            self.world.plane.kubectl(
                "wait",
                "--for=condition=Ready",
                f"pod/{meta['name']}",
                "-n",
                meta["namespace"],
                "--timeout=300s",
            )

    def close(self, namespace: str) -> None:
        """Deactivate the schedule."""
        self.world.apply(product.closed_now(namespace))

    def shutdown(self, namespace: str, name: str) -> dict[str, Any]:
        """Return `status.shutdown`, which describes a removal in progress."""
        found = self.world.get(namespace, "sm", name) or {}
        shutdown: dict[str, Any] = found.get("status", {}).get("shutdown") or {}
        return shutdown

    def blocked(self, namespace: str, name: str, *by: str) -> None:
        """Wait until the status names exactly these pods as protected by budgets."""
        wait_until(
            lambda: self.shutdown(namespace, name).get("blockedBy") == list(by),
            seconds=30,
            what=f"{name} is blocked by {by}",
        )

    def evictions(self, namespace: str) -> dict[str, Counter[int]]:
        """Return the HTTP status codes of the evictions of each pod, with their counts."""
        found: dict[str, Counter[int]] = {}
        for event in self.world.writes(CONTROLLER, IN_CHILD):
            target = event["objectRef"]
            if target.get("subresource") == "eviction" and target["namespace"] == namespace:
                found.setdefault(target["name"], Counter())[event["responseStatus"]["code"]] += 1
        return found

    def evicted_at(self, namespace: str, name: str) -> datetime:
        """Return the time at which the eviction of a pod was accepted."""
        return self.when("create", "pods", namespace, name, IN_CHILD, subresource="eviction")

    def ended_at(self, namespace: str, name: str, node: str) -> datetime:
        """Return the time at which the kubelet reported that a pod's containers had ended."""
        return self.when("delete", "pods", namespace, name, f"system:node:{node}")

    def deleted_at(self, namespace: str, name: str) -> datetime:
        """Return the time at which the product deleted the Machine."""
        return self.when("delete", "machines", namespace, name, CONTROLLER)

    def when(
        self, verb: str, resource: str, namespace: str, name: str, user: str, subresource: str | None = None
    ) -> datetime:
        """Return the time of a user's first successful request of this kind. Urgent ones may be repeated."""
        return min(
            parse_instant(event["requestReceivedTimestamp"])
            for event in self.world.writes(user)
            if event["verb"] == verb
            and event["objectRef"]["resource"] == resource
            and event["objectRef"].get("subresource") == subresource
            and (event["objectRef"].get("namespace"), event["objectRef"].get("name")) == (namespace, name)
            and event["responseStatus"]["code"] < 300
        )

    def is_gone(self, namespace: str, name: str) -> None:
        """Check that nothing runs on the host, and that its Node and Machine have gone."""
        assert name not in self.hosts.nodes
        assert self.world.get(namespace, "node", name) is None
        assert self.world.get(namespace, MACHINES, name) is None


@pytest.fixture(scope="module")
def lab(
    start_control_plane: StartControlPlane,
    node_programs: NodePrograms,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[Lab]:
    """A cluster with all controllers that act on pods. It notices a dead kubelet soon."""
    with (
        start_control_plane(
            controllers=(*DEFAULT_CONTROLLERS, "replicaset-controller"),
            extra_controller_manager_args=(
                f"--node-monitor-grace-period={SILENCE.seconds}s",
                "--node-monitor-period=1s",
            ),
        ) as plane,
        Scheduler(plane, node_programs),
        RealHosts(plane, node_programs, _static_pods) as hosts,
        product.world(plane, tmp_path_factory.mktemp("product"), hosts=hosts) as world,
    ):
        plane.kubectl("create", "namespace", STATIC)
        yield Lab(world, hosts)


def _static_pods(name: str) -> list[dict[str, Any]]:
    return [pod(STATIC, "static")] if name == "life" else []


@pytest.mark.oldest
def test_machine_joins_and_is_drained_with_its_schedule(lab: Lab) -> None:
    lab.up("life")
    node = lab.world.get("life", "node", "life")
    assert node["spec"]["providerID"] == "stand-in://life/life"
    _run_everything(lab)
    processes = psutil.Process(lab.hosts.nodes["life"].pids["host"]).children(recursive=True)
    owners = {p["metadata"]["name"]: p for p in lab.world.get("life", "pods")}
    replicas = [name for name in owners if name.startswith("web-")]
    (daemon,) = (name for name in owners if name.startswith("daemon-"))
    lab.close("life")
    lab.world.wait_for_phases("life", {"life": "Inactive"})

    evicted = {*replicas, "slow", "stubborn", "scratch"}
    assert lab.evictions("life") == {name: Counter({201: 1}) for name in evicted}
    assert lab.evictions(STATIC) == {}
    took = {
        name: lab.ended_at("life", name, "life") - lab.evicted_at("life", name)
        for name in ("slow", "stubborn")
    }
    assert took["slow"] >= timedelta(seconds=3), "its hook was waited for"
    assert took["stubborn"] >= timedelta(seconds=2), "its grace period was waited for"
    for name in evicted:
        assert lab.ended_at("life", name, "life") <= lab.deleted_at("life", "life")
    touched = {
        event["objectRef"]["name"]
        for event in lab.world.writes(CONTROLLER, IN_CHILD)
        if event["objectRef"]["resource"] == "pods"
    }
    assert touched == evicted, f"not {daemon}, static pods or finished ones"
    lab.is_gone("life", "life")
    assert not [process for process in processes if process.is_running()]


def _run_everything(lab: Lab) -> None:
    here = {"kubernetes.io/hostname": "life"}
    lab.run(
        pod("life", "slow", "life", container={"lifecycle": {"preStop": {"sleep": {"seconds": 3}}}}),
        pod("life", "stubborn", "life", does=NEVER_ENDS, grace=2),
        pod(
            "life",
            "scratch",
            "life",
            container={"volumeMounts": [{"name": "scratch", "mountPath": "/scratch"}]},
            volumes=[{"name": "scratch", "emptyDir": {}}],
        ),
    )
    lab.run(
        pod("life", "succeeded", "life", does="exit 0", restartPolicy="Never"),
        pod("life", "failed", "life", does="exit 1", restartPolicy="Never"),
        _set_of_pods("ReplicaSet", "web", here, replicas=2),
        _set_of_pods("DaemonSet", "daemon", here),
        ready=False,
    )

    def phases() -> Counter[tuple[str, str]]:
        pods = [*lab.world.get("life", "pods"), *lab.world.get(STATIC, "pods")]
        return Counter((p["metadata"]["name"].partition("-")[0], p["status"].get("phase", "")) for p in pods)

    alone = ("slow", "stubborn", "scratch", "daemon", "static")
    wanted = Counter({(name, "Running"): 1 for name in alone})
    wanted += Counter({("web", "Running"): 2, ("succeeded", "Succeeded"): 1, ("failed", "Failed"): 1})
    wait_until(lambda: phases() == wanted, seconds=60, what=f"pods are {wanted}, {phases()}")


def _set_of_pods(kind: str, name: str, where: Mapping[str, str], **spec: Any) -> dict[str, Any]:
    template = {
        "metadata": {"labels": {"app": name}},
        "spec": {
            "containers": [main("sleep 1000000")],
            "nodeSelector": where,
            "terminationGracePeriodSeconds": 1,
        },
    }
    return {
        "apiVersion": "apps/v1",
        "kind": kind,
        "metadata": {"name": name, "namespace": "life"},
        "spec": {"selector": {"matchLabels": {"app": name}}, "template": template, **spec},
    }


def test_killed_host_ends_its_pods_without_a_drain(lab: Lab) -> None:
    lab.up("back")
    first = lab.world.get("back", "node", "back")["metadata"]["uid"]
    lab.close("back")
    lab.world.wait_for_phases("back", {"back": "Inactive"})
    lab.world.apply(product.open_now("back"))
    lab.world.wait_for_phases("back", {"back": "Active"})
    assert lab.world.get("back", "node", "back")["metadata"]["uid"] != first
    lab.run(pod("back", "busy", "back", does=NEVER_ENDS, grace=600))
    begun = datetime.now(UTC)
    lab.world.patch("back", "sm", "back", {"spec": {"killSwitch": True}})
    lab.world.wait_for_phases("back", {"back": "Terminated"})
    wait_until(
        lambda: lab.world.get("back", MACHINES, "back") is None, seconds=30, what="the Machine is gone"
    )
    asked = lab.world.writes(IN_CHILD, since=begun)
    deleted = next(
        parse_instant(write["requestReceivedTimestamp"])
        for write in lab.world.writes(CONTROLLER, since=begun)
        if (write["verb"], write["objectRef"]["resource"]) == ("delete", "machines")
    )
    stopped = next(it for it in asked if (it["verb"], it["objectRef"]["resource"]) == ("delete", "pods"))
    assert deleted - parse_instant(stopped["requestReceivedTimestamp"]) > timedelta(seconds=2)
    assert not [write for write in asked if write["objectRef"].get("subresource") == "eviction"]
    lab.is_gone("back", "back")


def test_budget_that_blocks_a_drain_is_named(lab: Lab) -> None:
    lab.up("budget")
    lab.world.apply(_budget("budget", "guarded"))
    lab.run(
        pod("budget", "guarded", "budget", labels={"app": "guarded"}),
        pod("budget", "free", "budget"),
    )
    _has_seen(lab, "budget", "guarded")
    lab.close("budget")
    lab.blocked("budget", "budget", "budget/guarded: PodDisruptionBudget guarded")
    wait_until(
        lambda: lab.world.get("budget", "pod", "free") is None, seconds=30, what="the free pod is gone"
    )
    wait_until(
        lambda: lab.evictions("budget")["guarded"][429] >= 3, seconds=30, what="it is tried again and again"
    )
    condition = lab.world.condition("budget", "budget", "Ready")
    assert "budget/guarded: PodDisruptionBudget guarded" in condition["message"]

    def events() -> list[dict[str, Any]]:
        return [
            event
            for event in lab.world.get("budget", "events")
            if event["reason"] == "DrainBlocked"
            and "budget/guarded" in (event.get("message") or event["note"])
        ]

    wait_until(events, seconds=20, what="an Event names the pod")
    assert len(events()) == 1
    lab.world.plane.kubectl("delete", "pdb", "guarded", "-n", "budget")
    lab.world.wait_for_phases("budget", {"budget": "Inactive"})
    evictions = lab.evictions("budget")
    assert evictions.pop("free") == {201: 1}
    assert evictions["guarded"][201] == 1
    assert set(evictions["guarded"]) == {201, 429}
    lab.is_gone("budget", "budget")


def test_terminating_pod_is_awaited_and_not_evicted(lab: Lab) -> None:
    lab.up("ending")
    lab.run(pod("ending", "slow", "ending", container={"lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}))
    lab.world.plane.kubectl("delete", "pod", "slow", "-n", "ending", "--wait=false")
    lab.close("ending")
    lab.world.wait_for_phases("ending", {"ending": "Inactive"})
    assert lab.evictions("ending") == {}
    assert lab.ended_at("ending", "slow", "ending") <= lab.deleted_at("ending", "ending")
    lab.is_gone("ending", "ending")


def test_pod_of_a_deleted_namespace_is_awaited(lab: Lab) -> None:
    """Evictions are refused in such a namespace. The namespace controller deletes the pod, and we wait."""
    lab.up("host")
    lab.world.plane.kubectl("create", "namespace", "guests")
    lab.world.plane.kubectl(
        "wait", "--for=create", "serviceaccount/default", "-n", "guests", "--timeout=300s"
    )
    lab.run(pod("guests", "visitor", "host"))
    lab.world.plane.send_signal("kube-controller-manager", signal.SIGSTOP)
    try:
        lab.world.plane.kubectl("delete", "namespace", "guests", "--wait=false")
        lab.close("host")
        wait_until(lambda: lab.evictions("guests"), seconds=30, what="the pod's eviction is refused")
        wait_until(
            lambda: "guests/visitor" in lab.world.condition("host", "host", "Ready")["message"],
            seconds=30,
            what="the pod that is left is named",
        )
        assert lab.world.phases("host") == {"host": "ShuttingDown"}
    finally:
        lab.world.plane.send_signal("kube-controller-manager", signal.SIGCONT)
    lab.world.wait_for_phases("host", {"host": "Inactive"})
    assert set(lab.evictions("guests")["visitor"]) == {403}
    assert lab.ended_at("guests", "visitor", "host") <= lab.deleted_at("host", "host")
    logged = [entry for entry in lab.world.controller.logged() if entry.get("machine") == "host/host"]
    assert {entry["level"] for entry in logged} == {"info"}, "nothing is wrong with that"
    lab.is_gone("host", "host")


@pytest.mark.ci(0)
def test_both_timeouts_end_a_drain_and_cap_grace_periods(lab: Lab) -> None:
    """With `Force`, the machine is deleted at the shorter time limit, even if pods are still protected."""
    seconds = {"drain-bound": 40, "whole-bound": 30}
    lab.up("bounds", "drain-bound", nodeDrainTimeout="40s", onDrainTimeout="Force")
    lab.world.apply(machine("bounds", "whole-bound", gracefulShutdownTimeout="30s", nodeDrainTimeout="5m"))
    lab.world.wait_for_phases("bounds", dict.fromkeys(seconds, "Active"))
    lab.world.apply(_budget("bounds", "guarded"))
    for name in seconds:
        lab.run(
            pod("bounds", f"guarded-{name}", name, labels={"app": "guarded"}),
            pod("bounds", f"stubborn-{name}", name, does=NEVER_ENDS, grace=600),
        )
    lab.world.patch("bounds", "pdb", "guarded", {"spec": {"minAvailable": 2}})
    _has_seen(lab, "bounds", "guarded", healthy=2)
    lab.close("bounds")
    granted: dict[str, int] = {}

    def both_are_terminating() -> bool:
        for found in lab.world.get("bounds", "pods"):
            meta = found["metadata"]
            if meta["name"].startswith("stubborn-") and meta.get("deletionTimestamp"):
                granted[meta["name"].removeprefix("stubborn-")] = meta["deletionGracePeriodSeconds"]
        return granted.keys() == seconds.keys()

    wait_until(both_are_terminating, seconds=10, what="the stubborn pods are terminating")
    assert all(0 < granted[name] <= seconds[name] for name in seconds)
    started = {name: parse_instant(lab.shutdown("bounds", name)["startedAt"]) for name in seconds}
    lab.world.wait_for_phases("bounds", dict.fromkeys(seconds, "Inactive"))
    for name, bound in seconds.items():
        passed = lab.deleted_at("bounds", name) - started[name]
        assert timedelta(seconds=bound) <= passed < timedelta(minutes=5), "the other limit is 5 minutes"
        assert lab.evictions("bounds")[f"stubborn-{name}"] == {201: 1}
        assert set(lab.evictions("bounds")[f"guarded-{name}"]) == {429}
        lab.is_gone("bounds", name)


def test_cancelled_drain_removes_only_our_cordon(lab: Lab) -> None:
    """With `Hold`, no time limit deletes a machine. Both Nodes are restored, and their pods run on."""
    names = ("ours", "theirs")
    lab.up("minds", *names, nodeDrainTimeout="1s", onDrainTimeout="Hold")
    lab.world.apply(_budget("minds", "guarded"))
    lab.run(*(pod("minds", f"guarded-{name}", name, labels={"app": "guarded"}) for name in names))
    lab.world.patch("minds", "pdb", "guarded", {"spec": {"minAvailable": 2}})
    _has_seen(lab, "minds", "guarded", healthy=2)
    lab.world.plane.kubectl("cordon", "theirs")
    before = {p["metadata"]["name"]: p["metadata"]["uid"] for p in lab.world.get("minds", "pods")}
    lab.close("minds")
    for name in names:
        wait_until(
            lambda of=name: lab.world.condition("minds", of, "Ready").get("reason") == "NodeDrainTimedOut",
            seconds=30,
            what=f"{name} says that its bound has passed",
        )
        lab.blocked("minds", name, f"minds/guarded-{name}: PodDisruptionBudget guarded")
        assert SKIP_REMEDIATION in lab.world.get("minds", MACHINES, name)["metadata"]["annotations"]
    nodes = {name: lab.world.get("minds", "node", name) for name in names}
    assert all(node["spec"]["unschedulable"] for node in nodes.values())
    assert nodes["ours"]["metadata"]["annotations"][CORDONED_BY] == "minds/ours"
    assert CORDONED_BY not in nodes["theirs"]["metadata"]["annotations"]
    assert lab.world.phases("minds") == dict.fromkeys(names, "ShuttingDown")

    lab.world.apply(product.open_now("minds"))
    lab.world.wait_for_phases("minds", dict.fromkeys(names, "Active"))
    wait_until(
        lambda: "unschedulable" not in lab.world.get("minds", "node", "ours")["spec"],
        seconds=30,
        what="our cordon is off",
    )
    assert CORDONED_BY not in lab.world.get("minds", "node", "ours")["metadata"]["annotations"]
    for name in names:
        wait_until(
            lambda of=name: (
                SKIP_REMEDIATION
                not in lab.world.get("minds", MACHINES, of)["metadata"].get("annotations", {})
            ),
            seconds=30,
            what=f"{name} may be remediated again",
        )
    assert lab.world.get("minds", "node", "theirs")["spec"]["unschedulable"] is True
    assert {p["metadata"]["name"]: p["metadata"]["uid"] for p in lab.world.get("minds", "pods")} == before
    assert all(set(codes) == {429} for codes in lab.evictions("minds").values())


def test_deletion_during_a_drain_continues_it(lab: Lab) -> None:
    lab.up("half")
    lab.world.apply(_budget("half", "guarded"))
    lab.run(pod("half", "guarded", "half", labels={"app": "guarded"}), pod("half", "free", "half"))
    _has_seen(lab, "half", "guarded")
    lab.close("half")
    lab.blocked("half", "half", "half/guarded: PodDisruptionBudget guarded")
    started = lab.shutdown("half", "half")["startedAt"]
    lab.world.plane.kubectl("delete", "sm", "half", "-n", "half", "--wait=false")
    wait_until(
        lambda: lab.world.get("half", "sm", "half")["status"]["decidedBy"] == "Deleted",
        seconds=30,
        what="the deletion is noticed",
    )
    assert lab.shutdown("half", "half")["startedAt"] == started
    assert lab.world.get("half", "pod", "guarded")["metadata"].get("deletionTimestamp") is None
    lab.world.plane.kubectl("delete", "pdb", "guarded", "-n", "half")
    wait_until(lambda: lab.world.get("half", "sm", "half") is None, seconds=30, what="the object is gone")
    assert lab.evictions("half")["free"] == {201: 1}
    assert lab.evictions("half")["guarded"][201] == 1
    assert lab.ended_at("half", "guarded", "half") <= lab.deleted_at("half", "half")
    lab.is_gone("half", "half")


@pytest.mark.ci(0)
def test_pods_of_a_dead_kubelet_are_not_awaited(lab: Lab) -> None:
    """Its pods end with the host, long before the end of any time limit."""
    lab.up("silent")
    lab.run(pod("silent", "stubborn", "silent", does=NEVER_ENDS, grace=600))
    lab.close("silent")
    wait_until(lambda: lab.evictions("silent"), seconds=30, what="the pod is evicted")
    host = lab.hosts.nodes["silent"]
    processes = psutil.Process(host.pids["host"]).children(recursive=True)
    host.kill_kubelet()
    lab.world.wait_for_phases("silent", {"silent": "Inactive"}, seconds=90)
    assert lab.evictions("silent") == {"stubborn": {201: 1}}
    waited = lab.deleted_at("silent", "silent") - lab.evicted_at("silent", "stubborn")
    assert waited > SILENCE / 2, "until it was known to be dead"
    assert not [process for process in processes if process.is_running()]
    lab.is_gone("silent", "silent")


@pytest.mark.oldest
def test_reclaim_stops_containers_before_the_host(lab: Lab) -> None:
    """Hooks, grace periods and budgets are ignored. The host stays up until its containers are killed."""
    lab.up("owner", killIfCommands=["java"])
    hook = {"lifecycle": {"preStop": {"sleep": {"seconds": 600}}}}
    lab.world.apply(_budget("owner", "stubborn"))
    made = pod(
        "owner", "stubborn", "owner", does=NEVER_ENDS, grace=1200, labels={"app": "stubborn"}, container=hook
    )
    lab.run(made)
    _has_seen(lab, "owner", "stubborn")
    host = lab.hosts.nodes["owner"]
    shells = [p for p in psutil.Process(host.pids["host"]).children(recursive=True) if p.name() == "sh"]
    assert shells
    # Stop the stand-in for the provider, so that the host stays up.
    lab.world.stand_in.stop()
    begun = datetime.now(UTC)
    try:
        lab.world.plane.kubectl(
            "annotate", "node", "owner", f"{RECLAIM_REQUESTED}=true", f"{RECLAIM_REASON}=java"
        )
        _, alive = psutil.wait_procs(shells, timeout=240)
        assert not alive
        assert psutil.pid_exists(host.pids["kubelet"])
        wait_until(
            lambda: lab.world.get("owner", MACHINES, "owner")["metadata"].get("deletionTimestamp"),
            seconds=15,
            what="the Machine is being deleted",
        )
        assert lab.world.phases("owner") == {"owner": "EmergencyRemove"}
    finally:
        lab.world.stand_in.start()
    lab.world.wait_for_phases("owner", {"owner": "Disabled"})
    assert lab.evictions("owner") == {}
    pod_deleted_at = lab.when("delete", "pods", "owner", "stubborn", IN_CHILD)
    deleted_at = lab.deleted_at("owner", "owner")
    assert deleted_at - begun >= timedelta(seconds=URGENT_TIMEOUT)
    # If the pod's deletion is late, the owner does not wait for all of the time after it.
    if pod_deleted_at - begun < timedelta(seconds=HEAD_START):
        assert deleted_at - pod_deleted_at >= timedelta(seconds=3.4)
    lab.is_gone("owner", "owner")


@pytest.mark.ci(0)
def test_idle_controller_writes_nothing_beside_real_nodes(lab: Lab) -> None:
    """Kubelets send heartbeats and pods run. The product writes nothing, and reads only by watches."""
    lab.up("rest")
    lab.run(pod("rest", "work", "rest"))

    def is_quiet() -> bool:
        since = datetime.now(UTC) - timedelta(seconds=20)
        ours = lab.world.requests(CONTROLLER, IN_CHILD, PROVIDER, since=since)
        kubelet = lab.world.writes("system:node:rest", since=since)
        return len(kubelet) >= 2 and all(event["verb"] == "watch" for event in ours)

    wait_until(is_quiet, seconds=60, what="twenty seconds in which only the Node changes", every=0.5)


def _budget(namespace: str, app: str) -> dict[str, Any]:
    return {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": app, "namespace": namespace},
        "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": app}}},
    }


def _has_seen(lab: Lab, namespace: str, budget: str, healthy: int = 1) -> None:
    """Wait until a budget has counted its pods. Before that, it allows no eviction either."""

    def knows() -> bool:
        found = lab.world.get(namespace, "pdb", budget)
        status = found.get("status", {})
        return (status.get("observedGeneration"), status.get("currentHealthy")) == (
            found["metadata"]["generation"],
            healthy,
        )

    wait_until(knows, seconds=30, what="the budget has seen its pods")
