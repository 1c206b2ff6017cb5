"""The status and the Events that a provider's controller publishes."""

from datetime import UTC, datetime, timedelta
from typing import Any

import attrs
import pytest

from fivespot.core.api import reasons
from fivespot.core.api.common import Condition, condition
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.errors import InvalidSpec
from fivespot.core.provider.answer import Inputs, LogicAnswer, StandaloneLogic
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME, PROVIDER_KINDS
from fivespot.core.provider.publish import Publication, compute_publication
from tests.core.provider.neighbours import Neighbours
from tests.support import builders

NOW = datetime(2026, 3, 2, 12, tzinfo=UTC)
LATER = NOW + timedelta(hours=3)
REFUSED = InvalidSpec("spec.active", "yes", "write true or false")


@attrs.frozen
class Says(StandaloneLogic):
    """A logic with one answer."""

    found: LogicAnswer

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:
        return self.found


def answer(active: bool | None, **more: Any) -> Says:
    return Says(LogicAnswer(active=active, **{"reason": "Reason", "message": "text", **more}))


def stated(
    logic: Any, stored: ProviderStatus | None = None, generation: int = 1, now: datetime = NOW
) -> Publication:
    return compute_publication(logic, Neighbours(), generation, stored or ProviderStatus(), now)


def ready(status: ProviderStatus) -> Condition:
    found = condition(status.conditions, "Ready")
    assert found is not None
    return found


def test_answer_is_written_with_all_fields() -> None:
    made = stated(answer(True, next_transition=LATER, timezone="Asia/Tokyo", wake_at=LATER), generation=4)
    assert made.status == ProviderStatus(
        active=True,
        observed_generation=4,
        last_transition_time=NOW,
        next_transition_time=LATER,
        effective_timezone="Asia/Tokyo",
        conditions=(
            Condition(
                type="Ready",
                status="True",
                reason="Reason",
                message="text",
                last_transition_time=NOW,
                observed_generation=4,
            ),
        ),
    )
    assert (made.answer, made.wake_at) == (True, LATER)


def test_same_answer_gives_the_same_status() -> None:
    first = stated(answer(True)).status
    assert stated(answer(True), first, now=LATER).status == first


def test_each_time_changes_only_with_its_value() -> None:
    first = stated(answer(True)).status
    second = stated(answer(True, reason="Other"), first, generation=2, now=LATER).status
    assert second.last_transition_time == NOW
    assert ready(second).last_transition_time == NOW
    third = stated(answer(False), second, generation=2, now=LATER).status
    assert third.last_transition_time == LATER
    assert ready(third).last_transition_time == NOW


@pytest.mark.parametrize("active", [True, False, None])
@pytest.mark.parametrize("none", [REFUSED, answer(None)])
def test_missing_answer_keeps_the_published_one(active: bool | None, none: Any) -> None:
    before = ProviderStatus() if active is None else stated(answer(active, next_transition=LATER)).status
    made = stated(none, before, generation=2, now=LATER)
    assert made.answer is None
    assert (made.status.active, made.status.last_transition_time) == (
        before.active,
        before.last_transition_time,
    )
    assert (ready(made.status).status, made.status.observed_generation) == ("False", 2)
    # The next transition is unknown.
    assert made.status.next_transition_time is None


def test_unsettled_answer_changes_nothing() -> None:
    before = stated(answer(True)).status
    made = stated(answer(None, settled=False, wake_at=LATER), before, generation=2)
    assert (made.status, made.wake_at, made.events) == (before, LATER, ())


def test_conditions_of_others_stay() -> None:
    other = Condition(type="Audited", status="True", reason="R", message="m", last_transition_time=NOW)
    made = stated(answer(True), ProviderStatus(conditions=(other,)))
    assert made.status.conditions[0] == other


def test_clock_before_the_build_date_gives_no_answer() -> None:
    made = compute_publication(
        answer(True), Neighbours(), 1, ProviderStatus(active=False), NOW, clock_trusted_from=LATER
    )
    assert (made.status.active, ready(made.status).reason, made.wake_at) == (False, "ClockUntrusted", LATER)


# Events


def told(made: Publication) -> list[tuple[str, str]]:
    return [(event.severity.value, event.reason) for event in made.events]


def test_changed_answer_has_an_event_and_the_first_has_none() -> None:
    first = stated(answer(True))
    assert told(first) == []
    closed = stated(answer(False), first.status)
    assert told(closed) == [("Normal", "WindowClosed")]
    assert told(stated(answer(True), closed.status)) == [("Normal", "WindowOpened")]
    assert told(stated(answer(False), closed.status, generation=2)) == []


def test_refused_spec_has_one_event_for_each_edit() -> None:
    first = stated(REFUSED)
    assert told(first) == [("Warning", "InvalidSpec")]
    assert told(stated(REFUSED, first.status)) == []
    assert told(stated(REFUSED, first.status, generation=2)) == [("Warning", "InvalidSpec")]
    assert told(stated(answer(True), first.status)) == []


def test_abstaining_has_a_normal_event() -> None:
    before = stated(answer(True)).status
    made = stated(answer(None, reason="Expired"), before)
    assert told(made) == [("Normal", "Expired")]
    assert told(stated(answer(None, reason="Expired"), made.status, generation=2)) == []


# The provider kinds

SPECS = {
    "TimeBasedSpotSchedule": builders.time_based(),
    "CapitalMarketsSchedule": builders.capital_markets(),
    "ManualSpotSchedule": builders.manual(),
    "CompositeSpotSchedule": builders.composite(),
    "PrometheusSpotSchedule": builders.prometheus(),
}


@pytest.mark.parametrize("kind", PROVIDER_KINDS, ids=lambda kind: kind.name)
def test_every_kind_reads_its_specs_and_refuses_others(kind: Any) -> None:
    """docs/api.md lists all of their reasons."""
    found = kind.read(SPECS[kind.kind.name]["spec"]).answer(NOW, Inputs(members=Neighbours()))
    assert found.reason in reasons.PROVIDER_REASONS
    with pytest.raises(InvalidSpec):
        kind.read({"unheardOf": True})


def test_provider_kinds_have_unique_names() -> None:
    assert len({kind.name for kind in PROVIDER_KINDS}) == len(PROVIDER_KIND_BY_NAME) == len(PROVIDER_KINDS)


def test_long_message_is_cut() -> None:
    made = stated(answer(None, message="x" * 100_000))
    assert len(ready(made.status).message) == 4096
