"""A removal names the pods that it leaves to the host's reset, and a slow cluster is not called silent."""

import pytest

from fivespot.core.names import CAPI_DRAIN_LABEL, RECLAIM_REQUESTED
from tests.crashes.stories import going
from tests.faults.memory_desk import news
from tests.faults.ways_out import WAYS_OUT, each_way_out, lend
from tests.support.faultyapi.faults import Answer, Cut, Delay, Silence
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import DESK
from tests.support.site.site import CAPI, MACHINES

pytestmark = pytest.mark.one_way("no reset follows the loan of a plain Node")


def named(here: Lab, machine: str = DESK) -> list[str]:
    """Return the pods in each Warning, and in each repetition of one."""
    events = (
        it for it in news(here, "events") if (it["type"], it["reason"]) == ("Warning", "PodsLeftToReset")
    )
    return [it["note"].partition(": ")[2] for it in events if it["regarding"]["name"] == machine]


async def named_after(here: Lab, way_out: str) -> list[str]:
    WAYS_OUT[way_out](here)
    await here.rest(60)
    assert here.way.is_taken_back()
    return named(here)


@pytest.mark.quick(2)
@each_way_out
@pytest.mark.parametrize("mishap", ["", "lost response", "no confirmation"])
@story_of_a_lab
async def test_normal_removal_has_no_warning(here: Lab, way_out: str, mishap: str) -> None:
    await lend(here, is_confirmed=mishap != "no confirmation")
    here.pod("cni-0", owner="DaemonSet")
    if mishap == "lost response":
        here.child.faults.add(Cut(after=True), verb="delete", resource="pods")
    assert await named_after(here, way_out) == []


@pytest.mark.quick(2)
@each_way_out
@pytest.mark.parametrize("fault", [None, Answer(500), Cut(after=True)], ids=["", "refused", "lost response"])
@story_of_a_lab
async def test_only_the_undeleted_pod_is_named_once(here: Lab, way_out: str, fault) -> None:
    await lend(here)
    here.pod("web-1")
    here.child.faults.add(Answer(500), verb="delete", name="web-1", times=None)
    if fault:
        here.management.faults.add(fault, verb="delete", resource="machines")
    assert await named_after(here, way_out) == ["default/web-1"]


@pytest.mark.quick(1)
@pytest.mark.parametrize("way_out", ["reclaim", "kill switch", "deleted Cluster"])
@story_of_a_lab
async def test_pod_in_its_grace_period_is_named(here: Lab, way_out: str) -> None:
    await lend(here)
    here.budget("web", 1)
    here.schedule(active=False)
    await here.until(here.evicted)
    assert await named_after(here, way_out) == ["default/web-0"]


@story_of_a_lab
async def test_late_deletion_is_named_without_a_status(here: Lab) -> None:
    await lend(here)
    here.management.faults.add(Answer(500), subresource="status", times=None)
    for delay in (2, 5):
        here.pod(f"slow-{delay}")
        here.child.faults.add(Delay(delay), verb="delete", name=f"slow-{delay}", times=None)
    assert await named_after(here, "kill switch") == ["default/slow-5"]


@pytest.mark.quick(1)
@each_way_out
@story_of_a_lab
async def test_pod_of_a_silent_node_is_named(here: Lab, way_out: str) -> None:
    await lend(here)
    here.node_is_silent()
    await here.rest(1)
    assert await named_after(here, way_out) == ["default/web-0"]


@story_of_a_lab
async def test_pod_that_only_a_finalizer_keeps_is_not_named(here: Lab) -> None:
    await lend(here)
    here.pod("job-0")
    store, key = here.child.world.store, ("default", "job-0")
    pod = store.get("pods", key) or {}
    ended = {"deletionTimestamp": here.child.world.now(), "deletionGracePeriodSeconds": 0}
    kept = pod["metadata"] | ended | {"finalizers": ["batch.kubernetes.io/job-tracking"]}
    store.put("pods", key, pod | {"metadata": kept})
    # On a Node that answers, no pod without a grace period is named.
    here.node_is_silent()
    await here.rest(1)
    assert await named_after(here, "kill switch") == ["default/web-0"]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_each_drain_names_the_pod_that_it_skips(here: Lab) -> None:
    await lend(here, is_confirmed=True)
    here.budget("web", 1)
    for night in (1, 2):
        here.add_pod(f"skips-{night}", labels={CAPI_DRAIN_LABEL: "skip"})
        here.schedule(active=False)
        await here.until_phase("Inactive")
        here.schedule(active=True)
        await here.until_phase("Active")
        await here.rest(1000)
        assert (len(named(here)), f"skips-{night}" in named(here)[-1]) == (night, True)
    assert "web-0" not in str(named(here))


@story_of_a_lab
async def test_hung_cordon_blames_no_pod(here: Lab) -> None:
    await lend(here)
    here.child.faults.add(Silence(), verb="patch", resource="nodes", times=None)
    assert await named_after(here, "kill switch") == []


@pytest.mark.parametrize("code", [409, 500])
@story_of_a_lab
async def test_machine_that_stays_gets_no_warning(here: Lab, code: int) -> None:
    await lend(here)
    here.child.faults.add(Answer(500), verb="delete", times=None)
    here.management.faults.add(Answer(code), verb="delete", times=None)
    here.edit(killSwitch=True)
    await here.rest(10)
    assert (going(here.get(CAPI)), named(here)) == (False, [])


async def floor_leaves(here: Lab, way_out: str, fault) -> dict[str, float]:
    """Take thirty hosts with twenty pods each back. Return the seconds until each deletion, by name."""
    await here.start_controller()
    desks = [f"desk-{number}" for number in range(30)]
    for desk in desks:
        here.add_machine(desk, reclaim={})
    await here.until(lambda: all(here.status(desk).get("phase") == "Active" for desk in desks))
    for desk in desks:
        for number in range(20):
            here.add_pod(f"{desk}.{number}", desk)
    await here.rest(5)
    here.child.faults.add(fault, verb="delete", resource="pods", times=None)
    begun, seconds = here.clock.monotonic(), {}
    for desk in desks:
        if way_out == "reclaim":
            here.change_node(desk, annotations={RECLAIM_REQUESTED: "true"})
        else:
            here.edit(desk, killSwitch=True)
    pods = {name for (_, name), _ in here.child.world.store.items("pods")}
    for _ in range(150):
        await here.rest(0.1)
        gone = pods - {name for (_, name), it in here.child.world.store.items("pods") if not going(it)}
        seconds = (
            dict.fromkeys([*gone, *filter(here.way.is_taken_back, desks)], here.clock.monotonic() - begun)
            | seconds
        )
    return seconds


@pytest.mark.quick(0)
@pytest.mark.ci(2)
@pytest.mark.parametrize(("way_out", "delay"), [("kill switch", 0.2), ("reclaim", 0.5), ("reclaim", 2.5)])
@story_of_a_lab
async def test_slow_floor_leaves_in_time_and_hides_no_pod(
    here: Lab, way_out: str, delay: float, caplog
) -> None:
    seconds = await floor_leaves(here, way_out, Delay(delay))
    desks = [f"desk-{number}" for number in range(30)]
    # A request that is sent shortly before the end of the wait still gets its 3 s (ADR/0079). The order of
    # simultaneous responses decides whether a host has such a request.
    assert sum(seconds[desk] > 7.3 for desk in desks) <= 3
    for desk in desks:
        kubelet_time = seconds[desk] - max(seconds.get(f"{desk}.{number}", 99) for number in range(20))
        assert 3.5 <= seconds[desk] <= 10.3
        assert len(named(here, desk)) == (kubelet_time < 3.15) or kubelet_time == pytest.approx(3.15, abs=0.2)
    said = caplog.text + str([*news(here, MACHINES)])
    assert [it for it in ("has not answered", "cannot be reached", "Unreachable") if it in said] == []


@pytest.mark.quick(0)
@story_of_a_lab
async def test_hung_cluster_costs_a_floor_three_seconds(here: Lab, caplog) -> None:
    seconds = await floor_leaves(here, "kill switch", Silence())
    for desk in (f"desk-{number}" for number in range(30)):
        assert seconds[desk] == pytest.approx(3, abs=0.3)
        assert [it.endswith(" and 15 more") for it in named(here, desk)] == [True]
    assert "has not answered for 3 s" in caplog.text
