"""When the agent ends, and when it stays."""

from pathlib import Path

import attrs

from fivespot.core.agent.actions import Exit
from fivespot.core.agent.events import Tick
from tests.agent.stepped import SteppedAgent
from tests.core.agent.owner.states import CLOSED

UNLABELLED = attrs.evolve(CLOSED, has_agent_label=False)
REMOVED = [Exit(is_removed=True)]


def exits_after(agent: SteppedAgent, *waits: float) -> list[Exit]:
    """Let only the clock go on."""
    for seconds in waits:
        agent.clock.advance(seconds)
        agent.send(Tick())
    return agent.exits


def test_hung_agent_ends_after_its_request(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path)
    assert exits_after(agent, 15, 14) == []
    agent.submit("process-match: java")
    assert exits_after(agent, 60) == []
    agent.reads(CLOSED)
    agent.reads(CLOSED)
    assert agent.exits == [Exit(is_removed=False)]


def test_suspend_or_stop_of_the_process_is_no_hang(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path)
    agent.clock.advance(3600, asleep=True)
    assert exits_after(agent, 0, 9) == []
    for _ in range(2):
        assert exits_after(agent, 3600, 1) == []
        agent.check()


def test_lost_label_removes_only_an_agent_with_the_flag(tmp_path: Path) -> None:
    for while_labelled, exits in ((False, []), (True, REMOVED)):
        agent = SteppedAgent(tmp_path, while_labelled=while_labelled, while_exists=str(tmp_path))
        agent.watch(20, every=5)
        assert agent.exits == [], "the Node has not been read"
        agent.reads(UNLABELLED)
        agent.check()
        assert agent.exits == exits


def test_agent_outlasts_its_node_while_kubernetes_runs(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, while_labelled=True)
    agent.start_program(7, b"kubelet")
    for node in (None, UNLABELLED, CLOSED, None):
        agent.reads(node)
        agent.watch(10, every=5)
    assert (agent.exits, agent.log.getvalue().count("the agent stays until")) == ([], 2)
    agent.end_program(7)
    agent.watch(10, every=5)
    assert agent.exits == REMOVED


def test_file_that_is_replaced_in_time_removes_no_agent(tmp_path: Path) -> None:
    file = tmp_path / "kubelet.conf"
    agent = SteppedAgent(tmp_path, while_exists=str(file))
    agent.reads(None)
    agent.watch(9)
    file.touch()
    agent.watch(20, every=5)
    file.unlink()
    agent.watch(9)
    assert agent.exits == []
    agent.watch(3)
    assert agent.exits == REMOVED


def test_file_that_cannot_be_checked_removes_no_agent(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, while_exists=f"/{'too long' * 99}")
    agent.watch(20, every=5)
    assert agent.exits == []
