"""For every field of every kind: a value that is written as the refusal says is accepted."""

import re
from typing import Any

import pytest

from fivespot.core.api.kinds import KINDS
from fivespot.core.api.manifest import ManifestMetadata
from fivespot.core.api.schema import Schema, Type, schema_of, walk
from fivespot.core.api.validate import problems_of

FIELDS = [
    *(field for kind in KINDS for field in walk(kind.schema.properties["spec"], kind.name)),
    *walk(schema_of(ManifestMetadata), "metadata"),
]
_EXAMPLE = re.compile(r'(?:such as|ranges as|write one of|HH:MM,|; write) "?([^\s,"]*[^\s,":])')


def followed(schema: Schema, value: Any, remedy: str) -> Any:
    """Return what a reader writes who knows only the remedy."""
    if schema.type is Type.BOOLEAN:
        return "true or false" in remedy or value
    if schema.type is Type.INTEGER:
        return int([*re.findall("[0-9]+", remedy), "300"][0])
    if "http or https" in remedy:
        return "https://prometheus.invalid"
    if example := _EXAMPLE.search(remedy):
        return example[1]
    return str(value) if remedy == "write a text: quote it" else "abc"


def test_followed_remedy_is_accepted(subtests: pytest.Subtests) -> None:
    for path, schema in FIELDS:
        scalar = schema.item if schema.type is Type.ARRAY else schema
        if scalar is None or scalar.type not in (Type.STRING, Type.INTEGER, Type.BOOLEAN):
            continue
        with subtests.test(path):
            for value in (300, -1.5, True, "300", "", "-A b", {"a": 1}):
                for problem in problems_of(schema, value):
                    better = followed(scalar, value, problem.remedy)
                    better = [better] if "write a list" in problem.remedy else better
                    assert problems_of(schema, better) == (), problem
                    assert "None" not in problem.remedy
