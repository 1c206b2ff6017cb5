"""Exports of timetables, with days that count from a fixed today, and the schedules of them."""

from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any

from fivespot import CalendarSchedule, ics_schedule

NOW = datetime(2027, 1, 11, tzinfo=UTC)


def day(number: int) -> date:
    return NOW.date() + timedelta(days=number)


def is_lent(made: CalendarSchedule, number: int, hour: float) -> bool:
    return made.schedule.active(NOW + timedelta(days=number, hours=hour))


def known_days(made: CalendarSchedule) -> tuple[int, int]:
    first, last = (date.fromisoformat(made.manifest["spec"][key]) for key in ("validFrom", "validThrough"))
    return (first - day(0)).days, (last - day(0)).days


def vevent(*lines: str) -> str:
    return "\n".join(("BEGIN:VEVENT", *lines, "END:VEVENT\n"))


def classes(first: int, last: int, *lines: str, hour: int = 9) -> str:
    """Return a series of two hours on each of these days."""
    start = f"DTSTART:{day(first):%Y%m%d}T{hour:02}0000Z"
    return vevent(start, "DURATION:PT2H", f"RRULE:FREQ=DAILY;COUNT={last - first + 1}", *lines)


def whole_days(first: int, last: int, *lines: str) -> str:
    return vevent(f"DTSTART:{day(first):%Y%m%d}", f"DTEND:{day(last + 1):%Y%m%d}", *lines)


def export(path: Path, body: str, encoding: str = "utf-8") -> Path:
    path.write_text(f"BEGIN:VCALENDAR\n{body}END:VCALENDAR\n", encoding=encoding)
    return path


def schedule_of(folder: Path, *bodies: str, **arguments: Any) -> CalendarSchedule:
    """Return the schedule of the files `0.ics`, `1.ics` and so on."""
    paths = [export(folder / f"{number}.ics", body) for number, body in enumerate(bodies)]
    return ics_schedule(paths, **{"name": "room", "timezone": "UTC", "at": NOW, **arguments})
