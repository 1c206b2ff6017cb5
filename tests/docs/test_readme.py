"""The README's manifest and dry run, and `make help`. `test_readme_reclaim.py` runs its reclaim."""

import re
import subprocess

import pytest
import yaml

from tests.cli.running import ROOT, on_terminal, run
from tests.docs import pages
from tests.docs.sections import blocks

README = "../README.md"


@pytest.fixture(autouse=True)
def _in_the_clone(monkeypatch):
    monkeypatch.chdir(ROOT)
    monkeypatch.setenv("COLUMNS", "80")


def test_manifest_is_the_shipped_file():
    (shown,) = blocks(README, "The manifest", "yaml")
    shipped = (ROOT / "deploy/quickstart.yaml").read_text()
    assert list(yaml.safe_load_all(shown)) == list(yaml.safe_load_all(shipped))


def test_lint_has_no_remark_on_the_manifest():
    done = run("lint", "deploy/quickstart.yaml")
    assert (done.status, done.out) == (0, "")
    assert done.err.startswith("0 errors, 0 warnings, 0 notes;")


@pytest.mark.parametrize("option", ["--at", "--from"])
def test_simulate_prints_what_the_readme_shows(option):
    examples = pages.blocks((ROOT / "README.md").read_text(), "console")
    (block,) = (it for it in examples if it.startswith("$ 5spot simulate") and option in it)
    command, _, shown = block.partition("\n")
    printed = on_terminal(command.removeprefix("$ 5spot "))
    assert re.fullmatch(re.escape(shown).replace("…", ".*"), printed, re.DOTALL), printed


def test_python_prints_what_its_comment_says(capsys):
    (program,) = blocks(README, "Dry run", "python")
    exec(program, {})
    (comment,) = re.findall("(?m)^# (.*)", program)
    assert capsys.readouterr().out == f"{comment}\n"


def test_make_help_lists_each_described_target():
    described = re.findall(r"(?m)^\S+:.* ## (.*)", (ROOT / "Makefile").read_text())
    done = subprocess.run(["make", "--silent", "help"], capture_output=True, text=True, check=True)
    assert [line.split(maxsplit=1)[1] for line in done.stdout.splitlines()] == described
