"""Give each machine the schedule that the columns working-hours, working-days and timezone describe.

`columns` are those of the three that the sheet has, and that no option gives another meaning.
"""

import functools
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Final

from fivespot.cli.init.rules.columns import DAYS, HOUR_COLUMNS, HOURS, ZONE, program_entries
from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Key, Manifest, Output, key_of, reference_to
from fivespot.cli.init.rules.generated import (
    NamedHours,
    generated,
    has_owner,
    hours_outside,
    hours_without_owner,
    with_condition,
)
from fivespot.cli.init.rules.manifests import RowMachine, in_namespace
from fivespot.cli.init.rules.pattern import with_value
from fivespot.cli.init.rules.sheet import Sheet, SheetRow
from fivespot.cli.init.rules.stock_schedule import stock_name, stock_spec
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import Problem
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import info
from fivespot.core.schedule.line import DAY_SECONDS
from fivespot.core.schedule.typed_hours import HOURS_FORMS, read_days, read_hours, read_zone
from fivespot.core.schedule.working_week import working_week
from fivespot.core.texts.phrases import join_in_order

_USUAL_DAYS: Final = frozenset(range(5))
_REJOIN_WITHOUT_OWNER: Final = "2h"
"""A host that is always lent has no next window, which would end a hold."""


def hours_of_rows(
    sheet: Sheet, rows: Sequence[SheetRow], columns: Collection[str], zone: str | None
) -> tuple[dict[int, NamedHours], list[Problem]]:
    """Return the hours of each valid row by its line, and each refused cell. `zone` fills empty cells."""
    problems = []
    if DAYS in columns and HOURS not in columns:
        remedy = "days alone do not say when the owner works; add a column working-hours"
        problems.append(sheet.column_problem(DAYS, remedy))
    if HOURS in columns and ZONE not in columns and zone is None:
        remedy = "hours need a time zone; add a column timezone, or for one site --timezone AREA/CITY"
        problems.append(sheet.column_problem(HOURS, remedy))
        zone = "UTC"  # to check the cells in this run
    read = functools.cache(functools.partial(_hours_of_cells, default_zone=zone))
    hours = {}
    for row in rows:
        cells = (row.cells.get(it, "") if it in columns else None for it in HOUR_COLUMNS)
        found, refused = read(*cells)
        problems += (sheet.cell_problem(row, column, remedy) for column, remedy in refused.items())
        if found is not None:
            hours[row.line] = found
    return hours, problems


def _hours_of_cells(
    hours: str | None, days: str | None, zone: str | None, default_zone: str | None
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
    if hours == "":
        refused[HOURS] = f"it is empty; {HOURS_FORMS}"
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
    schedule, meaning = hours_outside(week, zone)
    return NamedHours(schedule, meaning if weekdays or named_days else f"{meaning} (days not given)"), {}


def with_hours(
    row_machines: Sequence[RowMachine], hours: Mapping[int, NamedHours], *, has_condition: bool, rejoins: bool
) -> Output:
    """Return the machines with the schedules of their `hours`.

    With `has_condition`, the schedule that a machine names so far has to be active, too. `rejoins` is false
    for `--rejoin never`.
    """
    providers: dict[tuple[str | None, Key], Manifest] = {}
    machines = []
    for each in row_machines:
        schedules = [hours[each.row.line].schedule]
        if has_condition:
            schedules.append(with_condition(schedules[0], each.machine["spec"]["schedule"]))
        if (each.namespace, key_of(schedules[-1])) not in providers:
            providers |= {(each.namespace, key_of(it)): it for it in in_namespace(schedules, each.namespace)}
        machine = with_value(each.machine, "spec.schedule", reference_to(schedules[-1]))
        machines.append(
            machine if has_owner(machine) else _without_triggers(machine, each.row, rejoins=rejoins)
        )
    notes = [
        info("HoursRead", "", f"{meaning}: {join_in_order([it.name for it in same], MAX_NAMES_PER_NOTE)}")
        for meaning, same in grouped(row_machines, lambda it: hours[it.row.line].meaning).items()
    ]
    return Output(providers=[*providers.values()], machines=machines, notes=notes)


def _without_triggers(machine: Manifest, row: SheetRow, *, rejoins: bool) -> Manifest:
    """Return the machine with only the programs of its own row: the options describe an owner."""
    spec = {key: value for key, value in machine["spec"].items() if key not in ("reclaim", "killIfCommands")}
    if programs := program_entries(row.cells.get("programs", "")):
        spec["killIfCommands"] = programs
        if rejoins:
            after = value_at(machine, "spec", "reclaim", "rejoinAfter")
            spec["reclaim"] = {"rejoinAfter": after or _REJOIN_WITHOUT_OWNER}
    return {**machine, "spec": spec}
