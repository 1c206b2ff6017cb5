"""The specs of the two schedule kinds: hours, windows and dates.

The schedule engine reads these models. Only the engine can refuse an unknown time zone, or a date in two
overrides. The object then has `Ready=False` with reason InvalidSpec.
"""

from typing import Final

import attrs

from fivespot.core.api.schema import Bounds, Rule, prop, rules
from fivespot.core.times import zones

MAX_ENTRIES: Final = 1000
"""Sessions, windows, holidays, early closes and overrides: the limit of each list."""
MAX_DATES: Final = 300
"""Entries of an override's `dates` (a range is one). The server limits the cost of checking each range."""
MAX_NAME_LENGTH: Final = 253
"""Characters of an override's `name`."""
_RANGE_LENGTH: Final = 21
"""Characters of two dates with a slash."""
BLANKS: Final = "\t\n\v\f\r "
"""Characters that are ignored around day and hour tokens."""

# RE2 (Go) and Python's `re` read these patterns alike: anchored, without classes like `\d` and lookaround.
_CLOCK: Final = "([01][0-9]|2[0-3]):[0-5][0-9]"


def _at_most(limit: int, item: Bounds | None = None) -> Bounds:
    return Bounds(max_items=limit, remedy=f"write at most {limit} entries", item=item)


def _day_or_hour_bounds(token: str, remedy: str) -> Bounds:
    """Return the bounds of a list with entries such as `mon-wed,fri`. `token` matches one day or hour."""
    blank = r"[\t\n\v\f\r ]*"
    part = f"{blank}{token}{blank}(-{blank}{token}{blank})?"
    # Every hour of the day with blanks around it has about 120 characters.
    return _at_most(100, Bounds(pattern=f"^{part}(,{part})*$", min_length=1, max_length=256, remedy=remedy))


DAYS: Final = _day_or_hour_bounds(
    "(mon|tue|wed|thu|fri|sat|sun)",
    "write days in lower case as mon tue wed thu fri sat sun, ranges as mon-fri, several with commas",
)
HOURS: Final = _day_or_hour_bounds(
    r"\+?0*([0-9]|1[0-9]|2[0-3])",
    "write whole hours 0 to 23, ranges as 9-17 (both included), several with commas; for minutes use windows",
)
START: Final = Bounds(pattern=f"^{_CLOCK}$", max_length=5, remedy="write HH:MM, 00:00 to 23:59")
END: Final = Bounds(pattern=f"^({_CLOCK}|24:00)$", max_length=5, remedy="write HH:MM, 00:00 to 24:00")
# A pattern that matches only dates that exist. A CEL rule over every date of a thousand overrides would
# exceed the server's cost limit. The year 0 is excluded: Go has it, Python has not.
_YEAR: Final = "([0-9]{3}[1-9]|[0-9]{2}[1-9]0|[0-9][1-9]00|[1-9]000)"
_LEAP_YEAR: Final = "([0-9]{2}(0[48]|[2468][048]|[13579][26])|(0[48]|[2468][048]|[13579][26])00)"
_DAY_OF_MONTH: Final = (
    "((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))"
)
_REAL_DATE: Final = f"({_YEAR}-{_DAY_OF_MONTH}|{_LEAP_YEAR}-02-29)"

_DATE: Final = Bounds(
    pattern=f"^{_REAL_DATE}$",
    max_length=10,
    remedy='write a real date as YYYY-MM-DD, in quotes, such as "2026-12-25"',
)
_DATES: Final = Bounds(
    pattern=f"^{_REAL_DATE}(/{_REAL_DATE})?$",
    max_length=_RANGE_LENGTH,
    remedy="write real dates as YYYY-MM-DD or YYYY-MM-DD/YYYY-MM-DD, in quotes, "
    'such as "2026-12-24/2026-12-26"',
    rules=(
        Rule(
            cel="size(self) < 21 || self.substring(0, 10) <= self.substring(11)",
            holds=lambda value: len(value) < _RANGE_LENGTH or value[:10] <= value[11:],
            states="the earlier date first",
            remedy="the range runs backwards: write the earlier date first",
        ),
    ),
)
_TIMEZONE: Final = Bounds(
    pattern="^[A-Za-z0-9_+/-]+$",
    min_length=1,
    max_length=zones.MAX_NAME_LENGTH,
    remedy="write an IANA zone name such as Europe/London",
)


@attrs.frozen(kw_only=True)
class OverrideWindow:
    """Opening hours on the dates of an override."""

    start: str = prop("Start, 00:00 to 23:59.", bounds=START)
    end: str = prop(
        "End, 00:00 to 24:00. If it is not later than the start, the window ends on the next day.", bounds=END
    )
    start_day: int = prop(
        "-1 if the window starts on the evening before its date.",
        default=0,
        server_default=0,
        bounds=Bounds(minimum=-1, maximum=0, remedy="write 0, or -1 for the evening before"),
    )


@attrs.frozen(kw_only=True)
class Window(OverrideWindow):
    """Opening hours on some days of the week, in local time."""

    days: tuple[str, ...] = prop("The days of the week, such as mon-fri.", bounds=DAYS)


@attrs.frozen(kw_only=True)
class DateOverride:
    """Dates with other windows, or on which the usual windows start later or end earlier."""

    dates: tuple[str, ...] = prop(
        "Dates and ranges of dates, both ends included.",
        bounds=Bounds(
            min_items=1,
            max_items=MAX_DATES,
            item=_DATES,
            remedy=f"write at least 1 and at most {MAX_DATES} entries",
        ),
    )
    name: str | None = prop("A name for people.", default=None, bounds=Bounds(max_length=MAX_NAME_LENGTH))
    open: str | None = prop(
        "The windows of these dates start no earlier than this local time.", default=None, bounds=START
    )
    close: str | None = prop(
        "The windows of these dates end no later than this local time.", default=None, bounds=END
    )
    windows: tuple[OverrideWindow, ...] | None = prop(
        "Windows that replace the usual ones. With an empty list, no window starts on these dates.",
        default=None,
        bounds=_at_most(100),
    )


@attrs.frozen(kw_only=True)
class TradingSession:
    """Hours of a trading day."""

    days_of_week: tuple[str, ...] = prop("Days of the week, such as mon-fri.", bounds=DAYS)
    hours_of_day: tuple[str, ...] = prop("Hours, such as 9-17. The last hour is included.", bounds=HOURS)


@attrs.frozen(kw_only=True)
class EarlyClose:
    """A date on which trading ends early."""

    date: str = prop("The date.", bounds=_DATE)
    close_hour: int = prop(
        "The last hour. At 12, the market closes at 13:00.",
        bounds=Bounds(
            minimum=0,
            maximum=23,
            remedy="write a whole hour 0 to 23",
        ),
    )


_VALIDITY: Final = Rule(
    cel="!has(self.validFrom) || !has(self.validThrough) || self.validFrom <= self.validThrough",
    holds=lambda value: (value.get("validFrom") or "") <= (value.get("validThrough") or "9999-99-99"),
    remedy="validFrom must not be after validThrough",
    field="validFrom",
)


@attrs.frozen(kw_only=True)
class _DatedSpec:
    """What both kinds have: a time zone, windows, and dates that differ."""

    timezone: str = prop(
        "IANA name of the time zone, such as Europe/London.",
        default="UTC",
        server_default="UTC",
        bounds=_TIMEZONE,
    )
    windows: tuple[Window, ...] | None = prop(
        "Windows with exact minutes. They replace the fields with whole hours.",
        default=None,
        bounds=_at_most(MAX_ENTRIES),
    )
    holidays: tuple[str, ...] = prop(
        "Dates on which no window starts. The night before lasts until its end. A range is written a/b.",
        default=(),
        bounds=_at_most(MAX_ENTRIES, _DATES),
    )
    overrides: tuple[DateOverride, ...] = prop(
        "Dates with other windows. On a holiday, the override wins, unless the holiday of a "
        "TimeBasedSpotSchedule has fewer days.",
        default=(),
        bounds=_at_most(MAX_ENTRIES),
    )
    valid_from: str | None = prop("First date whose windows count.", default=None, bounds=_DATE)
    valid_through: str | None = prop(
        "Last date whose windows count. Its night lasts until its end.", default=None, bounds=_DATE
    )


@rules(
    Rule(
        cel="has(self.windows) || (has(self.daysOfWeek) && has(self.hoursOfDay))",
        holds=lambda value: (
            value.get("windows") is not None
            or (value.get("daysOfWeek") is not None and value.get("hoursOfDay") is not None)
        ),
        remedy="write daysOfWeek and hoursOfDay, or windows",
    ),
    Rule(
        cel="!has(self.otherDaysUnknown) || !self.otherDaysUnknown "
        "|| has(self.validFrom) || has(self.validThrough)",
        holds=lambda value: (
            not value.get("otherDaysUnknown")
            or value.get("validFrom") is not None
            or value.get("validThrough") is not None
        ),
        remedy="name the known days with validFrom or validThrough, or remove otherDaysUnknown",
        states="if true, it needs validFrom or validThrough",
        field="otherDaysUnknown",
    ),
    _VALIDITY,
)
@attrs.frozen(kw_only=True)
class TimeBasedSpec(_DatedSpec):
    """Active at fixed hours of the week."""

    enabled: bool = prop("false makes the schedule inactive.", default=True, server_default=True)
    days_of_week: tuple[str, ...] | None = prop(
        "Days of the week, such as mon-fri. An empty list means never.", default=None, bounds=DAYS
    )
    hours_of_day: tuple[str, ...] | None = prop(
        "Hours, such as 9-17. The last hour is included.", default=None, bounds=HOURS
    )
    other_days_unknown: bool | None = prop(
        "true: the days outside validFrom to validThrough are unknown. No window reaches into them, and "
        "`not` lends nothing then, either.",
        default=None,
    )


@rules(
    Rule(
        cel="has(self.windows) || has(self.sessions)",
        holds=lambda value: value.get("windows") is not None or value.get("sessions") is not None,
        remedy="write sessions, or windows",
    ),
    _VALIDITY,
)
@attrs.frozen(kw_only=True)
class CapitalMarketsSpec(_DatedSpec):
    """Active in a market's sessions; if `5spot calendar --during closed` has made it, between them."""

    sessions: tuple[TradingSession, ...] | None = prop(
        "Trading hours. The schedule is active in any of them.",
        default=None,
        bounds=_at_most(MAX_ENTRIES),
    )
    early_closes: tuple[EarlyClose, ...] = prop(
        "Dates on which trading ends early.",
        default=(),
        bounds=_at_most(MAX_ENTRIES),
    )
