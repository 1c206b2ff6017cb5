"""A query's answer from before the leader's start, and the composites above it."""

from datetime import datetime
from itertools import product

import pytest

from fivespot.core.api.codec import encode
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.provider.first_query import FIRST_QUERY_WAIT, query_awaited_until, with_queried
from tests.core.provider.namespace import HOUR, NOW, SECOND, Namespace, combine

QUERY = "PrometheusSpotSchedule"
OLD = ProviderStatus(active=True)


def queried(at: datetime, *, has_result: bool) -> ProviderStatus:
    return with_queried(OLD, at, at, has_result=has_result)


def test_only_an_active_answer_awaits_the_query(subtests: pytest.Subtests) -> None:
    for operator, old, night in product(("allOf", "anyOf", "firstOf"), (True, False), (True, False)):
        with subtests.test(operator=operator, old=old, night=night):
            here = Namespace(leading_since=NOW)
            here.leaf("queue", old, kind=QUERY)
            here.leaf("night", night)
            inner = here.composite("inner", operator, "queue", "night").status.active
            outer = here.composite("outer", "not", "inner").status.active
            active = None if combine(operator, [None, night]) is None else True
            assert (inner, outer) == ((active, False) if combine(operator, [old, night]) else (False, active))


def test_waiting_composite_below_not_ends_a_loan() -> None:
    """The inner composite has missed the start that it announced."""
    here = Namespace()
    here.leaf("queue", True, kind=QUERY)
    here.leaf("night", False, NOW + HOUR)
    here.composite("inner", "allOf", "night", "queue")
    assert here.composite("outer", "not", "inner").status.active
    here.now = here.leading_since = NOW + 2 * HOUR
    here.leaf("night", True)
    assert here.publish("inner").status.active is False
    assert here.publish("outer").status.active is False


@pytest.mark.parametrize(("operator", "published"), [("anyOf", None), ("allOf", True)])
def test_overdue_member_and_old_query_begin_no_loan(operator: str, published: bool | None) -> None:
    here = Namespace(leading_since=NOW)
    here.leaf("queue", True, kind=QUERY)
    here.leaf("lock", True, NOW - HOUR)
    assert here.composite("lend", operator, "lock", "queue").status.active is published
    assert not here.begins_loans("lend")


@pytest.mark.parametrize("has_ended", [False, True])
def test_active_composite_publishes_its_new_end(has_ended: bool) -> None:
    here = Namespace()
    here.leaf("queue", True, kind=QUERY)
    here.leaf("night", True, NOW + 2 * HOUR)
    here.composite("lend", "allOf", "night", "queue")
    here.now = here.leading_since = NOW + (3 if has_ended else 1) * HOUR
    here.leaf("night", True, NOW + 5 * HOUR)
    assert here.publish("lend").status.next_transition_time == NOW + (2 if has_ended else 5) * HOUR


def test_simulation_awaits_no_query() -> None:
    here = Namespace()
    conditions = encode(queried(NOW, has_result=False))["conditions"]
    here.leaf("queue", True, kind=QUERY, ready=None, conditions=conditions)
    assert here.composite("lend", "allOf", "queue").status.active


def test_wait_ends_if_the_first_query_never_does() -> None:
    running = queried(NOW, has_result=False)
    end = NOW + FIRST_QUERY_WAIT
    assert query_awaited_until(running, NOW - HOUR, end - SECOND) == end
    assert query_awaited_until(running, NOW - HOUR, end) is None


def test_clock_that_is_set_back_costs_no_wait_or_write() -> None:
    assert query_awaited_until(queried(NOW, has_result=False), NOW, NOW - HOUR) is None
    ended = with_queried(OLD, NOW, NOW - HOUR, has_result=True)
    assert with_queried(ended, NOW, NOW - HOUR + SECOND, has_result=True) == ended


def test_new_or_edited_query_is_not_marked() -> None:
    for status in (ProviderStatus(), queried(NOW, has_result=True)):
        assert with_queried(status, NOW, NOW + HOUR, has_result=False) == status
