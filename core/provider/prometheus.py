"""PrometheusSpotSchedule: active while a PromQL query is true.

A query is true if any sample is not zero, and false if all are zero or there is none. A comparison returns
the value of the series: at a load of 0, `load < 1` returns 0, which is false. `load < bool 1` returns 1.

Source: the Prometheus documentation, "HTTP API": instant queries, expression query result formats.
"""

import math
from collections.abc import Mapping
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.codec import decode_valid
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.own_server import OwnServer
from fivespot.core.api.providers import OnEmpty, PrometheusSpec
from fivespot.core.provider.answer import Inputs, LogicAnswer, Outlook
from fivespot.core.provider.query import Query, QueryError

_INFO: Final = "PromQL info:"
"""Prefix of warnings about the style of a query. Any other warning says that series may be missing."""


@attrs.frozen
class QueryLogic:
    """The logic of a PrometheusSpotSchedule."""

    query: Query
    references: tuple[ScheduleReference, ...] = ()

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:  # noqa: ARG002 - the history has its own times
        """Return the answer from the last result of the query; none if that has failed.

        The published answer stays until a new result has lasted `query.hold` seconds, so that machines do not
        flap. Before the first result, the stored answer stays, unconfirmed (`first_query.py`).
        """
        history = inputs.query_history
        if history is None:
            return LogicAnswer(
                active=None, reason=reasons.QUERY_FAILED, message="no result yet", settled=False
            )
        result = history.result
        if result.active is None:
            return LogicAnswer(active=None, reason=result.reason, message=result.text)
        is_too_recent = inputs.published_active is not None and history.lasted_seconds < self.query.hold
        active = inputs.published_active if is_too_recent else result.active
        word, opposite = ("true", "false") if active else ("false", "true")
        # Add the suffix even if the result is not too recent: a changing message would cost status writes.
        suffix = f", or has not been {opposite} for {self.query.hold} s yet" if self.query.hold else ""
        return LogicAnswer(
            active=active,
            reason=reasons.QUERY_TRUE if active else reasons.QUERY_FALSE,
            message=f"the query is {word}{suffix}",
        )

    def predict(self, at: datetime, forecast: Outlook) -> None:
        """Return None, because the result of a query cannot be predicted from the spec."""


def truth_of(answer: Any, *, hold_if_empty: bool = False) -> bool:
    """Return whether a query is true, from the decoded JSON response of Prometheus.

    Raises:
        QueryError: the response is an error, is incomplete, or is neither true nor false. With
            `hold_if_empty`, also if it has no sample; without that flag, such a query is false.
    """
    numbers = _sample_values(*_complete_result(answer))
    if hold_if_empty and not numbers:
        message = "the query returns no sample, and onEmpty is Hold; check that Prometheus scrapes its series"
        raise QueryError(reasons.QUERY_EMPTY, message)
    if any(math.isnan(number) for number in numbers):
        raise _unusable("a sample is NaN; write `(QUERY) > bool 0`, which is true only for a sample above 0")
    return any(number != 0 for number in numbers)


def _complete_result(response: Any) -> tuple[Any, Any]:
    """Return `resultType` and `result` of a response. Raise QueryError if it is an error, or incomplete."""
    try:
        if response["status"] == "error":
            detail = f"{response['errorType']}: {response['error']}"
            raise QueryError(reasons.QUERY_FAILED, "Prometheus returned an error", detail)
        result_type = response["data"]["resultType"]
        result = response["data"]["result"]
        warnings = [text for text in response.get("warnings") or () if not text.startswith(_INFO)]
    except (KeyError, TypeError, AttributeError) as error:
        raise _unusable("the answer does not have the format of Prometheus's HTTP API") from error
    # VictoriaMetrics sets isPartial if a storage node did not answer.
    if warnings or response.get("isPartial") is True:
        raise _unusable("the answer may be incomplete", "; ".join(warnings) or "isPartial is true")
    return result_type, result


def _sample_values(result_type: Any, result: Any) -> list[float]:
    if result_type not in ("vector", "scalar"):
        raise _unusable(
            "write a query that returns an instant vector or a scalar; this one returns", str(result_type)
        )
    try:
        samples = [result] if result_type == "scalar" else [entry["value"] for entry in result]
        return [float(number) for _time, number in samples]
    except (KeyError, TypeError, ValueError) as error:
        # For example a native histogram.
        raise _unusable("a sample has no number; write a query that returns plain samples") from error


def _unusable(message: str, detail: str = "") -> QueryError:
    return QueryError(reasons.QUERY_UNUSABLE, message, detail)


def read_prometheus(spec: Mapping[str, Any]) -> QueryLogic:
    """Read the spec of a PrometheusSpotSchedule; raise InvalidSpec if it is refused."""
    decoded = decode_valid(spec, PrometheusSpec)
    own_server = OwnServer(
        url=decoded.url, tls=decoded.tls, bearer_token_secret_ref=decoded.bearer_token_secret_ref
    )
    return QueryLogic(
        Query(
            text=decoded.query,
            interval=decoded.interval.seconds,
            hold=decoded.for_.seconds,
            own_server=own_server,
            hold_if_empty=decoded.on_empty is OnEmpty.HOLD,
        )
    )
