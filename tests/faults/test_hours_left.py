"""The label `hours-left` under a composite, with the real providers and the machine controller."""

import pytest

from fivespot.core.names import HOURS_LEFT_LABEL
from tests.releases.stored.story import GROUP, answer_true
from tests.support.builders import reference
from tests.support.site.lab import lab
from tests.support.site.providers import running_providers
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import SCHEDULES
from tests.support.site.virtual_time import VirtualClock, run_virtually

DAYS = {"windows": [{"days": ["mon-sun"], "start": "09:00", "end": "12:03"}]}


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
@pytest.mark.parametrize(
    ("kind", "spec", "hours"),
    [
        ("ManualSpotSchedule", {"active": True}, ["168", "168"]),
        ("PrometheusSpotSchedule", {"query": "demand > bool 0", "interval": "10m"}, ["0", None]),
    ],
    ids=["switch", "query"],
)
def test_member_without_an_end_leaves_the_known_hours(kind: str, spec: dict, hours: list[str | None]) -> None:
    members = [reference("days", "TimeBasedSpotSchedule"), reference("more", kind)]
    providers = [
        ("TimeBasedSpotSchedule", "days", DAYS),
        (kind, "more", spec),
        ("CompositeSpotSchedule", "either", {"anyOf": members}),
    ]

    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            here.management.world.store.remove(SCHEDULES, (NAMESPACE, "nights"))
            for of, name, written in providers:
                body = {"metadata": {"name": name}, "spec": written}
                here.management.create(GROUP, f"{of.lower()}s", body, NAMESPACE)
            async with running_providers(here, run_query=answer_true):
                await here.start_controller()
                here.add_machine(schedule=reference("either", "CompositeSpotSchedule"), notice="30m")
                await here.until_phase("Active")
                seen = []
                for seconds in (5, 200):
                    await here.rest(seconds)
                    seen.append(here.node()["metadata"]["labels"].get(HOURS_LEFT_LABEL))
                assert (seen, here.phase()) == (hours, "Active")
                await here.end()

    run_virtually(story)
