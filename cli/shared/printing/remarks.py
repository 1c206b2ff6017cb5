"""Print remarks: on standard error, in a report, and as JSON.

Each remark of a command passes through its `RemarkLog`, also one that a shared reader makes. JSON, markdown
and HTML take theirs from there, so they have all that a terminal shows.
"""

import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any, Final, NoReturn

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


@attrs.define
class RemarkLog:
    """The remarks of one command, as the object of click's context."""

    remarks: dict[Remark, None] = attrs.field(factory=dict)
    deferred: list[Remark] | None = None
    closing: Callable[[], Iterable[Remark]] = tuple
    """Returns the remarks that will follow the command's output, as far as they are known."""


def _log() -> RemarkLog:
    context = click.get_current_context(silent=True)  # another thread has none
    return RemarkLog() if context is None else context.find_root().ensure_object(RemarkLog)


def record_remarks(remarks: Iterable[Remark]) -> None:
    """Add remarks to the log without printing them, for a command whose report shows them."""
    _log().remarks.update(dict.fromkeys(remarks))


def echo_remarks(remarks: Iterable[Remark]) -> None:
    """Print remarks on standard error, each once and the most severe first, and add them to the log."""
    ordered = by_severity(remarks)
    record_remarks(ordered)
    if (deferred := _log().deferred) is not None:
        deferred += ordered
        return
    for remark in ordered:
        echo_remark(remark)


def echo_remark(remark: Remark) -> None:
    """Print one remark on standard error, now. A terminal gets `Warning: ` in colour, unless it declines."""
    prefix = _PREFIXES[remark.level]

    def coloured(folded: str) -> str:
        return click.style(prefix, fg="yellow", bold=True) + folded[len(prefix) :]

    allows_colour = not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"
    # The width of a pipe is 0.
    uses_colour = remark.level is Level.WARNING and allows_colour and terminal_width(sys.stderr)
    record_remarks([remark])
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
                record_remarks([remark])
                text = remark.message
                click.echo(f"  {text[0].upper()}{text[1:]}{'' if '\n' in text else '.'}", err=True)
            else:
                echo_remark(remark)


def fail_with_remarks(error: str, remarks: Iterable[Remark]) -> NoReturn:
    """Print an error with the remarks below it, and end the command with exit status 1."""
    click.ClickException(error).show()
    echo_remarks(remarks)
    raise click.exceptions.Exit(1)


@contextmanager
def deferred_remarks() -> Iterator[None]:
    """Hold back what `echo_remarks` gets during the block, and print it together, also after an error."""
    log = _log()
    log.deferred = []
    try:
        yield
    finally:
        remarks = log.deferred
        log.deferred = None
        echo_remarks(remarks)


def take_deferred(at_least: Level) -> list[Remark]:
    """Return the deferred remarks from this level up, for a report. Standard error then does not get them."""
    deferred = _log().deferred or []
    taken = [remark for remark in deferred if remark.level >= at_least]
    deferred[:] = (remark for remark in deferred if remark.level < at_least)
    return by_severity(taken)


def logged_remarks() -> list[Remark]:
    """Return all remarks of this command so far, the most severe first."""
    log = _log()
    return by_severity([*log.remarks, *log.closing()])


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
    fields = attrs.asdict(remark, recurse=False)
    fields |= {"level": remark.level.value, "value": as_json_scalar(remark.value)}
    fields["machines"] = list(remark.machines)
    return {keys.get(name, name): value for name, value in fields.items()}


def remarks_as_json(remarks: Iterable[Remark]) -> dict[str, Any]:
    """Return the keys `remarks` and `warnings` of a command's JSON. The second has only the sentences."""
    ordered = by_severity(remarks)
    return {"warnings": list(messages_of(ordered, Level.WARNING)), "remarks": [*map(remark_as_json, ordered)]}
