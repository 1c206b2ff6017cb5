"""`init` and `lint` name the entries that may not be the name of the running program."""

import json
import re
import shlex
from pathlib import Path

import pytest

from fivespot import load
from fivespot.core import lint
from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.matching.match import Hit, Matcher
from fivespot.core.library.linting.program_names import doubtful_entries, program_remarks
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node
from tests.cli.running import one_line, run, written
from tests.core.agent.corpus import rscript
from tests.support.desks import nights, plain_desk


def fires(process, *entries):
    return isinstance(Matcher(config_from(entry_patterns(entries))).match(process), Hit)


def test_name_in_any_case_gets_no_note():
    assert doubtful_entries([["Blender", "GIMP", "Éditeur", "ij.ImageJ", "exact:Xvnc"], None]) == []


def test_name_of_a_product_gets_the_command_as_it_is(subtests):
    products = ["Visual Studio Code", "Blender 3.4", "blender 3.4", "Blender (LTS)", "Half-Life 2"]
    products += ["nocase:VS Code", "Tom's Editor", "Visual Basic .NET"]
    doubtful = ["python notebooks", "google chrome", "Stata/MP"]
    for entry in (*products, *doubtful):
        with subtests.test(entry):
            (remark,) = doubtful_entries([[entry], [f" {entry}"]])
            assert (remark.code, remark.level) == ("ProductName", "note" if entry in doubtful else "warning")
            assert shlex.split(remark.remedy.split("`")[1])[2:] == ["--program", entry]


def test_right_command_gets_no_remark():
    assert program_remarks(("npm start", "ollama serve", "java", "cargo build", "exact:python")) == ()


def test_hardly_matching_entry_is_in_each_output_of_lint(tmp_path, subtests):
    for entry, code in {
        "Visual Studio Code": "ProductName",
        "argv:nocase:solver": "PrefixDoubtful",
        "Python": "PythonWithoutVersion",
    }.items():
        with subtests.test(entry):
            path = written(tmp_path, nights(), plain_desk("desk", killIfCommands=[entry]))
            done = run("lint", "--strict", path)
            assert (done.status, repr(entry) in done.out) == (1, True)
            assert [each["code"] for each in json.loads(run("lint", "-o", "json", path).out)] == [code]
            assert [each.code for each in lint(load(path))] == [code]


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
    assert doubtful_entries([spared]) == []


def test_prefix_after_argv_is_moved_before_it(subtests):
    for entry, better in {
        "argv:nocase:solver": "nocase:argv:solver",
        "exact:argv:nocase: argv:solver": "exact:nocase:argv:solver",
        "argv:except:solver": "except:argv:solver",
        "argv:nocase:blender -b": "nocase:blender -b",
        "argv:exact:R": "exact:R",
    }.items():
        with subtests.test(entry):
            (note,) = doubtful_entries([["java", entry]])
            assert note.text.endswith(f"Write {better!r} instead")
    assert doubtful_entries([["nocase:argv:solver", "argv:ray::IDLE", "argv:--mode exact:1"]]) == []


def test_entry_stays_text_in_the_advised_command():
    (remark,) = doubtful_entries([["Tom&Jerry 2"]])
    assert "--program 'Tom&Jerry 2'`" in remark.remedy


def test_entry_advised_for_rscript_matches_its_job(subtests):
    for entry in ("Rscript", "exact:Rscript", "nocase:rscript", "/usr/bin/Rscript", "Rscript fit.R"):
        with subtests.test(entry):
            # An entry of another machine, and one that the agent leaves out, do not help.
            (note,) = doubtful_entries([["R"], [entry, "r", "except:exact:r", " "], [entry]])
            (added,) = re.findall(r"add (\S+),", note.remedy)
            job = rscript("fit.R")
            assert (fires(job, entry), fires(job, entry, added)) == (False, True)
            assert doubtful_entries([[entry, added]]) == []


def test_list_that_needs_no_entry_for_r_gets_no_note(subtests):
    for r in ("R", "nocase:r", "/usr/lib/R/", "/opt/R/4.4.1/lib/R/bin/exec/R"):
        with subtests.test(r):
            assert doubtful_entries([["Rscript", r]]) == []
    assert doubtful_entries([["java", "except:Rscript"], ["/opt/Rscripts/run"]]) == []


@pytest.mark.parametrize("flag", ["--column=node=name", "--cluster=night"])
def test_init_and_lint_note_a_fleets_entries_once(tmp_path: Path, flag: str) -> None:
    rows = [f"desk-{number},192.0.2.{number},python notebooks; Rscript; RStudio" for number in range(1, 6)]
    (tmp_path / "lab.csv").write_text("\n".join(["name,address,programs", *rows]))
    made = run("init", tmp_path / "lab.csv", flag, "--timezone=UTC")
    (tmp_path / "fleet.yaml").write_text(made.out)
    assert one_line(made.err, "Note: 'python notebooks'")
    assert one_line(made.err, "Rscript", "exact:R")
    assert (made.status, "nocase" in made.out, "exact" in made.out) == (0, False, False)
    linted = run("lint", "--strict", tmp_path / "fleet.yaml")
    assert one_line(linted.out, ": 'python notebooks': ")
    assert (linted.status, set(linted.codes())) == (0, {"ProductName", "RscriptWithoutR"})


def test_init_refuses_an_entry_that_lint_warns_of(tmp_path: Path) -> None:
    (tmp_path / "lab.csv").write_text("node,programs\ndesk-1,argv:nocase:solver\n")
    made = run("init", tmp_path / "lab.csv", "--timezone=UTC")
    assert (made.status, made.out, "Write 'nocase:argv:solver'" in made.err) == (1, "", True)


@on_floors
def test_init_puts_the_note_under_attention(floors: Floors) -> None:
    add_node(floors, "lab-1")
    sheet = floors.kubeconfig.with_name("lab.csv")
    sheet.write_text("node\nlab-1\n")
    for source in ("--nodes=lab-1", sheet):
        ended = run("init", source, "--program=python notebooks", "--kubeconfig", floors.kubeconfig)
        assert "What needs attention:\nNote: 'python notebooks'" in ended.err
