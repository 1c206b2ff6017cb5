"""Read the schedule that the columns working-hours, working-days and timezone describe for each row.

`columns` are those of the three that the sheet has, and that no option gives another meaning.
"""

import functools
from collections import defaultdict
from collections.abc import Callable, Collection, Sequence
from typing import Final

from fivespot.cli.init.rules.columns import DAYS, HOUR_COLUMNS, HOURS, ZONE
from fivespot.cli.init.rules.generated import NamedHours, generated, hours_outside, hours_without_owner
from fivespot.cli.init.rules.schedule_column import names_in_cell, problem_of_rows
from fivespot.cli.init.rules.sheet import Sheet, SheetRow
from fivespot.cli.init.rules.stock_schedule import stock_name, stock_spec
from fivespot.core.library.fleet import Problem
from fivespot.core.schedule.line import DAY_SECONDS
from fivespot.core.schedule.typed_hours import HOURS_FORMS, read_days, read_hours, read_zone
from fivespot.core.schedule.working_week import working_week

_USUAL_DAYS: Final = frozenset(range(5))
_DAYS_WITHOUT_HOURS: Final = "the row has no hours for these days; write them, or empty this cell"


def hours_of_rows(
    sheet: Sheet,
    rows: Sequence[SheetRow],
    columns: Collection[str],
    *,
    zone: str | None,
    by: str | None,
    days_off: Sequence[str],
) -> tuple[dict[int, NamedHours], list[Problem]]:
    """Return the hours of each valid row by its line, and the refused cells; equal ones are one problem.

    `zone` fills empty cells. A row needs no hours if it names a schedule in the column `by`.
    """
    problems = []
    if DAYS in columns and HOURS not in columns:
        remedy = "days alone do not say when the owner works; add a column working-hours"
        problems.append(sheet.column_problem(DAYS, remedy))
    if HOURS in columns and ZONE not in columns and zone is None:
        if any(HOURS in row.cells for row in rows):
            remedy = "hours need a time zone; add a column timezone, or for one site --timezone AREA/CITY"
            problems.append(sheet.column_problem(HOURS, remedy))
        zone = "UTC"  # to check the cells in this run
    read = functools.cache(functools.partial(_hours_of_cells, default_zone=zone, days_off=days_off))
    if_empty = f"it is empty; {HOURS_FORMS}" + (f"; or name a schedule in {sheet.heading(by)}" if by else "")
    hours = {}
    refused_rows = defaultdict(list)
    for row in rows:
        found, refused = read(*(row.cells.get(it, "") if it in columns else None for it in HOUR_COLUMNS))
        if HOURS in columns and HOURS not in row.cells:
            found = None
            if names_in_cell(row.cells.get(by or "", "")):
                refused = {DAYS: _DAYS_WITHOUT_HOURS} if DAYS in columns and DAYS in row.cells else {}
            else:
                refused = {HOURS: if_empty} | refused
        for column, remedy in refused.items():
            refused_rows[column, row.cells.get(column), remedy].append(row)
        if found is not None:
            hours[row.line] = found
    problems += (problem_of_rows(same, column, why, sheet) for (column, _, why), same in refused_rows.items())
    return hours, problems


def _hours_of_cells(
    hours: str | None, days: str | None, zone: str | None, default_zone: str | None, days_off: Sequence[str]
) -> tuple[NamedHours | None, dict[str, str]]:
    """Return the hours, or else the remedy for each refused column. None is a column that is absent."""
    refused = {}

    def read[T](column: str, text: str | None, reader: Callable[[str], T]) -> T | None:
        try:
            return reader(text) if text else None
        except ValueError as error:
            refused[column] = str(error)
            return None

    shifts = read(HOURS, hours, read_hours)
    if shifts == []:
        return hours_without_owner(), {}
    weekdays = read(DAYS, days, read_days)
    named_days = frozenset[int]().union(*(shift.days for shift in shifts or ()))
    zone = read(ZONE, zone, read_zone) or default_zone
    if weekdays and named_days and weekdays != named_days:
        refused[DAYS] = "the cell of the hours names other days; empty this one"
    if zone is None:
        refused.setdefault(ZONE, "it is empty; fill it in, or set --timezone")
    if refused or zone is None:
        return None, refused
    if shifts is None:
        return NamedHours(generated(stock_name(zone), stock_spec(zone)), f"hosts in {zone}"), {}
    spans = [
        (day * DAY_SECONDS + shift.start, day * DAY_SECONDS + shift.end)
        for shift in shifts
        for day in shift.days or weekdays or _USUAL_DAYS
    ]
    if (week := working_week(spans)) is None:
        return None, {HOURS: "it leaves no time to lend; write # before the name to leave the row out"}
    named = hours_outside(week, zone, days_off)
    return named if weekdays or named_days else named._replace(
        meaning=f"{named.meaning} (days not given)"
    ), {}
