"""YAML and JSON as kubectl reads them: the values of a text, and the lines of their fields.

PyYAML and `json` parse; `scalars.py` decides what plain words mean. ADR/0027 lists the differences from kubectl.
"""

import json
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import reduce
from itertools import chain, pairwise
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

from fivespot.adapters.files.lines import Layout, row_of
from fivespot.adapters.files.scalars import MERGE, Loader, read_float, scalar
from fivespot.core.api.schema import json_path
from fivespot.core.errors import InvalidSpec

MAX_DEPTH: Final = 200
"""Levels of nesting. Kubernetes objects stay below 50, and code that uses the values may recurse."""
MAX_REPEATED: Final = 500_000
"""Values that aliases may add to a file. kubectl allows about 400,000 in a document."""
MAX_REPEATED_TEXT: Final = 16_000_000
"""Characters that aliases may add to a file."""

_TOO_DEEP: Final = f"nest at most {MAX_DEPTH} levels"
_JSON: Final = re.compile(r"\s*\{")
# What YAML forbids, byte order marks inside the text, and line ends that editors do not count.
_INVISIBLE: Final = re.compile(
    "[^\t\n -~\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd\U00010000-\U0010ffff]"
)
_BETWEEN_DOCUMENTS: Final = re.compile(r"\n(?:(?=---)|(?<=\}\n)(?=\{\s*\"))")
"""Ends before a line `---`, and between JSON texts that follow one another, as several `kubectl get -o json` print them."""


class Unreadable(InvalidSpec):
    """A text that is refused.

    Attributes:
        line: the line at fault, from 1.
    """

    def __init__(self, line: int, field: str, value: Any, remedy: str) -> None:
        super().__init__(field, value, remedy)
        self.line = line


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
    json_text: str = ""

    def line_of(self, field: str) -> int:
        """Return the line of a field such as `spec.windows[0].start`, or of its nearest parent in the text."""
        if text := self.json_text:
            self.json_text = ""
            with suppress(Unreadable):  # JSON that is not YAML, for example with escaped surrogate pairs
                _, found = _Document(text, self.line, _File()).read()
                self.line, self.layout = found.line, found.layout
        return self.line + row_of(self.layout, field)


@attrs.define
class _File:
    """What the documents of one file share: the limits of their aliases, and equal layouts."""

    values_left: int = MAX_REPEATED
    text_left: int = MAX_REPEATED_TEXT
    layouts: dict[Layout, Layout] = attrs.field(factory=dict)

    @property
    def too_large(self) -> bool:
        return self.values_left < 0 or self.text_left < 0


def read_text(text: str) -> Iterator[tuple[Any, Source] | Unreadable]:
    """Return the value of each document in `text`, or why it is refused. Empty documents are left out."""
    text = text.removeprefix("\ufeff").replace("\r\n", "\n")
    line, file = 1, _File()
    cuts = (found.end() for found in _BETWEEN_DOCUMENTS.finditer(text))
    for start, end in pairwise(chain([0], cuts, [len(text)])):
        # kubectl adds the last line end, too, which then belongs to a block scalar that ends there.
        document = text[start:end] + ("" if text.endswith("\n", start, end) else "\n")
        try:
            value, source = _read(document, line, file)
            if value is not None:
                yield value, source
        except Unreadable as refused:
            yield refused
            if file.too_large:
                return
        line += text.count("\n", start, end)


def _read(text: str, line: int, file: _File) -> tuple[Any, Source]:
    """Return the value of one document, None for an empty one, and its lines."""
    if _JSON.match(text):
        # PyYAML reads JSON, too: it knows the line of what `json` refuses.
        with suppress(ValueError, RecursionError):
            return _read_json(text), Source(line, json_text=text)
    return _Document(text, line, file).read()


def _read_json(text: str) -> Any:
    """Return the value of a JSON text.

    Raises:
        ValueError: the text is not JSON, has a key twice, nests too deep, or has half of a surrogate pair.
    """
    value = json.loads(text, object_pairs_hook=_object, parse_float=read_float, parse_constant=int)
    level = [value]
    for _ in range(MAX_DEPTH):
        below = chain.from_iterable(it.values() if isinstance(it, dict) else it for it in level)
        if not (level := [it for it in below if isinstance(it, (dict, list))]):
            break
    else:
        raise ValueError(_TOO_DEEP)
    if re.search(r"\\u[dD]", text):
        json.dumps(value, ensure_ascii=False).encode()
    return value


def _object(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(pairs)
    if len(found) < len(pairs):
        message = "a key is repeated"
        raise ValueError(message)
    return found


def _not_yaml(error: yaml.MarkedYAMLError, text: str, line: int) -> Unreadable:
    """Return PyYAML's error with the line where the author has to look, and what to do there."""
    context, problem = error.context or "", error.problem or ""
    opened = error.context_mark.line if error.context_mark is not None else 0
    unclosed_quote = "quoted scalar" in context and "end of stream" in problem
    at = error.problem_mark.line if error.problem_mark is not None else opened
    if unclosed_quote or "simple key" in context:
        at = opened
    if error.problem_mark is not None:
        text = text[: error.problem_mark.index + 1000]  # The rest may be megabytes.
    # A missing bracket is noticed at the end of the text, behind empty lines.
    before = "\n".join(text.split("\n", at + 1)[: at + 1]).rstrip()
    row, written = before.count("\n"), before.rpartition("\n")[2].strip(" ")
    if "{{" in written:
        remedy = "this is a template; render it first, for example with helm template"
    elif written.startswith("\t"):
        remedy = "indent with spaces; YAML does not allow tabs there"
    elif space := re.search("(?m)(?:^ *-?|:)\xa0", before):
        row, written = before.count("\n", 0, space.start()), space[0]
        remedy = "replace this no-break space with a plain space"
    elif unclosed_quote:
        remedy = "close the quote that opens here"
    elif "nesting depth" in problem:
        remedy = _TOO_DEEP
    elif "flow node" in context:
        remedy = "add the missing value, and close the bracket"
    elif "flow" in context:
        remedy = f"close the bracket of line {line + opened}, or add the missing comma or colon"
    elif "document start" in problem:
        remedy = "write --- on a line between two documents, and no directives (%)"
    else:
        fault = f"{context} {problem}".strip()
        remedy = f"this is not YAML: {fault}; check the indentation, or quote the text"
    return Unreadable(line + row, "", written, remedy)


class _Document:
    """Makes the value of one document from PyYAML's events. Its nodes would take 50 times the size of the text."""

    def __init__(self, text: str, line: int, file: _File) -> None:
        if found := _INVISIBLE.search(text):
            remedy = "remove this invisible character, or write its escape in double quotes"
            raise Unreadable(line + text.count("\n", 0, found.start()), "", found[0], remedy)
        self._text, self._line, self._file = text, line, file
        self._next: Callable[[], Any] = Loader(text).get_event
        self._path: list[str | int] = []
        self._anchors: dict[str, Any] = {}
        """The value of each anchor, or its first event while the value is being read."""

    def read(self) -> tuple[Any, Source]:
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
            raise _not_yaml(error, self._text, self._line) from error
        return value, Source(self._line + first.start_mark.line, layout)

    def _value(self, event: Any, row: int) -> tuple[Any, Layout]:
        """Return the value that begins with an event, and its layout relative to `row`."""
        kind, anchor = event.__class__, event.anchor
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
        found: list[Any] = []
        layout = []
        while (event := self._next()).__class__ is not SequenceEndEvent:
            self._path.append(len(found))
            value, inner = self._value(event, row := event.start_mark.line)
            layout.append((self._path.pop(), row - top, inner))
            found.append(value)
        return found, tuple(layout)

    def _mapping(self, top: int) -> tuple[dict[str, Any], Layout]:
        found: dict[str, Any] = {}
        layout: dict[str, tuple[str, int, Layout]] = {}
        while (event := self._next()).__class__ is not MappingEndEvent:
            row = event.start_mark.line
            key = self._value(event, row)[0] if event.__class__ in (ScalarEvent, AliasEvent) else None
            if key.__class__ is not str:
                key = self._key_text(event, key)
            self._path.append(key)
            if key in layout:
                remedy = f"the same key is on line {self._line + top + layout[key][1]} already; keep one of the two"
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
                    found |= merged
            else:
                found[key], layout[key] = value, (key, row - top, inner)
        return found, tuple(layout.values())

    def _key_text(self, event: Any, key: Any) -> str:
        if not isinstance(key, int | float):
            raise self._malformed(event, "found a key that is not text")
        return json.dumps(key)

    def _copy(self, value: Any, depth: int, alias: AliasEvent) -> Any:
        """Return the value of an alias, and count it against the limits."""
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

    def _too_deep(self, event: Any) -> Unreadable:
        self._path.clear()  # It would fill the screen.
        return self._refused(event, "...", f"{_TOO_DEEP}; no value contains itself")

    def _malformed(self, event: Any, problem: str) -> Unreadable:
        return _not_yaml(
            yaml.MarkedYAMLError(problem=problem, problem_mark=event.start_mark), self._text, self._line
        )

    def _refused(self, event: Any, value: Any, remedy: str) -> Unreadable:
        return Unreadable(
            self._line + event.start_mark.line, reduce(json_path, self._path, ""), value, remedy
        )
