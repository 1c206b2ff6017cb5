"""`simulate -o calendar`: the days of each group of machines."""

from datetime import timedelta
from itertools import groupby
from typing import Final

from rich.text import Text

from fivespot.cli.shared.printing.output import format_duration
from fivespot.cli.shared.printing.terminal import console, folded_text, terminal_width
from fivespot.cli.shared.printing.words import day_name, format_day_and_time, format_hours_number, name_ranges
from fivespot.cli.shared.views.rules.half_hours import Cell, DayRow, rows
from fivespot.cli.shared.views.rules.timelines import Timeline, machine_hours, main_zone, timelines
from fivespot.cli.shared.views.symbols import SYMBOLS, legend
from fivespot.core.library.simulation.results import Run
from fivespot.core.texts.phrases import count_with_noun

_RULER: Final = " " * 12 + "".join(f"{hour:02}    " for hour in range(0, 24, 3)) + "    lent"


def print_calendar(run: Run, display_tz: str | None) -> None:
    """Print a simulation as calendars with a row for each day; then the legend and the total.

    Machines that behave alike share a calendar. It is in the zone of their schedule, or in `display_tz`.
    """
    out = console()
    groups = timelines(run)
    used = set[Cell]()
    for group in groups:
        timezone = display_tz or group.timezone
        days = list(rows(group, run.start, run.end, timezone))
        used.update(*(day.cells for day in days))
        lines = [
            folded_text(_heading(group, timezone), terminal_width(out.file)),
            Text(_RULER, "dim"),
            *map(_line, days),
            Text(),
        ]
        out.print(Text("\n").join(lines), soft_wrap=True)
    out.print(
        legend(((cell, cell.value) for cell in SYMBOLS if cell is not None and cell in used), out.width)
    )
    timezone = display_tz or main_zone(groups)
    out.print(
        (
            f"{count_with_noun(len(run.machines), 'machine')}, "
            f"{format_hours_number(machine_hours(groups))} machine-hours lent"
        ),
        style="bold",
    )
    out.print(
        f"{format_day_and_time(run.start, timezone, year=True)} to "
        f"{format_day_and_time(run.end, timezone, year=True)} ({timezone})"
    )
    out.print("A cell is half an hour. For exact times and causes, add -o table.", style="dim")


def _heading(group: Timeline, timezone: str) -> Text:
    machines = (
        f"{count_with_noun(len(group.names), 'machine')}: {name_ranges(group.names)}"
        if group.names
        else "no machine"
    )
    each = " each" if len(group.names) > 1 else ""
    return Text.assemble(
        (group.schedule, "bold"),
        f" ({timezone})\n{machines}, lent {format_hours_number(group.hours)} h{each}",
    )


def _line(row: DayRow) -> Text:
    line = Text(f"{day_name(row.day.date)}  ")
    for cell, alike in groupby(row.cells):
        symbol, style = SYMBOLS[cell]
        line.append(symbol * len(list(alike)), style)
    line.append(f"{format_hours_number(row.hours):>6} h")
    if change := row.day.clock_change:
        line.append(f" clock {'+' if change > timedelta() else '-'}{format_duration(abs(change))}", "yellow")
    return line
