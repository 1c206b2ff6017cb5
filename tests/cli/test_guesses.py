"""A guessed command of either program is refused with a next step that works."""

import os
import re
import subprocess
import sys
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from fivespot.agent import main as agent
from fivespot.cli import main as fivespot
from tests.cli.running import EXAMPLES, run

PROGRAMS = {"5spot": fivespot.cli, "5spot-agent": agent.cli}


@pytest.mark.parametrize("program", PROGRAMS)
def test_guessed_command_is_refused_with_its_hint(program: str) -> None:
    group = PROGRAMS[program]
    assert {"version", "help", "get", "validate", "completion"} <= set(group.hints)
    for word, hint in group.hints.items():
        done = CliRunner().invoke(group, [word, "--help"])
        assert (done.exit_code, done.stdout) == (2, "")
        assert done.stderr.endswith(f"No such command {word!r}. {hint}\n")


def test_no_form_of_install_suggests_uninstall() -> None:
    for typed in ("install", "Install", "inst", "instal", "isntall", "reinstall", "installation"):
        assert "`5spot manifests" in run(typed).err, typed
    assert "Did you mean 'uninstall'?" in run("unistall").err


def test_unrelated_word_gets_no_advice_to_install() -> None:
    for typed in ("stop", "destroy", "undeploy", "reset", "setdown"):
        assert "manifests" not in run(typed).err, typed


def test_commands_in_hints_parse(subtests: pytest.Subtests) -> None:
    hints = " ".join([*fivespot.GUESSES.values(), *agent.GUESSES.values()])
    values = {"PATH": str(EXAMPLES), "MACHINE": "desk-7"}
    for line in re.findall(r"`(5spot[^`|]*)", hints):
        program, *words = (values.get(word, word) for word in line.split())
        with subtests.test(line):
            command = PROGRAMS[program]
            if words[-1] in ("--help", "--version"):
                assert CliRunner().invoke(command, words).exit_code == 0
                continue
            while isinstance(command, click.Group):
                _, command, words = command.resolve_command(click.Context(command), words)
            command.make_context(program, words)


@pytest.mark.quick(0)
@pytest.mark.parametrize("program", PROGRAMS)
def test_completion_hint_makes_bash_complete(program: str) -> None:
    line = PROGRAMS[program].hints["completion"].split("`")[1]
    function = f"$(complete -p {program} | grep -o '_[^ ]*')"
    script = f"{line}; COMP_WORDS=({program} stat); COMP_CWORD=1; {function} {program}; echo $COMPREPLY"
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    assert subprocess.check_output(["bash", "-c", script], env=os.environ | {"PATH": path}) == b"status\n"
