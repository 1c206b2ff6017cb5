"""`5spot status`: the fleet of a cluster at a glance."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from typing import Final

import click

from fivespot.cli.shared.fleets.in_cluster import read_fleet
from fivespot.cli.shared.health.obstacles import read_obstacles_and_owners, with_unreported_agents
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_and_user_options, local_child_option
from fivespot.cli.shared.options.election import lease_options
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import ZONE, current_time, use_sandbox_clock_if_any
from fivespot.cli.shared.options.selection import machines_argument, selection_options
from fivespot.cli.shared.printing.output import output_option
from fivespot.cli.shared.printing.remarks import deferred_remarks, echo_remarks, record_remarks
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.views.rules.overview import Overview, of_cluster
from fivespot.cli.status.screen import StatusScreen
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.errors import FivespotError
from fivespot.core.library.selection import Selection
from fivespot.core.names import LEADER_LEASE
from fivespot.core.public.remarks import info
from fivespot.core.texts.phrases import join_first_names

_REFRESH_SECONDS: Final = 2.0
_PAUSE_FACTOR: Final = 5
"""--watch waits at least this many times as long as a refresh took, to limit the load on the API server."""


@click.command("status")
@machines_argument
@selection_options()
@click.option(
    "--watch", "-w", is_flag=True, help="Refresh every few seconds, until Ctrl-C.  [default: print once]"
)
@click.option("--display-tz", type=ZONE, help="Time zone of the times.  [default: that of most machines]")
@output_option("text", "json", "html")
@cluster_and_user_options
@group_options
@lease_options(LEADER_LEASE)
@local_child_option
def command(
    selection: Selection,
    watch: bool,
    display_tz: str | None,
    output: str,
    cluster: ClusterAccess,
    allowed: AllowedGroups,
    lease_name: str | None,
    lease_namespace: str,
    allow_local_child: bool,
) -> None:
    """Show the fleet of a cluster: totals, what needs attention and its remedy, and the next changes.

    -o html prints a page with the present and the next seven days: `5spot status -A -o html > week.html`.

    In an outage, it reads the Nodes, and names the owners whose requests wait. For a child cluster, it uses
    the kubeconfig in the machine's Secret.

    The command only reads. Its exit status is 0 even if something needs attention; `5spot doctor` checks
    more, and fails then.
    """
    if watch and output == "html":
        raise click.UsageError("--watch and -o html exclude each other; remove one of them")

    async def run() -> None:
        async with await cluster.connect() as gateway:

            async def read() -> Overview:
                await use_sandbox_clock_if_any(gateway)
                fleet = await read_fleet(gateway, selection, allowed)
                obstacles = await read_obstacles_and_owners(
                    gateway, fleet.machines, lease_namespace, lease_name, allow_local=allow_local_child
                )
                obstacles = await with_unreported_agents(gateway, fleet.machines, obstacles, current_time())
                return of_cluster(fleet, current_time(), obstacles)

            with progress("reading the cluster"):
                first = await read()
            screen = StatusScreen(output, display_tz, _describe_scope(selection, gateway.namespace))
            if watch:
                with screen.refreshing():
                    screen.show(first)
                    del first  # free its memory, since the refresh never returns
                    await _refresh_forever(read, screen)
            else:
                with deferred_remarks():
                    if not first.fleet.machines and not selection.all_namespaces:
                        echo_remarks([info("NoMachines", "", "To look in all namespaces, add -A.")])
                    screen.show(first)
                record_remarks(first.remarks)

    asyncio.run(run())


def _describe_scope(selection: Selection, default_namespace: str) -> str:
    """Describe the selection for the heading of the output, such as `namespace floor-2 with team=rates`."""
    namespaces_in_names = {key.rpartition("/")[0] for key in selection.full_names(default_namespace)}
    namespaces = namespaces_in_names or {selection.scope(default_namespace) or ""}
    covers_all = "" in namespaces
    noun = "namespaces" if len(namespaces) > 1 else "namespace"
    where = "all namespaces" if covers_all else f"{noun} {join_first_names(namespaces)}"
    return f"{where} with {selection.selector}" if selection.selector else where


async def _refresh_forever(read: Callable[[], Awaitable[Overview]], screen: StatusScreen) -> None:
    refresh_seconds = 0.0
    while True:
        await asyncio.sleep(max(_REFRESH_SECONDS, _PAUSE_FACTOR * refresh_seconds))
        started_at = time.monotonic()
        try:
            screen.show(await read())
            refresh_seconds = time.monotonic() - started_at
        except FivespotError as error:
            screen.show_failure(str(error))
