"""The provider controllers restart, and the first query takes some seconds."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any

import pytest

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.control.provider.query_poller import RunQuery
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.core.provider.kinds import PROVIDER_KINDS
from fivespot.core.provider.query import Query, QueryError
from tests.support import builders
from tests.support.faultyapi.faults import Hold
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import DESK, NAMESPACE, NOON, gateway_to

GROUP = "spotschedules.5spot.finos.org"
QUERY_SECONDS = 9

pytestmark = [pytest.mark.usefixtures("way"), pytest.mark.quick(0)]
also_below_not = pytest.mark.parametrize("negated", [False, True])


def slowly(result: bool | None) -> RunQuery:
    """Return a Prometheus with this result; for None, it times out."""

    async def run_query(_query: Query) -> bool:
        await asyncio.sleep(QUERY_SECONDS)
        if result is None:
            raise QueryError("QueryFailed", "no answer")
        return result

    return run_query


@asynccontextmanager
async def process(
    here: Lab,
    run_query: RunQuery | None,
    *names: str,
    wait_to_lead: Callable[[], Awaitable[object]] = no_election,
) -> AsyncIterator[None]:
    """Run the named providers, or all. A resync would hide a lost wake-up."""
    async with gateway_to(here.management) as gateway:
        controllers = [
            ProviderController(
                gateway, here.clock, of, clock_trusted_from=NOON, run_query=run_query, resync=None
            )
            for of in PROVIDER_KINDS
            if of.name in (names or ("manual", "composite", "prometheus"))
        ]
        running = [asyncio.ensure_future(each.run(wait_to_lead)) for each in controllers]
        try:
            yield
        finally:
            await cancel_and_wait(*running)


def create(here: Lab, body: dict[str, Any]) -> dict[str, str]:
    here.management.create(body["apiVersion"], f"{body['kind'].lower()}s", body, NAMESPACE)
    return builders.reference(body["metadata"]["name"], body["kind"])


def switch_night(here: Lab, *, active: bool) -> None:
    store, place = here.management.world.store, (f"manualspotschedules.{GROUP}", (NAMESPACE, "night"))
    found = store.get(*place)
    meta = {**found["metadata"], "generation": found["metadata"]["generation"] + 1}
    store.put(*place, {**found, "metadata": meta, "spec": {"active": active}})


def events(here: Lab) -> list[dict[str, Any]]:
    return [event for _, event in here.management.world.store.items("events.events.k8s.io")]


async def run_until_outage(
    here: Lab, operator: str = "allOf", *, night: bool = False, result: bool = True, negated: bool = False
) -> None:
    queue = create(here, builders.provider("PrometheusSpotSchedule", "queue", query="waiting"))
    if negated:
        queue = create(here, builders.composite("negated", **{"not": [queue]}))
    members = [create(here, builders.manual("night", active=night)), queue]
    lend = create(here, builders.composite("lend", **{operator: members}))
    async with process(here, slowly(result)):
        await asyncio.sleep(15)
        here.add_machine(schedule=lend, notice="10m")
        await here.live()
        await asyncio.sleep(120)
    assert here.way.loans() == int(night)


@also_below_not
@pytest.mark.parametrize("server", ["changed", "times out", "no URL"])
@story_of_a_lab
async def test_old_answer_begins_no_loan(here: Lab, server: str, negated: bool) -> None:
    """The composite is reconciled before the query's first write."""
    await run_until_outage(here, result=not negated, negated=negated)
    switch_night(here, active=True)
    may_write = asyncio.Event()
    here.management.faults.add(Hold(may_write), verb="patch", name="queue")
    async with process(here, {"changed": slowly(negated), "times out": slowly(None), "no URL": None}[server]):
        await asyncio.sleep(3)
        may_write.set()
        await asyncio.sleep(60)
    assert here.way.loans() == 0


@story_of_a_lab
async def test_new_leader_lends_after_its_first_query(here: Lab) -> None:
    await run_until_outage(here)
    switch_night(here, active=True)
    async with process(here, slowly(True), wait_to_lead=lambda: asyncio.sleep(60)):
        await asyncio.sleep(60 + QUERY_SECONDS - 1)
        assert here.way.loans() == 0
        await asyncio.sleep(5)
        assert here.way.loans() == 1


@pytest.mark.parametrize(("night_at", "queries_at"), [(0, 15), (61, 60)])
@story_of_a_lab
async def test_composite_awaits_a_separate_process(here: Lab, night_at: int, queries_at: int) -> None:
    await run_until_outage(here)
    async with (
        process(here, None, "manual", "composite"),
        process(here, slowly(False), "prometheus", wait_to_lead=lambda: asyncio.sleep(queries_at)),
    ):
        await asyncio.sleep(night_at)
        switch_night(here, active=True)
        await asyncio.sleep(60)
    assert here.way.loans() == 0


@story_of_a_lab
async def test_wait_for_queries_that_kept_running_ends(here: Lab) -> None:
    await run_until_outage(here)
    switch_night(here, active=True)
    before = events(here)
    async with process(here, slowly(True), "manual", "prometheus"):
        await asyncio.sleep(60)
        async with process(here, None, "composite"):
            await asyncio.sleep(25)
    assert here.way.loans() == 1
    assert [each for each in events(here) if each["type"] == "Warning" and each not in before] == []


@also_below_not
@story_of_a_lab
async def test_old_answer_still_ends_a_loan(here: Lab, negated: bool) -> None:
    await run_until_outage(here, "anyOf", night=True, result=negated, negated=negated)
    switch_night(here, active=False)
    async with process(here, slowly(not negated)):
        await asyncio.sleep(QUERY_SECONDS - 1)
        assert here.condition("Scheduled")["status"] == "False"


@also_below_not
@story_of_a_lab
async def test_restart_drains_and_reports_nothing(here: Lab, negated: bool) -> None:
    await run_until_outage(here, night=True, result=not negated, negated=negated)
    written: list[str] = []
    here.management.world.store.listen(lambda change: written.append(change.key[1]))
    async with process(here, slowly(not negated)):
        await asyncio.sleep(400)
    assert here.way.lent() == [DESK]
    assert written == ["queue", "queue"]
