"""When queries are sent, and which results are kept."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import attrs
import pytest

from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.control.provider.query_poller import QueryPoller
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.provider.query import Query, QueryError, QueryResult
from tests.support import builders
from tests.support.faultyapi import fake_api
from tests.support.site.scenario import NOON, HandClock, gateway_to, install, run

DOWN = QueryError("QueryFailed", "no answer")
KEY = "ns/a"


@attrs.define
class Server:
    """Answers each query with `answer`, once `open` is set."""

    answer: bool | Exception = True
    open: asyncio.Event = attrs.field(factory=asyncio.Event)
    queries: list[str] = attrs.field(factory=list)

    async def run_query(self, query: Query) -> bool:
        self.queries.append(query.text)
        await self.open.wait()
        if isinstance(self.answer, Exception):
            raise self.answer
        return self.answer


@attrs.define
class Setting:
    poller: QueryPoller
    server: Server
    clock: HandClock

    async def result(self, key: str = KEY) -> QueryResult:
        """Return the result that counts, when the poller waits for the next attempt."""
        await self.clock.asleep()
        history = self.poller.history(key)
        assert history is not None
        return history.result


@asynccontextmanager
async def polling() -> AsyncIterator[Setting]:
    clock, server = HandClock(), Server()
    server.open.set()
    poller = QueryPoller(clock, server.run_query, on_result=lambda _: None, metrics=Metrics())
    poller.start()
    try:
        yield Setting(poller, server, clock)
    finally:
        await poller.close()


def query(text: str = "up", interval: int = 30, hold: int = 0) -> Query:
    return Query(text=text, interval=interval, hold=hold)


@pytest.mark.parametrize(("hold", "least", "most"), [(0, 27, 33), (20, 20, 20), (60, 27, 33)])
def test_query_is_repeated_after_the_interval(hold: int, least: int, most: int) -> None:
    async def scenario() -> None:
        async with polling() as here:
            here.poller.want(KEY, query(hold=hold))
            assert await here.result() == QueryResult(True)
            assert least <= here.clock.pauses[0] <= most
            here.server.answer = False
            here.clock.advance(33)
            assert await here.result() == QueryResult(False)

    run(scenario())


@pytest.mark.parametrize(("interval", "longest"), [(1, 30), (60, 60), (3600, 300)])
def test_failed_query_is_repeated_with_back_off(interval: int, longest: int) -> None:
    async def scenario() -> None:
        async with polling() as here:
            here.server.answer = DOWN
            here.poller.want(KEY, query(interval=interval))
            for number in range(12):
                assert await here.result() == DOWN.result
                step = min(2**number, longest)
                assert step / 2 <= here.clock.pauses[number] <= step
                here.clock.advance(step)

    run(scenario())


def test_unexpected_error_replaces_the_last_answer() -> None:
    async def scenario() -> None:
        async with polling() as here:
            here.poller.want(KEY, query())
            await here.result()
            here.server.answer = LookupError()
            for _ in range(2):
                here.clock.advance(33)
                result = await here.result()
            assert result.message == "unexpected LookupError; see the log"

    run(scenario())


def test_replaced_query_loses_its_result() -> None:
    async def scenario() -> None:
        async with polling() as here:
            here.server.open.clear()
            here.poller.want(KEY, query("old"))
            await asyncio.sleep(0)
            here.poller.want(KEY, query("new"))
            assert here.poller.history(KEY) is None
            here.server.open.set()
            await here.result()
            assert here.server.queries == ["old", "new"]
            here.poller.want(KEY, None)
            assert here.poller.history(KEY) is None

    run(scenario())


def test_standby_sends_no_query() -> None:
    async def scenario() -> None:
        server, won = Server(), asyncio.Event()
        async with fake_api() as api, gateway_to(api) as gateway:
            install(api)
            made, kind = builders.prometheus(), PROVIDER_KIND_BY_NAME["PrometheusSpotSchedule"]
            api.create(made["apiVersion"], kind.kind.plural, made, "ns")
            controller = ProviderController(
                gateway, HandClock(), kind, clock_trusted_from=NOON, run_query=server.run_query
            )
            running = asyncio.ensure_future(controller.run(won.wait))
            while not controller._known:  # noqa: ASYNC110 - a standby has no event for what it sees
                await asyncio.sleep(0.001)
            assert not server.queries
            won.set()
            while not server.queries:  # noqa: ASYNC110
                await asyncio.sleep(0.001)
            controller.stop()
            await running

    run(scenario())


def test_schedule_without_server_is_not_ready() -> None:
    async def scenario() -> None:
        clock = HandClock()
        poller = QueryPoller(clock, None, on_result=lambda _: None, metrics=Metrics())
        poller.start()
        poller.want(KEY, query())
        await clock.asleep()
        history = poller.history(KEY)
        assert history is not None
        assert history.result.reason == "PrometheusNotConfigured"
        assert "--prometheus-url" in history.result.message
        await poller.close()

    run(scenario())
