"""A room is taken back by this checkout, by the last release or $FIVESPOT_BENCH_COMMIT, and by a bare client.

The three take turns, each as a new process. The audit log gives the time from a host's request to the
deletion of each of its pods. The target for the median pod is 1.5 times that of the bare client.
"""

import asyncio
import os
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from datetime import datetime
from functools import partial
from pathlib import Path
from statistics import median

import attrs
import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS, Object
from tests.bench import fleets, rooms
from tests.bench.crowd_timing import COMMIT
from tests.bench.rooms import Room
from tests.live.product import ADMINS, CONTROLLER, DIES_WITH_US, IN_CHILD, ROOT
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until

TURNS = int(os.environ.get("FIVESPOT_BENCH_TURNS", "9"))
OURS = "the checkout"
BARE = "a bare client"
QUIET_SECONDS = 0.25

pytestmark = pytest.mark.timeout(1800)


@attrs.frozen
class Turn:
    """The seconds until the median pod was deleted, and the requests that came before the last deletion."""

    seconds: float
    requests: Counter[str]


@pytest.mark.parametrize(
    ("hosts", "pods", "is_plain", "take_back"),
    [
        pytest.param(20, 5, True, Room.reclaim_at_once, id="reclaims-plain-node"),
        pytest.param(20, 5, False, Room.reclaim_at_once, id="reclaims-cluster-api"),
        pytest.param(100, 1, True, Room.kill_in_a_row, id="kill-switches"),
    ],
)
def test_room_is_taken_back(
    start_control_plane: StartControlPlane,
    tmp_path: Path,
    *,
    hosts: int,
    pods: int,
    is_plain: bool,
    take_back,
) -> None:
    async def take_turns(plane: ControlPlane) -> dict[str, list[Turn]]:
        async with await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as gateway:
            room = Room(plane=plane, gateway=gateway, hosts=hosts, pods=pods, is_plain=is_plain)
            with fleets.controller(plane, tmp_path, "--no-leader-elect") as running:
                await room.lend(running)
            clients = [
                (OURS, partial(controller, room, tmp_path, ROOT)),
                (COMMIT, partial(controller, room, tmp_path, fleets.unpacked(COMMIT, tmp_path / "old"))),
                (BARE, partial(bare_client, room)),
            ]
            turns: dict[str, list[Turn]] = {name: [] for name, _ in clients}
            for number in range(TURNS):
                first = number % len(clients)
                for name, client in clients[first:] + clients[:first]:
                    turns[name].append(await take_turn(room, client, take_back))
            return turns

    with start_control_plane(controllers=["serviceaccount-controller"]) as plane:
        rooms.install(plane)
        turns = asyncio.run(take_turns(plane))
    print(f"\n{take_back.__name__}: {hosts} x {pods} pods, {TURNS} turns; load {os.getloadavg()[0]:.1f}")
    for name, each in turns.items():
        ratio = median(turn.seconds / bare.seconds for turn, bare in zip(each, turns[BARE], strict=True))
        times = [round(1000 * turn.seconds) for turn in each]
        print(f"  {name}: median pod {median(times)} ms, {ratio:.2f} times the bare client; by turn: {times}")
        total = sum((turn.requests for turn in each), Counter[str]())
        counts = ", ".join(f"{count / TURNS:.1f} {kind}" for kind, count in sorted(total.items()))
        print(f"    until the last deletion: {counts}")


@contextmanager
def controller(room: Room, folder: Path, checkout: Path) -> Iterator[None]:
    source = str(checkout / "src")
    with fleets.controller(room.plane, folder, "--no-leader-elect", PYTHONPATH=source) as running:
        running.wait(fleets.in_phase("Active", room.hosts), seconds=60)
        settled(running.cpu)
        yield
        running.process.kill()


@contextmanager
def bare_client(room: Room) -> Iterator[None]:
    kubeconfig = str(room.plane.kubeconfig(CONTROLLER, ADMINS))
    grace_seconds = "1" if room.is_plain else "0"  # as in the controller's deletions
    line = [*DIES_WITH_US, sys.executable, "-m", "tests.bench.bare_room", kubeconfig, grace_seconds]
    with subprocess.Popen(line, cwd=ROOT, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout.readline()
            yield
        finally:
            process.kill()


async def take_turn(
    room: Room,
    client: Callable[[], AbstractContextManager[None]],
    take_back: Callable[[Room], Awaitable[None]],
) -> Turn:
    plane = room.plane
    await room.restore()
    listed = await room.gateway.list(PODS, rooms.NAMESPACE)
    node_of = {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in listed.each()}
    with client():
        known = settled(lambda: len(plane.audit_events()))
        await take_back(room)
        wait_until(
            lambda: len(deletions(plane.audit_events()[known:])) == len(node_of),
            seconds=120,
            what="all pods are deleted",
            every=QUIET_SECONDS,
        )
    events = plane.audit_events()[known:]
    deleted = deletions(events)
    asked = {it["objectRef"]["name"]: received(it) for it in events if user_of(it) == "admin"}
    seconds = median((answered(it) - asked[node_of[pod]]).total_seconds() for pod, it in deleted.items())
    last = max(map(received, deleted.values()))
    ours = [it for it in events if user_of(it) in (CONTROLLER, IN_CHILD) and received(it) <= last]
    # A watch has a second entry when it ends.
    once = [it for it in ours if (it["verb"], it["stage"]) != ("watch", "ResponseComplete")]
    return Turn(seconds, Counter(map(kind_of, once)))


def settled[T](read: Callable[[], T]) -> T:
    """Return a reading when it has stayed the same for `QUIET_SECONDS`."""
    before = None
    while before != (before := read()):
        time.sleep(QUIET_SECONDS)
    return before


def deletions(events: list[Object]) -> dict[str, Object]:
    """Return the first deletion of each pod."""
    return {it["objectRef"]["name"]: it for it in reversed(events) if kind_of(it) == "delete pods"}


def user_of(event: Object) -> str:
    return event["user"].get("username", "")


def kind_of(event: Object) -> str:
    about = event.get("objectRef", {"resource": "discovery"})
    return f"{event['verb']} {about['resource']}/{about.get('subresource', '')}".removesuffix("/")


def received(event: Object) -> datetime:
    return datetime.fromisoformat(event["requestReceivedTimestamp"])


def answered(event: Object) -> datetime:
    return datetime.fromisoformat(event["stageTimestamp"])
