"""The reader of a folder names the entries that it passes over, if they may hold manifests."""

import os
from pathlib import Path

from fivespot.adapters.files.fleet import load, read_contents
from tests.adapters.files.manifest_files import machine, put


def test_entries_that_may_hold_manifests_are_named(tmp_path: Path) -> None:
    folder = tmp_path / "fleet"
    for name in ("a.yaml", "b.YAML", "c", ".old/floor/d.yaml", "../other/e.yaml"):
        put(folder / name, f"# a desk\n---\n{machine('a')}")
    put(folder / "f.yaml.txt", machine("f").encode("utf-16"))
    (folder / "link").symlink_to("../other")
    os.mkfifo(folder / "pipe.yaml")
    contents = read_contents([folder])
    assert (len(contents.documents), contents.problems) == (1, [])
    assert {Path(it.subject).name: it.text.partition("because ")[2] for it in contents.remarks} == {
        ".old": "it is a hidden folder",
        "link": "it is a link to a folder",
        "pipe.yaml": "it is a named pipe",
        **dict.fromkeys(("b.YAML", "c", "f.yaml.txt"), "its name ends in none of .yaml, .yml, .json"),
    }
    assert load(folder).remarks == tuple(contents.remarks)


def test_foreign_and_otherwise_read_entries_are_spared(tmp_path: Path) -> None:
    folder = tmp_path / "fleet"
    put(folder / "README.md", f"# Desks\n\n```yaml\n{machine('a')}```\n")
    put(folder / ".github/pod.yaml", "apiVersion: v1\nkind: Pod\n")
    for name in ("..2026/a.yaml", "b.txt", "../other/c.yaml"):
        put(folder / name, machine("a"))
    for name, to in {"..data": "..2026", "a.yaml": "..data/a.yaml", "loop": ".", "link": "../other"}.items():
        (folder / name).symlink_to(to)
    os.mkfifo(folder / "pipe")
    contents = read_contents([folder, folder / "link", folder / "b.txt"])
    assert (len(contents.documents), contents.remarks) == (3, [])


def test_empty_file_of_a_folder_is_named(tmp_path: Path) -> None:
    empty = put(tmp_path / "failed-export.yaml", "")
    (remark,) = load(tmp_path).remarks
    assert (remark.code, remark.text.endswith(str(empty))) == ("FilesSkipped", True)
