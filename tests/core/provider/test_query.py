"""The history of a query's results."""

from hypothesis import given
from hypothesis import strategies as st

from fivespot.core.provider.query import QueryError, QueryHistory, QueryResult, add_result

YES, NO = QueryResult(True), QueryResult(False)
DOWN = QueryError("QueryFailed", "no answer").result
NAN = QueryError("QueryUnusable", "a sample is NaN").result


def after(*results: QueryResult) -> QueryHistory:
    """Return the history of attempts that are 10 s apart."""
    history: QueryHistory | None = None
    for number, result in enumerate(results):
        history = add_result(history, result, number * 10.0)
    assert history is not None
    return history


def test_first_failure_after_an_answer_is_only_counted() -> None:
    history = after(YES, YES, DOWN)
    assert (history.result, history.failures, history.lasted_seconds) == (YES, 1, 10)
    assert after(YES, DOWN, YES).lasted_seconds == 20


def test_second_failure_in_a_row_replaces_the_answer() -> None:
    assert after(YES, DOWN, DOWN).result == DOWN
    assert after(YES, DOWN, NAN).result == NAN
    assert after(YES, DOWN, DOWN, YES).lasted_seconds == 0


def test_failure_before_any_answer_counts_at_once() -> None:
    assert after(DOWN).result == DOWN


def test_same_failure_keeps_the_first_detail() -> None:
    """Otherwise, each attempt would cause a status write."""
    first, second = (QueryError("QueryFailed", "error", f"from port {port}").result for port in (1, 2))
    assert after(first, second).result.text == "error: from port 1"


@given(st.lists(st.sampled_from([YES, NO, DOWN, NAN]), min_size=1, max_size=30))
def test_history_begins_with_the_last_run_of_equal_results(results: list[QueryResult]) -> None:
    counts = [
        (number * 10.0, result)
        for number, result in enumerate(results)
        if result.active is not None or number == 0 or results[number - 1].active is None
    ]
    until, last = counts[-1]
    since = until
    for at, result in reversed(counts):
        if result.active is not last.active:
            break
        since = at
    history = after(*results)
    assert (history.result, history.since, history.until) == (last, since, until)
