"""The shortest ways to the laws of `hearing_laws.py`, in each phase. Each step checks every law."""

from collections.abc import Sequence
from datetime import timedelta

import pytest

from fivespot.core import names
from fivespot.core.protocol import keys
from tests.model import moves, worlds
from tests.model.life import Life
from tests.model.moves import ACTIVE, INACTIVE
from tests.model.plain_node import feature_worlds, owner, owner_worlds, states
from tests.model.plain_node import moves as desk
from tests.model.plain_node import worlds as plain
from tests.model.scenarios import Step, Told, at_once, goes_on, happens
from tests.model.worlds import life_after

OWNER = owner_worlds.STARTS
DUTY = feature_worlds.STARTS
CLOSED = OWNER["closed, with a pod"]
PHASES = {
    **{f"Cluster API, {name}": worlds.STARTS[name] for name in ("busy", "queued", "draining")},
    **{f"a Node, {name}": plain.STARTS[name] for name in ("busy", "queued", "draining")},
    "a Node, about to open": (*plain.STARTS["scanning"], happens(desk.pod_arrives)),
    "a Node, closed": CLOSED,
}
"""In each of them, a pod runs."""


def lived(start: Sequence[Step], *steps: Step) -> Life:
    told = Told()
    told.life = life_after(*start).copy()
    for step in steps:
        step(told)
    return told.life


def works(life: Life) -> bool:
    return any(map(states.works, life.fake.pods))


# At rest, each Node matches its spec


@pytest.mark.parametrize("phase", PHASES)
def test_edited_list_reaches_the_node(phase):
    life = lived(PHASES[phase], happens(moves.toggle_program))
    assert "blender" in life.fake.node.annotations[names.AGENT_CONFIG_ANNOTATION]
    assert works(life)


@pytest.mark.parametrize("phase", PHASES)
def test_edited_taints_reach_the_node(phase):
    life = lived(PHASES[phase], happens(moves.toggle_taint))
    assert "gpu" in {taint.key for taint in life.fake.node.taints}
    lived(PHASES[phase], happens(moves.toggle_taint, moves.toggle_taint))


@pytest.mark.parametrize("start", ["busy", "queued", "draining", "closed, with a pod"])
def test_edited_question_reaches_the_node(start):
    life = lived(OWNER[start], happens(owner.change_away_for))
    assert life.fake.node.annotations[names.AWAY_FOR_ANNOTATION] == "1m"


# A request ends every borrower's pod


@pytest.mark.parametrize("phase", PHASES)
@pytest.mark.parametrize("paused", [False, True])
def test_request_ends_the_pod(phase, paused):
    asks = moves.request_reclaim if phase.startswith("Cluster API") else desk.owner_asks
    assert not works(lived(PHASES[phase], happens(*[moves.toggle_pause] * paused, asks)))


@pytest.mark.parametrize("start", ["busy", "queued", "draining", "closed, with a pod"])
@pytest.mark.parametrize("sign", [owner.owner_comes, owner.owner_keeps])
def test_agent_is_heard_while_a_pod_runs(start, sign):
    assert not works(lived(OWNER[start], happens(sign, owner.agent_reports)))


def test_request_on_a_closed_node_leaves_nothing_behind():
    life = lived(CLOSED, happens(owner.owner_comes, owner.agent_reports), goes_on)
    assert life.view.status.reclaim is None
    assert not life.fake.node.annotations.keys() & {names.HAS_PODS_ANNOTATION, names.RECLAIM_REQUESTED}


def test_request_right_before_a_loan_ends_the_pod():
    life = lived(CLOSED, happens(owner.toggle_away_for), at_once(desk.owner_asks, ACTIVE))
    assert life.lent
    assert not works(life)


def test_loan_spares_the_pod_without_a_request():
    assert works(lived(CLOSED, happens(owner.toggle_away_for, ACTIVE)))


def test_request_on_a_closed_node_spares_a_pod_that_skips_drains():
    assert works(lived(plain.STARTS["closed"], happens(desk.pod_that_skips_drains_arrives, desk.owner_asks)))


def test_restart_gives_a_pod_on_a_closed_node_no_more_time():
    life = lived(CLOSED, happens(desk.a_minute_passes, moves.controller_restarts))
    assert life.wake == life.now + timedelta(minutes=1)


# `has-pods` tells the truth


def has_pods(life: Life) -> str | None:
    assert states.is_closed(life.fake.node)
    return life.fake.node.annotations.get(names.HAS_PODS_ANNOTATION)


@pytest.mark.parametrize("paused", [False, True])
def test_killed_node_has_the_mark_until_its_pod_is_gone(paused):
    pause = [moves.toggle_pause] if paused else []
    killed = (*plain.STARTS["busy"], happens(*pause, moves.toggle_kill))
    assert has_pods(lived(killed)) == "ending"
    life = lived(killed, happens(moves.pods_end))
    assert has_pods(life) is None
    assert not life.fake.node.unschedulable


def test_pod_that_skips_the_drain_is_marked_as_staying():
    life = lived(OWNER["open"], happens(desk.pod_that_skips_drains_arrives, INACTIVE))
    assert has_pods(life) == "staying"


def test_pod_that_arrives_in_a_pause_ends_for_the_owner():
    paused = (*OWNER["new"], goes_on, happens(moves.toggle_budget, moves.toggle_pause, desk.pod_arrives))
    assert has_pods(lived(paused)) == "true"
    assert works(lived(paused))
    assert not works(lived(paused, happens(owner.owner_comes, owner.agent_reports)))


def test_pause_keeps_the_mark_that_invites_requests():
    assert has_pods(lived(CLOSED, happens(moves.toggle_pause))) == "true"


# No view announces a loan before the last cause ends


@pytest.mark.parametrize("start", ["held for ten minutes", "before its window", "held", "waiting"])
def test_no_cause_hides_a_keep(start):
    life = lived(OWNER[start], happens(owner.owner_keeps))
    assert life.view.status.kept_until == life.kept_until


def test_keep_beyond_the_next_start_announces_no_loan():
    life = lived(OWNER["before its window"], happens(owner.owner_keeps))
    assert life.view.status.next_activation < life.kept_until
    assert life.view.status.next_transition is None


def test_keep_does_not_shorten_a_hold():
    """The hold of an operator has no end."""
    life = lived(OWNER["held by an operator"], happens(owner.owner_keeps))
    assert life.view.status.next_transition is None


def test_hold_of_a_machine_announces_no_window():
    held = (*worlds.STARTS["held"], happens(INACTIVE, moves.OPENS_SOON))
    assert lived(held).view.status.next_transition is None
    lived(held, happens(moves.toggle_rejoin_after))


# A drain with `awayFor`


def test_new_answer_cancels_the_drain_and_spares_the_pod():
    life = lived(OWNER["wanted again in a drain"], goes_on)
    assert states.is_open(life.fake.node)
    assert works(life)


def test_drain_goes_on_without_a_new_answer():
    life = lived(OWNER["wanted again in a drain"], happens(owner.toggle_agent, moves.time_passes))
    assert not works(life)


# `wake-at` is a lease while a desk waits


def test_waiting_desk_gets_a_new_wake_at_each_hour():
    def question_is_renewed(life: Life) -> bool:
        life.wait_until(life.wake)
        return True

    life = lived(DUTY["waiting, with wakeUp"], happens(question_is_renewed, moves.time_passes))
    assert keys.WAKE_AT.value_on(life.fake.node) == life.now


def test_end_of_a_long_loan_renews_wake_at():
    life = lived(DUTY["lent for an hour"], happens(owner.owner_comes, owner.agent_reports))
    assert keys.WAKE_AT.value_on(life.fake.node) == life.now


# No Node stays open with an agent that is too old for a trigger

IGNORED_ONCE = DUTY["onLoad is ignored once"]


def test_node_of_an_old_agent_is_closed_until_the_upgrade():
    drained = (*IGNORED_ONCE, happens(feature_worlds.old_agent_renews), goes_on)
    assert states.is_closed(lived(drained).fake.node)
    assert states.is_open(lived(drained, happens(feature_worlds.agent_is_upgraded), goes_on).fake.node)


@pytest.mark.parametrize("event", [owner.toggle_agent, moves.controller_restarts])
def test_one_heartbeat_without_the_word_drains_nothing(event):
    assert works(lived(IGNORED_ONCE, happens(event, moves.an_hour_passes)))


def test_edit_in_a_pause_counts_only_after_it():
    renews = feature_worlds.old_agent_renews
    paused = happens(moves.toggle_pause, feature_worlds.toggle_on_load, renews, renews, moves.toggle_pause)
    assert works(lived(DUTY["lent, with an old agent"], paused, happens(renews)))
