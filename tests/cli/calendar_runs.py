"""Input for the commands that read an iCalendar file, and a filter for their remarks."""

from datetime import date, timedelta

from tests.cli.running import Ended

FREEZE = """\
BEGIN:VCALENDAR
VERSION:2.0
PRODID:-//test//EN
BEGIN:VEVENT
UID:1
SUMMARY:Year end freeze
DTSTART;VALUE=DATE:20261221
DTEND;VALUE=DATE:20270104
END:VEVENT
BEGIN:VEVENT
UID:2
SUMMARY:Wartung
DTSTART;TZID=Europe/Berlin:20260316T180000
DTEND;TZID=Europe/Berlin:20260317T000000
RRULE:FREQ=WEEKLY;COUNT=3
END:VEVENT
BEGIN:VEVENT
UID:3
SUMMARY:not at all
STATUS:CANCELLED
DTSTART;VALUE=DATE:20260701
END:VEVENT
END:VCALENDAR
"""


ZONE = ("--timezone", "Europe/Berlin")


def defined(name: str) -> str:
    rule = "BEGIN:STANDARD\nDTSTART:16010101T020000\nTZOFFSETFROM:-0700\nTZOFFSETTO:-0800\nEND:STANDARD"
    return f"BEGIN:VTIMEZONE\nTZID:{name}\n{rule}\nEND:VTIMEZONE"


def other_remarks(done: Ended) -> list[str]:
    """Return the codes of the remarks, but for those about the first day, the last event and the end."""
    about_days = (
        "LastEvent",
        "DaysBeforeFirstEvent",
        "DaysAfterLastEvent",
        "CalendarBeginsLater",
        "CalendarEnds",
    )
    return [code for code in done.codes() if code not in about_days]


def event(lines: str, name: str = "Audit", kind: str = "VEVENT") -> str:
    return "\n".join([f"BEGIN:{kind}", f"UID:{name}", f"SUMMARY:{name}", *lines.split(), f"END:{kind}\n"])


def bookings(first: date, count: int) -> str:
    """Return an all-day event for each of `count` days. In JSON, each name has about 1,000 bytes."""
    days = (first + timedelta(days=number) for number in range(count))
    return "".join(event(f"DTSTART:{day:%Y%m%d}", f"{day}{'<&>Я語\N{GRINNING FACE}' * 36}") for day in days)
