"""A desk lent to a cluster: a real kubelet and containerd, busy pods, the node agent, and Cluster API.

Management and child cluster have separate API servers. `KubeletDesk.reclaim` starts a program of the owner,
and yields the time of each step of the reclaim.
"""

import contextlib
import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Final, TextIO

import attrs
import psutil

from fivespot.core.names import AGENT_TAINT
from fivespot.core.times.instant import parse_instant
from tests.adapters.node.started import program, running
from tests.live import managed, product
from tests.live.product import CONTROLLER, IN_CHILD, World
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_for_exits, wait_until
from tests.support.node.binaries import NodePrograms
from tests.support.node.hosts import RealHosts
from tests.support.node.pods import pod
from tests.support.node.scheduler import Scheduler
from tests.support.nodeagent.pytest_plugin import IMAGE

NAMESPACE: Final = "floor"
NAME: Final = "desk-7"
NEIGHBOUR: Final = "desk-8"
"""Another machine of the cluster, without `killIfCommands`."""
AGENT: Final = "system:serviceaccount:5spot-node-agent:5spot-reclaim-agent"
_CLUSTER_API: Final = "test:cluster-api"
_BUSY: Final = "trap '' TERM; read _ </desk/start; while :; do :; done"
"""First wait at a named pipe: pods that burn CPU from the beginning would delay the start of the others."""


@attrs.frozen
class KubeletDesk:
    """The machine `desk-7`. A reclaim starts when its owner runs `program`.

    Attributes:
        program: a copy of `sleep` with a unique name, so that the agent matches no other program of this
            computer.
    """

    world: World
    hosts: RealHosts
    program: Path

    def join(self, pods: int) -> None:
        """Wait until the machine is in the cluster, its agent is ready, and `pods` busy pods run."""
        self.world.wait_for_phases(NAMESPACE, {NAME: "Active", NEIGHBOUR: "Active"}, seconds=120)
        child = self.world.in_child
        child.apply(
            {
                "apiVersion": "policy/v1",
                "kind": "PodDisruptionBudget",
                "metadata": {"name": "all", "namespace": NAMESPACE},
                "spec": {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "busy"}}},
            },
            *(_busy_pod(f"busy-{number}", self.program.parent) for number in range(pods)),
        )
        self.world.plane.kubectl(
            "wait", "--for=condition=AgentReady", f"sm/{NAME}", "-n", NAMESPACE, "--timeout=300s"
        )
        wait_until(
            lambda: AGENT_TAINT not in child.plane.kubectl("get", "nodes", "-o=jsonpath={..spec.taints}"),
            seconds=120,
            what="the start-up taints are gone",
            every=0.2,
        )
        if pods:
            ready = ("--for=condition=Ready", "pods", "--timeout=300s")
            child.plane.kubectl("wait", *ready, "-l", "app=busy", "-n", NAMESPACE)

    def containers(self) -> list[psutil.Process]:
        """Return the processes of the busy pods."""
        children = psutil.Process(self.hosts.nodes[NAME].pids["host"]).children(recursive=True)
        return [process for process in children if _name(process) == "sh"]

    def burn(self) -> list[psutil.Process]:
        """Let the busy pods burn CPU, and return their processes. Do this once per stay of the machine."""
        containers = self.containers()
        if containers:
            (self.program.parent / "start").write_text("")
            wait_until(
                lambda: all(container.cpu_times().user > 0 for container in containers),
                seconds=60,
                what="all pods are busy",
            )
        return containers

    @contextlib.contextmanager
    def reclaim(
        self, burning: list[psutil.Process] | None = None, on_stopped: Callable[[], None] = lambda: None
    ) -> Iterator[TimeLine]:
        """Start the owner's program, and wait until the machine has left. It runs until the block ends."""
        containers = burning or self.burn()
        start = datetime.now(UTC)
        with self._agent_log() as log, running([self.program, "600"]) as pid:
            wait_for_exits(container.pid for container in containers)
            stopped = datetime.now(UTC)
            on_stopped()
            self.world.wait_for_phases(NAMESPACE, {NAME: "Disabled"})
            # containerd writes the time and the stream before each line of the agent.
            logged = [json.loads(line[line.index("{") :]) for line in log]
            yield self._time_line(pid, start, stopped, logged)

    def require_out(self) -> None:
        """Check that the program keeps the machine out of the cluster, and none of its objects remain."""
        found = self.world.get(NAMESPACE, "sm", NAME)["status"]
        reason = f"process-match: {self.program.name}"
        assert (found["phase"], found["reclaim"]["state"], found["reclaim"]["reason"]) == (
            "Disabled",
            "Held",
            reason,
        )
        assert NAME not in self.hosts.nodes
        managed.require_nothing_left(self.world, NAMESPACE, NAME)
        assert self.world.in_child.get(NAMESPACE, "node", NAME) is None

    def neighbour(self) -> tuple[str, dict[str, Any]]:
        """Return uid and spec of the other machine's Node, without the taints that Kubernetes manages."""
        found = self.world.in_child.get(NAMESPACE, "node", NEIGHBOUR)
        taints = [
            taint
            for taint in found["spec"].get("taints", ())
            if not taint["key"].startswith("node.kubernetes.io/")
        ]
        return found["metadata"]["uid"], {**found["spec"], "taints": taints}

    def answer(self, *, active: bool) -> None:
        """Activate or deactivate the schedule, and wait until the controller has read it."""
        self.world.apply((product.open_now if active else product.closed_now)(NAMESPACE))

        def seen() -> bool:
            found = self.world.get(NAMESPACE, "sm", NAME)["status"]["spotSchedule"]
            ignored = found.get("ignoredAnswer")
            return (found["active"] if ignored is None else ignored) is active

        wait_until(seen, seconds=60, what=f"the answer is {active}", every=0.2)

    def release(self) -> None:
        """Run the command of `5spot reclaim status`."""
        identity = str(self.world.plane.kubeconfig("test:person", product.ADMINS))
        command = ("release", f"sm/{NAME}", "-n", NAMESPACE, "--kubeconfig", identity)
        subprocess.run([sys.executable, "-m", "fivespot", "reclaim", *command], check=True)

    def machines_created(self) -> list[dict[str, Any]]:
        """Return the requests that created a CAPI Machine for this machine."""
        return [event for event in _writes(self.world, "machines", CONTROLLER) if event["verb"] == "create"]

    def evictions(self) -> list[dict[str, Any]]:
        """Return the evictions that the controller asked for."""
        writes = self.world.in_child.writes(IN_CHILD)
        return [event for event in writes if event["objectRef"].get("subresource") == "eviction"]

    def _agent_logs(self) -> list[Path]:
        """Return the agent's log file, once it exists. It is deleted with the host."""
        return list((self.hosts.nodes[NAME].folder / "pod-logs").glob("5spot-node-agent_*/agent/0.log"))

    def _agent_log(self) -> TextIO:
        """Open the agent's log at its end."""
        (path,) = self._agent_logs()
        log = path.open()
        log.seek(0, os.SEEK_END)
        return log

    def _time_line(
        self, pid: int, start: datetime, stopped: datetime, logged: list[dict[str, Any]]
    ) -> TimeLine:
        record = self.world.get(NAMESPACE, "sm", NAME)["status"]["reclaim"]
        child, management = self.world.in_child, self.world
        return TimeLine(
            pid=pid,
            program_started=start,
            program_matched=next(line["timestamp"] for line in logged if line["message"].endswith(" runs")),
            annotation_stored=_first(child, "patch", "nodes", AGENT, start)["stageTimestamp"],
            seen_by_controller=record["observedAt"],
            pods_deleted=record.get("podsDeletedAt") or record["observedAt"],
            machine_deleted=_first(management, "delete", "machines", CONTROLLER, start)["stageTimestamp"],
            node_deleted=_first(child, "delete", "nodes", None, start)["stageTimestamp"],
            containers_stopped=stopped,
            machine_gone=_last(management, "machines", _CLUSTER_API, start)["stageTimestamp"],
            held=record["history"][-1]["heldAt"],
        )


def _instant(value: str | datetime) -> datetime:
    return parse_instant(value) if isinstance(value, str) else value


@attrs.frozen(kw_only=True)
class TimeLine:
    """The time of each step of a reclaim, in the order of the steps."""

    pid: int
    program_started: datetime = attrs.field(converter=_instant)
    program_matched: datetime = attrs.field(converter=_instant)
    annotation_stored: datetime = attrs.field(converter=_instant)
    seen_by_controller: datetime = attrs.field(converter=_instant)
    pods_deleted: datetime = attrs.field(converter=_instant)
    machine_deleted: datetime = attrs.field(converter=_instant)
    node_deleted: datetime = attrs.field(converter=_instant)
    containers_stopped: datetime = attrs.field(converter=_instant)
    machine_gone: datetime = attrs.field(converter=_instant)
    held: datetime = attrs.field(converter=_instant)

    def seconds(self) -> dict[str, float]:
        """Return the seconds from the start of the program to each step."""
        steps = {
            key: value for key, value in attrs.asdict(self).items() if key not in ("pid", "program_started")
        }
        return {key: (value - self.program_started).total_seconds() for key, value in steps.items()}


@contextlib.contextmanager
def desk(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    node_programs: NodePrograms,
    image: Path,
    folder: Path,
    name: str,
) -> Iterator[KubeletDesk]:
    """Start all components, and bring the machine into the cluster. `name` names the owner's program."""
    with contextlib.ExitStack() as stack:
        enter = stack.enter_context
        management, child = enter(start_control_plane()), enter(start_control_plane())
        api = enter(make_cluster_api(management, child, limited=True))
        api.install()
        api.start()
        managed.install(management, child)
        product.install_node_agent(child, "node-agent-pod", IMAGE)
        enter(Scheduler(child, node_programs))
        hosts = enter(RealHosts(child, node_programs, images=[image], taints=[f"{AGENT_TAINT}:NoSchedule"]))
        world = enter(managed.world(management, folder, child, hosts))
        managed.namespaces_with_clusters(world, NAMESPACE)
        child.kubectl("create", "namespace", NAMESPACE)
        world.apply(
            product.open_now(NAMESPACE),
            managed.machine(NAMESPACE, NAME, killIfCommands=[name]),
            managed.machine(NAMESPACE, NEIGHBOUR),
        )
        program(folder, name)
        os.mkfifo(folder / "start")
        yield KubeletDesk(world, hosts, folder / name)


def _name(process: psutil.Process) -> str:
    """Return the name of a process; empty if it has ended."""
    try:
        return process.name()
    except psutil.NoSuchProcess:
        return ""


def _busy_pod(name: str, folder: Path) -> dict[str, Any]:
    """Return a pod that burns CPU and ignores SIGTERM. Its preStop hook takes ten minutes."""
    container = {
        "lifecycle": {"preStop": {"sleep": {"seconds": 600}}},
        "volumeMounts": [{"name": "desk", "mountPath": "/desk", "readOnly": True}],
    }
    volumes = [{"name": "desk", "hostPath": {"path": str(folder)}}]
    labels = {"app": "busy"}
    return pod(
        NAMESPACE, name, NAME, does=_BUSY, grace=1200, labels=labels, container=container, volumes=volumes
    )


def _first(world: World, verb: str, resource: str, user: str | None, since: datetime) -> dict[str, Any]:
    return next(event for event in _writes(world, resource, user, since) if event["verb"] == verb)


def _last(world: World, resource: str, user: str, since: datetime) -> dict[str, Any]:
    return _writes(world, resource, user, since)[-1]


def _writes(
    world: World, resource: str, user: str | None, since: datetime | None = None
) -> list[dict[str, Any]]:
    """Return the successful writes to our machine's objects by a user, or by all users."""
    return [
        event
        for event in world.plane.audit_events()
        if event["verb"] in ("create", "update", "patch", "delete")
        and event.get("objectRef", {}).get("resource") == resource
        and event["objectRef"].get("name") == NAME
        and (user is None or event["user"]["username"] == user)
        and event.get("responseStatus", {}).get("code", 500) < 300
        and (since is None or parse_instant(event["requestReceivedTimestamp"]) >= since)
    ]
