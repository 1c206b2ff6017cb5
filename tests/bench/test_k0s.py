"""Reclaims and kill switches with the real k0smotron and k0s, on a host with ten pods that ignore SIGTERM.

The targets are medians. The Node is deleted within 5 s of the start of `java`. The kill switch ends the
containers as quickly as a reclaim. If `java` runs at the join, the request follows the list within 2 s.
"""

import statistics
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from fivespot.adapters.kube.client.resources import NODES
from fivespot.core import names
from tests.k0s import page, rack
from tests.k0s.desk import K0sDesk
from tests.support.clusterapi.binaries import Found
from tests.support.k0s.programs import K0sPrograms
from tests.support.node.pods import NEVER_ENDS

PODS = 10
RUNS = 5
"""Each has three loans, and takes about a minute and a half."""


@pytest.fixture
def desk(
    k0s_programs: K0sPrograms, control_plane_programs: Path, cluster_api_programs: Found, tmp_path: Path
) -> Iterator[K0sDesk]:
    kubernetes = control_plane_programs.resolve()
    with rack.running(k0s_programs, kubernetes, cluster_api_programs, tmp_path, hosts=1) as started:
        yield K0sDesk(started, page.DESK)


@pytest.mark.timeout(3600)
def test_ways_out_of_k0s(desk: K0sDesk) -> None:
    seconds = defaultdict(list)
    for _ in range(RUNS):
        for measure in (reclaim, kill_switch, join_beside_java):
            for step, took in measure(desk).items():
                seconds[step].append(took)
            desk.remove()
    print(f"\nseconds, with {PODS} pods on k0s {desk.rack.version}")
    for step, values in seconds.items():
        runs = " ".join(f"{it:.2f}" for it in values)
        print(f"{step:45} median {statistics.median(values):5.2f}  of {runs}")


def reclaim(desk: K0sDesk) -> dict[str, float]:
    seconds = _removal(desk, "java", desk.host.start_java)
    desk.wait_until_out("Disabled")
    return seconds


def kill_switch(desk: K0sDesk) -> dict[str, float]:
    """Count from the write, without the start of the command `5spot`."""
    seconds = _removal(desk, "the kill switch", lambda: desk.describe({"killSwitch": True}))
    desk.wait_until_out("Terminated")
    return seconds


def join_beside_java(desk: K0sDesk) -> dict[str, float]:
    desk.host.start_java()
    desk.describe()
    begun = time.monotonic()
    desk.open_window()
    desk.wait_until_out("Disabled")
    states = [
        (at, it["metadata"].get("annotations", {})) for at, it in desk.rack.clusters.nodes if at > begun
    ]
    listed, requested = (
        next(at for at, annotations in states if key in annotations)
        for key in (names.AGENT_CONFIG_ANNOTATION, names.RECLAIM_REQUESTED)
    )
    return {"the list on the Node to the request": requested - listed}


def _removal(desk: K0sDesk, cause: str, begin: Callable[[], None]) -> dict[str, float]:
    desk.join()
    desk.run_pods(*[NEVER_ENDS] * PODS)
    steps = {
        f"{cause} to the end of the containers": lambda: not desk.containers(),
        f"{cause} to the Node's deletion": lambda: not desk.get(NODES),
    }
    seconds: dict[str, float] = {}
    begun = time.monotonic()
    begin()
    # `wait_until` polls less and less often, which would add up to a fifth.
    while len(seconds) < len(steps):
        time.sleep(0.05)
        for step, is_done in steps.items():
            if step not in seconds and is_done():
                seconds[step] = time.monotonic() - begun
    return seconds
