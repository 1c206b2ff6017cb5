"""Print remarks: on standard error, in a report, and as JSON."""

import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

import attrs
import click

from fivespot.adapters.streams import styled
from fivespot.cli.shared.printing.terminal import terminal_width
from fivespot.core.errors import as_json_scalar
from fivespot.core.public.remarks import Level, Remark, by_severity, messages_of
from fivespot.core.texts.phrases import one_line

_PREFIXES: Final = {Level.ERROR: "Error: ", Level.WARNING: "Warning: ", Level.NOTE: "Note: ", Level.INFO: ""}
_MAX_IN_REPORT: Final = 10
"""Of each level. A comment on GitHub has at most 65,536 characters."""


def echo_remark(remark: Remark) -> None:
    """Print one remark on standard error, now. A terminal gets `Warning: ` in colour, unless it declines."""
    prefix = _PREFIXES[remark.level]

    def coloured(folded: str) -> str:
        return click.style(prefix, fg="yellow", bold=True) + folded[len(prefix) :]

    allows_colour = not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"
    # The width of a pipe is 0.
    uses_colour = remark.level is Level.WARNING and allows_colour and terminal_width(sys.stderr)
    with styled(sys.stderr, coloured if uses_colour else str):
        click.echo(prefix + remark.message, err=True)


def echo_groups(groups: Mapping[str, Sequence[Remark]]) -> None:
    """Print each group that has remarks below its heading, on standard error, now.

    An info becomes an indented sentence. Its further lines stay at the margin: scripts run them as commands.
    """
    for number, heading in enumerate(filter(groups.get, groups)):
        click.echo(f"\n{heading}" if number else heading, err=True)
        for remark in groups[heading]:
            if remark.level is Level.INFO:
                text = remark.message
                click.echo(f"  {text[0].upper()}{text[1:]}{'' if '\n' in text else '.'}", err=True)
            else:
                echo_remark(remark)


def on_one_line(remark: Remark) -> Remark:
    """Return a remark that quotes a cluster or a file, so that the quote cannot begin a line of its own."""
    return attrs.evolve(remark, subject=one_line(remark.subject), text=one_line(remark.text))


def report_lines(remarks: Sequence[Remark], quoted: Callable[[str], str]) -> Iterator[str]:
    """Yield a line for each of the first remarks that are no infos. `quoted` escapes markup."""
    for level in (Level.ERROR, Level.WARNING, Level.NOTE):
        messages = messages_of(remarks, level)
        yield from (_PREFIXES[level] + quoted(one_line(each)) for each in messages[:_MAX_IN_REPORT])
        if len(messages) > _MAX_IN_REPORT:
            yield f"-o json has all {len(messages)} {level}s"


def remark_as_json(remark: Remark, **keys: str) -> dict[str, Any]:
    """Return a remark as a JSON value. `keys` are a command's own names for some keys, as in formats.md."""
    fields = attrs.asdict(remark, recurse=False, filter=attrs.filters.exclude("about", "denial"))
    fields |= {"level": remark.level.value, "value": as_json_scalar(remark.value)}
    fields["machines"] = list(remark.machines)
    return {keys.get(name, name): value for name, value in fields.items()}


def remarks_as_json(remarks: Iterable[Remark]) -> dict[str, Any]:
    """Return the keys `remarks` and `warnings` of a command's JSON. The second has only the sentences."""
    ordered = by_severity(remarks)
    return {"warnings": list(messages_of(ordered, Level.WARNING)), "remarks": [*map(remark_as_json, ordered)]}
