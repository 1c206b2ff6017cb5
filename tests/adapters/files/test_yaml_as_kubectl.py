"""What we read from YAML and JSON against what kubectl reads.

`kubectl_scalars.jsonl` and `kubectl_documents.jsonl` hold answers of the library in kubectl 1.37.2:
`YAMLOrJSONDecoder` of k8s.io/apimachinery v0.37.2 over sigs.k8s.io/yaml v1.6.0 and go.yaml.in/yaml/v2 v2.4.4.
`refused` is its error. `differs` names the class of ADR/0027 for which our answer is another one.
"""

import subprocess
import sys
import tracemalloc
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from fivespot.adapters.files.encoding import as_utf8
from fivespot.adapters.files.unreadable import MAX_DEPTH
from fivespot.adapters.files.yaml import read_text
from tests.adapters.files.kubectl_tables import REFUSED, read, table


def answers() -> Iterator[tuple[str, Any, str | None]]:
    """Each text with kubectl's answer and the class of our difference."""
    for row in table("kubectl_documents.jsonl"):
        yield row["text"], REFUSED if "refused" in row else row["values"], row.get("differs")
    for row in table("kubectl_scalars.jsonl"):
        scalar = row["yaml"]
        if "value" in row or "valueRefused" in row:
            answer = [{"a": row["value"]}] if "value" in row else REFUSED
            yield f"a: {scalar}\n", answer, row.get("valueDiffers")
        if "key" in row or "keyRefused" in row:
            yield f"{scalar}: 1\n", [{row["key"]: 1}] if "key" in row else REFUSED, row.get("keyDiffers")


def comparable(value: Any) -> Any:
    """The value with integers and booleans apart, and integers that a float does not hold as floats."""
    match value:
        case dict():
            return {key: comparable(part) for key, part in value.items()}
        case list():
            return [comparable(part) for part in value]
        case int() | float() if abs(value) >= 2**53:
            return float(value)
        case _:
            return type(value), value


def same(text: str, answer: Any) -> bool:
    ours = read(text)
    # PyYAML's own parser, without libyaml, refuses tabs between words.
    return comparable(ours) == comparable(answer) or (
        ours == REFUSED and "\t" in text and not yaml.__with_libyaml__
    )


def test_texts_are_read_as_kubectl_reads_them() -> None:
    rows = [(text, answer) for text, answer, differs in answers() if differs is None and answer != REFUSED]
    assert len(rows) > 500
    assert [text for text, answer in rows if not same(text, answer)] == []


def test_texts_that_kubectl_refuses_are_refused() -> None:
    rows = [text for text, answer, differs in answers() if differs is None and answer == REFUSED]
    assert len(rows) > 100
    read_without_libyaml = {
        "a: |\n    \tb\n",
        "a: >\n  \t y\n",
        'a: "\\ud83d\\ude00"\n',
        'a: "\\ud800"\n',
        '"\\ud800": 1\n',
    }
    assert {text for text in rows if read(text) != REFUSED} <= (
        set() if yaml.__with_libyaml__ else read_without_libyaml
    )


def test_marked_differences_from_kubectl_exist() -> None:
    assert [text for text, answer, differs in answers() if differs is not None and same(text, answer)] == []


def test_text_that_kubectl_drops_is_refused() -> None:
    rows = [text for text, _, differs in answers() if differs == "text that kubectl drops"]
    assert len(rows) > 10
    assert {read(text) for text in rows} == {REFUSED}


@pytest.mark.slow
@pytest.mark.skipif(
    not yaml.__with_libyaml__, reason="this PyYAML has no libyaml: the tests above used its own parser"
)
def test_parser_without_libyaml_reads_the_same() -> None:
    program = "import sys, pytest; sys.modules['yaml._yaml'] = None; sys.exit(pytest.main(sys.argv[1:]))"
    tests = ["-q", "-p", "no:cacheprovider", "-k", "kubectl_re", __file__]
    done = subprocess.run(
        [sys.executable, "-c", program, *tests], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout
    assert "2 passed" in done.stdout


@pytest.mark.parametrize(("opening", "closing"), [("[", "]"), ("{a: ", "}"), ("- ", ""), ('{"a": ', "}")])
def test_nesting_is_bounded(opening: str, closing: str) -> None:
    assert read(opening * (MAX_DEPTH + 1) + "1" + closing * (MAX_DEPTH + 1)) == REFUSED
    assert read(opening * MAX_DEPTH + "1" + closing * MAX_DEPTH) != REFUSED
    assert read(opening * 100_000 + "1" + closing * 100_000) == REFUSED


@pytest.mark.quick(0)
@pytest.mark.parametrize("start", ["a: 😀\r\nb: ", '{"a": "😀", "b": '], ids=["yaml", "json"])
def test_emoji_does_not_multiply_the_memory_of_a_refusal(start: str) -> None:
    data = start.encode() + b"[" * 2**22
    tracemalloc.start()
    (found,) = read_text(as_utf8(data))
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert "nest at most" in str(found)
    assert peak < 3 * len(data)


@pytest.mark.slow
def test_aliases_are_bounded() -> None:
    shared = f"a: &a [{'1, ' * 300}]\n"
    assert read(f"{shared}b: [{'*a, ' * 50}]\n") != REFUSED
    assert read(f"{shared}b: [{'*a, ' * 2000}]\n") == REFUSED
    laughs = "".join(f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 9)}]\n" for n in range(1, 10))
    assert read(f"a0: &a0 lol\n{laughs}") == REFUSED


def test_aliases_of_long_texts_are_bounded_for_the_file() -> None:
    long = "x" * 100_000
    for anchored, alias in ((long, "*a"), (long, "{*a : 1}"), (f"{{? {long} : 1}}", "{<<: *a}")):
        document = f"---\na: &a {anchored}\nb: [{f'{alias}, ' * 100}]\n"
        assert read(document) != REFUSED
        assert read(document * 2) == REFUSED


@pytest.mark.quick(0)
def test_nesting_through_aliases_is_bounded() -> None:
    assert (
        read("a0: &a0 1\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}]\n" for n in range(MAX_DEPTH))) == REFUSED
    )
