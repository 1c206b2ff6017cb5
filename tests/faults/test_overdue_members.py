"""A member of a composite misses its announced change, while the controllers of machines and composites run.

The clock starts at noon. The night lasts from 12:08 to 12:16.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.cli.shared.health.rules.attention import holdups
from fivespot.core import Fleet
from fivespot.core.times.instant import format_instant
from tests.cli.findings import needs_attention
from tests.support import builders
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.providers import create_provider, running_providers
from tests.support.site.scenario import DESK, NAMESPACE, NOON
from tests.support.site.site import MACHINES

GROUP = "spotschedules.5spot.finos.org"
EXAMPLE_CRD = Path(__file__).parents[2] / "deploy" / "examples" / "third-party" / "crd.yaml"
LOCK, MANUAL, COMPOSITE = "LockSpotSchedule", "ManualSpotSchedule", "CompositeSpotSchedule"
TIME_BASED = "TimeBasedSpotSchedule"
NIGHT, LEND = builders.reference("night"), builders.reference("lend", COMPOSITE)
EARLY, IN_THE_NIGHT = 1, 9
"""Minutes after noon at which a member has announced its change."""

pytestmark = [pytest.mark.usefixtures("way"), pytest.mark.quick(0)]
both_kinds = pytest.mark.parametrize("kind", [LOCK, MANUAL])


def at(minutes: float) -> datetime:
    return NOON + timedelta(minutes=minutes)


def label(kind: str) -> str:
    return f"{kind.lower()}s.{GROUP}"


def daily(name: str, start: str, end: str) -> dict[str, Any]:
    return builders.provider(TIME_BASED, name, windows=[{"days": ["mon-sun"], "start": start, "end": end}])


def publish(here: Lab, kind: str, **status: Any) -> None:
    store, key = here.management.world.store, (NAMESPACE, "freeze")
    store.put(
        label(kind), key, {**store.get(label(kind), key), "status": {"observedGeneration": 1, **status}}
    )


def dead_member(here: Lab, kind: str, due: int, *, active: bool = True) -> dict[str, str]:
    """Create a schedule that announces a change, and has no controller."""
    announced = format_instant(at(due))
    if kind == LOCK:
        here.management.install([yaml.safe_load(EXAMPLE_CRD.read_text())])
        body = builders.provider(LOCK, "freeze", path="/lock") | {"apiVersion": f"{GROUP}/v1"}
    else:
        body = builders.manual(
            "freeze", active=active, until=announced, then="Inactive" if active else "Active"
        )
    reference = create_provider(here, body)
    publish(here, kind, active=active, nextTransitionTime=announced)
    return reference


def composite(here: Lab, name: str, operator: str, *members: dict[str, str]) -> dict[str, str]:
    return create_provider(here, builders.composite(name, **{operator: list(members)}))


@asynccontextmanager
async def providers(here: Lab) -> AsyncIterator[None]:
    """Run the controllers of the night and the composites."""
    if "night" not in here.there(label(TIME_BASED)):
        create_provider(here, daily("night", "12:08", "12:16"))
    async with running_providers(here, "time-based", "composite"):
        yield


async def sleep_to_minute(here: Lab, minutes: float) -> None:
    await asyncio.sleep((at(minutes) - here.clock.now()).total_seconds())


def fleet_of(here: Lab) -> Fleet:
    labels = (MACHINES, *map(label, (LOCK, MANUAL, COMPOSITE, TIME_BASED)))
    return Fleet.from_documents(
        [item for each in labels for _, item in here.management.world.store.items(each)]
    )


def attention(here: Lab) -> list[str]:
    return [each.subject for each in needs_attention(fleet_of(here), here.clock.now())]


def warnings(here: Lab) -> list[str]:
    events = (event for _, event in here.management.world.store.items("events.events.k8s.io"))
    return [it["note"] for it in events if it["type"] == "Warning" and it["regarding"]["name"] == DESK]


@both_kinds
@story_of_a_lab
async def test_no_loan_begins_until_the_member_answers(here: Lab, kind: str) -> None:
    """The member is inactive below a `not`, and the providers restart before the night."""
    composite(
        here,
        "lend",
        "allOf",
        NIGHT,
        composite(here, "thaw", "not", dead_member(here, kind, EARLY, active=False)),
    )
    here.add_machine(schedule=LEND)
    await here.start_controller()
    async with providers(here):
        await sleep_to_minute(here, 7)
        assert attention(here) == [f"{kind} {NAMESPACE}/freeze"]
        assert here.condition("AsWanted")["reason"] == "ProviderStale"
    async with providers(here):
        await sleep_to_minute(here, 9)
        here.add_machine("new", schedule=LEND)
        await sleep_to_minute(here, 11)
        assert here.way.loans() == 0
        assert attention(here) == [f"{kind} {NAMESPACE}/freeze"]
        assert f"{kind}/freeze" in here.condition("SpotScheduleResolved")["message"]
        assert warnings(here)
        assert all(f"{kind}/freeze" in each for each in warnings(here))
        old_time = format_instant(at(EARLY))
        publish(here, kind, active=False, nextTransitionTime=old_time, lastTransitionTime=old_time)
        await sleep_to_minute(here, 13)
        assert sorted(here.way.lent()) == [DESK, "new"]
        assert not attention(here)


@both_kinds
@story_of_a_lab
async def test_running_loan_is_late_and_ends_in_the_morning(here: Lab, kind: str) -> None:
    composite(here, "lend", "allOf", NIGHT, dead_member(here, kind, IN_THE_NIGHT))
    here.add_machine(schedule=LEND)
    await here.start_controller()
    async with providers(here):
        await sleep_to_minute(here, IN_THE_NIGHT + 6)
        assert here.way.lent() == [DESK]
        assert sorted(attention(here)) == sorted([f"{kind} {NAMESPACE}/freeze", "LentTooLong"])
        assert f"{kind}/freeze" in here.condition("ReturnedOnTime")["message"]
        await sleep_to_minute(here, 18)
        assert here.way.is_back()
        assert here.way.loans() == 1


@both_kinds
@story_of_a_lab
async def test_held_answer_begins_no_loan(here: Lab, kind: str) -> None:
    """A disabled machine has seen a confirmed answer. The providers stop, and a user edits the composite."""
    handover = daily("day", "12:00", "12:08")
    # The spec of our own kind promises to take over, so the composite announces no end.
    member = dead_member(here, kind, EARLY, active=kind == LOCK)
    composite(here, "lend", "anyOf", create_provider(here, handover), member)
    here.add_machine(schedule=LEND, enabled=False)
    await here.start_controller()
    async with providers(here):
        await sleep_to_minute(here, 9)
    store, key = here.management.world.store, (NAMESPACE, "lend")
    found = store.get(label(COMPOSITE), key)
    store.put(label(COMPOSITE), key, {**found, "metadata": {**found["metadata"], "generation": 2}})
    here.edit(enabled=True)
    await sleep_to_minute(here, 11)
    assert here.way.loans() == 0


@story_of_a_lab
async def test_deleted_composite_begins_no_loan(here: Lab) -> None:
    composite(here, "lend", "allOf", NIGHT, dead_member(here, LOCK, EARLY))
    here.add_machine(schedule=LEND)
    await here.start_controller()
    async with providers(here):
        await sleep_to_minute(here, 9)
        here.management.world.store.remove(label(COMPOSITE), (NAMESPACE, "lend"))
        await sleep_to_minute(here, 11)
    assert here.way.loans() == 0


@story_of_a_lab
async def test_third_party_that_a_machine_names_still_decides(here: Lab) -> None:
    """Another machine has it as a member, and the reports name it once."""
    member = dead_member(here, LOCK, -60)
    here.add_machine(schedule=member)
    here.add_machine("other", schedule=composite(here, "lend", "allOf", member))
    await here.start_controller()
    async with providers(here):
        await sleep_to_minute(here, 2)
    assert here.way.lent() == [DESK]
    assert any("overdue" in each for each in warnings(here))
    expected = [f"{LOCK} {NAMESPACE}/freeze", "LentTooLong"]
    assert attention(here) == expected
    assert [each.subject for each in holdups(fleet_of(here), here.clock.now())] == expected
