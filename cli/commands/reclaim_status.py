"""`5spot reclaim status`: list the reclaimed machines, and in an outage the owners whose requests wait."""

import asyncio
from collections.abc import Iterator

import attrs
import click

from fivespot.cli.shared.changes.machines import (
    MachineResult,
    Outcomes,
    echo_notes,
    remarks_and_outages,
    text_for_way_of_lending,
)
from fivespot.cli.shared.health.rules.outages import Outages, WaitingOwner, node_outage
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_and_user_options, local_child_option
from fivespot.cli.shared.options.election import leader_options
from fivespot.cli.shared.options.selection import machines_argument, selection_options
from fivespot.cli.shared.printing.output import echo_json, instant_or_null, output_option
from fivespot.cli.shared.printing.remarks import on_one_line
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reclaim import messages
from fivespot.core.decision.reclaim.manual import ReclaimedMachine, reclaimed, release_command
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.selection import Selection
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.texts.tables import aligned_lines
from fivespot.core.times.instant import format_instant
lazy from fivespot.cli.shared.fleets.in_cluster import read_machines
lazy from fivespot.cli.shared.health.outages import read_outages, with_waiting_owners


@click.command("status", short_help="List the reclaimed machines.")
@machines_argument
@selection_options("all namespaces")
@output_option("table", "json")
@cluster_and_user_options
@leader_options
@local_child_option
@click.pass_obj
def command(
    log: RemarkLog,
    selection: Selection,
    output: str,
    cluster: ClusterAccess,
    allow_local_child: bool,
) -> None:
    """List the reclaimed machines, with the reason, start and end of each reclaim, and the command that
    releases the machine.

    In an outage, the command warns you, and names the owners whose requests wait. The state of a plain Node
    that the controller cannot act on is `unknown`.
    """
    wanted = attrs.evolve(selection, all_namespaces=not selection.scope())

    async def read() -> tuple[Fleet, Outages]:
        async with cluster.open(allow_local=allow_local_child) as connection:
            with progress("reading machines"):
                fleet = await read_machines(connection.gateway, wanted)
                views = [each.view for each in fleet.machines]
                return fleet, await with_waiting_owners(
                    connection, views, await read_outages(connection, views)
                )

    fleet, outages = asyncio.run(read())
    log.echo(warning("ObjectUnreadable", "", str(problem)) for problem in fleet.problems)
    machines = [each.view for each in fleet.machines]
    with_states = []
    for machine in machines:
        reclaim = reclaimed(machine)
        if reclaim is not None:
            with_states.append((reclaim, _state(machine, reclaim)))
    # `echo_notes` prints the warnings of commands that change machines, so report each machine as unchanged.
    results = [
        MachineResult(machine.metadata.key, "unchanged", "", remarks=[outage.remark])
        for machine in machines
        if (outage := node_outage(machine))
    ]
    outcomes = Outcomes(results, outages)
    running_pods = [on_one_line(remark) for machine in machines for remark in _running_pods(machine)]
    waiting = [on_one_line(attrs.evolve(each.finding, subject="", remedy="")) for each in outages.waiting]
    if output == "json":
        echo_json(
            {
                "machines": [_as_json(reclaim, state) for reclaim, state in with_states],
                **remarks_and_outages(log, outcomes, [*waiting, *running_pods]),
                **_causes_as_json(machines, outages),
            }
        )
    else:
        _print_table(with_states, outages)
        log.echo(running_pods)
    echo_notes(log, outcomes)
    log.echo(waiting)


def _state(machine: MachineView, reclaim: ReclaimedMachine) -> str:
    """Return the column STATE. A status may be stale while the controller cannot act on a plain Node."""
    if machine.intent.node_name and node_outage(machine):
        return "unknown"
    return "leaving" if reclaim.leaving else "out"


def _causes_as_json(machines: list[MachineView], outages: Outages) -> dict[str, object]:
    fields = {
        "outages": {each.metadata.key: causes for each in machines if (causes := outages.causes(each))},
        "waiting": [*map(_waiting_as_json, outages.waiting)],
    }
    return {key: values for key, values in fields.items() if values}


def _waiting_as_json(owner: WaitingOwner) -> dict[str, object]:
    return {
        "machine": owner.machine,
        "node": owner.node,
        "reason": owner.request.reason,
        "since": instant_or_null(owner.request.at),
    }


def _as_json(reclaim: ReclaimedMachine, state: str) -> dict[str, object]:
    return {
        "machine": f"{reclaim.namespace}/{reclaim.name}",
        "state": state,
        "reason": reclaim.reason,
        "since": format_instant(reclaim.since),
        "until": instant_or_null(reclaim.until),
        "nextWindow": reclaim.next_window,
        "runningPods": reclaim.running_pods,
        **({"ends": reclaim.ends} if reclaim.ends else {}),
        **({"keptUntil": format_instant(reclaim.kept_until)} if reclaim.kept_until else {}),
    }


def _until(reclaim: ReclaimedMachine) -> str:
    ends = (
        reclaim.owner_condition_text,
        format_instant(reclaim.until) if reclaim.until else "",
        "next window" if reclaim.next_window else "",
    )
    kept = f"; the owner keeps it until {format_instant(reclaim.kept_until)}" if reclaim.kept_until else ""
    return (", or ".join(filter(None, ends)) or "you release it") + kept


def _print_table(with_states: list[tuple[ReclaimedMachine, str]], outages: Outages) -> None:
    """Print the table. In an outage, an empty one proves nothing: no status shows the waiting requests."""
    rows = [
        (
            f"{reclaim.namespace}/{reclaim.name}",
            state,
            reclaim.reason,
            format_instant(reclaim.since.replace(microsecond=0)),
            _until(reclaim),
            release_command(reclaim.namespace, reclaim.name),
        )
        for reclaim, state in with_states
    ]
    head = ("MACHINE", "STATE", "REASON", "SINCE", "UNTIL", "RELEASE WITH")
    if rows:
        click.echo("\n".join(aligned_lines([head, *rows])))
    elif outages.no_leader or outages.waiting or outages.unread_nodes:
        click.echo("No reclaim is on record, but an outage keeps requests from being answered.")
    else:
        click.echo("No machine is reclaimed.")


def _running_pods(machine: MachineView) -> Iterator[Remark]:
    """Yield which pods may still run on the Node of a reclaimed machine.

    The table alone would suggest that the owner has the whole host back.
    """
    if (reclaim := reclaimed(machine)) is None:
        return
    key = machine.metadata.key
    # On a plain Node, a hold begins before the kubelet has confirmed that the pods have ended. Quote the
    # condition NodeUndisturbed too, because it is set while the closed Node has pods.
    if undisturbed := condition(machine.status.conditions, reasons.NODE_UNDISTURBED):
        yield info(undisturbed.reason, "", f"{key}: {undisturbed.message}", machines=[key])
    if pods := reclaim.running_pods:
        on_plain_node = f"these pods may still run on the closed Node: {join_first_names(pods, 10)}"
        text = text_for_way_of_lending(machine, messages.running_until_reset(pods), on_plain_node)
        yield info("PodsMayStillRun", "", f"{key}: {text}", machines=[key])
