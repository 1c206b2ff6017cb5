"""Advice about schedules that are allowed but may surprise their authors.

It refuses nothing; `spec.py` raises InvalidSpec. The advice quotes the manifest as written, so the rules read
its mapping beside the checked values.
"""

import re
from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Any, Final

from fivespot.core.api.pruning import without_nulls
from fivespot.core.api.schedules import CapitalMarketsSpec, TimeBasedSpec
from fivespot.core.api.schema import schema_of
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.schedule import grammar
from fivespot.core.schedule.closed_dates import dates_still_open
from fivespot.core.schedule.dated import EARLIEST_DAY
from fivespot.core.schedule.dates import Days, common_days, days_of, format_clock, format_day
from fivespot.core.schedule.engine import Schedule
from fivespot.core.schedule.gaps import short_gaps
from fivespot.core.schedule.line import DAY_SECONDS, Line
from fivespot.core.schedule.local_timeline import compile_local_timeline
from fivespot.core.schedule.offsets import offsets
from fivespot.core.schedule.reopened import reopened_holidays
from fivespot.core.schedule.spec import ScheduleSpec, read_spec
from fivespot.core.texts.phrases import count_with_noun
from fivespot.core.times import zones
from fivespot.core.times.instant import FIRST_SECOND, format_instant, from_unix_seconds, to_unix_seconds

_TWO_YEARS: Final = 731 * DAY_SECONDS
_LAST_HOUR: Final = 23


def lint_schedule(kind: str, spec: object, *, at: datetime | None = None) -> list[Remark]:
    """Return warnings and notes about the `spec` of a schedule. Their fields are paths inside it.

    Args:
        kind: `TimeBasedSpotSchedule` or `CapitalMarketsSchedule`.
        spec: the manifest's mapping.
        at: the present; without it there is no advice about future clock changes and ended schedules.

    Raises:
        InvalidSpec: `kind` or `spec` is refused.
    """
    checked = read_spec(kind, spec)
    model: type = type(checked)
    written: Mapping[str, Any] = without_nulls(schema_of(model), spec)
    timeline = compile_local_timeline(checked)
    today = to_unix_seconds(at) // DAY_SECONDS if at is not None else None
    after_every_date = -EARLIEST_DAY
    from_today = Days(EARLIEST_DAY if today is None else today, after_every_date)
    return [
        *_lint_timezone(checked),
        *_lint_hour_ranges(checked, written),
        *_lint_24_hour_windows(written),
        *short_gaps(checked, timeline),
        *_lint_ignored_fields(checked, written),
        *_lint_early_closes(written),
        *_lint_overrides(checked, written),
        *dates_still_open(checked, timeline, today),
        *reopened_holidays(checked, from_today),
        *_lint_never_active(checked, timeline, at),
        *_lint_repeated_transitions(checked, timeline, at),
    ]


def _lint_timezone(spec: ScheduleSpec) -> Iterator[Remark]:
    name = spec.timezone
    preferred = zones.canonical(name)
    if fixed := re.fullmatch("Etc/GMT([+-][1-9][0-9]?)", name):
        yield _reversed_sign_warning(name, hours_east=-int(fixed[1]))
    elif "/" not in name and name != zones.DEFAULT_ZONE:
        instead = (
            f"IANA's name for its clock is {preferred}"
            if preferred != name
            else "write a place, such as Europe/London"
        )
        text = "IANA keeps names without a slash only for old systems"
        yield warning.on_field("OldZoneName", "timezone", name, text, instead)
    elif preferred != name:
        remedy = f"IANA's name for the same clock is {preferred}"
        yield warning.on_field("OldZoneName", "timezone", name, "an old name", remedy)


def _reversed_sign_warning(name: str, hours_east: int) -> Remark:
    direction = "east" if hours_east > 0 else "west"
    places = [
        f"{zones.PLACES[offset]} for UTC{offset:+}"
        for offset in (-hours_east, hours_east)
        if offset in zones.PLACES
    ]
    hours = count_with_noun(abs(hours_east), "hour")
    text = f"the sign is reversed: this is UTC{hours_east:+}, {hours} {direction} of UTC"
    remedy = f"write your place, such as {' or '.join(places)}"
    return warning.on_field("ZoneSignReversed", "timezone", name, text, remedy)


def _lint_hour_ranges(checked: ScheduleSpec, spec: Mapping[str, Any]) -> Iterator[Remark]:
    if checked.windows is not None:
        return
    if isinstance(checked, TimeBasedSpec):
        written = [("", spec)]
    else:
        written = [(f"sessions[{index}].", session) for index, session in enumerate(spec["sessions"])]
    for path, fields in written:
        every_day = len(grammar.days(fields["daysOfWeek"])) == len(grammar.DAY_NAMES)
        for index, entry in enumerate(fields["hoursOfDay"]):
            field = f"{path}hoursOfDay[{index}]"
            for first, last in grammar.ranges(entry):
                # A range up to hour 23 ends at midnight, as its author expects.
                if first < last < _LAST_HOUR:
                    text = f"the last hour is included: {first}-{last} ends at {last:02}:59:59"
                    yield note.on_field("LastHourIncluded", field, entry, text)
                elif last < first and not every_day:  # with all seven days, no night is cut at midnight
                    yield warning.on_field(
                        "NightCutAtMidnight",
                        field,
                        entry,
                        f"hours 0 to {last} belong to the new day, not to the night before: "
                        "the last evening ends at midnight, and the first day begins at 00:00",
                        "for whole nights, replace the hours and their days with windows, such as "
                        f'start: "{first:02}:00", end: "{last + 1:02}:00"',
                    )


def _lint_24_hour_windows(spec: Mapping[str, Any]) -> Iterator[Remark]:
    listed = [("windows", spec.get("windows", ()))]
    for index, override in enumerate(spec.get("overrides", ())):
        listed.append((f"overrides[{index}].windows", override.get("windows", ())))
    for path, windows in listed:
        # A whole day that begins where a shorter window ends is meant, as in a weekend after the nights.
        ends = {window["end"] for window in windows if window["start"] != window["end"]}
        for index, window in enumerate(windows):
            if window["start"] == window["end"] and window["start"] not in ends:
                text = "the end equals the start, so the window lasts 24 hours"
                yield note.on_field("WindowOf24Hours", f"{path}[{index}].end", window["end"], text)


def _lint_ignored_fields(checked: ScheduleSpec, spec: Mapping[str, Any]) -> Iterator[Remark]:
    if checked.windows is None:
        return
    for name in ("daysOfWeek", "hoursOfDay", "sessions"):
        if name in spec:
            yield warning.on_field(
                "FieldIgnored",
                name,
                spec[name],
                "ignored, because windows is set",
                "only programs that do not know windows use it, so remove it unless you have such a program",
            )
    if isinstance(checked, CapitalMarketsSpec) and checked.early_closes:
        text = "ignored, because windows is set"
        remedy = "write overrides with close instead"
        yield warning.on_field("FieldIgnored", "earlyCloses", spec["earlyCloses"], text, remedy)


def _lint_early_closes(spec: Mapping[str, Any]) -> Iterator[Remark]:
    first_index_by_day: dict[str, int] = {}
    for index, close in enumerate(spec.get("earlyCloses", ())):
        day = close["date"]
        if day in first_index_by_day:
            text = f"earlyCloses[{first_index_by_day[day]}] has the same date, and only the first one counts"
            field = f"earlyCloses[{index}].date"
            yield warning.on_field("EarlyCloseRepeated", field, day, text, "remove one of the two")
        first_index_by_day.setdefault(day, index)


def _lint_overrides(checked: ScheduleSpec, spec: Mapping[str, Any]) -> Iterator[Remark]:
    holidays = [days_of(holiday) for holiday in checked.holidays]
    for index, override in enumerate(checked.overrides):
        field = f"overrides[{index}]"
        entry = spec["overrides"][index]
        if override.windows is None and override.open is None and override.close is None:
            remedy = "write windows: [] if the dates are closed"
            yield warning.on_field("OverrideEmpty", field, entry, "changes nothing", remedy)
        if override.open is not None and override.close is not None and override.close <= override.open:
            text = "not later than open, so the schedule is closed on these dates"
            yield warning.on_field("CloseBeforeOpen", f"{field}.close", entry["close"], text)
        # An override without `windows` only moves the opening or closing time, and so cannot open a holiday.
        # Warn of that, unless the override has only `close: "24:00"`, which is meant to end a window.
        only_closes_at_midnight = override.open is None and override.close == "24:00"
        if override.windows is None and not only_closes_at_midnight:
            for position, days in enumerate(map(days_of, override.dates)):
                if any(common_days(days, holiday) for holiday in holidays):
                    text = "open and close do not reopen a holiday"
                    remedy = "to open on a holiday, give the override windows"
                    path = f"{field}.dates[{position}]"
                    yield warning.on_field("HolidayStaysClosed", path, entry["dates"][position], text, remedy)


def _lint_never_active(checked: ScheduleSpec, timeline: Line, at: datetime | None) -> Iterator[Remark]:
    if isinstance(checked, TimeBasedSpec) and not checked.enabled:
        yield warning.on_field(
            "NeverActive", "enabled", checked.enabled, "never active, because this is false"
        )
        return
    schedule = Schedule(checked.timezone, timeline)
    if not schedule.active_s(FIRST_SECOND) and schedule.next_transition_s(FIRST_SECOND) is None:
        text = "never active: no local time is inside"
        yield warning.on_field("NeverActive", _usual_hours_field(checked), None, text)
    elif at is not None and not schedule.active(at) and schedule.next_transition(at) is None:
        ended = schedule.prev_transition(at)
        since = "" if ended is None else f"; the last time ended at {format_instant(ended)}"
        field = "validThrough" if checked.valid_through is not None else ""
        yield warning.on_field("NeverActiveAgain", field, None, f"never active again{since}")


def _lint_repeated_transitions(
    checked: ScheduleSpec, timeline: Line, at: datetime | None
) -> Iterator[Remark]:
    """Yield advice about transitions that occur twice, because the clock goes back."""
    if at is None:
        return
    zone_offsets = offsets(checked.timezone)
    second = to_unix_seconds(at)
    end = second + _TWO_YEARS
    _, changes_at, old_offset = zone_offsets.at(second)
    while changes_at < end:
        _, next_change, new_offset = zone_offsets.at(changes_at)
        yield from _lint_clock_change(checked, timeline, changes_at, old_offset, new_offset)
        changes_at = next_change
        old_offset = new_offset


def _lint_clock_change(
    checked: ScheduleSpec, timeline: Line, changes_at: int, old_offset: int, new_offset: int
) -> Iterator[Remark]:
    # If the clock goes forward, this range of local times is empty.
    repeats_from = changes_at + new_offset
    repeats_until = changes_at + old_offset
    transition = timeline.after(repeats_from)
    if transition is not None and transition < repeats_until:
        text = (
            f"at {format_instant(from_unix_seconds(changes_at))} the clock in {checked.timezone} goes back, "
            f"so the times from {format_clock(repeats_from)} to {format_clock(repeats_until)} "
            f"occur twice: the schedule changes at {format_clock(transition)}, changes back, "
            f"and changes again at the second {format_clock(transition)}"
        )
        day = format_day(transition // DAY_SECONDS)
        yield warning.on_field("TransitionRepeated", _usual_hours_field(checked), day, text)


def _usual_hours_field(checked: ScheduleSpec) -> str:
    if checked.windows is not None:
        return "windows"
    return "hoursOfDay" if isinstance(checked, TimeBasedSpec) else "sessions"
