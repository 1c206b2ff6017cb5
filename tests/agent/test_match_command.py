"""`5spot-agent match`, with real programs."""

import getpass
import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from fivespot._version import VERSION
from tests.adapters.node.started import fake_process, program, running, script, started, unique
from tests.agent.running import AGENT, command, in_process
from tests.core.agent.corpus import SYSTEMD_POD


def config(folder: Path, *commands: str, more: str = "") -> Path:
    file = folder / "reclaim.toml"
    file.write_text(f"match_commands = {json.dumps(commands)}\n{more}")
    return file


def table(*arguments: str | Path, run=in_process) -> list[list[str]]:
    done = run("match", *arguments)
    assert (done.returncode, "Warning" in done.stderr) == (0, False)
    return [line.split() for line in done.stdout.splitlines()]


def answers(*arguments: str | Path, run=in_process) -> dict[str, Any]:
    done = run("match", "-o", "json", *arguments)
    assert (done.returncode, "Warning" in done.stderr) == (0, False)
    found: dict[str, Any] = json.loads(done.stdout)
    return found


@pytest.mark.quick(0)
def test_version_is_that_of_the_distribution() -> None:
    assert command("--version").stdout == f"5spot-agent {VERSION}\n"


def test_match_shows_a_program_with_its_pattern_and_field(tmp_path: Path) -> None:
    name = unique()
    path = program(tmp_path, name)
    with running([path, "60"]) as pid:
        lines = table("--config", config(tmp_path, "unheard-of", name), run=command)
    assert lines[0] == ["PID", "COMM", "ANSWER", "ENTRY", "FIELD", "EXECUTABLE", "USER", "STARTED"]
    assert lines[1][:-1] == [str(pid), name, "fires", name, "exe", path.decode(), getpass.getuser()]
    # Rows of other processes may come between: one that starts just now is undecided.
    assert ["processes:", "1", "fires,", "0", "near", "misses."] in [line[1:] for line in lines]


def test_match_shows_near_misses_with_the_reason(tmp_path: Path) -> None:
    name = unique()
    shouted = program(tmp_path, f"my-{name.upper()}")
    path = program(tmp_path, name)
    with running([shouted, "60"]) as other_case, running(["timeout", "60", path, "60"]) as wrapper:
        started(path)
        found = answers("--config", config(tmp_path, name), run=command)
    assert [each["comm"] for each in found["fires"]] == [name], "the program that the wrapper started"
    assert {each["pid"]: each["why"] for each in found["nearMisses"]} == {
        other_case: "case",
        wrapper: "wrapper",
    }


def test_match_compares_arguments_without_showing_them(tmp_path: Path) -> None:
    name = unique()
    file = config(tmp_path, more='match_argv_substrings = ["password=hunter"]\n')
    with running([script(tmp_path, name), "--password=hunter2"]) as pid:
        found = answers("--config", file, run=command)
        shown = command("match", "--config", file).stdout
    assert [(each["pid"], each["field"]) for each in found["fires"]] == [(pid, "argv")]
    assert "hunter2" not in json.dumps(found) + shown


@pytest.mark.quick(0)
def test_match_includes_its_own_terminal(tmp_path: Path) -> None:
    name = unique()
    terminal = tmp_path / f"{name}.sh"
    terminal.write_text(f"#!/bin/sh\n'{AGENT}' match -o json --config '{config(tmp_path, name)}'; exit 0\n")
    done = subprocess.run(["sh", terminal], capture_output=True, text=True, check=True)
    assert [each["pattern"] for each in json.loads(done.stdout)["fires"]] == [name]


@pytest.mark.quick(0)
def test_match_never_includes_itself(tmp_path: Path) -> None:
    file = config(tmp_path, "5spot-agent")
    with subprocess.Popen([AGENT, "match", "-o", "json", "--config", file], stdout=subprocess.PIPE) as itself:
        found = json.loads(itself.communicate(timeout=240)[0])
    assert itself.pid not in {each["pid"] for each in found["fires"] + found["nearMisses"]}


def test_match_reads_another_proc_root_with_its_pods(tmp_path: Path) -> None:
    root = tmp_path / "proc"
    fake_process(root, 5, comm=b"java", argv=[b"java"], exe="/usr/bin/java")
    fake_process(root, 6, comm=b"java", argv=[b"java"], exe="/usr/bin/java", cgroup=SYSTEMD_POD)
    fake_process(root, 7, comm=b"\x1b[31m\xff", argv=[b"\x1b"], exe="/opt/java\x1b[2J")
    fake_process(root, 8, comm=b"bash", exe="/usr/bin/bash", state=b"R")
    fake_process(root, 1, comm=b"init", argv=[b"init"])
    file = config(tmp_path, "java")
    lines = table("--config", file, "--proc-root", root)
    assert lines[1:6] == [
        ["5", "java", "fires", "java", "exe", "/usr/bin/java", "-", "-"],
        ["7", "\\x1b[31m\\xff", "fires", "java", "exe-word", "/opt/java\\x1b[2J", "-", "-"],
        ["6", "java", "near", "miss:", "inside", "a", "pod", "java", "-", "/usr/bin/java", "-", "-"],
        ["8", "bash", "undecided", "-", "-", "/usr/bin/bash", "-", "-"],
        [],
    ]
    assert " ".join(lines[6]) == "5 processes: 2 fire, 1 near miss."
    assert " ".join(lines[7]).startswith("The executable of 1 process may not be read")
    found = answers("--config", file, "--proc-root", root)
    assert (found["processes"], found["unreadable"], found["armed"]) == (5, 1, True)
    assert [each["pid"] for each in found["undecided"]] == [8]


def test_match_reports_a_configuration_without_patterns(tmp_path: Path) -> None:
    file = config(tmp_path)
    done = in_process("match", "--config", file)
    assert done.returncode == 0
    assert f"Nothing can fire: {file} names no program to look for." in done.stdout


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (None, "there is no configuration at {file}; write one there, such as\n  match_commands = "),
        ("\nscop = 'host'\n", "{file}, line 2: scop: 'host' is refused: there is no such key"),
        ("match_commands = [", "{file}, line 1: 'match_commands = [' is refused: it is not TOML"),
    ],
)
def test_match_names_the_line_of_an_invalid_configuration(
    tmp_path: Path, content: str | None, message: str
) -> None:
    file = tmp_path / "reclaim.toml"
    if content is not None:
        file.write_text(content)
    done = in_process("match", "--config", file)
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.startswith("Error: " + message.format(file=file))


def test_match_refuses_a_folder_as_configuration(tmp_path: Path) -> None:
    done = in_process("match", "--config", tmp_path)
    assert done.returncode == 1
    assert (
        done.stderr
        == f"Error: {tmp_path} cannot be read: Is a directory; check the path and its permissions\n"
    )


@pytest.mark.parametrize("root", ["", "missing"])
def test_match_refuses_a_folder_that_is_not_proc(tmp_path: Path, root: str) -> None:
    done = in_process("match", "--config", config(tmp_path, "java"), "--proc-root", tmp_path / root)
    assert done.returncode == 1
    assert "name a folder where proc is mounted" in done.stderr


@pytest.mark.quick(0)
def test_reader_that_stops_early_is_no_error(tmp_path: Path) -> None:
    pipeline = f"'{AGENT}' match --config '{config(tmp_path, 'sh', 'python3')}' | true"
    done = subprocess.run(["sh", "-c", pipeline], capture_output=True, text=True, check=True)
    assert [word for word in ("Error", "Traceback", "Exception") if word in done.stderr] == []


@pytest.mark.quick(0)
def test_agent_needs_no_library_with_compiled_code() -> None:
    program_text = (
        "import sys\n"
        "for name in ('psutil', 'pyroute2', 'ctypes', 'aiohttp', 'kr8s', "
        "'msgspec', 'structlog', 'prometheus_client'):\n"
        "    sys.modules[name] = None\n"
        "import fivespot.agent.main\n"
        "print({'asyncio', 'logging', 'cattrs', 'zoneinfo'} & set(sys.modules))\n"
    )
    done = subprocess.run([sys.executable, "-c", program_text], capture_output=True, text=True, check=True)
    assert done.stdout == "set()\n"


@pytest.mark.quick(0)
def test_escape_codes_do_not_reach_the_terminal(tmp_path: Path) -> None:
    name = f"{unique()}\x1b]0;x\x07"
    file = config(tmp_path, name)
    with running([program(tmp_path, name), "60"]):
        logged = command("run", "--once", "--dry-run", "--poll", "--log-format", "text", "--config", file)
    file.write_text(f"{json.dumps(name)} = 1")
    for printed in (logged.stderr, in_process("match", "--config", file).stderr):
        assert r"\u001b]0;x\u0007" in printed
        assert "\x1b" not in printed


def test_entries_are_tried_without_a_file(tmp_path: Path) -> None:
    fake_process(tmp_path, 5, comm=b"java", argv=[b"java", b"Pricer"], exe="/bin/java")
    fake_process(tmp_path, 6, comm=b"java", argv=[b"java", b"GradleDaemon"], exe="/bin/java")
    entries = ("--program", "nocase:JAVA", "--program", "except:GradleDaemon")
    shown = json.loads(in_process("match", *entries, "--proc-root", tmp_path, "-o", "json").stdout)
    assert [[it["pid"] for it in shown[key]] for key in ("fires", "nearMisses")] == [[5], [6]]


@pytest.mark.parametrize(("more", "why"), [("--program= ", "blank pattern"), ("--config=x", "give only one")])
def test_wrong_use_of_program_is_refused(more: str, why: str) -> None:
    done = in_process("match", "--program=java", more)
    assert (done.returncode, why in done.stderr) == (2, True)


@pytest.mark.parametrize("pid", [1, 7])
def test_hidden_processes_get_a_warning(tmp_path: Path, pid: int) -> None:
    fake_process(tmp_path, pid, comm=b"sh")
    assert ("hidepid" in in_process("match", "--program=java", "--proc-root", tmp_path).stdout) == (pid != 1)


def test_path_with_an_exception_gets_no_warning(tmp_path: Path) -> None:
    fake_process(tmp_path, 1, comm=b"sh")
    entries = ("--program=/opt/a/solver", "--program=except:/opt/b/solver")
    assert "Warning" not in in_process("match", *entries, "--proc-root", tmp_path).stdout


def test_match_advises_argv_once_and_shows_no_argument(tmp_path: Path) -> None:
    for pid in (1, 2):
        fake_process(tmp_path, pid, comm=b"octave", argv=[b"octave", b"/secret/fit.m"], exe="/bin/octave")
    done = in_process("match", "--program=fit", "--proc-root", tmp_path)
    assert done.stdout.count("near miss: file in an argument") == 2
    assert "secret" not in done.stdout + done.stderr
    (note,) = [line for line in done.stdout.splitlines() if "argv:" in line]
    assert len(answers("--program", note.split()[-1], "--proc-root", tmp_path)["fires"]) == 2


@pytest.mark.quick(0)
def test_check_warns_once_of_a_program_in_another_case(tmp_path: Path) -> None:
    for pid, name in enumerate(("helper", "my-blender", "my-blender"), 1):
        fake_process(tmp_path, pid, comm=name.encode(), argv=[name.encode()], exe=f"/opt/blender/{name}")

    def warnings(entry: str) -> list[str]:
        options = (f"--proc-root={tmp_path}", f"--kubeconfig={tmp_path}/missing")
        done = command("check", "--poll", "--config", config(tmp_path, entry), *options)
        return [line for line in done.stderr.splitlines() if "lower case" in line]

    (warning,) = warnings("Blender")
    assert warning.startswith("Warning: 'Blender' does not match process 2 (my-blender)")
    assert warning.endswith(" nocase:Blender")
    assert warnings("nocase:Blender") == []
