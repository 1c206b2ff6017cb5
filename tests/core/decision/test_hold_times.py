"""A hold does not end early by a doubtful time, and its copy does not bring it back."""

import json
from datetime import timedelta

import attrs

from fivespot.core.api.machine_status import Reclaim, ReclaimRecord, ReclaimState, ScheduledMachineStatus
from fivespot.core.names import RECLAIM_HOLD, RECLAIM_RELEASE
from fivespot.core.times.instant import format_instant
from tests.model.observations import (
    BORN,
    NOW,
    actions,
    at_rest,
    down,
    look,
    machine,
    provider,
    with_meta,
    with_spec,
)

_MINUTE = timedelta(minutes=1)


def _held():
    begun = ScheduledMachineStatus(reclaim=Reclaim(state=ReclaimState.IN_PROGRESS, observed_at=NOW))
    return at_rest(down(machine(begun, reclaim={"rejoin": "NextWindow"}), provider=provider()))


def _answer(obs, minute, active, since=None):
    changed = {} if since is None else {"lastTransitionTime": format_instant(NOW + since * _MINUTE)}
    return at_rest(attrs.evolve(obs, provider=provider(active, **changed)), NOW + minute * _MINUTE)


def _is_held(obs):
    return obs.machine.status.reclaim.state is ReclaimState.HELD


def _restored(text, *history):
    status = ScheduledMachineStatus(reclaim=Reclaim(history=history))
    return look(down(machine(status, annotations={RECLAIM_HOLD: text}))).status.reclaim


def test_time_in_the_future_does_not_end_a_hold():
    closed = _answer(_held(), 10, False)
    assert _is_held(_answer(closed, 20, True, since=600))
    assert not _is_held(_answer(closed, 600, True, since=600))


def test_time_that_is_not_updated_does_not_prolong_a_hold():
    assert not _is_held(_answer(_answer(_held(), 10, False, since=10), 70, True, since=10))


def test_gap_counts_from_its_first_answer():
    edited = _answer(_answer(_held(), 10, False, since=10), 50, False, since=50)
    assert not _is_held(_answer(edited, 70, True))


def test_gap_may_begin_before_rejoin_is_set():
    obs = with_spec(_answer(with_spec(_held(), reclaim={}), 10, False), reclaim={"rejoin": "NextWindow"})
    assert not _is_held(_answer(_answer(obs, 50, False), 70, True))


def test_ignored_answer_does_not_count_as_a_gap():
    obs = _held()
    for minute, active in ((1, False), (2, True), (3, False), (4, True), (12, False)):
        obs = _answer(obs, minute, active)
    assert _is_held(_answer(obs, 70, True))


def test_copy_restores_only_a_hold_that_was_not_released():
    text = json.dumps({"observedAt": format_instant(NOW)})
    earlier, same = ReclaimRecord(observed_at=BORN), ReclaimRecord(observed_at=NOW)
    assert _restored(text, earlier, same).state is None
    restored = _restored(text, earlier)
    assert (restored.state, restored.history[0]) == (ReclaimState.HELD, earlier)


def test_unreadable_copy_holds_since_the_machine_exists():
    restored = _restored("?", ReclaimRecord())
    assert (restored.state, restored.observed_at) == (ReclaimState.HELD, BORN)


def test_unreadable_copy_in_a_manifest_holds_since_now():
    obs = with_meta(down(machine(annotations={RECLAIM_HOLD: "?"})), created_at=None)
    assert look(obs).status.reclaim.observed_at == NOW


def test_window_before_rejoin_is_set_ends_no_hold():
    obs = _answer(_answer(with_spec(_held(), reclaim={}), 10, False), 70, True)
    assert _is_held(_answer(with_spec(obs, reclaim={"rejoin": "NextWindow"}), 80, True))


def test_unreadable_copy_does_not_undo_a_release():
    obs = with_meta(_held(), annotations={RECLAIM_HOLD: "?", RECLAIM_RELEASE: format_instant(NOW)})
    assert [action.text for action in actions(look(obs))] == [None]
