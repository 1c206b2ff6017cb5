"""One machine, a hundred and a thousand with one provider, with a controller process and a real API server.

Measured are the time from the provider's change to the CAPI Machines, the time from the kill switch to the
deletion request, the requests of a machine's whole day, and the load of a thousand idle machines.

A bare client sends the same creates. For kill switches and reclaims, a bare controller does the same work; in
a reclaim, both cordon the Node and list its pods live. Times and ratios are each the median of the rounds, so
a ratio need not be that of the two times.
"""

import asyncio
import statistics
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from datetime import UTC, datetime
from functools import partial

import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS, Object, Resource
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES as CAPI_MACHINES
from fivespot.core.names import RECLAIM_REASON, RECLAIM_REQUESTED
from tests.bench import crowds, fleets
from tests.bench.crowds import Crowd
from tests.live import product
from tests.live.product import CONTROLLER, DIES_WITH_US, IN_CHILD
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.k0smotron.releases import V1
from tests.support.standins import crds

ROUNDS = {1: 40, 100: 15, 1000: 3}
KILLS = 30
TURNS = 5
REST_SECONDS = 60

pytestmark = pytest.mark.timeout(1800)


@pytest.fixture(scope="module")
def plane(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    """Start a control plane without Cluster API, so that only our part is measured."""
    plane = start_control_plane()
    crds.install(plane)
    product.install(plane)
    yield plane
    plane.stop()


@pytest.fixture(scope="module")
def running(plane: ControlPlane, tmp_path_factory: pytest.TempPathFactory) -> Iterator[fleets.Running]:
    with fleets.controller(plane, tmp_path_factory.mktemp("controller"), "--no-leader-elect") as found:
        found.wait(bool)
        yield found


def at_rest(running: fleets.Running) -> Awaitable[float]:
    """Wait until no key waits, and no machine joins or leaves."""

    def quiet(metrics: dict[str, float]) -> bool:
        return not metrics.get('fivespot_queue_depth{queue="machines"}') and not metrics.get(
            'fivespot_machines_by_phase{phase="ShuttingDown"}'
        )

    return asyncio.to_thread(running.wait, quiet)


def no_machine(metrics: dict[str, float]) -> bool:
    """Return whether the controller knows no machine."""
    return not any(count for name, count in metrics.items() if name.startswith("fivespot_machines_by_phase"))


def with_crowd(
    plane: ControlPlane,
    running: fleets.Running,
    namespace: str,
    count: int,
    work: Callable[[Crowd], Awaitable[None]],
) -> None:
    """Do the work with new machines, each of which the controller has seen. Then delete them.

    Every child cluster here is the same server. If earlier ones stayed, each would report every Node.
    """

    async def scenario() -> None:
        async with (
            await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as gateway,
            crowds.followed(gateway, namespace, count) as crowd,
        ):
            await crowds.populate(gateway, plane, namespace, count)
            await asyncio.to_thread(running.wait, fleets.in_phase("Inactive", count))
            await work(crowd)
            await fleets.in_parallel(
                [lambda n=n: gateway.delete(fleets.SM, namespace, f"box-{n}") for n in range(count)]
            )
            await asyncio.to_thread(running.wait, no_machine)

    asyncio.run(scenario())


@pytest.mark.parametrize("count", ROUNDS)
def test_flip_to_machines(plane: ControlPlane, running: fleets.Running, count: int) -> None:
    firsts: list[float] = []
    every: list[float] = []
    lasts: list[float] = []
    alone: list[float] = []
    flips: list[datetime] = []

    async def rounds(crowd: Crowd) -> None:
        for _ in range(ROUNDS[count]):
            flips.append(datetime.now(UTC))
            begun = await crowd.say(active=True)
            await crowd.all_there()
            took = sorted(at - begun for at in crowd.seen.values())
            firsts.append(took[0])
            lasts.append(took[-1])
            every.extend(took)
            await at_rest(running)
            objects = await created(crowd)
            for again in (False, True):
                if again:
                    with running.stopped():
                        alone.append(await create_again(crowd, objects))
                else:
                    await crowd.say(active=False)
                await crowd.none_left()
                await at_rest(running)

    with_crowd(plane, running, f"crowd-{count}", count, rounds)
    every.sort()
    actions = sorted(fleets.first_actions(plane, f"crowd-{count}", flips))
    p99 = every[min(int(len(every) * 0.99), len(every) - 1)]
    print(
        f"\none flip for {count}, {ROUNDS[count]} rounds: "
        f"first action p50 {1000 * statistics.median(actions):.1f} ms, at most "
        f"{1000 * actions[-1]:.1f} ms; first Machine p50 {1000 * statistics.median(firsts):.1f} ms, at most "
        f"{1000 * max(firsts):.1f} ms; every Machine p50 {1000 * statistics.median(every):.1f} ms, "
        f"p99 {1000 * p99:.1f} ms; "
        f"last p50 {1000 * statistics.median(lasts):.0f} ms, "
        f"by a bare client {1000 * statistics.median(alone):.0f} ms, "
        f"{statistics.median(last / bare for last, bare in zip(lasts, alone, strict=True)):.2f} times as long"
    )


async def created(crowd: Crowd) -> dict[str, list[tuple[Resource, Object]]]:
    """Return the three objects of each machine as the controller has created them, in its order."""
    found: dict[str, list[tuple[Resource, Object]]] = {}
    for kind in (V1.configs, V1.remote_machines, CAPI_MACHINES):
        for item in (await crowd.gateway.list(kind, crowd.namespace)).each():
            sent = ("name", "labels", "annotations", "ownerReferences")
            metadata = {field: value for field, value in item["metadata"].items() if field in sent}
            body = {"metadata": metadata, "spec": item["spec"]}
            found.setdefault(metadata["name"], []).append((kind, body))
    return found


async def create_again(crowd: Crowd, objects: dict[str, list[tuple[Resource, Object]]]) -> float:
    """Create the objects like the controller, eight machines at once. Return the seconds that it takes."""

    async def create(of_machine: list[tuple[Resource, Object]]) -> None:
        for kind, body in of_machine:
            await crowd.gateway.create(kind, crowd.namespace, body)

    begun = time.monotonic()
    await fleets.in_parallel([lambda made=made: create(made) for made in objects.values()])
    return time.monotonic() - begun


def test_kill_switch_to_deletion(plane: ControlPlane, running: fleets.Running) -> None:
    took: list[float] = []

    async def rounds(crowd: Crowd) -> None:
        for _ in range(KILLS):
            await crowd.say(active=True)
            await crowd.all_there()
            await at_rest(running)
            crowd.going.clear()
            begun = time.monotonic()
            await kill(crowd.gateway, crowd.namespace, on=True)
            await crowd.until(lambda: bool(crowd.going))
            took.append(min(crowd.going.values()) - begun)
            await crowd.none_left()
            await crowd.say(active=False)
            await kill(crowd.gateway, crowd.namespace, on=False)
            await asyncio.to_thread(
                running.wait, lambda found: not found.get('fivespot_machines_by_phase{phase="Terminated"}')
            )
            await at_rest(running)

    with_crowd(plane, running, "killed", 1, rounds)
    took.sort()
    print(
        f"\nkill switch to Machine deletion seen, {KILLS} rounds: "
        f"p50 {1000 * statistics.median(took):.1f} ms, "
        f"at most {1000 * took[-1]:.1f} ms (annotate, delete)"
    )


def test_a_hundred_kill_switches_to_deletions(plane: ControlPlane, running: fleets.Running) -> None:
    """The kill switches are set one after another. The audit log gives the time until each deletion."""

    print("\n100 kill switches until the delete call:")
    compare(plane, running, "killed-100", 100, partial(kill_all, running))


async def kill_all(running: fleets.Running, crowd: Crowd, worker: AbstractContextManager[None]) -> None:
    """Let machines with full records begin to join, and kill them while `worker` works."""
    boxes = [f"box-{number}" for number in range(crowd.count)]
    await fleets.fill_records(crowd.gateway, [(crowd.namespace, box) for box in boxes])
    await crowd.say(active=True)
    await crowd.all_there()
    await asyncio.to_thread(running.at_rest)
    with worker:
        for box in boxes:
            await kill(crowd.gateway, crowd.namespace, box, on=True)
        await crowd.none_left()
    await at_rest(running)


def compare(
    plane: ControlPlane,
    running: fleets.Running,
    name: str,
    count: int,
    story: Callable[[Crowd, AbstractContextManager[None]], Awaitable[None]],
    asked: str = "",
) -> None:
    """Print the times until the delete calls, by our controller and by a bare one, which take turns.

    `story` gets a block during which one of them works. For `asked`, see `until_deleted`.
    """
    took: dict[str, list[float]] = {"controller": [], "bare controller": []}
    for turn in range(TURNS):
        for who, found in took.items():
            namespace = f"{name}-{turn}-{who.replace(' ', '-')}"
            worker = nullcontext() if who == "controller" else instead(plane, running, namespace)
            with_crowd(plane, running, namespace, count, lambda crowd, worker=worker: story(crowd, worker))
            found.extend(until_deleted(plane, namespace, asked))
    for who, found in took.items():
        print(f"  {who}: {shown(found)}")
    ours, bare = map(statistics.median, took.values())
    print(f"  the median takes {ours / bare:.2f} times as long (target 1.4)")


@contextmanager
def instead(plane: ControlPlane, running: fleets.Running, namespace: str) -> Iterator[None]:
    """Stop our controller during the block, and let the bare one work for a namespace."""
    kubeconfig = str(plane.kubeconfig(CONTROLLER, product.ADMINS))
    line = [sys.executable, "-m", "tests.bench.bare_controller", kubeconfig, namespace]
    with (
        running.stopped(),
        subprocess.Popen([*DIES_WITH_US, *line], cwd=product.ROOT, stdout=subprocess.PIPE) as process,
    ):
        assert process.stdout is not None
        assert process.stdout.readline()
        try:
            yield
        finally:
            process.kill()


def until_deleted(
    plane: ControlPlane,
    namespace: str,
    asked: str = "",
) -> Iterator[float]:
    """Return the seconds from the user's first patch of each object to the deletion of its Machine.

    Args:
        plane: its audit log has the times.
        namespace: of the deleted Machines.
        asked: namespace of the patched objects if it is another; `nodes` for Nodes named NAMESPACE-NAME.
    """
    patched: dict[str, datetime] = {}
    deleted: dict[str, datetime] = {}
    for event in plane.audit_events():
        about = event.get("objectRef", {})
        if event["stage"] != "ResponseComplete":
            continue
        at = datetime.fromisoformat(event["requestReceivedTimestamp"])
        # Kubernetes' own controllers patch Nodes, too.
        by_user = event["user"].get("username") == "admin"
        if event["verb"] == "patch" and by_user and not about.get("subresource"):
            if asked == about["resource"] == "nodes":
                patched.setdefault(about["name"].removeprefix(f"{namespace}-"), at)
            elif not asked and about.get("namespace") == namespace:
                patched.setdefault(about["name"], at)
        elif (
            event["verb"] == "delete"
            and about["resource"] == "machines"
            and about.get("namespace") == namespace
        ):
            deleted.setdefault(about["name"], at)
    return ((at - patched[name]).total_seconds() for name, at in deleted.items() if name in patched)


def shown(seconds: Iterable[float]) -> str:
    """Return median and 99th percentile, in milliseconds."""
    took = sorted(seconds)
    median, p99 = took[len(took) // 2], took[int(len(took) * 0.99) - 1]
    return f"p50 {1000 * median:.0f} ms, p99 {1000 * p99:.0f} ms of {len(took)}"


def test_kill_switches_while_a_thousand_machines_open(plane: ControlPlane, running: fleets.Running) -> None:
    """Ten existing machines are killed while the others join. They must not wait."""
    namespace, killed = "killed-in-1000", 10

    async def story(crowd: Crowd) -> None:
        await crowd.say(active=True)
        await crowd.until(lambda: len(crowd.seen) >= crowd.count // 4)
        there = list(crowd.seen)[:killed]
        for name in there:
            await kill(crowd.gateway, namespace, name, on=True)
        await crowd.until(lambda: len(crowd.going) >= killed)
        print(f"\n{len(crowd.seen)} of {crowd.count} Machines are there when the last killed one goes")
        await crowd.until(lambda: len(crowd.seen) >= crowd.count - killed)
        await at_rest(running)
        await crowd.say(active=False)
        await crowd.none_left()
        await at_rest(running)

    with_crowd(plane, running, namespace, 1000, story)
    print(
        f"kill switch while 1,000 machines open, until the delete call: "
        f"{shown(until_deleted(plane, namespace))}"
    )


@pytest.mark.parametrize(("pods", "when"), [(0, "soon"), (0, "later"), (5, "later")])
def test_reclaims_of_twenty_nodes(plane: ControlPlane, running: fleets.Running, pods: int, when: str) -> None:
    """The Nodes get their requests one after another: as soon as all are Active, or after a rest."""
    count, name = 20, f"reclaimed-{when}-{pods}"

    story = partial(reclaim_all, running, pods=pods, soon=when == "soon")
    print(f"\n{count} reclaims {when} after the joins, {pods} pods each, until the delete call:")
    if not pods:
        compare(plane, running, name, count, story, asked="nodes")
        return
    with_crowd(plane, running, name, count, lambda crowd: story(crowd, nullcontext()))
    print(f"  controller: {shown(until_deleted(plane, name, 'nodes'))}")
    print(f"  until the first pod deletion: {shown(until_first_pods(plane, name))}")


async def reclaim_all(running, crowd, worker, *, pods: int, soon: bool) -> None:
    """Let the machines join, and reclaim them while `worker` works."""
    gateway, namespace, count = crowd.gateway, crowd.namespace, crowd.count
    boxes = [f"box-{number}" for number in range(count)]
    for box in boxes:
        await gateway.merge_patch(fleets.SM, namespace, box, {"spec": {"reclaim": {}}})
    await crowd.say(active=True)
    await crowd.all_there()
    await fleets.in_parallel([lambda box=box: fleets.join(gateway, namespace, box) for box in boxes])
    await asyncio.to_thread(running.wait, lambda found: found.get("fivespot_machines_active") == count)
    for box in boxes * pods:
        await gateway.create(PODS, namespace, pod_on(f"{namespace}-{box}"))
    if not soon:
        await asyncio.to_thread(running.at_rest)
    annotations = {RECLAIM_REQUESTED: "true", RECLAIM_REASON: "process-match: java"}
    with worker:
        for box in boxes:
            patch = {"metadata": {"annotations": annotations}}
            await gateway.merge_patch(NODES, None, f"{namespace}-{box}", patch)
        await crowd.none_left()
    # The stopped controller has not seen the requests, so it would create the Machines again.
    await crowd.say(active=False)
    await crowd.none_left()
    await at_rest(running)


def pod_on(node: str) -> Object:
    """Return a pod on this Node."""
    container = {"name": "main", "image": "none"}
    return {"metadata": {"generateName": "busy-"}, "spec": {"nodeName": node, "containers": [container]}}


def until_first_pods(plane: ControlPlane, namespace: str) -> Iterator[float]:
    """Return the seconds from the user's request on each Node to the next deletion of a pod."""
    asked: list[datetime] = []
    deleted: list[datetime] = []
    for event in plane.audit_events():
        about, user = event.get("objectRef", {}), event["user"].get("username")
        if event["stage"] != "ResponseComplete":
            continue
        at = datetime.fromisoformat(event["requestReceivedTimestamp"])
        on_node = about.get("resource") == "nodes" and about.get("name", "").startswith(f"{namespace}-")
        # Kubernetes' own controllers patch Nodes, too.
        if on_node and (event["verb"], user) == ("patch", "admin"):
            asked.append(at)
        elif about.get("namespace") == namespace and (event["verb"], about["resource"], user) == (
            "delete", "pods", IN_CHILD,
        ):  # fmt: skip
            deleted.append(at)
    return ((min(later for later in deleted if later > at) - at).total_seconds() for at in asked)


async def kill(gateway: Gateway, namespace: str, name: str = "box-0", *, on: bool) -> None:
    await gateway.merge_patch(fleets.SM, namespace, name, {"spec": {"killSwitch": on}})


def test_the_requests_of_one_day(plane: ControlPlane, running: fleets.Running) -> None:
    """The machine joins, is drained without pods, and leaves. Events and the Lease do not count.

    Here, the controller also deletes infrastructure, bootstrap object and Node, in place of Cluster API.
    """
    namespace, count = "one-day", 20

    async def day(crowd: Crowd) -> None:
        since = datetime.now(UTC)
        await crowd.say(active=True)
        await crowd.all_there()
        await fleets.in_parallel(
            [lambda n=n: fleets.join(crowd.gateway, namespace, f"box-{n}") for n in range(count)]
        )
        await asyncio.to_thread(running.wait, lambda found: found.get("fivespot_machines_active") == count)
        await at_rest(running)
        opened = calls(plane, since)
        since = datetime.now(UTC)
        await crowd.say(active=False)
        await crowd.none_left()
        await at_rest(running)
        closed = calls(plane, since)
        for what, found in (("opening", opened), ("closing", closed)):
            print(f"\n{what}, for each of {count} machines:")
            for name, number in sorted(found.items()):
                print(f"  {number / count:5.2f} {name}")
            print(f"  {sum(found.values()) / count:5.2f} in all")

    with_crowd(plane, running, namespace, count, day)


def calls(plane: ControlPlane, since: datetime) -> Counter[str]:
    """Return the controller's requests, without its watches."""
    start = f"{since:%Y-%m-%dT%H:%M:%S.%f}Z"
    found: Counter[str] = Counter()
    for event in plane.audit_events():
        about = event.get("objectRef", {})
        if (
            event["user"].get("username") in (CONTROLLER, IN_CHILD)
            and event["stage"] == "ResponseComplete"
            and event["requestReceivedTimestamp"] >= start
            and event["verb"] != "watch"
            and about.get("resource") not in ("events", "leases")
        ):
            sub = f"/{about['subresource']}" if about.get("subresource") else ""
            found[f"{event['verb']} {about.get('resource', event['requestURI'])}{sub}"] += 1
    return found


def test_a_thousand_machines_at_rest(plane: ControlPlane, running: fleets.Running) -> None:
    """All machines are active."""

    async def rest(crowd: Crowd) -> None:
        await crowd.say(active=True)
        await crowd.all_there()
        await asyncio.to_thread(running.at_rest)
        await asyncio.sleep(fleets.POOL_SECONDS)
        cpu, passes = running.cpu(), running.passes()
        since = datetime.now(UTC)
        await asyncio.sleep(REST_SECONDS)
        requests = calls(plane, since)
        now, most = running.memory()
        print(
            f"\n1,000 machines with their Machines at rest for {REST_SECONDS} s: "
            f"{sum(requests.values())} requests, "
            f"{running.passes() - passes:.0f} passes, "
            f"CPU {100 * (running.cpu() - cpu) / REST_SECONDS:.2f} %, "
            f"memory {now:.0f} MB, at most {most:.0f} MB"
        )
        assert not requests

    with_crowd(plane, running, "resting", 1000, rest)
