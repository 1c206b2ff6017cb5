"""Repeats the queries of providers, and keeps their results."""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterable
from typing import Final

import attrs

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client.backoff import JITTER
from fivespot.adapters.telemetry.metrics import ANSWERED, FAILED, Metrics
from fivespot.core.api import reasons
from fivespot.core.ports import Clock
from fivespot.core.provider.query import (
    Query,
    QueryError,
    QueryHistory,
    QueryResult,
    add_result,
    next_delay,
    no_server_failure,
)

_LOG: Final = logging.getLogger(__name__)

type RunQuery = Callable[[Query], Awaitable[bool]]
"""Returns the truth of a PromQL query, or raises QueryError."""


@attrs.define(eq=False)
class _Poll:
    query: Query
    task: asyncio.Task[None]
    history: QueryHistory | None = None


@attrs.define(eq=False, repr=False)
class QueryPoller:
    """The queries of the providers of one kind, each repeated by a task of its own.

    Args:
        run_query: sends a query to Prometheus; None if no server is configured.
        on_result: called with the key of a provider after each attempt.
    """

    _clock: Clock
    _run_query: RunQuery | None
    _on_result: Callable[[Iterable[str]], None]
    _metrics: Metrics
    _polls: dict[str, _Poll] = attrs.field(init=False, factory=dict)
    _started: asyncio.Event = attrs.field(init=False, factory=asyncio.Event)

    def start(self) -> None:
        """Send the first queries. A standby does not call this: it would double the load of the server."""
        self._started.set()

    def want(self, key: str, query: Query | None) -> None:
        """Start repeating the Prometheus query of the provider `key`; None stops it.

        An unchanged query goes on. A changed one starts again without its earlier results.
        """
        before = self._polls.get(key)
        if before is not None:
            if before.query == query:
                return
            before.task.cancel()
            del self._polls[key]
        if query is not None:
            task = asyncio.create_task(self._repeat(key), name=f"query of {key}")
            self._polls[key] = _Poll(query, task)

    def history(self, key: str) -> QueryHistory | None:
        """Return the results of a provider's query; None before the first one."""
        poll = self._polls.get(key)
        return poll.history if poll is not None else None

    async def close(self) -> None:
        """Stop all queries."""
        await cancel_and_wait(*(poll.task for poll in self._polls.values()))

    async def _repeat(self, key: str) -> None:
        await self._started.wait()
        poll = self._polls[key]
        while True:
            result = await self._result(poll.query)
            now = self._clock.monotonic()
            before = poll.history
            poll.history = history = add_result(before, result, now)
            if history.result.active is None and (before is None or before.result != history.result):
                _LOG.warning("query failed: %s", history.result.text, extra={"schedule": key})
            self._on_result([key])
            await self._clock.sleep_until(now + next_delay(poll.query, history, JITTER.random()))

    async def _result(self, query: Query) -> QueryResult:
        if self._run_query is None:
            return no_server_failure(query)
        try:
            result = QueryResult(await self._run_query(query))
        except QueryError as error:
            result = error.result
        except Exception as error:  # noqa: BLE001 - the last answer must not stay valid after an unexpected error
            _LOG.exception("unexpected error in a query")
            result = QueryResult(
                None, reasons.QUERY_FAILED, f"unexpected {type(error).__name__}; see the log"
            )
        self._metrics.count_prometheus_query(FAILED if result.active is None else ANSWERED)
        return result
