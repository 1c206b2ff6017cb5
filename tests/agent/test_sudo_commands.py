"""The commands that the manual tells people to run with sudo on a host."""

import shlex

import pytest

from fivespot.agent.main import cli as agent
from tests.cli.running import ROOT
from tests.docs.command_lines import parse
from tests.docs.pages import commands

SEARCHED = {"systemctl", "reboot"}
"""RHEL's sudo searches only /usr/bin and /usr/sbin."""


@pytest.mark.parametrize("page", ["agent.md", "owners.md"])
def test_sudo_finds_each_program(page: str) -> None:
    lines = [shlex.split(line, comments=True) for line in commands((ROOT / "docs" / page).read_text())]
    with_sudo = [words[1:] for words in lines if words[0] == "sudo"]
    assert with_sudo
    for program, *words in with_sudo:
        assert program in SEARCHED or "/" in program or program.startswith("$(command -v ")
        if "5spot-agent" in program:
            parse(agent, words)
