"""Give the rows of a sheet their schedules, from its columns and from the options."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime

from fivespot.cli.init.options import InitOptions
from fivespot.cli.init.rows import Columns
from fivespot.cli.init.rules import manifests
from fivespot.cli.init.rules.columns import HOURS
from fivespot.cli.init.rules.days_off import days_off_notes, require_one_zone
from fivespot.cli.init.rules.dropped_schedules import require_dates_kept
from fivespot.cli.init.rules.existing import (
    Manifest,
    Output,
    Stored,
    key_in,
    key_of,
    schedule_of,
    with_dependencies,
)
from fivespot.cli.init.rules.generated import NamedHours
from fivespot.cli.init.rules.hour_columns import hours_of_rows
from fivespot.cli.init.rules.manifests import RowMachine
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.init.rules.row_schedules import with_all_schedules
from fivespot.cli.init.rules.row_selection import Selection
from fivespot.cli.init.rules.schedule_column import schedules_of_rows
from fivespot.cli.init.rules.sheet import Sheet
from fivespot.cli.init.rules.unused_options import unused_options
from fivespot.core.errors import FivespotError
from fivespot.core.library.fleet import Problem


def with_schedules(
    options: InitOptions,
    pattern: FleetPattern,
    sheet: Sheet,
    selection: Selection,
    columns: Columns,
    row_machines: Sequence[RowMachine],
) -> tuple[Output, list[Problem]]:
    """Return the machines with the schedules of the files and of the columns; or else the refused cells."""
    now = datetime.now(UTC)
    hours: Mapping[int, NamedHours] = {}
    problems: list[Problem] = []
    if columns.hours:
        hours, problems = hours_of_rows(
            sheet,
            selection.chosen,
            columns.hours,
            zone=options.timezone,
            by=columns.schedule,
            days_off=options.days_off,
        )
    namespaces = dict.fromkeys(each.namespace for each in row_machines)
    references: Mapping[int, Sequence[Manifest]]
    if pattern.offered and columns.schedule:
        references, given, cell_problems = schedules_of_rows(
            row_machines, columns.schedule, pattern.offered, sheet, now, may_be_empty=HOURS in columns.hours
        )
        problems += cell_problems
    elif columns.hours:
        references = {each.row.line: pattern.conditions for each in row_machines}
        bodies = {key_of(it): it for it in pattern.providers}
        keys = with_dependencies(map(key_in, pattern.conditions), bodies)
        given = Output(providers=_in_each(namespaces, [bodies[key] for key in keys if key in bodies]))
    else:
        machines = [each.machine for each in row_machines]
        return Output(providers=_in_each(namespaces, pattern.providers), machines=machines), []
    if problems:
        return Output(), problems
    require_one_zone(hours.values())
    output = with_all_schedules(
        row_machines, hours, references, given.providers, rejoins=options.rejoin != {}
    )
    output += Output(notes=[*days_off_notes(options.days_off, now)])
    if options.schedule_files:
        return Output(notes=given.notes) + output, []
    if pattern.providers and output.machines and not options.overwrite:  # `--like` gives only settings
        move = (schedule_of(pattern.machine), schedule_of(output.machines[0]))
        require_dates_kept([move], {key_of(it): it for it in pattern.providers}, output.providers, now)
    return output, []


def _in_each(namespaces: Iterable[str | None], providers: Sequence[Manifest]) -> list[Manifest]:
    return [copy for name in namespaces for copy in manifests.in_namespace(providers, name)]


def require_options_used(
    options: InitOptions, pattern: FleetPattern, sheet: Sheet, columns: Columns, stored: Stored
) -> None:
    """Raise FivespotError if an option fits no row."""
    unused = unused_options(
        [*sheet.rows, *sheet.commented],
        pattern,
        stored,
        for_owners=options.for_owners,
        has_days_off=bool(options.days_off),
        has_hours=HOURS in columns.hours,
        by=columns.schedule,
    )
    if text := "\n".join(unused):
        raise FivespotError(text)
