"""YAML and JSON as kubectl reads them: the values of a text, and the lines of their fields.

JSON goes to the faster module `json` if its size allows that; all else goes to PyYAML. `scalars.py` decides
what plain words mean. Limits on values, aliases and depth keep a file from exhausting the memory. In a
Kubernetes List, the limit of values applies to each object, not to their sum.

A `line` is counted in the file, from 1. A `row` is counted in its document, from 0.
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
from fivespot.adapters.files.lines import Layout, Place, row_of
from fivespot.adapters.files.scalars import MERGE, Loader, read_float, scalar
from fivespot.adapters.files.unreadable import (
    MAX_DEPTH,
    TOO_DEEP_REMEDY,
    Unreadable,
    not_yaml,
    require_visible,
)
from fivespot.core.api.schema import json_path

MAX_VALUES_FROM_ALIASES: Final = 500_000
"""Values that aliases may add to a file. kubectl allows about 400,000 in a document."""
MAX_TEXT_FROM_ALIASES: Final = 16_000_000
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
    """Where the fields of one document are. It begins on `line`.

    `json` reports no lines, so PyYAML reads `json_text` again when a message first needs one.
    """

    line: int
    layout: Layout = ()
    json_text: bytes = b""

    def line_of(self, field: str) -> int:
        """Return the line of a field like `spec.windows[0].start`, or of its nearest parent in the text."""
        if text := self.json_text:
            self.json_text = b""
            with suppress(Unreadable):  # JSON that is not YAML, for example with escaped surrogate pairs
                _, source = _Document(text, self.line, _File()).read()
                self.line = source.line
                self.layout = source.layout
        return self.line + row_of(self.layout, field)


@attrs.define
class _File:
    """What the documents of one file share: the limits of their aliases, and equal layouts."""

    values_left: int = MAX_VALUES_FROM_ALIASES
    text_left: int = MAX_TEXT_FROM_ALIASES
    layouts: dict[Layout, Layout] = attrs.field(factory=dict)
    has_huge_object: bool = False

    @property
    def too_large(self) -> bool:
        return self.values_left < 0 or self.text_left < 0


def read_text(text: bytes) -> Iterator[tuple[Any, Source] | Unreadable]:
    """Return the value of each document in a text from `as_utf8`, or why it is refused. Skip empty ones.

    Documents are separated by `---`, or are JSON texts in a row. After a document that exceeds a limit of
    size, the rest of the text is not read.
    """
    line = 1
    file = _File()
    # Each separator contains one newline. The next document begins right after that newline.
    cuts = sorted(
        text.index(b"\n", match.start()) + 1
        for separator in _BETWEEN_DOCUMENTS
        for match in separator.finditer(text)
    )
    for start, end in pairwise(chain([0], cuts, [len(text)])):
        try:
            value, source = _read_document(text[start:end], line, file)
            if value is not None:
                yield value, source
        except Unreadable as refused:
            yield refused
            if file.too_large or file.has_huge_object:
                return
        line += text.count(b"\n", start, end)


def _read_document(text: bytes, line: int, file: _File) -> tuple[Any, Source]:
    if _JSON.match(text):
        value = _try_json(text, line, file)
        if value is not None:
            return value, Source(line, json_text=text)
    # JSON that `json` has refused also goes to PyYAML, whose errors have the line of the fault.
    return _Document(text, line, file).read()


def _try_json(text: bytes, line: int, file: _File) -> Any:
    """Return the value of a JSON object; None if `json` refuses it, or if it is too large for `json`."""
    # Each value in a mapping or list follows a comma or an opening bracket, so count these characters.
    estimated_values = sum(map(text.count, b",[{"))
    if estimated_values > _json_budget(text):
        return None
    try:
        value = _read_utf8_json(text)
    except ValueError, RecursionError:
        return None
    if estimated_values > MAX_VALUES and _has_huge_object(value):
        file.has_huge_object = True
        raise Unreadable(line, "", "...", _TOO_MANY)
    return value


def _read_utf8_json(text: bytes) -> Any:
    is_large = len(text) > PIECE
    if is_large and not text.isascii():
        # Decoded from UTF-8, the text may need four bytes for each character; as Latin-1, only one. So look
        # for errors in the Latin-1 form first, and spend the memory only on a valid text.
        _read_json(text.decode("latin-1"))
    return _read_json(text.decode())


def _json_budget(text: bytes) -> int:
    """Return the most values that `json` may read. PyYAML reads a larger text, and stops at the limit.

    The text is not parsed yet, so the number of objects in a List is estimated by counting `"kind"`.
    """
    objects = text.count(b'"kind"') if b'"items"' in text else 1
    return min(_MAX_JSON_VALUES, MAX_VALUES * max(1, objects))


def _is_listed_object(item: Any) -> bool:
    return isinstance(item, dict) and "kind" in item and "metadata" in item


def _has_huge_object(document: dict[str, Any]) -> bool:
    objects = [document]
    items = document.get("items")
    if isinstance(items, list):
        # Items that are no Kubernetes objects count as values of the document itself.
        others = [item for item in items if not _is_listed_object(item)]
        objects = [{**document, "items": others}, *filter(_is_listed_object, items)]
    return any(map(_has_too_many_values, objects))


def _has_too_many_values(root: dict[str, Any]) -> bool:
    entries_per_level = (sum(map(len, containers)) for containers in _levels(root))
    return any(running_total > MAX_VALUES for running_total in accumulate(entries_per_level))


def _levels(document: Any) -> Iterator[list[Any]]:
    """Yield the mappings and lists at each depth, beginning with the document itself."""
    level = [document]
    while level:
        yield level
        children = chain.from_iterable(node.values() if isinstance(node, dict) else node for node in level)
        level = [node for node in children if isinstance(node, (dict, list))]


def _read_json(text: str) -> Any:
    """Return the value of a JSON text.

    Raises:
        ValueError: the text is not JSON, has a key twice, nests too deep, or has half of a surrogate pair.
    """
    # `parse_constant=int` raises ValueError for NaN and Infinity, which `json` would otherwise accept.
    value = json.loads(
        text, object_pairs_hook=_mapping_without_duplicates, parse_float=read_float, parse_constant=int
    )
    levels_beyond_limit = islice(_levels(value), MAX_DEPTH, None)
    if any(levels_beyond_limit):
        raise ValueError(TOO_DEEP_REMEDY)
    may_have_escaped_surrogate = re.search(r"\\u[dD]", text)  # surrogates are U+D800 to U+DFFF
    if may_have_escaped_surrogate:
        json.dumps(value, ensure_ascii=False).encode()  # This raises for half of a surrogate pair.
    return value


def _mapping_without_duplicates(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    """Refuse a repeated key, which `json` would silently accept."""
    mapping = dict(pairs)
    if len(mapping) < len(pairs):
        raise ValueError("a key is repeated")
    return mapping


def _is_merge_key(event: Any) -> bool:
    """Whether the key `<<` of this parser event merges mappings. In quotes or from an alias, it is text."""
    return event.__class__ is ScalarEvent and scalar("<<", event.tag, event.implicit[0]) is MERGE


class _Document:
    """Makes a document's value from PyYAML's events. Its nodes would take 50 times the size of the text."""

    def __init__(self, text: bytes, line: int, file: _File) -> None:
        require_visible(text, line)
        self._text = text
        self._line = line
        self._file = file
        self._next_event: Callable[[], Any] = Loader(text).get_event
        self._path: list[str | int] = []
        self._values_left = MAX_VALUES
        self._anchors: dict[str, Any] = {}
        """The value of each anchor. While it is being read: its first event, to notice an alias to itself."""

    def read(self) -> tuple[Any, Source]:
        """Return the document's value, None if it is empty, and its fields' lines. Raise Unreadable."""
        try:
            self._next_event()  # the start of the stream
            if isinstance(self._next_event(), StreamEndEvent):
                return None, Source(self._line)
            first = self._next_event()
            value, layout = self._read_value(first, first.start_mark.line)
            self._next_event()  # the end of the document
            last = self._next_event()
            if not isinstance(last, StreamEndEvent):
                raise self._malformed(last, "found a document start")
        except yaml.MarkedYAMLError as error:
            raise not_yaml(error, self._text, self._line) from error
        return value, Source(self._line + first.start_mark.line, layout)

    def _read_value(self, event: Any, row: int) -> tuple[Any, Layout]:
        """Return the value that begins with `event`, and its layout relative to `row`."""
        kind = event.__class__
        anchor = event.anchor
        if kind is AliasEvent:
            if anchor not in self._anchors:
                raise self._malformed(event, "found undefined alias")
            return self._copy_alias(self._anchors[anchor], depth=len(self._path), alias=event), ()
        if anchor is not None:
            if anchor in self._anchors:
                raise self._malformed(event, "found duplicate anchor")
            self._anchors[anchor] = event
        layout: Layout = ()
        if kind is ScalarEvent:
            try:
                is_plain = event.implicit[0]  # without quotes or a tag
                value = scalar(event.value, event.tag, is_plain)
            except ValueError as error:
                raise self._refused(event, event.value, str(error)) from error
            if value is MERGE:  # `<<` stays text here; `_read_mapping` does the merging
                value = event.value
        elif len(self._path) >= MAX_DEPTH:
            raise self._too_deep(event)
        else:
            value, layout = self._read_mapping(row) if kind is MappingStartEvent else self._read_list(row)
            layout = self._file.layouts.setdefault(layout, layout)  # share equal layouts, to save memory
        if anchor is not None:
            self._anchors[anchor] = value
        return value, layout

    def _read_list(self, parent_row: int) -> tuple[list[Any], Layout]:
        items: list[Any] = []
        layout = []
        is_items_of_list = self._path == ["items"]
        while (event := self._next_event()).__class__ is not SequenceEndEvent:
            left_before_item = self._values_left
            self._values_left -= 1
            if left_before_item <= 0:
                raise self._too_many(event)
            self._path.append(len(items))
            row = event.start_mark.line
            value, item_layout = self._read_value(event, row)
            self._path.pop()
            layout.append((row - parent_row, item_layout))
            items.append(value)
            if is_items_of_list and _is_listed_object(value):
                self._values_left = left_before_item
        return items, tuple(layout)

    def _read_mapping(self, parent_row: int) -> tuple[dict[str, Any], Layout]:
        mapping: dict[str, Any] = {}
        layout: dict[str, Place] = {}
        while (event := self._next_event()).__class__ is not MappingEndEvent:
            self._values_left -= 1
            if self._values_left < 0:
                raise self._too_many(event)
            row = event.start_mark.line
            if event.__class__ not in (ScalarEvent, AliasEvent):  # the key is a mapping or a list
                raise self._malformed(event, "found a key that is not text")
            key, _ = self._read_value(event, row)
            if key.__class__ is not str:
                key = self._key_text(event, key)
            self._path.append(key)
            if key in layout:
                lines_below_parent, _ = layout[key]
                raise self._repeated_key(event, key, first_row=parent_row + lines_below_parent)
            value, value_layout = self._read_value(self._next_event(), row)
            self._path.pop()
            if key == "<<" and _is_merge_key(event):
                self._merge_into(mapping, value, event)
            else:
                mapping[key] = value
                layout[key] = (row - parent_row, value_layout)
        return mapping, frozendict(layout)

    def _merge_into(self, mapping: dict[str, Any], value: Any, event: Any) -> None:
        """Add the value of `<<` to `mapping`. In a list of mappings, the earlier ones take precedence."""
        sources = reversed(value) if isinstance(value, list) else [value]
        for source in sources:
            if not isinstance(source, dict):
                raise self._refused(event, source, "<< merges a mapping or a list of mappings")
            mapping.update(source)

    def _key_text(self, event: Any, key: Any) -> str:
        """Return a number or boolean key as text, because JSON has only text keys. Refuse any other key."""
        if not isinstance(key, int | float):
            raise self._malformed(event, "found a key that is not text")
        return json.dumps(key)

    def _copy_alias(self, value: Any, depth: int, alias: AliasEvent) -> Any:
        """Return a deep copy of the value of an alias, and count it against the file's limits."""
        self._file.values_left -= 1
        if isinstance(value, (str, dict)):  # count the characters of a text, or of a mapping's keys
            self._file.text_left -= len(value) if isinstance(value, str) else sum(map(len, value))
        if self._file.too_large:
            limit = f"{MAX_VALUES_FROM_ALIASES:,} values and {MAX_TEXT_FROM_ALIASES:,} characters"
            raise self._refused(
                alias, f"*{alias.anchor}", f"aliases may add {limit} to a file; use fewer, or split the file"
            )
        contains_itself = isinstance(value, yaml.Event)
        if contains_itself:
            raise self._too_deep(value)
        if not isinstance(value, (dict, list)):
            return value
        if depth >= MAX_DEPTH:
            raise self._too_deep(alias)
        if isinstance(value, list):
            return [self._copy_alias(item, depth + 1, alias) for item in value]
        return {key: self._copy_alias(item, depth + 1, alias) for key, item in value.items()}

    def _repeated_key(self, event: Any, key: str, first_row: int) -> Unreadable:
        remedy = f"the same key is on line {self._line + first_row} already; keep one of the two"
        if self._path in (["apiVersion"], ["kind"]) and event.start_mark.column == 0:
            remedy += ", or put a line `---` above this one if a new object begins here"
        key_as_written = getattr(event, "value", key)  # the event of an alias has no value
        return self._refused(event, key_as_written, remedy)

    def _too_many(self, event: Any) -> Unreadable:
        self._file.has_huge_object = True
        return self._refused(event, "...", _TOO_MANY)

    def _too_deep(self, event: Any) -> Unreadable:
        self._path.clear()  # The path would fill the screen.
        return self._refused(event, "...", f"{TOO_DEEP_REMEDY}; no value contains itself")

    def _malformed(self, event: Any, problem: str) -> Unreadable:
        """Return the error for invalid YAML at a parser event, worded like PyYAML's own errors."""
        return not_yaml(
            yaml.MarkedYAMLError(problem=problem, problem_mark=event.start_mark), self._text, self._line
        )

    def _refused(self, event: Any, value: Any, remedy: str) -> Unreadable:
        return Unreadable(
            self._line + event.start_mark.line, reduce(json_path, self._path, ""), value, remedy
        )
