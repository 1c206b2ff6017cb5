"""The lines of fields, and the messages for refused texts."""

import cProfile
import json
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

import fivespot
from fivespot.core.library.fleet import Document, Problem
from tests.support.builders import changed
from tests.support.desks import plain_desk
from tests.support.documents import read_documents

MACHINE = """\
# a comment
apiVersion: 5spot.finos.org/v1alpha1
kind: ScheduledMachine
metadata:
  name: desk-7
  annotations:
    5spot.finos.org/x: a
    5spot.finos.org: b
spec:
  windows:
  - days: [mon-fri]
    start: 9:30
  - days:
    - sat

    end: 16:00
"""
Read = Callable[[str], tuple[list[Document], list[Problem]]]


@pytest.fixture
def read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Read:
    monkeypatch.chdir(tmp_path)

    def run(text: str) -> tuple[list[Document], list[Problem]]:
        Path("a").write_bytes(text.encode())
        return read_documents(["a"])

    return run


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("field", "line"),
    [
        ("", 2),
        ("kind", 3),
        ("metadata.name", 5),
        ("metadata.annotations.5spot.finos.org/x", 7),
        ("metadata.annotations.5spot.finos.org", 8),
        ("metadata.annotations.nothing.here", 6),
        ("metadata.namespace", 4),
        ("spec.windows", 10),
        ("spec.windows[0]", 11),
        ("spec.windows[0].start", 12),
        ("spec.windows[1].days[0]", 14),
        ("spec.windows[1].end", 16),
        ("spec.windows[1].start", 13),
        ("spec.windows[7].start", 10),
        ("spec.windows.start", 10),
        ("spec.windows[0].start.deeper[3]", 12),
        ("status.active", 2),
        ("no such [field", 2),
    ],
)
def test_field_is_found_on_its_line_or_its_parents(read: Read, field: str, line: int) -> None:
    ((document,), problems) = read(MACHINE)
    assert problems == []
    assert document.origin.line_of(field) == line


def test_key_with_very_many_dots_is_found(read: Read) -> None:
    key = "a." * 400 + "a"
    ((document,), _) = read(f"spec:\n  a: 1\n  {key}: 1\n")
    assert document.origin.line_of(f"spec.{key}") == 3


MISTAKES: dict[str, Callable[[range], object]] = {
    "unknown keys": lambda numbers: plain_desk("a", **{f"key{n:04}": 1 for n in numbers}),
    "similar keys": lambda numbers: plain_desk("a", **{f"killSwitch{n:04}": 1 for n in numbers}),
    "keys with dots": lambda numbers: changed(
        plain_desk("a"), {"metadata.annotations": {f"example.com/{n}": n for n in numbers}}
    ),
    "items": lambda numbers: {"kind": "List", "items": [plain_desk(f"a{n}", prio=1) for n in numbers]},
}


@pytest.mark.parametrize("dump", [yaml.safe_dump, json.dumps], ids=["YAML", "JSON"])
def test_work_grows_with_the_number_of_mistakes(
    dump: Callable[[object], str], tmp_path: Path, subtests: pytest.Subtests
) -> None:
    def calls(document: object, mistakes: int) -> int:
        (tmp_path / "a.yaml").write_text(dump(document))
        with cProfile.Profile() as profile:
            problems = fivespot.load(tmp_path / "a.yaml", strict=False).problems
        assert len(problems) == mistakes
        return sum(entry.callcount for entry in profile.getstats())

    for name, make in MISTAKES.items():
        with subtests.test(name):
            _first_use, few, many = (calls(make(range(count)), count) for count in (1, 50, 250))
            assert many < 6 * few


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_lines_are_counted_from_the_beginning_of_the_file(read: Read, line_end: str) -> None:
    (_, second), _ = read(f"{MACHINE}---\n{MACHINE}".replace("\n", line_end))
    assert second.origin.line_of("spec.windows[1].end") == 33


def test_items_of_a_yaml_list_keep_their_lines(read: Read) -> None:
    text = (
        "apiVersion: v1\nitems:\n- apiVersion: a/v1\n  kind: A\n"
        "- spec:\n    x: 1\n  kind: B\n  apiVersion: a/v1\n"
    )
    documents, _ = read(f"{text}kind: List\n")
    assert [(it.body["kind"], it.origin.line_of(""), it.origin.line_of("spec.x")) for it in documents] == [
        ("A", 3, 3),
        ("B", 5, 6),
    ]


def test_items_of_json_lists_keep_their_lines(read: Read) -> None:
    text = '{\n "kind": "List",\n "items": [\n  {"kind": "A"},\n  {\n   "kind": "B",\n   "x": [1,\n 2]}]\n}\n'
    documents, problems = read(text * 2)
    assert problems == []
    assert [it.origin.line_of("kind") for it in documents] == [4, 6, 13, 15]
    assert documents[1].origin.line_of("x[1]") == 8


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("a:\n\tb: 1\n", "a:2: '\\tb: 1' is refused: indent with spaces; YAML does not allow tabs there"),
        ("a: 1\nb: 'half\nc: 2\n", "a:2: \"b: 'half\" is refused: close the quote that opens here"),
        ("a: 1\nb: [1,\n  2\n",
            "a:3: '2' is refused: close the bracket of line 2, or add the missing comma or colon"),
        ("a:\n- b: {{ .Values.b }}\n",
            "a:2: '- b: {{ .Values.b }}' is refused: this is a template; render it first"),
        ("{{- if .b }}\na: 1\n{{- end }}\n",
            "a:1: '{{- if .b }}' is refused: this is a template; render it first"),
        ("a: 1\nb:\n  c: 1\n  c: 2\n",
            "a:4: b.c: 'c' is refused: the same key is on line 3 already; keep one"),
        ("yes: 1\non: 2\n", "a:2: true: 'on' is refused: the same key is on line 1 already"),
        ('{"a":\n {"b": 1,\n "b": 2}}', "a:3: a.b: 'b' is refused: the same key is on line 2 already"),
        ("a:\n- 1\n- .inf\n",
            "a:3: a[1]: '.inf' is refused: this is not a valid float; quote it if it is text"),
        ("a:\n- b:\n    [c]: d\n",
            "a:3: '[c]: d' is refused: this is not YAML: found a key that is not text"),
        ("a: 1\nb: *c\n", "a:2: 'b: *c' is refused: this is not YAML: found undefined alias"),
        ("a: &a\n  b: *a\n", "a:1: '...' is refused: nest at most 200 levels; no value contains itself"),
        ("a: 1\n---\nb: \x07\n", "a:3: '\\x07' is refused: remove this invisible character"),
        ("%YAML 1.2\n---\na: 1\n", "a:1: '%YAML 1.2' is refused: write --- on a line between two documents"),
        ("a: 1\n...\nb: 2\n", "a:3: 'b: 2' is refused: write --- on a line between two documents"),
        ("a: 1\nb\nc: 1\n",
            "a:2: 'b' is refused: this is not YAML: while scanning a simple key could not find"),
        ('{"a": 1,\n"b" 2}',
            "a:2: '\"b\" 2}' is refused: close the bracket of line 1, or add the missing comma"),
        ("a:\xa01\nb: 2\n", "a:1: ':\\xa0' is refused: replace this no-break space"),
        ("text\n", "a:1: 'text' is refused: an object is a mapping with apiVersion, kind and metadata"),
        ("kind: List\nitems:\n- 5\n", "a:3: items[0]: 5 is refused: an object is a mapping with apiVersion"),
    ],
)  # fmt: skip
def test_refused_text_is_reported_with_line_and_remedy(read: Read, text: str, said: str) -> None:
    _, problems = read(text)
    assert str(problems[0]).startswith(said)


def test_each_broken_document_is_reported(read: Read) -> None:
    documents, problems = read("kind: A\n---\na: [\n---\n- x\n---\nkind: B\n")
    assert [it.line for it in problems] == [3, 5]
    assert [it.body["kind"] for it in documents] == ["A", "B"]
