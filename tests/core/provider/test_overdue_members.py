"""Random trees of composites, compared with a plain evaluation, and single cases of overdue members."""

import random
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import NamedTuple

import attrs
import pytest

from fivespot.core.api.providers import ProviderStatus
from fivespot.core.decision.knowledge import Present
from fivespot.core.provider.timed import read_time_based
from fivespot.core.times.instant import format_instant
from tests.core.provider.namespace import ABSTAINS, HOUR, LOCK, NOW, SECOND, Namespace, Value, combine
from tests.core.provider.neighbours import MANUAL, abstains, says
from tests.support.sizes import seeds

# The rules, stated without the product


class Node(NamedTuple):
    """A provider with its plain answer, its answer without overdue providers, and those providers."""

    name: str
    released: Value
    confirmed: Value
    overdue: frozenset[str] = frozenset()


def random_leaf(rng: random.Random, here: Namespace, name: str) -> Node:
    active, kind = rng.choice([True, False]), rng.choice([LOCK, LOCK, MANUAL])
    state = rng.choice(
        [
            "healthy",
            "announces",
            "overdue",
            "overdue",
            "old time",
            "not ready",
            "abstains",
            "has expired",
            "abstains too long",
        ]
    )
    here.leaf(name, active, {"announces": NOW + HOUR, "overdue": NOW - HOUR}.get(state), kind)
    if state == "overdue":
        return Node(name, active if kind == LOCK else None, None, frozenset({f"{kind}/{name}"}))
    if state == "old time":
        here.leaf(name, active, NOW - HOUR, lastTransitionTime=format_instant(NOW - HOUR))
    if state in ("has expired", "abstains too long"):
        # Its condition Ready has last changed on 1 March.
        due = NOW - HOUR if state == "abstains too long" else datetime(2026, 3, 1, tzinfo=UTC)
        here.leaf(name, active, due, kind, ready="False", reason="Expired")
        if state == "has expired":
            return Node(name, ABSTAINS, ABSTAINS)
        return Node(name, ABSTAINS, None, frozenset({f"{kind}/{name}"}))
    if state in ("not ready", "abstains"):
        here.known[name] = abstains(active) if state == "abstains" else says(active, "False")
        value = ABSTAINS if state == "abstains" else None
        return Node(name, value, value)
    return Node(name, active, active)


def random_composites(rng: random.Random, here: Namespace) -> Iterator[Node]:
    nodes = [random_leaf(rng, here, f"leaf-{index}") for index in range(4)]
    for index in range(7):
        operator = rng.choice(["allOf", "anyOf", "not", "firstOf"])
        members = rng.sample(nodes, 1 if operator == "not" else rng.randint(1, 3))
        here.composite(f"c{index}", operator, *(each.name for each in members))
        released = combine(operator, [each.released for each in members])
        confirmed = combine(operator, [each.confirmed for each in members])
        nodes.append(
            Node(f"c{index}", released, confirmed, frozenset().union(*(it.overdue for it in members)))
        )
        yield nodes[-1]


@pytest.mark.parametrize("seed", seeds(2, 24))
def test_loans_end_as_before_and_begin_only_if_confirmed(seed: int) -> None:
    rng = random.Random(seed)
    for _ in range(10):
        here = Namespace()
        for node in random_composites(rng, here):
            verdict = here.verdict(node.name)
            assert verdict.active is (None if node.released == ABSTAINS else node.released), node
            assert here.begins_loans(node.name) is (node.confirmed is True), node
            assert [label for label, _ in verdict.overdue_members.due_at] == sorted(node.overdue), node
            stored = here.statuses[node.name]
            assert here.publish(node.name).status == stored


# Time


def test_composite_wakes_to_find_a_member_overdue() -> None:
    """The member decides nothing, so it is reported only after five minutes."""
    here = Namespace()
    here.leaf("freeze", True, NOW + HOUR)
    here.leaf("off", False)
    made = here.composite("lend", "allOf", "off", "freeze")
    while made.wake_at is not None:
        assert not made.events
        here.now = made.wake_at
        made = here.publish("lend")
    assert here.now == NOW + HOUR + 300 * SECOND
    assert [(each.reason, "LockSpotSchedule/freeze" in each.message) for each in made.events] == [
        ("MemberOverdue", True)
    ]
    assert not here.publish("lend").events


def test_outer_composite_waits_longer_than_the_inner() -> None:
    here = Namespace()
    here.leaf("freeze", True, NOW + HOUR)
    here.composite("inner", "allOf", "freeze")
    before = here.composite("outer", "allOf", "inner").status
    here.now = NOW + HOUR + 30 * SECOND
    assert here.publish("outer").status == before
    here.publish("inner")
    here.publish("outer")
    assert here.verdict("outer").overdue_members.unconfirmed_since == NOW + HOUR


def test_outer_composite_that_publishes_first_begins_no_loan() -> None:
    """At 13:00, the night begins, and only a dead provider keeps the inner composite active."""
    here = Namespace()
    here.leaf("dead", True, NOW - HOUR)
    for name, hours in (("day", "8-12"), ("night", "13-23")):
        here.kinds[name] = "TimeBasedSpotSchedule"
        here.specs[name] = read_time_based({"daysOfWeek": ["mon-sun"], "hoursOfDay": [hours]})
        here.publish(name)
    here.composite("inner", "anyOf", "day", "dead")
    here.now = NOW + HOUR
    here.publish("night")
    assert here.composite("outer", "allOf", "night", "inner").answer is True
    assert not here.begins_loans("outer")


@pytest.mark.parametrize(
    ("operator", "other", "dead", "is_announced"),
    [("allOf", True, True, True), ("allOf", False, True, False), ("anyOf", False, False, True)],
)
def test_composite_announces_its_end_but_no_unconfirmed_start(
    operator: str, other: bool, dead: bool, is_announced: bool
) -> None:
    here = Namespace()
    here.leaf("dead", dead, NOW - HOUR)
    here.leaf("other", other, NOW + HOUR)
    status = here.composite("lend", operator, "other", "dead").status
    assert status.next_transition_time == (NOW + HOUR if is_announced else None)


def test_member_that_left_an_old_time_hides_no_start() -> None:
    here = Namespace()
    here.leaf("freeze", True, NOW - HOUR, lastTransitionTime=format_instant(NOW - HOUR))
    here.leaf("night", False, NOW + HOUR)
    assert here.composite("lend", "allOf", "night", "freeze").status.next_transition_time == NOW + HOUR


def test_edit_of_an_overdue_member_does_not_hide_it() -> None:
    here = Namespace()
    here.leaf("freeze", True, NOW - HOUR)
    view = attrs.evolve(here.known["freeze"].value, generation=2, stale_since=NOW - HOUR)
    here.known["freeze"] = Present(view)
    here.composite("lend", "allOf", "freeze")
    assert here.verdict("lend").overdue_members.unconfirmed_since == NOW


def test_overdue_abstainer_begins_no_loan() -> None:
    here = Namespace()
    here.leaf("override", False, NOW - HOUR, ready="False", reason="Expired")
    here.leaf("night", True)
    assert here.composite("lend", "firstOf", "override", "night").answer is True
    assert not here.begins_loans("lend")


def test_composite_waits_for_an_abstainer_that_is_due() -> None:
    here = Namespace()
    here.leaf("override", False, NOW, ready="False", reason="Expired")
    here.leaf("night", True)
    made = here.composite("lend", "firstOf", "override", "night")
    assert (made.status, made.wake_at) == (ProviderStatus(), NOW + 30 * SECOND)
