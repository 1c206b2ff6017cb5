"""What the power supplies and the lid of a host say about its sleep."""

from collections.abc import Collection, Iterable, Mapping
from enum import Enum
from typing import Any, Final

LID_PROPERTIES: Final = (
    "Docked",
    "OnExternalPower",
    "HandleLidSwitch",
    "HandleLidSwitchDocked",
    "HandleLidSwitchExternalPower",
)
"""Of logind's manager, for `lid_of`."""
_SUSPEND_THEMSELVES: Final = ("kde", "plasma", "powerdevil", "xfce", "mate", "cinnamon", "lxqt")
"""The desktops that take the lid from logind in order to handle it. Other programs take it to stay awake."""
_NEARLY_EMPTY: Final = 10
"""Percent. UPower acts at 2."""


class Lid(Enum):
    """The lid of a laptop. One that may be closed without a sleep, as in a dock, counts as open."""

    OPEN = "open"
    CLOSED = "closed"
    """logind suspends the host, and tries until that works."""
    CLOSED_FOR_DESKTOP = "closed for the desktop"
    """The desktop has taken the lid from logind. Plasma then asks only once for a suspend."""


def lid_of(logind: Mapping[str, Any], takers: Collection[str], desktops: Collection[str]) -> Lid:
    """Return the state of a closed lid, by the rules of logind.conf(5).

    Args:
        logind: its properties; None for a missing one.
        takers: the programs that have a lock for `handle-lid-switch`.
        desktops: the names of the local desktops.
    """
    if logind["Docked"]:
        action = logind["HandleLidSwitchDocked"] or "ignore"
    else:
        on_mains = logind["HandleLidSwitchExternalPower"] if logind["OnExternalPower"] else None
        action = on_mains or logind["HandleLidSwitch"]
    if action in {"ignore", "lock"}:
        return Lid.OPEN
    if not takers:
        return Lid.CLOSED
    names = (it.lower() for it in (*takers, *desktops))
    return Lid.CLOSED_FOR_DESKTOP if any(it.startswith(_SUSPEND_THEMSELVES) for it in names) else Lid.OPEN


def is_on_battery(supplies: Iterable[Mapping[str, str]]) -> bool:
    """Whether a battery of the host discharges, and no charger is online or all batteries are nearly empty.

    `supplies` has the attributes `type`, `scope`, `status`, `online` and `capacity` of each, as in the
    kernel's sysfs-class-power. The battery of a mouse has the scope Device.
    A laptop on mains may discharge, to spare its battery.
    """
    own = [it for it in supplies if it.get("scope") != "Device"]
    batteries = [it for it in own if it.get("type") in {"Battery", "UPS"}]
    if not any(it.get("status") == "Discharging" for it in batteries):
        return False
    # A USB port may stay online without a charger. So ports count only on a host that has nothing else.
    chargers = [it for it in own if it.get("type") == "Mains"] or [it for it in own if it not in batteries]
    levels = [int(it["capacity"]) for it in batteries if it.get("capacity", "").isdecimal()]
    return all(it.get("online", "0") == "0" for it in chargers) or max(levels, default=100) <= _NEARLY_EMPTY
