"""The owner of a desk in corners that the model's walk has found. Each step also keeps all its laws."""

from fivespot.core import names
from fivespot.core.api.common import condition
from tests.model import mishaps, moves
from tests.model.life import PASSES, Life
from tests.model.moves import INACTIVE, Move
from tests.model.plain_node import moves as desk
from tests.model.plain_node import owner, states
from tests.model.plain_node.owner_worlds import STARTS
from tests.model.scenarios import Step, after, happens


def lived(start: str, *steps: Step) -> Life:
    return after(*STARTS[start], *steps).life


def unseen(*some: Move) -> Step:
    """Return a step that makes these moves without a reconcile."""

    def step(told) -> None:
        for move in some:
            assert move(told.life), move.__name__

    return step


def reason_of(life: Life, of_type: str) -> str:
    return condition(life.view.status.conditions, of_type).reason


def test_late_renewal_labels_no_closed_node():
    def drains(life: Life) -> bool:
        return life.step() and life.step() and moves.pods_end(life)

    life = lived("awake", unseen(INACTIVE, drains), happens(mishaps.OUTAGE))
    assert states.is_closed(life.fake.node)
    assert names.AWAKE_UNTIL_LABEL not in life.fake.node.labels


def test_stripped_node_needs_the_second_answer():
    leaves = (owner.owner_leaves, owner.absence_grows, owner.agent_reports, owner.toggle_agent)
    life = lived("waiting", unseen(*leaves), happens(desk.taint_is_removed))
    assert not states.is_open(life.fake.node)


def test_answer_goes_if_away_for_went_during_the_loan():
    life = lived("open", happens(owner.toggle_agent, owner.toggle_away_for, INACTIVE))
    assert states.is_closed(life.fake.node)
    assert names.AGENT_HEARTBEAT not in life.fake.node.annotations


def test_answer_to_an_expired_question_begins_no_loan():
    leaves = (owner.owner_leaves, owner.absence_grows, owner.agent_reports, owner.toggle_agent)
    life = lived("with an end", unseen(*leaves, mishaps.OUTAGE), happens(moves.ENDS_SOON))
    assert life.view.status.last_scheduled_time is None
    assert reason_of(life, "Scheduled") == "WaitingForOwner"


def test_dead_provider_ends_the_question():
    life = lived("with an end", happens(mishaps.OUTAGE))
    assert not life.fake.node.annotations.keys() & {names.WANTED_UNTIL_ANNOTATION, names.AGENT_HEARTBEAT}
    assert reason_of(life, "AsWanted") == "ProviderStale"


def test_pause_before_the_question_is_reported():
    life = lived("new", happens(moves.toggle_pause, moves.ACTIVE))
    assert reason_of(life, "Ready") == "Paused"
    assert not life.lent


def test_obstructed_opening_ends_in_time():
    life = lived("answered once", unseen(owner.agent_reports), happens(moves.lose_node))
    assert life.lent
    life.keeps_still()


def test_unreadable_node_is_not_kept_past_its_end():
    life = lived("kept before its window", happens(moves.toggle_child, moves.an_hour_passes))
    assert reason_of(life, "Scheduled") == "WaitingForOwner"


def test_unreadable_node_waits_only_with_away_for():
    life = lived("waiting", happens(moves.toggle_child, owner.toggle_away_for))
    assert reason_of(life, "Scheduled") == "ScheduleActive"


def test_dead_provider_is_not_blamed_on_the_agent():
    life = lived("with an end", happens(mishaps.OUTAGE))
    assert (life.view.status.phase, reason_of(life, "Ready")) == ("Pending", "ProviderStale")
    assert not life.lent


def test_answer_before_the_last_status_begins_one_loan():
    def ends_loan(life: Life) -> bool:
        return any(not life.step() or not life.lent for _ in range(PASSES))

    life = lived("open", unseen(INACTIVE, ends_loan, moves.override_on_for_an_hour))
    life.step(crash_after=0)
    stored = life.fake.machine
    life.step()
    life.fake.machine = stored  # only the question was written
    assert owner.agent_reports(life)
    life.step()
    life.step()
    assert life.lent
    assert life.view.status.shutdown is None


def test_answer_of_a_restored_loan_ends_no_hold():
    lent = lived("open").fake.node
    life = lived("held")
    life.fake.node = lent
    while life.step():
        pass
    assert life.view.status.decided_by == "Reclaim"
    assert states.is_closed(life.fake.node)


def test_inherited_hold_ends_when_the_owner_is_away():
    life = lived("held", happens(desk.consent_moves_here))
    assert "this ends when the owner has been away for" in life.view.status.message


def test_inherited_hold_of_an_operator_names_the_node():
    life = lived("held by an operator", happens(desk.consent_moves_here))
    assert life.view.status.reclaim.reason == "the Node has kept the hold of an earlier reclaim"


def test_node_found_open_closes_also_if_wanted_by_then():
    life = lived("open, and not wanted", happens(moves.ACTIVE))
    assert not states.is_open(life.fake.node)


def test_drain_is_finished_also_without_its_taint():
    life = lived("draining", unseen(desk.taint_is_removed), happens(moves.ACTIVE))
    assert not states.is_open(life.fake.node)


def test_drain_that_has_not_begun_is_called_off():
    called_off = happens(moves.toggle_pause, INACTIVE, moves.override_on_for_an_hour, moves.toggle_pause)
    life = lived("busy", called_off)
    assert states.is_open(life.fake.node)
