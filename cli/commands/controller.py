"""`5spot controller`: the machine controller."""

import asyncio
import logging
import os
from collections.abc import Callable
from datetime import timedelta

import click

from fivespot.adapters.options import F, setting
from fivespot.cli.commands import provider
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.options.cluster import local_child_option
from fivespot.cli.shared.options.election import election_options
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import SPAN
from fivespot.cli.shared.options.process import ProcessOptions, process_options
from fivespot.cli.shared.process import restarts_on_lost_lease, serve
from fivespot.core.names import LEADER_LEASE
lazy from fivespot.adapters.clock import SystemClock
lazy from fivespot.adapters.kube.client.errors import ApiError
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.adapters.kube.control.machine.controller import MachineController
lazy from fivespot.adapters.kube.runtime.manager import Election, Process, lead
lazy from fivespot.cli.controller.warning import warn_of_lent_nodes
lazy from fivespot.cli.shared.health.kinds import read_kind
lazy from fivespot.cli.shared.health.rules.checks import KIND_NOT_SERVED
lazy from fivespot.cli.shared.health.unchecked import could_not_check
lazy from fivespot.core.api.allowed import AllowedGroups
lazy from fivespot.core.api.kinds import scheduled_machine
lazy from fivespot.core.decision.observation import MachineView
lazy from fivespot.core.decision.policy import Policy
lazy from fivespot.core.public.remarks import Level
lazy from fivespot.core.reconcile.caps import Caps, Stage

_LOG = logging.getLogger(__name__)


def cap_option(flag: str, text: str) -> Callable[[F], F]:
    """Return a click option for a concurrency limit, such as `--max-draining`. The default is no limit."""
    return setting(
        flag,
        type=click.IntRange(1),
        metavar="COUNT",
        envvar=f"FIVESPOT_{flag.removeprefix('--').upper().replace('-', '_')}",
        help=f"{text}  [default: no limit]",
    )


@click.group("controller")
def command() -> None:
    """Run the machine controller."""


@command.command("run", short_help="Create and delete machines, as their schedules say.")
@click.option(
    "--with-providers",
    is_flag=True,
    help="Also do the work of `5spot provider run`, with its Lease and without Prometheus: "
    "for a trial or a systemd service.  [default: no]",
)
@process_options
@local_child_option
@group_options
@setting(
    "--force-finalizer-on-timeout",
    is_flag=True,
    envvar=["FIVESPOT_FORCE_FINALIZER_ON_TIMEOUT", "FORCE_FINALIZER_ON_TIMEOUT"],
    help="Remove the finalizer of a deleted ScheduledMachine 10 minutes after the deadline of its removal, "
    "even if objects of its host remain.  [default: no]",
)
@setting(
    "--workers",
    type=click.IntRange(1, 64),
    metavar="COUNT",
    default=8,
    envvar="FIVESPOT_WORKERS",
    help="How many machines the controller reconciles at the same time. "
    "Urgent machines and waiting namespaces get spare workers.",
)
@setting(
    "--unsteady-window",
    type=SPAN,
    metavar="DURATION",
    default="10m",
    envvar="FIVESPOT_UNSTEADY_WINDOW",
    help="If a provider's answer changes for the third time within this window, begin no loan until "
    "its answer has been the same for as long. An inactive answer still ends a loan at once. Announced "
    "changes, and those after an edit of the provider, do not count. 0s turns this off.",
)
@setting(
    "--replace-after",
    type=SPAN,
    metavar="DURATION",
    default="5m",
    envvar="FIVESPOT_REPLACE_AFTER",
    help="Replace a Machine that has not joined if its provider has reported a failure for this long. "
    "The time doubles with each replacement, up to 1h.",
)
@setting(
    "--history/--no-history",
    default=True,
    envvar="FIVESPOT_HISTORY",
    help="Keep the last windows and months of each machine in its status, for `5spot history`. "
    "--no-history also deletes the existing records, forgets past reclaims, "
    "and keeps the owners' programs out of Events and the log.",
)
@cap_option("--max-provisioning", "How many machines may join at the same time, in all clusters together.")
@cap_option("--max-provisioning-per-cluster", "How many machines may join one cluster at the same time.")
@cap_option(
    "--max-draining",
    "How many machines may be drained at the same time, in all clusters together. Urgent removals, "
    "such as reclaims, never wait.",
)
@cap_option("--max-draining-per-cluster", "How many machines of one cluster may be drained at the same time.")
@election_options(LEADER_LEASE)
def run(
    with_providers: bool,
    process: ProcessOptions,
    allow_local_child: bool,
    allowed: AllowedGroups,
    force_finalizer_on_timeout: bool,
    workers: int,
    unsteady_window: timedelta,
    replace_after: timedelta,
    history: bool,
    max_provisioning: int | None,
    max_provisioning_per_cluster: int | None,
    max_draining: int | None,
    max_draining_per_cluster: int | None,
    election: Election,
    on_lost_lease: str | None,
) -> None:
    """Lend hosts and give them back, as their schedules and owners say: open and close plain Nodes, and
    create and delete Machines of Cluster API. The command runs until you stop it.

    If the controller cannot start, it exits with status 1 and a message. Possible causes: there is no
    kubeconfig, the API server does not respond, or the CRD of ScheduledMachine is not installed.

    After the start, the controller retries if the API server does not respond or if a permission is missing.
    The log names the verb and the resource to grant. After SIGTERM or Ctrl-C, the controller shuts down
    gracefully and exits with status 0. Open Nodes stay open: outside a pod, the last lines of the log name
    them, with the command that closes each one.

    You can run several replicas. Only the leader acts. The others are standbys: they keep their caches up to
    date. A leader that loses the Lease, as in an outage of the API server, stops at once. In a terminal or a
    trial, it then restarts as a standby; else it exits with status 1 (--on-lost-lease). A leader that shuts
    down gracefully releases the Lease, and a standby takes over at once.
    """
    # The machines in the cache when the controller last stopped; None until it has run once. With them,
    # `at_end` can name the lent Nodes even if the API server does not respond.
    last_seen: list[MachineView] | None = None

    async def at_end(gateway: Gateway) -> None:
        """Before the process exits, warn of the Nodes that stay lent: this process no longer closes them."""
        if last_seen is not None:
            await warn_of_lent_nodes(gateway, allowed, last_seen)

    async def run_controllers(running: Process) -> None:
        nonlocal last_seen
        if version := os.environ.get("CAPI_MACHINE_API_VERSION"):
            _LOG.warning(
                "CAPI_MACHINE_API_VERSION=%s is ignored: the controller asks the API server; unset it",
                version,
            )
        kind = scheduled_machine(allowed)
        try:
            crd_check = (await read_kind(Connection(running.gateway), kind)).checked(needed=True)
        except ApiError as error:
            crd_check = could_not_check(kind.name, error)
        # Do not warn of a missing CRD here: the controller exits with its own message about that.
        if crd_check.level >= Level.WARNING and crd_check.code != KIND_NOT_SERVED:
            _LOG.warning("%s: %s; %s", crd_check.subject, crd_check.text, crd_check.remedy)
        controller = MachineController(
            running.gateway,
            SystemClock(),
            policy=Policy(
                force_finalizer_on_timeout=force_finalizer_on_timeout,
                unsteady_window=unsteady_window,
                replace_after=max(replace_after, timedelta(seconds=1)),
            ),
            allowed=allowed,
            allow_local_child=allow_local_child,
            workers=workers,
            caps={
                Stage.PROVISIONING: Caps(overall=max_provisioning, per_cluster=max_provisioning_per_cluster),
                Stage.DRAINING: Caps(overall=max_draining, per_cluster=max_draining_per_cluster),
            },
            metrics=running.metrics,
            keeps_records=history,
        )
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(lead(running, [controller], election=election, default_name=LEADER_LEASE))
                if with_providers:
                    group.create_task(provider.run_providers_in_controller(running, election))
        finally:
            # After a restart, the controller may stop before it has listed any machine. Keep the older list.
            last_seen = controller.machines() or last_seen or []

    serve(
        run_controllers,
        process,
        restart=restarts_on_lost_lease(on_lost_lease, trial=with_providers),
        at_end=at_end,
    )
