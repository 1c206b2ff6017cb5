"""Run sample command lines on the files in `inputs/`, and on the objects that the last release stored.

In a line, DAY is a span of 24 hours, NOON is its start, and CLUSTER is an API server in this process.
"""

import asyncio
import os
import shlex
from collections.abc import Callable, Iterable
from datetime import timedelta
from pathlib import Path
from tempfile import TemporaryDirectory

from fivespot.cli.sandbox.local_cluster.server import SandboxServer
from tests.releases.stored import AGE, LAST, restore
from tests.support.faultyapi.server import TOKEN
from tests.support.site.scenario import NAMESPACE, NOON, install

INPUTS = Path(__file__).parent / "inputs"
ENVIRONMENT = {"KUBECONFIG": os.devnull, "RECLAIM_PROC_ROOT": "proc"}
"""Keeps the commands from the clusters and processes of this machine."""
_WORDS = {"DAY": "--from 2026-03-02T12:00:00Z --to 2026-03-03T12:00:00Z", "NOON": "--at 2026-03-02T12:00:00Z"}


def results[T](lines: Iterable[str], run: Callable[[list[str]], T]) -> dict[str, T]:
    """Return the result of `run` for the words of each line. Each finds the stored objects unchanged."""

    async def run_all(kubeconfig: Path) -> dict[str, T]:
        # Commands take the time of a sandbox for the present.
        server = SandboxServer(tls=False, now=lambda: NOON + timedelta(seconds=AGE))
        await server.start()
        install(server)
        server.create("cluster.x-k8s.io/v1beta2", "clusters", {"metadata": {"name": "grid"}}, NAMESPACE)
        await asyncio.to_thread(kubeconfig.write_text, server.kubeconfig(TOKEN))
        words, found = _WORDS | {"CLUSTER": f"--kubeconfig {shlex.quote(str(kubeconfig))}"}, {}
        try:
            for line in lines:
                restore(LAST, server, server)
                arguments = shlex.split(" ".join(words.get(word, word) for word in line.split()))
                found[line] = await asyncio.to_thread(run, arguments)
        finally:
            await server.stop()
        return found

    with TemporaryDirectory() as folder:
        return asyncio.run(run_all(Path(folder) / "kubeconfig"))
