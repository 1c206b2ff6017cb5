"""Reads the power supplies, the monitors and the alarm clock of this host."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

DEVICES: Final = Path("/sys/class")
_PLUGS: Final = frozenset({"DP", "DVI", "HDMI", "USB", "VGA"})
"""The kinds of connectors for a monitor, as the kernel names them."""


def power_supplies(devices: Path = DEVICES) -> Iterator[dict[str, str]]:
    """Yield, for each power supply, the sysfs attributes that `is_on_battery` needs. Skip missing ones."""
    for supply in devices.glob("power_supply/*"):
        found = {}
        for name in ("type", "scope", "status", "online", "capacity"):
            with suppress(OSError):
                found[name] = (supply / name).read_text(errors="replace").strip()
        yield found


def has_alarm_clock(devices: Path = DEVICES) -> bool:
    """Whether the kernel has a clock that can end a suspend."""
    return any(devices.glob("rtc/*/wakealarm"))


def has_monitor(devices: Path = DEVICES) -> bool:
    """Whether a screen other than a laptop's own is connected, also a dark one.

    With such a monitor, closing the lid may not suspend the host.
    """
    for connector in devices.glob("drm/card*-*"):
        plug = connector.name.split("-")[1]  # such as HDMI in card0-HDMI-A-1
        with suppress(OSError):
            if plug in _PLUGS and (connector / "status").read_bytes() == b"connected\n":
                return True
    return False
