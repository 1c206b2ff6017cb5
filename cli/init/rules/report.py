"""Sort the remarks of `5spot init` into three groups: what it read, what needs attention, what to do next.

The class of a remark chooses its group. A plain text is a sentence on what was read. A `warning` or a `note`
needs attention. A `Step` is a sentence on what to do next; if it holds for every fleet, it leaves the details
to a page of the manual.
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


def report(remarks: Iterable[str], *, source: str) -> list[str]:
    """Return each remark once, below the heading of its group. `source` is `the sheet was`, or the like."""
    distinct = [*dict.fromkeys(remarks)]
    groups: dict[str, list[str]] = {
        f"How {source} read:": [it for it in distinct if not isinstance(it, WarningText | NoteText | Step)],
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
