"""The provider shows when a calendar ends."""

import asyncio
from datetime import UTC, datetime

from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.names import CALENDAR_DAYS
from tests.faults.publishing import NAME, publishing
from tests.support.builders import changed
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import SCHEDULES


def test_gauge_follows_the_annotation_of_a_calendar() -> None:
    metrics, labels = Metrics(), {"kind": "TimeBasedSpotSchedule", "namespace": NAMESPACE, "name": NAME}

    def gauge() -> float | None:
        return metrics.registry.get_sample_value("fivespot_calendar_end_timestamp_seconds", labels)

    async def story() -> None:
        async with publishing(metrics) as here:
            assert gauge() is None
            made = changed(
                here.schedule(), {"metadata.annotations": {CALENDAR_DAYS: "2026-01-01/2027-12-31"}}
            )
            here.server.world.store.put(SCHEDULES, (NAMESPACE, NAME), made)
            await here.until(lambda: gauge() is not None)
            assert gauge() == datetime(2028, 1, 1, tzinfo=UTC).timestamp()
            here.server.world.store.remove(SCHEDULES, (NAMESPACE, NAME))
            await here.until(lambda: gauge() is None)

    asyncio.run(story())
