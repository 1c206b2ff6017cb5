"""A machine that only lists a program takes pods only while its agent watches. The test plays the agent."""

import pytest

from fivespot.cli.shared.views.rules.overview import of_cluster
from fivespot.cli.shared.views.rules.timelines import machine_hours
from fivespot.core import Fleet
from fivespot.core.names import AGENT_TAINT, CAPI_PAUSED_ANNOTATION, CLOSED_TAINT
from tests.support.heartbeats import heartbeat
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.site import SCHEDULES

pytestmark = pytest.mark.usefixtures("way")


async def add(here: Lab, **reclaim: bool) -> None:
    here.add_agent_namespace()
    await here.start_controller()
    here.add_machine(killIfCommands=["java"], **({"reclaim": reclaim} if reclaim else {}))


async def say(here: Lab, program: str, *words: str) -> None:
    here.change_node(annotations=heartbeat(program, here.clock.now(), *words))
    await here.rest(5)


def barriers(here: Lab) -> set[str]:
    return {it["key"] for it in here.node()["spec"].get("taints") or ()} & {AGENT_TAINT, CLOSED_TAINT}


def forecast_hours(here: Lab) -> float:
    schedules = (each for _, each in here.management.world.store.items(SCHEDULES))
    fleet = Fleet.from_documents([here.machine(), *schedules])
    return machine_hours(of_cluster(fleet, here.clock.now()).groups)


@pytest.mark.parametrize("watched", [None, "steam"], ids=["no agent", "another list"])
@story_of_a_lab
async def test_unwatched_host_takes_no_pods(here: Lab, watched: str | None) -> None:
    await add(here)
    for _ in range(6):
        await here.rest(100)
        if watched:
            await say(here, watched)
    is_plain = "node" in here.machine()["spec"]
    assert (here.phase(), barriers(here)) == (
        ("Pending", {CLOSED_TAINT}) if is_plain else ("Active", {AGENT_TAINT})
    )
    assert here.status()["record"]["use"] == "Fault"
    assert forecast_hours(here) == 0
    await say(here, "java")
    assert (here.phase(), barriers(here), here.status()["record"]["use"]) == ("Active", set(), "Lent")
    assert forecast_hours(here) > 0


@story_of_a_lab
async def test_paused_machine_claims_no_taint(here: Lab) -> None:
    await add(here)
    await here.until_lent("java")
    await here.rest(5)
    here.edit(annotations={CAPI_PAUSED_ANNOTATION: ""})
    await here.rest(300)
    assert (here.condition("AgentReady")["reason"], barriers(here)) == ("AgentSilent", set())
    assert "takes no new pods" not in here.condition("AgentReady")["message"]


@story_of_a_lab
async def test_silent_agent_ends_no_pod(here: Lab) -> None:
    await add(here)
    await here.until_lent("java")
    here.pod("work")
    await here.rest(600)
    assert (here.phase(), barriers(here)) == ("Active", {AGENT_TAINT})
    assert "takes no new pods" in here.condition("AgentReady")["message"]
    ((_, pod),) = here.child.world.store.items("pods")
    assert "deletionTimestamp" not in pod["metadata"]


@story_of_a_lab
async def test_taint_of_the_agent_ends_with_the_loan(here: Lab) -> None:
    await add(here)
    await here.until_lent("java")
    await here.rest(300)
    assert barriers(here) == {AGENT_TAINT}
    here.schedule(active=False)
    await here.until_phase("Inactive")
    await here.rest(5)
    assert not here.node() or barriers(here) == {CLOSED_TAINT}


@pytest.mark.parametrize(("reclaim", "taints"), [({}, set()), ({"requireAgent": True}, {AGENT_TAINT})])
@story_of_a_lab
async def test_failed_sleep_lock_stops_pods_only_on_request(here: Lab, reclaim, taints) -> None:
    await add(here, keepAwake=True, **reclaim)
    await here.until_lent("java", "no-keep-awake")
    await here.rest(5)
    assert (here.condition("AgentReady")["reason"], barriers(here)) == ("AgentWithoutLogind", taints)
    assert (forecast_hours(here) > 0) == (not taints)


@story_of_a_lab
async def test_optional_agent_is_not_awaited(here: Lab) -> None:
    await add(here, requireAgent=False)
    await here.rest(600)
    assert (here.phase(), barriers(here)) == ("Active", set())
