"""`5spot reclaim`: get machines back from their cluster at once, and release them afterwards."""

import asyncio
import contextlib
import functools
from collections.abc import Mapping
from datetime import datetime
from typing import Any

import attrs
import click

from fivespot.cli.commands import reclaim_status
from fivespot.cli.shared.changes.machines import (
    MachineResult,
    Outcomes,
    change_each,
    change_options,
    change_selected_machines,
    chosen_machines,
    confirm_option,
    exit_if_failed,
    exit_if_unconfirmed,
    owner_first,
    print_outcomes,
    require_one_selector_kind,
    stronger_rule_text,
    text_for_way_of_lending,
)
from fivespot.cli.shared.changes.rules.machine_changes import (
    current_override,
    has_pods_while_closed,
    needs_request,
    node_for_request,
    returns_by_itself,
)
from fivespot.cli.shared.fleets.rules.appliers import annotation_change, undo_warnings
from fivespot.cli.shared.health.rules.outages import (
    GIVE_BACK_BY_HAND_REMEDY,
    OutageCause,
    node_outage,
    why_pods_stay,
)
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.options.selection import machines_argument
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner.need import stored_need
from fivespot.core.decision.reclaim.manual import reclaimed, request_by_hand
from fivespot.core.errors import FivespotError
from fivespot.core.library.selection import Selection
from fivespot.core.names import RECLAIM_FIELD_MANAGER, RECLAIM_RELEASE
from fivespot.core.protocol.node_metadata import node_patch
from fivespot.core.public.remarks import note
lazy from fivespot.adapters.kube.client.errors import Invalid, NotFound
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.adapters.kube.client.resources import NODES
lazy from fivespot.cli.shared.fleets.in_cluster import patch_machine


@click.group("reclaim")
def command() -> None:
    """Take machines out of their cluster at once, release them, and list the reclaimed machines."""


@command.command("request", short_help="Take machines out of their cluster at once.")
@machines_argument
@click.option(
    "--reason",
    metavar="TEXT",
    default="requested with 5spot reclaim",
    show_default=True,
    help="Reason that the status of the machine and its Events show.",
)
@confirm_option
@change_options
@click.option(
    "--child-kubeconfig",
    type=click.Path(exists=True, dir_okay=False),
    metavar="FILE",
    help="Kubeconfig of the cluster that the machine has joined.  [default: that of --kubeconfig]",
)
@click.option(
    "--child-context",
    metavar="NAME",
    help="Context of the cluster that the machine has joined.  "
    "[default: that of --context, or the current context of --child-kubeconfig]",
)
@click.pass_obj
def request(
    log: RemarkLog,
    selection: Selection,
    everything: bool,
    reason: str,
    yes: bool,
    dry_run: bool,
    output: str,
    cluster: ClusterAccess,
    child_kubeconfig: str | None,
    child_context: str | None,
) -> None:
    """Take machines out of their cluster at once, as the node agent does when the owner starts a program.

    \b
      5spot reclaim request desk-7 --reason trading --child-context floor-2
      5spot reclaim request -l row=3 --yes --child-context floor-2

    The controller deletes the pods without their grace period, and ignores PodDisruptionBudgets. The machine
    stays out until you release it, or its `rejoin` or `rejoinAfter` ends the hold. If the controller has
    reported that it cannot reach the Node, the request waits there, and the exit status is 1. If no
    controller leads, it waits too, and the command warns you.

    With spec.node, the Node stays in its cluster and is closed. It needs --child-context only with a
    kubeconfigSecretRef. On a Node that is closed already, a request only ends the pods that have arrived.

    If deploy/node-agent is installed, you must be in the group 5spot:reclaimers of the child cluster. --as
    and --as-group apply to both clusters.
    """  # noqa: D301 - click keeps the lines after a backspace
    require_one_selector_kind(selection, everything=everything)
    child_cluster = attrs.evolve(cluster, context=child_context or cluster.context)
    if child_kubeconfig is not None:
        child_cluster = attrs.evolve(cluster, kubeconfig=child_kubeconfig, context=child_context)
    many = len(selection.names) != 1
    unconfirmed = many and not yes and not dry_run  # then only show what --yes would do

    async def run() -> Outcomes:
        async with contextlib.AsyncExitStack() as stack:
            connection = await stack.enter_async_context(cluster.open(announce=True))
            child = management = connection.gateway
            if child_cluster != cluster:
                child = await stack.enter_async_context(await child_cluster.connect())
                click.echo(f"For the Nodes, using {child.label}", err=True)

            async def request_one(machine: MachineView) -> MachineResult:
                gateway = management if machine.intent.in_own_cluster else child
                return await _request(
                    gateway, machine, reason, now, many=many, dry_run=dry_run or unconfirmed
                )

            with progress("requesting machines back"):
                fleet, _ = await chosen_machines(management, selection)
                now = await connection.now()
                return await change_each(connection, fleet, request_one)

    outcomes = asyncio.run(run())
    print_outcomes(log, outcomes, selection, output, dry_run=dry_run or unconfirmed)
    if unconfirmed:
        exit_if_unconfirmed(outcomes)
    exit_if_failed(outcomes)


async def _request(
    child: Gateway, machine: MachineView, reason: str, now: datetime, *, many: bool, dry_run: bool
) -> MachineResult:
    """Write a reclaim request on the machine's Node. `child` is the client of the Node's cluster.

    `many` is false if the user has named exactly one machine. If the controller cannot reach the Node, the
    result is a failure, but the request stays on the Node and waits.

    Raises:
        FivespotError: the cluster lacks the Node, or refuses the patch.
    """
    key = machine.metadata.key
    if many and not needs_request(machine):
        return _nothing_to_request(machine)
    try:
        node_name, uid = node_for_request(machine)
    except FivespotError as error:
        outage = node_outage(machine)
        is_left_alone = outage is not None and outage.cause is OutageCause.NODE_LEFT_ALONE
        return MachineResult(key, "failed", str(error), names_outage=is_left_alone)
    if not dry_run:
        patch = node_patch(uid, request_by_hand(machine, reason, now))
        try:
            await child.merge_patch(NODES, None, node_name, patch, field_manager=RECLAIM_FIELD_MANAGER)
        except (NotFound, Invalid) as error:  # Invalid: the Node of this name has another uid
            remedy = (
                f"it was deleted, or has registered anew; see `5spot explain {key}`"
                if machine.intent.in_own_cluster
                else "name the cluster that the machine has joined with --child-context or --child-kubeconfig"
            )
            raise FivespotError(
                f"this cluster does not have the Node {node_name} of {key}; {remedy}"
            ) from error
    if why := why_pods_stay(machine):  # status says that the controller cannot reach the Node
        text = (
            f"the request for {key} {'would wait' if dry_run else 'waits'} on the Node {node_name}, "
            f"which the controller cannot reach: {why}; {GIVE_BACK_BY_HAND_REMEDY}"
        )
        return MachineResult(key, "failed", text, names_outage=True)
    effect = text_for_way_of_lending(machine, "leave its cluster", "close its Node")
    if has_pods_while_closed(machine):
        effect = "end the pods on its closed Node that are not terminating yet, without a hold"
    text = f"{'would' if dry_run else 'will'} {effect}: {reason}"
    override = current_override(machine, now)
    overruled = f"has the override '{override}'; a reclaim has precedence over it"
    notes = [note("OverrideOverruled", "", overruled)] if override and override.active else []
    blocked_text = (
        f"{'would have' if dry_run else 'has'} a request on its Node that no controller answers now: {reason}"
    )
    return MachineResult(
        key, "changed", text, details={"node": node_name}, remarks=notes, text_if_blocked=blocked_text
    )


def _nothing_to_request(machine: MachineView) -> MachineResult:
    state = text_for_way_of_lending(
        machine, "is out of its cluster already, or is leaving it", "is not lent, or is reclaimed"
    )
    keep_out = "to keep it out, use `5spot override` with off"
    returns = note("LentAgainByItself", "", "will be lent again by itself", keep_out)
    return MachineResult(
        machine.metadata.key,
        "unchanged",
        state,
        remarks=[returns] if returns_by_itself(machine) else [],
        text_if_blocked=f"{state}, according to a status that may be out of date",
    )


@command.command("release", short_help="Let reclaimed machines join their cluster again.")
@machines_argument
@change_options
@click.pass_obj
def release(
    log: RemarkLog,
    selection: Selection,
    everything: bool,
    dry_run: bool,
    output: str,
    cluster: ClusterAccess,
) -> None:
    """Let reclaimed machines join their cluster again when their schedules are active.

    \b
      5spot reclaim release floor-2/desk-7
      5spot reclaim release --all -A

    If the program that caused the reclaim still runs, the machine leaves the cluster again.
    """  # noqa: D301 - click keeps the lines after a backspace
    require_one_selector_kind(selection, everything=everything)
    change = functools.partial(_release, dry_run=dry_run)
    outcomes = asyncio.run(change_selected_machines(cluster, selection, "releasing machines", change))
    print_outcomes(log, outcomes, selection, output, dry_run=dry_run)
    exit_if_failed(outcomes)


def _nothing_to_release(machine: MachineView, now: datetime) -> MachineResult:
    owner_keeps = stored_need(machine, now).keep_cause
    is_out_for_owner = returns_by_itself(machine) or owner_keeps
    owner_caveat = owner_first(machine, now) if is_out_for_owner else ""
    text = f"has no reclaim: nothing to release{owner_caveat}"
    return MachineResult(machine.metadata.key, "unchanged", text)


async def _release(
    gateway: Gateway, machine: MachineView, stored: Mapping[str, Any], now: datetime, *, dry_run: bool
) -> MachineResult:
    """Set the annotation that ends the machine's hold, so that its schedule decides again."""
    key = machine.metadata.key
    reclaim = reclaimed(machine)
    if reclaim is None:
        return _nothing_to_release(machine, now)
    # `reclaim.release` is the annotation value that releases this particular reclaim.
    change = annotation_change(RECLAIM_RELEASE, reclaim.release, RECLAIM_FIELD_MANAGER)
    warnings = undo_warnings(stored, change)
    if dry_run:
        owner_caveat = owner_first(machine, now) if reclaim.kept_until else ""
        text = f"would be released from its reclaim: {reclaim.reason}{owner_caveat}"
        blocked_text = "would have its release, but that has no effect now"
        return MachineResult(key, "changed", text, remarks=warnings, text_if_blocked=blocked_text)
    machine = await patch_machine(gateway, machine, stored, change)
    if reclaim.leaving:
        leaving = text_for_way_of_lending(machine, "leaving its cluster", "closing its Node")
        text = f"is still {leaving}; the release takes effect after that"
    else:
        joins = text_for_way_of_lending(machine, "it joins its cluster", "its Node opens")
        text = f"is released: {joins} when its schedule is active{stronger_rule_text(machine, now)}"
    text += owner_first(machine, now)
    return MachineResult(
        key,
        "changed",
        text,
        remarks=[note("WasReclaimed", "", f"was reclaimed: {reclaim.reason}"), *warnings],
        text_if_blocked="has its release, but that has no effect now",
    )


command.add_command(reclaim_status.command)
