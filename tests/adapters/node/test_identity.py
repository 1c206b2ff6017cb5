"""An entry matches a real process however that was started, and spares the processes beside it."""

import os
import shutil
from contextlib import AbstractContextManager
from pathlib import Path

import pytest

from fivespot.adapters.node.procfs import Procfs
from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.matching.lasting import EarlierHit
from fivespot.core.agent.matching.match import Hit, Matcher
from tests.adapters.node.started import fake_process, program, running, script, settled


@pytest.fixture
def opt(tmp_path: Path) -> Path:
    """`my cad` is a link to an installation, and `bin` has links to its programs."""
    for folder in ("v4/bin", "v4-old/bin"):
        (tmp_path / folder).mkdir(parents=True)
        program(tmp_path / folder, "modeler")
        script(tmp_path / folder, "render.sh")
    (tmp_path / "my cad").symlink_to("v4")
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/m").symlink_to("../v4/bin/modeler")
    (tmp_path / "bin/r").symlink_to("../v4/bin/render.sh")
    return tmp_path


def listing(*entries: str) -> Matcher:
    return Matcher(config_from(entry_patterns(entries)))


def fires(pid: int, *entries: str, root: Path | str = "/proc", **options: object) -> bool:
    return isinstance(settled(Procfs(str(root)), pid, listing(*entries), **options), Hit)


def start(opt: Path, command: str) -> AbstractContextManager[int]:
    path = f"{opt}/my cad/bin:{opt}/bin:{os.defpath}"
    words = [word.format(opt=opt) for word in command.split()]
    return running(words, cwd=opt / "my cad/bin", env={"PATH": path})


@pytest.mark.parametrize(
    ("file", "commands"),
    [
        ("modeler", ["modeler", "./modeler", "m", "../../bin/m", "{opt}/v4/bin/modeler"]),
        ("render.sh", ["render.sh", "./render.sh", "sh render.sh", "sh -e ../bin//render.sh", "r"]),
    ],
)
def test_each_entry_matches_each_start(opt: Path, file: str, commands: list[str]) -> None:
    entries = [file, f"bin/{file}"]
    for folder in (opt / "my cad", opt / "v4"):
        entries += [f"{folder}", f"{folder}/", f"{folder}/bin/", f"exact:{folder}/bin/{file} 60"]
    for command in commands:
        with start(opt, f"{command} 60") as pid:
            assert [entry for entry in entries if not fires(pid, entry)] == [], command


def test_link_in_a_listed_folder_is_a_program_in_it(opt: Path) -> None:
    (opt / "v4/bin/solver").symlink_to(opt / "v4-old/bin/modeler")
    (opt / "other").symlink_to("v4")
    entries = (f"{opt}/my cad/", f"{opt}/v4/", f"{opt}/v4/bin")
    for command in ("solver", "./solver", "{opt}/v4/bin/solver", "{opt}/other/bin/solver"):
        with start(opt, f"{command} 60") as pid:
            assert [entry for entry in entries if not fires(pid, entry)] == [], command


def test_command_matches_any_path_of_its_script(opt: Path) -> None:
    with start(opt, "sh ./render.sh 60") as pid:
        assert fires(pid, "sh render.sh 60")
        assert fires(pid, f"sh {opt}/v4/bin/render.sh")
        assert not fires(pid, "sh render.sh 7")


@pytest.mark.parametrize("name", ["vm", "awk"])
def test_script_of_an_unknown_interpreter_has_a_folder(opt: Path, name: str) -> None:
    shutil.copy("/bin/sh", opt / name)
    (opt / "v4/bin/render.sh").write_text(f"#!{opt}/{name} -e\nread line\n")
    with start(opt, "./render.sh") as pid:
        assert fires(pid, f"{opt}/my cad/")


def test_neighbours_of_a_listed_folder_are_spared(opt: Path) -> None:
    (opt / "v4/bin/sh").symlink_to("/bin/sh")
    others = (
        "../../v4-old/bin/modeler 60",
        "sh ../../v4-old/bin/render.sh",
        "grep x - ./render.sh",
        "sh",
        "sleep 60",
    )
    for command in others:
        with start(opt, command) as pid:
            assert not fires(pid, f"{opt}/my cad/", f"{opt}/v4/bin/"), command


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("python3 backup.py", False),
        ("python3 -m modeler", False),
        ("java modeler", False),
        ("python3 -m train", True),
        ("python3 .", True),
        ("node server", True),
    ],
)
def test_working_directory_counts_only_with_the_file(opt: Path, command: str, expected: bool) -> None:
    for file in ("train.py", "__main__.py", "server.js"):
        (opt / "v4/bin" / file).touch()
    argv = command.encode().split()
    fake_process(opt / "proc", 5, comm=argv[0], argv=argv, exe=f"/usr/bin/{argv[0].decode()}")
    (opt / "proc/5/cwd").symlink_to(opt / "v4/bin")
    assert fires(5, f"{opt}/v4/bin/", root=opt / "proc") is expected
    assert fires(5, "v4", root=opt / "proc") is expected


@pytest.mark.parametrize(
    ("command", "file", "expected"),
    [
        ("node server", "server.js", True),
        ("node {opt}/v4/bin/server", "server.js", True),
        ("node {opt}/my_cad/bin/server", "server.js", True),
        ("node {opt}/v4-old/bin/server", "server.js", False),
        ("python3 {opt}/v4/bin/train", "train.py", False),
    ],
)
def test_node_completes_the_ending_of_any_path(opt: Path, command: str, file: str, expected: bool) -> None:
    (opt / "my_cad").symlink_to("v4")
    (opt / "v4/bin" / file).touch()
    argv = [word.format(opt=opt).encode() for word in command.split()]
    fake_process(opt / "proc", 5, comm=argv[0], argv=argv, exe=f"/usr/bin/{argv[0].decode()}")
    (opt / "proc/5/cwd").symlink_to(opt / "v4/bin")
    entries = (file, f"{opt}/v4/bin/{file}")
    assert [fires(5, entry, root=opt / "proc") for entry in entries] == [expected, expected]


def test_completed_path_is_sought_in_the_root_of_the_process(opt: Path) -> None:
    (opt / "current").symlink_to("/v4")
    (opt / "v4/server.js").touch()
    fake_process(opt / "proc", 5, comm=b"node", argv=[b"node", b"/current/server"], exe="/usr/bin/node")
    (opt / "proc/5/root").symlink_to(opt)
    (opt / "proc/5/ns").mkdir()
    (opt / "proc/5/ns/mnt").symlink_to("mnt:[1]")
    assert fires(5, "/v4/server.js", root=opt / "proc")


def test_exception_follows_links_like_the_entry(opt: Path) -> None:
    for command, expected in {"modeler 60": False, "./render.sh": True}.items():
        with start(opt, command) as pid:
            assert fires(pid, f"{opt}/my cad/", f"except:{opt}/my cad/bin/modeler") is expected


def test_match_outlasts_a_moved_link(opt: Path) -> None:
    entry = f"{opt}/my cad/"
    with start(opt, "modeler 60") as pid:
        assert fires(pid, entry)
        facts, hit = Procfs().examine(pid, listing(entry))
        (opt / "my cad").unlink()
        assert fires(pid, entry, earlier=EarlierHit(hit, facts.started, facts.exe, facts.comm))


def test_folder_without_a_slash_spares_its_sibling(opt: Path) -> None:
    with start(opt, "sh ../../v4-old/bin/render.sh") as pid:
        assert (fires(pid, f"{opt}/v4"), fires(pid, f"{opt}/v4-old")) == (False, True)


def test_script_counts_by_a_link_on_its_way(opt: Path) -> None:
    (opt / "v4-old/bin/r").symlink_to(opt / "bin/r")
    with start(opt, "{opt}/v4-old/bin/r") as pid:
        assert fires(pid, f"{opt}/bin/")
