"""Sort the remarks of `5spot init` into three groups: what it read, what needs attention, what to do next.

The type of a remark decides its group:

* A plain `str` says what was read.
* A `WarningText` or a `NoteText` needs attention.
* A `Step` says what to do next. If it holds for every fleet, it names a page of the manual for the details.
"""

import textwrap
from collections.abc import Iterable
from typing import Final

from fivespot.core.texts.phrases import WarningText

_INDENT: Final = "  "


class NoteText(str):
    """A remark on something that may be meant, but deserves a look."""

    __slots__ = ()


class Step(str):
    """A sentence on what to do next."""

    __slots__ = ()


class Command(Step):
    """A step that is only a command. It is not indented, because scripts run the last line."""

    __slots__ = ()


def note(text: str) -> str:
    """Return the text with the prefix `Note: `, as a `NoteText`."""
    return NoteText(f"Note: {text}")


def report(remarks: Iterable[str], *, first_heading: str) -> list[str]:
    """Return each remark once, below the heading of its group. Omit the groups that are empty."""
    distinct = [*dict.fromkeys(remarks)]
    groups: dict[str, list[str]] = {
        first_heading: [it for it in distinct if not isinstance(it, WarningText | NoteText | Step)],
        "What needs attention:": [
            it for kind in (WarningText, NoteText) for it in distinct if isinstance(it, kind)
        ],
        "What to do next:": [it for it in distinct if isinstance(it, Step)],
    }
    lines: list[str] = []
    for heading, members in groups.items():
        if members:
            lines += ["", heading, *map(_indented, members)]
    return lines[1:]


def _indented(remark: str) -> str:
    begins_its_line = isinstance(remark, WarningText | NoteText | Command)
    return remark if begins_its_line else textwrap.indent(remark, _INDENT)
