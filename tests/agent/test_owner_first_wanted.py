"""The machine's `ownerFirst` switches the service `owner-first`: through the Node, the agent and a file."""

from pathlib import Path

import attrs
import pytest

from fivespot.core.agent.events import CallFailed, CallFailure
from fivespot.core.agent.node import HostIdentity, NodeState
from fivespot.core.agent.resources.own_pods import WANTED_NAME
from fivespot.core.api.codec import decode
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.node.agent_setup import agent_file
from tests.agent.stepped import LENT, SteppedAgent
from tests.core.agent.owner.states import CLOSED
from tests.support import builders


def of_machine(node: NodeState = CLOSED, **reclaim: bool) -> NodeState:
    """Return the Node with the list that the controller writes for a machine with these fields."""
    spec = {"schedule": builders.reference(), "node": {"name": "desk-7"}, "killIfCommands": ["java"]}
    text = agent_file(decode(spec | {"reclaim": reclaim}, ScheduledMachineSpec), comments=False)
    return attrs.evolve(node, config_text=text)


def is_wanted_after(agent: SteppedAgent, node: NodeState | None) -> bool:
    agent.reads(node)
    agent.check()
    return (agent.folder / WANTED_NAME).exists()


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """The folder of a host with the service."""
    (tmp_path / "owner-first").mkdir()
    return tmp_path


@pytest.mark.parametrize("listed", [None, 'match_commands = ["steam"]'], ids=["follows", "own list"])
def test_service_is_wanted_only_by_a_machine(
    folder: Path, listed: str | None, subtests: pytest.Subtests
) -> None:
    agent = SteppedAgent(folder, listed=listed)
    for name, node in {
        "the field is false": of_machine(ownerFirst=False),
        "no Node": None,
        "a Node of the owner's own cluster": attrs.evolve(CLOSED, config_text=""),
        "a list that stayed after the consent": attrs.evolve(of_machine(), managed=False),
    }.items():
        with subtests.test(name):
            for wanting in (of_machine(), of_machine(LENT, ownerFirst=True)):
                assert is_wanted_after(agent, wanting)
                assert not is_wanted_after(agent, node)


def test_node_of_another_host_wants_nothing(folder: Path) -> None:
    agent = SteppedAgent(folder, expected_identity=HostIdentity(boot_id="other"))
    assert not is_wanted_after(agent, of_machine())


def test_service_stays_wanted_in_an_outage_and_restart(folder: Path) -> None:
    agent = SteppedAgent(folder)
    assert is_wanted_after(agent, of_machine())
    for each in (agent, SteppedAgent(folder)):
        each.check()
        each.send(CallFailed("desk-7", CallFailure.OTHER, "no route to host"))
        each.watch(600, every=20)
        assert (folder / WANTED_NAME).exists()


def test_only_an_installed_and_wanted_service_fails(folder: Path) -> None:
    unit = folder / "5spot-owner-first.service"
    agent = SteppedAgent(folder, owner_first_unit=unit)

    def words(node: NodeState, seconds: int = 20) -> list[str]:
        agent.reads(node)
        agent.check()
        agent.watch(seconds, every=10)
        return agent.state.scans.heartbeat_part.words.split()[1:]

    assert words(of_machine()) == [], "as in a pod"
    unit.touch()
    assert words(of_machine(ownerFirst=False)) == []
    assert words(of_machine(LENT), seconds=0) == [], "the service has had no time"
    assert words(of_machine(LENT)) == ["no-owner-first"]
    (folder / "owner-first/in-force").touch()
    assert words(of_machine(LENT)) == ["owner-first"]
