"""What the commands of each release print to a pipe, and their exit statuses: see README.md."""

import asyncio
import os
import re
import shlex
from collections.abc import Callable, Iterable
from datetime import timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from fivespot.cli.sandbox.local_cluster.server import SandboxServer
from tests.releases.stored import AGE, restore
from tests.support.faultyapi.server import TOKEN
from tests.support.site.scenario import NAMESPACE, NOON, install

FOLDER = Path(__file__).parent
INPUTS = FOLDER / "inputs"
ORDER = (
    "161a7c0",
    "3cd6df6",
    "16b439c",
    "a92d013",
    "02f304d",
    "18803d0",
    "21da6ba",
    "1bd286f",
    "2c9c839",
    "6a6d669",
    "7a81d44",
    "a9c3100",
    "3ca60a1",
)
"""The releases, oldest first."""
ENVIRONMENT = {"KUBECONFIG": os.devnull, "RECLAIM_PROC_ROOT": "proc"}
"""Keeps the commands from the clusters and processes of this machine."""
_WORDS = {"DAY": "--from 2026-03-02T12:00:00Z --to 2026-03-03T12:00:00Z", "NOON": "--at 2026-03-02T12:00:00Z"}


class Printed(NamedTuple):
    """The standard output and the exit status of a command."""

    out: str
    status: int


def recorded(release: str) -> dict[str, Printed]:
    """Return the results in the file of a release, by command line."""
    text = (FOLDER / f"{release}.txt").read_text(encoding="utf-8")
    found = re.findall(r"^\$ ([^\n]*)\n(.*?)^\[exit (\d+)\]$", text, re.MULTILINE | re.DOTALL)
    return {line: Printed(out, int(status)) for line, out, status in found}


def results(lines: Iterable[str], run: Callable[[list[str]], Printed], release: str) -> dict[str, Printed]:
    """Run command lines. Each finds the objects that `release` has stored, unchanged, in its CLUSTER."""

    async def run_all(kubeconfig: Path) -> dict[str, Printed]:
        # Commands take the time of a sandbox for the present.
        server = SandboxServer(tls=False, now=lambda: NOON + timedelta(seconds=AGE))
        await server.start()
        install(server)
        server.create("cluster.x-k8s.io/v1beta2", "clusters", {"metadata": {"name": "grid"}}, NAMESPACE)
        await asyncio.to_thread(kubeconfig.write_text, server.kubeconfig(TOKEN))
        words, found = _WORDS | {"CLUSTER": f"--kubeconfig {shlex.quote(str(kubeconfig))}"}, {}
        try:
            for line in lines:
                restore(release, server, server)
                arguments = shlex.split(" ".join(words.get(word, word) for word in line.split()))
                out, status = await asyncio.to_thread(run, arguments)
                found[line] = Printed(out.replace(server.url, "SERVER"), status)
        finally:
            await server.stop()
        return found

    with TemporaryDirectory() as folder:
        return asyncio.run(run_all(Path(folder) / "kubeconfig"))
