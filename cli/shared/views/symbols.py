"""The symbol and the colour of each activity on a terminal. The symbols are enough without the colours."""

from collections.abc import Iterable, Mapping
from typing import Final

from rich.text import Text

from fivespot.cli.shared.views.rules.activity import Activity
from fivespot.cli.shared.views.rules.half_hours import Cell, Mark

SYMBOLS: Final[Mapping[Cell, tuple[str, str]]] = {
    Activity.LENT: ("▇", "green"),
    Mark.PARTLY_LENT: ("▃", "green"),
    Activity.JOINING: ("+", "cyan"),
    Activity.LEAVING: ("-", "cyan"),
    Activity.NOT_LENT: ("·", "dim"),
    Activity.WITH_OWNER: ("o", "blue"),
    Activity.RECLAIMED: ("R", "yellow"),
    Activity.DISABLED: ("d", "dim"),
    Activity.KILLED: ("K", "magenta"),
    Activity.ERROR: ("!", "bold red"),
    Activity.UNKNOWN: ("_", "dim"),
    Mark.HELD_IN: ("▒", "yellow"),
    Mark.HELD_OUT: ("?", "yellow"),
    None: (" ", ""),
}


def legend(entries: Iterable[tuple[Cell, str]], width: int) -> Text:
    """Return the legend of a calendar or a status: the coloured symbol of each activity, with its text.

    Lines are wrapped at `width`, but only between two entries.
    """
    lines: list[Text] = []
    for cell, text in entries:
        entry = Text.assemble(SYMBOLS[cell], f" {text}")
        if lines and len(longer := Text.assemble(lines[-1], "   ", entry)) <= width:
            lines[-1] = longer
        else:
            lines.append(entry)
    return Text("\n").join(lines)
