"""Reads the power supplies and the alarm clock of this host."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

DEVICES: Final = Path("/sys/class")


def power_supplies(devices: Path = DEVICES) -> Iterator[dict[str, str]]:
    """Yield the attributes of each supply that `is_on_battery` needs, as far as it has them."""
    for supply in devices.glob("power_supply/*"):
        found = {}
        for name in ("type", "scope", "status", "online", "capacity"):
            with suppress(OSError):
                found[name] = (supply / name).read_text(errors="replace").strip()
        yield found


def has_alarm_clock(devices: Path = DEVICES) -> bool:
    """Whether the kernel has a clock that can end a suspend."""
    return any(devices.glob("rtc/*/wakealarm"))
