"""`spec.reclaim.keepAwake` on the host: whether the agent blocks its sleep now (ADR/0066)."""

from collections.abc import Iterable, Mapping
from datetime import datetime
from enum import Enum


class Sleep(Enum):
    """The state of the sleep lock. The value is what the owner reads."""

    ALLOWED = ""
    BLOCKED = "It does not go to sleep by itself until the loan has ended."
    ON_BATTERY = "It may sleep, because it runs on battery."
    EXPIRED = "It may sleep, because the cluster has stopped asking to keep it awake."
    REFUSED = "It should stay awake, but may sleep: the agent gets no sleep lock."


def wanted_sleep(until: datetime | None, now: datetime, supplies: Iterable[Mapping[str, str]]) -> Sleep:
    """Return the state for a host whose lent Node has a label with this end; `until` is None without one."""
    if until is None:
        return Sleep.ALLOWED
    if now >= until:
        return Sleep.EXPIRED
    return Sleep.ON_BATTERY if is_on_battery(supplies) else Sleep.BLOCKED


def is_on_battery(supplies: Iterable[Mapping[str, str]]) -> bool:
    """Whether a battery of the host discharges, and no other supply is online.

    `supplies` has the attributes `type`, `scope`, `status` and `online` of each, as in the kernel's
    sysfs-class-power. The battery of a mouse has the scope Device.
    A laptop on mains may discharge, to spare its battery.
    """
    own = [it for it in supplies if it.get("scope") != "Device"]
    batteries = [it for it in own if it.get("type") in {"Battery", "UPS"}]
    on_mains = any(it.get("online", "0") != "0" for it in own if it not in batteries)
    return not on_mains and any(it.get("status") == "Discharging" for it in batteries)
