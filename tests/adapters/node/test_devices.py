"""The power supplies and the clock, as the kernel lists them."""

from pathlib import Path

from fivespot.adapters.node.power import has_alarm_clock, has_monitor, power_supplies
from tests.support.nodeagent.systemd_host import write_files


def test_supply_has_the_attributes_that_it_offers(tmp_path: Path) -> None:
    battery = {"type": "Battery", "scope": "System", "status": "Discharging", "capacity": "7"}
    write_files(tmp_path, {f"power_supply/BAT0/{name}": f"{it}\n" for name, it in battery.items()})
    write_files(tmp_path, {"power_supply/AC/online": "0\n"})
    assert sorted(power_supplies(tmp_path), key=len) == [{"online": "0"}, battery]


def test_only_a_clock_with_an_alarm_counts(tmp_path: Path) -> None:
    for file, found in (("rtc/rtc0/time", False), ("rtc/rtc1/wakealarm", True)):
        write_files(tmp_path, {file: ""})
        assert has_alarm_clock(tmp_path) is found


def test_only_a_connected_second_screen_is_a_monitor(tmp_path: Path) -> None:
    for connector, status, found in (
        ("card0-eDP-1", "connected", False),
        ("card0-DP-1", "disconnected", False),
        ("card1-HDMI-A-1", "connected", True),
    ):
        write_files(tmp_path, {f"drm/{connector}/status": f"{status}\n"})
        assert has_monitor(tmp_path) is found
