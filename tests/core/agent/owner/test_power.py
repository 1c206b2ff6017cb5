"""When the agent holds the sleep lock."""

from datetime import UTC, datetime, timedelta

import pytest

from fivespot.core.agent.owner.power import Sleep, wanted_sleep

NOW = datetime(2027, 3, 23, 19, tzinfo=UTC)
DRAINING = {"type": "Battery", "status": "Discharging"}


@pytest.mark.parametrize(
    ("supplies", "state"),
    [
        ([], Sleep.BLOCKED),
        ([DRAINING | {"scope": "Device"}], Sleep.BLOCKED),
        ([DRAINING, {"type": "USB", "online": "2"}], Sleep.BLOCKED),
        ([{"type": "Battery", "status": "Full"}, {"type": "USB", "online": "0"}], Sleep.BLOCKED),
        ([DRAINING, {"type": "Mains", "online": "0"}], Sleep.ON_BATTERY),
        ([DRAINING | {"type": "UPS", "online": "1"}], Sleep.ON_BATTERY),
    ],
)
def test_only_a_battery_of_the_host_ends_the_lock(supplies: list, state: Sleep) -> None:
    assert wanted_sleep(NOW + timedelta(hours=1), NOW, supplies) is state


def test_lock_needs_an_end_in_the_future() -> None:
    assert [wanted_sleep(until, NOW, []) for until in (None, NOW)] == [Sleep.ALLOWED, Sleep.EXPIRED]
