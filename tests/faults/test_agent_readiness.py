"""AgentReady and `requireAgent` with the whole controller.

The test writes the heartbeats, by a clock that is wrong and runs backwards.
"""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.cli.shared.health.rules.fleet_health import problems
from fivespot.core.agent.config.node_list import config_in_annotation
from fivespot.core.agent.node import is_labelled
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import AGENT_CONFIG_ANNOTATION, AGENT_TAINT, WANTED_UNTIL_ANNOTATION
from tests.support.faultyapi.faults import Answer, CutStream, Hold, MuteStream, Rule
from tests.support.heartbeats import AWAY, heartbeat
from tests.support.site.lab import Lab, lab
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")

WATCHING = ("True", "AgentWatching", [])
STARTING = ("Unknown", "AgentStarting", [AGENT_TAINT])
SILENT = ("False", "AgentSilent", [AGENT_TAINT])


def run(
    story: Callable[[Lab], Awaitable[None]], metrics: Metrics | None = None, *, lent: bool = True
) -> None:
    async def whole(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            here.controller = MachineController(
                here.gateway, clock, allow_local_child=True, metrics=metrics, resync=None
            )
            here.add_agent_namespace()
            await here.start_controller()
            here.add_machine(killIfCommands=["java"])
            if lent:
                await here.until_lent("java", "owner-first")
            await story(here)
            await here.end()

    run_virtually(whole)


async def beat(
    here: Lab, then: float, program: str = "java", *, owner_first: bool = False, logind: bool | None = None
) -> None:
    at = datetime(1999, 1, 1, tzinfo=UTC) - timedelta(seconds=here.clock.monotonic())
    words = () if logind is None else ("logind" if logind else "no-logind",)
    if logind is not None and WANTED_UNTIL_ANNOTATION in here.node()["metadata"]["annotations"]:
        words += AWAY  # on a plain Node, onUnlock implies awayFor
    here.change_node(annotations=heartbeat(program, at, *words, *["owner-first"] * owner_first))
    await here.rest(then)


def state(here: Lab) -> tuple[str, str, list[str]]:
    found = here.condition("AgentReady")
    assert (here.condition("AsWanted")["status"] == "True") == (found["status"] == "True")
    return (
        found["status"],
        found["reason"],
        [taint["key"] for taint in here.node()["spec"].get("taints") or () if taint["key"] == AGENT_TAINT],
    )


def warned(here: Lab) -> list[str]:
    events = [change.new for change in here.changes if change.resource.startswith("events") and change.new]
    return [event["reason"] for event in events if event["type"] == "Warning"]


@pytest.mark.quick(0)
def test_list_on_the_node_is_restored_and_follows_the_spec() -> None:
    async def story(here: Lab) -> None:
        def listed() -> tuple[str, ...]:
            return config_in_annotation(
                here.node()["metadata"].get("annotations", {}).get(AGENT_CONFIG_ANNOTATION, "")
            ).wanted_pattern_texts

        await here.rest(1)
        assert listed() == ("java",)
        here.change_node(annotations={AGENT_CONFIG_ANNOTATION: 'match_commands = ["other"]'})
        await here.rest(1)
        assert listed() == ("java",)
        here.edit(killIfCommands=["steam"])
        await here.rest(1)
        assert listed() == ("steam",)
        here.edit(killIfCommands=[], reclaim={"requireAgent": False})
        await here.rest(1)
        assert AGENT_CONFIG_ANNOTATION not in here.node()["metadata"].get("annotations", {})

    run(story)


def test_owner_first_is_reported_until_it_is_in_force() -> None:
    async def story(here: Lab) -> None:
        here.edit(reclaim={"ownerFirst": True})
        for in_force in (False, True):
            await beat(here, 10, owner_first=in_force)
            reported = "ownerFirst is not in force" in here.condition("AgentReady")["message"]
            assert bool(here.condition("OwnerFirst")) is reported
            assert (state(here), reported) == (WATCHING, not in_force)
            codes = [it.code for it in problems([read_machine(here.machine())], {}, here.clock.now())]
            assert ("OwnerNotFirst" in codes) is reported

    run(story)


def test_failed_default_is_reported_and_host_stays_lent() -> None:
    async def story(here: Lab) -> None:
        for words in ((), ("no-owner-first",), ("owner-first",)):
            here.change_node(annotations=heartbeat("java", here.clock.now(), *words))
            await here.rest(10)
            assert (state(here), bool(here.condition("OwnerFirst"))) == (WATCHING, "no-owner-first" in words)

    run(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("program", ["java", ""])
def test_on_unlock_needs_a_new_agent_and_logind(program: str) -> None:
    async def story(here: Lab) -> None:
        reclaim = {"onUnlock": True, "requireAgent": True, "ownerFirst": True}
        here.edit(killIfCommands=[program] if program else [], reclaim=reclaim)
        await beat(here, 130, program)
        assert state(here) == STARTING
        assert here.condition("AgentProjected")["status"] == "True"
        assert is_labelled(here.node()["metadata"]["labels"])
        await beat(here, 130, program)
        assert state(here) == ("False", "AgentOutdated", [AGENT_TAINT])
        assert "too old for spec.reclaim.onUnlock" in here.condition("AgentReady")["message"]
        await beat(here, 10, program, logind=False)
        assert state(here) == ("False", "AgentWithoutLogind", [AGENT_TAINT])
        await beat(here, 10, program, logind=True, owner_first=True)
        assert (state(here), bool(here.condition("OwnerFirst"))) == (WATCHING, False)
        assert warned(here) == ["AgentOutdated", "AgentWithoutLogind"]
        here.edit(reclaim={"onUnlock": False, "requireAgent": False, "ownerFirst": False})
        await here.rest(10)
        assert is_labelled(here.node()["metadata"].get("labels") or {}) is bool(program)

    run(story)


@pytest.mark.quick(0)
def test_each_problem_shows_within_five_minutes() -> None:
    metrics = Metrics()

    async def story(here: Lab) -> None:
        def reported() -> list[str]:
            found = [
                it.code
                for it in problems([read_machine(here.machine())], {}, here.clock.now())
                if it.code.startswith("Agent")
            ]
            assert metrics.registry.get_sample_value("fivespot_machines_agent_not_ready") == len(found)
            return found

        await here.rest(200)
        assert (state(here)[:2], reported()) == (STARTING[:2], [])
        await here.rest(90)
        assert (state(here)[:2], reported()) == (("Unknown", "AgentNotSeen"), ["AgentNotSeen"])
        await beat(here, 130)
        assert (state(here), reported()) == (WATCHING, [])
        await here.rest(160)
        assert (state(here), reported()) == (SILENT, ["AgentSilent"])
        await beat(here, 10)
        here.edit(killIfCommands=["steam"])
        await beat(here, 130)
        assert (state(here), reported()) == (STARTING, [])
        await beat(here, 130)
        assert (state(here), reported()) == (("False", "AgentOutdated", [AGENT_TAINT]), ["AgentOutdated"])
        await beat(here, 10, "steam")
        assert (state(here), reported()) == (WATCHING, [])
        here.schedule(active=False)
        await here.until_phase("Inactive")
        assert not here.condition("AgentReady")
        assert warned(here) == ["AgentNotSeen", "AgentSilent", "AgentOutdated"]

    run(story, metrics, lent=False)


@pytest.mark.quick(0)
def test_heartbeats_and_restarts_cause_no_write() -> None:
    async def story(here: Lab) -> None:
        def writes() -> int:
            return len(here.management.writes) + len(here.child.writes)

        async def restart() -> None:
            await here.kill_controller()
            await here.start_controller()
            await here.rest(100)

        await beat(here, 30)
        before = writes()
        await restart()
        for _ in range(3):
            await beat(here, 130)
        assert (state(here), writes()) == (WATCHING, before)
        await here.rest(100)
        before = writes()
        await restart()
        assert (state(here), writes()) == (SILENT, before)

    run(story)


@pytest.mark.slow
def test_outage_of_the_child_cluster_blames_no_agent() -> None:
    async def story(here: Lab) -> None:
        await beat(here, 30)
        outage = here.child.faults.add(Answer(503), times=None)
        here.child.faults.on_streams(CutStream(), resource="nodes")
        await here.rest(290)
        assert state(here) == ("Unknown", "ChildClusterUnreachable", [])
        outage.remove()
        await here.rest(60)
        await beat(here, 10)
        assert state(here) == WATCHING
        assert "AgentSilent" not in warned(here)

    run(story)


def count_probes(here: Lab) -> Rule:
    return here.child.faults.add(times=None, verb="get", resource="nodes")


async def hang(here: Lab, seconds: float) -> None:
    """The child cluster accepts connections, but sends nothing."""
    over = asyncio.Event()
    rule = here.child.faults.add(Hold(over), times=None)
    here.child.faults.on_streams(MuteStream(over))
    await here.rest(seconds)
    rule.remove()
    over.set()


@pytest.mark.quick(1)
@pytest.mark.parametrize(("after", "seconds"), [(85, 105), (115, 60), (175, 30), (30, 600)])
def test_hang_gives_the_agent_a_whole_new_period(after: int, seconds: int) -> None:
    async def story(here: Lab) -> None:
        await beat(here, after)
        await hang(here, seconds)
        await here.rest(175)
        assert "AgentSilent" not in warned(here)
        await here.rest(30)
        assert state(here) == SILENT

    run(story)


@pytest.mark.quick(0)
def test_stalled_watch_blames_no_agent() -> None:
    async def story(here: Lab) -> None:
        await beat(here, 1)
        over = asyncio.Event()
        here.child.faults.add(MuteStream(over), times=None, verb="watch", resource="nodes")
        here.child.faults.on_streams(MuteStream(over), resource="nodes")
        for _ in range(3):
            await beat(here, 120)
        assert state(here) == WATCHING
        assert "AgentSilent" not in warned(here)

    run(story)


def test_cluster_is_probed_only_until_the_verdict() -> None:
    async def story(here: Lab) -> None:
        probes = count_probes(here)
        for _ in range(3):
            await beat(here, 140)
        assert probes.hits == 0
        await here.rest(51)
        assert state(here) == SILENT
        sent = probes.hits
        await here.rest(600)
        assert (state(here), probes.hits) == (SILENT, sent)

    run(story)


@pytest.mark.quick(0)
def test_refused_probe_hides_no_silent_agent() -> None:
    async def story(here: Lab) -> None:
        here.child.faults.add(Answer(403, "Forbidden"), times=None, verb="get", resource="nodes")
        await beat(here, 191)
        assert state(here) == SILENT

    run(story)


@pytest.mark.quick(0)
def test_machines_of_a_cluster_share_the_probes() -> None:
    async def story(here: Lab) -> None:
        names = [f"other-{number}" for number in range(10)]
        for name in names:
            here.add_machine(name, killIfCommands=["java"])
            await here.until_lent("java", "owner-first", name=name)
        probes = count_probes(here)
        for name in names:
            here.change_node(name, annotations=heartbeat("java", here.clock.now() + timedelta(days=1)))
        await here.rest(191)
        assert {here.condition("AgentReady", name)["reason"] for name in names} == {"AgentSilent"}
        assert 0 < probes.hits < 2 * len(names)

    run(story)


@pytest.mark.parametrize("program", ["", "java"])
def test_agent_that_watches_nothing_keeps_new_pods_away(program: str) -> None:
    async def story(here: Lab) -> None:
        here.edit(
            killIfCommands=[program] if program else [], reclaim={"onUnlock": True, "requireAgent": False}
        )
        await beat(here, 10, "the-list-before")
        assert state(here)[2] == []
        for logind in (None, False):
            await beat(here, 10, program, logind=logind)
            assert state(here)[2] == ([] if program else [AGENT_TAINT])
            assert ("keeps new pods away" in here.condition("AgentReady")["message"]) is (not program)
            assert here.phase() == "Active"
        await beat(here, 10, program, logind=True)
        assert state(here) == WATCHING

    run(story)
