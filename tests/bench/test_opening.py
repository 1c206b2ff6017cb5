"""One machine, a hundred and a thousand with one provider, with a controller process and a real API server.

Measured are the time from the provider's change to the CAPI Machines, the time from the kill switch to the
deletion request, the requests of a machine's whole day, and the load of a thousand idle machines.

The machines are those that `init` writes, and `hosts.py` has the agents of their Nodes.

A bare client sends the same creates. For kill switches and reclaims, a bare controller does the same work; in
a reclaim, both cordon the Node and list its pods live. Times and ratios are each the median of the rounds, so
a ratio need not be that of the two times.
"""

import asyncio
import statistics
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractContextManager, nullcontext
from datetime import UTC, datetime
from functools import partial

import pytest

from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES as CAPI_MACHINES
from tests.bench import fleets
from tests.bench.crowd_timing import (
    TURNS,
    at_rest,
    instead,
    kill,
    kill_all,
    plane,
    reclaim_all,
    running,
    shown,
    until_deleted,
    with_crowd,
)
from tests.bench.crowds import Crowd
from tests.live.product import CONTROLLER, IN_CHILD
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.k0smotron.releases import V2

__all__ = ["plane", "running"]  # fixtures

ROUNDS = {1: 40, 100: 15, 1000: 3}
KILLS = 30
REST_SECONDS = 60

pytestmark = pytest.mark.timeout(1800)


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
    for kind in (V2.configs, V2.remote_machines, CAPI_MACHINES):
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
    """The Nodes get their requests one after another: as soon as all are open, or after a rest."""
    count, name = 20, f"reclaimed-{when}-{pods}"

    story = partial(reclaim_all, running, pods=pods, soon=when == "soon")
    print(f"\n{count} reclaims {when} after the joins, {pods} pods each, until the delete call:")
    if not pods:
        compare(plane, running, name, count, story, asked="nodes")
        return
    with_crowd(plane, running, name, count, lambda crowd: story(crowd, nullcontext()))
    print(f"  controller: {shown(until_deleted(plane, name, 'nodes'))}")
    print(f"  until the first pod deletion: {shown(until_first_pods(plane, name))}")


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
        await fleets.await_open_nodes(crowd.gateway, namespace, count)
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
