"""The CustomResourceDefinitions, and the files that are made from the models."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from fivespot.cli.commands import crds, docs
from fivespot.core import names
from fivespot.core.api.kinds import KINDS, Kind, crd
from fivespot.core.api.reference import api_reference
from fivespot.core.api.schema import Type, walk

ROOT = Path(__file__).parents[3]
each_kind = pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.name)


def openapi_of(kind: Kind) -> dict[str, Any]:
    found: dict[str, Any] = crd(kind)["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    return found


def nodes(schema: Any) -> Iterator[dict[str, Any]]:
    """Return every schema inside a schema."""
    yield schema
    for below in (
        *schema.get("properties", {}).values(),
        schema.get("items"),
        schema.get("additionalProperties"),
    ):
        if isinstance(below, dict):
            yield from nodes(below)


@each_kind
def test_committed_crd_matches_the_models(kind: Kind) -> None:
    file = ROOT / "deploy" / "crds" / crds.file_name(kind)
    assert file.read_text() == crds.text_of(kind), "run `make generate`"


def test_no_other_crd_is_committed() -> None:
    found = {path.name for path in (ROOT / "deploy" / "crds").iterdir()}
    assert found == {crds.file_name(kind) for kind in KINDS}


def test_committed_reference_matches_the_models() -> None:
    assert (ROOT / "docs" / "api.md").read_text() == docs.HEADER + api_reference(), "run `make generate`"


@each_kind
def test_status_is_a_subresource_and_the_kind_is_namespaced(kind: Kind) -> None:
    definition = crd(kind)["spec"]
    assert definition["scope"] == "Namespaced"
    assert definition["versions"][0]["subresources"] == {"status": {}}


@each_kind
def test_every_node_has_a_type_and_every_field_a_description(kind: Kind) -> None:
    for node in nodes(openapi_of(kind)):
        assert "type" in node
        for name, child in node.get("properties", {}).items():
            assert "description" in child or name in {"apiVersion", "kind", "metadata", "name"}, name


@each_kind
def test_every_value_that_a_rule_reads_is_bounded(kind: Kind) -> None:
    """Otherwise, the API server refuses the CRD because the rule could be too expensive."""
    for node in nodes(openapi_of(kind)["properties"]["spec"]):
        if "x-kubernetes-validations" in node:
            limit = {"string": "maxLength", "array": "maxItems"}.get(node["type"])
            assert limit is None or limit in node


@each_kind
def test_every_pattern_means_the_same_in_python_and_re2(kind: Kind) -> None:
    """Patterns have no classes with another meaning in Unicode, no lookaround, and `$` only at the end."""
    for node in nodes(openapi_of(kind)):
        pattern = node.get("pattern", "")
        assert re.compile(pattern)
        assert not re.search(r"\\[dDwWsSbBAzZ]|\(\?", pattern)
        assert pattern.count("$") == pattern.endswith("$")


@each_kind
def test_every_rule_has_a_message_of_one_line(kind: Kind) -> None:
    for node in nodes(openapi_of(kind)):
        for rule in node.get("x-kubernetes-validations", []):
            assert rule["rule"]
            assert 0 < len(rule["message"]) <= 2048
            assert "\n" not in rule["message"]


@pytest.mark.quick(0)
@each_kind
def test_server_defaults_match_the_models(kind: Kind) -> None:
    for path, node in walk(kind.schema):
        default = openapi_at(kind, path).get("default")
        assert default == node.default


def openapi_at(kind: Kind, path: str) -> dict[str, Any]:
    found = openapi_of(kind)
    for step in re.findall(r"[^.\[\]]+|\[\]", path):
        below = (
            found["properties"][step] if step != "[]" else found.get("items") or found["additionalProperties"]
        )
        found = below
    return found


@pytest.mark.quick(0)
@each_kind
def test_every_field_is_in_the_reference(kind: Kind) -> None:
    rows = reference_rows(kind.name)
    for path, node in walk(kind.schema.properties["spec"], "spec"):
        scalar_item = path.endswith("[]") and node.type not in {Type.OBJECT, Type.MAP, Type.ARRAY}
        assert path == "spec" or scalar_item or path in rows, path
        assert path not in rows or " ".join(node.description.split()) in rows[path], path


def reference_rows(kind: str) -> dict[str, str]:
    """Return the rows of a kind by path, with those that a reader finds by "Fields as in"."""
    section = api_reference().split(f"\n## {kind}\n")[1].split("\n## ")[0]
    rows = dict(re.findall(r"^\| `(spec\S*)` (.*)", section, re.MULTILINE))
    for path, row in list(rows.items()):
        if same := re.search(r"Fields as in `(\S+)`(?: of \[(\w+))?", row):
            there = reference_rows(same[2]) if same[2] else rows
            inside = (f"{same[1]}.", f"{same[1]}[]")
            rows |= {path + at.removeprefix(same[1]): it for at, it in there.items() if at.startswith(inside)}
    return rows


def test_reference_has_default_and_rule_of_a_field() -> None:
    page = api_reference()
    assert "| `spec.priority` | integer | `50` | 0 to 255 |" in page
    assert "| `spec.schedule.name` | string | *required* |" in page
    assert "| `spec.gracefulShutdownTimeout` | duration | `5m` |" in page
    assert "cannot change while a Machine exists" in page
    assert f"`{names.RECLAIM_REQUESTED}`" in page


def test_every_row_of_the_reference_has_all_cells() -> None:
    width = 0
    for line in api_reference().splitlines():
        cells = len(re.findall(r"(?<!\\)\|", line)) if line.startswith("|") else 0
        assert not width or not cells or cells == width, line
        width = cells


def test_reference_states_rules_and_gives_no_orders() -> None:
    rules = [cells[3] for line in api_reference().splitlines() if len(cells := line.split(" | ")) == 5]
    assert not [rule for rule in rules if re.search(r"\b(write|remove|leave|delete)\b", rule)], "set `states`"
