"""Leader election of a controller process: its options, and the order of start and shutdown."""

import asyncio
import functools
import logging
import os
import secrets
import socket
from collections.abc import Awaitable, Callable, Sequence
from typing import TYPE_CHECKING, Any, Protocol, TypeVar, cast

import attrs
import click

from fivespot.cli.serving import ReportsChecks
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import SYSTEM_NAMESPACE

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway
    from fivespot.adapters.kube.runtime.election.election_state import Timing
    from fivespot.adapters.kube.runtime.election.elector import Elector
    from fivespot.adapters.telemetry.metrics import Metrics
    from fivespot.cli.serving import Process

_LOG = logging.getLogger(__name__)

F = TypeVar("F", bound=Callable[..., Any])
FINISH_SECONDS = 5.0
"""Seconds at shutdown for the reconciles that are in flight. After that, they are cancelled."""


class Controller(ReportsChecks, Protocol):
    """A controller that acts only while this process leads."""

    async def run(self, won: Callable[[], Awaitable[object]]) -> None:
        """Fill the caches, await `won()`, and reconcile until `stop` is called."""

    def stop(self) -> None:
        """Start no more reconciles. `run` returns when those in flight have finished."""


@attrs.frozen(kw_only=True)
class Election:
    """The options of `election_options`.

    Attributes:
        enabled: False if there is only one process.
        name: of the Lease; None for the command's default.
        namespace: of the Lease.
        timing: how long leadership lasts.
    """

    enabled: bool
    name: str | None
    namespace: str
    timing: "Timing"


def lease_options(default_name: str) -> Callable[[F], F]:
    """Add `--lease-name` and `--lease-namespace` to a command.

    Args:
        default_name: the default that the help shows for the name of the Lease.
    """
    name = click.option(
        "--lease-name",
        metavar="NAME",
        envvar="LEASE_NAME",
        show_envvar=True,
        help=f"Name of the Lease.  [default: {default_name}]",
    )
    namespace = click.option(
        "--lease-namespace",
        metavar="NAMESPACE",
        default=SYSTEM_NAMESPACE,
        show_default=True,
        envvar="POD_NAMESPACE",
        show_envvar=True,
        help="Namespace of the Lease.",
    )
    return lambda command: name(namespace(command))


def election_options(default_name: str) -> Callable[[F], F]:
    """Add `--leader-elect` and related options to a command, which gets them as `election`.

    Args:
        default_name: the default that the help shows for the name of the Lease.
    """

    def seconds(flag: str, default: float, text: str) -> Callable[[F], F]:
        return click.option(
            f"--{flag}",
            type=float,
            metavar="SECONDS",
            default=default,
            show_default=True,
            envvar=f"FIVESPOT_{flag.upper().replace('-', '_')}",
            show_envvar=True,
            help=text,
        )

    options = (
        click.option(
            "--instance-count",
            envvar="OPERATOR_INSTANCE_COUNT",
            hidden=True,
            expose_value=False,
            callback=_refuse_shares,
        ),
        click.option(
            "--leader-elect/--no-leader-elect",
            default=True,
            show_default=True,
            envvar="ENABLE_LEADER_ELECTION",
            show_envvar=True,
            help="Elect a leader among the replicas. Only the holder of the Lease acts; the others are standbys.",
        ),
        lease_options(default_name),
        seconds(
            "lease-duration",
            15,
            "A standby takes over if the leader has not renewed the Lease for this time.",
        ),
        seconds("renew-deadline", 10, "The leader stops if it cannot renew the Lease for this time."),
        seconds("retry-period", 2, "Time between two attempts to renew or acquire the Lease."),
    )

    def decorate(command: F) -> F:
        @functools.wraps(command)
        def gathered(
            *,
            leader_elect: bool,
            lease_name: str | None,
            lease_namespace: str,
            lease_duration: float,
            renew_deadline: float,
            retry_period: float,
            **others: Any,
        ) -> Any:
            election = Election(
                enabled=leader_elect,
                name=lease_name,
                namespace=lease_namespace,
                timing=_timing(lease_duration, renew_deadline, retry_period),
            )
            return command(election=election, **others)

        found: Any = gathered
        for option in reversed(options):
            found = option(found)
        return cast("F", found)

    return decorate


def _refuse_shares(_context: click.Context, _option: click.Parameter, value: str | None) -> None:
    """Refuse an instance count above 1.

    finos/5-spot could divide a fleet among instances. Here, each instance would handle all machines.
    """
    if value is not None and value.strip() not in ("", "1"):
        message = (
            f"{value} is refused: replicas do not share the machines, because one leader handles up to 10,000; "
            "unset the variable, and run replicas with leader election"
        )
        raise click.BadParameter(message, param_hint="'OPERATOR_INSTANCE_COUNT'")


def _timing(lease_duration: float, renew_deadline: float, retry_period: float) -> "Timing":
    from fivespot.adapters.kube.runtime.election.election_state import Timing  # noqa: PLC0415 - not for --help

    try:
        return Timing(lease_duration=lease_duration, renew_deadline=renew_deadline, retry_period=retry_period)
    except InvalidSpec as error:
        option = f"--{error.field.replace('_', '-')}"
        message = f"{error.value:g} is refused: {error.remedy}"
        raise click.BadParameter(message, param_hint=f"'{option}'") from error


def identity() -> str:
    """Return the identity of this process: OPERATOR_INSTANCE_ID, else POD_NAME, else the host name; and a random suffix.

    Without the suffix it would not be unique: a restarted container keeps the name of its pod, and a Deployment may give
    all its pods the same OPERATOR_INSTANCE_ID.
    """
    named = os.environ.get("OPERATOR_INSTANCE_ID") or os.environ.get("POD_NAME") or socket.gethostname()
    return f"{named}_{secrets.token_hex(4)}"


async def lead(
    process: "Process",
    controllers: Sequence[Controller],
    *,
    election: Election,
    default_name: str,
    patience: float = FINISH_SECONDS,
) -> None:
    """Run controllers while this process leads, or at once if there is no election, until `process.stop` is set.

    At shutdown, the controllers finish the reconciles in flight, and then the Lease is released. If that takes more than
    `patience` seconds, or if a controller fails, the Lease is left to expire: a cancelled request may still be applied.

    Raises:
        LeadershipLost: this process led, and no longer does.
        LeaseNamespaceMissing: the Lease's namespace does not exist.
        ExceptionGroup: the errors of the controllers.
    """
    who = identity()
    elector = _elector(process.gateway, election, default_name, who) if election.enabled else None
    _describe(process.metrics, who, elector)
    process.reporting += controllers
    won, elected = _alone(process.gateway, election, default_name, elector)
    work = asyncio.ensure_future(_run_all(controllers, won))
    electing = asyncio.ensure_future(elected())
    asked = asyncio.ensure_future(process.stop.wait())
    try:
        await asyncio.wait((work, electing, asked), return_when=asyncio.FIRST_COMPLETED)
        if asked.done() and not work.done() and (elector is None or elector.leads()):
            for controller in controllers:
                controller.stop()
            await asyncio.wait((work, electing), timeout=patience, return_when=asyncio.FIRST_COMPLETED)
            if not work.done():
                _LOG.warning(
                    "cancelled reconciles that did not finish in time; the Lease was not released, and a standby takes over when it expires"
                )
    finally:
        finished = work.done()
        await _cancelled(work, electing, asked)
    if not electing.cancelled():
        electing.result()
    if finished:
        work.result()
        if elector is not None:
            await elector.release()


def _describe(metrics: "Metrics", who: str, elector: "Elector | None") -> None:
    """Add the metrics that every controller process has: version, tzdata and leadership."""
    from fivespot._version import VERSION  # noqa: PLC0415 - only when it runs
    from fivespot.adapters.telemetry.metrics import Sample, State  # noqa: PLC0415
    from fivespot.core.zones import tzdata_version  # noqa: PLC0415

    def leads() -> list[Sample]:
        return [Sample((), elector is None or elector.leads())]

    metrics.info("controller", "This process.", {"version": VERSION, "instance_id": who})
    metrics.info("tzdata", "The time zone data in use.", {"version": tzdata_version()})
    metrics.watch_state(State("is_leader", "1 if this process leads.", (), leads))


def _elector(gateway: "Gateway", election: Election, default_name: str, who: str) -> "Elector":
    from fivespot.adapters.clock import BootClock  # noqa: PLC0415 - only when it runs
    from fivespot.adapters.kube.runtime.election.elector import Elector  # noqa: PLC0415

    elector = Elector(
        gateway.unfenced,
        BootClock(),
        identity=who,
        namespace=election.namespace,
        name=election.name or default_name,
        timing=election.timing,
    )
    # Set the fence before the clients of child clusters are created, because they copy it from the gateway.
    gateway.fence = elector.left
    return elector


def _alone(
    gateway: "Gateway", election: Election, default_name: str, elector: "Elector | None"
) -> tuple[Callable[[], Awaitable[object]], Callable[[], Awaitable[object]]]:
    """Return two functions: one waits until this process leads, the other runs the election.

    Both make sure that no other installation leads at the same time. `elector` is None without an election.
    """
    if elector is None:
        return no_election, asyncio.Event().wait
    from fivespot.adapters.clock import BootClock  # noqa: PLC0415 - only when it runs
    from fivespot.adapters.kube.runtime.election.installations import OtherInstallations  # noqa: PLC0415

    others = OtherInstallations(
        gateway.unfenced,
        BootClock(),
        namespace=election.namespace,
        name=election.name or default_name,
        timing=election.timing,
    )

    standing = asyncio.Event()

    async def won() -> None:
        standing.set()
        await elector.won()
        await others.refuse_second()

    async def elected() -> None:
        # Wait until a controller wants to lead. If its CRD is missing, that error is then the only message.
        await standing.wait()
        await others.stand_by()
        await elector.run()

    return won, elected


async def _run_all(controllers: Sequence[Controller], won: Callable[[], Awaitable[object]]) -> None:
    async with asyncio.TaskGroup() as group:
        for controller in controllers:
            group.create_task(controller.run(won))


async def no_election() -> None:
    """Return at once: without an election, this process always leads."""


async def _cancelled(*tasks: "asyncio.Future[Any]") -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
