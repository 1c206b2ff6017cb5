"""Working hours, timetables and freezes for the sheets of `5spot init`, and what its machines follow."""

import random
from pathlib import Path

from tests.cli.init_runs import printed
from tests.cli.running import Ended, written
from tests.support.builders import changed
from tests.support.desks import nights

DAYS = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")


def machines(ended: Ended) -> dict[str, dict]:
    return {it["metadata"]["name"]: it["spec"] for it in printed(ended) if it["kind"] == "ScheduledMachine"}


def followed(ended: Ended) -> dict[str, str]:
    return {name: spec["schedule"]["name"] for name, spec in machines(ended).items()}


def freeze(folder: Path, *holidays: str, name: str = "no-freeze") -> Path:
    body = changed(nights("00:00", "24:00", name=name), {"spec.holidays": [*holidays]})
    return written(folder, body, name=f"{name}.yaml")


def timetable(folder: Path, name: str, holiday: str) -> Path:
    """Write a schedule with a class from 09:00 to 11:00 on each day, and a day that is booked."""
    body = changed(nights("11:00", "09:00", name=name), {"spec.holidays": [holiday]})
    return written(folder, body, name=f"{name}.yaml")


def random_shifts(chance: random.Random) -> tuple[str, list[range]]:
    """Return a cell of working hours, and its shifts in quarters of an hour from Monday 00:00."""

    def clock(quarter):
        hour, minute = divmod(quarter % 96 * 15, 60)
        return f"{hour % 12 or 12}:{minute:02}{'am' if hour < 12 else 'pm'}"

    parts, shifts = [], []
    for _ in range(chance.randint(1, 3)):
        days = chance.sample(range(7), chance.randint(1, 6))
        start, length = chance.randrange(96), chance.choice([chance.randint(1, 40), chance.randint(1, 95)])
        parts.append(f"{'/'.join(DAYS[day] for day in days)} {clock(start)}-{clock(start + length)}")
        shifts += [range(96 * day + start, 96 * day + start + length) for day in days]
    return "; ".join(parts), shifts
