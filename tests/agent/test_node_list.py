"""An agent without a list of its own follows the annotation of its Node."""

import asyncio
from pathlib import Path

import attrs
import pytest
from click.testing import CliRunner

from fivespot.agent.main import cli
from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.node_list import config_in_annotation
from fivespot.core.agent.install.units import agent_unit, follows_node
from fivespot.core.names import AGENT_CONFIG_ANNOTATION, AGENT_HEARTBEAT, LENT_SINCE, RECLAIM_REASON
from fivespot.core.protocol.features import UNLOCK
from tests.adapters.node.started import fake_process
from tests.agent.asking import says, until_in_thread
from tests.agent.nodes import HOST, Scene, close, lend, run
from tests.agent.stepped import SteppedAgent
from tests.core.agent.owner.states import CLOSED
from tests.support.faultyapi.faults import Answer

JAVA, STEAM = 'match_commands = ["java"]\n', 'match_commands = ["steam"]\n'


def put(scene: Scene, text: str) -> None:
    scene.change(annotations={**scene.stored()["metadata"]["annotations"], AGENT_CONFIG_ANNOTATION: text})


def test_node_decides_only_what_a_spec_can_say() -> None:
    more = (
        'on_unlock = true\nrequest_group = "users"\nscope = "all"\npoll_interval_ms = 1\nignore_case = true'
    )
    assert config_in_annotation(JAVA + more) == AgentConfig(match_commands=("java",), triggers=(UNLOCK,))


def test_only_the_flag_of_the_command_means_following() -> None:
    unit = agent_unit()
    assert follows_node(unit.replace("--log-format text", "--log-format text --from-node"))
    assert not follows_node(f"# without --from-node\n{unit}")


def test_copy_has_the_last_usable_list(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, listed=None)
    for text, problem, programs in (
        (STEAM, "configuration ok", ("steam",)),
        (JAVA, "configuration ok", ("java",)),
        ("programs = [", f"{AGENT_CONFIG_ANNOTATION} of the Node is refused (line 1", ("java",)),
        ("", "no list yet", ()),
    ):
        agent.reads(attrs.evolve(CLOSED, config_text=text))
        restarted = SteppedAgent(tmp_path, listed=None)
        assert problem in agent.telemetry.readiness()[1]
        assert (
            agent.state.scans.config.wanted_pattern_texts
            == restarted.state.scans.config.wanted_pattern_texts
            == programs
        )
    assert not (tmp_path / "state/reclaim.toml").exists()


def test_list_works_without_a_copy(tmp_path: Path) -> None:
    (tmp_path / "state").touch()
    agent = SteppedAgent(tmp_path, listed=None)
    agent.reads(attrs.evolve(CLOSED, config_text=JAVA))
    assert agent.state.scans.config.wanted_pattern_texts == ("java",)
    assert f"warning {tmp_path}/state/reclaim.toml: " in agent.log.getvalue()


def test_list_of_another_host_is_not_taken(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, listed=None, expected_identity=HOST)
    agent.reads(attrs.evolve(CLOSED, config_text=JAVA))
    assert not agent.state.scans.config.has_program_or_trigger


def test_own_list_is_not_replaced(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, listed=STEAM)
    agent.reads(attrs.evolve(CLOSED, config_text=JAVA))
    assert agent.state.scans.config.wanted_pattern_texts == ("steam",)


def test_scan_before_a_new_list_opens_no_node(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        lend(scene)
        await scene.sync()
        scene.stepped.check()
        put(scene, JAVA)
        await scene.sync()
        assert AGENT_HEARTBEAT not in scene.annotations()
        scene.stepped.check()
        await scene.sync()
        assert scene.annotations()[AGENT_HEARTBEAT].startswith(expected_heartbeat(JAVA).digest)

    run(story, tmp_path, listed=None)


def test_check_says_where_the_list_is_from(tmp_path: Path) -> None:
    fake_process(tmp_path / "proc", 1, comm=b"init")

    async def story(scene: Scene) -> None:
        async def first_line() -> str:
            # The test of the Node fails at the host's ids, before a dry run that this server lacks.
            options = ["--node-name=desk-7", "--poll", f"--proc-root={tmp_path}/proc"]
            command = ["check", "--from-node", f"--kubeconfig={scene.kubeconfig}", *options]
            return (await asyncio.to_thread(CliRunner().invoke, cli, command)).output.partition("\n")[0]

        assert (await first_line()).startswith("FAILED  configuration  the agent has no list yet")
        put(scene, JAVA)
        assert await first_line() == "ok      configuration  the ScheduledMachine of this host looks for java"
        scene.api.faults.add(Answer(503), times=None)
        assert (await first_line()).endswith("is on its Node, which cannot be read")

    run(story, tmp_path)


@pytest.mark.parametrize("other", ["--config=a.toml", "--dry-run", "--from-cluster"])
def test_second_source_of_the_list_is_refused(other: str) -> None:
    done = CliRunner().invoke(cli, ["run", "--from-node", other])
    assert (done.exit_code, "give only one" in done.output) == (2, True)


@pytest.mark.quick(0)
def test_agent_follows_edits_and_outlasts_a_boot(tmp_path: Path) -> None:
    proc = tmp_path / "proc"
    for pid, name in ((1, b"init"), (8, b"steam")):
        fake_process(proc, pid, comm=name)

    async def story(scene: Scene) -> None:
        close(scene)
        with scene.follower("--poll", f"--proc-root={proc}") as watching:
            await says(watching, "status", "the agent has no list yet")
            put(scene, JAVA)
            await says(watching, "status", "has its list from the ScheduledMachine")
            assert set(scene.annotations()) == {AGENT_CONFIG_ANNOTATION}, "the Node is closed"

            close(scene, **{AGENT_CONFIG_ANNOTATION: JAVA, LENT_SINCE: "2026-01-01T00:00:00Z"})
            await says(watching, "status", "is not open to new work yet")
            await until_in_thread(lambda: AGENT_HEARTBEAT in scene.annotations())
            assert (scene.annotations()[AGENT_HEARTBEAT]).split()[0] == expected_heartbeat(JAVA).digest

            put(scene, STEAM)
            await says(watching, "status", "(process-match: steam) is unanswered")

        close(scene, **{AGENT_CONFIG_ANNOTATION: STEAM, LENT_SINCE: "2026-01-01T00:00:00Z"})
        outage = scene.api.faults.add(Answer(503), times=None)
        with scene.follower("--poll", f"--proc-root={proc}") as watching:
            await asyncio.to_thread(watching.expect, "steam runs")
            outage.remove()
            await until_in_thread(lambda: RECLAIM_REASON in scene.annotations())
            close(scene)
            await says(watching, "status", "the agent has no list yet")
            assert not scene.list_copy.exists()

    run(story, tmp_path)
