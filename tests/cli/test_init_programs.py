"""`5spot init` refuses a program that would never give the host back."""

import re
from pathlib import Path

import pytest

from fivespot.cli.init.rules.programs import why_no_program
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node, beside, of_sheet, printed
from tests.cli.running import one_line, run


@pytest.mark.parametrize(
    "entry",
    [
        "same",
        "yes",
        "TBD",
        "nan",
        "0",
        "0.0",
        "Same as above",
        "Visual Studio Code",
        "nocase:VS Code",
        "blender 4.2",
        "R CMD check",
        "Python",
        "python",
    ],
)
def test_entry_is_refused_with_an_escape(tmp_path: Path, entry: str) -> None:
    ended = of_sheet(tmp_path, f"node,programs\ndesk-1,java\ndesk-2,java; {entry}\n")
    assert (ended.status, ended.out) == (1, "")
    error = one_line(ended.err, "desks.csv:3: ", f"programs: {entry!r} is refused")
    option = run("init", "--nodes=desk-1", "--program", entry)
    assert (option.status, option.out, f"'--program': {entry!r}" in option.err) == (2, "", True)
    (escape,) = re.findall(r"(?:write|or else) (\S*(?:argv|exact):.*)", error)
    assert escape in option.err
    accepted = of_sheet(tmp_path, f"node,programs\ndesk-1,{escape}\n")
    assert printed(accepted)[-1]["spec"]["killIfCommands"] == [escape]


def test_commands_and_files_are_spared() -> None:
    spared = ["ollama serve", "npm start", "SteamLaunch AppId=", "Blender -b", "Rscript fit.R", "Nuke"]
    spared += ["Salt Mine.exe", "/opt/My App/run", r"C:\Program Files\Go", "except:VS Code", "samegame"]
    spared += ["python3", "ipython", "python train.py", "except:python", "7z", "0ad", "nano", "微信"]
    assert [*filter(why_no_program, spared)] == []


@on_floors
def test_program_for_a_windows_node_is_refused(floors: Floors) -> None:
    add_node(floors, "desk-1")
    add_node(floors, "desk-2", ("kubernetes.io/os", "windows"))
    sheet = "node,programs\ndesk-1,java\ndesk-2,"
    for ended in (beside(floors, f"{sheet}java\n"), floors.run("init --nodes role=desk --program java")):
        assert (ended.status, ended.out) == (1, "")
        assert one_line(ended.err, "is refused for desk-2: ", "Windows")
    assert len(printed(beside(floors, sheet))) == 3
