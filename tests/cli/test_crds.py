"""The formats of `5spot crds`."""

import json
from pathlib import Path

from fivespot.core.api.kinds import KINDS, crd
from tests.cli.running import run


def test_output_json_prints_a_list() -> None:
    assert json.loads(run("crds", "-o", "json").out)["items"] == [crd(kind) for kind in KINDS]


def test_schemas_refuse_typos_but_not_embedded_fields(tmp_path: Path) -> None:
    assert run("crds", "--schemas", tmp_path).out == ""
    assert len(list(tmp_path.iterdir())) == len(KINDS)
    text = (tmp_path / "scheduledmachine_v1beta1.json").read_text()
    assert "x-kubernetes" not in text
    spec = json.loads(text)["properties"]["spec"]
    assert spec["additionalProperties"] is False
    assert spec["properties"]["nodeTaints"]["items"]["additionalProperties"] is False
    assert spec["properties"]["enabled"]["type"] == ["boolean", "null"]
    embedded = spec["properties"]["bootstrapSpec"]["properties"]
    assert "additionalProperties" not in embedded["spec"]
    assert "namespace" not in embedded["metadata"]["properties"]
