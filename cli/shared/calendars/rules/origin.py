"""What `5spot calendar` made a schedule from, according to the schedule's annotations."""

import re
from collections.abc import Mapping
from contextlib import suppress
from datetime import date, timedelta
from typing import Final

import attrs

from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.core.api.kinds import SCHEDULE_KINDS
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.fleet import Provider
from fivespot.core.names import (
    CALENDAR_ANNOTATION,
    CALENDAR_DAYS,
    CALENDAR_DURING,
    CALENDAR_LOCATION,
    CALENDAR_MARGINS,
    CALENDAR_SOURCE,
)
from fivespot.core.texts.phrases import one_line

DURING_CHOICES: Final = ("closed", "open")
"""The values of `--during`: the state of a schedule while an event or a session lasts."""
FIRST_YEAR: Final = 1970
LAST_YEAR: Final = 2199
Days = tuple[date, date]
"""The first and the last day, both included."""
_YEARS: Final = re.compile(r"([0-9]{4})(?:-([0-9]{4}))?")
_DATES: Final = re.compile(r"([0-9]{4}-[0-9]{2}-[0-9]{2})/([0-9]{4}-[0-9]{2}-[0-9]{2})")


def read_days(text: str) -> Days:
    """Return the days of `2026`, `2026-2027` or `2026-10-12/2027-02-12`. Raise InvalidSpec otherwise."""
    if years := _YEARS.fullmatch(text):
        first = f"{years[1]}-01-01"
        last = f"{years[2] or years[1]}-12-31"
    elif dates := _DATES.fullmatch(text):
        first, last = dates.groups()
    else:
        remedy = "is not a range of years or days; write 2026 or 2026-2027, or 2026-10-12/2027-02-12"
        raise InvalidSpec("", text, remedy)
    if last < first:
        raise InvalidSpec(
            "", text, f"ends before it begins; write the earlier {'year' if years else 'day'} first"
        )
    if not all(FIRST_YEAR <= int(day[:4]) <= LAST_YEAR for day in (first, last)):
        raise InvalidSpec("", text, f"is out of range; write years between {FIRST_YEAR} and {LAST_YEAR}")
    try:
        return date.fromisoformat(first), date.fromisoformat(last)
    except ValueError as error:
        raise InvalidSpec("", text, f"has no such day: {error}") from error


def is_whole_years(days: Days) -> bool:
    """Whether the days begin on 1 January, and end on 31 December."""
    first, last = days
    return (first.month, first.day) == (1, 1) and (last.month, last.day) == (12, 31)


@attrs.frozen
class CalendarOrigin:
    """A generated schedule. `calendar` names its exchange, or its iCalendar files."""

    provider: Provider
    calendar: str
    annotations: Mapping[str, str]

    @property
    def file(self) -> str | None:
        """The `recorded_name` of the files that the schedule was made from; None for an exchange."""
        of_exchange = self.annotations.get(CALENDAR_SOURCE, "").startswith("exchange_calendars")
        # A schedule from a file always has CALENDAR_DURING. An exchange's has it only for `--during closed`.
        return one_line(self.calendar) if CALENDAR_DURING in self.annotations and not of_exchange else None

    @property
    def location(self) -> str | None:
        """The recorded `--location`."""
        return self.annotations.get(CALENDAR_LOCATION)

    def options(self) -> tuple[Days, str, Margins]:
        """Return the recorded `--years`, `--during` and margins. Raise InvalidSpec if one is invalid."""
        days = self._days()
        margins = self._margins()
        during = self.annotations.get(CALENDAR_DURING, "open")
        if during not in DURING_CHOICES:
            raise self._invalid(CALENDAR_DURING, f"write one of {', '.join(DURING_CHOICES)}")
        return days, during, margins

    def _days(self) -> Days:
        text = self.annotations.get(CALENDAR_DAYS, "")
        if _DATES.fullmatch(text):
            with suppress(InvalidSpec):
                return read_days(text)
        example = f"such as 2026-01-01/2027-12-31, between {FIRST_YEAR} and {LAST_YEAR}"
        raise self._invalid(CALENDAR_DAYS, f"write the first and the last day, {example}")

    def _margins(self) -> Margins:
        text = self.annotations.get(CALENDAR_MARGINS, str(Margins()))
        if (match := re.fullmatch("([0-9]{1,4})m/([0-9]{1,4})m", text)) is None:
            raise self._invalid(CALENDAR_MARGINS, "write the minutes before and after, such as 90m/120m")
        return Margins(*(timedelta(minutes=int(minutes)) for minutes in match.groups()))

    def _invalid(self, key: str, remedy: str) -> InvalidSpec:
        field = f"{self.provider.label}: metadata.annotations[{key}]"
        return InvalidSpec(field, self.annotations.get(key, ""), remedy)


def origin_of(provider: Provider) -> CalendarOrigin | None:
    """Return what `5spot calendar` made a schedule from, by its annotations; None for any other provider."""
    annotations = (provider.body.get("metadata") or {}).get("annotations") or {}
    generated = provider.kind in SCHEDULE_KINDS and CALENDAR_ANNOTATION in annotations
    return CalendarOrigin(provider, annotations[CALENDAR_ANNOTATION], annotations) if generated else None
