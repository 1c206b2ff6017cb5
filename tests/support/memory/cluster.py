"""A real cluster whose controller lends one desk as a plain Node, with a default machine and a DaemonSet."""

import json
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, Final

import attrs

from fivespot.core.names import CONSENT_LABEL
from tests.live import product
from tests.live.product import Process
from tests.support import builders
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import until
from tests.support.memory.desks import NAME, DeskShell
from tests.support.node import pods
from tests.support.node.binaries import NodePrograms
from tests.support.node.scheduler import Scheduler

Object = dict[str, Any]
NETWORK: Final = "network"
"""The DaemonSet that stands for the network plugin."""
_WATCHED: Final = {
    "nodes": "/api/v1",
    "pods": "/api/v1",
    "events": "/api/v1",
    "jobs": "/apis/batch/v1",
    "scheduledmachines": "/apis/5spot.finos.org/v1beta1",
}


@attrs.frozen
class Cluster:
    """The running cluster. `folder` has the logs, and a file with the watch of each resource."""

    plane: ControlPlane
    desk: DeskShell
    folder: Path
    _seen: dict[str, list[Object]] = attrs.field(factory=dict)

    def versions(self, resource: str, prefix: str = "") -> list[Object]:
        """Return each version of the objects whose names begin with `prefix`, oldest first."""
        seen = self._seen.setdefault(resource, [])
        # The last line may be incomplete.
        lines = (self.folder / f"{resource}.json").read_text().split("\n")[len(seen) : -1]
        seen += (json.loads(line)["object"] for line in lines)
        return [found for found in seen if found["metadata"]["name"].startswith(prefix)]

    def status(self, resource: str, prefix: str = "") -> Object:
        """Return the last status among these `versions`; empty if there is none."""
        return (self.versions(resource, prefix) or [{}])[-1].get("status", {})

    def apply(self, *manifests: Object) -> None:
        self.plane.kubectl(
            "apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests})
        )

    def lend(self, *, lent: bool) -> None:
        """Open or close the Node by its schedule, and wait for that."""
        opens = datetime.now(UTC) + timedelta(hours=-1 if lent else 2)
        self.apply(product.schedule("default", opens, opens + timedelta(hours=12)))
        phase = "Active" if lent else "Inactive"
        until(f"the machine is {phase}", lambda: self.status("scheduledmachines").get("phase") == phase)

    def logs(self) -> str:
        """Return what explains a failure."""
        return "\n".join(
            (
                self.desk.run("tail -n 60 unit.log agent.log"),
                self.plane.kubectl("get", "sm,nodes,jobs,pods", "-o", "wide"),
                json.dumps(self.status("scheduledmachines").get("conditions")),
                self.plane.kubectl("events"),
                (self.folder / "controller.log").read_text()[-4000:],
            )
        )


def has(status: Object, condition: str, value: str = "True") -> bool:
    return any((it["type"], it["status"]) == (condition, value) for it in status.get("conditions") or ())


@contextmanager
def running(
    control_plane: Path,
    node: NodePrograms,
    folder: Path,
    start_desk: Callable[[ControlPlane], AbstractContextManager[DeskShell]],
) -> Iterator[Cluster]:
    """Start everything, and yield when the Node is lent. After an error, print the logs."""
    with ExitStack() as stack:
        controllers = (*DEFAULT_CONTROLLERS, "job-controller")
        plane = stack.enter_context(ControlPlane(control_plane, controllers=controllers))
        stack.enter_context(Scheduler(plane, node))
        product.install(plane)

        def start(log: str, *command: str) -> None:
            process = Process([*command, "--kubeconfig", str(plane.admin_kubeconfig)], folder / log)
            process.start()
            stack.callback(process.stop)

        start("controller.log", sys.executable, "-m", "fivespot", "controller", "run")
        start("provider.log", sys.executable, "-m", "fivespot", "provider", "run", "time-based")
        for resource, group in _WATCHED.items():
            watch = f"{group}/{resource}?watch=true&timeoutSeconds=86400"
            start(f"{resource}.json", str(control_plane / "kubectl"), "get", "--raw", watch)
        cluster = Cluster(plane, stack.enter_context(start_desk(plane)), folder)
        try:
            _prepare(cluster)
            yield cluster
        except Exception:
            print(cluster.logs(), file=sys.stderr)
            raise


def _prepare(cluster: Cluster) -> None:
    until("the Node is Ready", lambda: has(cluster.status("nodes"), "Ready"))
    cluster.plane.kubectl("label", "node", NAME, f"{CONSENT_LABEL}=default")
    machine = {
        "node": {"name": NAME},
        "schedule": builders.reference(),
        "notice": "10m",
        "killIfCommands": ["listed-in-the-memory-test"],
    }
    network = pods.pod(
        "default",
        NETWORK,
        container={
            "command": ["/work/hog", "30", "/dev/null"],
            "resources": {"requests": {"cpu": "100m", "memory": "50Mi"}},
            "volumeMounts": [{"name": "work", "mountPath": "/work"}],
        },
        grace=1,
        volumes=[{"name": "work", "hostPath": {"path": str(cluster.desk.work)}}],
        tolerations=[{"operator": "Exists"}],
        hostNetwork=True,
    )
    labels = {"app": NETWORK}
    template = {"metadata": {"labels": labels}, "spec": network["spec"]}
    cluster.apply(
        builders.scheduled_machine(NAME) | {"spec": machine},
        {
            "apiVersion": "apps/v1",
            "kind": "DaemonSet",
            "metadata": {"name": NETWORK},
            "spec": {"selector": {"matchLabels": labels}, "template": template},
        },
    )
    cluster.desk.run("start_services")
    cluster.lend(lent=True)
    until("the agent is ready", lambda: has(cluster.status("scheduledmachines"), "AgentReady"))
    cluster.desk.run("await test -e /run/5spot-owner-first/in-force")
    until("the DaemonSet runs", lambda: has(cluster.status("pods", NETWORK), "Ready"))
