"""The lines of `5spot diff` for edited fields and lost protections. They say where text is left out."""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from fivespot.cli.diff.rules.difference import Difference
from fivespot.cli.diff.rules.edits import HIDDEN, Edit
from fivespot.cli.shared.printing.words import name_ranges
from fivespot.core.library.statements import grouped
from fivespot.core.names import MACHINE_KIND
from fivespot.core.texts.phrases import count_with_noun, one_line

Quote = Callable[[str], str]
"""A function that quotes a user's text, so that it is not read as markup."""

_LONGEST_VALUE: Final = 120
_CONTEXT: Final = 20
"""How many characters are shown before the first difference of two long values."""
_MAX_CHARACTERS: Final = 16_000
"""The most characters in the list of edits, and in that of losses. A comment on GitHub has at most 65,536."""
_INDEX: Final = re.compile(r"\[\d+\]")
_JSON: Final = json.JSONEncoder(ensure_ascii=False)


class _Row(NamedTuple):
    """One edit or lost protection of one object. Equal rows of several objects share a line."""

    title: str
    kind: str
    name: str
    field: str
    text: str


_EditsByField = Mapping[tuple[str, str], list[list[_Row]]]
"""The edits by object kind and field. An edit has a row for each object that has it."""


def loss_lines(difference: Difference, quoted: Quote) -> list[str]:
    """Return a line for each protection of an owner that the change removes or weakens."""
    rows = (
        _Row(title="", kind="", name=key, field=loss.field, text=loss.why)
        for key, losses in difference.lost_protection.items()
        for loss in losses
    )
    return _lines_that_fit(rows, limits_per_field=(100, 10, 1), quoted=quoted)


def field_lines(difference: Difference, quoted: Quote) -> list[str]:
    """Return a line for each edited field, except labels of machines: the lines `Labels of` report those."""
    rows = (
        _Row(title="Field of ", kind=kind, name=name, field=edit.field, text=_old_and_new(edit))
        for (kind, name), edits in difference.fields.items()
        for edit in edits
        if not (kind == MACHINE_KIND and edit.label)
    )
    return _lines_that_fit(rows, limits_per_field=(10, 1), quoted=quoted)


def _lines_that_fit(rows: Iterable[_Row], limits_per_field: Sequence[int], quoted: Quote) -> list[str]:
    """Return the rows as lines of at most `_MAX_CHARACTERS` characters in total.

    Try each of `limits_per_field` in turn as the number of edits to show of each field. If the lines are too
    long even with the last limit, omit whole fields.
    """
    edits_by_field = _edits_by_field(rows)
    for limit in limits_per_field:
        lines, omitted_fields = _lines_until_full(edits_by_field, limit, quoted)
        if not omitted_fields:
            return lines
    return [*lines, f"and {count_with_noun(omitted_fields, 'more field')}; see -o json"]


def _edits_by_field(rows: Iterable[_Row]) -> _EditsByField:
    edits = grouped(rows, lambda row: (row.kind, row.field, row.text)).values()
    # The entries of a list count as one field: `windows[0]` and `windows[1]` both become `windows[]`.
    return grouped(edits, lambda edit: (edit[0].kind, _INDEX.sub("[]", edit[0].field)))


def _lines_until_full(edits_by_field: _EditsByField, limit: int, quoted: Quote) -> tuple[list[str], int]:
    """Return the lines of the first fields that fit into `_MAX_CHARACTERS`, and how many are omitted."""
    lines: list[str] = []
    omitted_fields = len(edits_by_field)
    for (_, field), edits in edits_by_field.items():
        longer = [*lines, *_lines_of_field(field, edits, limit, quoted)]
        if sum(map(len, longer)) > _MAX_CHARACTERS:
            break
        lines = longer
        omitted_fields -= 1
    return lines, omitted_fields


def _lines_of_field(field: str, groups: list[list[_Row]], limit: int, quoted: Quote) -> Iterator[str]:
    """Yield a line for each of the `limit` most frequent edits of a field, and one line for the rest."""

    def line(rows: list[_Row], text: str) -> str:
        names = one_line(f"{rows[0].kind} {name_ranges({row.name for row in rows}, limit=6)}")
        # Escape unprintable characters as JSON does, without its quotes. `one_line` is not used for the
        # edit, because it would hide a change of whitespace.
        text = "".join(char if char.isprintable() else json.dumps(char)[1:-1] for char in text)
        return f"{rows[0].title}{quoted(names)}: {quoted(text)}"

    groups = sorted(groups, key=len, reverse=True)
    for rows in groups[:limit]:
        yield line(rows, f"{rows[0].field}: {rows[0].text}")
    if others := [row for rows in groups[limit:] for row in rows]:
        yield line(others, f"{field}: {count_with_noun(len(others), 'more edit')}; see -o json")


def _old_and_new(edit: Edit) -> str:
    """Return `old -> new`. Of long values, return the part that differs."""
    old = _value_text(edit.old)
    new = _value_text(edit.new)
    if max(len(old), len(new)) <= _LONGEST_VALUE:
        return f"{old} -> {new}"
    if isinstance(edit.old, list) and isinstance(edit.new, list) and set(edit.old) != set(edit.new):
        unchanged = set(edit.old) & set(edit.new)
        old, new = (
            _value_text([entry for entry in entries if entry not in unchanged])
            for entries in (edit.old, edit.new)
        )
        if max(len(old), len(new)) <= _LONGEST_VALUE:
            return (
                f"{old} -> {new} (and "
                f"{count_with_noun(len(unchanged), 'unchanged entry', 'unchanged entries')})"
            )
    differences = (index for index, (one, other) in enumerate(zip(old, new, strict=False)) if one != other)
    start = max(0, next(differences, min(len(old), len(new))) - _CONTEXT)
    end = start + _LONGEST_VALUE
    return f"{_excerpt(old, start, end)} -> {_excerpt(new, start, end)} (cut; see -o json)"


def _excerpt(text: str, start: int, end: int) -> str:
    before = "..." if start else ""
    after = "..." if len(text) > end else ""
    return before + text[start:end] + after


def _value_text(value: object) -> str:
    if value is None:
        return "(not set)"
    if isinstance(value, list):  # encode each entry alone, because the JSON encoder is slow for a list
        return f"[{', '.join(map(_value_text, value))}]"
    return HIDDEN if value == HIDDEN else _JSON.encode(value)
