"""The answer of the provider, and the held answer while it cannot be read."""

from datetime import timedelta
from typing import Any

import attrs
import pytest

from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.machine_status import Reclaim, ReclaimState, SpotScheduleStatus
from fivespot.core.api.reasons import PROVIDER_CRD_NOT_INSTALLED
from fivespot.core.decision.actions import Create
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown
from fivespot.core.decision.observation import Observation, ProviderView
from fivespot.core.decision.want.verdict import announced_end, verdict_of
from fivespot.core.names import OVERRIDE
from fivespot.core.times.instant import format_instant
from tests.model.observations import (
    GONE,
    NOW,
    SECOND,
    UNREADABLE,
    actions,
    at_rest,
    bootstrap,
    capi,
    condition,
    deleted,
    down,
    events,
    follow,
    leaving,
    look,
    machine,
    provider,
    stale_provider,
    standing,
    stored,
    up,
    warnings,
    with_spec,
    with_status,
)
from tests.support.builders import reference

_REFERENCE = machine().intent.schedule
_READY = {"type": "Ready", "status": "True"}


def _stale(seconds: int) -> Present[ProviderView]:
    return stale_provider(NOW - seconds * SECOND, active=False)


@pytest.mark.parametrize(
    ("seen", "active", "reason"),
    [
        (Absent(why=PROVIDER_CRD_NOT_INSTALLED), None, "ProviderCRDNotInstalled"),
        (GONE, None, "ProviderNotFound"),
        (Present(ProviderView()), None, "StatusActiveMissing"),
        (Present(ProviderView(status={})), None, "StatusActiveMissing"),
        (provider("false"), None, "StatusActiveMissing"),
        (provider(0), None, "StatusActiveMissing"),
        (provider(None), None, "StatusActiveMissing"),
        (provider(conditions=[{"type": "Ready", "status": "False"}]), None, "ProviderNotReady"),
        (provider(conditions=[{"type": "Ready", "status": "Unknown"}]), None, "ProviderNotReady"),
        (provider(conditions=[{"type": "Ready"}]), None, "ProviderNotReady"),
        (provider(conditions=[{"type": "Ready", "status": True}]), None, "ProviderNotReady"),
        (provider(conditions=[_READY, {"type": "Ready", "status": "False"}]), None, "ProviderNotReady"),
        (provider(conditions={"Ready": "True"}), None, "ProviderNotReady"),
        (provider(generation=2, observedGeneration=1), None, "ProviderStale"),
        (provider(generation=2, observedGeneration=1.0), None, "ProviderStale"),
        (UNREADABLE, None, "ProviderUnreadable"),
        (provider(True), True, "Resolved"),
        (provider(False), False, "Resolved"),
        (provider(conditions=[]), True, "Resolved"),
        (provider(conditions=[7, {"type": "Other", "status": "False"}]), True, "Resolved"),
        (provider(generation=2, observedGeneration=2), True, "Resolved"),
        (provider(generation=2, observedGeneration="1"), True, "Resolved"),
        (provider(nextTransitionTime="soon", lastTransitionTime=7), True, "Resolved"),
    ],
)
def test_provider_status_gives_the_expected_answer(
    seen: Known[ProviderView], active: bool | None, reason: str
) -> None:
    verdict = verdict_of(seen, _REFERENCE)
    assert (verdict.active, verdict.reason) == (active, reason)


def test_unreadable_reference_has_no_answer() -> None:
    assert verdict_of(provider(True), None).active is None


_UNRESOLVED: tuple[Known[ProviderView], ...] = (
    Absent(why=PROVIDER_CRD_NOT_INSTALLED),
    GONE,
    Present(ProviderView()),
    provider("true"),
    provider(conditions="?"),
    _stale(seconds=0),
    _stale(seconds=3600),
    UNREADABLE,
)


@pytest.mark.parametrize("seen", _UNRESOLVED)
def test_unresolved_provider_does_not_change_a_machine(seen: Known[ProviderView]) -> None:
    assert look(up(provider=seen)).status.phase == "Active"
    assert look(attrs.evolve(at_rest(down()), provider=seen)).status.phase == "Inactive"


def test_held_answer_survives_a_reference_to_a_missing_provider() -> None:
    obs = with_spec(
        up(), schedule={"apiVersion": "spotschedules.5spot.finos.org/v1alpha1", "kind": "Typo", "name": "x"}
    )
    made = look(attrs.evolve(obs, provider=Absent(why=PROVIDER_CRD_NOT_INSTALLED)))
    assert (made.status.phase, made.status.decided_by) == ("Active", "Held")
    said = condition(made.status, "SpotScheduleResolved")
    assert "Typo" in said.message
    assert "the last answer still counts: active from TimeBasedSpotSchedule/nights" in said.message


@pytest.mark.parametrize("left", [{"capi_machine": capi()}, {"bootstrap": bootstrap(taken=False)}])
def test_existing_objects_prove_an_active_answer(
    left: dict[str, Any],
) -> None:
    """A create writes no status, so the created objects prove the answer until the next write."""
    inactive = SpotScheduleStatus(active=False, resolved=True, reason="Resolved")
    made = look(with_status(down(provider=GONE, **left), phase="Inactive", spot_schedule=inactive))
    assert made.status.shutdown is None
    goes_on = any(isinstance(action, Create) for action in actions(made))
    assert goes_on or made.status.decided_by == "Held"


def test_restored_machine_without_status_keeps_running() -> None:
    made = look(standing(provider=GONE))
    assert (made.status.phase, made.status.decided_by) == ("Active", "NeverResolved")


def test_missing_answer_keeps_no_drain_or_override_lent() -> None:
    by_override = at_rest(standing(machine(annotations={OVERRIDE: "on"}), provider=GONE)).machine.status
    draining = with_status(leaving(provider=GONE), spot_schedule=None)
    for obs in (standing(machine(by_override), provider=GONE), draining):
        status = look(obs).status
        assert (status.phase, status.decided_by) == ("ShuttingDown", "NeverResolved")


def test_provider_without_any_answer_creates_nothing() -> None:
    made = look(down(provider=GONE))
    assert (made.status.phase, made.groups) == ("Inactive", ())
    assert condition(made.status, "Ready").reason == "AwaitingSchedule"


def test_unreadable_machine_without_any_answer_is_not_removed() -> None:
    made = look(standing(provider=GONE, capi_machine=UNREADABLE))
    assert made.status.shutdown is None
    assert made.status.phase is None


# Staleness


def test_edit_of_a_provider_causes_no_write_for_30_seconds() -> None:
    obs = up(provider=_stale(seconds=29))
    made = look(obs)
    assert made.status == obs.machine.status
    assert made.wake_at == NOW + SECOND


def test_stale_answer_is_reported_after_30_seconds() -> None:
    made = look(up(provider=_stale(seconds=30)))
    assert condition(made.status, "SpotScheduleResolved").reason == "ProviderStale"
    assert (made.status.decided_by, made.status.in_schedule, made.status.phase) == ("Held", True, "Active")


def test_edit_keeps_the_report_of_an_overdue_transition() -> None:
    late = provider(nextTransitionTime=format_instant(NOW - timedelta(hours=1)))
    obs = up(provider=late)
    obs = stored(obs, look(obs))
    assert condition(obs.machine.status, "SpotScheduleResolved").reason == "ProviderStale"
    assert look(attrs.evolve(obs, provider=_stale(seconds=1))).status == obs.machine.status


# A provider whose controller may be dead


@pytest.mark.parametrize(
    ("due", "last", "reported"),
    [
        (timedelta(minutes=-6), None, True),
        (timedelta(minutes=-6), timedelta(hours=-8), True),
        (timedelta(minutes=-6), timedelta(minutes=-6), False),
        (timedelta(minutes=-4), None, False),
        (timedelta(minutes=6), None, False),
    ],
)
def test_overdue_transition_is_reported_and_the_answer_counts(
    due: timedelta, last: timedelta | None, reported: bool
) -> None:
    times = {"nextTransitionTime": format_instant(NOW + due)}
    if last is not None:
        times["lastTransitionTime"] = format_instant(NOW + last)
    made = look(up(provider=provider(**times)))
    said = condition(made.status, "SpotScheduleResolved")
    assert (said.status, said.reason == "ProviderStale") == ("True", reported)
    assert (made.status.phase, made.status.decided_by) == ("Active", "Provider")


def test_machine_is_requeued_when_a_transition_is_overdue() -> None:
    due = NOW + timedelta(minutes=1)
    assert look(up(provider=provider(nextTransitionTime=format_instant(due)))).wake_at == due + timedelta(
        minutes=5
    )


def test_transition_in_the_year_9999_is_accepted() -> None:
    made = look(up(provider=provider(nextTransitionTime="9999-12-31T23:59:59Z")))
    assert made.status.phase == "Active"


# The held answer


def test_last_resolved_answer_is_held() -> None:
    assert up().machine.status.spot_schedule == SpotScheduleStatus(
        resolved=True,
        active=True,
        reason="Resolved",
        message="TimeBasedSpotSchedule/nights is active",
        held_from="TimeBasedSpotSchedule/nights",
        last_transition_time=NOW,
        generation=1,
    )
    later = look(up(provider=provider(False)), NOW + SECOND).status.spot_schedule
    assert later is not None
    assert (later.active, later.last_transition_time) == (False, NOW + SECOND)


@pytest.mark.parametrize(
    "edit",
    [
        {"resolved": False},
        {"active": False},
        {"message": "?"},
        {"held_from": "K/old"},
        {"ignored_answer": True},
    ],
    ids=str,
)
def test_present_answer_corrects_the_stored_one(edit: dict[str, Any]) -> None:
    right = up().machine.status.spot_schedule
    assert right is not None
    made = look(with_status(up(), spot_schedule=attrs.evolve(right, **edit)))
    assert attrs.evolve(made.status.spot_schedule, changed_at=None) == right


def test_flapping_without_times_in_status_keeps_the_loan() -> None:
    edited = SpotScheduleStatus(active=True, ignored_answer=True)
    assert look(with_status(up(provider=GONE), spot_schedule=edited)).status.phase == "Active"


def test_next_transition_alone_is_written_once_a_minute() -> None:
    obs = up(
        provider=provider(nextTransitionTime=format_instant(NOW + timedelta(hours=2))),
        status_written_at=NOW - timedelta(seconds=20),
    )
    made = look(obs)
    assert made.status == obs.machine.status
    assert made.wake_at == NOW + timedelta(seconds=40)
    assert look(obs, NOW + timedelta(seconds=40)).status.next_cleanup == NOW + timedelta(hours=2)


def test_next_transition_is_written_with_other_changes() -> None:
    obs = up(
        provider=provider(active=False, nextTransitionTime=format_instant(NOW + timedelta(hours=2))),
        status_written_at=NOW,
    )
    made = look(obs)
    assert made.status.next_activation == NOW + timedelta(hours=2)
    assert made.status.next_cleanup is None


@pytest.mark.parametrize("lent", [True, False])
def test_announced_transition_stays_while_unreadable(lent: bool) -> None:
    announces = provider(lent, nextTransitionTime=format_instant(NOW + timedelta(hours=2)))
    obs = up(provider=announces) if lent else down(provider=announces)
    obs = stored(obs, look(obs))
    assert look(attrs.evolve(obs, provider=UNREADABLE)).status.next_transition == NOW + timedelta(hours=2)


def test_announced_start_is_not_an_announced_end() -> None:
    verdict = verdict_of(provider(False, nextTransitionTime=format_instant(NOW + SECOND)), _REFERENCE)
    assert announced_end(verdict, machine().status) is None


def test_unreadable_provider_does_not_delay_a_deletion() -> None:
    made = look(deleted(with_status(down(provider=Unknown("ProviderUnreadable", "?")))))
    assert made.status.phase is None
    assert [type(action).__name__ for group in made.groups for action in group.actions] == ["RemoveFinalizer"]


def test_provider_condition_is_quoted_in_brief() -> None:
    """Its condition may contain a traceback.

    A status with the whole text would be refused, and the machine could not be removed.
    """
    condition = {"type": "Ready", "status": "False", "reason": "Broken", "message": "x" * 40_000}
    view = ProviderView(generation=1, status={"active": True, "conditions": [condition]})
    found = verdict_of(Present(view), ScheduleReference(api_version="g/v1", kind="K", name="n"))
    assert found.active is None
    assert len(found.message) < 1200


# A provider that changes its answer too often

MINUTE = timedelta(minutes=1)


def _flip(obs: Observation, active: bool, minutes: float, **status: Any) -> Observation:
    """Change the provider's answer, and store the new status."""
    return at_rest(attrs.evolve(obs, provider=provider(active, **status)), NOW + minutes * MINUTE)


def _unsteady() -> Observation:
    """Return a machine that is out, and whose provider has become active by its fourth change."""
    obs = _flip(_flip(_flip(up(), False, 1), True, 2), False, 3)
    return _flip(at_rest(down(obs.machine), NOW + 3 * MINUTE), True, 4)


def test_unsteady_provider_removes_at_once() -> None:
    obs = _flip(_flip(up(), False, 1), True, 2)
    made = look(attrs.evolve(obs, provider=provider(False)), NOW + 3 * MINUTE)
    assert (made.status.phase, made.status.decided_by) == ("ShuttingDown", "Provider")
    assert "ProviderUnsteady" in events(made)
    said = condition(made.status, "SpotScheduleResolved")
    assert (said.status, said.reason) == ("True", "ProviderUnsteady")
    assert "does not join until the answer is the same for 10 minutes" in said.message


def test_unsteady_provider_creates_only_once_steady() -> None:
    obs = _unsteady()
    for minute in range(5, 21):
        obs = _flip(obs, minute % 2 == 0, minute)
        assert not actions(look(obs, NOW + minute * MINUTE))
    assert look(obs, NOW + 29 * MINUTE).wake_at == NOW + 30 * MINUTE
    assert actions(look(obs, NOW + 30 * MINUTE))


def test_ignored_answer_is_reported_as_held() -> None:
    assert _unsteady().machine.status.decided_by == "Held"


def test_steady_provider_starts_a_new_count() -> None:
    disabled = with_spec(_unsteady(), enabled=False)
    spot = look(disabled, NOW + 14 * MINUTE).status.spot_schedule
    assert spot is not None
    assert (spot.reason, spot.changed_at) == ("Resolved", None)


@pytest.mark.parametrize(
    ("third", "announced", "flaps"),
    [(11, None, True), (11.1, None, False), (5, 5, False), (5, 6, False), (5, 6.1, True)],
)
def test_three_unannounced_changes_in_ten_minutes_flap(
    third: float, announced: float | None, flaps: bool
) -> None:
    """The times are minutes. The provider's clock may be a minute ahead."""
    times = {"nextTransitionTime": format_instant(NOW + announced * MINUTE)} if announced else {}
    obs = _flip(_flip(up(), False, 1), True, 2, **times)
    made = look(attrs.evolve(obs, provider=provider(False)), NOW + third * MINUTE)
    assert ("ProviderUnsteady" in events(made)) is flaps


def test_announced_changes_always_count() -> None:
    """Each window lasts a minute. The announced end of a window counts, too."""
    obs = up()
    for minute in range(6):
        due = format_instant(NOW + (minute + 1) * MINUTE)
        obs = _flip(obs, minute % 2 == 0, minute, nextTransitionTime=due)
        spot = obs.machine.status.spot_schedule
        assert spot is not None
        assert (spot.active, spot.ignored_answer) == (minute % 2 == 0, None)
    obs = _flip(_unsteady(), False, 5, nextTransitionTime=format_instant(NOW + 8 * MINUTE))
    assert actions(look(attrs.evolve(obs, provider=provider()), NOW + 8 * MINUTE))


def test_one_announcement_covers_one_change() -> None:
    """The provider never updates its `nextTransitionTime`, which has passed."""
    obs, due = up(), format_instant(NOW + MINUTE)
    for minute in range(6):
        obs = _flip(obs, minute % 2 == 0, minute, nextTransitionTime=due)
    spot = obs.machine.status.spot_schedule
    assert spot is not None
    assert spot.reason == "ProviderUnsteady"


def test_set_back_clock_does_not_prolong_the_wait_for_a_steady_answer() -> None:
    assert actions(look(_unsteady(), NOW - 10 * MINUTE))


def test_changes_after_an_edit_always_count() -> None:
    """A user who tries a schedule expects each edit to count."""
    obs = up()
    for number in range(1, 7):
        obs = _flip(obs, number % 2 == 0, number, generation=number + 1)
        spot = obs.machine.status.spot_schedule
        assert spot is not None
        assert (spot.active, spot.changed_at) == (number % 2 == 0, None)


def test_edit_of_an_unsteady_provider_counts_at_once() -> None:
    assert actions(look(attrs.evolve(_unsteady(), provider=provider(generation=2)), NOW + 5 * MINUTE))


def test_other_provider_ends_the_flapping_at_once() -> None:
    assert actions(look(with_spec(_unsteady(), schedule=reference("weekends")), NOW + 5 * MINUTE))


def test_other_provider_inherits_no_changes() -> None:
    obs = _flip(_flip(up(), False, 1), True, 2)
    obs = at_rest(with_spec(obs, schedule=reference("weekends")), NOW + 3 * MINUTE)
    made = look(attrs.evolve(obs, provider=provider(False)), NOW + 4 * MINUTE)
    assert "ProviderUnsteady" not in events(made)


def test_window_of_zero_lets_every_change_count() -> None:
    assert actions(look(_unsteady(), NOW + 5 * MINUTE, unsteady_window=timedelta(0)))


def _flipped_without_window() -> Observation:
    """Return a machine whose provider has changed three times at noon, under a window of zero."""
    obs = up()
    for active in (False, True, False):
        obs, _ = follow(attrs.evolve(obs, provider=provider(active)), unsteady_window=timedelta(0))
    return obs


def test_window_of_zero_reports_no_flapping() -> None:
    assert condition(_flipped_without_window().machine.status, "SpotScheduleResolved").reason == "Resolved"


def test_longer_window_does_not_report_old_changes() -> None:
    assert "ProviderUnsteady" not in events(look(_flipped_without_window(), NOW + 60 * MINUTE))


# A provider that is silent or lost


@pytest.mark.parametrize(("kind", "creates"), [("TimeBasedSpotSchedule", False), ("PriceSchedule", True)])
@pytest.mark.parametrize("lost", [False, True])
def test_expired_answer_of_our_kinds_creates_nothing(kind: str, creates: bool, lost: bool) -> None:
    ends = provider(nextTransitionTime=format_instant(NOW + MINUTE))
    waited = at_rest(down(machine(schedule=reference(kind=kind)), provider=ends, cluster=GONE))
    obs = down(waited.machine, provider=GONE if lost else ends)
    assert actions(look(obs, NOW + MINUTE - SECOND))
    assert bool(actions(look(obs, NOW + MINUTE))) is creates


def test_lost_provider_causes_one_warning() -> None:
    obs, made = follow(up(provider=GONE))
    assert warnings(made) == ["ProviderNotFound"]
    assert warnings(look(attrs.evolve(obs, provider=UNREADABLE))) == []


def test_next_is_empty_while_a_stronger_rule_decides() -> None:
    obs = down(provider=provider(False, nextTransitionTime=format_instant(NOW + MINUTE)))
    held = with_status(obs, reclaim=Reclaim(state=ReclaimState.HELD))
    for out in (with_spec(obs, killSwitch=True), with_spec(obs, enabled=False), held):
        status = look(out).status
        assert (status.next_transition, status.next_activation) == (None, NOW + MINUTE)


def test_never_resolved_message_agrees_with_the_decision() -> None:
    for seen, effect in ((down, "counts as inactive"), (standing, "does not end a running loan")):
        assert condition(look(seen(provider=GONE)).status, "SpotScheduleResolved").message.endswith(effect)


@pytest.mark.parametrize(
    ("kind", "question"),
    [
        ("TimeBasedSpotSchedule", "`5spot provider run`, or `5spot controller run --with-providers`"),
        ("PrometheusSpotSchedule", "`5spot provider run --prometheus-url URL`"),
        ("LockSpotSchedule", "is its controller running?"),
    ],
)
def test_silent_provider_names_the_command_of_its_kind(kind: str, question: str) -> None:
    for silent in (Present(ProviderView()), _stale(60)):
        assert question in verdict_of(silent, attrs.evolve(_REFERENCE, kind=kind)).message


def test_overdue_built_in_provider_names_its_command() -> None:
    status = {"active": True, "nextTransitionTime": format_instant(NOW - timedelta(hours=1))}
    made = look(up(provider=Present(ProviderView(status=status))))
    assert "--with-providers" in condition(made.status, "SpotScheduleResolved").message
