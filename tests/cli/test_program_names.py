"""`init` and `lint` name the entries that may not be the name of the running program."""

import re
import shlex
from pathlib import Path

import pytest

from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.matching.match import Hit, Matcher
from fivespot.core.library.linting.program_names import program_name_notes
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node
from tests.cli.running import one_line, run
from tests.core.agent.corpus import rscript


def fires(process, *entries):
    return isinstance(Matcher(config_from(entry_patterns(entries))).match(process), Hit)


def test_name_in_any_case_gets_no_note():
    assert program_name_notes([["Blender", "GIMP", "Éditeur", "ij.ImageJ", "exact:Xvnc"], None]) == []


def test_name_of_a_product_gets_the_command_as_it_is(subtests):
    products = ["Visual Studio Code", "Blender 3.4", "Blender (LTS)", "python notebooks", "Half-Life 2"]
    for entry in (*products, "nocase:VS Code", "Tom's Editor", "Visual Basic .NET", "Stata/MP"):
        with subtests.test(entry):
            (note,) = program_name_notes([[entry], [f" {entry}"]])
            assert note.startswith(f"{entry!r} may never match: an entry with a space or slash is searched")
            assert shlex.split(one_line(note, "5spot-agent match"))[2:] == ["--program", entry]
            assert "nocase" not in note.replace(entry, "")
            assert "Keep what fires, with its prefix" in note


def test_command_path_and_file_are_no_product():
    spared = [
        "blender -b",
        "argv:npm start",
        "except:VS Code",
        "/opt/My App/run",
        "./run all",
        "bin/tool run",
    ]
    spared += ["Salt Mine.exe", r"C:\Program Files\Go", "Go Kart.x86_64", "python train.py", "java, excel"]
    assert program_name_notes([spared]) == []


def test_prefix_after_argv_is_moved_before_it(subtests):
    for entry, better in {
        "argv:nocase:solver": "nocase:argv:solver",
        "exact:argv:nocase: argv:solver": "exact:nocase:argv:solver",
        "argv:except:solver": "except:argv:solver",
        "argv:nocase:blender -b": "nocase:blender -b",
        "argv:exact:R": "exact:R",
    }.items():
        with subtests.test(entry):
            (note,) = program_name_notes([["java", entry]])
            assert note.endswith(f"Write {better!r} instead.")
    assert program_name_notes([["nocase:argv:solver", "argv:ray::IDLE", "argv:--mode exact:1"]]) == []


def test_entry_stays_text_in_the_advised_command():
    (note,) = program_name_notes([["Tom&Jerry 2\x1b"]])
    assert one_line(note, "5spot-agent match").endswith("--program 'Tom&Jerry 2\\u001b'")


def test_entry_advised_for_rscript_matches_its_job(subtests):
    for entry in ("Rscript", "exact:Rscript", "nocase:rscript", "/usr/bin/Rscript", "Rscript fit.R"):
        with subtests.test(entry):
            # An entry of another machine, and one that the agent leaves out, do not help.
            (note,) = program_name_notes([["R"], [entry, "r", "except:exact:r", " "], [entry]])
            (added,) = re.findall(r"add (\S+),", note)
            job = rscript("fit.R")
            assert (fires(job, entry), fires(job, entry, added)) == (False, True)
            assert program_name_notes([[entry, added]]) == []


def test_list_that_needs_no_entry_for_r_gets_no_note(subtests):
    for r in ("R", "nocase:r", "/usr/lib/R/", "/opt/R/4.4.1/lib/R/bin/exec/R"):
        with subtests.test(r):
            assert program_name_notes([["Rscript", r]]) == []
    assert program_name_notes([["java", "except:Rscript"], ["/opt/Rscripts/run"]]) == []


@pytest.mark.parametrize("flag", ["--column=node=name", "--cluster=night"])
def test_init_and_lint_note_a_fleets_entries_once(tmp_path: Path, flag: str) -> None:
    rows = [f"desk-{number},192.0.2.{number},python notebooks; Rscript; RStudio" for number in range(1, 6)]
    (tmp_path / "lab.csv").write_text("\n".join(["name,address,programs", *rows]))
    made = run("init", tmp_path / "lab.csv", flag, "--timezone=UTC")
    (tmp_path / "fleet.yaml").write_text(made.out)
    for ended in (made, run("lint", "--strict", tmp_path / "fleet.yaml")):
        assert one_line(ended.err, "'python notebooks' may never match")
        assert one_line(ended.err, "Rscript", "exact:R")
        assert (ended.status, "nocase" in ended.out, "exact" in ended.out) == (0, False, False)


def test_init_and_lint_note_doubtful_commands(tmp_path: Path) -> None:
    (tmp_path / "lab.csv").write_text("node,programs\ndesk-1,python notebooks; argv:nocase:solver\n")
    made = run("init", tmp_path / "lab.csv", "--timezone=UTC")
    (tmp_path / "fleet.yaml").write_text(made.out)
    for ended in (made, run("lint", "--strict", tmp_path / "fleet.yaml")):
        assert one_line(ended.err, "'python notebooks' may never match")
        assert one_line(ended.err, "Write 'nocase:argv:solver'")
        assert (ended.status, "never match" in ended.out) == (0, False)
    assert "5spot-agent match" in one_line(made.err, "put commas in it")


@on_floors
def test_init_puts_the_note_under_attention(floors: Floors) -> None:
    add_node(floors, "lab-1")
    sheet = floors.kubeconfig.with_name("lab.csv")
    sheet.write_text("node\nlab-1\n")
    for source in ("--nodes=lab-1", sheet):
        ended = run("init", source, "--program=python notebooks", "--kubeconfig", floors.kubeconfig)
        assert "What needs attention:\nNote: 'python notebooks' may never match" in ended.err
