"""Find the line of a field in the layout of a document."""

import re
from itertools import islice
from typing import Final

type Place = tuple[int, Layout]
"""An entry of a mapping or list: its lines below the parent, and the layout of its value."""
type Layout = frozendict[str, Place] | tuple[Place, ...]
"""The entries of a mapping or of a list. A scalar has none.

The lines are relative, so that the objects of a fleet share one layout.
"""

_QUOTED_KEY: Final = re.compile(r'\["(.*?)"\]')
"""A key with dots or slashes is written `annotations["a.example.com/b"]`."""
_INDEX: Final = re.compile(r"\[([0-9]{1,9})\]")
_SEPARATOR: Final = re.compile(r"[.\[]")
_MAX_SEPARATORS: Final = 256
"""In a key that is not the end of a path. The longest DNS name has half as many dots."""


def row_of(layout: Layout, field: str) -> int:
    """Return the line of a field such as `spec.windows[0].start`, counted from 0.

    For a missing field, return its nearest parent's line.
    """
    row = 0
    while field and layout:
        if quoted := _QUOTED_KEY.match(field):
            field = quoted[1] + field[quoted.end() :]  # `["a.b/c"]` becomes `a.b/c`
        step = (
            _step_into_list(layout, field) if isinstance(layout, tuple) else _step_into_mapping(layout, field)
        )
        if step is None:
            break
        prefix, (lines_below_parent, layout) = step
        row += lines_below_parent
        field = field.removeprefix(prefix).removeprefix(".")
    return row


def _step_into_list(layout: tuple[Place, ...], field: str) -> tuple[str, Place] | None:
    match = _INDEX.match(field)
    if match is None or int(match[1]) >= len(layout):
        return None
    return match.group(), layout[int(match[1])]


def _step_into_mapping(layout: frozendict[str, Place], field: str) -> tuple[str, Place] | None:
    """Return the key that begins the path `field`, and its place. Keys may have dots: the longest counts."""
    ends = [match.start() for match in islice(_SEPARATOR.finditer(field), _MAX_SEPARATORS)]
    for end in (len(field), *reversed(ends)):
        if (place := layout.get(field[:end])) is not None:
            return field[:end], place
    return None
