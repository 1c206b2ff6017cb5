"""YAML and JSON as kubectl reads them: the values of a text, and the lines of their fields.

PyYAML and `json` parse; `scalars.py` decides what plain words mean. ADR/0027 compares this with kubectl.
"""

import json
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import reduce
from itertools import accumulate, chain, islice, pairwise
from typing import Any, Final

import attrs
import yaml
from yaml.events import (
    AliasEvent,
    MappingEndEvent,
    MappingStartEvent,
    ScalarEvent,
    SequenceEndEvent,
    StreamEndEvent,
)

from fivespot.adapters.files.encoding import PIECE
from fivespot.adapters.files.lines import Layout, row_of
from fivespot.adapters.files.scalars import MERGE, Loader, read_float, scalar
from fivespot.adapters.files.unreadable import MAX_DEPTH, TOO_DEEP, Unreadable, not_yaml, require_visible
from fivespot.core.api.schema import json_path

MAX_REPEATED: Final = 500_000
"""Values that aliases may add to a file. kubectl allows about 400,000 in a document."""
MAX_REPEATED_TEXT: Final = 16_000_000
"""Characters that aliases may add to a file."""
MAX_VALUES: Final = 500_000
"""Values of one document, or of one object in a List."""
_TOO_MANY: Final = f"one object or script may have {MAX_VALUES:,} values; split it"
_MAX_JSON_VALUES: Final = 4_000_000
"""`json` cannot stop half way, and needs up to 200 bytes for a value."""

_JSON: Final = re.compile(rb"\s*\{")
# Each begins with literal text, which `re` finds many times faster than a choice at every line.
_BETWEEN_DOCUMENTS: Final = (re.compile(rb"\n---"), re.compile(rb"\}\n\{(?=\s*\")"))
"""A line `---`, and the border between JSON texts, as runs of `kubectl get -o json` print them."""


@attrs.define
class Source:
    """Where the fields of one document are.

    Attributes:
        line: the line of the file on which it begins, from 1.
        layout: the lines of its fields.
        json_text: `json` reports no lines, so PyYAML reads this text when a message needs one.
    """

    line: int
    layout: Layout = ()
    json_text: bytes = b""

    def line_of(self, field: str) -> int:
        """Return the line of a field like `spec.windows[0].start`, or of its nearest parent in the text."""
        if text := self.json_text:
            self.json_text = b""
            with suppress(Unreadable):  # JSON that is not YAML, for example with escaped surrogate pairs
                _, found = _Document(text, self.line, _File()).read()
                self.line = found.line
                self.layout = found.layout
        return self.line + row_of(self.layout, field)


@attrs.define
class _File:
    """What the documents of one file share: the limits of their aliases, and equal layouts."""

    values_left: int = MAX_REPEATED
    text_left: int = MAX_REPEATED_TEXT
    layouts: dict[Layout, Layout] = attrs.field(factory=dict)
    has_huge_object: bool = False

    @property
    def too_large(self) -> bool:
        """Whether YAML aliases have added more values or text to the file than it may have."""
        return self.values_left < 0 or self.text_left < 0


def read_text(text: bytes) -> Iterator[tuple[Any, Source] | Unreadable]:
    """Return the value of each document in a text from `as_utf8`, or why it is refused. Skip empty ones.

    Documents are separated by `---`, or are JSON texts in a row. After a document that exceeds a limit of
    size, the rest of the text is not read.
    """
    line = 1
    file = _File()
    cuts = sorted(
        text.index(b"\n", at.start()) + 1 for one in _BETWEEN_DOCUMENTS for at in one.finditer(text)
    )
    for start, end in pairwise(chain([0], cuts, [len(text)])):
        try:
            value, source = _read(text[start:end], line, file)
            if value is not None:
                yield value, source
        except Unreadable as refused:
            yield refused
            if file.too_large or file.has_huge_object:
                return
        line += text.count(b"\n", start, end)


def _read(text: bytes, line: int, file: _File) -> tuple[Any, Source]:
    """Return the value of one document, None for an empty one, and its lines.

    JSON goes to the faster module `json` if its size allows that; all else goes to PyYAML. The document
    begins on `line`, and `file` has the limits that a file's documents share. Raise Unreadable if it is
    refused.
    """
    if _JSON.match(text) and (values := sum(map(text.count, b",[{"))) <= _json_budget(text):
        # PyYAML reads JSON, too: it knows the line of what `json` refuses.
        with suppress(ValueError, RecursionError):
            if len(text) > PIECE and not text.isascii():
                _read_json(text.decode("latin-1"))  # It finds the same faults with a quarter of the memory.
            value = _read_json(text.decode())
            if values <= MAX_VALUES or not _has_huge_object(value):
                return value, Source(line, json_text=text)
            file.has_huge_object = True
        if file.has_huge_object:
            raise Unreadable(line, "", "...", _TOO_MANY)
    return _Document(text, line, file).read()


def _json_budget(text: bytes) -> int:
    """Return how many values `json` may read. Beyond that, PyYAML reads the text, and stops at the limit.

    The limit protects the memory, because `json` cannot stop half way. A List gets MAX_VALUES for each `kind`
    in it.
    """
    return min(_MAX_JSON_VALUES, MAX_VALUES * max(1, text.count(b'"kind"') if b'"items"' in text else 1))


def _is_listed_object(item: Any) -> bool:
    """Whether an item of a List is a Kubernetes object, and so has its own limit of MAX_VALUES."""
    return isinstance(item, dict) and "kind" in item and "metadata" in item


def _has_huge_object(document: dict[str, Any]) -> bool:
    """Whether the document, or any single object in its `items`, has more than MAX_VALUES values."""
    objects = [document]
    if isinstance(items := document.get("items"), list):
        others = [item for item in items if not _is_listed_object(item)]
        objects = [{**document, "items": others}, *filter(_is_listed_object, items)]
    for one in objects:
        sizes = (sum(map(len, level)) for level in _levels(one))
        if any(total > MAX_VALUES for total in accumulate(sizes)):
            return True
    return False


def _levels(document: Any) -> Iterator[list[Any]]:
    """Yield the mappings and lists at each depth, beginning with the document itself."""
    level = [document]
    while level:
        yield level
        below = chain.from_iterable(it.values() if isinstance(it, dict) else it for it in level)
        level = [it for it in below if isinstance(it, (dict, list))]


def _read_json(text: str) -> Any:
    """Return the value of a JSON text.

    Raises:
        ValueError: the text is not JSON, has a key twice, nests too deep, or has half of a surrogate pair.
    """
    value = json.loads(text, object_pairs_hook=_object, parse_float=read_float, parse_constant=int)
    if any(islice(_levels(value), MAX_DEPTH, None)):
        raise ValueError(TOO_DEEP)
    if re.search(r"\\u[dD]", text):
        json.dumps(value, ensure_ascii=False).encode()
    return value


def _object(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    """Build a mapping for `json.loads`, and refuse a repeated key, which `json` would silently accept."""
    mapping = dict(pairs)
    if len(mapping) < len(pairs):
        raise ValueError("a key is repeated")
    return mapping


class _Document:
    """Makes a document's value from PyYAML's events. Its nodes would take 50 times the size of the text."""

    def __init__(self, text: bytes, line: int, file: _File) -> None:
        """Prepare to parse one YAML document, which begins on `line` of its file.

        `file` has the limits that all documents of that file share. Raise Unreadable for an invisible
        character.
        """
        require_visible(text, line)
        self._text = text
        self._line = line
        self._file = file
        self._next: Callable[[], Any] = Loader(text).get_event
        self._path: list[str | int] = []
        self._values_left = MAX_VALUES
        self._anchors: dict[str, Any] = {}
        """The value of each anchor, or its first event while the value is being read."""

    def read(self) -> tuple[Any, Source]:
        """Return the document's value, None if it is empty, and its fields' lines. Raise Unreadable."""
        try:
            self._next()  # the start of the stream
            if isinstance(self._next(), StreamEndEvent):
                return None, Source(self._line)
            first = self._next()
            value, layout = self._value(first, first.start_mark.line)
            self._next()  # the end of the document
            if not isinstance(last := self._next(), StreamEndEvent):
                raise self._malformed(last, "found a document start")
        except yaml.MarkedYAMLError as error:
            raise not_yaml(error, self._text, self._line) from error
        return value, Source(self._line + first.start_mark.line, layout)

    def _value(self, event: Any, row: int) -> tuple[Any, Layout]:
        """Read the YAML value that begins with a parser event. Return it, and the lines of its entries.

        These lines count from `row`. An alias gives a copy of its anchor's value. While an anchored value is
        being read, `_anchors` has its first event, which reveals a value that contains itself.
        """
        kind = event.__class__
        anchor = event.anchor
        if kind is AliasEvent:
            if anchor not in self._anchors:
                raise self._malformed(event, "found undefined alias")
            return self._copy(self._anchors[anchor], len(self._path), event), ()
        if anchor is not None and self._anchors.setdefault(anchor, event) is not event:
            raise self._malformed(event, "found duplicate anchor")
        layout: Layout = ()
        if kind is ScalarEvent:
            try:
                value = scalar(event.value, event.tag, event.implicit[0])
            except ValueError as error:
                raise self._refused(event, event.value, str(error)) from error
            if value is MERGE:
                value = event.value
        elif len(self._path) >= MAX_DEPTH:
            raise self._too_deep(event)
        else:
            value, layout = self._mapping(row) if kind is MappingStartEvent else self._list(row)
            layout = self._file.layouts.setdefault(layout, layout)
        if anchor is not None:
            self._anchors[anchor] = value
        return value, layout

    def _list(self, top: int) -> tuple[list[Any], Layout]:
        """Read a YAML sequence to its end. Return the items, and their lines counted from line `top`.

        Each item counts against the limit of values. Each Kubernetes object in a List's `items` gives its
        count back, so that a List may have many objects.
        """
        items: list[Any] = []
        layout = []
        of_objects = self._path == ["items"]
        while (event := self._next()).__class__ is not SequenceEndEvent:
            left = self._values_left
            self._values_left -= 1
            if left <= 0:
                raise self._too_many(event)
            self._path.append(len(items))
            value, inner = self._value(event, row := event.start_mark.line)
            layout.append((self._path.pop(), row - top, inner))
            items.append(value)
            if of_objects and _is_listed_object(value):
                self._values_left = left
        return items, tuple(layout)

    def _mapping(self, top: int) -> tuple[dict[str, Any], Layout]:
        """Read a YAML mapping to its end. Return it, and the lines of its keys counted from line `top`.

        Keys become text, and `<<` merges other mappings into it. A repeated key is refused, and so is an
        entry beyond the limit of values.
        """
        mapping: dict[str, Any] = {}
        layout: dict[str, tuple[str, int, Layout]] = {}
        while (event := self._next()).__class__ is not MappingEndEvent:
            self._values_left -= 1
            if self._values_left < 0:
                raise self._too_many(event)
            row = event.start_mark.line
            key = self._value(event, row)[0] if event.__class__ in (ScalarEvent, AliasEvent) else None
            if key.__class__ is not str:
                key = self._key_text(event, key)
            self._path.append(key)
            if key in layout:
                remedy = (
                    f"the same key is on line {self._line + top + layout[key][1]} already; "
                    "keep one of the two"
                )
                raise self._refused(event, getattr(event, "value", key), remedy)
            value, inner = self._value(self._next(), row)
            self._path.pop()
            if (
                key == "<<"
                and event.__class__ is ScalarEvent
                and scalar(key, event.tag, event.implicit[0]) is MERGE
            ):
                for merged in reversed(value) if isinstance(value, list) else [value]:
                    if not isinstance(merged, dict):
                        raise self._refused(event, merged, "<< merges a mapping or a list of mappings")
                    mapping |= merged
            else:
                mapping[key], layout[key] = value, (key, row - top, inner)
        return mapping, tuple(layout.values())

    def _key_text(self, event: Any, key: Any) -> str:
        """Return a number or boolean key as text, because JSON has only text keys. Refuse any other key."""
        if not isinstance(key, int | float):
            raise self._malformed(event, "found a key that is not text")
        return json.dumps(key)

    def _copy(self, value: Any, depth: int, alias: AliasEvent) -> Any:
        """Return a deep copy of the value of an alias, and count it against the file's limits.

        The limits keep nested aliases from exhausting the memory. `depth` is the nesting level of the copy.
        If `value` is still a parser event, the alias is inside its own anchor, and is refused.
        """
        self._file.values_left -= 1
        if isinstance(value, (str, dict)):
            self._file.text_left -= len(value) if isinstance(value, str) else sum(map(len, value))
        if self._file.too_large:
            limit = f"{MAX_REPEATED:,} values and {MAX_REPEATED_TEXT:,} characters"
            raise self._refused(
                alias, f"*{alias.anchor}", f"aliases may add {limit} to a file; use fewer, or split the file"
            )
        if isinstance(value, yaml.Event):
            raise self._too_deep(value)
        if not isinstance(value, (dict, list)):
            return value
        if depth >= MAX_DEPTH:
            raise self._too_deep(alias)
        if isinstance(value, list):
            return [self._copy(item, depth + 1, alias) for item in value]
        return {key: self._copy(item, depth + 1, alias) for key, item in value.items()}

    def _too_many(self, event: Any) -> Unreadable:
        """Return the error for an object with too many values, and mark the file so that reading stops."""
        self._file.has_huge_object = True
        return self._refused(event, "...", _TOO_MANY)

    def _too_deep(self, event: Any) -> Unreadable:
        """Return the error for a value that nests too deep or contains itself, without its long path."""
        self._path.clear()  # It would fill the screen.
        return self._refused(event, "...", f"{TOO_DEEP}; no value contains itself")

    def _malformed(self, event: Any, problem: str) -> Unreadable:
        """Return the error for invalid YAML at a parser event, worded like PyYAML's own errors."""
        return not_yaml(
            yaml.MarkedYAMLError(problem=problem, problem_mark=event.start_mark), self._text, self._line
        )

    def _refused(self, event: Any, value: Any, remedy: str) -> Unreadable:
        """Return the error for a value, with the line of its parser event and the path of its field."""
        return Unreadable(
            self._line + event.start_mark.line, reduce(json_path, self._path, ""), value, remedy
        )
