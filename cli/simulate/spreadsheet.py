"""`simulate -o csv`: the records of a run, for a spreadsheet."""

from itertools import islice
from typing import Final

import click

from fivespot.cli.shared.printing.spreadsheet import csv_line
from fivespot.core.library.simulation.records import columns_of, records_of
from fivespot.core.library.simulation.results import Run

_BATCH: Final = 1000


def print_records(run: Run) -> None:
    """Print a simulation as CSV: a header, and a line for each phase of each machine.

    Times are RFC 3339 in UTC. Lines are written in batches, so that the whole text is never in memory.
    """
    lines = (csv_line(record.values()) for record in records_of(run.machines, run.groups))
    click.echo(csv_line(columns_of(run.machines)))
    while batch := list(islice(lines, _BATCH)):
        click.echo("\n".join(batch))
