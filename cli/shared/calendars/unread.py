"""The parts of an iCalendar file that the packages pass over."""

from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Any, Final

from fivespot.cli.shared.calendars.guesses import name_of
from fivespot.cli.shared.calendars.mixed_types import has_other_times
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names, one_line

_WITHOUT_BUSY_TIME: Final = ("VTODO", "VJOURNAL")
"""RFC 5545 gives these components no busy time. Like a vendor's own (X-...), they get only a warning."""


def _ignored_components(calendars: Sequence[Any]) -> Iterator[str]:
    for calendar in calendars:
        parts = calendar.subcomponents if calendar.name == "VCALENDAR" else [calendar]
        for part in parts:
            if part.name in ("VEVENT", "VTIMEZONE"):
                continue
            name = one_line(f"{part.name} {part.get('SUMMARY') or part.get('UID') or ''}", 200)
            if part.name not in _WITHOUT_BUSY_TIME and not part.name.startswith("X-"):
                raise ValueError(
                    f"{name} is no VEVENT, so its busy times would be lent; enter them as events, "
                    "and remove it"
                )
            yield name


def unread_parts(calendars: Sequence[Any]) -> Iterator[Remark]:
    """Yield warnings about the parts of the calendars that are not read, or may be misread.

    Raises:
        ValueError: a component that is not read may have busy times, such as a VFREEBUSY.
    """
    others = set(_ignored_components(calendars))
    if others:
        text = f"left out, because only events are read: {join_first_names(others, 10)}"
        yield warning("NotAnEvent", "", text, "enter such times as events")
    events = [event for calendar in calendars for event in calendar.walk("VEVENT")]
    uids_with_moved_occurrence = {str(event.get("UID")) for event in events if "RECURRENCE-ID" in event}
    for event in events:
        # An error without a property name belongs to a line that could not be parsed at all.
        # `read_lines.py` has refused those of the timing.
        if broken := [why for name, why in event.errors if not name]:
            text = f"{name_of(event)}: a line is left out ({one_line(broken[0], 200)})"
            yield warning("EventLineUnreadable", name_of(event), text, "correct that line")
        start = event["DTSTART"].dt
        has_exceptions = "EXDATE" in event or str(event.get("UID")) in uids_with_moved_occurrence
        # The iCalendar libraries compare an exception with both the local and the UTC time of each
        # occurrence. So one exception may match two occurrences, if these begin at different times of day
        # (`has_other_times`). An all-day event, whose start is a mere date, is not affected.
        if has_exceptions and has_other_times(event) and isinstance(start, datetime):
            yield warning(
                "ExceptionAmbiguous",
                name_of(event),
                f"{name_of(event)}: outside UTC, an excluded or moved occurrence may also remove another "
                "one within a day",
                "check these days, or write one series for each time of day",
            )
