"""The lines of `5spot diff` for edited fields and lost protections. They say where text is left out."""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from os.path import commonprefix
from typing import Final, NamedTuple

from fivespot.cli.views.words import name_ranges
from fivespot.core.names import MACHINE_KIND
from fivespot.core.text import counted, one_line
from fivespot.core.tools.remarks import grouped
from fivespot.core.tools.views.difference import Difference
from fivespot.core.tools.views.edits import HIDDEN, Edit

Quote = Callable[[str], str]
"""A function that quotes a user's text, so that it is not read as markup."""

_LONGEST_VALUE: Final = 120
_CONTEXT: Final = 20
"""How many characters are shown before the first difference of two long values."""
_ROOM: Final = 16_000
"""The most characters in the list of edits, and in that of losses. A comment on GitHub has at most 65,536."""
_INDEX: Final = re.compile(r"\[\d+\]")
_JSON: Final = json.JSONEncoder(ensure_ascii=False)


class _Row(NamedTuple):
    title: str
    kind: str
    name: str
    field: str
    text: str


def loss_lines(found: Difference, quoted: Quote) -> list[str]:
    """Return a line for each protection of an owner that the change removes or weakens.

    Machines with the same loss share a line. `quoted` escapes a user's text for the output format.
    """
    rows = (_Row("", "", key, *it) for key, losses in found.lost_protection.items() for it in losses)
    return _fitted(rows, (100, 10, 1), quoted)


def field_lines(found: Difference, quoted: Quote) -> list[str]:
    """Return a line for each edited field, except labels of machines: the lines `Labels of` report those.

    The lines are for `5spot diff`. `quoted` escapes a user's text for the output format.
    """
    rows = (
        _Row("Field of ", kind, name, it.field, _old_and_new(it))
        for (kind, name), edits in found.fields.items()
        for it in edits
        if not (kind == MACHINE_KIND and it.label)
    )
    return _fitted(rows, (10, 1), quoted)


def _fitted(rows: Iterable[_Row], limits: Sequence[int], quoted: Quote) -> list[str]:
    """Return the rows as lines of at most `_ROOM` characters in total.

    Each of `limits` is tried in turn as the number of lines per field. Only if the last one does not fit
    either are whole fields left out.

    The report of `5spot diff` must fit into a comment on GitHub. A row is one edit or lost protection of one
    object; equal rows of several objects share a line. `quoted` escapes a user's text.
    """
    alike = grouped(rows, lambda it: (it.kind, it.field, it.text)).values()
    fields = grouped(alike, lambda it: (it[0].kind, _INDEX.sub("[]", it[0].field)))
    for limit in limits:
        lines = list[str]()
        left = len(fields)
        for (_, field), groups in fields.items():
            longer = [*lines, *_of_field(field, groups, limit, quoted)]
            if sum(map(len, longer)) > _ROOM:
                break
            lines = longer
            left = left - 1
        if not left:
            return lines
    return [*lines, f"and {counted(left, 'more field')}; see -o json"]


def _of_field(field: str, groups: list[list[_Row]], limit: int, quoted: Quote) -> Iterator[str]:
    """Yield a line for each of the `limit` most frequent edits of a field, and one line for the rest.

    Each of `groups` is one edit, with a row for each object that has it. `quoted` escapes a user's text.
    """

    def line(rows: list[_Row], text: str) -> str:
        """Return the report's line for the objects of `rows`: their kind and names, then the edit `text`."""
        names = one_line(f"{rows[0].kind} {name_ranges({it.name for it in rows}, 6)}")
        # `one_line` would hide an edit of blanks.
        text = "".join(it if it.isprintable() else json.dumps(it)[1:-1] for it in text)
        return f"{rows[0].title}{quoted(names)}: {quoted(text)}"

    groups = sorted(groups, key=len, reverse=True)
    for rows in groups[:limit]:
        yield line(rows, f"{rows[0].field}: {rows[0].text}")
    if others := [it for rows in groups[limit:] for it in rows]:
        yield line(others, f"{field}: {counted(len(others), 'more edit')}; see -o json")


def _old_and_new(edit: Edit) -> str:
    """Return `old -> new`. Of long values, return the part that differs."""
    old = _value(edit.old)
    new = _value(edit.new)
    if max(len(old), len(new)) <= _LONGEST_VALUE:
        return f"{old} -> {new}"
    if isinstance(edit.old, list) and isinstance(edit.new, list) and set(edit.old) != set(edit.new):
        both = set(edit.old) & set(edit.new)
        old, new = (_value([it for it in each if it not in both]) for each in (edit.old, edit.new))
        if max(len(old), len(new)) <= _LONGEST_VALUE:
            return f"{old} -> {new} (and {counted(len(both), 'unchanged entry', 'unchanged entries')})"
    start = max(0, len(commonprefix([old, new])) - _CONTEXT)  # noqa: RUF071 - these are no paths
    end = start + _LONGEST_VALUE
    return f"{_excerpt(old, start, end)} -> {_excerpt(new, start, end)} (cut; see -o json)"


def _excerpt(text: str, start: int, end: int) -> str:
    """Return a part of a text, with dots where it is cut."""
    before = "..." if start else ""
    after = "..." if len(text) > end else ""
    return before + text[start:end] + after


def _value(value: object) -> str:
    """Return a field's value for the report, as JSON. The placeholder of a secret gets no quotes."""
    if value is None:
        return "(not set)"
    if isinstance(value, list):  # the encoder is fast only for a single text
        return f"[{', '.join(map(_value, value))}]"
    return HIDDEN if value == HIDDEN else _JSON.encode(value)
