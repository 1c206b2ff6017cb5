"""A machine whose composite depends on an overdue member: no loan begins, and a running one continues."""

import attrs
import pytest

from fivespot.core.api.codec import encode
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import ProviderView
from fivespot.core.decision.want.overdue_members import OverdueMembers, conditions_for
from tests.model.observations import (
    GONE,
    HOUR,
    NOW,
    UNREADABLE,
    actions,
    at_rest,
    condition,
    down,
    look,
    provider,
    reason,
    standing,
    up,
)

_MEMBER = "LockSpotSchedule/freeze"


def _unconfirmed(active: bool | None = True) -> Present[ProviderView]:
    """Return a composite whose answer has depended on an overdue member for an hour."""
    overdue = OverdueMembers(due_at=((_MEMBER, NOW - HOUR),), unconfirmed_since=NOW - HOUR)
    return provider(active, conditions=[encode(each) for each in conditions_for(overdue)])


_OUT = at_rest(down())
_WAITING = at_rest(down(provider=provider(), cluster=GONE))
"""Its schedule was active, but its Cluster was missing."""


@pytest.mark.parametrize(
    "obs",
    [down(), _OUT, down(_WAITING.machine), attrs.evolve(_OUT, capi_machine=UNREADABLE)],
    ids=["new", "out", "was wanted", "unreadable Machine"],
)
def test_unconfirmed_answer_is_stored_as_inactive(obs):
    made = look(attrs.evolve(obs, provider=_unconfirmed()))
    assert (actions(made), made.status.in_schedule, made.status.decided_by) == ((), False, "Held")
    assert f"no loan begins, because the member {_MEMBER}" in condition(made.status, "Scheduled").message


@pytest.mark.parametrize("obs", [up(), standing(_OUT.machine)], ids=["in status", "just begun"])
def test_running_loan_continues_and_is_reported_as_late(obs):
    status = at_rest(attrs.evolve(obs, provider=_unconfirmed())).machine.status
    late = condition(status, "ReturnedOnTime")
    assert (status.phase, late.reason) == ("Active", "LentTooLong")
    assert _MEMBER in late.message


def test_inactive_answer_is_not_blamed_on_the_member():
    spot = look(down(provider=_unconfirmed(active=False))).status.spot_schedule
    assert (spot.reason, spot.message) == ("Resolved", "TimeBasedSpotSchedule/nights is inactive")


def test_held_answer_begins_no_loan_if_a_member_is_overdue():
    made = look(down(_WAITING.machine, provider=_unconfirmed(active=None)))
    assert (actions(made), reason(made)) == ((), "ProviderStale")


@pytest.mark.parametrize(("active", "use"), [(True, "Unwatched"), (False, "Unwatched"), (None, "NotOffered")])
def test_time_with_an_unconfirmed_answer_is_unwatched(active, use):
    """Without any answer, the held one counts."""
    made = look(attrs.evolve(_OUT, provider=_unconfirmed(active), keeps_record=True))
    assert made.status.record.use == use
