"""The commands that the sandbox prints for another terminal."""

import asyncio
import io
import shlex
import subprocess
from pathlib import Path

import pytest
import yaml

from fivespot.cli.sandbox.demo import START
from fivespot.cli.sandbox.local_cluster.cluster import cluster
from fivespot.cli.sandbox.local_cluster.virtual_time import VirtualClock
from fivespot.cli.sandbox.paste import screen_rows
from fivespot.cli.sandbox.table import View
from fivespot.cli.shared.printing.terminal import console
from fivespot.core.api.allowed import DEFAULT_GROUPS
from tests.cli.running import ROOT, one_line, run
from tests.support import builders

QUICKSTART = ROOT / "deploy/quickstart.yaml"


async def screen(machine: dict, speed: float) -> str:
    out = io.StringIO()
    async with cluster(VirtualClock(START)) as here:
        here.serve_kinds([machine], DEFAULT_GROUPS)
        here.apply([machine])
        view = View(here.server.world.store, Path("/home/alice/src/5-spot/sandbox.conf"), speed, {})
        console(file=out, width=80).print(view.render(START, 80, 24))
    return out.getvalue()


def test_small_screen_has_the_command_or_the_next_step(subtests: pytest.Subtests) -> None:
    _, plain = yaml.safe_load_all(QUICKSTART.read_text())
    without_agent = builders.scheduled_machine()
    for machine, speed, text in (
        (plain, 1, "--kubeconfig /home/alice/src/5-spot/sandbox.conf --skip-host-id-check"),
        (plain, 600, "press -"),
        (without_agent, 1, "select a machine with spec.killIfCommands"),
        (builders.changed(without_agent, {"spec.killIfCommands": ["java"]}), 1, "has a Node"),
    ):
        with subtests.test(text):
            shown = asyncio.run(screen(machine, speed))
            assert len(shown.splitlines()) <= 24
            assert one_line(shown, "export KUBECONFIG=/home/alice/src/5-spot/sandbox.conf")
            assert one_line(shown, text)


def test_shell_joins_the_padded_rows_at_each_width() -> None:
    command = ["printf %s,", "--file 'a b'", f"--long /{'x' * 70}", "--flag"]
    for width in range(20, 120):
        rows = screen_rows(command, width)
        assert max(map(len, rows)) <= width
        pasted = "\n".join(row.ljust(width) for row in rows)
        words = subprocess.check_output(["/bin/sh", "-c", pasted], text=True).split(",")[:-1]
        assert words == shlex.split(" ".join(command[1:]))


def test_pipe_gets_the_commands_on_standard_error() -> None:
    done = run("sandbox", QUICKSTART, "--speed", "1", "--for", "1s")
    for command in ("export KUBECONFIG=/", "5spot-agent run"):
        assert (command in done.out, command in done.err) == (False, True)
