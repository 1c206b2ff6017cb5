"""Ten thousand machines and five hundred providers on a real API server: the load of one controller process.

This takes about half an hour, most of which the API server needs for a hundred thousand writes. No test fails
because of a time. They fail if an idle controller writes, or if a machine is not handled.

The machines are those that `init` writes for Cluster API, and `hosts.py` has the agents of their Nodes.

The API server shares the cores, so the times are processor time. They include the benchmark's scrapes. A MB
has 2^20 bytes.
"""

import asyncio
import json
import os
import signal
import statistics
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.core.protocol.heartbeat import RENEW_AFTER
from tests.bench import crowds, fleets, hosts
from tests.bench.fleets import SM, Fleet, Running, in_parallel
from tests.live import product
from tests.live.product import CONTROLLER, IN_CHILD
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.standins import crds

_SIZE = os.environ.get("FIVESPOT_BENCH_MACHINES")
SIZES = [int(_SIZE)] if _SIZE else [1000, 10_000]
FLEET = Fleet(namespaces=max(1, SIZES[-1] // 500), providers=max(1, SIZES[-1] // 20), machines=SIZES[-1])
CROWD = max(1, FLEET.machines // 10)
CROWD_NAMESPACE = "crowd"
INACTIVE = 'fivespot_machines_by_phase{phase="Inactive"}'
FLIPS = 5
REST_SECONDS = float(os.environ.get("FIVESPOT_BENCH_REST", RENEW_AFTER))
_WRITES = ("create", "patch", "delete")

pytestmark = pytest.mark.timeout(3600)


@pytest.fixture(scope="module")
def plane(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    """Start a control plane with the fleet, which no controller has seen yet."""
    plane = start_control_plane()
    crds.install(plane, fleets.KINDS)
    product.install(plane)
    begun = time.monotonic()
    asyncio.run(_with_gateway(plane, lambda gateway: fleets.populate(gateway, plane, FLEET)))
    print(f"\npopulated {FLEET} in {time.monotonic() - begun:.0f} s")
    yield plane
    plane.stop()


async def _with_gateway(plane: ControlPlane, work: Callable[[Gateway], Awaitable[None]]) -> None:
    async with await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as gateway:
        await work(gateway)


def _restarted(
    plane: ControlPlane, folder: Path, what: str, machines: int = FLEET.machines, agents: int = 0
) -> None:
    """Print the time from start to the last reconcile, and memory, CPU and requests of the idle process."""
    before = len(_requests(plane))
    with fleets.controller(plane, folder, "--no-leader-elect") as running:
        begun = time.monotonic()
        running.wait(fleets.all_passed(machines), 1800)
        running.at_rest(agents=agents)
        took, writes = time.monotonic() - begun, [it for it in _requests(plane)[before:] if it[0] in _WRITES]
        print(f"{what}: start to rest {took:.1f} s, CPU {running.cpu():.1f} s, {running.memory_text()}")
        assert not Counter(writes)
        if not machines:
            return
        requests, cpu, passes = len(_requests(plane)), running.cpu(), running.passes()
        time.sleep(REST_SECONDS)
        found = _requests(plane)[requests:]
        used = (running.cpu() - cpu) / REST_SECONDS
        print(
            f"{what}: at rest for {REST_SECONDS:.0f} s: {len(found)} requests answered, "
            f"{running.passes() - passes:.0f} passes, "
            f"CPU {100 * used:.2f} %, {running.memory_text()}"
        )
        # The end of a watch is followed by a new one. Neither is polling.
        assert not Counter(request for request in found if request[0] != "watch")


def _finish_writes(running: Running) -> None:
    """The dry runs of the specs, and then the pool, follow the last change of a phase."""
    running.at_rest(1800)
    time.sleep(fleets.POOL_SECONDS)


def _requests(plane: ControlPlane) -> list[tuple[str, str]]:
    return [
        (event["verb"], event.get("objectRef", {}).get("resource", ""))
        for event in plane.audit_events()
        if event["user"].get("username") in (CONTROLLER, IN_CHILD) and event["stage"] == "ResponseComplete"
    ]


def test_ten_thousand_machines(plane: ControlPlane, tmp_path: Path) -> None:
    """The controller starts, starts again, opens all schedules at once, and starts again."""
    asyncio.run(_with_gateway(plane, lambda gateway: _say_all(gateway, FLEET, active=False)))
    with fleets.controller(plane, tmp_path, "--no-leader-elect") as running:
        took = running.wait(fleets.in_phase("Inactive", FLEET.machines), 1800)
        writes = sum(verb != "watch" for verb, _ in _requests(plane))
        print(
            f"first seen: {took:.0f} s for about {writes} requests, CPU {running.cpu():.0f} s, "
            f"{running.memory_text()}"
        )
        _finish_writes(running)
    _restarted(plane, tmp_path, "all inactive")
    with fleets.controller(plane, tmp_path, "--no-leader-elect") as running:
        running.wait(fleets.all_passed(FLEET.machines))
        asyncio.run(_with_gateway(plane, lambda gateway: _say_all(gateway, FLEET, active=True)))
        took = running.wait(fleets.in_phase("Pending", FLEET.machines), 1800)
        print(f"opened: {took:.0f} s to {FLEET.machines} Machines, {running.memory_text()}")
        _finish_writes(running)
    _restarted(plane, tmp_path, "all with Machines and hosts")


@pytest.mark.parametrize("machines", SIZES)
def test_machines_with_their_nodes(
    start_control_plane: StartControlPlane, tmp_path: Path, machines: int
) -> None:
    """All Nodes are in one child cluster, because the same server is every child. All records are full.

    The hosts are lent, and then their window closes.
    """
    fleet = Fleet(namespaces=1, providers=max(1, machines // 20), machines=machines)
    with start_control_plane() as plane, hosts.running_agents(plane) as heartbeats:
        crds.install(plane, fleets.KINDS)
        product.install(plane)
        _restarted(plane, tmp_path, "no machines", 0)
        asyncio.run(_with_gateway(plane, lambda gateway: fleets.populate(gateway, plane, fleet)))
        keys = [(fleet.namespace(n), f"desk-{n}") for n in range(machines)]
        asyncio.run(_with_gateway(plane, lambda gateway: fleets.fill_records(gateway, keys)))
        asyncio.run(_with_gateway(plane, lambda gateway: _say_all(gateway, fleet, active=True)))
        with fleets.controller(plane, tmp_path, "--no-leader-elect") as running:
            took = running.wait(lambda _: _count_of_machines(plane) == machines, 1800)
            print(f"{machines} new machines have their Machines: {took:.0f} s, CPU {running.cpu():.0f} s")
            # These Nodes have no kubelets. Kubernetes' controllers would soon report them as not Ready.
            plane.send_signal("kube-controller-manager", signal.SIGSTOP)
            asyncio.run(_with_gateway(plane, lambda gateway: _join_all(gateway, fleet)))
            running.wait(fleets.in_phase("Active", machines), 1800)
            opened = partial(fleets.await_open_nodes, namespace=fleet.namespace(0), count=machines)
            asyncio.run(_with_gateway(plane, opened))
            running.at_rest(1800, agents=machines)
            fleets.await_pool(plane, machines)
            print(f"{machines} active, with their Nodes: {running.memory_text()}")
            print(f"{fleets.pool_writes(plane)} writes of the pool (target for 1,000 hosts: 20)")
        heartbeats.clear()
        _restarted(plane, tmp_path, f"{machines} active, with Machines, hosts and Nodes", machines, machines)
        print(f"the agents wrote {heartbeats.copy().total()} heartbeats during this restart and rest")
        with fleets.controller(plane, tmp_path, "--no-leader-elect") as running:
            running.wait(fleets.all_passed(machines), 1800)
            asyncio.run(_with_gateway(plane, lambda gateway: _say_all(gateway, fleet, active=False)))
            took = running.wait(fleets.in_phase("Inactive", machines), 1800)
            print(f"{machines} closed again: {took:.0f} s, {running.memory_text()}")
            assert _count_of_machines(plane) == 0
        plane.send_signal("kube-controller-manager", signal.SIGCONT)


def _count_of_machines(plane: ControlPlane) -> int:
    found = json.loads(plane.kubectl("get", "--raw", "/apis/cluster.x-k8s.io/v1beta2/machines?limit=1"))
    return len(found["items"]) + found["metadata"].get("remainingItemCount", 0)


async def _say_all(gateway: Gateway, fleet: Fleet, *, active: bool) -> None:
    """The answer outlasts the test: an overdue change would be written to each status."""
    names = [(fleet.namespace(n), f"nights-{n // fleet.namespaces}") for n in range(fleet.providers)]
    await in_parallel(
        [lambda at=at: fleets.say(gateway, *at, active=active, lasts=timedelta(days=1)) for at in names]
    )


async def _join_all(gateway: Gateway, fleet: Fleet) -> None:
    await in_parallel(
        [lambda n=n: fleets.join(gateway, fleet.namespace(n), f"desk-{n}") for n in range(fleet.machines)]
    )


def test_reading_ten_thousand_machines(plane: ControlPlane) -> None:
    """The machines are read by a list, and as the first events of a watch."""

    async def measure(gateway: Gateway) -> None:
        begun = time.monotonic()
        found = await gateway.list(SM)
        listed = time.monotonic() - begun
        count = sum(1 for _ in found.each())
        print(
            f"list of {count} machines: {listed:.2f} s with the server, "
            f"{time.monotonic() - begun:.2f} s decoded"
        )
        begun, seen = time.monotonic(), 0
        async for _ in gateway.watch(SM, resource_version="0", timeout_seconds=600):
            seen += 1
            if seen >= count:
                break
        took = time.monotonic() - begun
        assert seen == count
        print(f"watch: {seen} events in {took:.2f} s, {seen / took:.0f} a second, server included")

    asyncio.run(_with_gateway(plane, measure))


def test_one_provider_flips_for_a_thousand_machines(plane: ControlPlane, tmp_path: Path) -> None:
    """The times from the provider's change to the first and the last Machine, beside ten thousand others."""
    firsts, lasts, ends = [], [], []
    flips: list[datetime] = []

    async def rounds(running: Running) -> None:
        async with (
            await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as gateway,
            crowds.followed(gateway, CROWD_NAMESPACE, CROWD) as crowd,
        ):
            await asyncio.to_thread(running.wait, fleets.all_passed(FLEET.machines), 1800)
            before = running.metrics()[INACTIVE]
            await crowds.populate(gateway, plane, CROWD_NAMESPACE, CROWD)
            await asyncio.to_thread(
                running.wait, lambda m: m[INACTIVE] == before + CROWD and fleets.queue_is_empty(m)
            )
            for _ in range(FLIPS):
                flips.append(datetime.now(UTC))
                begun = await crowd.say(active=True)
                await crowd.all_there()
                firsts.append(min(crowd.seen.values()) - begun)
                lasts.append(max(crowd.seen.values()) - begun)
                await asyncio.to_thread(running.wait, fleets.queue_is_empty)
                ends.append(time.monotonic() - begun)
                await crowd.say(active=False)
                await crowd.none_left()
                await asyncio.to_thread(
                    running.wait, lambda m: m[INACTIVE] == before + CROWD and fleets.queue_is_empty(m)
                )

    with fleets.controller(plane, tmp_path, "--no-leader-elect") as running:
        asyncio.run(rounds(running))
    actions = fleets.first_actions(plane, CROWD_NAMESPACE, flips)
    print(
        f"one flip for {CROWD} machines, {FLIPS} rounds: "
        f"first action p50 {1000 * statistics.median(actions):.0f} ms, at most "
        f"{1000 * max(actions):.0f} ms; first Machine p50 {1000 * statistics.median(firsts):.0f} ms, "
        f"at most {1000 * max(firsts):.0f} ms; last Machine p50 {statistics.median(lasts):.1f} s; "
        f"at rest again p50 "
        f"{statistics.median(ends):.1f} s ({4 * CROWD} writes and as many Events as machines)"
    )
