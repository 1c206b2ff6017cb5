"""A plain Node that registers again without its label. Each step of `at` checks every law of the model."""

import attrs
import pytest

from fivespot.core import names
from fivespot.core.decision import actions as act
from fivespot.core.decision.decide import decide
from fivespot.core.decision.observation import NodeView, Observation
from fivespot.core.kubernetes.system_uuid import is_same_computer
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from tests.model import model, moves
from tests.model.life import POD, Life
from tests.model.moves import ACTIVE, UNREADABLE, Move
from tests.model.plain_node import moves as desk
from tests.model.plain_node import states
from tests.model.plain_node.stories import at, found, settled, state, working
from tests.model.scenarios import goes_on, happens

TAKES_ANY_POD = (
    "Node desk-7 is open, so any pod may run there; to close it: "
    "kubectl taint node desk-7 --overwrite 5spot.finos.org/closed:NoSchedule"
)
PLACEHOLDER = "03000200-0400-0500-0006-000700080009"
RETURNS = pytest.mark.parametrize("returns", [desk.node_returns_open, desk.node_returns_closed])


def new_node(**changes: object) -> NodeView:
    return attrs.evolve(states.registered("uid-new", closed=False, consent=False), **changes)


def is_given_back(life: Life) -> bool:
    node = life.fake.node
    return states.is_closed(node) and not node.unschedulable and not working(life)


@RETURNS
@pytest.mark.parametrize("is_seen_missing", [True, False])
@pytest.mark.parametrize(
    "start", ["closed", "scanning", "busy", "draining", "queued", "evicted", "stopping", "held", "asleep"]
)
def test_node_is_closed_and_drained_in_every_phase(start: str, returns: Move, is_seen_missing: bool) -> None:
    told = at(start, *[desk.node_is_deleted] * is_seen_missing)
    told.life.fake.pods = (attrs.evolve(POD, uid="uid-left"),)
    happens(returns)(told)
    assert not states.is_open(told.life.fake.node)
    goes_on(told)
    status = told.life.view.status
    assert is_given_back(told.life)
    assert (state(told.life, "Ready")[1], status.lent_since, status.last_node) == ("NoConsent", None, None)
    assert "any pod" not in status.message


@RETURNS
def test_drain_respects_budgets_and_names_its_cause(returns: Move) -> None:
    life = at("busy", moves.toggle_budget, returns).life
    status = life.view.status
    assert (status.phase, status.decided_by, len(working(life))) == ("ShuttingDown", "NoConsent", 1)
    assert (status.last_node.uid, status.node_ref.uid) == ("uid-node", life.fake.node.uid)
    assert "has registered again without its opt-in label" in found(life, "Scheduled").message


def test_cause_outlasts_an_unreadable_node() -> None:
    life = at("draining", desk.node_returns_open).life
    obs = Observation(machine=life.fake.machine, provider=model.VERDICTS["active"], node=model.OUT_OF_REACH)
    status = decide(obs, model.NOW).status
    assert status.last_node == life.view.status.last_node
    assert found(life, "Scheduled") in status.conditions


@RETURNS
@pytest.mark.parametrize("urgency", [desk.owner_asks, moves.toggle_kill])
def test_drain_yields_to_the_owner(returns: Move, urgency: Move) -> None:
    told = at("draining", returns)
    assert names.AGENT_CONFIG_ANNOTATION in told.life.fake.node.annotations
    happens(urgency)(told)
    assert working(told.life) == []


@RETURNS
def test_reclaim_holds_the_host_after_a_new_label(returns: Move) -> None:
    told = at("draining", returns, desk.owner_asks)
    goes_on(told)
    happens(desk.toggle_consent, ACTIVE)(told)
    assert (told.life.view.status.phase, is_given_back(told.life)) == ("Disabled", True)


@RETURNS
def test_deleted_machine_finishes_the_drain(returns: Move) -> None:
    told = at("draining", returns, moves.delete_object)
    assert not told.life.fake.gone
    goes_on(told)
    assert (told.life.fake.gone, is_given_back(told.life)) == (True, True)


@RETURNS
def test_new_label_cancels_the_drain(returns: Move) -> None:
    life = at("busy", moves.toggle_budget, returns, desk.toggle_consent, desk.agent_scans).life
    status = life.view.status
    assert (status.ready, status.last_node.uid, len(working(life))) == (True, life.fake.node.uid, 1)


def test_node_that_returns_twice_in_a_drain_is_closed() -> None:
    assert not states.is_open(at("draining", desk.node_returns_open, desk.node_returns_open).life.fake.node)


def test_paused_machine_says_that_the_node_is_open() -> None:
    told = at("closed", moves.toggle_pause, desk.node_returns_open)
    assert (states.is_open(told.life.fake.node), TAKES_ANY_POD in told.life.view.status.message) == (
        True,
        True,
    )
    happens(moves.toggle_pause)(told)
    assert is_given_back(told.life)


@pytest.mark.parametrize("start", ["closed", "open", "draining"])
def test_failed_patches_keep_the_permission(start: str) -> None:
    """A removal in status has closed only the old Node, and must not end the loan of the new one."""
    fake = FakeCluster(machine=at(start).life.fake.machine, node=new_node())
    for _ in range(3):
        decision = decide(fake.observe(model.VERDICTS["inactive"], ""), model.NOW)
        steps = [it.step.name for it in act.actions_in(decision.groups) if isinstance(it, act.ChangeNode)]
        assert (steps, decision.status.last_node.uid) == (["CLOSE"], "uid-node")
        fake.machine = attrs.evolve(fake.machine, status=decision.status)
    settled(fake)
    assert states.is_closed(fake.node)


@pytest.mark.parametrize("is_status_stale", [True, False])
def test_removal_of_the_taint_opens_the_node_for_good(is_status_stale: bool) -> None:
    told = at("draining", desk.node_returns_open)
    in_drain = told.life.fake.machine
    goes_on(told)
    node = told.life.fake.node
    assert set(node.taints) == {states.ADMINISTRATORS, states.CLOSED}
    node = attrs.evolve(node, taints=())
    fake = FakeCluster(
        machine=in_drain if is_status_stale else told.life.fake.machine, node=node, pods=(POD,)
    )
    settled(fake)
    assert (fake.node, fake.pods, fake.machine.status.lent_since) == (node, (POD,), None)
    assert fake.machine.status.message.startswith(TAKES_ANY_POD)


@RETURNS
def test_empty_node_gets_no_agent(returns: Move) -> None:
    """The upkeep would run while the controller waits for the list of pods."""
    unlisted = UNREADABLE[act.Part.PODS]
    fake = at("closed", unlisted, returns, unlisted).life.fake
    assert (fake.agent_config, names.AGENT_LABEL in fake.node.labels) == (None, False)


# What the rule spares

OF_OTHERS = {names.CONSENT_LABEL: states.OTHERS}
SPARED = {
    "the label names another namespace": (new_node(labels=OF_OTHERS), True),
    "another computer": (new_node(system_uuid="uuid-server"), True),
    "no UUID": (new_node(system_uuid=""), True),
    "another machine drains it": (new_node(annotations={names.CLAIMED_BY_ANNOTATION: states.RIVAL}), True),
    "another computer, closed": (new_node(system_uuid="uuid-server", taints=(states.CLOSED,)), False),
    "another namespace lends it": (
        new_node(labels=OF_OTHERS, annotations={names.CLAIMED_BY_ANNOTATION: f"{states.OTHERS}/desk"}),
        False,
    ),
    "control plane": (new_node(labels={states.CONTROL_PLANE: ""}), False),
    "Cluster API": (new_node(annotations={names.NODE_MACHINE_ANNOTATION: "worker-1"}), False),
    "k0smotron": (new_node(labels={names.K0SMOTRON_MACHINE: "worker-1"}), False),
}


def assert_spared(fake: FakeCluster, node: NodeView, *, is_called_open: bool = True) -> None:
    fake = FakeCluster(machine=fake.machine, node=node, pods=(POD,))
    settled(fake)
    assert (fake.node, fake.pods) == (node, (POD,))
    assert (TAKES_ANY_POD in fake.machine.status.message) is is_called_open


@pytest.mark.parametrize("start", ["closed", "busy", "stopping"])
@pytest.mark.parametrize("case", SPARED)
def test_node_of_others_is_spared(start: str, case: str) -> None:
    node, is_called_open = SPARED[case]
    assert_spared(at(start).life.fake, node, is_called_open=is_called_open)


@pytest.mark.parametrize("start", ["new and open", "closed", "open"])
def test_node_that_was_not_opted_in_is_spared(start: str) -> None:
    assert_spared(at(start, desk.toggle_consent, desk.node_is_deleted).life.fake, new_node())


@pytest.mark.parametrize("uuid", ["", PLACEHOLDER])
def test_equal_uuids_that_prove_nothing_spare_the_node(uuid: str) -> None:
    fake = FakeCluster(machine=at("closed").life.fake.machine, node=states.registered(computer=uuid))
    settled(fake)
    assert fake.machine.status.last_node.system_uuid == uuid
    assert_spared(fake, new_node(system_uuid=uuid))


def test_uuids_are_compared_without_their_case() -> None:
    real = "4c4c4544-0042-3510-8052-b4c04f564433"
    assert is_same_computer(real.upper(), real)
    assert not is_same_computer(*["FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF"] * 2)
