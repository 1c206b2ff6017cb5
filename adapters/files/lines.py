"""Find the line of a field in the layout of a document."""

import re
from typing import Final, NamedTuple

type Layout = tuple[tuple[str | int, int, "Layout"], ...]
"""The entries of a mapping or list: key or index, lines below the parent, and the layout of the value.

The lines are relative, so that the objects of a fleet share one layout.
"""

_QUOTED_KEY: Final = re.compile(r'\["(.*?)"\]')
"""A key with dots or slashes is written `annotations["a.example.com/b"]`."""
_INDEX: Final = re.compile(r"\[([0-9]{1,9})\]")


class _Step(NamedTuple):
    """An entry of a layout, with the beginning of a field's path that names it: a key, or `[0]`."""

    prefix: str
    lines_below_parent: int
    layout: Layout


def row_of(layout: Layout, field: str) -> int:
    """Return the line of a field such as `spec.windows[0].start`, counted from 0.

    For a missing field, return its nearest parent's line.
    """
    row = 0
    while field and layout:
        if quoted := _QUOTED_KEY.match(field):
            field = quoted[1] + field[quoted.end() :]  # `["a.b/c"]` becomes `a.b/c`
        first_key, _, _ = layout[0]
        is_list = isinstance(first_key, int)
        step = _step_into_list(layout, field) if is_list else _step_into_mapping(layout, field)
        if step is None:
            break
        row += step.lines_below_parent
        layout = step.layout
        field = field.removeprefix(step.prefix).removeprefix(".")
    return row


def _step_into_list(layout: Layout, field: str) -> _Step | None:
    match = _INDEX.match(field)
    if match is None or int(match[1]) >= len(layout):
        return None
    _, lines_below_parent, item_layout = layout[int(match[1])]
    return _Step(match.group(), lines_below_parent, item_layout)


def _step_into_mapping(layout: Layout, field: str) -> _Step | None:
    """Return the entry whose key begins the path `field`. Keys may contain dots, so the longest counts."""
    steps = []
    for key, lines_below_parent, value_layout in layout:
        name = str(key)
        if field == name or field.startswith((f"{name}.", f"{name}[")):
            steps.append(_Step(name, lines_below_parent, value_layout))
    return max(steps, key=lambda step: len(step.prefix), default=None)
