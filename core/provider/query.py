"""A query that is repeated outside the cluster, and its results. Times are seconds of a monotonic clock."""

from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.own_server import OwnServer
from fivespot.core.errors import FivespotError
from fivespot.core.texts.phrases import one_line
from fivespot.core.times.retry import doubling_delay

_DETAIL_LENGTH: Final = 300
_NO_SERVER: Final = (
    "no Prometheus server is configured: the operator starts the provider with --prometheus-url"
)


@attrs.frozen(kw_only=True)
class Query:
    """A PromQL query of a schedule.

    Attributes:
        text: the PromQL expression.
        interval: seconds between two attempts.
        hold: `spec.for`, the seconds for which a changed result must last before it is published.
        own_server: the server that the schedule names itself.
        hold_if_empty: whether a result without samples is no answer, instead of false.
    """

    text: str
    interval: int
    hold: int
    own_server: OwnServer = OwnServer()
    hold_if_empty: bool = False


@attrs.frozen
class QueryResult:
    """The result of one attempt.

    Attributes:
        active: the truth of the query; None if the attempt failed.
        reason: reason of the condition `Ready` after a failure.
        message: what failed, and the remedy.
        detail: the server's own words. They may differ at each attempt, so they are not compared: each new
            text would be another write of the status.
    """

    active: bool | None
    reason: str = ""
    message: str = ""
    detail: str = attrs.field(default="", eq=False)

    @property
    def text(self) -> str:
        """Why the query has failed, for the condition Ready: our message, then the server's own words."""
        return f"{self.message}: {self.detail}" if self.detail else self.message


class QueryError(FivespotError):
    """A query has no truth value; `result` says why."""

    def __init__(self, reason: str, message: str, detail: str = "") -> None:
        self.result = QueryResult(
            active=None, reason=reason, message=message, detail=one_line(detail, _DETAIL_LENGTH)
        )
        super().__init__(self.result.text)


@attrs.frozen(kw_only=True)
class QueryHistory:
    """The result that counts, and how long it has lasted.

    Attributes:
        result: the last result, unless it is the first failure after an answer.
        since: time of the first attempt with this result.
        until: time of the last attempt with this result.
        failures: failed attempts since the last answer.
    """

    result: QueryResult
    since: float
    until: float
    failures: int = 0

    @property
    def lasted_seconds(self) -> float:
        """Seconds from the first to the last attempt with this result."""
        return self.until - self.since


def add_result(history: QueryHistory | None, result: QueryResult, at: float) -> QueryHistory:
    """Return the history after one more attempt, made at `at`.

    The first failure after an answer is only counted, so that one lost request does not make the schedule
    lose its answer.
    """
    has_failed = result.active is None
    if history is None:
        return QueryHistory(result=result, since=at, until=at, failures=int(has_failed))
    failures = history.failures + 1 if has_failed else 0
    is_first_failure = failures == 1
    if is_first_failure:
        return attrs.evolve(history, failures=failures)
    is_same_answer = history.result.active is result.active
    since = history.since if is_same_answer else at
    # Equal results may differ in `detail`. Keep the old one.
    result_to_keep = history.result if history.result == result else result
    return QueryHistory(result=result_to_keep, since=since, until=at, failures=failures)


def no_server_failure(query: Query) -> QueryResult:
    """Return the failure to publish for a query if the provider runs without `--prometheus-url`."""
    # A schedule that names its own server or credentials gets a message on why they are not used.
    message = query.own_server.refusal() or _NO_SERVER
    return QueryResult(active=None, reason=reasons.PROMETHEUS_NOT_CONFIGURED, message=message)


def next_delay(query: Query, history: QueryHistory, jitter: float) -> float:
    """Return the seconds until the query is sent again: its interval, or a back-off after failures.

    `jitter`, from 0 to 1, spreads the queries of many schedules.
    """
    if history.failures:
        longest = min(max(query.interval, 30.0), 300.0)
        back_off = doubling_delay(history.failures, first=1.0, most=longest)
        return back_off * (0.5 + 0.5 * jitter)
    delay = query.interval * (0.9 + 0.2 * jitter)
    seconds_until_publishable = query.hold - history.lasted_seconds
    if seconds_until_publishable <= 0:
        return delay
    # Do not wait a whole interval if the result will have lasted for `spec.for` before that.
    return min(delay, seconds_until_publishable)
