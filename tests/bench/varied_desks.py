"""Fleets of desks that are equal, or that differ as those of a real office do."""

import enum
from datetime import datetime

from tests.support import builders
from tests.support.builders import Manifest
from tests.support.desks import plain_desk
from tests.support.records import LATE, WHOLE, record_of

WEEKS = 100
_ZONES = ("Europe/London", "America/New_York", "Asia/Tokyo")
_PROGRAMS = ("blender", "java", "exact:code", "matlab", "/opt/cad/bin/", "nocase:Unity", "steam")
_RECLAIMS = (
    {"rejoin": "NextWindow"},
    {"rejoin": "NextWindow", "onUnlock": True},
    {"rejoin": "NextWindow", "awayFor": "30m"},
    {"rejoin": "NextWindow", "awayFor": "30m", "onUnlock": True},
    {"rejoin": "NextWindow", "awayFor": "30m", "onLoad": "500m"},
    {"rejoin": "NextWindow", "awayFor": "30m", "onLoad": "2"},
    {"rejoin": "NextWindow", "awayFor": "30m", "onLoad": "2", "onUnlock": True},
)
"""Seven, so that each of them meets each week."""


class Own(enum.Flag):
    """What differs from desk to desk."""

    NOTHING = 0
    PROGRAMS = enum.auto()
    LABELS = enum.auto()
    TRIGGERS = enum.auto()
    SIZES = enum.auto()
    WEEKS = enum.auto()
    ALL = PROGRAMS | LABELS | TRIGGERS | SIZES | WEEKS


def fleet(count: int, own: Own, *, ends: str = "07:00") -> list[Manifest]:
    """Return the schedules and `count` desks with plain Nodes. Each night lasts until `ends`."""
    weeks = WEEKS if Own.WEEKS in own else 1
    return [*(_week(n, ends) for n in range(weeks)), *(_desk(n, own) for n in range(count))]


def with_usage(objects: list[Manifest], own: Own, now: datetime) -> list[Manifest]:
    """Return the objects with the size of each host, and with a usage history of three nights."""
    record = record_of([WHOLE, LATE, WHOLE], now)

    def used(number: int, desk: Manifest) -> Manifest:
        memory = 2**35 - (number * 2**12 if Own.SIZES in own else 0)  # even equal models differ by some pages
        usage = {"record": record, "lastSize": {"millicores": 8000, "memoryBytes": memory}}
        return desk | {"status": desk.get("status", {}) | usage}

    return [used(n, it) if it["kind"] == "ScheduledMachine" else it for n, it in enumerate(objects)]


def _week(n: int, ends: str) -> Manifest:
    windows = [{"days": ["mon-fri"], "start": f"{17 + n // 20}:{n % 20 * 3:02}", "end": ends}]
    if n % 2:
        windows.append({"days": ["sat-sun"], "start": "09:00", "end": ends})
    return builders.provider("TimeBasedSpotSchedule", f"week-{n}", timezone=_ZONES[n % 3], windows=windows)


def _desk(number: int, own: Own) -> Manifest:
    def variant(of: Own) -> int:
        return number if of in own else 3

    programs = variant(Own.PROGRAMS)
    desk = plain_desk(
        f"desk-{number}",
        schedule=builders.reference(f"week-{number % WEEKS if Own.WEEKS in own else 0}"),
        killIfCommands=[_PROGRAMS[programs % len(_PROGRAMS)], "excel", f"tool-{programs:05}"],
        reclaim=dict(_RECLAIMS[variant(Own.TRIGGERS) % len(_RECLAIMS)]),
    )
    labels = variant(Own.LABELS)
    desk["metadata"]["labels"] = {"owner": f"user-{labels:05}", "room": f"room-{labels // 8:04}"}
    return desk
