"""A drain waits for a pod with the label `cluster.x-k8s.io/drain: wait-completed`, until its time-out."""

import pytest

from fivespot.core.names import CAPI_DRAIN_LABEL, RECLAIM_REQUESTED
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import DESK

pytestmark = pytest.mark.usefixtures("way")

POD = ("default", "encode")


def add_pod(here: Lab) -> None:
    here.add_pod(POD[1], labels={CAPI_DRAIN_LABEL: "wait-completed"})


def runs(here: Lab) -> bool:
    found = here.child.world.store.get("pods", POD)
    return found is not None and "deletionTimestamp" not in found["metadata"]


async def until_drain_waits(here: Lab, **spec: object) -> None:
    """Begin a drain of two minutes. It evicts the other pod, and then waits."""
    here.add_machine(nodeDrainTimeout="2m", reclaim={}, **spec)
    await here.start_controller()
    await here.until_phase("Active")
    add_pod(here)
    here.add_pod("web")
    here.schedule(active=False)
    await here.until(lambda: here.shutdown().get("remainingPods") == 1)
    await here.rest(60)
    assert (runs(here), here.evicted(), here.way.lent()) == (True, ["web"], [DESK])


@story_of_a_lab
async def test_drain_ends_when_the_pod_has_completed(here: Lab) -> None:
    await until_drain_waits(here)
    assert here.condition("Ready")["reason"] == "NodeDraining"
    assert here.status()["message"].endswith(
        f"because of the label {CAPI_DRAIN_LABEL}: wait-completed: default/encode"
    )
    store = here.child.world.store
    store.put("pods", POD, {**store.get("pods", POD), "status": {"phase": "Succeeded"}})
    await here.rest(20)
    assert (here.way.lent(), here.evicted()) == ([], ["web"])


@pytest.mark.quick(0)
@pytest.mark.parametrize("asleep", [False, True])
@story_of_a_lab
async def test_time_out_deletes_the_pod(here: Lab, asleep: bool) -> None:
    await until_drain_waits(here)
    if asleep:
        here.node_is_silent()
    await here.rest(30)
    assert runs(here)
    await here.rest(40)
    deleted = [it.asked.name for it in here.child.writes if it.asked.verb == "delete"]
    assert (runs(here), POD[1] in deleted) == (False, True)
    await here.until(lambda: not here.way.lent())


@pytest.mark.quick(0)
@pytest.mark.parametrize("by", ["reclaim", "kill switch"])
@story_of_a_lab
async def test_hold_waits_longer_but_not_for_an_emergency(here: Lab, by: str) -> None:
    await until_drain_waits(here, onDrainTimeout="Hold")
    await here.rest(120)
    assert (runs(here), here.condition("Ready")["reason"]) == (True, "NodeDrainTimedOut")
    if by == "reclaim":
        here.annotate_node(**{RECLAIM_REQUESTED: "true"})
    else:
        here.edit(killSwitch=True)
    await here.rest(20)
    assert (runs(here), here.way.lent()) == (False, [])
