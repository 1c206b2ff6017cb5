"""Folders as they are in Git: other tools' files, and kustomizations."""

from pathlib import Path

import pytest

from tests.cli.running import run, written
from tests.support import builders

FOREIGN = {
    ".sops.yaml": b"creation_rules:\n- path_regex: secret\n",
    "tsconfig.json": b'{\n// a comment\n"a": [1,,]}',
    "mkdocs.yml": b"# about ScheduledMachine\na: 1\na: 2\n",
    "latin.yaml": b"name: Z\xfcrich\n",
    "patch.yaml": b"- {op: replace, path: /spec/schedule/kind, value: ManualSpotSchedule}\n",
    "chart/Chart.yaml": b"apiVersion: v2\nname: desks\n",
    "chart/values.yaml": b"schedule:\n  kind: TimeBasedSpotSchedule\n",
    "chart/templates/crd.yaml": b"{{ if .a }}\nspec:\n  names:\n    kind: ScheduledMachine\n{{ end }}\n",
}
KUSTOMIZATION = """resources: [fleet.yaml]
patches:
- target: {kind: TimeBasedSpotSchedule}
  patch: '[{"op": "add", "path": "/spec/timezone", "value": "Asia/Tokyo"}]'
"""


@pytest.fixture
def repo(tmp_path: Path) -> Path:
    (tmp_path / "chart/templates").mkdir(parents=True)
    for name, data in FOREIGN.items():
        (tmp_path / name).write_bytes(data)
    (tmp_path / "kustomization.yaml").write_text(KUSTOMIZATION)
    return written(tmp_path, builders.time_based(), builders.scheduled_machine()).parent


def test_foreign_files_are_skipped_unless_they_are_named(repo: Path) -> None:
    done = run("lint", repo)
    assert done.status == 0
    assert f"skipped {len(FOREIGN)} files that are no manifests" in done.err
    assert run("lint", repo / "fleet.yaml", repo / ".sops.yaml").status == 1


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("name", "data"),
    [
        ("a.yaml", b"kind: ScheduledMachine\nspec: [\n"),
        ("a.yaml", b"Kind: ManualSpotSchedule\n"),
        ("a.yaml", b"apiVersion: 5spot.finos.io/v1beta1\nkind: ScheduledMachine\n"),
        ("a.yaml", b"kind:ScheduledMachine\n"),
        ("a.yaml", b"apiVersion: spotschedules.5spot.finos.org/v1alpha1\n kind: Lock\n"),
        ("a.yaml", b"kind: ScheduledMachine # Z\xfcrich\n"),
        ("a.yaml", "kind: ScheduledMachine\n".encode("utf-16-le")),
        ("a.json", b'[{"kind": "ScheduledMachine", "metadata": {}}]'),
        ("chart/templates/a.yaml", b"kind: ScheduledMachine\nspec: {{ .Values }}\n"),
    ],
)
def test_broken_file_that_names_our_kind_is_an_error(repo: Path, name: str, data: bytes) -> None:
    (repo / name).write_bytes(data)
    done = run("simulate", repo)
    assert (done.status, done.out) == (1, "")
    assert f"{repo / name}:" in done.err


@pytest.mark.slow
def test_k_builds_the_folder_or_shows_why_not(
    repo: Path, control_plane_programs: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(control_plane_programs))
    for command in (["simulate"], ["migrate"], ["explain", "desk-042"]):
        done = run(*command, "-k", repo)
        assert (done.status, done.err, "Asia/Tokyo" in done.out) == (0, "", True)
    (repo / "fleet.yaml").unlink()
    done = run("lint", "-k", repo)
    assert (done.status, "fleet.yaml: no such file" in done.out) == (1, True)


def test_k_without_the_programs_says_what_to_install(repo: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(repo))
    assert "neither kustomize nor kubectl" in run("simulate", "-k", repo).err


def test_empty_file_among_the_paths_is_named(repo: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    (empty := tmp_path_factory.mktemp("other") / "empty.yaml").touch()
    assert str(empty) in run("lint", repo, empty).err
