"""The answer of a ManualSpotSchedule, and what follows after its end."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from fivespot.core.errors import InvalidSpec
from fivespot.core.provider.answer import Inputs, LogicAnswer
from fivespot.core.provider.manual import read_manual
from tests.core.provider.neighbours import Neighbours

SIX = datetime(2026, 3, 2, 18, tzinfo=UTC)
SECOND = timedelta(seconds=1)


def at(now: datetime, **spec: Any) -> LogicAnswer:
    return read_manual(spec).answer(now, Inputs(members=Neighbours()))


@pytest.mark.parametrize("active", [True, False])
def test_answer_without_until_has_no_end(active: bool) -> None:
    found = at(SIX, active=active)
    assert (found.active, found.next_transition, found.wake_at) == (active, None, None)
    assert found.reason == ("SwitchedOn" if active else "SwitchedOff")


@pytest.mark.parametrize(("then", "after"), [("Active", True), ("Inactive", False)])
@pytest.mark.parametrize("active", [True, False])
def test_then_applies_from_until_on(active: bool, then: str, after: bool) -> None:
    spec = {"active": active, "until": "2026-03-02T18:00:00Z", "then": then}
    before = at(SIX - SECOND, **spec)
    assert before.active is active
    assert before.wake_at == SIX
    # An unchanged answer is no transition.
    assert before.next_transition == (SIX if active is not after else None)
    for now in (SIX, SIX + SECOND, SIX + timedelta(days=900)):
        found = at(now, **spec)
        assert (found.active, found.next_transition, found.wake_at) == (after, None, None)


def test_abstaining_is_a_transition_without_an_answer() -> None:
    spec = {"active": True, "until": "2026-03-02T19:00:00+01:00", "then": "Abstain"}
    before = at(SIX - SECOND, **spec)
    assert (before.active, before.next_transition, before.wake_at) == (True, SIX, SIX)
    found = at(SIX, **spec)
    assert (found.active, found.reason, found.next_transition, found.wake_at) == (None, "Expired", None, None)
    assert found.message == "no answer since 2026-03-02T18:00:00Z, because spec.then is Abstain"


def test_fraction_of_a_second_is_rounded_up() -> None:
    spec = {"active": True, "until": "2026-03-02T18:00:00.000001Z", "then": "Inactive"}
    assert at(SIX, **spec).active is True
    assert at(SIX, **spec).next_transition == SIX + SECOND
    assert at(SIX + SECOND, **spec).active is False


@pytest.mark.parametrize(
    ("spec", "field"),
    [
        ({}, "active"),
        ({"active": "true"}, "active"),
        ({"active": True, "until": "2026-03-02T18:00:00Z"}, "then"),
        ({"active": True, "then": "Abstain"}, "then"),
        ({"active": True, "until": "six", "then": "Active"}, "until"),
        ({"active": True, "until": "2026-03-02T18:00:00", "then": "Active"}, "until"),
        ({"active": True, "until": "2026-03-02T18:00:00Z", "then": "Maybe"}, "then"),
        ({"active": True, "since": "2026-03-02T18:00:00Z"}, "since"),
    ],
)
def test_invalid_spec_is_refused_by_field(spec: dict[str, Any], field: str) -> None:
    with pytest.raises(InvalidSpec) as refused:
        read_manual(spec)
    assert refused.value.field == field


def test_until_may_be_the_end_of_the_year_9999() -> None:
    """The next whole second would be in the year 10000, which datetime lacks."""
    found = at(SIX, active=True, until="9999-12-31T23:59:59.5Z", then="Abstain")
    assert found.active is True
