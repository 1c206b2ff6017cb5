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
from types import LazyImportType
from typing import Any
lazy import resource

import click

from fivespot.adapters.streams import unescaped
from fivespot.cli.shared.options.process import ProcessOptions, in_pod
from fivespot.core.errors import FivespotError
lazy from fivespot.adapters.kube.client.errors import KindNotServed, LeadershipLost, Throttled, Unavailable
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.adapters.kube.runtime.manager import Process, identity, readiness
lazy from fivespot.adapters.telemetry import logs
lazy from fivespot.adapters.telemetry.metrics import Metrics
lazy from fivespot.adapters.telemetry.server import serving

_LOG = logging.getLogger(__name__)
_SHUTDOWN_SECONDS = 8.0
"""Seconds for a graceful shutdown. After that the work is cancelled, so that the process ends within 10 s."""
_ABORT_SECONDS = 1.0
"""Seconds for the work to end after it was cancelled."""
_RESTART_SECONDS = 1.0
"""Seconds before a restart. An owner may be waiting, and a try without a server costs one request."""
_RETRY_SECONDS = 10.0
"""Seconds before a restart if the server answers, and the last two starts have failed in the same way."""
_OPEN_MAX = 10240
"""The most open files that macOS grants if the hard limit is infinite (setrlimit(2))."""

type Run = "Callable[[Process], Awaitable[None]]"
type AtEnd = "Callable[[Gateway], Awaitable[None]]"


class _NoAnswer(FivespotError):  # noqa: N818 - a fact about the server
    """The API server does not answer the first request."""


def restarts_on_lost_lease(on_lost_lease: str | None, *, trial: bool = False) -> bool:
    """Whether the process restarts itself after a lost Lease, instead of exiting.

    `--on-lost-lease` decides. By default, the process restarts only if a person has started it: on a
    terminal, or as a trial outside a pod. Otherwise it exits, because a kubelet, systemd or a script may rely
    on the exit status 1 (ADR/0063).
    """
    if on_lost_lease is not None:
        return on_lost_lease == "restart"
    return sys.stderr.isatty() or (trial and not in_pod())


def serve(run: Run, options: ProcessOptions, *, restart: bool, at_end: AtEnd | None = None) -> None:
    """Connect and run until a signal or an error. A signal sets `stop`; `run` should then return.

    An error at the start ends the process: no kubeconfig, no answer, a kind that is not served, a port in
    use. The user sees it at once, and in a pod the kubelet restarts the process. Later errors, and missing
    permissions, are logged and retried, because they can be fixed meanwhile.

    With `restart`, a lost Lease does not end the process: `run` is called again, with a new `Process`.
    `at_end` is awaited after the last `run`, however that has ended, but not in a pod without a terminal.

    Raises:
        click.ClickException: the process did not start, or failed: exit status 1 with one sentence.
    """
    logs.configure(options.log_level, options.log_format, unescaped(sys.stderr))
    _allow_all_open_files()
    _resolve_lazy_imports()
    if in_pod() and not sys.stderr.isatty():
        at_end = None
    try:
        asyncio.run(_run_until_signal(run, options, at_end, restart=restart))
    except* FivespotError as group:
        raise click.ClickException(_exit_message(_first_error(group))) from None


def _first_error(error: BaseException) -> BaseException:
    """Return the first error inside nested exception groups, so that the user gets one message."""
    return _first_error(error.exceptions[0]) if isinstance(error, BaseExceptionGroup) else error


def _resolve_lazy_imports() -> None:
    """Import all that our modules may need later: an upgrade replaces their files while the process runs."""
    done: set[str] = set()
    while ours := {name for name in sys.modules if name.startswith("fivespot.")} - done:
        done |= ours
        for value in [value for name in ours for value in vars(sys.modules[name]).values()]:
            if isinstance(value, LazyImportType):
                value.resolve()


def _allow_all_open_files() -> None:
    """Raise the soft limit of open files as far as the system allows.

    Each child cluster needs a connection for each watch and request. The usual soft limit is 1,024, or 256.
    """
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    # macOS refuses an infinite limit. The second value is the most that it grants then.
    for wanted in (hard, max(soft, _OPEN_MAX)):
        with contextlib.suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
            return


def _exit_message(error: BaseException) -> str:
    if isinstance(error, LeadershipLost):
        return f"{error}; restart this process to make it a standby, or use --on-lost-lease restart"
    return f"{error}: 5spot crds | kubectl apply -f -" if isinstance(error, KindNotServed) else str(error)


async def _connect(gateway: Gateway) -> None:
    """Log the server's version. This is the first request, so it also tests the connection."""
    try:
        version = (await gateway.version()).get("gitVersion")
    except Unavailable as error:
        remedy = "check that the API server runs, and check --kubeconfig and --context"
        raise _NoAnswer(f"no answer from {error.message}; {remedy}") from error
    _LOG.info("connected to %s, Kubernetes %s", gateway.label, version)


async def _run_until_signal(
    run: Run, options: ProcessOptions, at_end: AtEnd | None, *, restart: bool
) -> None:
    """Call `run` until it ends, or a signal asks for a graceful shutdown; then await `at_end`."""
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, stop.set)
    hung_up = asyncio.Event()

    def hang_up() -> None:
        hung_up.set()
        stop.set()

    # `at_end` also has to run if the terminal or SSH session closes. Under `nohup`, the signal stays ignored.
    if at_end is not None and signal.getsignal(signal.SIGHUP) == signal.SIG_DFL:
        loop.add_signal_handler(signal.SIGHUP, hang_up)
    # An exec plugin may wait for a login, which a signal has to end.
    connecting = asyncio.ensure_future(options.cluster.connect(restarts_login=True))
    try:
        await _await_or_cancel(connecting, stop, grace=0)
    except FivespotError:
        if not stop.is_set():  # Ctrl-C also reaches the plugin, which may fail before it is cancelled
            raise
    if connecting.done() and not connecting.cancelled() and connecting.exception() is None:
        async with connecting.result() as cluster:
            # With the same identity, a restart need not wait until its own Lease has expired.
            run_once = functools.partial(_run_once, run, options, cluster, stop, identity())
            try:
                await (_run_with_restarts(run_once, stop) if restart else run_once())
            finally:
                if at_end is not None:
                    await at_end(cluster)
    if hung_up.is_set():
        # The parent must still see that this signal has ended the process.
        loop.remove_signal_handler(signal.SIGHUP)
        signal.raise_signal(signal.SIGHUP)


async def _run_with_restarts(run_once: Callable[[], Awaitable[None]], stop: asyncio.Event) -> None:
    """Run the controllers again after each failure, until `run_once` returns or `stop` is set.

    A leader that has lost its Lease thus becomes a standby.
    """
    last_message = ""
    while not stop.is_set():
        try:
            await run_once()
        except* FivespotError as group:
            error_type = type(_first_error(group))
            message = str(_first_error(group))
            is_first_run = not last_message
            # Only the first run can fail for good. Later, even a missing permission or CRD may be temporary,
            # because the API server may be starting.
            if is_first_run and error_type not in (LeadershipLost, Throttled, Unavailable):
                raise
        else:
            return
        is_repeated = message == last_message and error_type is not LeadershipLost
        if not is_repeated and not stop.is_set():
            _LOG.warning("%s; this process does not act now, and keeps trying to restart", message)
        last_message = message
        # Wait longer after a repeated error, to spare the server. If the server does not answer at all, keep
        # the short wait: such a run is cheap, because it ends at its first request.
        backs_off = is_repeated and error_type is not _NoAnswer
        seconds = _RETRY_SECONDS if backs_off else _RESTART_SECONDS
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(stop.wait(), seconds)


async def _run_once(
    run: Run, options: ProcessOptions, cluster: Gateway, stop: asyncio.Event, leader_identity: str
) -> None:
    """Serve metrics and health, and call `run` once.

    Each call makes new connections, caches and metrics, because the old ones are stale after a lost Lease.
    """
    # Do not read the kubeconfig again: its current context may be another cluster by now.
    async with cluster.second_client() as gateway:
        process = Process(gateway, stop, Metrics(), identity=leader_identity)
        gateway.answered = process.metrics.count_api_request  # called with each response
        async with serving(
            process.metrics.registry,
            functools.partial(readiness, process),
            address=options.bind_address,
            metrics_port=options.metrics_port,
            health_port=options.health_port,
        ):
            await _await_or_cancel(asyncio.ensure_future(_connect(gateway)), stop, grace=0)
            if not stop.is_set():
                await _await_or_cancel(asyncio.ensure_future(run(process)), stop, grace=_SHUTDOWN_SECONDS)


async def _await_or_cancel(work: asyncio.Future[Any], stop: asyncio.Event, *, grace: float) -> None:
    """Wait for the work, and raise its error. Cancel it if it has not ended `grace` seconds after `stop`."""
    stopped = asyncio.ensure_future(stop.wait())
    await asyncio.wait((work, stopped), return_when=asyncio.FIRST_COMPLETED)
    stopped.cancel()
    if not work.done():
        _LOG.info("received a signal; shutting down")
        await asyncio.wait((work,), timeout=grace)
    if not work.done():
        work.cancel()
        await asyncio.wait((work,), timeout=_ABORT_SECONDS)
    if work.done() and not work.cancelled():
        work.result()
