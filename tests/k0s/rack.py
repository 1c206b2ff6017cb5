"""The site of docs/cluster-api.md after its step 4, with several hosts, but without machines."""

import contextlib
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import attrs

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS, Object, Resource
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from fivespot.core.names import SYSTEM_NAMESPACE
from tests.bench.fleets import SM
from tests.docs import sections
from tests.k0s import page
from tests.live.product import Process
from tests.support.clusterapi.binaries import Found
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.environment import isolated_from_the_user
from tests.support.k0s.hosts import bridged_network
from tests.support.k0s.managers import ON_THE_BRIDGE, BridgedClusterApi, K0smotron
from tests.support.k0s.programs import K0sPrograms
from tests.support.k0s.server import Server
from tests.support.k0s.worker import Worker
from tests.support.k0smotron.releases import V2
from tests.support.shipped import output_of
from tests.support.standins.cache import Cache
from tests.support.standins.inthread import InThread
from tests.support.standins.working import Job

HOSTS = 5
CREATED = (MACHINES, V2.configs, V2.remote_machines)
CHILD_KUBECONFIG = f"{page.CLUSTER}.conf"


@attrs.frozen
class Terminal:
    """The administrator's shell."""

    home: Path
    environment: dict[str, str]

    def type(self, *lines: str) -> str:
        """Run lines that must succeed, and return their output."""
        return output_of(
            *sections.bash(*lines), cwd=self.home, env=self.environment, stdin=subprocess.DEVNULL
        )

    @contextlib.contextmanager
    def keep_running(self, line: str, log: str) -> Iterator[Process]:
        """Run a command during the block."""
        process = Process(sections.bash(f"exec {line}"), self.home / log, self.environment)
        process.start()
        try:
            yield process
        finally:
            process.stop()

    @property
    def in_child(self) -> Terminal:
        """A shell whose commands use the child cluster."""
        return Terminal(self.home, self.environment | {"KUBECONFIG": str(self.home / CHILD_KUBECONFIG)})


class Clusters(InThread):
    """The gateways `management` and `child`, and a cache of both clusters.

    Attributes:
        nodes: each state of each Node, with the monotonic time of its arrival.
    """

    def __init__(self, management: Path, child: Path) -> None:
        super().__init__(management, child, self._watches)
        self.cache = Cache(self._record)
        self.nodes: list[tuple[float, Object]] = []

    def _record(self, kind: Resource, body: Object) -> None:
        if kind == NODES:
            self.nodes.append((time.monotonic(), body))

    def _watches(self, management: Gateway, child: Gateway) -> Iterator[Job]:
        self.management = management
        self.child = child
        yield self.cache.watch(management, SM, *CREATED)
        yield self.cache.watch(child, NODES, PODS)


@attrs.frozen
class Rack:
    """All that runs. `version` is that of k0s, and `workers` has the hosts by their numbers."""

    version: str
    terminal: Terminal
    clusters: Clusters
    controller: Process
    k0smotron: K0smotron
    server: Server
    workers: dict[int, Worker]
    _lasting_thread: ThreadPoolExecutor

    def crash_controller(self) -> None:
        """Kill the controller, and start another. Delete the Leases, so that it leads at once."""
        self.controller.kill()
        before = self._times_led()
        self.terminal.type(f"kubectl delete leases --all -n {SYSTEM_NAMESPACE}")
        # The kernel kills a `Process` when the thread that has started it ends.
        self._lasting_thread.submit(self.controller.start).result()
        wait_until(lambda: self._times_led() > before, seconds=60, what="the controller leads again")

    def _times_led(self) -> int:
        return [entry["message"] for entry in self.controller.logged()].count("leading")


@contextlib.contextmanager
def running(
    k0s: K0sPrograms, kubernetes: Path, cluster_api: Found, home: Path, hosts: int = HOSTS
) -> Iterator[Rack]:
    """Run a rack with this many hosts during the block. `kubernetes` has the programs of a control plane."""
    with isolated_from_the_user(), bridged_network(), contextlib.ExitStack() as stack:
        start = stack.enter_context
        server = start(Server(k0s, page.SERVER))
        plane = start(ControlPlane(kubernetes, extra_apiserver_args=[ON_THE_BRIDGE]))
        core = start(BridgedClusterApi(cluster_api, plane, limited=True))
        k0smotron = start(K0smotron(k0s, plane, server))
        for manager in (core, k0smotron):
            manager.install()
            manager.start()

        environment = sections.environment_with(home / "bin", kubernetes, cluster_api.clusterctl.parent)
        environment |= {"HOME": str(home), "KUBECONFIG": str(plane.admin_kubeconfig)}
        terminal = Terminal(home, environment | {"CLUSTERCTL_DISABLE_VERSIONCHECK": "true"})
        key = page.set_up_ssh(home)
        workers = {number: start(Worker(k0s, number, key)) for number in range(page.DESK, page.DESK + hosts)}

        page.save_manifests(home, k0s.version)
        create_cluster, *use_cluster = page.commands(page.CHILD_CLUSTER)
        terminal.type(create_cluster)
        page.publish_control_plane(plane, server)
        terminal.type(*use_cluster)
        # Type the command that packs the agent only once.
        terminal.type(*dict.fromkeys(line for number in workers for line in page.commands(page.HOST, number)))
        *install, run = page.commands(page.MACHINE)
        terminal.type(*(line for line in install if f"desk-{page.DESK}" not in line))
        thread = start(ThreadPoolExecutor(1))
        controller = start(terminal.keep_running(run, "controller.log"))
        clusters = start(Clusters(plane.admin_kubeconfig, home / CHILD_KUBECONFIG))
        yield Rack(k0s.version, terminal, clusters, controller, k0smotron, server, workers, thread)
