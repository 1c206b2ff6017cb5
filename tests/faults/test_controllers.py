"""The machine controller while its servers fail: it waits, reports the reason, and continues."""

import asyncio
from collections import Counter

import pytest

from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.core.names import RECLAIM_REQUESTED
from tests.support.faultyapi import FakeApi
from tests.support.faultyapi.faults import (
    Answer,
    Cut,
    CutStream,
    Delay,
    EndStream,
    ErrorEvent,
    Hold,
    RequestEffect,
)
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import DESK, NAMESPACE, WATCHED, run, until_open
from tests.support.site.site import BOOTSTRAPS, CAPI, HOSTS, MACHINES, SCHEDULES, SECRET, Site, site
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")

GONE: Object = {"kind": "Status", "code": 410, "reason": "Expired"}
STREAMS = ("scheduledmachines", "timebasedspotschedules")
CAPI_STREAMS = ("clusters", "machines", "k0sworkerconfigs", "remotemachines")
OF_CLUSTER_API = pytest.mark.one_way("the controller reads no such object for a plain Node")


async def up(here: Site, *names: str) -> None:
    """Add machines, and wait until they are in the cluster."""
    for name in names or (DESK,):
        here.add_machine(name)
    for name in names or (DESK,):
        await here.until_phase("Active", name=name)


async def down(here: Site, *names: str) -> None:
    """Set the schedule to inactive, and wait until the owners have their hosts."""
    here.schedule(active=False)
    for name in names or (DESK,):
        await here.until_phase("Inactive", name=name)
    assert all(map(here.way.is_back, names or (DESK,)))


def asked(*servers: FakeApi) -> int:
    return sum(len(server.audit) for server in servers)


@pytest.mark.quick(0)
def test_idle_controller_sends_no_requests() -> None:
    async def scenario() -> None:
        async with site() as here:
            names = [f"desk-{number}" for number in range(10)]
            await up(here, *names)
            await until_open(here.child, "nodes")
            await here.rest(30)
            before = asked(here.management, here.child)
            await here.rest(600)
            assert asked(here.management, here.child) == before

    run(scenario())


@pytest.mark.one_way("it counts the creations of Machines")
@pytest.mark.slow
def test_machines_are_created_before_most_statuses_are_written() -> None:
    names = [f"desk-{number}" for number in range(40)]

    async def scenario() -> None:
        async with site(active=False) as here:
            here.others.joins = False
            for name in names:
                here.add_machine(name)
            await here.until(lambda: all(here.phase(name) == "Inactive" for name in names))
            await here.until(lambda: all(here.condition("SpecAccepted", name) for name in names))
            before = len(here.management.writes)
            here.schedule(active=True)
            await here.until(lambda: here.created(CAPI) == len(names))
            written = [entry.asked.resource for entry in here.management.writes[before:]]
            last = max(index for index, resource in enumerate(written) if resource == "machines")
            assert written[:last].count("scheduledmachines") < len(names) / 2
            await here.until(lambda: all(here.phase(name) == "Pending" for name in names))

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "effects",
    [(CutStream(),), (EndStream(),), (ErrorEvent(GONE), EndStream())],
    ids=["cut", "ended", "too old"],
)
def test_changes_during_a_broken_watch_are_handled(
    effects: tuple[CutStream | EndStream | ErrorEvent, ...],
) -> None:
    """Interrupt one stream after the other while machines are added."""

    async def scenario() -> None:
        async with site() as here:
            await up(here, "first")
            streams = (*STREAMS, *(CAPI_STREAMS if here.there(CAPI) else ()))
            for plural in streams:
                await until_open(here.management, plural)
                for effect in effects:
                    here.management.faults.on_streams(effect, resource=plural)
                await up(here, f"with-{plural}")
            for effect in effects:
                here.management.faults.on_streams(effect)
            await down(here, "first", *(f"with-{plural}" for plural in streams))

    run(scenario())


@pytest.mark.quick(0)
def test_controller_continues_after_a_server_restart() -> None:
    async def scenario() -> None:
        async with site() as here:
            await up(here)
            await here.management.stop()
            await here.rest(60)
            here.schedule(active=False)
            await here.rest(60)
            assert here.phase() == "Active"
            assert here.way.lent() == [DESK]
            await here.management.start()
            await here.until_phase("Inactive")
            assert here.way.loans() == 1

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.parametrize("effect", [Answer(503), Answer(401), Cut()], ids=["503", "401", "cut"])
def test_server_that_refuses_everything_gets_fewer_requests(effect: RequestEffect) -> None:
    async def scenario() -> None:
        async with site() as here:
            await up(here)
            refusing = here.management.faults.add(effect, times=None)
            here.management.faults.on_streams(CutStream())
            await here.rest(600)
            # Three of the streams are urgent. The gateway repeats a failed list up to three times.
            assert refusing.hits <= 3 * 600 + 5 * 30 * 4
            refusing.remove()
            await down(here)

    run(scenario())


@pytest.mark.quick(0)
def test_unreachable_child_is_reported_and_blocks_nothing_else() -> None:
    async def scenario() -> None:
        async with site() as here:
            await up(here)
            await until_open(here.child, "nodes")
            await here.child.stop()
            await here.until(lambda: here.condition("ChildClusterReachable").get("status") == "Unknown")
            assert here.condition("ChildClusterReachable")["reason"] == "ChildClusterUnreachable"
            assert here.phase() == "Active"
            await here.child.start()
            await here.until(lambda: here.condition("ChildClusterReachable").get("status") == "True")
            await down(here)

    run(scenario())


@pytest.mark.quick(0)
@story_of_a_lab
async def test_slow_first_list_of_nodes_is_no_error(here: Lab) -> None:
    here.child.faults.add(Delay(8), verb="list", resource="nodes", times=None)
    await here.start_controller()
    await up(here)
    assert here.phases() == ["Pending", "Active"]


@pytest.mark.quick(0)
def test_pods_of_a_reclaimed_node_are_deleted_first() -> None:
    """When the request comes, the pods are not listed yet. The child cluster is still reachable."""

    async def story(clock: VirtualClock) -> None:
        metrics = Metrics()
        async with site(metrics=metrics, clock=clock) as here:
            here.add_machine(killIfCommands=["java"], reclaim={"requireAgent": False})
            await here.until_phase("Active")
            here.add_pod("busy")
            store, key = here.child.world.store, ("", DESK)
            node = store.get("nodes", key)
            assert node is not None
            asking = {**node["metadata"].get("annotations", {}), RECLAIM_REQUESTED: "true"}
            store.put("nodes", key, {**node, "metadata": {**node["metadata"], "annotations": asking}})
            await here.until_phase("Disabled")
            ended = [
                it
                for it in here.changes
                if here.way.ends_a_loan(it) or (it.resource, it.new) == ("pods", None)
            ]
            assert [change.key[1] for change in ended] == ["busy", DESK]
        assert metrics.registry.get_sample_value("fivespot_reclaim_latency_seconds_count") == 1

    run_virtually(story)


@pytest.mark.quick(0)
def test_kubeconfig_renewal_does_not_interrupt_a_drain() -> None:
    """Evictions in flight must complete and receive their answers."""

    async def scenario() -> None:
        async with site() as here:
            here.child.tokens = {"a-token": "us", "new": "us"}
            await up(here)
            for number in range(20):
                here.add_pod(f"pod-{number}")
            go_on = asyncio.Event()
            held = here.child.faults.add(Hold(go_on), resource="pods", subresource="eviction", times=3)
            here.schedule(active=False)
            async with here.clock.passing():
                await held.hit(3)
            here.give_kubeconfig(here.child.kubeconfig("new"))
            while not renewed(here.child):  # noqa: ASYNC110 - there is no event to wait for
                await asyncio.sleep(0.001)
            go_on.set()
            await here.until_phase("Inactive")
            evictions = [entry for entry in here.child.writes if entry.asked.subresource == "eviction"]
            assert Counter(entry.asked.name for entry in evictions) == Counter(f"pod-{n}" for n in range(20))
            assert {entry.code for entry in evictions} == {201}

    run(scenario())


def renewed(child: FakeApi) -> bool:
    """Whether a second stream follows the Nodes, and the first has ended."""
    asked_for = sum((e.asked.verb, e.asked.resource) == ("watch", "nodes") for e in child.audit)
    return asked_for == 2 and sum(what.resource == "nodes" for what in child.streams) == 1


@pytest.mark.quick(0)
def test_deleted_kubeconfig_does_not_remove_a_machine() -> None:
    async def scenario() -> None:
        async with site() as here:
            await up(here)
            here.management.world.store.remove("secrets", (NAMESPACE, SECRET))
            await here.until(
                lambda: here.condition("ChildClusterReachable").get("reason") == "KubeconfigMissing"
            )
            await here.rest(120)
            assert here.phase() == "Active"
            here.give_kubeconfig()
            await here.until(lambda: here.condition("ChildClusterReachable").get("status") == "True")
            await down(here)

    run(scenario())


# One faulty object among many


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("label", "name", "wrong"),
    [
        (MACHINES, "bad", {"status": {"phase": 7}}),
        (MACHINES, "bad", {"spec": {"schedule": "nights"}}),
        pytest.param(CAPI, "bad", {"metadata": {"annotations": {"a": 7}}}, marks=OF_CLUSTER_API),
        pytest.param(HOSTS, "bad", {"metadata": {"ownerReferences": ["x"]}}, marks=OF_CLUSTER_API),
        pytest.param(BOOTSTRAPS, "bad", {"metadata": {"annotations": {"a": 7}}}, marks=OF_CLUSTER_API),
        ("nodes", "bad", {"metadata": {"annotations": {"a": 7}}}),
        ("nodes", "stranger", {"metadata": {"annotations": {"a": 7}}, "spec": {"taints": "none"}}),
        (SCHEDULES, "other", {"metadata": {"annotations": {"a": 7}}, "status": {"active": "yes"}}),
    ],
)
def test_unreadable_object_affects_no_other_machine(label: str, name: str, wrong: Object) -> None:
    async def scenario() -> None:
        async with site() as here:
            await up(here, "bad", "good")
            server = here.child if label == "nodes" else here.management
            # Cluster API would repair the object.
            here.others.adopts = False
            spoil(server, label, name, wrong)
            await here.rest(30)
            before = asked(here.management, here.child)
            await here.rest(60)
            assert asked(here.management, here.child) - before <= 10, "there is nothing to do"
            assert here.way.lent() == ["bad", "good"]
            here.others.adopts = True
            here.add_machine("late")
            await here.until_phase("Active", name="late")

    run(scenario())


def spoil(server: FakeApi, label: str, name: str, wrong: Object) -> None:
    """Change or create an object so that it is invalid in a way that no API server would accept."""
    key = ("" if label == "nodes" else NAMESPACE, name)
    items = dict(server.world.store.items(label))
    like = items.get(key) or next(iter(items.values()))
    meta = {**like["metadata"], "name": name, "uid": f"uid-of-{name}"} | wrong.get("metadata", {})
    server.world.store.put(label, key, {**like, **wrong, "metadata": meta})


# Missing permissions


@pytest.mark.one_way("nothing is created for a plain Node")
@pytest.mark.quick(0)
def test_forbidden_create_is_reported_and_repeated() -> None:
    async def scenario() -> None:
        def allowed(_: str, what: RequestInfo) -> bool:
            return (what.verb, what.resource) != ("create", "machines")

        async with site() as here:
            here.management.authorizer = allowed
            here.add_machine()
            await here.rest(600)
            refused = [e for e in here.management.audit if e.code == 403]
            dry_runs = [e for e in refused if e.asked.verb == "dry-run"]
            assert 5 <= len(refused) - len(dry_runs) <= 20
            assert 2 <= len(dry_runs) <= 7
            said = str(here.machine()["status"])
            assert 'grant verb "create"' in said
            here.management.authorizer = None
            await here.until_phase("Active")

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "plural",
    [*STREAMS, *(pytest.param(plural, marks=OF_CLUSTER_API) for plural in CAPI_STREAMS), "secrets"],
)
def test_forbidden_watch_is_reported_and_repeated(plural: str) -> None:
    async def scenario() -> None:
        async with site() as here:
            await until_open(here.management, "scheduledmachines")
            here.management.authorizer = lambda _, what: (
                what.resource != plural or what.verb not in ("list", "watch", "get")
            )
            here.management.faults.on_streams(CutStream())
            here.add_machine()
            await here.rest(60)
            here.management.authorizer = None
            await here.until_phase("Active")
            assert here.way.loans() == 1

    run(scenario())


@pytest.mark.quick(0)
def test_throttled_status_waits_as_long_as_the_server_asks() -> None:
    async def scenario() -> None:
        async with site() as here:
            await up(here)
            await here.rest(30)
            refused = Answer(429, "TooManyRequests", headers={"Retry-After": "20"})
            throttling = here.management.faults.add(
                refused, verb="patch", resource=MACHINES, subresource="status"
            )
            here.schedule(active=False)
            await throttling.hit()
            begun = here.clock.monotonic()
            await here.until_phase("ShuttingDown")
            assert 20 <= here.clock.monotonic() - begun <= 40

    run(scenario())


# Shutdown


def test_stopped_controller_finishes_its_work_and_its_watches() -> None:
    async def story(clock: VirtualClock) -> None:
        async with site(start=False, clock=clock) as here:
            working = asyncio.ensure_future(here.controller.run(no_election))
            await up(here)
            answer = asyncio.Event()
            server, first = (here.management, BOOTSTRAPS) if here.there(CAPI) else (here.child, "nodes")
            rule = server.faults.add(
                Hold(answer), resource=first, when=lambda it: it.verb in ("create", "patch")
            )
            here.add_machine("begun")
            await rule.hit()
            here.controller.stop()
            here.add_machine("late")
            await asyncio.sleep(3)
            assert not working.done()
            answer.set()
            await working
            assert sorted(here.way.lent()) == ["begun", DESK]
            assert sorted(here.there(CAPI)) == sorted(here.there(BOOTSTRAPS))
            await asyncio.sleep(1)
            assert not [*here.management.streams, *here.child.streams]

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.one_way("a plain Node needs only some of these watches")
def test_every_watch_of_the_controller_has_fault_tests() -> None:
    """Fail if the controller watches a kind that WATCHED, and so the stream tests, do not cover."""

    async def scenario() -> None:
        async with site() as here:
            here.add_agent_namespace()
            await up(here)
            here.add_pod("pod")
            here.child.faults.add(Answer(429, "TooManyRequests"), resource="pods", verb="create", times=None)
            here.schedule(active=False)
            await here.until_phase("ShuttingDown")
            await until_open(here.child, "pods")
            open_now = {what.resource for what in (*here.management.streams, *here.child.streams)}
            # test_pod_watch.py has the faults of the pods' watch.
            assert open_now == {"pods", *(watched.plural for watched in WATCHED)} - {"leases"}

    run(scenario())
