"""The whole controller deletes a Machine only when the kubelet has had time to end the deleted pods."""

import pytest

from tests.crashes.stories import going, has_pod, runs, up
from tests.faults.memory_desk import news
from tests.faults.ways_out import WAYS_OUT, each_way_out, lend
from tests.support.faultyapi.faults import Answer, Cut, Delay, Silence
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.site import CAPI, MACHINES

pytestmark = pytest.mark.one_way("the kubelet of a plain Node runs on after the loan")

THE_WAIT = pytest.approx(3.5, abs=0.3)


def requests(server, verb: str, resource: str) -> list:
    return [it.instant for it in server.audit if (it.asked.verb, it.asked.resource) == (verb, resource)]


async def seconds_from_pod_to_machine(here: Lab, attempt: int = 0) -> float:
    await here.until(lambda: going(here.get(CAPI)))
    await here.rest(1)
    machine = requests(here.management, "delete", "machines")[0]
    return (machine - requests(here.child, "delete", "pods")[attempt]).total_seconds()


@each_way_out
@story_of_a_lab
async def test_kubelet_gets_its_time(here: Lab, way_out: str) -> None:
    await lend(here)
    WAYS_OUT[way_out](here)
    assert await seconds_from_pod_to_machine(here) == THE_WAIT


@pytest.mark.quick(1)
@each_way_out
@story_of_a_lab
async def test_refused_deletions_do_not_prolong_the_wait(here: Lab, way_out: str) -> None:
    await lend(here)
    here.child.faults.add(Answer(500), verb="delete", resource="pods", times=None)
    WAYS_OUT[way_out](here)
    assert await seconds_from_pod_to_machine(here) == THE_WAIT


@pytest.mark.quick(1)
@each_way_out
@story_of_a_lab
async def test_late_successor_gives_the_kubelet_its_time(here: Lab, way_out: str) -> None:
    await lend(here)
    lost = here.child.faults.add(Silence(), verb="delete", resource="pods")
    WAYS_OUT[way_out](here)
    await lost.hit()
    await here.kill_controller()
    await here.rest(60)
    await here.start_controller()
    assert await seconds_from_pod_to_machine(here, attempt=-1) == THE_WAIT


@pytest.mark.quick(1)
@each_way_out
@story_of_a_lab
async def test_silent_node_gets_no_wait(here: Lab, way_out: str) -> None:
    await lend(here)
    here.node_is_silent()
    await here.rest(1)
    WAYS_OUT[way_out](here)
    assert await seconds_from_pod_to_machine(here) <= 0


@pytest.mark.parametrize(
    ("fault", "loses_response"), [(Answer(500), False), (Answer(500), True), (Silence(), False)]
)
@story_of_a_lab
async def test_kill_switch_counts_without_a_status(here: Lab, fault, loses_response: bool) -> None:
    await lend(here)
    here.management.faults.add(fault, subresource="status", times=None)
    if loses_response:
        here.child.faults.add(Cut(after=True), verb="delete", resource="pods")
    here.edit(killSwitch=True)
    assert await seconds_from_pod_to_machine(here) == THE_WAIT


@pytest.mark.quick(1)
@each_way_out
@story_of_a_lab
async def test_late_pod_gets_its_own_time(here: Lab, way_out: str) -> None:
    await lend(here)
    WAYS_OUT[way_out](here)
    await here.until(lambda: not runs(here, "web-0"))
    await here.rest(3)
    here.add_pod("late", owner="late")
    assert await seconds_from_pod_to_machine(here, attempt=-1) == THE_WAIT


@pytest.mark.quick(1)
@pytest.mark.parametrize("way_out", ["reclaim", "kill switch"])
@pytest.mark.parametrize(
    ("delays", "seconds"),
    [((2, 3.2), 6.7), ((2, 5, 8, 11), 7), ((2, 30), 5.5), ((30,), 3.5)],
    ids=["slow", "twice the wait at most", "slow, then silent", "one hangs"],
)
@story_of_a_lab
async def test_cluster_that_deletes_pods_is_in_reach(here: Lab, way_out: str, delays, seconds: float) -> None:
    await lend(here)
    for number, delay in enumerate(delays):
        here.pod(f"slow-{number}")
        here.child.faults.add(Delay(delay), verb="delete", name=f"slow-{number}", times=None)
    WAYS_OUT[way_out](here)
    assert await seconds_from_pod_to_machine(here) == pytest.approx(seconds, abs=0.3)


@story_of_a_lab
async def test_late_slow_pods_do_not_restart_the_longest_wait(here: Lab) -> None:
    await lend(here)
    here.edit(killSwitch=True)
    await here.rest(3.3)
    for delay in (2, 3.5, 30):
        here.child.faults.add(Delay(delay), verb="delete", name=f"late-{delay}", times=None)
        # Pods that share an owner, or have none, count as returning if the controller sees them one by one.
        here.add_pod(f"late-{delay}", owner=f"late-{delay}")
    assert await seconds_from_pod_to_machine(here) == pytest.approx(7, abs=0.3)


@story_of_a_lab
async def test_second_kill_switch_gets_a_new_wait(here: Lab) -> None:
    await lend(here)
    here.edit(killSwitch=True)
    await here.until(lambda: not has_pod(here, "web-0"))
    here.edit(killSwitch=False)
    await here.rest(60)
    here.pod("web-1")
    here.edit(killSwitch=True)
    assert await seconds_from_pod_to_machine(here, attempt=-1) == THE_WAIT


@pytest.mark.quick(1)
@pytest.mark.parametrize("way_out", ["reclaim", "kill switch"])
@pytest.mark.parametrize("has_new_pod", [False, True], ids=["no pod", "a pod that cannot be deleted"])
@story_of_a_lab
async def test_wait_outlasts_a_kill_switch_that_is_taken_back(
    here: Lab, way_out: str, has_new_pod: bool
) -> None:
    await lend(here)
    for is_killed in (True, False):
        here.edit(killSwitch=is_killed)
        await here.rest(1)
    if has_new_pod:
        here.pod("web-1")
        here.child.faults.add(Answer(500), verb="delete", resource="pods", times=None)
    WAYS_OUT[way_out](here)
    assert await seconds_from_pod_to_machine(here, attempt=1 if has_new_pod else 0) == THE_WAIT


@story_of_a_lab
async def test_confirmed_end_shortens_the_wait_of_a_time_out(here: Lab) -> None:
    await lend(here, is_confirmed=True)
    here.schedule(active=False)
    assert 0 < await seconds_from_pod_to_machine(here) < 3
    statuses = [str(it.get("status")) for it in news(here, MACHINES)]
    assert any("NodeDrainTimedOut" in it for it in statuses)
    assert not any("drainedAt" in it for it in statuses)


@story_of_a_lab
async def test_kill_switch_of_an_empty_node_costs_one_list(here: Lab) -> None:
    await here.start_controller()
    await up(here)
    here.pod("agent-0", owner="DaemonSet")
    here.edit(killSwitch=True)
    await here.rest(0.1)
    assert going(here.get(CAPI))
    assert len(requests(here.child, "list", "pods")) == 1
