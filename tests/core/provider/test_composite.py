"""Composites: truth tables, members that abstain, and invalid references."""

import itertools
from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta
from typing import Any

import attrs
import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.core.api.codec import encode
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown
from fivespot.core.decision.observation import ProviderView
from fivespot.core.errors import InvalidSpec
from fivespot.core.provider.answer import Inputs, Logic, LogicAnswer
from fivespot.core.provider.composite import Composite, read_composite
from fivespot.core.provider.forecast import Forecast
from fivespot.core.provider.manual import read_manual
from fivespot.core.provider.publish import compute_publication
from fivespot.core.provider.timed import read_time_based
from tests.core.provider.neighbours import COMPOSITE, Neighbours, abstains, says, spec_ref
from tests.model.observations import stale_provider

NOW = datetime(2026, 3, 2, 12, tzinfo=UTC)
ANSWERS = (True, False, None)


def hour(hours: int) -> str:
    return f"{NOW + timedelta(hours=hours):%Y-%m-%dT%H:%M:%SZ}"


def ask(operator: str, *members: Known[ProviderView], now: datetime = NOW) -> LogicAnswer:
    """Return the answer of an operator over the members m0, m1, ..."""
    known = {f"m{n}": member for n, member in enumerate(members)}
    return read_composite({operator: [spec_ref(name) for name in known]}).answer(
        now, Inputs(members=Neighbours(known))
    )


def member(answer: bool | None) -> Known[ProviderView]:
    return says(answer) if answer is not None else Unknown("ProviderUnreadable", "403")


# Kleene's tables (S. C. Kleene, Introduction to Metamathematics, 1952, section 64), strongest truth first.


def kleene_and(*answers: bool | None) -> bool | None:
    order: list[bool | None] = [False, None, True]
    return min(answers, key=order.index)


def kleene_or(*answers: bool | None) -> bool | None:
    order: list[bool | None] = [False, None, True]
    return max(answers, key=order.index)


@pytest.mark.quick(0)
@pytest.mark.parametrize(("operator", "table"), [("allOf", kleene_and), ("anyOf", kleene_or)])
@pytest.mark.parametrize("count", [1, 2, 3, 4])
def test_operator_follows_its_truth_table(
    operator: str, table: Callable[..., bool | None], count: int
) -> None:
    for answers in itertools.product(ANSWERS, repeat=count):
        found = ask(operator, *map(member, answers))
        assert found.active is table(*answers), answers
        assert (
            found.reason
            == {True: "MembersActive", False: "MembersInactive", None: "MemberUnresolved"}[found.active]
        )


@pytest.mark.parametrize(("said", "answer"), [(True, False), (False, True), (None, None)])
def test_not_inverts_its_member(said: bool | None, answer: bool | None) -> None:
    assert ask("not", member(said)).active is answer


@pytest.mark.parametrize(
    "unknown",
    [
        Absent(live=True, why="ProviderNotFound"),
        Absent(live=True, why="ProviderCRDNotInstalled"),
        Unknown("ProviderUnreadable", "500"),
        says(None),
        says(True, "False", "InvalidSpec"),
        # A provider that is not Ready for another reason does not abstain.
        says(True, "Unknown", "Expired"),
        Present(
            ProviderView(
                generation=2,
                status={"active": True, "observedGeneration": 1},
                stale_since=NOW - timedelta(hours=1),
            )
        ),
    ],
)
def test_first_of_does_not_skip_an_unknown_member(unknown: Known[ProviderView]) -> None:
    found = ask("firstOf", unknown, says(active=True))
    assert found.active is None
    assert found.reason == "MemberUnresolved"
    assert "ManualSpotSchedule/m0" in found.message


@pytest.mark.parametrize("answer", [True, False])
def test_first_of_skips_members_that_abstain(answer: bool) -> None:
    """It does not matter whether they ever had an answer."""
    before = (abstains(active=not answer), abstains(active=None))
    found = ask("firstOf", *before, says(answer), says(not answer))
    assert found.active is answer
    assert "ManualSpotSchedule/m2 is" in found.message


def test_stale_abstention_is_not_skipped() -> None:
    old = abstains()
    assert isinstance(old, Present)
    edited = Present(attrs.evolve(old.value, generation=2, stale_since=NOW - timedelta(hours=1)))
    assert ask("firstOf", edited, says(active=True)).active is None


def test_composite_abstains_if_all_members_of_first_of_do() -> None:
    found = ask("firstOf", abstains(), abstains())
    assert (found.active, found.reason) == (None, "Expired")
    above = ask("firstOf", says(True, "False", found.reason), says(active=False))
    assert above.active is False


@pytest.mark.parametrize("operator", ["allOf", "anyOf", "not"])
def test_abstaining_member_is_unknown_to_other_operators(operator: str) -> None:
    assert ask(operator, abstains()).reason == "MemberUnresolved"


# Until when, and since when


def due(active: bool, hours: int | None) -> Known[ProviderView]:
    return says(active) if hours is None else says(active, nextTransitionTime=hour(hours))


@pytest.mark.parametrize(
    ("operator", "members", "hours"),
    [
        # The first to change decides.
        ("anyOf", [(False, 4), (False, 2), (False, None)], 2),
        ("allOf", [(True, 4), (True, 2)], 2),
        ("not", [(True, 7)], 7),
        ("firstOf", [(True, 6), (False, 1)], 6),
        ("anyOf", [(True, 3), (False, None)], 3),
        # What a member does after its next transition is not known.
        ("anyOf", [(True, 3), (True, 5)], None),
        ("anyOf", [(True, 3), (False, 1)], None),
        ("allOf", [(False, 3), (True, 1)], None),
        ("anyOf", [(True, 3), (True, None)], None),
        ("allOf", [(True, None), (True, None)], None),
    ],
)
def test_unknown_kinds_announce_only_certain_transitions(
    operator: str, members: list[tuple[bool, int | None]], hours: int | None
) -> None:
    found = ask(operator, *(due(active, at) for active, at in members))
    assert found.next_transition == (None if hours is None else NOW + timedelta(hours=hours))
    # Changes of its members requeue it. It wakes only to find a member overdue.
    overdue_at = [NOW + timedelta(hours=at, seconds=30) for _, at in members if at is not None]
    assert found.wake_at == min(overdue_at, default=None)


def opened(hours: Iterable[int]) -> Logic:
    """Return a schedule that is open in these hours of every day."""
    return read_time_based({"daysOfWeek": ["mon-sun"], "hoursOfDay": [str(at) for at in hours]})


def over_specs(
    operator: str, *specs: Logic, now: datetime = NOW, at: datetime | None = None
) -> tuple[Composite, LogicAnswer, Neighbours]:
    """Return the answer at `now` of an operator over schedules that published their status at `at`."""
    known, logics = {}, {f"m{n}": logic for n, logic in enumerate(specs)}
    for name, logic in logics.items():
        told = compute_publication(logic, Neighbours(), 1, ProviderStatus(), at or now).status
        known[name] = Present(ProviderView(generation=1, status=encode(told)))
    composite = read_composite({operator: [spec_ref(name) for name in known]})
    members = Neighbours(known, logics)
    return composite, composite.answer(now, Inputs(members=members)), members


def test_overlapping_windows_end_with_the_last() -> None:
    """09:00 to 12:00, or 11:00 to 15:00."""
    early, late = opened(range(9, 12)), opened(range(11, 15))
    ten = NOW.replace(hour=10)
    composite, found, members = over_specs("anyOf", early, late, now=ten)
    assert found.next_transition == NOW.replace(hour=15)
    assert Forecast(members, ten, searches_past=True).find_change_time(composite, active=True) == NOW.replace(
        hour=9
    )


def test_answer_begins_when_an_override_has_ended() -> None:
    """The schedule opened at 09:00, during the override."""
    override = read_manual({"active": False, "until": hour(-2), "then": "Abstain"})
    composite, _, members = over_specs("firstOf", override, opened(range(9, 15)))
    assert Forecast(members, NOW, searches_past=True).find_change_time(
        composite, active=True
    ) == NOW - timedelta(hours=2)


_HOURS = st.sets(st.integers(0, 23), min_size=1, max_size=23)


@pytest.mark.quick(0)
@given(st.sampled_from(["allOf", "anyOf", "firstOf"]), st.lists(_HOURS, min_size=1, max_size=3))
def test_composite_of_schedules_finds_both_ends_of_its_answer(operator: str, members: list[set[int]]) -> None:
    composite, found, known = over_specs(operator, *map(opened, members))
    combine = {"allOf": all, "anyOf": any, "firstOf": lambda answers: next(iter(answers))}[operator]
    day = [combine(at in hours for hours in members) for at in range(24)]
    assert found.active is day[NOW.hour]
    after = next((h for h in range(1, 24) if day[(NOW.hour + h) % 24] is not found.active), None)
    before = next((h for h in range(1, 24) if day[(NOW.hour - h) % 24] is not found.active), None)
    since = Forecast(known, NOW, searches_past=True).find_change_time(composite, day[NOW.hour])
    assert found.next_transition == (after and NOW + timedelta(hours=after))
    assert since == (before and NOW - timedelta(hours=before - 1))


@pytest.mark.parametrize("operator", ["anyOf", "allOf"])
def test_composite_waits_for_members_that_change_together(operator: str) -> None:
    """One schedule closes when the other opens. None or only one of them has published that yet."""
    noon = (opened(range(9, 12)), opened(range(12, 15)))
    _, found, _ = over_specs(operator, *noon, at=NOW - timedelta(hours=1))
    assert (found.settled, found.wake_at) == (False, NOW + timedelta(seconds=30))
    late = NOW + timedelta(seconds=30)
    assert over_specs(operator, *noon, now=late, at=NOW - timedelta(hours=1))[1].settled


# Stale members


def test_composite_waits_for_an_edited_member() -> None:
    edited = NOW - timedelta(seconds=10)
    found = ask("allOf", says(active=True), stale_provider(edited))
    assert (found.active, found.settled, found.wake_at) == (None, False, edited + timedelta(seconds=30))
    old = ask("allOf", stale_provider(edited), now=edited + timedelta(seconds=30))
    assert (old.active, old.settled, old.reason) == (None, True, "MemberUnresolved")


def test_permanent_failure_does_not_wait_for_a_stale_member() -> None:
    assert ask("allOf", member(None), stale_provider(NOW)).settled is True


# References


def over(*names: str) -> Any:
    return read_composite({"allOf": [spec_ref(name, COMPOSITE) for name in names]})


def below(**edges: tuple[str, ...]) -> Neighbours:
    return Neighbours(
        {name: says(active=True) for at, names in edges.items() for name in (at, *names)},
        {name: over(*names) for name, names in edges.items()},
    )


def test_reference_cycle_is_named_with_its_path() -> None:
    found = over("b").answer(NOW, Inputs(members=below(b=("c",), c=("a",), a=("b",))))
    assert (found.active, found.reason) == (None, "ReferenceCycle")
    way = " -> ".join(f"CompositeSpotSchedule/{name}" for name in "bcab")
    assert found.message == f"the references form a cycle: {way}"


def test_self_reference_is_a_cycle() -> None:
    assert over("a").answer(NOW, Inputs(members=below(a=("a",)))).reason == "ReferenceCycle"


def test_diamond_of_references_is_no_cycle() -> None:
    found = over("b", "c").answer(NOW, Inputs(members=below(b=("d",), c=("d",), d=("leaf",))))
    assert found.active is True


@pytest.mark.parametrize(("depth", "reason"), [(8, "MembersActive"), (9, "ReferencesTooDeep")])
def test_eight_levels_of_composites_are_allowed(depth: int, reason: str) -> None:
    edges = {f"c{n}": (f"c{n + 1}",) for n in range(1, depth)}
    edges[f"c{depth - 1}"] = ("leaf",)
    assert over("c1").answer(NOW, Inputs(members=below(**edges))).reason == reason


@pytest.mark.quick(0)
def test_long_chains_and_wide_references_are_answered_fast() -> None:
    chain = {f"c{n}": (f"c{n + 1}",) for n in range(5000)}
    assert over("c0").answer(NOW, Inputs(members=below(**chain))).reason == "ReferencesTooDeep"
    wide = {f"l{n}": tuple(f"l{n + 1}" for _ in range(32)) for n in range(6)}
    assert over(*["l0"] * 32).answer(NOW, Inputs(members=below(**wide))).active is True


@pytest.mark.parametrize(
    "spec",
    [
        {},
        {"allOf": []},
        {"allOf": [spec_ref("a")], "anyOf": [spec_ref("b")]},
        {"not": [spec_ref("a"), spec_ref("b")]},
        {"firstOf": [{"kind": "ManualSpotSchedule", "name": "a"}]},
        {"firstOf": [spec_ref("../b")]},
        {"anyOf": [spec_ref("a")] * 33},
    ],
)
def test_invalid_operator_is_refused(spec: dict[str, Any]) -> None:
    with pytest.raises(InvalidSpec):
        read_composite(spec)


def test_five_members_without_an_answer_are_named() -> None:
    found = ask("allOf", *[member(None)] * 32)
    assert found.message.count("ManualSpotSchedule/") == 10  # The name of each member occurs twice.
    assert found.message.endswith("; and 27 more")


def test_composite_waits_for_a_renewed_override() -> None:
    """The user has just set a new end."""
    old = abstains()
    assert isinstance(old, Present)
    edited = Present(attrs.evolve(old.value, generation=2, stale_since=NOW - timedelta(seconds=1)))
    found = ask("firstOf", edited, says(active=True))
    assert (found.active, found.settled, found.wake_at) == (None, False, NOW + timedelta(seconds=29))


@pytest.mark.parametrize(("operator", "said"), [("allOf", True), ("not", False)])
def test_overdue_member_of_our_kinds_is_unknown(operator: str, said: bool) -> None:
    found = ask(operator, says(said, nextTransitionTime=hour(-3)))
    assert (found.active, found.settled) == (None, True)
    assert "overdue" in found.message
