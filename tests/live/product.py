"""Run the product's processes for the live tests, and read and change objects in a cluster."""

import base64
import contextlib
import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any

import attrs
import yaml

from fivespot.cli.sandbox.local_cluster.kubelets import ProviderHosts
from fivespot.core.names import RECLAIM_REQUESTED, SYSTEM_NAMESPACE
from tests.cli.running import run
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.waiting import wait_until
from tests.support.standins import clusterapi, crds
from tests.support.standins.inthread import InThread

ROOT = Path(__file__).parents[2]
CONTROLLER, PROVIDER, STAND_IN = "test:controller", "test:provider", "test:stand-in"
IN_CHILD = "test:controller-in-child"
"""The controller's user in a child cluster, according to the kubeconfig for it."""
ADMINS = ("system:masters",)
TIMEOUT = 60.0
_LEASE = {"FIVESPOT_LEASE_DURATION": "60", "FIVESPOT_RENEW_DEADLINE": "50"}
"""On a busy machine, a server may not answer for the ten seconds after which a leader ends by default."""
DIES_WITH_US = ("setpriv", "--pdeathsig", "KILL", "--") if sys.platform == "linux" else ()
"""A command prefix with which the kernel kills the command if the test process dies."""


@attrs.define
class Process:
    """One of our commands as a process. It logs to a file."""

    command: Sequence[str]
    log: Path
    environment: Mapping[str, str] = attrs.field(factory=dict)
    popen: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        """Start the process. It appends to its log."""
        with self.log.open("ab") as log:
            self.popen = subprocess.Popen(
                [*DIES_WITH_US, *self.command],
                stdout=log,
                stderr=log,
                cwd=self.log.parent,
                env=os.environ | _LEASE | {"PYTHONPATH": str(ROOT)} | dict(self.environment),
            )

    def logged(self) -> list[dict[str, Any]]:
        """Return the log's JSON entries. The last lines before an exit may be plain text: leave them out."""
        lines = self.log.read_text().splitlines()
        return [json.loads(line) for line in lines if line.startswith("{") and line.endswith("}")]

    def kill(self) -> None:
        """Send SIGKILL, and wait until the process has ended."""
        assert self.popen is not None
        self.popen.kill()
        self.popen.wait()

    def stop(self) -> int:
        """Send SIGTERM, and return the exit status."""
        assert self.popen is not None
        if self.popen.poll() is None:
            self.popen.send_signal(signal.SIGTERM)
        return self.popen.wait(timeout=240)


@attrs.frozen
class World:
    """A management cluster with all that 5-Spot needs, its child cluster, and the processes.

    Unless a test starts a second control plane, the management cluster is its own child.
    """

    plane: ControlPlane
    folder: Path
    controller: Process
    provider: Process
    stand_in: Process | InThread
    child: ControlPlane = attrs.field(default=attrs.Factory(lambda self: self.plane, takes_self=True))

    @property
    def in_child(self) -> World:
        """Return a copy whose methods use the child cluster."""
        return attrs.evolve(self, plane=self.child)

    def apply(self, *documents: Mapping[str, Any]) -> None:
        """Apply documents as a user would."""
        body = json.dumps({"apiVersion": "v1", "kind": "List", "items": list(documents)})
        self.plane.kubectl("apply", "-f", "-", input=body)

    def get(self, namespace: str, kind: str, name: str | None = None) -> Any:
        """Return an object, or None if it does not exist. Without a name, return all objects of a kind."""
        return self.plane.get(kind, name, namespace=namespace)

    def patch(self, namespace: str, kind: str, name: str, patch: Mapping[str, Any]) -> None:
        """Apply a merge patch, as a user would."""
        self.plane.kubectl("patch", kind, name, "-n", namespace, "--type=merge", "-p", json.dumps(patch))

    def phases(self, namespace: str) -> dict[str, str]:
        """Return the phase of each machine."""
        return {
            sm["metadata"]["name"]: sm.get("status", {}).get("phase", "") for sm in self.get(namespace, "sm")
        }

    def wait_for_phases(self, namespace: str, wanted: Mapping[str, str], seconds: float = TIMEOUT) -> None:
        """Wait until the machines have these phases."""
        what = f"phases {dict(wanted)}"
        try:
            wait_until(
                lambda: self.phases(namespace).items() >= wanted.items(),
                seconds=seconds,
                what=what,
                every=0.2,
            )
        except TimeoutError as error:
            logs = "\n".join(process.log.read_text()[-4000:] for process in (self.provider, self.controller))
            raise AssertionError(f"{what}, but {self.phases(namespace)}\n{logs}") from error

    def condition(self, namespace: str, name: str, of_type: str) -> dict[str, Any]:
        """Return a condition of a machine, or an empty mapping if it has none of this type."""
        found = self.get(namespace, "sm", name) or {}
        entries = found.get("status", {}).get("conditions", [])
        return next((entry for entry in entries if entry["type"] == of_type), {})

    def crash_controller(self) -> None:
        """Kill the controller, restart it, and wait until it leads.

        Delete its Lease, so that the test need not wait until it expires.
        """
        self.controller.kill()
        before = self._led()
        self.plane.kubectl("delete", "lease", "5spot-leader", "-n", SYSTEM_NAMESPACE, "--ignore-not-found")
        self.controller.start()
        wait_until(lambda: self._led() > before, seconds=TIMEOUT, what="the controller leads again")

    def _led(self) -> int:
        return [entry["message"] for entry in self.controller.logged()].count("leading")

    def writes(self, *users: str, since: datetime | None = None) -> list[dict[str, Any]]:
        """Return the writes of these users in order, except for Events, Leases and the pool."""
        changes = ("create", "update", "patch", "delete")
        return [
            event
            for event in self.requests(*users, since=since)
            if event["verb"] in changes and event["objectRef"].get("name") != "5spot-pool"
        ]

    def requests(self, *users: str, since: datetime | None = None) -> list[dict[str, Any]]:
        """Return the completed requests of these users, except for Events and Leases.

        Watches complete at their end.
        """
        start = f"{since:%Y-%m-%dT%H:%M:%S.%f}Z" if since is not None else ""
        return [
            event
            for event in self.plane.audit_events()
            if event["user"].get("username") in users  # a request with a refused token has no username
            and event.get("objectRef", {}).get("resource") not in ("events", "leases")
            and event["stage"] == "ResponseComplete"
            and event["requestReceivedTimestamp"] >= start
        ]


def install(plane: ControlPlane, checkout: Path = ROOT) -> None:
    """Install what our processes need: our CRDs, and the namespace for their Leases."""
    plane.kubectl("apply", "-f", str(checkout / "deploy" / "crds"))
    plane.wait_for_definitions()
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SYSTEM_NAMESPACE}}
    plane.kubectl("apply", "-f", "-", input=json.dumps(namespace))


def grant_roles_in_child(child: ControlPlane) -> None:
    """Apply deploy/child-cluster, and bind both roles to IN_CHILD."""
    child.kubectl("apply", "-f", str(ROOT / "deploy" / "child-cluster" / "rbac.yaml"))
    name = "5spot-controller-in-child"
    for role in ("clusterrole", "role"):
        child.kubectl(
            "create", f"{role}binding", name, f"--{role}={name}", f"--user={IN_CHILD}", "-n", "5spot-system"
        )


def wait_until_allowed(plane: ControlPlane, user: str, verb: str, resource: str, *options: str) -> None:
    """Wait until the API server has read a new role and its binding. Until then, it refuses the user."""
    question = ("auth", "can-i", verb, resource, f"--as={user}", *options)
    wait_until(
        lambda: plane.kubectl(*question, check=False).strip() == "yes",
        seconds=10,
        what=f"{user} may {verb} {resource}",
    )


def install_node_agent(plane: ControlPlane, folder: str = "node-agent", image: str = "5spot-agent") -> None:
    """Apply deploy/node-agent or deploy/node-agent-pod, and wait until its admission policy is in force."""
    objects = list(yaml.safe_load_all(plane.kubectl("kustomize", str(ROOT / "deploy" / folder))))
    (daemon_set,) = (found for found in objects if found["kind"] == "DaemonSet")
    (container,) = daemon_set["spec"]["template"]["spec"]["containers"]
    container |= {"image": image, "imagePullPolicy": "Never"}
    # There is no kube-proxy, so the address of the Service "kubernetes" does not work.
    container["env"] += [
        {"name": "KUBERNETES_SERVICE_HOST", "value": "localhost"},
        {"name": "KUBERNETES_SERVICE_PORT", "value": plane.url.rpartition(":")[2]},
    ]
    plane.kubectl("apply", "-f", "-", input=yaml.safe_dump_all(objects))
    annotated = {"name": "probe", "annotations": {RECLAIM_REQUESTED: "true"}}
    node = json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": annotated})

    def refuses() -> bool:
        try:
            plane.kubectl("create", "--dry-run=server", "-f", "-", input=node)
        except KubectlFailed:
            return True
        return False

    wait_until(refuses, seconds=30, what="the admission policy is in force")


@contextlib.contextmanager
def world(
    plane: ControlPlane, folder: Path, child: ControlPlane | None = None, hosts: ProviderHosts | None = None
) -> Iterator[World]:
    """Install and run everything during the block. If there is a `child`, the Nodes are there.

    If there are `hosts`, the Nodes have real kubelets. Otherwise they are simulated.
    """
    crds.install(plane)
    install(plane)
    with processes(plane, folder, child, hosts=hosts) as running:
        yield running


@contextlib.contextmanager
def processes(
    plane: ControlPlane,
    folder: Path,
    child: ControlPlane | None = None,
    *,
    stand_in: InThread | None = None,
    hosts: ProviderHosts | None = None,
    users: Sequence[str] = (CONTROLLER, PROVIDER),
    groups: Sequence[str] = ADMINS,
    environment: Mapping[str, str] = {},
) -> Iterator[World]:
    """Install and run controller and provider, as `users` in `groups`, and a stand-in during the block.

    The default stand-in replaces all of Cluster API.
    """
    child = child or plane

    def ours(user: str, *command: str) -> Process:
        kubeconfig = plane.kubeconfig(user, groups)
        line = [sys.executable, "-m", *command, "--kubeconfig", str(kubeconfig)]
        return Process(line, folder / f"{user.rpartition(':')[2]}.log", environment)

    running = World(
        plane,
        folder,
        ours(users[0], "fivespot", "controller", "run", "--allow-local-child"),
        ours(users[1], "fivespot", "provider", "run", "time-based"),
        stand_in or stand_in_for(plane, child, folder, hosts),
        child,
    )
    all_of_them = (running.controller, running.provider, running.stand_in)
    for process in all_of_them:
        process.start()
    try:
        yield running
    finally:
        for process in all_of_them:
            process.stop()


def stand_in_for(
    plane: ControlPlane, child: ControlPlane, folder: Path, hosts: ProviderHosts | None
) -> Process | InThread:
    """Return the stand-in for all of Cluster API, not yet started."""
    identities = [cluster.kubeconfig(STAND_IN, ADMINS) for cluster in (plane, child)]
    if hosts is not None:
        # Run it in this process, because it needs the tests' host objects.
        return InThread(*identities, partial(clusterapi.workers, hosts=hosts))
    return Process(
        [sys.executable, "-m", clusterapi.__name__, *map(str, identities)], folder / "stand-in.log"
    )


def grant_kubeconfigs(plane: ControlPlane) -> None:
    """Grant the controller access to the kubeconfigs of all machines, as an administrator would."""
    done = run("doctor", "--print-roles", "--kubeconfig", plane.kubeconfig("test:granting", ADMINS))
    assert done.status == 0, done.err
    plane.kubectl("apply", "-f", "-", input=done.out)


def namespace_with_cluster(
    running: World, namespace: str, cluster: str, child_groups: Sequence[str] = ADMINS
) -> None:
    """Create a namespace with a Cluster. Its kubeconfig is for a child cluster's user in `child_groups`."""
    text = running.child.kubeconfig_text(IN_CHILD, child_groups)
    running.apply(
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}},
        {
            "apiVersion": "cluster.x-k8s.io/v1beta2",
            "kind": "Cluster",
            "metadata": {"name": cluster, "namespace": namespace},
            "spec": {},
        },
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": f"{cluster}-kubeconfig", "namespace": namespace},
            "data": {"value": base64.b64encode(text.encode()).decode()},
        },
    )


def machine(namespace: str, name: str, **spec: Any) -> dict[str, Any]:
    """Return a machine of the cluster `grid` on the schedule `nights`."""
    made = builders.scheduled_machine(name, **spec)
    made["metadata"]["namespace"] = namespace
    return made


def schedule(namespace: str, opens: datetime, closes: datetime) -> dict[str, Any]:
    """Return a TimeBasedSpotSchedule `nights` with one window every day, in UTC. Seconds are cut off."""
    window = {"days": ["mon-sun"], "start": f"{opens:%H:%M}", "end": f"{closes:%H:%M}"}
    return {
        "apiVersion": "spotschedules.5spot.finos.org/v1alpha1",
        "kind": "TimeBasedSpotSchedule",
        "metadata": {"name": "nights", "namespace": namespace},
        "spec": {"windows": [window]},
    }


def open_now(namespace: str) -> dict[str, Any]:
    """Return a schedule that has been active for an hour, and remains so for two."""
    now = datetime.now(UTC)
    return schedule(namespace, now - timedelta(hours=1), now + timedelta(hours=2))


def closed_now(namespace: str) -> dict[str, Any]:
    """Return a schedule that becomes active in two hours."""
    now = datetime.now(UTC)
    return schedule(namespace, now + timedelta(hours=2), now + timedelta(hours=3))


def next_full_minute(at_least: float) -> datetime:
    """Return the first full minute that is at least this many seconds away."""
    now = datetime.now(UTC) + timedelta(seconds=at_least)
    return now.replace(second=0, microsecond=0) + timedelta(minutes=1)
