"""A day of a large site with faults: 100 machines, 20 schedules and two child clusters.

The faults come from a seed: lost answers, ended streams, unreachable servers, leaders that crash or hand
over. The invariants are checked at every change, and the servers' audit logs at the end.
"""

import asyncio
import itertools
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import aclosing, asynccontextmanager
from random import Random

import pytest

from fivespot.adapters.kube.client.backoff import JITTER
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.core.names import SYSTEM_NAMESPACE
from tests.faults.seeded.random_faults import Weather, forecast
from tests.faults.seeded.replicas import Deployment
from tests.support import builders
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.faultyapi.server import WRITES
from tests.support.site.lab import LEASE, Lab, lab
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import CLUSTER, MACHINES
from tests.support.site.standins import MADE
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.ci(0)


MACHINE_COUNT, PROVIDER_COUNT = 100, 20
OTHER = "island"
PROVIDERS = "spotschedules.5spot.finos.org/v1alpha1"
LEASES = "leases.coordination.k8s.io"
MORNING, NOON, EVENING, NIGHT = 30.0, 240.0, 300.0, 600.0
FAULTS = 40
SEEDS = (1,)


class Day:
    """The machines and schedules of the site, and what changes during a day."""

    def __init__(self, here: Lab, seed: int) -> None:
        self.here = here
        self._chance = Random(f"{seed} is the site's, not the weather's")
        self.machines = [f"desk-{number}" for number in range(MACHINE_COUNT)]
        self._schedules = [f"hours-{number}" for number in range(PROVIDER_COUNT)]

    def build(self, second: FakeApi) -> None:
        here, management = self.here, self.here.management
        here.children[OTHER] = second
        body = {"metadata": {"name": OTHER}, "spec": {}}
        management.create("cluster.x-k8s.io/v1beta2", "clusters", body, NAMESPACE)
        here.give_kubeconfig(second.kubeconfig(), name=f"{OTHER}-kubeconfig")
        for name in self._schedules:
            management.create(PROVIDERS, "timebasedspotschedules", builders.time_based(name), NAMESPACE)
            here.schedule(active=False, name=name)
        for number, name in enumerate(self.machines):
            here.add_machine(
                name,
                schedule=builders.reference(self._schedules[number % PROVIDER_COUNT]),
                clusterName=(CLUSTER, OTHER)[number % 2],
                gracefulShutdownTimeout="30m",
                nodeDrainTimeout="20m",
            )

    async def flip(self, *, active: bool, within: float) -> None:
        """Change all schedules within some seconds, each at a random time."""
        times = sorted(self._chance.uniform(0, within) for _ in self._schedules)
        for last, (at, name) in itertools.pairwise([(0.0, ""), *zip(times, self._schedules, strict=True)]):
            await asyncio.sleep(at - last[0])
            self.here.schedule(active=active, name=name)

    def employ(self) -> None:
        """Create pods on all Nodes. Budgets protect about one pod in six from eviction until `relent`."""
        for cluster, child in self.here.children.items():
            for (_, name), node in child.world.store.items("nodes"):
                for number in range(self._chance.randint(1, 2)):
                    self._pod(child, f"{name}-{number}", node["metadata"]["name"])
            for number in range(2):
                self._budget(child, f"{cluster}-{number}", allowed=0)

    def _pod(self, child: FakeApi, name: str, node: str) -> None:
        meta = {
            "name": name,
            "labels": {"app": f"{self._chance.choice([CLUSTER, OTHER])}-{self._chance.randrange(6)}"},
        }
        spec = {
            "nodeName": node,
            "containers": [{"name": "c", "image": "i"}],
            "terminationGracePeriodSeconds": self._chance.randint(1, 20),
        }
        made = child.create("v1", "pods", {"metadata": meta, "spec": spec}, "default")
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        child.world.store.put("pods", ("default", name), {**made, "status": status})
        if self._chance.random() < 0.3:
            self.here.others.slow_pods.add(name)

    def _budget(self, child: FakeApi, app: str, allowed: int) -> None:
        label, key, store = "poddisruptionbudgets.policy", ("default", app), child.world.store
        found = store.get(label, key)
        if found is None:
            spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": app}}}
            body = {"metadata": {"name": app}, "spec": spec}
            found = child.create("policy/v1", "poddisruptionbudgets", body, "default")
        status = {
            "disruptionsAllowed": allowed,
            "currentHealthy": 1,
            "desiredHealthy": 1,
            "observedGeneration": 1,
        }
        store.put(label, key, {**found, "status": status})

    def relent(self) -> None:
        """Let all budgets allow evictions."""
        for cluster, child in self.here.children.items():
            for number in range(2):
                self._budget(child, f"{cluster}-{number}", allowed=1000)

    def phases(self) -> Counter[str]:
        return Counter(self.here.phase(name) for name in self.machines)

    async def until_all(self, phase: str) -> None:
        await self.here.until(lambda: self.phases() == {phase: MACHINE_COUNT})


@asynccontextmanager
async def _two_clusters(clock: VirtualClock, seed: int) -> AsyncIterator[Day]:
    async with lab(clock) as here, fake_api(tls=True, now=clock.now) as second:
        quiet = second.world.store.listen(here.happened)
        here.others.collects = False
        day = Day(here, seed)
        day.build(second)
        try:
            yield day
        finally:
            quiet()


def _watch_the_leader(here: Lab) -> None:
    """Report each write by a process that does not hold the Lease when the server receives the write."""

    def allowed(user: str, asked: RequestInfo) -> bool:
        if asked.verb in WRITES and asked.resource not in ("leases", "events"):
            lease = here.management.world.store.get(LEASES, (SYSTEM_NAMESPACE, LEASE))
            holder = lease["spec"].get("holderIdentity") if lease else None
            if holder != user:
                here.broken.append(f"one leader: {user} wrote {asked} while {holder} leads")
        return True

    here.management.authorizer = allowed
    here.management.tokens = _Anybody()


class _Anybody(dict[str, str]):
    """Accepts every token, and uses it as the user's name."""

    def get(self, token: str, default: str | None = None) -> str | None:  # type: ignore[override]
        return token or default


async def _lived(clock: VirtualClock, seed: int) -> None:
    JITTER.seed(seed)
    async with _two_clusters(clock, seed) as day, aclosing(Deployment(day.here, 2)) as deployment:
        here = day.here
        _watch_the_leader(here)
        servers = (here.management, *here.children.values())
        faults = forecast(seed, faults=FAULTS, begin=5, end=NIGHT, clusters=len(servers))
        weather = asyncio.ensure_future(Weather(servers, deployment.faults).run(faults))
        await asyncio.sleep(MORNING)
        await day.flip(active=True, within=60)
        await day.until_all("Active")
        day.employ()
        await asyncio.sleep(max(0.0, EVENING - clock.monotonic()))
        await day.flip(active=False, within=60)
        await asyncio.sleep(60)
        day.relent()
        await weather
        await day.until_all("Inactive")
        await _rests(here)
        _requeue_after_clock_changes(day)


async def _rests(here: Lab) -> None:
    await here.rest(330)
    servers = (here.management, *here.children.values())
    before = [len(server.audit) for server in servers]
    await here.rest(120)
    later = (entry for server, count in zip(servers, before, strict=True) for entry in server.audit[count:])
    needless = [entry for entry in later if entry.asked.verb != "watch" and entry.asked.resource != "leases"]
    assert not needless, "\n".join(map(str, needless))


def _requeue_after_clock_changes(day: Day) -> None:
    here = day.here
    for label in (*MADE, "nodes"):
        assert here.there(label) == []
    assert [here.created(label) for label in MADE] == [MACHINE_COUNT] * 3
    for child in here.children.values():
        evicted = Counter(
            entry.asked.name
            for entry in child.writes
            if entry.asked.subresource == "eviction" and entry.code == 201
        )
        assert {name: count for name, count in evicted.items() if count > 1} == {}
        assert child.world.store.items("pods") == []
    finalizers = [item["metadata"]["finalizers"] for _, item in here.management.world.store.items(MACHINES)]
    assert finalizers == [["5spot.finos.org/scheduledmachine"]] * MACHINE_COUNT


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_random_faults_do_not_change_the_end_of_a_day(seed: int) -> None:
    try:
        run_virtually(lambda clock: _lived(clock, seed))
    except BaseException as error:
        error.add_note(f"seed {seed}")
        raise


def test_same_seed_gives_the_same_faults() -> None:
    days = [forecast(seed, faults=FAULTS, begin=5, end=NIGHT, clusters=3) for seed in (1, 1, 2)]
    assert days[0] == days[1] != days[2]
