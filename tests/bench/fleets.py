"""A large fleet on a real API server, and a controller process whose metrics can be read while it runs."""

import asyncio
import base64
import os
import signal
import subprocess
import sys
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from functools import partial
from itertools import cycle
from pathlib import Path

import attrs
import httpx

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, SECRETS, Object, Resource
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES as CAPI_MACHINES
from fivespot.cli.sandbox.local_cluster.crds import CLUSTER_API
from fivespot.core.names import AGENT_TAINT, POOL_CONFIG_MAP
from fivespot.core.protocol.heartbeat import RENEW_AFTER
from fivespot.core.times.instant import format_instant
from tests.bench import sheets
from tests.live.product import ADMINS, CONTROLLER, IN_CHILD, PROVIDER, ROOT, Process
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.waiting import wait_until
from tests.support.records import usual_record
from tests.support.resources import NAMESPACES
from tests.support.standins import crds

ALLOCATABLE = {"cpu": "7900m", "memory": "32594108Ki", "pods": "110", "nvidia.com/gpu": "1"}
SM = Resource("5spot.finos.org", "v1beta1", "scheduledmachines", "ScheduledMachine", namespaced=True)
PROVIDERS = Resource(
    "spotschedules.5spot.finos.org",
    "v1alpha1",
    "timebasedspotschedules",
    "TimeBasedSpotSchedule",
    namespaced=True,
)
CLUSTERS = Resource("cluster.x-k8s.io", "v1beta2", "clusters", "Cluster", namespaced=True)
KINDS = (*CLUSTER_API, *((group, "v1beta2", kind, plural) for group, _, kind, plural in crds.PROVIDERS))
"""The kinds of Cluster API and k0smotron, in the versions that `init` names."""
AT_ONCE = 8
"""Requests in flight. More would not make a real API server faster."""
POOL_SECONDS = 70
"""The pool has the last change after this time. Until then, an idle or new controller may still write it."""
_IDLE = 0.03
"""Seconds of processor time that an idle process uses in half a second."""
_HEARTBEAT_SECONDS = 0.003
"""An allowance of processor time for one heartbeat."""
_KUBELET_TAINTS = [
    {"key": AGENT_TAINT, "effect": "NoSchedule"},
    {"key": sheets.TAINT, "value": "true", "effect": "NoSchedule"},
]
"""The `--taints` that `init` writes for the kubelet."""
_ANNOUNCED = timedelta(seconds=20)
_AS_IN_THE_IMAGE = {"MALLOC_MMAP_THRESHOLD_": "131072"}
_STEADY = {"FIVESPOT_UNSTEADY_WINDOW": "0s"}
"""The benchmarks change an answer far more often than any schedule."""
_QUIET = ("--log-level", "warning")
WINDOW = {"windows": [{"days": ["mon-sun"], "start": "20:00", "end": "22:00"}]}


@attrs.frozen(kw_only=True)
class Fleet:
    """Namespaces with a cluster each. Providers and machines are spread evenly over them."""

    namespaces: int
    providers: int
    machines: int

    def namespace(self, number: int) -> str:
        return f"floor-{number % self.namespaces}"

    def provider(self, number: int) -> str:
        """Return the provider of a machine, in the same namespace."""
        return f"nights-{number // self.namespaces % (self.providers // self.namespaces)}"


async def in_parallel(work: Iterable[Callable[[], Awaitable[object]]]) -> None:
    """Run all coroutines, a few at a time."""
    todo = iter(work)

    async def worker() -> None:
        for job in todo:
            await job()

    await asyncio.gather(*(worker() for _ in range(AT_ONCE)))


async def populate(gateway: Gateway, plane: ControlPlane, fleet: Fleet) -> None:
    """Create everything that users and Cluster API would have created. Every provider is inactive."""
    kubeconfig = kubeconfig_of(plane)
    for number in range(fleet.namespaces):
        await add_namespace(gateway, fleet.namespace(number), kubeconfig)
    names = [(fleet.namespace(n), f"nights-{n // fleet.namespaces}") for n in range(fleet.providers)]
    await in_parallel(lambda at=at: add_provider(gateway, *at) for at in names)
    hosts = [(fleet.namespace(n), f"desk-{n}", fleet.provider(n)) for n in range(fleet.machines)]
    await in_parallel(partial(add_machine, gateway, machine) for machine in machines_of_init(hosts))


def kubeconfig_of(plane: ControlPlane) -> str:
    """Return the Secret's content for a child that is the same server."""
    return base64.b64encode(plane.kubeconfig_text(IN_CHILD, ADMINS).encode()).decode()


async def add_namespace(gateway: Gateway, name: str, kubeconfig: str) -> None:
    """Create a namespace with a Cluster `grid` whose child is the same server."""
    await gateway.create(NAMESPACES, None, {"metadata": {"name": name}})
    await gateway.create(CLUSTERS, name, {"metadata": {"name": "grid"}, "spec": {}})
    secret = {"metadata": {"name": "grid-kubeconfig"}, "data": {"value": kubeconfig}}
    await gateway.create(SECRETS, name, secret)


async def add_provider(gateway: Gateway, namespace: str, name: str) -> None:
    """Create an inactive provider."""
    await gateway.create(PROVIDERS, namespace, {"metadata": {"name": name}, "spec": WINDOW})
    await say(gateway, namespace, name, active=False)


async def say(
    gateway: Gateway, namespace: str, name: str, *, active: bool, lasts: timedelta = _ANNOUNCED
) -> Object:
    """Write a provider's status, as its controller does. It announces a change, which counts at once."""
    soon = format_instant(datetime.now(UTC) + lasts)
    body = {"status": {"active": active, "nextTransitionTime": soon}}
    return await gateway.merge_patch(PROVIDERS, namespace, name, body, subresource="status")


def machines_of_init(hosts: Sequence[tuple[str, str, str]]) -> list[Object]:
    """Return the machines that `init` writes for Cluster API. A host is a namespace, a name and a provider.

    This runs a process, so call it before a measurement begins.
    """
    providers = {(namespace, name): provider for namespace, name, provider in hosts}
    _, machines = sheets.objects((sheets.row_with_address(*key) for key in providers), *sheets.CLUSTER_API)
    for machine in machines:
        metadata = machine["metadata"]
        machine["spec"]["schedule"]["name"] = providers[metadata["namespace"], metadata["name"]]
    return [sheets.applied(machine) for machine in machines]


async def add_machine(gateway: Gateway, machine: Object) -> None:
    await gateway.create(SM, machine["metadata"]["namespace"], machine)


async def fill_records(gateway: Gateway, machines: Iterable[tuple[str, str]]) -> None:
    """Give each machine, by namespace and name, a full record whose last window has just ended."""
    now = datetime.now(UTC).replace(microsecond=0)
    # Equal instants could share their memory, and the windows of a real fleet end at many instants.
    bodies = [{"status": {"record": usual_record(n, now - timedelta(seconds=n))}} for n in range(500)]
    await in_parallel(
        partial(gateway.merge_patch, SM, *key, body, subresource="status")
        for key, body in zip(machines, cycle(bodies))
    )


async def join(gateway: Gateway, namespace: str, name: str, *, tainted: bool = True) -> None:
    """Add what Cluster API and a kubelet would add to a new Machine: a provider id, and a Ready Node."""
    provider_id = f"k0s://{namespace}/{name}"
    node = f"{namespace}-{name}"
    await gateway.create(
        NODES,
        None,
        {
            "metadata": {
                "name": node,
                "labels": {
                    "kubernetes.io/hostname": node,
                    "kubernetes.io/os": "linux",
                    "kubernetes.io/arch": "amd64",
                },
            },
            "spec": {"providerID": provider_id, "taints": _KUBELET_TAINTS if tainted else []},
            "status": {
                "conditions": [{"type": "Ready", "status": "True", "reason": "KubeletReady"}],
                "nodeInfo": node_info(node),
                "allocatable": ALLOCATABLE,
            },
        },
    )
    await gateway.merge_patch(CAPI_MACHINES, namespace, name, {"spec": {"providerID": provider_id}})
    status = {"phase": "Running", "nodeRef": {"name": node}}
    await gateway.merge_patch(CAPI_MACHINES, namespace, name, {"status": status}, subresource="status")


async def await_open_nodes(gateway: Gateway, namespace: str, count: int) -> None:
    """Wait until this many joined Nodes have lost the taint that awaits their agent's heartbeat."""

    def is_open(node: Object) -> bool:
        spec = node["spec"]
        is_ours = spec.get("providerID", "").startswith(f"k0s://{namespace}/")
        return is_ours and all(taint["key"] != AGENT_TAINT for taint in spec.get("taints", ()))

    async with asyncio.timeout(60 + count):
        while sum(map(is_open, (await gateway.list(NODES)).each())) != count:  # noqa: ASYNC110 - a server
            await asyncio.sleep(max(0.05, count / 500))


def node_info(node: str) -> dict[str, str]:
    """Return what a kubelet reports about its host."""
    found = dict.fromkeys(
        (
            "architecture",
            "bootID",
            "containerRuntimeVersion",
            "kernelVersion",
            "kubeProxyVersion",
            "machineID",
            "operatingSystem",
            "osImage",
        ),
        "x",
    )
    # The version decides whether a reclaim deletes pods at once, or lets the kubelet confirm their end.
    return {**found, "kubeletVersion": "v1.34.0", "systemUUID": f"uuid-{node}"}


def first_actions(plane: ControlPlane, namespace: str, flips: Iterable[datetime]) -> list[float]:
    """Return the seconds from each change to the controller's first create, by the audit log."""
    creates = sorted(
        datetime.fromisoformat(event["requestReceivedTimestamp"])
        for event in plane.audit_events()
        if event["verb"] == "create"
        and event["user"].get("username") == CONTROLLER
        and event.get("objectRef", {}).get("namespace") == namespace
        and event["objectRef"]["resource"] != "events"
        and event["stage"] == "ResponseComplete"
    )
    return [(next(at for at in creates if at > flip) - flip).total_seconds() for flip in flips]


def queue_is_empty(metrics: Mapping[str, float]) -> bool:
    """Return whether no machine waits for a reconcile."""
    return metrics.get('fivespot_queue_depth{queue="machines"}') == 0


def in_phase(phase: str, count: int) -> Callable[[Mapping[str, float]], bool]:
    """Return the condition that this many machines are in a phase, and none waits."""
    name = f'fivespot_machines_by_phase{{phase="{phase}"}}'
    return lambda metrics: metrics.get(name) == count and queue_is_empty(metrics)


def all_passed(machines: int) -> Callable[[Mapping[str, float]], bool]:
    """Return the condition that a new controller has reconciled this many machines, and none waits."""

    def done(metrics: Mapping[str, float]) -> bool:
        # A pass that only waits for a list has another result.
        passes = (
            v for k, v in metrics.items() if k.startswith("fivespot_reconciliations_total") and '"ok"' in k
        )
        return sum(passes) >= machines and queue_is_empty(metrics)

    return done


@attrs.frozen
class Running:
    """A controller process, and its metrics."""

    process: Process
    port: int

    @property
    def pid(self) -> int:
        assert self.process.popen is not None
        return self.process.popen.pid

    def memory(self) -> tuple[float, float]:
        """Return the resident memory in MB, now and at most."""
        lines = dict(
            line.split(":", 1)
            for line in Path(f"/proc/{self.pid}/status").read_text().splitlines()
            if ":" in line
        )
        return tuple(int(lines[name].split()[0]) / 1024 for name in ("VmRSS", "VmHWM"))  # type: ignore[return-value]

    def memory_text(self) -> str:
        now, most = self.memory()
        return f"memory {now:.0f} MB, at most {most:.0f} MB"

    def cpu(self) -> float:
        """Return the seconds of processor time so far."""
        fields = Path(f"/proc/{self.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def metrics(self) -> dict[str, float]:
        """Return every sample of /metrics by name and labels."""
        text = httpx.get(f"http://127.0.0.1:{self.port}/metrics", trust_env=False, timeout=30).text
        pairs = (line.rpartition(" ") for line in text.splitlines() if not line.startswith("#"))
        return {name: float(value) for name, _, value in pairs}

    def passes(self) -> float:
        """Return the number of reconciles so far."""
        return sum(v for k, v in self.metrics().items() if k.startswith("fivespot_reconciliations_total"))

    def wait(self, done: Callable[[dict[str, float]], bool], seconds: float = 600) -> float:
        """Wait until the metrics meet a condition. Return the seconds until then."""
        begun = time.monotonic()
        while True:
            try:
                if done(self.metrics()):
                    return time.monotonic() - begun
            except httpx.HTTPError:
                pass
            if time.monotonic() - begun > seconds:
                raise TimeoutError(self.process.log.read_text()[-2000:])
            # Each scrape takes the controller's time. The error of the result stays below 2 %.
            time.sleep(max(0.1, (time.monotonic() - begun) / 50))

    @contextmanager
    def stopped(self) -> Iterator[None]:
        """Let the process do nothing during the block."""
        os.kill(self.pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.pid, signal.SIGCONT)

    def at_rest(self, seconds: float = 600, *, agents: int = 0) -> None:
        """Wait until the process was idle for two seconds, but for the heartbeats of this many agents.

        Do not read its metrics: that would be work.
        """
        idle = _IDLE + 0.5 * _HEARTBEAT_SECONDS * agents / RENEW_AFTER
        begun = time.monotonic()
        before, quiet = self.cpu(), 0
        while quiet < 4:
            time.sleep(0.5)
            now = self.cpu()
            quiet = quiet + 1 if now - before <= idle else 0
            before = now
            if time.monotonic() - begun > seconds:
                raise TimeoutError(self.process.log.read_text()[-2000:])


@contextmanager
def controller(plane: ControlPlane, folder: Path, *options: str, **environment: str) -> Iterator[Running]:
    """Run the machine controller as a process."""
    line = ("controller", "run", "--allow-local-child", *_QUIET)
    environment = _STEADY | environment
    with _running(plane, folder, CONTROLLER, ADMINS, *line, *options, **environment) as found:
        yield found


@contextmanager
def shipped_controller(plane: ControlPlane, folder: Path, account: str, checkout: Path) -> Iterator[Running]:
    """Run the controller of a checkout without options, and with only the roles of its account."""
    environment = _STEADY | {"PYTHONPATH": str(checkout / "src")}
    with _running(plane, folder, account, (), "controller", "run", **environment) as found:
        yield found


def unpacked(commit: str, folder: Path) -> Path:
    """Return a new folder with the files of a commit."""
    folder.mkdir()
    archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
    subprocess.run(["tar", "-x"], input=archive, cwd=folder, check=True)
    # Without these links, the editable installation would supply this checkout's packages.
    for package in ("adapters", "agent", "cli", "core"):
        if not (link := folder / "src/fivespot" / package).exists():
            link.symlink_to(folder / package)
    return folder


@contextmanager
def provider(plane: ControlPlane, folder: Path, *options: str) -> Iterator[Running]:
    """Run the controller of the schedules as a process."""
    with _running(
        plane, folder, PROVIDER, ADMINS, "provider", "run", "time-based", *_QUIET, *options
    ) as found:
        yield found


@contextmanager
def _running(
    plane: ControlPlane, folder: Path, user: str, groups: Sequence[str], *command: str, **environment: str
) -> Iterator[Running]:
    (port,) = free_ports(1)
    line = [
        *(sys.executable, "-m", "fivespot", *command, "--kubeconfig", str(plane.kubeconfig(user, groups))),
        *("--metrics-port", str(port), "--bind-address", "127.0.0.1"),
    ]
    log = folder / f"{user.rpartition(':')[2]}.log"
    running = Running(Process(line, log, _AS_IN_THE_IMAGE | environment), port)
    running.process.start()
    try:
        yield running
    finally:
        running.process.stop()


def await_pool(plane: ControlPlane, hosts: int) -> None:
    def summary() -> str:
        return plane.kubectl("get", "configmaps", "-n", "5spot-system", "-o=jsonpath={..summary}")

    wait_until(lambda: f"Now: {hosts} hosts" in summary(), seconds=600, what=f"the pool has {hosts} hosts")


def pool_writes(plane: ControlPlane) -> int:
    return sum(
        (event.get("objectRef", {}).get("name"), event["stage"]) == (POOL_CONFIG_MAP, "ResponseComplete")
        and event["verb"] in ("create", "patch")
        for event in plane.audit_events()
    )
