"""Text from users stays text on a terminal, and long work shows progress."""

import contextlib
import io
import json
import os
import pty

import click
import pytest
import yaml
from rich.table import Table

from fivespot.cli.shared.printing.output import echo_json, echo_yaml
from fivespot.cli.shared.printing.terminal import console, escaped_output, progress
from fivespot.core.texts.tables import aligned_lines
from tests.cli.running import run, written
from tests.support import builders

HOSTILE = "a\x1b]0;title\x07\r\x08\x9b2J\x85\u202eb"


def is_text(printed):
    return printed.replace("\n", "").isprintable()


@pytest.mark.parametrize("command", ["lint", "simulate", "migrate", "sandbox"])
def test_command_prints_no_control_character(tmp_path, command):
    machine = builders.changed(builders.scheduled_machine(), {f"spec.{HOSTILE}": HOSTILE})
    done = run(command, written(tmp_path, machine, name=f"{HOSTILE}.yaml"))
    assert "title" in done.out + done.err
    assert is_text(done.out + done.err)


@pytest.mark.parametrize(("echo", "load"), [(echo_json, json.loads), (echo_yaml, yaml.safe_load)])
def test_escaped_output_keeps_its_value(echo, load):
    value = {letter: f"x{letter}y\n" for letter in HOSTILE}
    with contextlib.redirect_stdout(io.StringIO()) as out, escaped_output():
        echo(value)
    assert is_text(out.getvalue())
    assert load(out.getvalue()) == value


def test_cell_cannot_forge_a_row():
    assert list(aligned_lines([["a\nb", "c"]])) == ["a b  c"]


def test_console_obeys_neither_markup_nor_codes():
    table, out = Table("[/bold]"), io.StringIO()
    table.add_row(HOSTILE)
    console(file=out).print(table)
    assert "[/bold]" in out.getvalue()
    assert is_text(out.getvalue())


def test_spinner_is_erased_before_other_output(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    screen, device = pty.openpty()
    shown = b""
    with os.fdopen(device, "w") as terminal, contextlib.redirect_stderr(terminal), escaped_output():
        with progress("reading", after_seconds=0):
            while b"reading" not in shown:
                shown += os.read(screen, 4096)
            click.echo("result", err=True)
        while b"result" not in shown:
            shown += os.read(screen, 4096)
    os.close(screen)
    assert b"\x1b[2Kresult" in shown
