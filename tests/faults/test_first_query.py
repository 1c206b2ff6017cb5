"""The provider controllers restart, and the first query takes some seconds."""

import asyncio
from typing import Any

import pytest

from fivespot.adapters.kube.control.provider.query_poller import RunQuery
from fivespot.core.provider.query import Query, QueryError
from tests.support import builders
from tests.support.faultyapi.faults import Hold
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.providers import create_provider, running_providers
from tests.support.site.scenario import DESK, NAMESPACE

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
    queue = create_provider(here, builders.provider("PrometheusSpotSchedule", "queue", query="waiting"))
    if negated:
        queue = create_provider(here, builders.composite("negated", **{"not": [queue]}))
    members = [create_provider(here, builders.manual("night", active=night)), queue]
    lend = create_provider(here, builders.composite("lend", **{operator: members}))
    async with running_providers(here, run_query=slowly(result)):
        await asyncio.sleep(15)
        here.add_machine(schedule=lend, notice="10m")
        await here.start_controller()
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
    async with running_providers(
        here, run_query={"changed": slowly(negated), "times out": slowly(None), "no URL": None}[server]
    ):
        await asyncio.sleep(3)
        may_write.set()
        await asyncio.sleep(60)
    assert here.way.loans() == 0


@story_of_a_lab
async def test_new_leader_lends_after_its_first_query(here: Lab) -> None:
    await run_until_outage(here)
    switch_night(here, active=True)
    async with running_providers(here, run_query=slowly(True), wait_to_lead=lambda: asyncio.sleep(60)):
        await asyncio.sleep(60 + QUERY_SECONDS - 1)
        assert here.way.loans() == 0
        await asyncio.sleep(5)
        assert here.way.loans() == 1


@pytest.mark.parametrize(("night_at", "queries_at"), [(0, 15), (61, 60)])
@story_of_a_lab
async def test_composite_awaits_a_separate_process(here: Lab, night_at: int, queries_at: int) -> None:
    await run_until_outage(here)
    async with (
        running_providers(here, "manual", "composite"),
        running_providers(
            here, "prometheus", run_query=slowly(False), wait_to_lead=lambda: asyncio.sleep(queries_at)
        ),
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
    async with running_providers(here, "manual", "prometheus", run_query=slowly(True)):
        await asyncio.sleep(60)
        async with running_providers(here, "composite"):
            await asyncio.sleep(25)
    assert here.way.loans() == 1
    assert [each for each in events(here) if each["type"] == "Warning" and each not in before] == []


@also_below_not
@story_of_a_lab
async def test_old_answer_still_ends_a_loan(here: Lab, negated: bool) -> None:
    await run_until_outage(here, "anyOf", night=True, result=negated, negated=negated)
    switch_night(here, active=False)
    async with running_providers(here, run_query=slowly(not negated)):
        await asyncio.sleep(QUERY_SECONDS - 1)
        assert here.condition("Scheduled")["status"] == "False"


@also_below_not
@story_of_a_lab
async def test_restart_drains_and_reports_nothing(here: Lab, negated: bool) -> None:
    await run_until_outage(here, night=True, result=not negated, negated=negated)
    written: list[str] = []
    here.management.world.store.listen(lambda change: written.append(change.key[1]))
    async with running_providers(here, run_query=slowly(not negated)):
        await asyncio.sleep(400)
    assert here.way.lent() == [DESK]
    assert written == ["queue", "queue"]
