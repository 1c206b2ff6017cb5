"""Desks with a record of four nights, for tests of `5spot history`."""

from datetime import UTC, datetime
from pathlib import Path

from tests.cli.running import run
from tests.support.builders import Manifest
from tests.support.desks import desks, nights, stored
from tests.support.records import HOUR, LATE, LOST, WHOLE, record_of

MORNING = datetime(2026, 3, 4, 6, 30, tzinfo=UTC)
"""The end of a window. The one three days before it has 5.5 hours in February."""


NIGHTS = {"desk-01": [WHOLE] * 4, "desk-02": [WHOLE] * 3 + [LATE], "desk-03": [WHOLE, WHOLE, LOST, LOST]}


def office(until: datetime = MORNING, rooms: tuple[str, ...] = ("a", "a", "b")) -> list[Manifest]:
    """Three desks after four nights, an hour after the last one."""
    ends = f"{until:%H:%M}"
    schedule, *machines = stored([nights(f"{until - 12 * HOUR:%H:%M}", ends, "UTC"), *desks(3)], until + HOUR)
    for machine, room in zip(machines, rooms, strict=True):
        machine["metadata"]["labels"] = {"room": room}
        machine["status"]["record"] = record_of(NIGHTS[machine["metadata"]["name"]], until)
    return [schedule, *machines]


def history(export: Path, *options: str) -> str:
    done = run("history", *options, "-f", export)
    assert done.status == 0, done.err
    return done.out
