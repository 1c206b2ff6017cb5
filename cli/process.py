"""Long-running commands: one event loop, logs on standard error, /metrics and /healthz, graceful shutdown.

The election is in `adapters/kube/runtime/manager.py`, and the controllers are in `adapters/kube/control/`.
"""

import asyncio
import contextlib
import functools
import logging
import signal
import sys
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

import click

from fivespot.adapters.streams import unescaped
from fivespot.cli.options.process import ProcessOptions
from fivespot.core.errors import FivespotError

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway
    from fivespot.adapters.kube.runtime.manager import Process

_LOG = logging.getLogger(__name__)
_END_SECONDS = 8.0
"""Seconds for a graceful shutdown. After that the work is cancelled, so that the process ends within 10 s."""
_ABORT_SECONDS = 1.0
"""Seconds for the work to end after it was cancelled."""


def serve(run: "Callable[[Process], Awaitable[None]]", options: ProcessOptions) -> None:
    """Connect and run until a signal or an error. A signal sets `stop`; `run` should then return.

    An error at the start ends the process: no kubeconfig, no answer, a kind that is not served, a port in
    use. The user sees it at once, and in a pod the kubelet restarts the process. Later errors, and missing
    permissions, are logged and retried, because they can be fixed meanwhile.

    Raises:
        click.ClickException: the process did not start, or failed: exit status 1 with one sentence.
    """
    from fivespot.adapters.telemetry import logs  # noqa: PLC0415 - not for --help

    logs.configure(options.log_level, options.log_format, unescaped(sys.stderr))
    _allow_all_open_files()
    try:
        asyncio.run(_until_signal(run, options))
    except* FivespotError as group:
        first = group.exceptions[0]
        while isinstance(first, BaseExceptionGroup):
            first = first.exceptions[0]
        raise click.ClickException(_told(first)) from None


def _allow_all_open_files() -> None:
    """Each watch has a connection, and each closed Node a watch. The usual soft limit is only 1,024."""
    with contextlib.suppress(ImportError, OSError, ValueError):
        import resource  # noqa: PLC0415 - not on Windows

        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def _told(error: BaseException) -> str:
    from fivespot.adapters.kube.client.errors import KindNotServed  # noqa: PLC0415 - it is loaded by now

    return f"{error}: 5spot crds | kubectl apply -f -" if isinstance(error, KindNotServed) else str(error)


async def _version(gateway: "Gateway") -> str:
    """Return the server's version. This is the first request, so it also tests the connection."""
    from fivespot.adapters.kube.client.errors import Unavailable  # noqa: PLC0415 - it is loaded by now

    try:
        return str((await gateway.version()).get("gitVersion"))
    except Unavailable as error:
        remedy = "check that the API server runs, and check --kubeconfig and --context"
        raise click.ClickException(f"no answer from {error.message}; {remedy}") from error


async def _until_signal(run: "Callable[[Process], Awaitable[None]]", options: ProcessOptions) -> None:
    from fivespot.adapters.kube.runtime.manager import Process, readiness  # noqa: PLC0415
    from fivespot.adapters.telemetry.metrics import Metrics  # noqa: PLC0415 - half a second that other commands need not pay
    from fivespot.adapters.telemetry.server import serving  # noqa: PLC0415

    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, stop.set)
    async with await options.cluster.connect() as gateway:
        process = Process(gateway, stop, Metrics())
        gateway.answered = process.metrics.answered
        async with serving(
            process.metrics.registry,
            functools.partial(readiness, process),
            address=options.bind_address,
            metrics_port=options.metrics_port,
            health_port=options.health_port,
        ):
            await _finished(asyncio.ensure_future(_work(process, run)), stop)


async def _work(process: "Process", run: "Callable[[Process], Awaitable[None]]") -> None:
    version = await _version(process.gateway)
    _LOG.info("connected to %s, Kubernetes %s", process.gateway.label, version)
    await run(process)


async def _finished(work: "asyncio.Future[None]", stop: asyncio.Event) -> None:
    """Wait for the work. Cancel it if it has not ended _END_SECONDS after `stop`."""
    stopped = asyncio.ensure_future(stop.wait())
    await asyncio.wait((work, stopped), return_when=asyncio.FIRST_COMPLETED)
    stopped.cancel()
    if not work.done():
        _LOG.info("received a signal; shutting down")
        await asyncio.wait((work,), timeout=_END_SECONDS)
    if not work.done():
        work.cancel()
        await asyncio.wait((work,), timeout=_ABORT_SECONDS)
    if work.done() and not work.cancelled():
        work.result()
