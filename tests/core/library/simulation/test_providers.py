"""Manual and composite providers in a simulation."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from fivespot.core import Fleet, simulate
from fivespot.core.library.explanation import answers, explain
from tests.core.library.simulation.provider_manifests import composite, machine_on, manual, nights

NOON = datetime(2026, 3, 2, 12, tzinfo=UTC)


def story(name: str, *documents: dict[str, Any], hours: int = 24) -> list[tuple[int, bool | None]]:
    """Return the answers of a provider from noon on, with the hours since noon."""
    run = simulate(Fleet.from_documents(documents), start=NOON, end=NOON + timedelta(hours=hours))
    (found,) = [provider for provider in run.providers if provider.name == name]
    return [((interval.start - NOON) // timedelta(hours=1), interval.active) for interval in found.intervals]


OVERRIDE = {"active": True, "until": "2026-03-02T18:00:00Z", "then": "Abstain"}


def test_override_in_front_of_a_schedule_ends_by_itself() -> None:
    documents = (
        composite("front", "firstOf", "tonight", "TimeBasedSpotSchedule/nights"),
        manual("tonight", **OVERRIDE),
        nights(),
        machine_on("CompositeSpotSchedule", "front"),
    )
    assert story("front", *documents) == [(0, True), (6, False), (8, True), (10, False)]
    run = simulate(Fleet.from_documents(documents), start=NOON, end=NOON + timedelta(hours=24))
    active = [
        (interval.start.hour, interval.end.hour)
        for interval in run.machines[0].intervals
        if interval.phase.value == "Active"
    ]
    assert active == [(12, 18), (20, 22)]


def test_machine_keeps_its_state_while_its_provider_abstains() -> None:
    documents = (manual("tonight", **OVERRIDE), machine_on("ManualSpotSchedule", "tonight"))
    assert story("tonight", *documents) == [(0, True), (6, None)]
    run = simulate(Fleet.from_documents(documents), start=NOON, end=NOON + timedelta(hours=24))
    assert [change.after.value for change in run.changes if change.after is not None][-1] == "Active"


def test_order_of_documents_does_not_matter() -> None:
    """A composite must not count as unresolved at the start because its members were not computed yet."""
    documents = [
        composite("top", "allOf", "CompositeSpotSchedule/middle", "yes"),
        composite("middle", "not", "no"),
        manual("no", active=False),
        manual("yes", active=True),
    ]
    for order in (documents, documents[::-1]):
        assert story("top", *order) == [(0, True)]


def test_change_passes_all_composites_at_once() -> None:
    documents = [
        composite("top", "anyOf", "CompositeSpotSchedule/middle"),
        composite("middle", "allOf", "TimeBasedSpotSchedule/nights", "yes"),
        nights(),
        manual("yes", active=True),
    ]
    assert story("top", *documents) == [(0, False), (8, True), (10, False)]


@pytest.mark.parametrize(
    "members", [("CompositeSpotSchedule/other",), ("CompositeSpotSchedule/ring",), ("missing",)]
)
def test_composite_without_a_decision_has_no_answer(members: tuple[str, ...]) -> None:
    documents = [
        composite("ring", "allOf", *members),
        composite("other", "allOf", "CompositeSpotSchedule/ring"),
    ]
    assert story("ring", *documents) == [(0, None)]


def test_explain_computes_answers_for_an_instant() -> None:
    documents = (
        composite("front", "firstOf", "tonight", "TimeBasedSpotSchedule/nights"),
        manual("tonight", **OVERRIDE),
        nights(),
        machine_on("CompositeSpotSchedule", "front"),
    )
    fleet = Fleet.from_documents(documents)
    found = explain(fleet, "desk-1", NOON)
    assert (found.verdict.active, found.computed, found.next_transition) == (
        True,
        True,
        NOON + timedelta(hours=6),
    )
    later = {answer.name: answer for answer in answers(fleet, NOON + timedelta(hours=7))}
    assert (later["front"].verdict.active, later["front"].decided_by) == (False, "MembersInactive")
    assert later["tonight"].decided_by == "Expired"


def test_explain_with_stored_status_computes_nothing() -> None:
    """A composite with a status keeps it, whatever its members answer."""
    front = composite("front", "allOf", "yes")
    front["status"] = {"active": False, "observedGeneration": 1}
    documents = [front, manual("yes", active=True), machine_on("CompositeSpotSchedule", "front")]
    found = explain(Fleet.from_documents(documents), "desk-1", NOON, stored=True)
    assert (found.verdict.active, found.computed) == (False, False)


def test_composite_is_shown_in_the_zone_of_its_schedules() -> None:
    def zone_with(*zones: str) -> str:
        schedules = [nights(f"n{number}") for number in range(len(zones))]
        for schedule, zone in zip(schedules, zones, strict=True):
            schedule["spec"]["timezone"] = zone
        names = [f"TimeBasedSpotSchedule/{schedule['metadata']['name']}" for schedule in schedules]
        front = composite("front", "firstOf", "toggle", *names)
        fleet = Fleet.from_documents((front, manual("toggle", active=True), *schedules))
        return next(found.timezone for found in answers(fleet, NOON) if found.name == "front")

    assert zone_with("Asia/Tokyo") == "Asia/Tokyo"
    assert zone_with("Asia/Tokyo", "Europe/Berlin") == "UTC"


def test_last_transition_is_the_start_of_the_answer() -> None:
    for schedule, since in ((nights("s"), NOON - timedelta(hours=14)), (manual("s", active=True), None)):
        fleet = Fleet.from_documents([machine_on(schedule["kind"], "s"), schedule])
        for found in (explain(fleet, "desk-1", NOON), *answers(fleet, NOON)):
            assert (found.verdict.last_transition, found.since) == (since, since)
