"""The controller's part when the owner needs the memory. The test writes the agent's heartbeats."""

import pytest

from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.status.judge import find_troubles
from fivespot.core.names import CAPI_DRAIN_LABEL, MEMORY_PRESSURE, MEMORY_TAINT
from tests.faults.memory_desk import beat, lend, news
from tests.support.site.lab import Lab, story_of_a_lab

pytestmark = pytest.mark.usefixtures("way")


def state(here: Lab) -> tuple[bool, list[str]]:
    """Return whether the Node has the taint, and what needs a person."""
    tainted = any(taint["key"] == MEMORY_TAINT for taint in here.node()["spec"].get("taints") or ())
    return tainted, [it.reason for it in find_troubles(read_machine(here.machine()).status, here.clock.now())]


@story_of_a_lab
async def test_named_borrowers_end_with_mark_and_event(here: Lab) -> None:
    await lend(here)
    store = here.child.world.store
    for name, phase in {
        "runs": "Running",
        "killed": "Failed",
        "done": "Succeeded",
        "other": "Running",
    }.items():
        here.add_pod(name, owner=name, kind="Job")
        store.put(
            "pods", ("default", name), {**store.get("pods", ("default", name)), "status": {"phase": phase}}
        )
    here.add_pod("plugin", owner="plugin", kind="DaemonSet")
    await beat(here, "runs", "killed", "done", "plugin", short=True)
    marked_pods = {pod["metadata"]["name"] for pod in news(here, "pods") if "DisruptionTarget" in str(pod)}
    told = {str(it) for it in news(here, "events") if it["reason"] == "PodsDisrupted"}
    assert (marked_pods, sorted(here.there("pods"))) == ({"runs", "killed"}, ["done", "other", "plugin"])
    assert ["memory" in event for event in told] == [True, True]
    assert (here.phase(), state(here)) == ("Active", (True, ["MemoryShort"]))
    await beat(here, short=False)
    assert state(here) == (False, [])


@pytest.mark.quick(0)
@story_of_a_lab
async def test_shortage_ends_with_its_agent_and_with_the_loan(here: Lab) -> None:
    await lend(here)
    await beat(here, short=True)
    await here.rest(200)
    assert state(here) == (False, ["AgentSilent"])
    await beat(here, short=True)
    assert state(here) == (True, ["MemoryShort"])
    here.schedule(active=False)
    await here.until_phase("Inactive")
    await here.rest(5)
    assert (here.condition("MemoryAvailable"), MEMORY_TAINT in str(here.get("nodes"))) == ({}, False)


@pytest.mark.quick(0)
@story_of_a_lab
async def test_pressure_of_the_kubelet_is_reported(here: Lab) -> None:
    await lend(here)
    taints = here.node()["spec"].get("taints") or []
    here.change_node(taints=[*taints, {"key": MEMORY_PRESSURE, "effect": "NoSchedule"}])
    await beat(here, short=False)
    assert state(here) == (False, ["MemoryShort"])


@pytest.mark.quick(0)
@story_of_a_lab
async def test_paused_machine_ends_no_named_pod(here: Lab) -> None:
    await lend(here)
    here.add_pod("runs", owner="runs", kind="Job")
    here.way.pause(paused=True)
    await here.rest(5)
    await beat(here, "runs", short=True)
    assert (here.there("pods"), state(here)[0]) == (["runs"], False)


@pytest.mark.quick(0)
@story_of_a_lab
async def test_named_pod_that_a_drain_awaits_is_ended(here: Lab) -> None:
    await lend(here)
    for name in ("named", "other"):
        here.add_pod(name, owner=name, kind="Job", labels={CAPI_DRAIN_LABEL: "wait-completed"})
    await beat(here, short=False)
    here.schedule(active=False)
    await here.until_phase("ShuttingDown")
    await beat(here, "named", short=True)
    assert here.there("pods") == ["other"]
