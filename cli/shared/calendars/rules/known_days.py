"""The days that a schedule from iCalendar files knows, if the user has not named them with `--years`.

A file does not say for which days it is complete. Too many days lend a room during classes that the file
lacks, and too few end all lending with a freeze. So the days from the first event to the last count only if
they are plain: they look like a term that has begun, or begins soon. Else the user has to name them, and the
error advises only days that are plain themselves.

The events of all locations count, and the margins do not.
"""

from collections.abc import Iterator, Sequence
from datetime import date, datetime, timedelta
from itertools import combinations, pairwise
from typing import Final, NoReturn

import attrs

from fivespot.cli.shared.calendars.rules.arguments import OptionMissing
from fivespot.cli.shared.calendars.rules.origin import Days
from fivespot.cli.shared.calendars.rules.selection import EventFile, Selection

_LONG_GAP: Final = timedelta(days=60)
"""Longer than the holidays within a term."""
_LAST_HOLIDAYS: Final = timedelta(days=30)
"""Whole days that end later after the last class may be the public holidays of the next term."""
TWO_WEEKS: Final = timedelta(weeks=2)
_DAY: Final = timedelta(days=1)


@attrs.frozen
class Span:
    """The days from one event to another. `has_short_event`: one of the events is shorter than a day."""

    first: date
    last: date
    has_short_event: bool

    def through(self, other: Span) -> Span:
        """Return the span of the events of both."""
        first = min(self.first, other.first)
        last = max(self.last, other.last)
        return Span(first, last, self.has_short_event or other.has_short_event)


def span_of(selection: Selection) -> Span:
    """Return the span of all events of the files. At least one event must take time."""
    return _whole(_runs(selection, selection.files))


def require_plain_days(selection: Selection, now: datetime) -> None:
    """Raise OptionMissing unless `span_of` plainly gives the days for which the files are complete."""
    today = now.astimezone(selection.zone).date()
    spans = [(file, _whole(runs)) for file in selection.files if (runs := _runs(selection, [file]))]
    for (file, span), (other_file, other) in combinations(spans, 2):
        if span.first <= other.last and other.first <= span.last and abs(span.last - other.last) > TWO_WEEKS:
            raise OptionMissing(
                f"--years is missing: {file.label} ends on {span.last}, but {other_file.label}, which "
                f"overlaps it, on {other.last}, so the days between would look free; make a schedule of each "
                "file, and let the hosts follow both. Or add --years FIRST/LAST, with the days for which the "
                "files have each event"
            )
    for file, span in spans:
        if not span.has_short_event:
            ask_for_years(f"{file.label} has only whole days, from {span.first} to {span.last}")
    runs = _runs(selection, selection.files)
    coming = [run for run in runs if run.last >= today]
    run = coming[0]
    begins_soon = run.first - today <= TWO_WEEKS
    gap = _next_gap(runs, today)
    if gap is not None:
        advice = f"For only the term from {run.first} to {run.last}, add --years {run.first}/{run.last}. "
        ask_for_years(
            f"there is no event in {selection.label} between {gap[0]} and {gap[1]}",
            advice if begins_soon and run.has_short_event else "",
        )
    last_class = max(it.last for it in _event_spans(selection, selection.files) if it.has_short_event)
    if run.last - last_class > _LAST_HOLIDAYS:
        ask_for_years(f"after {last_class}, {selection.label} has only whole days, until {run.last}")
    if not begins_soon:
        ask_for_years(
            f"there is no event in {selection.label} from today until {run.first}",
            "If a term is running, add its export with another --ics. ",
        )


def ask_for_years(reason: str, advice: str = "") -> NoReturn:
    """Raise OptionMissing. `advice` has whole sentences, each followed by a blank."""
    add = "Else add" if advice else "Add"
    raise OptionMissing(
        f"--years is missing, and the events do not show for which days they are complete: {reason}. "
        f"{advice}{add} --years with the days for which no event is missing: YEAR for a year's freezes or "
        "exams, or FIRST/LAST with two dates"
    )


def _next_gap(runs: Sequence[Span], today: date) -> Days | None:
    """Return the days with events around the first long gap that is not over."""
    gaps = ((before.last, after.first) for before, after in pairwise(runs))
    return next((gap for gap in gaps if gap[1] > today), None)


def _whole(runs: Sequence[Span]) -> Span:
    return Span(runs[0].first, runs[-1].last, any(run.has_short_event for run in runs))


def _runs(selection: Selection, files: Sequence[EventFile]) -> list[Span]:
    """Return the spans of the files' events, in order. Long gaps separate them."""
    runs: list[Span] = []
    for span in sorted(set(_event_spans(selection, files)), key=lambda span: span.first):
        if runs and span.first - runs[-1].last - _DAY <= _LONG_GAP:
            runs[-1] = runs[-1].through(span)
        else:
            runs.append(span)
    return runs


def _event_spans(selection: Selection, files: Sequence[EventFile]) -> Iterator[Span]:
    for file in files:
        counted = [it for it in file.occurrences if it.takes_time]
        # A margin gives a deadline a length. But it may be months after the last class.
        for occurrence in [it for it in counted if it.own_time[0] < it.own_time[1]] or counted:
            start, end = occurrence.own_time
            first = start.astimezone(file.zone).date()
            # An event that ends at midnight does not touch the next day.
            last = max(start, end - timedelta.resolution).astimezone(file.zone).date()
            # Another room may be booked for months beyond the export, which would then look free in this one.
            yield Span(first, last if selection.has(occurrence) else first, occurrence.is_short)
