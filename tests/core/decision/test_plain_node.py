"""What users see of a plain Node. Each step also checks every law of the model."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core import names
from fivespot.core.api.common import condition
from fivespot.core.decision import actions as act
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.observation import FoundTaint, MachineView, Observation
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.reading import read_machine
from fivespot.core.kubernetes.distributions import CONTROL_PLANE_LABELS
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.reconcile.memory import Memory
from tests.model import mishaps, model, moves
from tests.model.life import DAEMON, POD, edited
from tests.model.moves import ACTIVE, INACTIVE, NOT_FOUND, UNREADABLE, Move, time_passes
from tests.model.plain_node import moves as desk
from tests.model.plain_node import states
from tests.model.plain_node.stories import at, found, settled, state, working
from tests.model.plain_node.worlds import STARTS, begins
from tests.model.scenarios import Told, after, goes_on, happens
from tests.model.worlds import life_after

OPEN_COMMAND = "kubectl taint node desk-7 5spot.finos.org/closed:NoSchedule-"
CONSENT_COMMAND = "kubectl label node desk-7 --overwrite node-restriction.kubernetes.io/5spot-namespace=desks"


def named(name: str) -> MachineView:
    machine = edited(frozenset({"node"}))
    return attrs.evolve(machine, metadata=attrs.evolve(machine.metadata, name=name))


# Consent and claims


def test_node_without_consent_is_untouched_and_reported() -> None:
    life = at("new and open", desk.toggle_consent, ACTIVE, INACTIVE).life
    assert life.fake.node == states.registered(closed=False, consent=False)
    assert state(life, "AsWanted") == ("False", "NoConsent")
    assert life.view.status.message.endswith(CONSENT_COMMAND)


@pytest.mark.parametrize(
    ("labels", "annotations", "reason", "words"),
    [
        *(({role: ""}, {}, "NodeRefused", role) for role in CONTROL_PLANE_LABELS),
        ({}, {names.NODE_MACHINE_ANNOTATION: "worker-1"}, "NodeRefused", "a Machine of Cluster API"),
        ({names.K0SMOTRON_MACHINE: "worker-1"}, {}, "NodeRefused", "a Machine of Cluster API"),
        ({names.CONSENT_LABEL: "labs"}, {}, "NoConsent", "lets only another namespace lend it"),
    ],
)
def test_node_of_others_is_refused(labels, annotations, reason, words) -> None:
    node = states.registered()
    node = attrs.evolve(node, labels={**node.labels, **labels}, annotations=annotations)
    fake = FakeCluster(machine=named("desk"), node=node)
    settled(fake)
    ready = condition(fake.machine.status.conditions, "Ready")
    assert (fake.node, ready.reason) == (node, reason)
    assert words in ready.message
    assert not any(name in ready.message for name in ("worker-1", "labs"))


def test_first_of_two_claims_stays_until_its_machine_is_deleted() -> None:
    first = FakeCluster(machine=named("b"), node=states.registered())
    settled(first, "desks/a")
    second = FakeCluster(machine=named("a"), node=first.node)
    settled(second, "desks/b")
    assert (second.node, second.machine.status.lent_since) == (first.node, None)
    assert "ScheduledMachine desks/b lends Node desk-7 already" in second.machine.status.message
    assert condition(first.machine.status.conditions, "HostUnique").message == (
        "desks/b and desks/a name the same Node desk-7: only the one that has claimed it first lends it; "
        "delete the one that reports NodeRefused"
    )
    meta = attrs.evolve(first.machine.metadata, deleting_since=model.NOW)
    first.machine = attrs.evolve(first.machine, metadata=meta)
    settled(first)
    second.node = first.node
    settled(second)
    assert (second.machine.status.phase, second.node.annotations[names.CLAIMED_BY_ANNOTATION]) == (
        "Active",
        "desks/a",
    )


def test_claim_of_a_namespace_without_consent_is_void() -> None:
    node = attrs.evolve(states.registered(), annotations={names.CLAIMED_BY_ANNOTATION: "labs/desk"})
    fake = FakeCluster(machine=named("desk"), node=node)
    settled(fake)
    assert fake.node.annotations[names.CLAIMED_BY_ANNOTATION] == "desks/desk"


def test_node_that_registers_again_waits_for_its_consent() -> None:
    told = at("open", desk.node_registers_closed)
    assert (state(told.life, "Ready")[1], told.life.view.status.lent_since) == ("NoConsent", None)
    happens(desk.toggle_consent, desk.agent_scans)(told)
    assert told.life.view.status.node_ref.uid == told.life.fake.node.uid
    assert told.life.view.status.ready


# A loan that loses its consent

WITHDRAWALS = pytest.mark.parametrize("withdrawal", [desk.toggle_consent, desk.consent_moves_away])
FORGED = {names.CLAIMED_BY_ANNOTATION: model.MARK, names.LENT_SINCE: "2026-03-02T18:30:00Z"}


@WITHDRAWALS
def test_loan_without_consent_is_drained_in_its_window(withdrawal: Move) -> None:
    told = at("busy", moves.toggle_budget, withdrawal)
    life = told.life
    assert (states.is_open(life.fake.node), len(working(life))) == (False, 1)
    assert (life.view.status.phase, state(life, "AsWanted")) == ("ShuttingDown", ("False", "NoConsent"))
    assert found(life, "Scheduled").message.endswith(CONSENT_COMMAND)
    happens(moves.toggle_budget)(told)
    goes_on(told)
    assert (states.is_closed(life.fake.node), life.fake.node.unschedulable, working(life)) == (
        True,
        False,
        [],
    )
    assert (life.view.status.lent_since, state(life, "Ready")) == (None, ("False", "NoConsent"))


def test_drain_without_consent_needs_no_slot() -> None:
    assert not states.is_open(at("queued", desk.toggle_consent).life.fake.node)


@WITHDRAWALS
@pytest.mark.parametrize("urgency", [desk.owner_asks, moves.toggle_kill])
def test_drain_without_consent_yields_to_the_owner(withdrawal: Move, urgency: Move) -> None:
    assert working(at("draining", withdrawal, urgency).life) == []


def test_loan_without_consent_leaves_no_report_of_pods() -> None:
    told = at("draining", desk.toggle_consent, moves.toggle_kill)
    goes_on(told)
    assert names.HAS_PODS_ANNOTATION not in told.life.fake.node.annotations


def test_reclaim_without_consent_holds_the_host() -> None:
    told = at("draining", desk.toggle_consent, desk.owner_asks)
    goes_on(told)
    happens(desk.toggle_consent, ACTIVE)(told)
    assert (told.life.view.status.phase, states.is_closed(told.life.fake.node)) == ("Disabled", True)


def test_consent_that_returns_cancels_the_drain() -> None:
    life = at("busy", moves.toggle_budget, desk.toggle_consent, desk.toggle_consent).life
    assert (life.view.status.ready, life.fake.node.unschedulable, len(working(life))) == (True, False, 1)


@WITHDRAWALS
def test_deleted_machine_finishes_its_loan_without_consent(withdrawal: Move) -> None:
    told = at("draining", withdrawal, moves.delete_object)
    assert not told.life.fake.gone
    goes_on(told)
    life = told.life
    assert (life.fake.gone, states.is_closed(life.fake.node), working(life)) == (True, True, [])


def test_drain_without_consent_outlasts_an_unreadable_node() -> None:
    machine = at("busy", moves.toggle_budget, desk.toggle_consent).life.fake.machine
    obs = Observation(machine=machine, provider=model.VERDICTS["active"], node=model.OUT_OF_REACH)
    status = decide(obs, model.NOW).status
    assert (status.decided_by, status.shutdown) == ("NoConsent", machine.status.shutdown)


def test_loan_that_status_has_missed_is_finished() -> None:
    """The controller has stopped between the patch that opens the Node and the next write of status."""
    closed, node = at("closed").life.fake, at("open", desk.NO_AGENT).life.fake.node
    fake = FakeCluster(machine=closed.machine, node=attrs.evolve(node, labels={}))
    settled(fake)
    assert states.is_closed(fake.node)


def test_machine_of_the_next_namespace_keeps_the_loan() -> None:
    fake = at("busy").life.fake
    claim = {**fake.node.annotations, names.CLAIMED_BY_ANNOTATION: f"{states.OTHERS}/desk"}
    fake.node = node = attrs.evolve(fake.node, labels={names.CONSENT_LABEL: states.OTHERS}, annotations=claim)
    pods = fake.pods
    settled(fake)
    assert (fake.node, fake.pods, fake.machine.status.lent_since) == (node, pods, None)


@pytest.mark.parametrize(
    ("start", "events", "uid"),
    [
        pytest.param("new", (desk.toggle_consent,), "uid-node", id="never opted in"),
        pytest.param("open", (), "uid-other", id="another computer with the name of a lent one"),
        pytest.param("closed", (desk.toggle_consent,), "uid-node", id="opted out between loans"),
        pytest.param("open", (desk.toggle_consent,), "uid-node", id="after the end of the loan"),
    ],
)
def test_forged_claim_gets_no_node_touched(start: str, events: tuple[Move, ...], uid: str) -> None:
    computer = states.COMPUTER if uid == "uid-node" else "uuid-server"
    node = states.registered(uid, closed=False, consent=False, computer=computer)
    node = attrs.evolve(node, annotations=FORGED)
    fake = FakeCluster(machine=at(start, *events).life.fake.machine, node=node, pods=(POD,))
    settled(fake)
    assert (fake.node, fake.pods) == (node, (POD,))


# Opening


def test_node_opens_when_its_agent_has_scanned() -> None:
    told = at("closed", ACTIVE)
    assert (states.is_open(told.life.fake.node), told.life.view.status.phase) == (False, "Pending")
    happens(desk.agent_scans)(told)
    assert states.is_open(told.life.fake.node)


def test_node_waits_30_seconds_for_an_optional_agent() -> None:
    told = at("closed", moves.toggle_agent, desk.AGENT_OPTIONAL, ACTIVE)
    life, began = told.life, told.life.now
    assert "or after 30 s if no agent reports" in life.view.status.message
    happens(time_passes)(told)
    assert (states.is_open(life.fake.node), life.now - began) == (True, timedelta(seconds=30))
    assert all(taint.key != names.AGENT_TAINT for taint in life.fake.node.taints)


@pytest.mark.parametrize("edits", [(), (desk.AGENT_REQUIRED,)], ids=["default", "explicit"])
def test_node_stays_closed_until_its_agent_confirms(edits: tuple[Move, ...]) -> None:
    told = at("closed", moves.toggle_agent, *edits, ACTIVE, time_passes)
    life = told.life
    assert (life.view.status.phase, state(life, "AsWanted")) == ("Pending", ("False", "AgentNotSeen"))
    assert {it.key for it in life.fake.node.taints if "5spot" in it.key} == {names.CLOSED_TAINT}
    happens(moves.toggle_agent, desk.agent_scans)(told)
    told.settle()
    assert (life.view.status.phase, states.is_open(life.fake.node)) == ("Active", True)


def test_node_that_is_found_open_awaits_its_agent() -> None:
    def at_night(told: Told) -> None:
        for move in (desk.pod_arrives, moves.toggle_agent, ACTIVE):
            move(told.life)

    told = after(begins(closed=False), at_night, goes_on)
    told.settle()
    life = told.life
    assert (life.view.status.phase, states.CLOSED in life.fake.node.taints) == ("Pending", True)
    assert (len(working(life)), life.fake.node.unschedulable) == (1, False)


def test_node_without_an_agent_opens_in_one_patch() -> None:
    life = at("new, without an agent").life
    writes = life.writes
    assert ACTIVE(life)
    life.step()
    assert (states.is_open(life.fake.node), life.writes) == (True, writes + 1)


def test_program_that_the_scan_finds_keeps_the_node_closed() -> None:
    told = at("scanning", desk.owner_asks)
    assert (states.is_closed(told.life.fake.node), told.life.view.status.phase) == (True, "Disabled")


def test_request_of_the_owners_day_is_cleared_in_the_evening() -> None:
    life = at("closed", desk.owner_asks, ACTIVE, desk.agent_scans).life
    assert (life.view.status.ready, life.view.status.reclaim) == (True, None)


@pytest.mark.parametrize("start", ["closed", "draining"])
@pytest.mark.parametrize(
    ("obstacle", "reason"),
    [
        (desk.INVALID, "ReferencesInvalid"),
        (moves.toggle_pause, "Paused"),
        (moves.lose_node, "NodeNotReady"),
        (moves.toggle_access, "KubeconfigMissing"),
        (UNREADABLE[act.Part.PODS], "ChildClusterUnreachable"),
    ],
)
def test_node_keeps_its_taint_and_says_why(start: str, obstacle: Move, reason: str) -> None:
    life = at(start, obstacle, ACTIVE).life
    assert (states.is_open(life.fake.node), state(life, "Ready")) == (False, ("False", reason))


def test_only_an_open_node_stays_open_without_any_answer() -> None:
    assert at("busy", NOT_FOUND, moves.restore).life.view.status.ready
    assert at("draining", NOT_FOUND, moves.restore).life.view.status.phase == "ShuttingDown"


def test_expired_answer_opens_no_node_but_an_override_does() -> None:
    told = at("expired", moves.toggle_pause)
    assert (told.life.lent, state(told.life, "Ready")[1]) == (False, "ProviderStale")
    happens(moves.override_on_for_an_hour, desk.agent_scans)(told)
    assert told.life.view.status.ready


def test_expired_answer_closes_no_node() -> None:
    assert at("busy", moves.ENDS_SOON, moves.an_hour_passes, moves.an_hour_passes).life.view.status.ready


@pytest.mark.parametrize("answer", [NOT_FOUND, moves.NOT_READY])
def test_open_node_without_any_answer_is_drained(answer: Move) -> None:
    """The provider may be in the same apply, and answer in a moment."""
    told = after(begins(closed=False), lambda told: desk.pod_arrives(told.life), happens(answer))
    life = told.life
    assert (states.is_open(life.fake.node), names.LENT_LABEL_AND_TAINT in life.fake.node.labels) == (
        False,
        False,
    )
    assert working(life)
    happens(time_passes)(told)
    assert (working(life), life.now - model.NOW) == ([], timedelta(seconds=30))


def test_woken_node_out_of_service_stays_closed_and_says_why() -> None:
    told = at("asleep", INACTIVE, desk.toggle_out_of_service)
    assert state(told.life, "AsWanted")[0] == "True"
    happens(desk.host_wakes, ACTIVE)(told)
    assert (told.life.lent, state(told.life, "AsWanted")) == (False, ("False", "NodeOutOfService"))
    assert told.life.view.status.message.endswith("desk-7 node.kubernetes.io/out-of-service-")
    happens(desk.toggle_out_of_service, desk.agent_scans)(told)
    assert told.life.view.status.ready


def test_drain_that_is_called_off_ends_in_one_patch() -> None:
    life = at("draining").life
    assert ACTIVE(life)
    life.step()
    assert (states.is_open(life.fake.node), life.fake.node.unschedulable) == (True, False)


def test_foreign_cordon_outlasts_a_day_and_is_reported() -> None:
    life = at("open", desk.toggle_cordon, INACTIVE, moves.an_hour_passes, ACTIVE, desk.agent_scans).life
    assert (life.fake.node.unschedulable, state(life, "NodeUndisturbed")) == (
        True,
        ("False", "ForeignCordon"),
    )


# Closing


def test_node_with_an_invalid_spec_is_still_closed() -> None:
    assert states.is_closed(at("open", desk.INVALID, INACTIVE).life.fake.node)


def test_unknown_field_of_a_later_release_keeps_the_nodes_name() -> None:
    spec = {"node": {"name": "desk-7", "wake": True}}
    machine = read_machine({"metadata": {"name": "desk"}, "spec": spec})
    assert (machine.spec, machine.intent.node_name) == (None, "desk-7")


def test_hold_keeps_a_protected_pod_until_the_owner_asks() -> None:
    told = at("draining", desk.HOLD, moves.an_hour_passes)
    assert (len(working(told.life)), state(told.life, "Ready")[1]) == (1, "NodeDrainTimedOut")
    happens(desk.owner_asks)(told)
    assert working(told.life) == []


def test_hold_after_a_reclaim_outlasts_a_removed_taint() -> None:
    life = at("held", desk.pod_arrives, desk.taint_is_removed).life
    assert (states.is_closed(life.fake.node), working(life)) == (True, [])


def test_loan_ends_although_the_kubeconfig_is_gone() -> None:
    life = at("busy", moves.toggle_access, desk.owner_asks).life
    assert (working(life), state(life, "ChildClusterReachable")[1]) == ([], "KubeconfigMissing")


def test_kill_switch_of_another_machine_ends_pods_in_a_pause() -> None:
    life = at("busy, and shared", moves.toggle_pause).life
    mishaps.toggle_kill_of_second(life)
    life.stop_work()
    assert (working(life), life.fake.node.unschedulable) == ([], True)


def test_killed_pod_stays_until_its_kubelet_confirms() -> None:
    told = at("busy", moves.toggle_kill)
    life = told.life
    assert (state(life, "NodeUndisturbed")[1], state(life, "AsWanted")[0]) == ("PodsEnding", "Unknown")
    happens(moves.pods_end)(told)
    assert state(life, "AsWanted")[0] == "True"


def test_grace_period_is_cut_only_when_the_desk_falls_asleep() -> None:
    told = at("evicted")
    assert told.life.fake.pods[0].has_long_grace
    happens(moves.lose_node)(told)
    assert (told.life.fake.pods[0].shortened, told.life.lent) == (True, False)


def test_budget_protects_a_pod_on_a_sleeping_desk() -> None:
    life = at("asleep", moves.toggle_budget, INACTIVE).life
    assert (len(working(life)), life.lent) == (1, True)


def test_pod_of_the_last_loan_is_named_but_not_blamed() -> None:
    message = found(at("evicted", moves.toggle_kill).life, "NodeUndisturbed").message
    assert ("default/web-1" in message, "toleration" in message) == (True, False)


def test_arrived_pod_is_still_blamed_while_it_terminates() -> None:
    life = at("closed", desk.pod_arrives).life
    assert [pod.name for pod in life.fake.pods if pod.deleting] == ["web-1"]
    assert "toleration" in found(life, "NodeUndisturbed").message


def test_sleeping_desk_is_closed_and_names_its_pods() -> None:
    told = at("busy", moves.lose_node, INACTIVE)
    life = told.life
    assert (life.view.status.phase, state(life, "NodeUndisturbed")[1]) == ("Inactive", "PodsWaitForHost")
    assert "default/web-1" in found(life, "NodeUndisturbed").message
    happens(desk.host_wakes, moves.pods_end)(told)
    assert (found(life, "NodeUndisturbed"), state(life, "AsWanted")[0]) == (None, "True")


def test_sleeping_desk_with_a_pod_is_never_called_drained() -> None:
    life = at("busy", moves.lose_node).life
    INACTIVE(life)
    said = []
    for _ in range(10):
        life.step()
        said.append(life.view.status.message)
    assert (life.view.status.phase, "is drained" in str(said)) == ("Inactive", False)


def test_loan_outlasts_the_deletion_of_its_last_pod() -> None:
    life = at("draining").life
    life.wait_until(life.now + timedelta(minutes=3))
    moves.next_action_fails(life)
    life.step()
    assert (len(working(life)), life.lent) == (1, True)


def test_overdue_pod_that_returns_has_a_back_off() -> None:
    told = at("draining", time_passes, desk.pod_arrives)
    life, returned = told.life, told.life.now
    assert len(working(life)) == 1
    happens(time_passes)(told)
    assert (working(life), life.now - returned) == ([], timedelta(seconds=1))


# A closed Node


@pytest.mark.parametrize("edits", [(), (desk.HOLD,)], ids=["Force", "Hold"])
def test_protected_pod_on_a_closed_node_ends_at_the_time_out(edits: tuple[Move, ...]) -> None:
    told = at("closed", *edits, moves.toggle_budget, desk.pod_arrives)
    life, began = told.life, told.life.now
    assert "default/web-1" in found(life, "NodeUndisturbed").message
    unreadable = UNREADABLE[act.Part.PODS]
    life.wait_until(began + timedelta(minutes=1))
    happens(unreadable, unreadable, time_passes)(told)
    assert (working(life), life.now - began) == ([], timedelta(minutes=2))


def test_new_pod_on_a_closed_node_has_its_own_time() -> None:
    told = at("protecting a replica", desk.a_minute_passes, desk.pod_arrives, time_passes)
    assert [pod.name for pod in working(told.life)] == ["web-1"]
    happens(time_passes)(told)
    assert (working(told.life), told.life.now - model.NOW) == ([], timedelta(minutes=3))


def test_pod_that_returns_to_a_held_node_lives_a_second() -> None:
    told = at("held")
    for _ in range(6):
        arrived = told.life.now
        happens(desk.pod_arrives)(told)
        if working(told.life):
            happens(time_passes)(told)
        assert (working(told.life), told.life.now - arrived <= timedelta(seconds=1)) == ([], True)


def test_hold_names_the_pods_that_still_run() -> None:
    status = at("held").life.view.status
    assert (status.reclaim.running_pods, "kube-system/cni-1" in status.message) == (
        ("kube-system/cni-1",),
        True,
    )


@pytest.mark.parametrize(("start", "stays"), [("with a replica", True), ("busy", False)])
def test_cordon_stays_only_if_the_taint_is_not_enough(start: str, stays: bool) -> None:
    told = at(start, INACTIVE, moves.pods_end)
    assert (told.life.lent, told.life.fake.node.unschedulable) == (False, stays)
    happens(ACTIVE, desk.agent_scans)(told)
    assert not told.life.fake.node.unschedulable


def test_cordon_after_a_lifted_one_of_ours_is_foreign() -> None:
    told = at("with a replica", INACTIVE, moves.pods_end, desk.toggle_cordon, desk.toggle_cordon)
    happens(ACTIVE, desk.agent_scans)(told)
    assert state(told.life, "NodeUndisturbed")[1] == "ForeignCordon"


def test_stripped_taint_warns_and_is_no_loan() -> None:
    life = at("closed").life
    assert desk.taint_is_removed(life)
    assert desk.owner_asks(life)
    life.step()
    status, node = life.view.status, life.fake.node
    assert (states.is_closed(node), node.unschedulable) == (True, True)
    assert "ClosedTaintRemoved" in life.history.events
    assert (status.phase, status.lent_since, status.reclaim, status.failed_joins or 0) == (
        "Inactive",
        None,
        None,
        0,
    )


@pytest.mark.parametrize("start", ["closed", "held"])
def test_only_the_kill_switch_ends_a_pod_that_skips_drains(start: str) -> None:
    told = at(start, desk.pod_that_skips_drains_arrives)
    assert (len(working(told.life)), state(told.life, "NodeUndisturbed")[1]) == (1, "PodsSpared")
    happens(moves.toggle_kill)(told)
    assert working(told.life) == []


def test_memory_of_a_closed_nodes_pods_is_bounded() -> None:
    memory, machine = Memory(), named("desk")
    for first in range(0, 10_000, 100):
        pods = tuple(attrs.evolve(DAEMON, uid=str(number)) for number in range(first, first + 100))
        memory.update_and_fill_in(Observation(machine=machine, pods=Present(pods)), model.NOW, 0.0)
    assert 100 <= len(memory.drain.owners) <= 2500


# Another machine takes the Node over


@pytest.mark.parametrize(
    "change",
    [
        (desk.consent_moves_here,),
        (moves.toggle_foreign_finalizer, moves.delete_object, desk.machine_is_created_again),
    ],
    ids=["consent", "created again"],
)
def test_next_machine_takes_over_the_hold_until_a_release(change: tuple[Move, ...]) -> None:
    told = at("held", *change)
    life = told.life
    assert (life.lent, life.view.status.phase) == (False, "Disabled")
    # The list on the Node is the new machine's own. It does not say which program ran.
    marks = {**life.fake.node.annotations, names.AGENT_CONFIG_ANNOTATION: ""}
    assert "java" not in str(marks) + life.view.status.message
    happens(moves.release_reclaim, desk.agent_scans)(told)
    assert (life.view.status.ready, names.RECLAIM_HOLD in life.fake.node.annotations) == (True, False)


def test_next_machine_lifts_the_cordon_of_the_last_one() -> None:
    life = at("draining", desk.consent_moves_here, ACTIVE).life
    assert (life.view.status.ready, life.fake.node.unschedulable) == (True, False)


# Deletion


def test_deleted_machine_waits_for_the_pod_on_its_closed_node() -> None:
    told = at("protecting a replica", moves.delete_object)
    assert not told.life.fake.gone
    happens(time_passes)(told)
    assert (told.life.fake.gone, working(told.life)) == (True, [])


def test_machine_that_is_let_go_stops_no_work() -> None:
    life = at("let go", desk.pod_arrives).life
    life.stop_work()
    assert (len(working(life)), life.fake.node.unschedulable) == (1, False)


def test_deleted_machine_leaves_only_the_taint() -> None:
    told = at("with notice", desk.AGENT_REQUIRED, desk.pod_arrives, moves.delete_object)
    goes_on(told)
    life = told.life
    assert (life.fake.gone, life.fake.node, life.fake.agent_config) == (True, states.registered(), None)
    assert life.view.status.message.endswith(OPEN_COMMAND)
    assert "NodeLeftClosed" in life.history.events


def test_deleted_machine_spares_what_an_administrator_has_set() -> None:
    node = states.registered()
    labels = {**node.labels, names.EXCLUDE_DISRUPTION: ""}
    taints = (*node.taints, FoundTaint(key="lent", value="yes", effect="NoSchedule"))
    told = Told()
    told.life = life = life_after(*STARTS["new"]).copy()
    life.fake.node = attrs.evolve(node, labels=labels, taints=taints)
    happens(desk.toggle_cordon, ACTIVE, desk.agent_scans, moves.delete_object)(told)
    left = life.fake.node
    assert (life.fake.gone, left.labels, set(left.taints), left.unschedulable) == (
        True,
        labels,
        {*taints},
        True,
    )


def test_deletion_warns_of_a_lent_node_that_is_refused() -> None:
    life = at("busy", desk.toggle_control_plane, moves.delete_object).life
    assert (life.fake.gone, states.is_open(life.fake.node)) == (True, True)
    assert "NodeLeftOpen" in life.history.events


def test_machine_that_never_had_access_can_be_deleted() -> None:
    meta = attrs.evolve(named("desk").metadata, deleting_since=model.NOW)
    obs = Observation(machine=attrs.evolve(named("desk"), metadata=meta), node=Unknown("PermissionDenied"))
    (group,) = decide(obs, model.NOW).groups
    assert [type(action) for action in group.actions] == [act.RemoveFinalizer]


@pytest.mark.parametrize(("start", "goes"), [("open", False), ("closed", True)])
def test_finalizer_is_forced_only_if_the_node_was_closed(start: str, goes: bool) -> None:
    life = at(start, moves.toggle_child, moves.delete_object, moves.an_hour_passes).life
    assert state(life, "Ready")[1] == "FinalizerCleanupTimedOut"
    obs = Observation(machine=life.view, node=model.OUT_OF_REACH)
    assert bool(decide(obs, life.now, Policy(force_finalizer_on_timeout=True)).groups) == goes
