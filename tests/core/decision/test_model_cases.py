"""Single ways through the model that no walk may miss, and where the source may build deletions."""

import ast
from pathlib import Path

import pytest

from fivespot.core.decision import actions
from tests.model import moves, neighbours
from tests.model.moves import ACTIVE, INACTIVE
from tests.model.scenarios import UP, after, goes_on, happens
from tests.model.worlds import STARTS


@pytest.mark.parametrize("start", ["killed", "held"])
@pytest.mark.parametrize("machine", [neighbours.users_machine_runs, neighbours.users_machine_joins])
def test_work_on_the_node_of_a_users_machine_goes_on(start, machine):
    """The cache remembers the deletion of our Machine, and never has the user's."""
    life = after(*STARTS[start]).life
    assert machine(life)
    node, pods = life.fake.node, life.fake.pods
    life.stop_work()
    life.step()
    assert (life.fake.node, life.fake.pods) == (node, pods)


@pytest.mark.parametrize("machine", [neighbours.users_machine_runs, neighbours.users_machine_joins])
def test_users_node_is_left_alone_while_machines_are_unreadable(machine):
    """Our Machine has gone unnoticed, so status still records it."""
    life = after(*UP, happens(moves.toggle_kill)).life
    while moves.removal_step(life):
        pass
    assert machine(life)
    life.unreadable = frozenset({actions.Part.MACHINE})
    life.stop_work()


def test_users_joining_node_is_left_alone_after_ours_has_gone():
    """Machines have been unreadable since before our Node was deleted."""
    unreadable = moves.UNREADABLE[actions.Part.MACHINE]
    life = after(*UP, happens(moves.toggle_kill, unreadable, *[moves.removal_step] * 4)).life
    assert unreadable(life)
    assert neighbours.users_machine_joins(life)
    life.unreadable = frozenset({actions.Part.MACHINE})
    life.step()


def test_machines_of_one_host_take_turns():
    told = after(*STARTS["one has the host"], goes_on)
    first, second = told.life.fake, told.life.other.fake
    assert (first.machine.status.phase, second.capi) == ("Active", None)
    happens(INACTIVE)(told)
    goes_on(told)
    assert (first.capi, second.machine.status.phase) == (None, "Active")


def test_machine_is_created_when_the_other_has_joined():
    told = after(*STARTS["second joins"], happens(ACTIVE))
    assert told.life.fake.bootstrap is None
    while neighbours.second_goes_on(told.life):
        pass
    told.settle()
    assert told.life.fake.capi is not None


def test_machine_is_created_when_its_spec_is_corrected():
    told = after(happens(moves.toggle_typo, ACTIVE))
    assert (told.life.fake.bootstrap, told.life.view.status.spec_check.reason) == (None, "UnknownFields")
    happens(moves.toggle_typo)(told)
    assert told.life.fake.capi is not None


def _builds_a_deletion(path: Path) -> bool:
    """Return whether a module calls `Delete` or `DeleteNode`. A `case` with these names is no call."""
    text = path.read_text()
    calls = (
        (node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Call)) if "Delete" in text else ()
    )
    return any(ast.unparse(call.func).rpartition(".")[2] in ("Delete", "DeleteNode") for call in calls)


def test_only_the_cluster_api_rules_delete_objects_and_nodes():
    root = Path(__file__).parents[3]
    sources = [
        path for top in ("core", "adapters", "cli", "agent", "src") for path in (root / top).rglob("*.py")
    ]
    builders = [path.relative_to(root) for path in sources if _builds_a_deletion(path)]
    assert builders
    assert [path for path in builders if not path.is_relative_to("core/decision/cluster_api")] == []
