"""`5spot status`: the fleet of a cluster at a glance."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from typing import Final

import click

from fivespot.cli.doctor.examination import status_findings
from fivespot.cli.doctor.site import read_site
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_and_user_options, local_child_option
from fivespot.cli.shared.options.election import leader_options
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import ZONE
from fivespot.cli.shared.options.selection import machines_argument, selection_options
from fivespot.cli.shared.printing.output import output_option
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.cli.shared.views.rules.overview import Overview, of_cluster
from fivespot.cli.status.screen import StatusScreen
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.errors import FivespotError, denial_of
from fivespot.core.library.selection import Selection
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
@leader_options
@local_child_option
@click.pass_obj
def command(
    log: RemarkLog,
    selection: Selection,
    watch: bool,
    display_tz: str | None,
    output: str,
    cluster: ClusterAccess,
    allowed: AllowedGroups,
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
        async with cluster.open(allow_local=allow_local_child) as connection:

            async def read() -> Overview:
                async with connection.renewed() as fresh:
                    site = await read_site(fresh, selection, allowed, for_doctor=False)
                    findings = await status_findings(site)
                log.add_denials(each.denial for each in findings)
                return of_cluster(site.fleet, site.now, findings)

            with progress("reading the cluster"):
                first = await read()
            screen = StatusScreen(
                output, display_tz, _describe_scope(selection, connection.gateway.namespace)
            )
            if watch:
                with screen.refreshing():
                    screen.show(first, log.remarks)
                    del first  # free its memory, since the refresh never returns
                    await _refresh_forever(log, read, screen)
            else:
                if not first.fleet.machines and not selection.all_namespaces:
                    log.add([info("NoMachines", "", "To look in all namespaces, add -A.")])
                screen.show(first, log.remarks)
                log.record(first.remarks)

    asyncio.run(run())


def _describe_scope(selection: Selection, default_namespace: str) -> str:
    """Describe the selection for the heading of the output, such as `namespace floor-2 with team=rates`."""
    namespaces_in_names = {key.rpartition("/")[0] for key in selection.full_names(default_namespace)}
    namespaces = namespaces_in_names or {selection.scope(default_namespace) or ""}
    covers_all = "" in namespaces
    noun = "namespaces" if len(namespaces) > 1 else "namespace"
    where = "all namespaces" if covers_all else f"{noun} {join_first_names(namespaces)}"
    return f"{where} with {selection.selector}" if selection.selector else where


async def _refresh_forever(
    log: RemarkLog, read: Callable[[], Awaitable[Overview]], screen: StatusScreen
) -> None:
    refresh_seconds = 0.0
    while True:
        await asyncio.sleep(max(_REFRESH_SECONDS, _PAUSE_FACTOR * refresh_seconds))
        started_at = time.monotonic()
        try:
            screen.show(await read(), log.remarks)
            refresh_seconds = time.monotonic() - started_at
        except FivespotError as error:
            log.add_denials([denial_of(error)])
            screen.show_failure(str(error))
