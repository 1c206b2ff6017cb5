"""At 80 columns, no help and no output for people breaks a word. Formats for programs get no folds."""

import contextlib
import io
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import click
import pytest
from rich.text import Text

from fivespot.agent.main import cli as agent
from fivespot.cli.main import cli
from fivespot.cli.main import run as run_command
from fivespot.cli.sandbox.table import _Shortened
from fivespot.cli.shared.printing.terminal import console
from fivespot.core.texts.folding import folded_comments, wrapped_to_width
from tests.cli.running import on_terminal, run, written
from tests.support.builders import changed
from tests.support.desks import desks, nights, placed, reclaimed, serving, stored
from tests.support.fake_terminal import Terminal

HOME = "third-floor-of-the-north-wing"
DAY = "--from 2026-03-02T12:00Z --to 2026-03-03T12:00Z"


def contexts(context: click.Context) -> Iterator[click.Context]:
    yield context
    if isinstance(group := context.command, click.Group):
        for name in group.list_commands(context):
            yield from contexts(click.Context(group.get_command(context, name), context, name))


def words(text: str) -> list[str]:
    """Return the words without the marks of folding, and without numbers: some depend on the present."""
    plain = re.sub(r"\d[\w.]*| \\(?=\n)", "", text)
    return plain.replace("\n# ", "\n").split()


@pytest.fixture(autouse=True)
def _eighty_columns(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("LINES", "500")


@pytest.mark.quick(0)
def test_help_of_each_command_breaks_no_word(subtests: pytest.Subtests) -> None:
    for name, program in (("5spot", cli), ("5spot-agent", agent)):
        for context in list(contexts(click.Context(program, info_name=name, **program.context_settings))):
            with subtests.test(context.command_path):
                narrow = context.get_help()
                context.terminal_width = 10_000
                # A list of commands shortens their help to the width.
                whole = set(context.get_help().split())
                assert [it for it in narrow.split() if it not in whole and not it.endswith("...")] == []
                assert max(map(len, narrow.splitlines())) <= 80


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "line",
    [
        "lint OLD",
        f"simulate OLD {DAY} -o table",
        f"simulate OLD {DAY} -o calendar",
        "status -A --kubeconfig CONFIG",
        f"diff OLD NEW {DAY}",
        "doctor --kubeconfig CONFIG",
        "reclaim status -A --kubeconfig CONFIG",
        "sandbox OLD --start 2026-03-02T18:29Z --for 5m",
        "calendar XLON --years 2027 --during open",
        "explain desk-01 -f OLD --at 2026-03-02T12:00Z",
    ],
)
def test_terminal_has_the_words_of_a_pipe(tmp_path: Path, line: str) -> None:
    machines = [*desks(2, killIfCommands=["java", "python"]), *desks(3, "workstation-with-a-long-name")]
    fleet = placed(HOME, [nights(), *machines])
    new = [changed(each, {"spec.enabled": False}) for each in fleet[1:]]
    files = {"OLD": written(tmp_path, *fleet), "NEW": written(tmp_path, fleet[0], *new, name="new.yaml")}
    for word, path in (files | {"CONFIG": tmp_path / "config"}).items():
        line = line.replace(word, str(path))
    with contextlib.ExitStack() as stack:
        if "--kubeconfig" in line:
            schedule, *found = stored(fleet)
            stack.enter_context(serving([schedule, *map(reclaimed, found)], tmp_path / "config"))
        shown, piped = on_terminal(line), run(*line.split()).out
    assert shown
    assert [row for row in shown.splitlines() if len(row) > 80 and len(row.split()) > 1] == []
    assert words(shown) == words(piped)


def test_json_on_a_terminal_is_not_folded(tmp_path: Path) -> None:
    line = f"lint {written(tmp_path, nights(), *desks(1, killIfCommands=['java']))} -o json"
    assert on_terminal(line) == run(*line.split()).out


def test_error_on_a_terminal_is_folded() -> None:
    with contextlib.redirect_stderr(Terminal()) as screen:
        run_command(["status", "-n", "No-Such_Name"])
    assert max(map(len, screen.getvalue().splitlines())) <= 80


@pytest.mark.parametrize("width", [40, 60, 80])
def test_folded_command_is_the_same_for_a_shell(width: int) -> None:
    command = f"""kubectl patch sm {" ".join(f"desk-{n}" for n in range(20))} -p '{{"spec": {{"a": 1}}}}'"""
    rows = wrapped_to_width(f"        fix: do this: {command}; then wait", width)
    assert max(map(len, rows.splitlines())) <= width
    copied = rows[rows.index("kubectl") : rows.index(";")].replace("\\\n", "")
    assert ("\n" in copied, shlex.split(copied)) == (False, shlex.split(command))


def test_yaml_has_only_its_comments_folded() -> None:
    assert folded_comments("# one two three\nkey: one two three\n", 12) == (
        "# one two\n#     three\nkey: one two three\n"
    )


def test_live_table_shortens_after_a_whole_word() -> None:
    out = io.StringIO()
    console(file=out, width=24).print(_Shortened(Text("waiting for the out-of-hours schedule")))
    assert out.getvalue() == "waiting for the …\n"
