"""Sample iCalendar files, and functions that build and read such files."""

from datetime import date
from pathlib import Path

from fivespot.cli.shared.calendars.ics import read_exports
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.selection import Selection
from fivespot.cli.shared.calendars.sources import read_events
from fivespot.core.times import zones

BERLIN = zones.zone("Europe/Berlin")


FIRST = date(2026, 1, 1)


LAST = date(2026, 12, 31)


OUTLOOK = """\
BEGIN:VTIMEZONE
TZID:W. Europe Standard Time
BEGIN:STANDARD
DTSTART:16010101T030000
TZOFFSETFROM:+0200
TZOFFSETTO:+0100
RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10
END:STANDARD
BEGIN:DAYLIGHT
DTSTART:16010101T020000
TZOFFSETFROM:+0100
TZOFFSETTO:+0200
RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=3
END:DAYLIGHT
END:VTIMEZONE
BEGIN:VEVENT
UID:outlook-1
SUMMARY;LANGUAGE=de-de:Wartung
DTSTART;TZID="W. Europe Standard Time":20260316T180000
DTEND;TZID="W. Europe Standard Time":20260317T000000
RRULE:FREQ=WEEKLY;COUNT=4;BYDAY=MO
EXDATE;TZID="W. Europe Standard Time":20260323T180000
X-MICROSOFT-CDO-BUSYSTATUS:BUSY
END:VEVENT
"""


GOOGLE = """\
BEGIN:VEVENT
UID:google-1@google.com
DTSTART;VALUE=DATE:20261221
DTEND;VALUE=DATE:20270104
SUMMARY:Year end freeze: nothing is touched until the books are closed and ev
 erybody is back
END:VEVENT
BEGIN:VEVENT
UID:google-2@google.com
DTSTART:20260601T000000Z
DTEND:20260601T060000Z
RRULE:FREQ=DAILY;UNTIL=20260603T235959Z
SUMMARY:nightly
END:VEVENT
BEGIN:VEVENT
UID:google-2@google.com
RECURRENCE-ID:20260602T000000Z
DTSTART:20260602T010000Z
DTEND:20260602T060000Z
SUMMARY:nightly, later
END:VEVENT
BEGIN:VEVENT
UID:google-3@google.com
DTSTART:20260701T000000Z
DTEND:20260702T000000Z
STATUS:CANCELLED
SUMMARY:not at all
END:VEVENT
"""


APPLE = """\
BEGIN:VEVENT
UID:apple-1
DTSTART;TZID=America/New_York:20260401T180000
DURATION:PT6H
RDATE;TZID=America/New_York:20260408T180000
SUMMARY:quarter
END:VEVENT
BEGIN:VEVENT
UID:apple-2
DTSTART;VALUE=DATE:20260501
TRANSP:TRANSPARENT
SUMMARY:birthday
END:VEVENT
BEGIN:VEVENT
UID:apple-3
DTSTART:20260510T090000
DTEND:20260510T100000
SUMMARY:floating
END:VEVENT
BEGIN:VEVENT
UID:apple-4
DTSTART;VALUE=DATE:20260329
SUMMARY:the day on which the clocks change
END:VEVENT
"""


def written(tmp_path: Path, body: str) -> Path:
    path = tmp_path / "calendar.ics"
    text = f"BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:-//test//EN\n{body}END:VCALENDAR\n"
    path.write_bytes(text.replace("\n", "\r\n").encode())
    return path


def read(path: Path, timezone: str = "Europe/Berlin") -> Selection:
    return read_events(read_exports(path), timezone, (FIRST, LAST), Margins())


def definition(name, winter="+0300", summer="+0400"):
    return (
        f"BEGIN:VTIMEZONE\nTZID:{name}\nBEGIN:DAYLIGHT\nTZOFFSETFROM:{winter}\nTZOFFSETTO:{summer}\n"
        "DTSTART:20100328T010000\nRRULE:FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU\nEND:DAYLIGHT\n"
        f"BEGIN:STANDARD\nTZOFFSETFROM:{summer}\nTZOFFSETTO:{winter}\n"
        "DTSTART:20101031T020000\nRRULE:FREQ=YEARLY;BYMONTH=10;BYDAY=-1SU\nEND:STANDARD\nEND:VTIMEZONE\n"
    )


def event(*lines):
    return "\n".join(("BEGIN:VEVENT", "UID:1", "DURATION:PT1H", *lines, "END:VEVENT\n"))


def noon_in(name):
    return event(f"DTSTART;TZID={name}:20260701T120000")
