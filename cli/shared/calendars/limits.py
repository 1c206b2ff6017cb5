"""Limits on the occurrences in an iCalendar file. The packages would expand a rule until memory runs out."""

from collections.abc import Iterator, Sequence
from datetime import date, datetime, time, timedelta
from typing import Any, Final

lazy from dateutil.rrule import rrulestr  # type: ignore[import-untyped]

from fivespot.cli.shared.calendars.guesses import name_of
from fivespot.cli.shared.calendars.properties import property_values

MAX_BYTES: Final = 32 * 2**20
MAX_OCCURRENCES: Final = 50_000
"""The most occurrences of all events in the requested years. Each counts once for each of its days."""
MAX_SINCE_START: Final = 200_000
"""The most occurrences of all series from their starts, where the packages begin to count.

An occurrence that a rule's filters (`BY...`) skip counts, too: dateutil has to try it.
"""
_MAX_VALUES: Final = {"BYSETPOS": 10, "BYSECOND": 1}
"""The most values of a filter. dateutil goes through them for each occurrence that it tries."""
_MAX_OTHER_VALUES: Final = 366
_MAX_INTERVAL: Final = 100_000

_CYCLE_YEARS: Final = 400
"""After these years, dates fall on the same weekdays again."""
_PROBE_YEAR: Final = 9950
_PERIODS: Final = {
    "SECONDLY": timedelta(seconds=1),
    "MINUTELY": timedelta(minutes=1),
    "HOURLY": timedelta(hours=1),
    "DAILY": timedelta(days=1),
    "WEEKLY": timedelta(weeks=1),
    "MONTHLY": timedelta(days=31),
    "YEARLY": timedelta(days=366),
}
_RARE_DAYS: Final = {"BYMONTHDAY", "BYYEARDAY", "BYWEEKNO", "BYSETPOS", "BYEASTER"}


def refuse_too_many_single(occurrences: int) -> None:
    """Raise ValueError if the events exceed the limit even without the recurrences of their rules."""
    if occurrences > MAX_OCCURRENCES:
        raise ValueError(
            f"the file has more than {MAX_OCCURRENCES:,} occurrences; name fewer days with --years"
        )


def refuse_too_many(
    calendars: Sequence[Any], component: str, begin: date, end: date, single_days: int = 0
) -> None:
    """Refuse calendars that exceed MAX_OCCURRENCES from `begin` to `end`, or MAX_SINCE_START.

    `component` says what to count: the occurrences of each VEVENT, or the clock changes of each VTIMEZONE.
    `single_days`, those of the occurrences that no rule makes, count towards MAX_OCCURRENCES.

    Raises:
        ValueError: a rule exceeds a limit, or names no day.
    """
    since_start = 0
    in_range = single_days
    for named, part in _parts_with_rules(calendars, component):
        for rule in property_values(part, "RRULE"):
            rule_label = f"{name_of(named)}: RRULE {rule.to_ical().decode()[:100]}"
            if len(property_values(part, "DTSTART")) != 1:
                raise ValueError(f"{rule_label}: write exactly one DTSTART in its {part.name}")
            days_per_occurrence = max(1, min(part.duration, end - begin).days) if part.name == "VEVENT" else 1
            try:
                for tries, start in _searches(rule, _naive(part["DTSTART"].dt), _naive(end)):
                    since_start += tries
                    in_range += days_per_occurrence if start and start.date() >= begin else 0
                    _require_within_limits(in_range, since_start)
            except ValueError as error:
                raise ValueError(f"{rule_label}: {error}") from error


def _parts_with_rules(calendars: Sequence[Any], component: str) -> Iterator[tuple[Any, Any]]:
    """Yield each event twice, or each zone with each of its parts."""
    for calendar in calendars:
        for named in calendar.walk(component):
            for part in named.subcomponents if component == "VTIMEZONE" else [named]:
                yield named, part


def _require_within_limits(in_range: int, since_start: int) -> None:
    if in_range > MAX_OCCURRENCES:
        raise ValueError(
            f"with it, the file has more than {MAX_OCCURRENCES:,} occurrences; remove the event, "
            "or name fewer days with --years"
        )
    if since_start > MAX_SINCE_START:
        raise ValueError(
            f"with it, the series have more than {MAX_SINCE_START:,} occurrences since their starts, "
            "counting those that BYDAY and the like skip; remove the event, or start it later"
        )


def _searches(rule: Any, first: datetime, end: datetime) -> Iterator[tuple[int, datetime | None]]:
    """Yield how many occurrences of an RRULE dateutil tries for each start from `first` on, and that start.

    The last start is None: dateutil stops only when it has found one beyond `end`, UNTIL or COUNT. Zones are
    ignored, so the numbers are approximate.

    Raise ValueError for a rule that names no day, or that dateutil could search for too long.
    """
    _refuse_slow_rule(rule)
    # Without UNTIL and COUNT, the rule can be tried in any year. Both limits are applied further down.
    parts = rule.to_ical().decode().split(";")
    endless_rule = ";".join(part for part in parts if not part.startswith(("UNTIL", "COUNT")))
    trial_starts = rrulestr(endless_rule, dtstart=_in_late_year(first))
    if next(iter(trial_starts), None) is None:
        raise ValueError("it names no day that exists; correct it, or remove the event")
    last = min([end, *map(_naive, rule.get("UNTIL", []))])
    count = rule.get("COUNT", [-1])[0]  # negative without COUNT
    period = _PERIODS[rule["FREQ"][0]]
    interval = rule.get("INTERVAL", [1])[0]
    previous = first
    for number, start in enumerate(rrulestr(endless_rule, dtstart=first)):
        skipped = max(0, (start - previous) // period // interval - 1)
        if start > last or number == count:
            yield skipped, None
            return
        yield skipped + 1, start
        previous = start


def _refuse_slow_rule(rule: Any) -> None:
    """Raise ValueError for an RRULE whose next occurrence dateutil could search for too long.

    dateutil steps through every second, minute or hour that a rule's filters (`BY...`) reject. So SECONDLY
    may have no filter, MINUTELY none for minutes, and MINUTELY and HOURLY none that selects rare days.
    """
    if not 1 <= rule.get("INTERVAL", [1])[0] <= _MAX_INTERVAL:
        raise ValueError(f"write an INTERVAL of at least 1 and at most {_MAX_INTERVAL:,}")
    filters = {name for name in rule if name.startswith("BY")}
    slow_filters = {"SECONDLY": filters, "MINUTELY": {*_RARE_DAYS, "BYMINUTE"}, "HOURLY": _RARE_DAYS}
    if slow := filters.intersection(slow_filters.get(rule["FREQ"][0], ())):
        raise ValueError(f"{', '.join(sorted(slow))} is not supported with it; use FREQ=DAILY with BYHOUR")
    for name in sorted(filters):
        limit = _MAX_VALUES.get(name, _MAX_OTHER_VALUES)
        if len(rule[name]) > limit:
            raise ValueError(f"{name} has {len(rule[name]):,} values, and may have {limit}; split the series")


def _in_late_year(start: datetime) -> datetime:
    """Move `start` close to `_PROBE_YEAR`, by whole cycles of 400 years, which keep the weekdays.

    For a day that never comes, like 30 February, dateutil searches until the year 9999. A late start keeps
    that search short.
    """
    cycles = (_PROBE_YEAR - start.year) // _CYCLE_YEARS
    return start.replace(year=start.year + cycles * _CYCLE_YEARS)


def _naive(at: date) -> datetime:
    return at.replace(tzinfo=None) if isinstance(at, datetime) else datetime.combine(at, time())
