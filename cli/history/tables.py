"""`5spot history` as tables, CSV and JSON.

A window is a stretch of time in which a host was offered. An `unwatched` one is a gap in the record: it is
unknown whether the host was offered then.
"""

import locale
import os
import sys
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from typing import Any, Final

from fivespot.cli.history.rules import HistoryReport, ResourceHours, resource_hours
from fivespot.cli.shared.printing.spreadsheet import csv_line
from fivespot.cli.shared.printing.words import format_day_and_time, format_hours_number
from fivespot.cli.shared.views.rules.windows import (
    WindowOutcome,
    causes_of,
    fault_in_words,
    result_of,
    why_not_lent,
)
from fivespot.cli.shared.views.windows import hours, period_as_json, window_name
from fivespot.core.api.codec import encode
from fivespot.core.api.machine_record import Period
from fivespot.core.decision.record.sums import MAX_RECORDED_WINDOWS, total
from fivespot.core.library.history import (
    TIME_USE_NAMES,
    MachineHistory,
    fault_reasons,
    period_as_row,
    rounded_hours,
    worst_first,
)
from fivespot.core.texts.phrases import count_with_noun
from fivespot.core.texts.tables import aligned_lines
from fivespot.core.times.instant import format_instant

LENT_IS_NOT_USED_TEXT: Final = "Lent means that a Node could take pods, and not that any ran."
LAST_SIZE_TEXT: Final = "Core-hours and GPU-hours are lent hours times the size of a host in its last loan."
RECORD_GAP_TEXT: Final = "no controller ran or the schedule gave no answer; windows may be missing"
_MARKS: Final = dict(zip(WindowOutcome, "█▄·!?", strict=True))
_ASCII_MARKS: Final = dict(zip(WindowOutcome, "#+.!?", strict=True))
_SHOWN_USES: Final = TIME_USE_NAMES[:-1]
_HOUR_HEADS: Final = (*map(str.upper, _SHOWN_USES), "CORE-HOURS", "GPU-HOURS")
_FOOTER: Final = (LENT_IS_NOT_USED_TEXT, LAST_SIZE_TEXT)
_MAX_TERMINAL_ROWS: Final = 40
"""The most rows that a table has on a terminal, so that the worst hosts do not scroll out of sight."""


def month_name(month: datetime) -> str:
    """Return the name of a month, such as `March 2026`."""
    return f"{month:%B %Y}"


def resource_cells(resources: ResourceHours) -> list[str]:
    """Return core-hours and GPU-hours for a table, each as `96.0`, `at least 96.0` or `unknown`."""
    prefix = "at least " if resources.unknown_size else ""
    figures = (resources.cores, resources.gpus)
    return ["unknown" if each is None else prefix + format_hours_number(each) for each in figures]


def resources_line(report: HistoryReport) -> str:
    """Return the sentence with the month's core-hours and GPU-hours of all machines."""
    resources = report.month_resources(report.histories)
    cores, gpus = resource_cells(resources)
    line = f"Core-hours: {cores}. GPU-hours: {gpus}."
    if resources.unknown_size:
        line += f" For {format_hours_number(resources.unknown_size)} lent hours, the host's size is unknown."
    return line


def fleet_table(report: HistoryReport) -> Iterator[str]:
    """Yield the lines of a table with the last windows of each machine, the worst machine first."""
    marks = _MARKS if _has_unicode() else _ASCII_MARKS
    last_windows = report.last_windows()
    if (sums := total(last_windows)) is not None:
        title = "Last or present window" if any(each.is_open for each in report.histories) else "Last window"
        lent_hosts = (
            f"{sum(each.lent > 0 for each in last_windows)} of {count_with_noun(len(last_windows), 'host')}"
        )
        yield f"{title}: {lent_hosts} lent, for {hours(sums.lent)} of {hours(sums.offered)} hours."
    yield from _month_lines(report)
    yield ""
    head = ("MACHINE", f"LAST {MAX_RECORDED_WINDOWS} WINDOWS", "LAST", "THIS MONTH", "NOT LENT BECAUSE")
    yield from _table_for_screen(
        head, [_fleet_row(each, report, marks) for each in worst_first(report.histories)]
    )
    yield ""
    yield "   ".join(f"{mark} {result.value}" for result, mark in marks.items())
    yield from _FOOTER


def _fleet_row(
    history: MachineHistory, report: HistoryReport, marks: Mapping[WindowOutcome, str]
) -> list[str]:
    periods = (history.last_window, history.month(report.month))
    return [
        history.machine,
        "".join(marks[result_of(each)] for each in history.windows).rjust(MAX_RECORDED_WINDOWS),
        *(f"{hours(each.lent)} h" if each is not None else "-" for each in periods),
        why_not_lent(history),
    ]


def windows_table(report: HistoryReport) -> Iterator[str]:
    """Yield the lines of a table with the recorded windows and months of the report's only machine."""
    (history,) = report.histories

    def cells(period: Period | None) -> list[str]:
        return _hour_cells(period, resource_hours([(history, period)] if period else ()))

    yield (
        f"{history.machine}, "
        f"in hours until {format_day_and_time(report.at, report.timezone)} ({report.timezone})"
    )
    yield ""
    rows = [
        [
            window_name(each, report.timezone),
            *cells(None if each.unwatched else each),
            _causes_cell(each),
        ]
        for each in history.windows
    ]
    rows += [[f"{month_name(each.start)} (UTC)", *cells(each), _faults_cell(each)] for each in history.months]
    yield from aligned_lines([["PERIOD", *_HOUR_HEADS, "NOT LENT BECAUSE"], *rows])
    yield ""
    yield from _FOOTER


def month_table(report: HistoryReport) -> Iterator[str]:
    """Yield the lines of `5spot history --month`: the hours of each machine, or of each value of `--by`."""
    yield from _month_lines(report)
    yield ""
    names = [report.label.upper(), "HOSTS"] if report.label else ["MACHINE"]
    rows = [
        [
            *map(str, _group_cells(report, each.name, each.hosts)),
            *_hour_cells(each.sums, each.resources),
            _faults_cell(each.sums),
        ]
        for each in report.groups()
    ]
    yield from _table_for_screen([*names, *_HOUR_HEADS, "FAULTS"], rows)
    yield ""
    yield from _FOOTER


def _group_cells(report: HistoryReport, name: str, hosts: int) -> list[str | int]:
    return [name, hosts] if report.label else [name]


def _month_lines(report: HistoryReport) -> list[str]:
    title = f"{month_name(report.month)} (UTC)"
    sums = report.month_total()
    if sums is None:
        return [f"{title}: no offered time is on record."]
    gaps = f" For {hours(sums.unwatched)} more hours, {RECORD_GAP_TEXT}." if sums.unwatched else ""
    lent = f"{title}: {hours(sums.lent)} of {hours(sums.offered)} offered hours lent.{gaps}"
    return [lent, resources_line(report)]


def _hour_cells(period: Period | None, resources: ResourceHours) -> list[str]:
    if period is None:
        return ["-"] * len(_HOUR_HEADS)
    return [*(hours(getattr(period, use)) for use in _SHOWN_USES), *resource_cells(resources)]


def _causes_cell(window: Period) -> str:
    return RECORD_GAP_TEXT if window.unwatched else "; ".join(causes_of(window))


def _faults_cell(period: Period | None) -> str:
    return "; ".join(map(fault_in_words, fault_reasons(period)[:3])) if period is not None else ""


def _table_for_screen(head: Iterable[str], rows: list[list[str]]) -> Iterator[str]:
    shown = rows[:_MAX_TERMINAL_ROWS] if sys.stdout.isatty() else rows
    yield from aligned_lines([[*head], *shown])
    if more := len(rows) - len(shown):
        yield f"and {more:,} more, with fewer faults or none; a pipe gets all rows"


def _has_unicode() -> bool:
    """Whether standard output is a terminal that can show Unicode block characters.

    A file gets ASCII, because it may end up in a mail.
    """
    is_capable = (
        "utf" in locale.getpreferredencoding(do_setlocale=False).lower() and os.getenv("TERM") != "dumb"
    )
    return sys.stdout.isatty() and is_capable


def as_csv(report: HistoryReport, *, by_month: bool) -> Iterator[str]:
    """Yield the lines of `5spot history -o csv`: a header, and a line for each window of each machine.

    With `by_month`, each line has the month's sums instead: for one machine, or with `--by LABEL` for all
    machines that have the same value of that label. Times are in UTC. An empty cell is unknown.
    """
    # An empty period supplies the column names. It also supplies the sums of a group without a record.
    empty = Period(start=report.month, end=report.month)
    if by_month:
        names = [report.label, "hosts"] if report.label else ["machine"]
        resource_names = ["core_hours", "gpu_hours", "unknown_size_hours"]
        rows = (
            [
                *_group_cells(report, group.name, group.hosts),
                *period_as_row(group.sums or empty).values(),
                *map(rounded_hours, group.resources),
            ]
            for group in report.groups()
        )
    else:
        names = ["machine"]
        resource_names = ["core_hours", "gpu_hours"]
        rows = ([*record.values()] for each in report.histories for record in each.records())
    yield csv_line([*names, *period_as_row(empty), *resource_names])
    yield from map(csv_line, rows)


def as_json(report: HistoryReport) -> dict[str, Any]:
    """Return the document of `5spot history -o json`: all windows and months, and the shown month's sums."""
    sums = report.month_total()
    document: dict[str, Any] = {
        "at": format_instant(report.at),
        "month": f"{report.month:%Y-%m}",
        "total": sums and _as_json(sums, report.month_resources(report.histories)),
        "machines": [
            {
                "machine": each.machine,
                "open": each.is_open,
                "windows": [_as_json(it, resource_hours([(each, it)])) for it in each.windows],
                "months": [_as_json(it, resource_hours([(each, it)])) for it in each.months],
                "lastSize": each.last_size and encode(each.last_size),
            }
            for each in worst_first(report.histories)
        ],
    }
    if report.label:
        document["groups"] = [
            {
                "value": each.name,
                "hosts": each.hosts,
                "total": each.sums and _as_json(each.sums, each.resources),
            }
            for each in report.groups()
        ]
    return document


def _as_json(period: Period, resources: ResourceHours) -> dict[str, object]:
    keys = ("coreHours", "gpuHours", "unknownSizeHours")
    return period_as_json(period) | dict(zip(keys, map(rounded_hours, resources), strict=True))
