"""Which files are read, in which order, and which problems are reported."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from fivespot.adapters.files.paths import MAX_BYTES
from fivespot.core.library.fleet import Problem
from tests.adapters.files.manifest_files import machine, put
from tests.support.documents import read_documents


def names(*paths: Path | str) -> list[str]:
    documents, problems = read_documents(paths)
    assert problems == []
    return [document.body["metadata"]["name"] for document in documents]


def problem(path: Path | str) -> Problem:
    documents, (found,) = read_documents([path])
    assert documents == []
    return found


def test_folder_is_read_with_its_subfolders_by_name(tmp_path: Path) -> None:
    for name in ("b.yaml", "a.yml", "c/d.json", "c/a.yaml", "B.yaml", "é.yaml"):
        put(tmp_path / name, machine(name))
    assert names(tmp_path) == ["B.yaml", "a.yml", "b.yaml", "é.yaml", "c/a.yaml", "c/d.json"]


def test_files_that_kubectl_skips_in_folders_are_skipped(tmp_path: Path) -> None:
    put(tmp_path / "a.yaml", machine("a"))
    for name in ("README.md", "x.YAML", ".git/x.yaml", "..data/x.yaml"):
        put(tmp_path / name, "this: [is no manifest")
    put(tmp_path.with_name("elsewhere") / "b.yaml", "neither: [is this")
    (tmp_path / "link").symlink_to(tmp_path.with_name("elsewhere"))
    assert names(tmp_path) == ["a"]


def test_named_file_is_read_whatever_its_ending(tmp_path: Path) -> None:
    assert names(
        put(tmp_path / "a.txt", machine("a")), put(tmp_path / "kustomization.yaml", machine("b"))
    ) == ["a", "b"]


def test_file_that_is_named_twice_is_read_once(tmp_path: Path) -> None:
    for name in ("a.yaml", "b.yaml"):
        put(tmp_path / name, machine(name))
    (tmp_path / "link.yaml").symlink_to("a.yaml")
    assert names(tmp_path / "b.yaml", tmp_path, str(tmp_path / "a.yaml")) == ["b.yaml", "a.yaml"]


def test_mounted_config_map_is_read(tmp_path: Path) -> None:
    put(tmp_path / "..2026_03_02/a.yaml", machine("a"))
    (tmp_path / "..data").symlink_to("..2026_03_02")
    (tmp_path / "a.yaml").symlink_to("..data/a.yaml")
    assert names(tmp_path) == ["a"]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_byte_order_mark_is_understood(tmp_path: Path, encoding: str) -> None:
    assert names(put(tmp_path / "a.yaml", machine("é").encode(encoding))) == ["é"]


@pytest.mark.parametrize("text", ["", "\n", "# only a comment\n", "---\n---\n", "null\n", " \n", "\ufeff"])
def test_file_without_objects_gives_none(tmp_path: Path, text: str) -> None:
    assert read_documents([put(tmp_path / "a.yaml", text)]) == ([], [])


@pytest.mark.parametrize(
    ("data", "line", "remedy"),
    [
        (b"a: 1\nb: \xff\n", 2, "it is not utf-8 text; save it as UTF-8"),
        (b"\xff\xfea", 1, "it is not utf-16 text; save it as UTF-8"),
        (b"\x7fELF\n\n\0\0", 1, "remove this invisible character"),
    ],
)
def test_file_that_is_not_text_is_refused(tmp_path: Path, data: bytes, line: int, remedy: str) -> None:
    found = problem(put(tmp_path / "a.yaml", data))
    assert found.line == line
    assert found.remedy.startswith(remedy)


def test_missing_files_and_empty_folders_are_reported(tmp_path: Path) -> None:
    assert (
        str(problem(tmp_path / "no")) == f"{tmp_path / 'no'}: there is no such file or folder; check the path"
    )
    assert "holds no manifests" in str(problem(tmp_path))
    (tmp_path / "dangling.yaml").symlink_to("nowhere")
    assert "no such file" in str(problem(tmp_path))


READ_AS_NOBODY = """
import json, os, sys
from fivespot.adapters.files.fleet import read_contents
os.chdir(sys.argv[1])
if os.geteuid() == 0:  # root may read everything
    os.setgroups([]); os.setgid(65534); os.setuid(65534)
contents = read_contents(["."])
documents, problems = contents.documents, contents.problems
print(json.dumps([[it.body["metadata"]["name"] for it in documents], [str(it) for it in problems]]))
"""


@pytest.mark.quick(0)
def test_files_without_permission_are_reported(tmp_path: Path) -> None:
    put(tmp_path / "in/a.yaml", machine("a"))
    put(tmp_path / "in/c.yaml", machine("c")).chmod(0)
    closed = put(tmp_path / "in/closed/b.yaml", machine("b")).parent
    closed.chmod(0)
    run = subprocess.run(
        [sys.executable, "-c", READ_AS_NOBODY, str(tmp_path / "in")],
        capture_output=True,
        text=True,
        check=False,
    )
    closed.chmod(0o700)
    found, said = json.loads(run.stdout)
    assert found == ["a"]
    assert said == [f"./{name}: it may not be read; check its permissions" for name in ("c.yaml", "closed")]


@pytest.mark.slow
def test_file_beyond_the_limit_is_refused(tmp_path: Path) -> None:
    with (tmp_path / "huge.yaml").open("wb") as file:
        file.write(machine("a").encode())
        file.truncate(MAX_BYTES + 1)
    assert "more than 256 MiB" in str(problem(tmp_path))


def test_process_substitution_is_read() -> None:
    read, write = os.pipe()
    os.write(write, machine("piped").encode())
    os.close(write)
    try:
        assert names(f"/dev/fd/{read}") == ["piped"]
    finally:
        os.close(read)


def test_name_that_is_not_unicode_can_be_printed(tmp_path: Path) -> None:
    name = os.fsdecode(os.fsencode(tmp_path) + b"/\xff.yaml")
    try:
        put(Path(name), "ScheduledMachine")
    except OSError:
        pytest.skip("this file system takes no such names")
    assert problem(tmp_path).file.encode().endswith(b"/\\xff.yaml")


def test_objects_with_items_are_lists(tmp_path: Path) -> None:
    text = (
        "{apiVersion: v1, kind: List, items: []}\n---\n"
        "{apiVersion: v1, kind: List, items: null, metadata: {name: a}}\n"
    )
    text += (
        "---\n{kind: Bundle, items: [{kind: Pod, metadata: {name: b}}, {kind: Pod, metadata: {name: c}}]}\n"
    )
    assert names(put(tmp_path / "a.yaml", text)) == ["a", "b", "c"]
