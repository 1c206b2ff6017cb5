"""Holds that end by themselves: at the next window, or after a time that backs off."""

import json
from datetime import timedelta
from typing import Any

import attrs
import pytest

from fivespot.core.api.machine_status import Reclaim, ReclaimRecord, ReclaimState, ScheduledMachineStatus
from fivespot.core.decision.observation import Observation
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.reclaim.hold_copy import has_hold_copy
from fivespot.core.decision.reclaim.manual import reclaimed
from fivespot.core.names import RECLAIM_HOLD, RECLAIM_RELEASE
from fivespot.core.times.instant import format_instant
from tests.model.observations import (
    HOUR,
    NOW,
    UNREADABLE,
    actions,
    at_rest,
    down,
    kinds,
    look,
    machine,
    provider,
    with_meta,
    with_spec,
    with_status,
)

_MINUTE = timedelta(minutes=1)
_ON, _OFF = provider(), provider(active=False)
_EDITED = provider(active=False, generation=2, observedGeneration=1)
_BEGUN = Reclaim(state=ReclaimState.IN_PROGRESS, observed_at=NOW, reason="java")


def _since(minute: int, *, active: bool) -> Any:
    return provider(active, lastTransitionTime=format_instant(NOW + minute * _MINUTE))


def _held(record: Reclaim = _BEGUN, **policy: str) -> Observation:
    view = machine(ScheduledMachineStatus(reclaim=record), reclaim=policy or {"rejoin": "NextWindow"})
    return at_rest(down(view, provider=_ON))


def _after(obs: Observation, answers: dict[int, Any]) -> Observation:
    """Let the provider answer at these minutes. Only the stored object is carried over, as in a restart."""
    for minute, answer in answers.items():
        obs = at_rest(attrs.evolve(obs, provider=answer), NOW + minute * _MINUTE)
    return obs


def _copy(obs: Observation) -> dict[str, str]:
    return {RECLAIM_HOLD: actions(look(obs))[0].text}


def _restored(obs: Observation, **policy: str) -> Observation:
    return down(machine(annotations=_copy(obs), reclaim=policy))


@pytest.mark.parametrize(
    ("answers", "joins"),
    [
        pytest.param({600: _ON}, False, id="same window"),
        pytest.param({10: _OFF, 70: _ON}, True, id="an hour"),
        pytest.param({10: _OFF, 69: _ON, 600: _ON}, False, id="less"),
        pytest.param({10: _OFF, 50: _ON, 90: _OFF, 130: _ON}, False, id="two short gaps"),
        pytest.param({10: UNREADABLE, 600: _ON}, False, id="unreadable is not inactive"),
        pytest.param({10: _OFF, 20: UNREADABLE, 600: _ON}, False, id="unreadable within the hour"),
        pytest.param({10: _OFF, 600: UNREADABLE}, False, id="unreadable is not active"),
        pytest.param({10: _OFF, 500: UNREADABLE, 600: _ON}, True, id="unreadable after the hour"),
        pytest.param({10: _OFF, 20: _EDITED, 70: _ON}, True, id="edited"),
        pytest.param({590: _since(10, active=False), 600: _ON}, True, id="down at the closing"),
        pytest.param({10: _OFF, 600: _since(20, active=True)}, False, id="down during a short gap"),
        pytest.param({10: _since(-600, active=False), 20: _ON}, False, id="time is never updated"),
    ],
)
def test_hold_ends_at_an_opening_after_an_inactive_hour(answers: dict[int, Any], joins: bool) -> None:
    obs = _after(_held(), answers)
    assert reclaims.held(obs.machine.status.reclaim) is not joins
    assert ("Create machine" in kinds(look(obs, NOW + max(answers) * _MINUTE))) is joins


def test_window_releases_nothing_once_rejoin_is_removed() -> None:
    obs = with_spec(_after(_held(), {10: _OFF}), reclaim={})
    assert reclaims.held(_after(obs, {600: _ON}).machine.status.reclaim)


def test_restored_hold_waits_for_a_whole_new_gap() -> None:
    obs = _after(_restored(_held(), rejoin="NextWindow"), {600: _since(600, active=True)})
    assert (obs.machine.status.phase, kinds(look(obs, NOW + 10 * HOUR))) == ("Disabled", [])
    (removal,) = actions(look(_after(obs, {660: _OFF, 720: _ON}), NOW + 12 * HOUR))
    assert removal.text is None


def test_copy_does_not_bring_a_released_hold_back() -> None:
    obs = with_meta(_after(_held(), {10: _OFF, 70: _ON}), annotations=_copy(_held()))
    made = look(obs, NOW + 2 * HOUR)
    assert (made.status.reclaim.state, kinds(made)) == (None, ["CopyHold"])


@pytest.mark.parametrize(
    ("after", "lent", "holds"),
    [
        ("10m", [5, 59, 60, 5, 0], [10, 20, 40, 10, 20]),
        ("8h", [5] * 13, [480, 960] + [1440] * 11),
        ("0s", [5] * 3, [0, 2, 4]),
    ],
)
def test_repeated_reclaims_double_the_hold(after: str, lent: list[int], holds: list[int]) -> None:
    """`lent` has the minutes from the end of each hold to the next reclaim."""
    obs, now, history, found = down(machine(reclaim={"rejoinAfter": after})), NOW, (), []
    for minutes in lent:
        begun = attrs.evolve(_BEGUN, observed_at=now, history=history)
        record = look(with_status(obs, reclaim=begun), now).status.reclaim
        found.append((record.hold_until - now) / _MINUTE)
        now, history = record.hold_until + minutes * _MINUTE, record.history
    assert found == holds


@pytest.mark.parametrize(("noticed", "hours"), [(NOW - 2 * _MINUTE, 2), (None, 1)])
def test_slow_removal_does_not_hide_a_repeat(noticed, hours):
    """The last hold ended 61 minutes before this removal ends."""
    last = ReclaimRecord(held_at=NOW - HOUR - 61 * _MINUTE)
    obs = _held(attrs.evolve(_BEGUN, observed_at=noticed, history=(last,)), rejoinAfter="1h")
    assert obs.machine.status.reclaim.hold_until == NOW + hours * HOUR


@pytest.mark.parametrize("history", [(), (ReclaimRecord(),)])
def test_hold_without_a_start_does_not_expire(history):
    obs = _held(attrs.evolve(_BEGUN, state=ReclaimState.HELD, history=history), rejoinAfter="1h")
    assert reclaims.held(_after(obs, {600: _ON}).machine.status.reclaim)


def test_new_reclaim_shows_no_back_off_of_the_last_hold():
    last = ReclaimRecord(held_at=NOW - 48 * HOUR, repeats=2)
    assert reclaims.hold_doublings(attrs.evolve(_BEGUN, history=(last,))) is None


def test_restored_hold_keeps_its_back_off() -> None:
    held = _held(reclaims.hold(_BEGUN, NOW, None, repeats=2), rejoinAfter="1h")
    obs = _after(_restored(held, rejoinAfter="1h"), {90: _ON})
    assert obs.machine.status.reclaim.hold_until == NOW + 4 * HOUR


@pytest.mark.parametrize(
    ("renamed", "address", "held"),
    [
        ({}, None, True),
        ({"namespace": "moved"}, None, True),
        ({"name": "renamed"}, None, True),
        ({}, "192.0.2.99:22", True),
        ({"name": "desk-043"}, "192.0.2.99:22", False),
        ({"namespace": "floor-3"}, "192.0.2.99:22", False),
    ],
)
def test_copy_holds_only_its_own_machine_or_host(renamed, address, held):
    obs = with_meta(_restored(_held()), **renamed)
    obs = attrs.evolve(obs, machine=attrs.evolve(obs.machine, host=address or obs.machine.host))
    made = look(obs)
    assert (reclaims.held(made.status.reclaim), has_hold_copy(obs.machine)) == (held, held)
    assert kinds(made) == ([] if held else ["CopyHold"])


def test_copy_holds_a_renamed_machine_with_an_invalid_spec():
    obs = with_meta(_restored(_held(), rejoinAfter="soon"), name="renamed")
    assert reclaims.held(look(obs).status.reclaim)


def test_copy_names_no_host_while_the_spec_is_invalid():
    obs = at_rest(with_spec(_held(), reclaim={"rejoinAfter": "soon"}))
    assert "host" not in json.loads(_copy(obs)[RECLAIM_HOLD])


def test_end_of_a_hold_creates_nothing_on_a_killed_host():
    obs = attrs.evolve(_held(rejoinAfter="1h"), provider=provider(), host_killed_by="twin")
    assert look(obs).status.phase == "Disabled"
    made = look(obs, NOW + 2 * HOUR)
    assert (made.status.phase, [kind for kind in kinds(made) if "Create" in kind]) == ("Terminated", [])


def test_hold_without_time_and_reason_can_be_released() -> None:
    """Only an edit of the status by hand makes such a hold."""
    obs = _held(Reclaim(state=ReclaimState.HELD))
    entry = reclaimed(obs.machine)
    assert entry is not None
    assert "reclaim: no reason given; to release it: kubectl annotate" in obs.machine.status.message
    assert obs.machine.status.message.endswith(f"{RECLAIM_RELEASE}={entry.release}")
    released = at_rest(with_meta(obs, annotations={RECLAIM_RELEASE: entry.release}))
    assert not reclaims.held(released.machine.status.reclaim)
