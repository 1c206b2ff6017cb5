"""Run `5spot` in this process, or as a process if the test needs one."""

import contextlib
import io
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import attrs
import yaml

from fivespot.cli.main import run as run_command
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.public.remarks import Level, Remark
from tests.support.fake_terminal import Terminal

ROOT = Path(__file__).parents[2]
EXAMPLES = ROOT / "deploy" / "examples"
FIVESPOT = (sys.executable, "-m", "fivespot")
MACOS = (sys.executable, "-P", str(ROOT / "tests/support/macos.py"))
WEEK = ("--from", "2026-03-02T00:00:00Z")


@attrs.frozen
class Ended:
    """The result of a command."""

    status: int
    out: str
    err: str
    remarks: tuple[Remark, ...] = attrs.field(default=(), eq=False, repr=False)  # only from `run`

    def codes(self, at_least: Level = Level.NOTE) -> list[str]:
        """Return the codes of the remarks from this level up."""
        return [remark.code for remark in self.remarks if remark.level >= at_least]

    def remark(self, code: str) -> Remark:
        """Return the only remark with this code."""
        found = [remark for remark in self.remarks if remark.code == code]
        assert len(found) == 1, f"{len(found)} remarks {code} among {self.codes(Level.INFO)}:\n{self.err}"
        return found[0]

    def without_contexts(self) -> Ended:
        """Return the result without the lines that name a context and its server."""
        return attrs.evolve(self, err=re.sub(r".*[Uu]sing context .*\n", "", self.err))


def run(*arguments: str | Path) -> Ended:
    """Run a command in this process, as `5spot` would."""
    out, err = io.StringIO(), io.StringIO()
    log = RemarkLog()
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
        status = run_command([str(argument) for argument in arguments], log)
    return Ended(status, out.getvalue(), err.getvalue(), tuple(log.remarks))


def process(*arguments: str | Path, stdin: str = "", env: Mapping[str, str] | None = None) -> Ended:
    """Run a command as a process."""
    done = subprocess.run(
        [*FIVESPOT, *arguments],
        input=stdin.encode(),
        capture_output=True,
        env={**os.environ, **(env or {})},
        timeout=240,
        check=False,
    )
    return Ended(done.returncode, done.stdout.decode(), done.stderr.decode())


def manifests(*documents: Mapping[str, Any]) -> str:
    """Documents as YAML text."""
    return yaml.safe_dump_all(documents, sort_keys=False, allow_unicode=True)


def written(folder: Path, *documents: Mapping[str, Any], name: str = "fleet.yaml") -> Path:
    """Write documents to a YAML file."""
    path = folder / name
    path.write_text(manifests(*documents), encoding="utf-8")
    return path


def lines(text: str, *containing: str) -> list[str]:
    """Return the lines of a text that contain all of these texts."""
    return [line for line in text.splitlines() if all(part in line for part in containing)]


def one_line(text: str, *containing: str) -> str:
    """Return the only line that contains all of these texts."""
    found = lines(text, *containing)
    assert len(found) == 1, f"{len(found)} lines with {containing}:\n{text}"
    return found[0]


def line_number(text: str, needle: str) -> int:
    """Return the number of the last line that contains a text."""
    return max(number for number, line in enumerate(text.splitlines(), 1) if needle in line)


def ids(cases: Iterable[Any]) -> list[str]:
    """Return the ids of cases."""
    return [case.id for case in cases]


def on_terminal(line: str) -> str:
    """Return the standard output of a command on a terminal, without escape sequences."""
    with contextlib.redirect_stdout(Terminal()) as screen, contextlib.redirect_stderr(io.StringIO()):
        run_command(line.split())
    return re.sub(r"\x1b\[[\d;?]*[a-zA-Z]", "", screen.getvalue())
