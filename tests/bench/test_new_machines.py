"""New machines of `init` in an open window, by our controller and by a bare one, which take turns.

Both run while the objects are created: one after another as by `kubectl apply`, or eight at once. The bare
one sends only a finalizer and three creates. The target for the last Machine is 1.5 times its time.
"""

import asyncio
import statistics
import time
from collections import Counter
from contextlib import nullcontext
from datetime import timedelta

import attrs
import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from tests.bench import crowds, fleets
from tests.bench.crowd_timing import (
    instead,
    no_machine,
    plane,  # noqa: F401
    running,  # noqa: F401
)
from tests.live.product import CONTROLLER

TURNS = {100: 7, 1000: 3}

pytestmark = pytest.mark.timeout(3600)


@attrs.frozen
class Turn:
    """Seconds from the first object to the last Machine, and the median from an object to its Machine."""

    last: float
    each: float


@pytest.mark.parametrize("at_once", [1, fleets.AT_ONCE])
@pytest.mark.parametrize("count", TURNS)
def test_new_machines_to_machines(plane, running, count, at_once):  # noqa: F811 - the fixtures
    ours, bare, requests = [], [], Counter()
    for turn in range(TURNS[count]):
        namespace = f"new-{count}-{at_once}-{turn}"
        ours.append(asyncio.run(one_turn(plane, running, namespace, count, at_once, nullcontext())))
        requests += writes_before_the_last_machine(plane, namespace)
        namespace += "-bare"
        worker = instead(plane, running, namespace)
        bare.append(asyncio.run(one_turn(plane, running, namespace, count, at_once, worker)))
    print(f"\n{count} new machines, {at_once} at once, medians of {len(ours)} turns:")
    for field, what in (("last", "the last Machine (target 1.5)"), ("each", "from an object to its Machine")):
        mine, theirs = ([getattr(turn, field) for turn in turns] for turns in (ours, bare))
        ratios = sorted(one / other for one, other in zip(mine, theirs, strict=True))
        print(
            f"  {what}: {statistics.median(mine):.3f} s, bare {statistics.median(theirs):.3f} s, "
            f"{statistics.median(ratios):.2f} times as long ({ratios[0]:.2f} to {ratios[-1]:.2f})"
        )
    shares = (f"{number / count / len(ours):.2f} {what}" for what, number in sorted(requests.items()))
    print(f"  writes for each machine until then: {', '.join(shares)}")


async def one_turn(plane, running, namespace, count, at_once, worker):  # noqa: F811 - the fixtures
    """Create the machines while `worker` works. Then let our controller delete them."""
    machines = {machine["metadata"]["name"]: machine for machine in crowds.machines(namespace, count)}
    names = list(machines)
    sent = {}
    async with (
        await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as gateway,
        crowds.followed(gateway, namespace, count) as crowd,
    ):

        async def add(some):
            for name in some:
                sent[name] = time.monotonic()
                await fleets.add_machine(gateway, machines[name])

        await crowds.prepare(gateway, plane, namespace)
        await fleets.say(gateway, namespace, crowds.PROVIDER, active=True, lasts=timedelta(hours=2))
        await asyncio.to_thread(running.at_rest)
        with worker:
            await asyncio.gather(*(add(names[first::at_once]) for first in range(at_once)))
            await crowd.all_there()
        turn = Turn(
            last=max(crowd.seen.values()) - min(sent.values()),
            each=statistics.median(crowd.seen[name] - sent[name] for name in names),
        )
        await asyncio.to_thread(running.wait, fleets.in_phase("Pending", count))
        await fleets.in_parallel(
            lambda name=name: gateway.delete(fleets.SM, namespace, name) for name in names
        )
        await asyncio.to_thread(running.wait, no_machine)
    return turn


def writes_before_the_last_machine(plane, namespace):  # noqa: F811 - the fixture
    """Count the controller's writes by their kind."""
    writes = []
    for event in plane.audit_events():
        about = event.get("objectRef", {})
        ours = event["user"].get("username") == CONTROLLER and about.get("namespace") == namespace
        if ours and event["stage"] == "ResponseComplete" and event["verb"] not in ("get", "list", "watch"):
            writes.append(f"{event['verb']} {about.get('subresource') or about['resource']}")
    last = max(index for index, write in enumerate(writes) if write == "create machines")
    return Counter(writes[: last + 1])
