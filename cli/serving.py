"""Runs long-running commands: one event loop, logs on standard error, /metrics and /healthz, and a graceful shutdown.

The leader election is in `leading.py`, and the controllers are in `adapters/kube/control/`.
"""

import asyncio
import functools
import logging
import os
import signal
from collections.abc import Awaitable, Callable, Sequence
from typing import TYPE_CHECKING, Any, Protocol, TypeVar, cast

import attrs
import click

from fivespot.cli.options.cluster import ClusterAccess, cluster_options
from fivespot.core.errors import FivespotError

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway
    from fivespot.adapters.telemetry.health import Check
    from fivespot.adapters.telemetry.logs import Format
    from fivespot.adapters.telemetry.metrics import Metrics

_LOG = logging.getLogger(__name__)
F = TypeVar("F", bound=Callable[..., Any])
_END_SECONDS = 8.0
"""Seconds for a graceful shutdown. After that the work is cancelled, so that the process ends within 10 s."""
_ABORT_SECONDS = 1.0
"""Seconds for the work to end after it was cancelled."""
_REACHED_SECONDS = 30.0
"""For so many seconds after its last byte, the API server counts as reachable. After that, /readyz sends it a request."""
_PROBE_SECONDS = 5.0
_METRICS_PORT, _HEALTH_PORT = 8080, 8081


class ReportsChecks(Protocol):
    """A part of the process that has checks for /readyz."""

    def checks(self) -> "list[Check]":
        """Return the checks that have to pass for the process to be ready."""


@attrs.frozen(kw_only=True)
class ProcessOptions:
    """The options of `process_options`.

    Attributes:
        metrics_port: of /metrics; None if it is not served.
        health_port: of /healthz and /readyz; None if they are not served.
        bind_address: the address on which both ports listen.
    """

    cluster: ClusterAccess
    log_level: str
    log_format: "Format"
    metrics_port: int | None
    health_port: int | None
    bind_address: str


@attrs.define
class Process:
    """The objects that a running command uses.

    Attributes:
        gateway: the client for the management cluster.
        stop: set when the process gets a signal to end.
        metrics: the metrics of /metrics.
        reporting: the parts whose checks /readyz shows.
    """

    gateway: "Gateway"
    stop: asyncio.Event
    metrics: "Metrics"
    reporting: list[ReportsChecks] = attrs.field(factory=list)


def process_options(command: F) -> F:
    """Add `--kubeconfig`, `--log-level`, `--metrics-port` and so on to a command, which gets them as `process`."""

    def port(flag: str, default: int, variable: str, shown: str) -> Callable[[F], F]:
        return click.option(
            flag,
            type=click.IntRange(0, 65535),
            metavar="PORT",
            envvar=variable,
            show_envvar=True,
            callback=lambda _context, _option, given: _port(given, default),
            help=f"Serve {shown} on this port; 0 turns it off.  [default: {default} in a pod, else 0]",
        )

    options = (
        click.option(
            "--log-level",
            type=click.Choice(["debug", "info", "warning", "error"]),
            default="info",
            show_default=True,
            envvar="FIVESPOT_LOG_LEVEL",
            show_envvar=True,
            help="Lowest level of the messages to log on standard error.",
        ),
        click.option(
            "--log-format",
            type=click.Choice(["auto", "text", "json"]),
            default="auto",
            show_default=True,
            envvar="FIVESPOT_LOG_FORMAT",
            show_envvar=True,
            help="Format of the log; auto is text on a terminal, else JSON.",
        ),
        port("--metrics-port", _METRICS_PORT, "METRICS_PORT", "/metrics"),
        port("--health-port", _HEALTH_PORT, "HEALTH_PORT", "/healthz and /readyz"),
        click.option(
            "--bind-address",
            metavar="ADDRESS",
            default="0.0.0.0",  # noqa: S104 - a kubelet and a Prometheus ask from outside
            show_default=True,
            envvar="FIVESPOT_BIND_ADDRESS",
            show_envvar=True,
            help="Address on which the metrics port and the health port listen.",
        ),
    )

    @functools.wraps(command)
    def gathered(**given: Any) -> Any:
        process = {field.name: given.pop(field.name) for field in attrs.fields(ProcessOptions)}
        return command(process=ProcessOptions(**process), **given)

    found: Any = gathered
    for option in reversed(options):
        found = option(found)
    return cluster_options(cast("F", found))


def _port(given: int | None, in_a_pod: int) -> int | None:
    """Return the port to listen on. There is a default only in a pod: elsewhere, two processes may share one machine."""
    if given is None:
        return in_a_pod if "KUBERNETES_SERVICE_HOST" in os.environ else None
    return given or None


def serve(run: "Callable[[Process], Awaitable[None]]", options: ProcessOptions) -> None:
    """Connect and run until a signal or an error. A signal sets `stop`; `run` should then return.

    An error at the start ends the process: no kubeconfig, no answer, a kind that is not served, a port in use. The user
    sees it at once, and in a pod the kubelet restarts the process. Later errors, and missing permissions, are logged and
    retried, because they can be fixed meanwhile.

    Raises:
        click.ClickException: the process could not start, or ended with an error: exit status 1 with one sentence.
    """
    from fivespot.adapters.telemetry import logs  # noqa: PLC0415 - not for --help

    logs.configure(options.log_level, options.log_format)
    try:
        asyncio.run(_until_signal(run, options))
    except* FivespotError as group:
        first = group.exceptions[0]
        while isinstance(first, BaseExceptionGroup):
            first = first.exceptions[0]
        raise click.ClickException(_told(first)) from None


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
            functools.partial(_checks, process),
            address=options.bind_address,
            metrics_port=options.metrics_port,
            health_port=options.health_port,
        ):
            await _finished(asyncio.ensure_future(_work(process, run)), stop)


async def _work(process: Process, run: "Callable[[Process], Awaitable[None]]") -> None:
    version = await _version(process.gateway)
    _LOG.info("connected to %s, Kubernetes %s", process.gateway.server, version)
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


async def _checks(process: Process) -> "Sequence[Check]":
    return [await _reached(process.gateway), *(check for of in process.reporting for check in of.checks())]


async def _reached(gateway: "Gateway") -> "Check":
    """Check whether the API server is reachable. A quiet cluster sends something only once a minute, so ask if necessary."""
    from fivespot.adapters.kube.client.errors import ApiError  # noqa: PLC0415 - it is loaded by now
    from fivespot.adapters.telemetry.health import Check  # noqa: PLC0415

    if gateway.silence < _REACHED_SECONDS:
        return Check("api")
    try:
        async with asyncio.timeout(_PROBE_SECONDS):
            await gateway.unfenced.version()
    except (ApiError, TimeoutError) as error:
        return Check("api", str(error) or f"no answer within {_PROBE_SECONDS:g} s")
    return Check("api")
