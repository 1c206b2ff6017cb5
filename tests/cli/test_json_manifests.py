"""The commands that print manifests have the same objects in YAML and in JSON."""

import json
from pathlib import Path

import yaml

from tests.cli.calendar_runs import FREEZE
from tests.cli.running import EXAMPLES, run


def test_json_has_the_objects_of_yaml(tmp_path: Path) -> None:
    (tmp_path / "a.ics").write_text(FREEZE)
    for command in (
        ("migrate", EXAMPLES / "lab.yaml"),
        ("manifests", "--image", "a", "--node-agent", "pod"),
        ("calendar", "--ics", tmp_path / "a.ics", "--years", "2026", "--name", "a"),
    ):
        found = json.loads(run(*command, "-o", "json").out)
        assert found.get("items", [found]) == list(yaml.safe_load_all(run(*command).out))
