"""A new controller's first 100 machines of `init`, against its next 100, and against the bare controller.

The machines are created one after another, as by `kubectl apply`, in an open window. The first one makes the
process generate its decoders, start its watches, and connect to the cluster. The watches and the connection
end with the last machine, so a burst after that shows their share. The target is the second burst's time.
"""

import asyncio
import statistics
import time
from datetime import timedelta
from functools import partial

import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from tests.bench import crowds, fleets
from tests.bench.crowd_timing import instead, no_machine, plane  # noqa: F401

COUNT = 100
TURNS = 7
BURSTS = ("first burst", "second burst", "bare", "first burst after all machines were deleted")

pytestmark = pytest.mark.timeout(3600)


def test_first_burst_against_second(plane, tmp_path):  # noqa: F811 - the fixture
    # The server answers the first list of a kind with 429 and a wait of a second. In a real cluster, the
    # controllers of the kinds have sent that list.
    plane.kubectl("get", ",".join(f"{plural}.{group}" for group, _, _, plural in fleets.KINDS))
    turns = []
    for turn in range(TURNS):
        with fleets.controller(plane, tmp_path, "--no-leader-elect") as running:
            running.wait(bool)
            turns.append(asyncio.run(one_turn(plane, running, f"first-{turn}")))
    print(f"\nfrom an object to its Machine, medians of {TURNS} turns with {COUNT} machines:")
    for what, bursts in zip(BURSTS, zip(*turns, strict=True), strict=True):
        each = sorted(map(statistics.median, bursts))
        print(
            f"  {what}: {statistics.median(each):.3f} s ({each[0]:.3f} to {each[-1]:.3f}); "
            f"its first machine {statistics.median(waits[0] for waits in bursts):.3f} s"
        )


async def one_turn(plane, running, namespace):  # noqa: F811 - the fixture
    """Return the seconds for each machine of each of the `BURSTS`."""
    ours = crowds.machines(namespace, 2 * COUNT)
    bare = crowds.machines(f"{namespace}-bare", COUNT)
    async with await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as gateway:
        for name in namespace, f"{namespace}-bare":
            await crowds.prepare(gateway, plane, name)
            await fleets.say(gateway, name, crowds.PROVIDER, active=True, lasts=timedelta(hours=2))
        bursts = []
        for start in 0, COUNT:
            await asyncio.to_thread(running.at_rest)
            bursts.append(await burst(gateway, ours[start : start + COUNT], start))
        await asyncio.to_thread(running.at_rest)
        with instead(plane, running, f"{namespace}-bare"):
            bursts.append(await burst(gateway, bare))
        await delete_all(gateway, running, {namespace: 2 * COUNT, f"{namespace}-bare": COUNT})
        await asyncio.to_thread(running.at_rest)
        bursts.append(await burst(gateway, ours[:COUNT]))
        await delete_all(gateway, running, {namespace: COUNT})
    return bursts


async def delete_all(gateway, running, counts):
    await asyncio.to_thread(running.wait, fleets.in_phase("Pending", sum(counts.values())))
    await fleets.in_parallel(
        partial(gateway.delete, fleets.SM, namespace, f"box-{number}")
        for namespace, count in counts.items()
        for number in range(count)
    )
    await asyncio.to_thread(running.wait, no_machine)


async def burst(gateway, machines, existing=0):
    sent = {}
    namespace = machines[0]["metadata"]["namespace"]
    async with crowds.followed(gateway, namespace, existing + len(machines)) as crowd:
        for machine in machines:
            sent[machine["metadata"]["name"]] = time.monotonic()
            await fleets.add_machine(gateway, machine)
        await crowd.all_there()
    return [crowd.seen[name] - at for name, at in sent.items()]
