"""A forecast follows the change that a provider announces, if it cannot compute that provider."""

from datetime import timedelta
from typing import Any

import pytest

from fivespot.cli.diff.rules.difference import compare
from fivespot.cli.shared.views.rules.overview import of_cluster
from fivespot.core import Fleet, Run, explain, simulate
from fivespot.core.library.simulation.delays import NO_DELAYS
from fivespot.core.pool.offers import stored_offer
from fivespot.core.times.instant import format_instant
from tests.support import builders
from tests.support.announcing import KINDS, following, freeze, reference_to
from tests.support.builders import Manifest
from tests.support.desks import MONDAY, WEEK, nights, stored

HOUR = timedelta(hours=1)
TUESDAY = MONDAY + 24 * HOUR
LOCK = KINDS[0]
each_kind = pytest.mark.parametrize("kind", KINDS)
each_depth = pytest.mark.parametrize("depth", [0, 2])
both_answers = pytest.mark.parametrize("active", [True, False])


def week(documents: list[Manifest], *script: Any) -> Run:
    fleet = Fleet.from_documents(documents)
    return simulate(fleet, start=MONDAY, end=MONDAY + WEEK, script=script, delays=NO_DELAYS)


def hours(documents: list[Manifest], *script: Any) -> float:
    return week(documents, *script).machines[0].hours_active


@each_kind
@each_depth
@both_answers
def test_run_follows_the_change_and_doubts_the_rest(kind: str, depth: int, active: bool) -> None:
    run = week(following(freeze(kind, active=active, until=TUESDAY), depth))
    assert run.machines[0].hours_active == (24 if active else 144)
    (warning,) = run.warnings
    assert warning.startswith(f"{kind} default/cab")
    assert f"turn {'inactive' if active else 'active'} at 2026-03-03T00:00:00Z; its later answers" in warning


@each_kind
@both_answers
@pytest.mark.parametrize("until", [MONDAY - HOUR, MONDAY])
def test_passed_announcement_turns_nothing(kind: str, active: bool, until: Any) -> None:
    run = week(following(freeze(kind, active=active, until=until)))
    assert [interval.active for interval in run.providers[0].intervals] == [active]
    assert f"{format_instant(until)} is in the past" in run.warnings[0]


@each_depth
def test_run_after_the_change_agrees_with_explain(depth: int) -> None:
    export = Fleet.from_documents(stored(following(freeze(LOCK, active=False, until=TUESDAY), depth), MONDAY))
    run = simulate(export, start=TUESDAY + HOUR, end=TUESDAY + 2 * HOUR, delays=NO_DELAYS)
    assert (run.machines[0].hours_active, explain(export, "desk", run.start).target.up) == (1, True)


def test_announcement_that_was_fulfilled_turns_nothing() -> None:
    provider = freeze(LOCK, active=True, until=TUESDAY, lastTransitionTime=format_instant(TUESDAY))
    assert explain(Fleet.from_documents(following(provider)), "desk", TUESDAY + HOUR).target.up


def test_export_shows_that_an_announcement_was_missed() -> None:
    export = stored(following(freeze(LOCK, active=True, until=MONDAY)), TUESDAY)
    assert explain(Fleet.from_documents(export), "desk", TUESDAY).target.up


def test_members_that_change_together_leave_no_gap() -> None:
    ending = freeze(LOCK, active=True, until=TUESDAY, name="ending")
    beginning = freeze(LOCK, active=False, until=TUESDAY, name="beginning")
    either = builders.composite(anyOf=[reference_to(ending), reference_to(beginning)])
    run = week([*following(either), ending, beginning])
    assert (run.machines[0].transitions, len(run.warnings)) == (0, 2)


@each_kind
def test_nights_go_on_after_the_end_of_a_freeze(kind: str) -> None:
    provider = freeze(kind, active=False, until=TUESDAY + 12 * HOUR)
    both = builders.composite(allOf=[builders.reference(), reference_to(provider)])
    assert hours([*following(both), nights(), provider]) == 5 * 12 + 5.5


@each_kind
@pytest.mark.parametrize(("at", "lent"), [(0, 168), (10, 168), (24, 168), (30, 162)])
def test_answer_of_a_script_wins(kind: str, at: int, lent: int) -> None:
    documents = following(freeze(kind, active=True, until=TUESDAY), depth=1)
    assert hours(documents, {"at": MONDAY + at * HOUR, "answer": "cab", "active": True}) == lent


@each_kind
@each_depth
@both_answers
def test_explanation_turns_at_the_announced_time(kind: str, depth: int, active: bool) -> None:
    fleet = Fleet.from_documents(following(freeze(kind, active=active, until=TUESDAY), depth))
    before = explain(fleet, "desk", TUESDAY - HOUR)
    after = explain(fleet, "desk", TUESDAY + HOUR)
    assert (before.target.up, before.until) == (active, TUESDAY)
    assert (after.target.up, after.since, after.until) == (not active, TUESDAY, None)


@pytest.mark.parametrize(
    ("kind", "until", "lost"), [*((kind, TUESDAY, 144) for kind in KINDS), (LOCK, MONDAY - HOUR, 0)]
)
def test_diff_counts_the_announced_freeze(kind: str, until: Any, lost: int) -> None:
    old = Fleet.from_documents(following(builders.manual()))
    new = Fleet.from_documents(following(freeze(kind, active=True, until=until)))
    difference = compare(old, new, MONDAY, MONDAY + WEEK)
    assert (difference.hours_lost, difference.leaving) == (lost, {})


@each_kind
@each_depth
@both_answers
def test_status_and_pool_name_the_same_change(kind: str, depth: int, active: bool) -> None:
    documents = following(freeze(kind, active=active, until=TUESDAY), depth)
    fleet = Fleet.from_documents(stored(documents, MONDAY))
    (change,) = of_cluster(fleet, MONDAY).next_changes()
    offer = stored_offer(fleet.machines[0].view, None, MONDAY)
    assert offer is not None
    assert (change.at, change.joins) == (offer.changes_at, not offer.is_on) == (TUESDAY, not active)
