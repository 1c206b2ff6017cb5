"""Read working hours, working days and zones as people type them into a sheet; refuse two readings.

Each reader raises a ValueError whose message says what to write.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from fivespot.core.errors import InvalidSpec
from fivespot.core.schedule import grammar
from fivespot.core.schedule.line import DAY_SECONDS
from fivespot.core.times import zones

HOURS_FORMS: Final = (
    "write the owner's hours as 9:00-17:30, 9am-6pm or Mon-Fri 9-18; Sat 10-14, or write: no owner"
)
_DAYS: Final = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_DAY_RANGES: Final = {"weekdays": "mon-fri", "m-f": "mon-fri", "weekends": "sat-sun", "daily": "mon-sun"}
_TIME: Final = r"(\d\d?)(?:[:.h]?(\d\d)(?::00)?)? ?(am|pm|h|uhr)?"
_SHIFT: Final = re.compile(rf"([a-z][a-z ,/&.-]*?)?:? ?{_TIME} ?- ?{_TIME}(?: ?[;,/&] ?| |$)", re.ASCII)
_DAYS_LAST: Final = re.compile(
    rf"(?P<hours>{_TIME} ?- ?{_TIME}),? \(?(?P<days>(?!uhr)[a-z]\D\D+?)\)?", re.ASCII
)
_DATE: Final = re.compile(
    r"\d+[-./ ]+[a-z]{3}|[a-z]{3}[-./ ]+\d+|\d+([-/.])\d+\1\d+|4\d{4}"
    r"|20\d\d-(0\d|1[0-2])|(0\d|1[0-2])-20\d\d"  # a month
)
_NOON: Final = 12
_EARLIEST_MORNING: Final = 6


class TwoReadings(ValueError):  # noqa: N818 - a fact about the cell
    """A cell has hours, but may mean two different times."""


class Shift(NamedTuple):
    """The days on which work begins, if the cell names them; and its start and end, in seconds from 00:00."""

    days: frozenset[int]
    start: int
    end: int


class _Clock(NamedTuple):
    hours: str
    minutes: str
    unit: str

    @property
    def hour(self) -> int:
        return int(self.hours)

    @property
    def has_half(self) -> bool:
        return self.unit in ("am", "pm")

    @property
    def is_of_24_hours(self) -> bool:
        return self.hour > _NOON or self.hours.startswith("0") or self.unit in ("h", "uhr")

    @property
    def seconds(self) -> int:
        hour = self.hour % _NOON + (_NOON if self.unit == "pm" else 0) if self.has_half else self.hour
        seconds = hour * 3600 + int(self.minutes or 0) * 60
        if self.minutes > "59" or seconds > DAY_SECONDS or (self.has_half and not 0 < self.hour <= _NOON):
            raise ValueError(HOURS_FORMS)
        return seconds


def _plain(text: str) -> str:
    text = " ".join(text.replace("\n", ";").casefold().split())
    text = re.sub(r"[\u2010-\u2015\u2212~]| (to|through|thru|until|bis|à|às) ", "-", text)
    text = re.sub(r"(?<![a-z])([ap])\.m\.?", r"\1m", text).replace(" and ", ",")
    return text.replace("noon", "12pm").replace("midnight", "12am")


def read_days(text: str) -> frozenset[int]:
    """Return the weekdays of a cell such as `Mon-Thu` or `Monday, Wed`; 0 is Monday."""

    def day(word: str) -> str:
        found = [name[:3] for name in _DAYS if len(word) > 1 and name.startswith(word.removesuffix("s"))]
        if len(found) != 1:
            raise ValueError("write English days, such as Mon-Fri, Sun-Thu or Mon, Wed, Fri")
        return found[0]

    parts = re.split(r"[ ,;/&]+", re.sub(" ?- ?", "-", _plain(text).replace(".", "")))
    # A second dash stays in its word, and is refused: `Mon-Wed-Fri` is no range.
    return grammar.days("-".join(map(day, _DAY_RANGES.get(part, part).split("-", 1))) for part in parts)


def read_hours(text: str) -> list[Shift]:
    """Return the shifts of a cell such as `9-17` or `Mon-Fri 9-18; Sat 10-14`; none for `no owner`."""
    plain = _plain(text)
    if plain == "no owner" or text == "none":  # scripts export a missing value as `None`
        return []
    if re.fullmatch(r"24 ?[/x-] ?7", plain):
        raise TwoReadings(f"it may mean always in use, or always free; {HOURS_FORMS}")
    if _DATE.fullmatch(plain):
        raise ValueError(f"a spreadsheet may have turned hours such as 9-17 into this date; {HOURS_FORMS}")
    if reversed_cell := _DAYS_LAST.fullmatch(plain):
        plain = f"{reversed_cell['days']} {reversed_cell['hours']}"
    found = [*_clocks(plain)]
    is_of_24_hours = any(clock.is_of_24_hours for _, *clocks in found for clock in clocks)
    return [Shift(days, *_span(start, end, is_of_24_hours=is_of_24_hours)) for days, start, end in found]


def _clocks(text: str) -> Iterator[tuple[frozenset[int], _Clock, _Clock]]:
    days = frozenset[int]()
    at = 0
    while at < len(text) or not at:
        match = _SHIFT.match(text, at)
        # In `9-18; Sat 10-14`, the first hours have no days.
        if match is None or (match[1] and at and not days):
            raise ValueError(HOURS_FORMS)
        try:
            days = read_days(match[1]) if match[1] else days
        except ValueError:
            raise ValueError(HOURS_FORMS) from None
        groups = match.groups("")
        yield days, _Clock(*groups[1:4]), _Clock(*groups[4:])
        at = match.end()


def _span(start: _Clock, end: _Clock, *, is_of_24_hours: bool) -> tuple[int, int]:
    """Return start and end in seconds. `is_of_24_hours` says that a time of the cell has that clock."""
    if end.unit == "pm" and not start.unit and end.hour < start.hour < _NOON:  # `9-5pm`, but not `9-11pm`
        start = start._replace(unit="am")
    if start.has_half or end.has_half:
        is_certain = start.has_half and end.has_half
    elif start.seconds < end.seconds:  # `2-10` may begin at 14:00, and so may `02:00-10:00`
        is_morning = start.hour >= _EARLIEST_MORNING and (is_of_24_hours or end.hour == _NOON)
        is_certain = is_morning or start.hour == 0 or end.hour > _NOON or end.unit == "h"
    else:  # `9-5`, `09:00-05:00` and `14-6` may end in the afternoon
        is_certain = start.hour >= end.hour + _NOON or (start.hour > _NOON and end.is_of_24_hours)
    if not is_certain or start.seconds == end.seconds:
        raise TwoReadings(
            "either half of the day may be meant; write am and pm, as in 9am-5pm, or else 9:00-17:00"
        )
    return start.seconds, end.seconds + (DAY_SECONDS if end.seconds < start.seconds else 0)


def read_zone(text: str) -> str:
    """Return IANA's preferred name for a text such as `Europe/Warsaw` or `UTC`."""
    if text in ("UTC", "Etc/UTC"):
        return "UTC"
    try:
        zones.zone(text)
    except InvalidSpec as error:
        raise ValueError(error.remedy) from None
    # `EST` is Panama, `GMT` has no summer time, and `Etc/GMT+5` is five hours behind UTC.
    if "/" not in text or text.startswith("Etc/"):
        raise ValueError(
            "it may lack the summer time of your place; "
            "write Area/City, such as Europe/London or America/New_York, or write UTC"
        )
    return zones.canonical(text)
