"""Measure how fast our controller and the bare one remove a crowd of machines."""

import asyncio
import os
import subprocess
import sys
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from datetime import datetime

import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS, Object
from fivespot.core.names import RECLAIM_REASON, RECLAIM_REQUESTED
from tests.bench import crowds, fleets, hosts
from tests.bench.crowds import Crowd
from tests.live import product
from tests.live.product import CONTROLLER, DIES_WITH_US
from tests.releases.stored import LAST
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.standins import crds

TURNS = 5
COMMIT = os.environ.get("FIVESPOT_BENCH_COMMIT", LAST)


@pytest.fixture(scope="module")
def plane(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    """Start a control plane with the agents. Without Cluster API, only our part is measured."""
    plane = start_control_plane()
    crds.install(plane, fleets.KINDS)
    product.install(plane)
    with hosts.running_agents(plane):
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


async def reclaim_all(running, crowd, worker, *, pods: int, soon: bool, **metadata) -> None:
    """Let the machines join, and reclaim them while `worker` works. Each pod gets the `metadata`."""
    gateway, namespace, count = crowd.gateway, crowd.namespace, crowd.count
    boxes = [f"box-{number}" for number in range(count)]
    await crowd.say(active=True)
    await crowd.all_there()
    await fleets.in_parallel([lambda box=box: fleets.join(gateway, namespace, box) for box in boxes])
    await asyncio.to_thread(running.wait, lambda found: found.get("fivespot_machines_active") == count)
    await fleets.await_open_nodes(gateway, namespace, count)
    for box in boxes * pods:
        await gateway.create(PODS, namespace, pod_on(f"{namespace}-{box}", **metadata))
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


def pod_on(node: str, **metadata) -> Object:
    """Return a pod on this Node."""
    container = {"name": "main", "image": "none"}
    return {
        "metadata": {"generateName": "busy-", **metadata},
        "spec": {"nodeName": node, "containers": [container]},
    }


async def kill(gateway: Gateway, namespace: str, name: str = "box-0", *, on: bool) -> None:
    await gateway.merge_patch(fleets.SM, namespace, name, {"spec": {"killSwitch": on}})
