"""A night of the fleet that `init` writes, on a real API server: the load of one controller process.

The controller has the shipped roles and policies, and no options. Each Node has a DaemonSet's pod,
and a borrower's pod while it is lent. `hosts.py` has the agents and kubelets. The benchmark writes the status
of the schedule, and binds the pods.

The targets: 10,000 Nodes stay below 400 MB, and no Node needs a connection of its own. Three hosts beside
20,000 other pods take less than 2 % of a core. The processor time includes the benchmark's scrapes, of which
a rest has none. A MB has 2^20 bytes.
"""

import asyncio
import os
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from datetime import timedelta
from functools import partial
from itertools import count
from pathlib import Path

import attrs
import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import DAEMON_SETS, NODES, PODS, Object, Resource
from fivespot.core.names import CONSENT_LABEL, SYSTEM_NAMESPACE
from fivespot.core.protocol.heartbeat import RENEW_AFTER
from tests.bench import fleets, hosts, plain_desks, pods, sheets
from tests.bench.fleets import Running, in_parallel
from tests.bench.stages import Audit, stage
from tests.live import product
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.standins.inthread import InThread
from tests.support.standins.working import Job

SIZES = [int(size) for size in os.environ.get("FIVESPOT_BENCH_NODES", "300,3000").split(",")]
OTHER_PODS = int(os.environ.get("FIVESPOT_BENCH_OTHER_PODS", "20000"))
REST_SECONDS = float(os.environ.get("FIVESPOT_BENCH_REST", RENEW_AFTER))
COMMIT = os.environ.get("FIVESPOT_BENCH_COMMIT")
CHANGES_PER_SECOND = 10
PODS_PER_SERVER = 100
ACCOUNT = f"system:serviceaccount:{SYSTEM_NAMESPACE}:5spot-controller"
ADD_ON, BORROWER, OTHERS = "add-on", "borrower", "others"
OWNERS = {ADD_ON: DAEMON_SETS, BORROWER: pods.JOBS, OTHERS: pods.JOBS}
"""The owners of pods, each in a namespace of its name."""
_LONGEST_STAGE = 3600

pytestmark = pytest.mark.timeout(4 * 3600)


@attrs.define
class Site:
    """A cluster with 5-Spot's manifests and the stand-ins. `start` runs a controller."""

    plane: ControlPlane
    folder: Path
    checkout: Path
    audit: Audit
    thread: InThread = attrs.field(init=False)
    admin: Gateway = attrs.field(init=False)
    names: list[str] = attrs.field(factory=list)
    heartbeats: Counter[str] = attrs.field(factory=Counter)

    def stand_ins(self, admin: Gateway, of_hosts: Gateway) -> Iterator[Job]:
        self.admin = admin
        yield from hosts.agents(of_hosts, self.heartbeats)
        yield from hosts.kubelets(of_hosts, BORROWER)

    def add_hosts(self, number: int) -> None:
        self.names = [f"desk-{n}" for n in range(number)]
        rows = [sheets.row(name, room=f"room-{n // 20}") for n, name in enumerate(self.names)]
        self.thread.call(plain_desks.add_fleet(self.admin, rows))
        self.add_pods(ADD_ON, self.names)

    def add_pods(self, owner_name: str, nodes: list[str]) -> None:
        """Create a pod on each of these Nodes. The pods are named by their numbers."""
        owner = self.thread.call(self.admin.get(OWNERS[owner_name], owner_name, owner_name))
        work = (partial(pods.add_pod, self.admin, owner, f"pod-{n}", node) for n, node in enumerate(nodes))
        self.thread.call(in_parallel(work))

    def start(self) -> AbstractContextManager[Running]:
        return fleets.shipped_controller(self.plane, self.folder, ACCOUNT, self.checkout)

    def turn(self, running: Running, *, lent: bool) -> None:
        """Change the schedule's answer, and wait until all machines have followed it."""
        lasts = timedelta(days=1)
        self.thread.call(fleets.say(self.admin, "default", sheets.STOCK_SCHEDULE, active=lent, lasts=lasts))
        running.wait(fleets.in_phase("Active" if lent else "Inactive", len(self.names)), _LONGEST_STAGE)

    def await_restart(self, running: Running) -> None:
        running.wait(fleets.all_passed(len(self.names)), _LONGEST_STAGE)

    def rest(self, name: str, running: Running, *, lent: bool) -> None:
        """Measure a rest, and then check the Nodes, the machines and the pods."""
        self.heartbeats.clear()
        with stage(name, running, self.audit):
            time.sleep(REST_SECONDS)
        print(f"    the agents wrote {self.heartbeats.copy().total()} heartbeats")
        everywhere = len(self.names)
        nodes = self.listed(NODES, label_selector=CONSENT_LABEL)
        wanted = plain_desks.LENT if lent else plain_desks.CLOSED
        assert Counter(map(plain_desks.state_of, nodes)) == {wanted: everywhere}
        phases = Counter(machine["status"]["phase"] for machine in self.listed(fleets.SM))
        assert phases == {"Active" if lent else "Inactive": everywhere}
        assert self.pod_states(ADD_ON) == {"running": everywhere}
        assert self.pod_states(BORROWER) == ({"running": everywhere} if lent else {})

    def pod_states(self, namespace: str) -> Counter[str]:
        found = self.listed(PODS, namespace=namespace)
        return Counter("deleted" if "deletionTimestamp" in pod["metadata"] else "running" for pod in found)

    def listed(self, resource: Resource, **selection: str) -> Iterator[Object]:
        return self.thread.call(self.admin.list(resource, **selection)).each()


@pytest.fixture
def site(start_control_plane: StartControlPlane, tmp_path: Path) -> Iterator[Site]:
    """Without Kubernetes' Node controller, the Nodes stay Ready."""
    checkout = fleets.unpacked(COMMIT, tmp_path / "checkout") if COMMIT else product.ROOT
    audit = Audit(tmp_path, ACCOUNT)
    controllers = ["clusterrole-aggregation-controller"]
    with start_control_plane(extra_apiserver_args=audit.server_flags(), controllers=controllers) as plane:
        for folder in ("deploy", "deploy/own-cluster"):
            plane.kubectl("apply", "-k", str(checkout / folder))
        plane.wait_for_definitions()
        product.wait_until_allowed(plane, ACCOUNT, "patch", "nodes")
        made = Site(plane, tmp_path, checkout, audit)
        made.thread = InThread(plane.admin_kubeconfig, plane.admin_kubeconfig, made.stand_ins)
        with made.thread:
            for name, resource in OWNERS.items():
                made.thread.call(pods.add_owner(made.admin, resource, name))
            yield made


@pytest.mark.parametrize("nodes", SIZES)
def test_night_and_morning(site: Site, nodes: int) -> None:
    """The process that opens the Nodes also closes them. A second night has a restart during the loans."""
    site.add_hosts(nodes)
    print(f"\n{nodes} plain Nodes, with the controller of {COMMIT or 'this checkout'}")
    _night(site)
    with site.start() as running:
        with stage("restart, all closed", running, site.audit):
            site.await_restart(running)
        site.rest("rest, all closed", running, lent=False)
        with stage("second opening", running, site.audit):
            site.turn(running, lent=True)
        site.add_pods(BORROWER, site.names)
    with site.start() as running:
        with stage("restart, all lent", running, site.audit):
            site.await_restart(running)
        site.rest("rest, all lent", running, lent=True)


def test_three_hosts_in_a_busy_cluster(site: Site) -> None:
    """The other pods run on Nodes without a machine."""
    site.add_hosts(3)
    servers = [f"server-{n // PODS_PER_SERVER}" for n in range(OTHER_PODS)]
    site.thread.call(in_parallel(partial(plain_desks.add_node, site.admin, name) for name in set(servers)))
    site.add_pods(OTHERS, servers)
    print(f"\n3 plain Nodes and {OTHER_PODS} other pods, with the controller of {COMMIT or 'this checkout'}")
    with _changing_pods(site):
        _night(site)
    assert site.pod_states(OTHERS) == {"running": OTHER_PODS}


def _night(site: Site) -> None:
    with site.start() as running:
        with stage("start, all closed", running, site.audit):
            site.turn(running, lent=False)
        with stage("opening", running, site.audit):
            site.turn(running, lent=True)
        with stage("the borrowers' pods start", running, site.audit):
            site.add_pods(BORROWER, site.names)
        site.rest("rest, all lent", running, lent=True)
        with stage("closing", running, site.audit):
            site.turn(running, lent=False)
        site.rest("rest, all closed", running, lent=False)


@contextmanager
def _changing_pods(site: Site) -> Iterator[None]:
    async def change() -> None:
        begun = time.monotonic()
        for n in count(1):
            await pods.report_running(site.admin, OTHERS, f"pod-{n % OTHER_PODS}", restarts=n)
            await asyncio.sleep(begun + n / CHANGES_PER_SECOND - time.monotonic())

    changing = site.thread.submit(change())
    try:
        yield
        assert not changing.done(), changing.exception()
    finally:
        changing.cancel()
