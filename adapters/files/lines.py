"""Find the line of a field in the layout of a document."""

import re
from typing import Final, TypeAlias

Layout: TypeAlias = tuple[tuple[str | int, int, "Layout"], ...]
"""The entries of a mapping or list: key or index, lines below the parent, and the layout of the value.

The lines are relative, so that the objects of a fleet share one layout.
"""

_QUOTED_KEY: Final = re.compile(r'\["(.*?)"\]')
"""A key with dots or slashes is written `annotations["a.example.com/b"]`."""
_INDEX: Final = re.compile(r"\[([0-9]{1,9})\]")


def row_of(layout: Layout, field: str) -> int:
    """Return the line of a field, from 0; that of its nearest parent if the field is not there.

    `field` is a path such as `spec.windows[0].start`. `layout` has a tuple for each entry of a mapping or
    list: its key or index, its lines below the parent, and the layout of its value. Messages use the result
    to point into the file.
    """
    row = 0
    while field and layout:
        if quoted := _QUOTED_KEY.match(field):
            field = quoted[1] + field[quoted.end() :]
        if isinstance(layout[0][0], int):
            index = _INDEX.match(field)
            found = [(index[0], *layout[int(index[1])][1:])] if index and int(index[1]) < len(layout) else []
        else:
            found = [
                (name, below, inner)
                for key, below, inner in layout
                if field.startswith(name := str(key)) and field[len(name) : len(name) + 1] in ".["
            ]
        if not found:
            break
        name, below, layout = max(found, key=lambda it: len(it[0]))  # Keys may contain dots.
        row = row + below
        field = field[len(name) :].removeprefix(".")
    return row
