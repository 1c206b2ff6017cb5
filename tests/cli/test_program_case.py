"""`init` and `lint` name the programs whose file may have another case."""

from pathlib import Path

import pytest

from fivespot.core.library.linting.program_case import program_case_notes
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node
from tests.cli.running import one_line, run

NOTE = "the names of programs are case-sensitive"


def test_only_plain_words_in_mixed_case_get_the_note() -> None:
    spared = ["R", "MATLAB", "java", "exact:Xvnc", "except:Gradle", "argv:Foo", "Excel.EXE", r"C:\Games\Go"]
    spared += ["/opt/Blender", "Blender -b", "Java*"]
    assert program_case_notes([spared, None]) == []
    (note,) = program_case_notes([[*spared, "Blender"], [" Blender ", "RStudio", "Éditeur"]])
    assert note.startswith(f"Blender, RStudio, Éditeur: {NOTE}")


def test_word_stays_text_in_the_advised_command() -> None:
    (note,) = program_case_notes([["Tom&Jerry\x1b"]])
    assert note.endswith("--program 'exact:nocase:Tom&Jerry\\u001b'`")


@pytest.mark.parametrize("flag", ["--column=node=name", "--cluster=night"])
def test_init_and_lint_note_a_fleets_words_once(tmp_path: Path, flag: str) -> None:
    rows = [f"desk-{number},192.0.2.{number},Blender; R; RStudio" for number in range(1, 6)]
    (tmp_path / "lab.csv").write_text("\n".join(["name,address,programs", *rows]))
    made = run("init", tmp_path / "lab.csv", flag, "--timezone=UTC")
    (tmp_path / "fleet.yaml").write_text(made.out)
    for ended in (made, run("lint", "--strict", tmp_path / "fleet.yaml")):
        assert one_line(ended.err, f"Blender, RStudio: {NOTE}", "match --program exact:nocase:Blender")
        assert (ended.status, "nocase" in ended.out) == (0, False)


@on_floors
def test_init_notes_the_program_of_named_nodes(floors: Floors) -> None:
    add_node(floors, "lab-1")
    ended = run("init", "--nodes=lab-1", "--program=Blender", "--kubeconfig", floors.kubeconfig)
    assert one_line(ended.err, f"Blender: {NOTE}")
