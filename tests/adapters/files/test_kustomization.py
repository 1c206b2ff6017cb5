"""A folder is never read as if its kustomization changed nothing."""

import json
from pathlib import Path

import pytest
import yaml

from fivespot import load
from fivespot.core import FivespotError, lint
from tests.cli.running import run, written
from tests.support.builders import changed
from tests.support.desks import nights, plain_desk

NIGHTS = changed(nights(), {"metadata.namespace": "default"})
DESK = changed(plain_desk("desk"), {"metadata.namespace": "default"})
MAP = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "map"}, "data": {"zone": "Asia/Tokyo"}}
TO_TOKYO = json.dumps([{"op": "add", "path": "/spec/timezone", "value": "Asia/Tokyo"}])
IN_TOKYO = NIGHTS | {"spec": {"timezone": "Asia/Tokyo"}}
NAMES_US = json.dumps([{"op": "add", "path": "/data/kind", "value": "kind: ScheduledMachine"}])


def zone_to(selector: dict, **more: object) -> dict:
    """Return a replacement that copies the ConfigMap's zone into the selected objects."""
    target = {"select": selector, "fieldPaths": ["spec.timezone"], **more}
    return {"source": {"kind": "ConfigMap", "fieldPath": "data.zone"}, "targets": [target]}


FROM_NIGHTS = {
    "source": {"kind": "TimeBasedSpotSchedule", "fieldPath": "spec.timezone"},
    "targets": [{"select": {"kind": "ConfigMap"}, "fieldPaths": ["data.zone"]}],
}
FILES = {
    "tokyo.yaml": yaml.safe_dump(IN_TOKYO),
    "operations.json": TO_TOKYO,
    "map.yaml": yaml.safe_dump(MAP),
    "by-name.yaml": yaml.safe_dump(zone_to({"name": "nights"})),
    "list.yaml": yaml.safe_dump([zone_to({"group": "spotschedules.5spot.finos.org"}), FROM_NIGHTS]),
    "capitals.yaml": yaml.safe_dump(zone_to({"NAME": "nights"})).replace("targets", "Targets"),
    "repeated-key.yaml": "targets: []\n" + yaml.safe_dump(zone_to({"name": "nights"})),
    "source.yaml": yaml.safe_dump(FROM_NIGHTS),
}
CHANGING = (
    {"patches": [{"target": {"kind": "TimeBasedSpotSchedule"}, "patch": TO_TOKYO}]},
    {"patches": [{"target": {"kind": "TimeBasedSpotSchedule"}, "path": "operations.json"}]},
    {"patches": [{"target": {"kind": "TimeBased.*"}, "patch": TO_TOKYO}]},
    {"patches": [{"target": {"name": "nights"}, "patch": TO_TOKYO}]},
    {"patches": [{"path": "tokyo.yaml"}]},
    {"patches": [{"patch": json.dumps(IN_TOKYO)}]},
    {"patchesStrategicMerge": ["tokyo.yaml"]},
    {"patchesStrategicMerge": [yaml.safe_dump(IN_TOKYO)]},
    {"replacements": [zone_to({"kind": "TimeBasedSpotSchedule"})]},
    {"replacements": [zone_to({}, reject=[{"name": "map"}, {"name": "desk"}])]},
    {"replacements": [{"path": "by-name.yaml"}]},
    {"replacements": [{"path": "list.yaml"}]},
    {"replacements": [{"Path": "capitals.yaml"}]},
    {"replacements": [{"path": "repeated-key.yaml"}]},
    {"Patches": [{"Target": {"Name": "nights"}, "Patch": TO_TOKYO}]},
    {"nameprefix": "lab-"},
    {"namespace": "lab"},
    {"namePrefix": "lab-"},
    {"labels": [{"pairs": {"site": "lab"}}]},
)
HARMLESS = (
    {},
    {"namespace": "default"},
    {"images": [{"name": "a", "newTag": "b"}]},
    {"patches": [{"target": {"kind": "ConfigMap"}, "patch": NAMES_US}]},
    {"patches": [{"path": "map.yaml"}]},
    {"replacements": [FROM_NIGHTS]},
    {"replacements": [{"path": "source.yaml"}]},
)


def overlay(root: Path, edits: dict) -> Path:
    """Write a base, and an overlay with these edits. Return the folder of both."""
    for name in ("base", "overlay"):
        (root / name).mkdir(parents=True)
    written(root / "base", NIGHTS, DESK, MAP)
    (root / "base/kustomization.yaml").write_text("resources: [fleet.yaml]")
    (root / "overlay/kustomization.yaml").write_text(yaml.safe_dump({"resources": ["../base"], **edits}))
    for name, text in FILES.items():
        if name in str(edits):
            (root / "overlay" / name).write_text(text)
    return root


def test_kustomization_that_changes_our_objects_is_refused(tmp_path, subtests):
    for index, edits in enumerate(CHANGING):
        folder = overlay(tmp_path / str(index), edits)
        with subtests.test(str(edits)):
            with pytest.raises(
                FivespotError, match=f"(?i)overlay/kustomization.yaml: {next(iter(edits))}: .* -k"
            ):
                load(folder)
            assert [each.code for each in lint(load(folder, strict=False))] == ["KustomizationNotApplied"]


def test_kustomization_that_leaves_our_objects_gets_no_remark(tmp_path, subtests):
    for index, edits in enumerate(HARMLESS):
        with subtests.test(str(edits)):
            assert lint(load(overlay(tmp_path / str(index), edits))) == ()


def test_edit_of_all_spares_objects_that_are_not_listed(tmp_path):
    written(tmp_path, NIGHTS, DESK)
    written(tmp_path, MAP, name="map.yaml")
    (tmp_path / "kustomization.yaml").write_text("{resources: [map.yaml], namePrefix: a-}")
    assert lint(load(tmp_path)) == ()


def test_overlay_without_its_base_is_refused(tmp_path):
    folder = overlay(tmp_path, {"resources": ["../base", "fleet.yaml"]}) / "overlay"
    written(folder, plain_desk("other"))
    with pytest.raises(FivespotError, match="lists files that were not read"):
        load(folder)
    written(tmp_path / "base", MAP)
    assert load(folder).remarks == ()


def test_component_counts_by_its_edits(tmp_path, subtests):
    for index, (edits, codes) in enumerate((({"namePrefix": "a-"}, ["KustomizationNotApplied"]), ({}, []))):
        folder = overlay(tmp_path / str(index), {"components": ["part"]})
        (folder / "overlay/part").mkdir()
        written(folder / "overlay/part", {"kind": "Component", **edits}, name="kustomization.yaml")
        with subtests.test(str(edits)):
            assert [each.code for each in lint(load(folder, strict=False))] == codes


def test_other_doubts_about_a_kustomization_are_named(tmp_path, subtests):
    written(tmp_path, NIGHTS, DESK)
    written(tmp_path, plain_desk("retired"), name="retired.yaml")
    for text, code in (
        ("resources: [fleet.yaml, retired.yaml, 'https://example.org/a.yaml']", "ResourcesNotRead"),
        ("resources: [fleet.yaml]", "FilesNotListed"),
        ("resources: [", "KustomizationNotApplied"),
    ):
        with subtests.test(text):
            (tmp_path / "kustomization.yaml").write_text(text)
            assert [each.code for each in lint(load(tmp_path, strict=False))] == [code]


def test_commands_refuse_and_lint_and_migrate_warn(tmp_path):
    folder = overlay(tmp_path, CHANGING[0])
    for *command, status in (("simulate", 1), ("explain", "desk", 1), ("diff", folder / "base", 2)):
        done = run(*command, folder)
        assert (done.status, done.out, "use -k" in done.err) == (status, "", True)
    for *command, status in (("lint", 0), ("lint", "--strict", 1), ("migrate", 0)):
        done = run(*command, folder)
        assert (done.status, done.codes()) == (status, ["KustomizationNotApplied"])


@pytest.mark.slow
def test_kustomize_changes_exactly_the_refused_folders(
    tmp_path, control_plane_programs, monkeypatch, subtests
):
    monkeypatch.setenv("PATH", str(control_plane_programs))
    for index, edits in enumerate((*CHANGING, *HARMLESS)):
        with subtests.test(str(edits)):
            built = load(overlay(tmp_path / str(index), edits) / "overlay", kustomize=True, strict=False)
            assert (built.providers[0].body == NIGHTS) == (edits in HARMLESS)
