"""The options of the leader election."""

import functools
from collections.abc import Callable
from typing import Any, cast

import attrs
import click

from fivespot.adapters.options import F, setting, with_options
from fivespot.cli.shared.connection import LeaseName
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.options.instants import SECONDS
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import LEADER_LEASE, SYSTEM_NAMESPACE
lazy from fivespot.adapters.kube.runtime.election.election_state import Timing
lazy from fivespot.adapters.kube.runtime.manager import Election


def _lease_options(default_name: str) -> Callable[[F], F]:
    """Add `--lease-name` and `--lease-namespace`. The help shows `default_name` as the name's default."""
    name = setting(
        "--lease-name",
        metavar="NAME",
        envvar="LEASE_NAME",
        help=f"Name of the Lease.  [default: {default_name}]",
    )
    namespace = setting(
        "--lease-namespace",
        metavar="NAMESPACE",
        default=SYSTEM_NAMESPACE,
        envvar="POD_NAMESPACE",
        help="Namespace of the Lease.",
    )
    return lambda command: name(namespace(command))


def leader_options(command: F) -> F:
    """Add the options of the controller's Lease, as a part of `cluster`. Put it below `cluster_options`."""

    @_lease_options(LEADER_LEASE)
    @functools.wraps(command)
    def gathered(
        *args: Any, cluster: ClusterAccess, lease_name: str | None, lease_namespace: str, **others: Any
    ) -> Any:
        lease = LeaseName(lease_namespace, lease_name or LEADER_LEASE)
        return command(*args, cluster=attrs.evolve(cluster, lease=lease), **others)

    return cast("F", gathered)


def election_options(default_name: str) -> Callable[[F], F]:
    """Add `--leader-elect` and related options to a command, which gets `election` and `on_lost_lease`.

    Args:
        default_name: the default that the help shows for the name of the Lease.
    """

    def duration_option(flag: str, default: float, finos_variable: str, text: str) -> Callable[[F], F]:
        return setting(
            f"--{flag}",
            type=SECONDS,
            metavar="SECONDS",
            default=default,
            envvar=[f"FIVESPOT_{flag.upper().replace('-', '_')}", finos_variable],
            help=text,
        )

    options = (
        click.option(
            "--instance-count",
            envvar="OPERATOR_INSTANCE_COUNT",
            hidden=True,
            expose_value=False,
            callback=_refuse_several_instances,
        ),
        setting(
            "--leader-elect/--no-leader-elect",
            default=True,
            envvar="ENABLE_LEADER_ELECTION",
            help="Elect a leader among the replicas. Only the holder of the Lease acts; "
            "the others are standbys.",
        ),
        _lease_options(default_name),
        duration_option(
            "lease-duration",
            15,
            "LEASE_DURATION_SECONDS",
            "A standby takes over if the leader has not renewed the Lease for this time.",
        ),
        duration_option(
            "renew-deadline",
            10,
            "LEASE_RENEW_DEADLINE_SECONDS",
            "The leader stops if it cannot renew the Lease for this time.",
        ),
        duration_option(
            "retry-period",
            2,
            "LEASE_RETRY_PERIOD_SECONDS",
            "Time between two attempts to renew or acquire the Lease.",
        ),
        setting(
            "--on-lost-lease",
            type=click.Choice(["exit", "restart"]),
            envvar="FIVESPOT_ON_LOST_LEASE",
            help="What a leader does after it has lost the Lease and stopped: exit with status 1, or wait "
            "for the API server and restart as a standby.  [default: restart if standard error is a "
            "terminal, and with --with-providers outside a pod; else exit]",
        ),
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

        return with_options(gathered, *options)

    return decorate


def _refuse_several_instances(_context: click.Context, _option: click.Parameter, value: str | None) -> None:
    """Refuse an instance count above 1.

    finos/5-spot could divide a fleet among instances. Here, each instance would handle all machines.
    """
    if value is not None and value.strip() not in ("", "1"):
        message = (
            f"{value} is refused: replicas do not share the machines, because one leader handles up to "
            "10,000; unset the variable, and run replicas with leader election"
        )
        raise click.BadParameter(message, param_hint="'OPERATOR_INSTANCE_COUNT'")


def _timing(lease_duration: float, renew_deadline: float, retry_period: float) -> Timing:
    try:
        return Timing(lease_duration=lease_duration, renew_deadline=renew_deadline, retry_period=retry_period)
    except InvalidSpec as error:
        option = f"--{error.field.replace('_', '-')}"
        message = f"{error.value:g} is refused: {error.remedy}"
        raise click.BadParameter(message, param_hint=f"'{option}'") from error
