"""The properties of a parsed iCalendar component. The parser gives one value or a list, as the file has."""

from typing import Any, Final

WITH_ZONES: Final = ("DTSTART", "DTEND", "RECURRENCE-ID", "EXDATE", "RDATE")
"""The properties of an event that may name a time zone."""


def property_values(event: Any, name: str) -> list[Any]:
    """Return the values of a property, which may occur more than once."""
    lines = event.get(name, [])
    return lines if isinstance(lines, list) else [lines]


def times_in(line: Any) -> list[Any]:
    """Return the dates, times or periods of one line. Only EXDATE and RDATE can have several."""
    return getattr(line, "dts", [line])
