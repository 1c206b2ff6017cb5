"""The controller sets DisruptionTarget before it deletes a pod, and emits an Event. It waits only briefly."""

import pytest

from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.names import LENT_LABEL_AND_TAINT, RECLAIM_REQUESTED
from tests.crashes.stories import ask_for_the_host, up
from tests.support.faultyapi.faults import Answer, Delay
from tests.support.site.lab import Lab, lab, story_of_a_lab
from tests.support.site.site import DESK
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")

PODS = 40
FLOOR = [f"desk-{number}" for number in range(30)]
PODS_OF_A_HOST = 12
JOB_FINALIZER = "batch.kubernetes.io/job-tracking"
MARKS_IN_FLIGHT = 32


async def _busy_desk(here: Lab) -> None:
    await here.start_controller()
    await up(here, reclaim={})
    for number in range(PODS):
        here.pod(f"web-{number}", owner="ReplicaSet")


async def _busy_floor(here: Lab) -> None:
    await here.start_controller()
    for host in FLOOR:
        here.add_machine(host, reclaim={})
    for host in FLOOR:
        await here.until_phase("Active", name=host)
        for number in range(PODS_OF_A_HOST):
            here.add_pod(f"web-{host}-{number}", host, "sums", "Job", finalizers=[JOB_FINALIZER])


def _reclaim(here: Lab, host: str) -> None:
    here.annotate_node(host, **{RECLAIM_REQUESTED: "true"})


def _kill(here: Lab, host: str) -> None:
    here.edit(host, killSwitch=True)


def _first_arrivals(here: Lab, verb: str) -> dict[str, float]:
    return {each.asked.name: each.instant.timestamp() for each in reversed(_requests(here, verb))}


def _requests(here: Lab, verb: str, resource: str = "pods") -> list:
    return [each for each in here.child.writes if (each.asked.verb, each.asked.resource) == (verb, resource)]


def _is_mark(asked) -> bool:
    return asked.subresource == "status" and asked.name.startswith("web-")


@pytest.mark.quick(0)
def test_pods_are_marked_and_their_owner_gets_one_event() -> None:
    async def story(clock: VirtualClock) -> None:
        metrics = Metrics()
        async with lab(clock, metrics=metrics) as here:
            await _busy_desk(here)
            ask_for_the_host(here)
            await here.until_phase("Disabled")
            await here.rest()
            assert (
                len([each for each in _requests(here, "patch") if _is_mark(each.asked) and each.done]) == PODS
            )
            ((_, event),) = here.child.world.store.items("events.events.k8s.io")
            assert (event["regarding"]["kind"], event["regarding"]["uid"]) == ("ReplicaSet", "u")
            assert event["note"].endswith("because its owner has reclaimed it")
            counted = metrics.registry.get_sample_value("fivespot_pods_ended_total", {"cause": "reclaim"})
            assert counted == PODS
            await here.end()

    run_virtually(story)


@pytest.mark.one_way("on a plain Node, each pod stays until its kubelet confirms the end")
@pytest.mark.parametrize(("finalizers", "marks"), [([JOB_FINALIZER], 12), ([], 8)])
@story_of_a_lab(breaks="marked pods")
async def test_only_a_pod_that_stays_gets_a_late_mark(here: Lab, finalizers: list[str], marks: int) -> None:
    await here.start_controller()
    await up(here, reclaim={})
    for number in range(12):
        here.add_pod(f"web-{number}", finalizers=finalizers)
    slow = here.child.faults.add(Delay(0.3), verb="patch", resource="pods", when=_is_mark, times=None)
    ask_for_the_host(here)
    await here.rest(3)
    assert slow.hits == marks


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("fault", "breaks"),
    [(Delay(3600), "marked pods"), (Answer(403), ""), (Answer(500), "")],
    ids=["hangs", "forbidden", "fails"],
)
def test_marks_and_events_delay_no_deletion(fault, breaks: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock, breaks=breaks) as here:
            await _busy_desk(here)
            here.child.faults.add(fault, verb="patch", resource="pods", when=_is_mark, times=None)
            here.child.faults.add(fault, resource="events", times=None)
            ask_for_the_host(here)
            await here.rest(0.25)
            assert len({each.asked.name for each in _requests(here, "delete") if each.done}) == PODS
            await here.rest(4)
            assert here.way.is_taken_back()
            await here.until_phase("Disabled")
            assert len(_requests(here, "create", "events")) <= 1
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("write_seconds", "take_back", "seconds_between_hosts"),
    [(0.1, _reclaim, 0), (0.3, _kill, 0.001), (0.3, _reclaim, 0.1)],
)
def test_marks_of_a_floor_keep_pace_with_deletions(write_seconds, take_back, seconds_between_hosts) -> None:
    # Timers of the same instant fire in any order, so without a pause a host may be marked out of turn.
    # A late mark lets the deletion go first (ADR/0055). Only a slower deletion is still in flight by then.
    breaks = "marked pods" if write_seconds < 0.25 else ""

    async def story(clock: VirtualClock) -> None:
        async with lab(clock, breaks=breaks) as here:
            await _busy_floor(here)
            for verb in ("patch", "delete"):
                here.child.faults.add(Delay(write_seconds), verb=verb, resource="pods", times=None)
            for host in FLOOR:
                take_back(here, host)
                await here.rest(seconds_between_hosts)
            await here.rest(30)
            marked = _first_arrivals(here, "patch")
            deleted = _first_arrivals(here, "delete")
            assert len(marked) == len(deleted) == len(FLOOR) * PODS_OF_A_HOST
            assert max(marked[pod] - deleted[pod] for pod in deleted) < 1
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@story_of_a_lab(breaks="marked pods")
async def test_hanging_marks_are_limited_and_delay_no_deletion(here: Lab) -> None:
    await _busy_floor(here)
    hanging = here.child.faults.add(Delay(3600), verb="patch", resource="pods", times=None)
    for count, host in enumerate(FLOOR, 1):
        _reclaim(here, host)
        await here.rest(0.2)
        assert len(_first_arrivals(here, "delete")) == count * PODS_OF_A_HOST
    await here.rest(5)
    assert all(map(here.way.is_taken_back, FLOOR))
    assert hanging.hits == MARKS_IN_FLIGHT


def test_events_wait_for_slow_deletions() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={})
            here.add_pod("quick")
            here.add_pod("slow")
            here.child.faults.add(Delay(0.8), verb="delete", name="slow")
            ask_for_the_host(here)
            await here.rest(0.7)
            assert _requests(here, "create", "events") == []
            await here.rest(0.5)
            assert len(_requests(here, "create", "events")) == 2
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
def test_hanging_label_delays_no_deletion() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await _busy_desk(here)
            here.child.faults.add(Delay(20), verb="patch", resource="nodes")
            node = here.node()
            labels = {
                key: value for key, value in node["metadata"]["labels"].items() if key != LENT_LABEL_AND_TAINT
            }
            here.child.world.store.put(
                "nodes", ("", DESK), node | {"metadata": node["metadata"] | {"labels": labels}}
            )
            await here.rest(0.5)
            ask_for_the_host(here)
            await here.rest(0.25)
            assert len({each.asked.name for each in _requests(here, "delete") if each.done}) == PODS
            await here.until_phase("Disabled")
            await here.end()

    run_virtually(story)
