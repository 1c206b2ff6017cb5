"""Start the API server for a test of a command.

A command runs its own event loop, so the server runs in another thread. Three helpers fill it with objects:
`tests.cli.floors.on_floors`, `tests.support.desks.serving` and `tests.cli.services.service_cluster`.
"""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from anyio.from_thread import BlockingPortal, start_blocking_portal

from tests.support.faultyapi import FakeApi, fake_api


@contextlib.contextmanager
def command_server(kubeconfig: Path, portal: BlockingPortal | None = None) -> Iterator[FakeApi]:
    """Run a new API server without CRDs during the block, and write its kubeconfig.

    Pass a `portal` if the test must call the server in its thread: to stop it, or to wake a watch.
    """
    with (
        contextlib.nullcontext(portal) if portal else start_blocking_portal() as thread,
        thread.wrap_async_context_manager(fake_api()) as server,
    ):
        kubeconfig.write_text(server.kubeconfig())
        yield server
