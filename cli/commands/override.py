"""`5spot override`: keep one machine in the cluster or out of it, whatever its provider says."""

import asyncio
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any

import click

from fivespot.cli.deprecated.flags import dry_run_option, even_if_reverted_option, yes_option
from fivespot.cli.machines import get_machine, namespace_option, patch_machine, stronger_rule
from fivespot.cli.options.cluster import ClusterAccess, acting_as_option, cluster_options
from fivespot.cli.options.instants import INSTANT_OR_SPAN
from fivespot.cli.options.objects import MACHINE_NAME
from fivespot.core.api.codec import encode
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.override import Override
from fivespot.core.instant import format_instant, later
from fivespot.core.names import OVERRIDE, OVERRIDE_FIELD_MANAGER

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway


@click.command("override")
@click.argument("machine", type=MACHINE_NAME, metavar="sm/NAME")
@click.argument("state", required=False, type=click.Choice(["on", "off"]), metavar="[on|off]")
@click.option(
    "--until",
    type=INSTANT_OR_SPAN,
    metavar="INSTANT|DURATION",
    help="When the override ends: 2026-03-02T18:00:00Z, or 2h from now.  [default: when you remove it with --clear]",
)
@click.option("--clear", is_flag=True, help="Remove the override.  [default: no]")
@namespace_option
@cluster_options
@acting_as_option
@dry_run_option
@yes_option
@even_if_reverted_option
def command(
    machine: str,
    state: str | None,
    until: datetime | timedelta | None,
    clear: bool,
    namespace: str | None,
    cluster: ClusterAccess,
    dry_run: bool,
) -> None:
    """Keep a machine in the cluster (on) or out of it (off), whatever its provider says.

    5spot override sm/desk-7 on --until 2026-03-02T18:00:00+01:00

    5spot override sm/desk-7 --clear

    The command sets the annotation 5spot.finos.org/override on the machine. You can also set it with `kubectl annotate`.

    `killSwitch`, `enabled: false`, a reclaim and a deletion have precedence over the override.
    """
    override = _override(state, until, datetime.now(UTC), clear=clear)

    async def run() -> None:
        async with await cluster.connect() as gateway:
            await replace_override(
                gateway, namespace or gateway.namespace, machine, override, dry_run=dry_run
            )

    asyncio.run(run())


async def replace_override(
    gateway: "Gateway", namespace: str, name: str, override: Override | None, *, dry_run: bool = False
) -> None:
    """Replace the override of a machine, also one of the first release, and print the result. None removes it.

    Raises:
        click.ClickException: the machine does not exist, or its override cannot be removed.
    """
    from fivespot.cli.deprecated import override as deprecated  # noqa: PLC0415 - not for --help

    if dry_run:
        machine = await get_machine(gateway, namespace, name)
    else:
        # An empty patch reads the machine with the only permission that an override needs.
        machine = await patch_machine(gateway, namespace, name, {}, OVERRIDE_FIELD_MANAGER)
    undo = await deprecated.find_undo(gateway, machine)
    if undo.problem:
        if override is None:
            raise click.ClickException(f"nothing was changed: {undo.problem}")
        click.echo(f"Warning: {undo.problem}", err=True)
    # One patch for both: between two, the machine could join or leave.
    patch: dict[str, Any] = {"metadata": {"annotations": {OVERRIDE: str(override) if override else None}}}
    if undo.schedule is not None:
        patch["spec"] = {"schedule": encode(undo.schedule)}
    if dry_run:
        deprecated.echo_dry_run(machine, patch, undo)
        return
    machine = await patch_machine(gateway, namespace, name, patch, OVERRIDE_FIELD_MANAGER)
    await deprecated.delete_schedules(gateway, undo)
    click.echo(_told(machine, override))


def _override(
    state: str | None, until: datetime | timedelta | None, now: datetime, *, clear: bool
) -> Override | None:
    """Return the override to set; None to remove it."""
    if clear:
        if state is not None or until is not None:
            message = "--clear removes the override; use it without on, off and --until"
            raise click.UsageError(message)
        return None
    if state is None:
        message = "write on, off or --clear, such as: 5spot override sm/NAME on --until 2h"
        raise click.UsageError(message)
    end = later(now, until).replace(microsecond=0) if isinstance(until, timedelta) else until
    if end is not None and end <= now:
        message = f"{format_instant(end)} is not in the future: it is {format_instant(now.replace(microsecond=0))} now"
        raise click.BadParameter(message, param_hint="'--until'")
    return Override(active=state == "on", until=end)


def _told(machine: MachineView, override: Override | None) -> str:
    """Return what applies now, until when, and which stronger rule decides instead."""
    meta, schedule = machine.metadata, machine.intent.schedule
    provider = schedule.label if schedule is not None else "its provider"
    shown = f"sm/{meta.name} in namespace {meta.namespace}"
    if override is None:
        text = f"{shown} has no override: {provider} decides"
    else:
        end = (
            f"until {format_instant(override.until)}"
            if override.until is not None
            else "until the override is removed (--clear)"
        )
        text = f"{shown} is kept {'in' if override.active else 'out of'} the cluster {end}; then {provider} decides"
    return f"{text}{stronger_rule(machine)}"
