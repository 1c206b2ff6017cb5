"""Find the options that fit no row: the fleet would silently lack what they say.

Rows that are left out count, as far as their cells are valid. Otherwise a no for the last desk would be
refused, and that desk would stay lent.
"""

import contextlib
from collections.abc import Iterator, Sequence

from fivespot.cli.init.rules.columns import HOURS
from fivespot.cli.init.rules.existing import Stored, key_in, key_of, with_dependencies
from fivespot.cli.init.rules.owners import Schedules
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.init.rules.schedule_column import names_in_cell
from fivespot.cli.init.rules.sheet import SheetRow
from fivespot.core.names import MACHINE_KIND
from fivespot.core.schedule.typed_hours import read_hours
from fivespot.core.texts.object_names import as_name


def unused_options(
    rows: Sequence[SheetRow],
    pattern: FleetPattern,
    stored: Stored,
    *,
    for_owners: Sequence[str],
    has_days_off: bool,
    has_hours: bool,
    by: str | None,
) -> Iterator[str]:
    """Yield why each option fits none of the `rows`, and what to do.

    `for_owners` are the given options that describe an owner. `has_hours` says that the column of working
    hours is read, and `by` is that of `--schedule-by`.
    """
    bodies = {key_of(it): it for it in pattern.schedules_of_files}
    cells = {(row.cells.get(HOURS, "") if has_hours else "", row.cells.get(by or "", "")) for row in rows}
    shifts = {hours: _count_shifts(hours) for hours, _ in cells}
    names = {as_name(name) for _, cell in cells for name in names_in_cell(cell)}
    followed = {*with_dependencies([key for key in bodies if key[1] in names], bodies)}
    # The run in which the last host leaves a room still needs its file: see `require_dates_kept`.
    followed_before = {
        key
        for objects in stored.objects.values()
        for key in with_dependencies([it for it in objects if it[0] == MACHINE_KIND], objects)
    }
    for file, providers in pattern.offered.by_file.items() if pattern.offered else ():
        if (followed | followed_before).isdisjoint(key_of(it.body) for it in providers):
            yield (
                f"--schedule {file}: with --schedule-by, a row follows only what its cell names, and no cell "
                f"names a schedule from here; write {providers[0].name} into cells, or remove the option"
            )
    if has_days_off and not any(shifts.values()):
        yield (
            "--days-off frees the owners' working hours, and no row has any; add a column working-hours, or "
            "remove the option"
        )
    has_timetable = Schedules(bodies).has_timetable([*followed, *map(key_in, pattern.conditions)])
    # A line of prose has neither cell.
    has_owner = not has_hours or any(shifts[hours] or (cell and not hours) for hours, cell in cells)
    if for_owners and not has_owner and not has_timetable:
        yield (
            f"{for_owners[0]} protects the people at a host, and each row has `no owner` and no timetable; "
            "remove the option, or write the hours at which people use the hosts"
        )


def _count_shifts(cell: str) -> int:
    with contextlib.suppress(ValueError):
        return len(read_hours(cell))
    return 0
