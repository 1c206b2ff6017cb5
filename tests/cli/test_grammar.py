"""All commands take machines, paths, times and clusters in the same forms."""

from collections.abc import Iterator
from pathlib import Path

import click
import pytest
from click.shell_completion import ShellComplete

from fivespot.cli.main import cli
from fivespot.cli.shared.options.instants import SECONDS, SPAN, TIME
from tests.cli.floors import Floors, on_floors
from tests.cli.running import WEEK, run, written
from tests.support import builders

FORMS = (
    "desk-3 -n tokyo",
    "sm/desk-3 -n tokyo",
    "tokyo/desk-3",
    "scheduledmachine.5spot.finos.org/tokyo/desk-3",
)


def commands(group: click.Group, *above: str) -> Iterator[tuple[list[str], click.Command]]:
    context = click.Context(group)
    for name in group.list_commands(context):
        found = group.get_command(context, name)
        assert found is not None
        yield from (
            commands(found, *above, name) if isinstance(found, click.Group) else [([*above, name], found)]
        )


def test_options_come_with_their_companions(subtests: pytest.Subtests) -> None:
    companions = {
        "machines": {"-n", "-A", "-o"},
        "paths": {"-f", "-k"},
        "kubeconfig": {"--context", "--as", "--as-group", "-o"},
        "start": {"--from", "--start", "--to", "--for"},
    }
    for words, command in commands(cli):
        flags = {flag: param for param in command.params for flag in param.opts}
        with subtests.test(" ".join(words)):
            for param in command.params:
                # Controllers have an account of their own, and two commands write a kubeconfig.
                if param.name != "kubeconfig" or words[-1] not in ("run", "sandbox", "kubeconfig"):
                    assert companions.get(str(param.name), set()) <= set(flags)
                if param.metavar in ("FILE", "PATH", "DIR"):
                    assert isinstance(param.type, click.Path | click.File)
                if param.metavar in ("DURATION", "SECONDS") or param.name in ("at", "start", "end", "until"):
                    assert param.type in (TIME, SPAN, SECONDS)


@pytest.mark.quick(0)
@on_floors
def test_cluster_commands_take_every_form_of_a_name(floors: Floors) -> None:
    for command in ("explain", "status", "reclaim status", "reclaim release", "override --clear"):
        for form in FORMS:
            assert "desk-3" in floors.run(f"{command} {form} -o json").out, (command, form)
        assert floors.run(f"{command} tokyo/desk-9").status == 1


@pytest.mark.quick(0)
def test_file_commands_take_every_form_of_a_name(tmp_path: Path) -> None:
    machine = builders.scheduled_machine("desk-3")
    machine["metadata"]["namespace"] = "tokyo"
    path = written(tmp_path, machine)
    for command in (["explain"], ["simulate", *WEEK, "--only"]):
        for form in FORMS:
            assert "tokyo/desk-3" in run(*command, *form.split(), "-f", path, "-o", "text").out
        unknown = run(*command, "desk-9", path)
        assert (unknown.status, "did you mean desk-3?" in unknown.err) == (2, True)


def test_mistyped_command_gets_a_suggestion() -> None:
    for typed, meant in (("simulat", "simulate"), ("stauts", "status"), ("reclaim relase", "release")):
        assert f"Did you mean '{meant}'?" in run(*typed.split()).err


def test_shell_completes_files() -> None:
    completion = ShellComplete(cli, {}, "5spot", "_5SPOT_COMPLETE")
    for line in (
        "simulate",
        "lint",
        "diff old",
        "sandbox",
        "init",
        "explain desk-1 -f",
        "status --kubeconfig",
    ):
        assert [item.type for item in completion.get_completions(line.split(), "de")] == ["file"], line
