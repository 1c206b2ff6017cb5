"""Whether a match belongs to the loan of a plain Node."""

from datetime import UTC, datetime

import attrs
import pytest

from fivespot.core.agent.node import node_state
from fivespot.core.agent.owner.delivery import Match, was_lent_at_match
from fivespot.core.names import LENT_SINCE
from tests.core.agent.rules.steps import JOINED

NOW = datetime(2026, 3, 2, 18, 1, tzinfo=UTC)
WRONG_CLOCK = datetime(1999, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize(
    ("since", "known", "waited", "counts"),
    [
        ("18:00:00", "", 60.9, True),
        ("18:00:00", "", 61.1, False),
        ("18:00:00", "u 2026-03-01T18:00:00Z", 3600, False),
        ("18:00:00", "u 2026-03-02T18:00:00Z", 3600, True),
        ("18:00:00", "u", 3600, True),  # the Node was open before a machine claimed it
        # The controller's clock may be ahead.
        ("18:01:00", "", 2, True),
        ("18:01:00", "", 4, False),
        ("18:05:00", "", 60, True),
        ("soon", "", 60, True),
    ],
)
def test_match_counts_from_the_start_of_the_loan(since: str, known: str, waited: float, counts: bool) -> None:
    metadata = {"uid": "u", "resourceVersion": "1", "creationTimestamp": "2025-01-01T00:00:00Z"}
    node = node_state({"metadata": {**metadata, "annotations": {LENT_SINCE: f"2026-03-02T{since}Z"}}}, NOW)
    assert (
        was_lent_at_match(Match(reason="", at=WRONG_CLOCK, uptime=100, uid=known), node, 100 + waited)
        is counts
    )


@pytest.mark.parametrize(
    ("known", "age", "waited", "counts"),
    [
        ("new", 0, 60, True),
        ("old", 60, 58.9, True),
        ("old", 60, 59.1, False),
        ("old", 0, 0.2, False),
        # There was no Node at the last read.
        ("", 60, 58.9, True),
        ("", 60, 59.1, False),
        ("", 0, 0.2, True),
        ("", 0, 0.3, False),
        # The agent had read nothing yet.
        (None, 60, 59.9, True),
        (None, 60, 60.1, False),
    ],
)
def test_match_counts_from_the_creation_of_a_node(
    known: str | None, age: int, waited: float, counts: bool
) -> None:
    match = Match(reason="", at=WRONG_CLOCK, uptime=100, uid=known)
    assert was_lent_at_match(match, attrs.evolve(JOINED, age=age), 100 + waited) is counts
