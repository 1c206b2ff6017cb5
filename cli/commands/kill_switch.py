"""`5spot kill-switch`: give hosts back at once, and keep them out."""

import asyncio
from collections.abc import Mapping
from datetime import datetime
from typing import Any

import attrs
import click

from fivespot.cli.shared.changes.machines import (
    MachineResult,
    change_options,
    change_selected_machines,
    confirm_option,
    exit_if_failed,
    exit_if_unconfirmed,
    owner_first,
    print_outcomes,
    require_one_selector_kind,
    stronger_rule_text,
    text_for_way_of_lending,
)
from fivespot.cli.shared.changes.rules.keeping_out import kill_switch_change, lasting_keep_out_advice
from fivespot.cli.shared.changes.rules.machine_changes import current_override
from fivespot.cli.shared.fleets.rules.appliers import needs_ownership, undo_warnings
from fivespot.cli.shared.health.rules.outages import GIVE_BACK_BY_HAND_REMEDY, why_pods_stay
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.options.selection import machines_argument
from fivespot.cli.shared.printing.words import name_ranges
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.decision.observation import MachineView
from fivespot.core.library.selection import Selection
from fivespot.core.reconcile.hosts import killed_by
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.cli.shared.fleets.in_cluster import patch_machine


@click.command("kill-switch")
@machines_argument
@click.option("--clear", is_flag=True, help="Turn the kill switch off. This needs no --yes.  [default: no]")
@confirm_option
@change_options
@click.pass_obj
def command(
    log: RemarkLog,
    selection: Selection,
    everything: bool,
    clear: bool,
    yes: bool,
    dry_run: bool,
    output: str,
    cluster: ClusterAccess,
) -> None:
    """Give hosts back at once, without a drain, and keep them out until --clear.

    \b
      5spot kill-switch desk-7
      5spot kill-switch -l floor=2 -A --yes
      5spot kill-switch --all -n floor-2 --clear

    MACHINE is desk-7, sm/desk-7 or NAMESPACE/desk-7. The command sets spec.killSwitch on each machine. The
    controller then deletes the pods without their grace period, and ignores PodDisruptionBudgets.

    The change outlasts Flux, unless the machine's manifest has killSwitch. The command then warns you.
    It also warns of an outage, and exits with 1 if the controller cannot close a plain Node.
    """  # noqa: D301 - click keeps the lines after a backspace
    require_one_selector_kind(selection, everything=everything)
    is_bulk = len(selection.names) != 1
    # Without --yes, turning on the switch of several machines is only a dry run.
    unconfirmed = is_bulk and not (yes or clear or dry_run)
    dry_run |= unconfirmed
    change = kill_switch_change(on=not clear)
    still_open: list[str] = []

    async def set_switch(
        gateway: Gateway, machine: MachineView, stored: Mapping[str, Any], now: datetime
    ) -> MachineResult:
        if not dry_run:
            await patch_machine(gateway, machine, stored, change)
        key = machine.metadata.key
        state = _state_when_off(machine, now) if clear else _state_when_on(machine)
        stays_open = not clear and bool(_why_node_stays_open(machine))
        if stays_open:
            still_open.append(key)
        # Even with the same value, the patch is a change if it takes over a field that Flux would remove.
        is_changed = machine.intent.kill_switch != change.value or needs_ownership(stored, change)
        alternative = "" if clear else lasting_keep_out_advice(stored, "NAME" if is_bulk else key)
        return MachineResult(
            key,
            "changed" if is_changed else "unchanged",
            f"{'would have' if dry_run else 'has'} its kill switch {state}",
            remarks=undo_warnings(stored, change, alternative),
            names_outage=stays_open,
        )

    outcomes = asyncio.run(
        change_selected_machines(
            cluster, selection, "setting kill switches", set_switch, by_patch=not dry_run
        )
    )
    print_outcomes(log, outcomes, selection, output, dry_run=dry_run)
    if unconfirmed:
        exit_if_unconfirmed(outcomes)
    if still_open and not dry_run:
        raise click.ClickException(
            f"the Nodes of {name_ranges(still_open, 10)} may stay open; {GIVE_BACK_BY_HAND_REMEDY}"
        )
    exit_if_failed(outcomes)


def _why_node_stays_open(machine: MachineView) -> str:
    """Return why the controller cannot close the machine's plain Node; empty if it can, or has none."""
    # Only a plain Node can stay open. Cluster API resets a host even if the child cluster is out of reach.
    return why_pods_stay(machine) if machine.intent.node_name else ""


def _state_when_on(machine: MachineView) -> str:
    if why := _why_node_stays_open(machine):
        return f"on, but the controller cannot close its Node: {why}"
    out = text_for_way_of_lending(machine, "out of the cluster", "closed")
    return f"on: the controller has to end its pods at once, and keep it {out} until --clear"


def _state_when_off(machine: MachineView, now: datetime) -> str:
    if killed_by(machine):  # a kill switch keeps all machines of its host out
        return "off, but that of another machine with the same host is on"
    switched_off = attrs.evolve(machine, intent=attrs.evolve(machine.intent, kill_switch=False))
    override = current_override(machine, now)
    decider = f"override '{override}'" if override else "schedule"
    return (
        f"off: its {decider} decides{stronger_rule_text(switched_off, now)}{owner_first(switched_off, now)}"
    )
