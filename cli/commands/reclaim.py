"""`5spot reclaim`: get a machine back from its cluster at once, and release it afterwards."""

import asyncio
from datetime import UTC, datetime

import click

from fivespot.cli.machines import (
    all_namespaces_option,
    annotate_machine,
    get_machine,
    machines,
    namespace_option,
    stronger_rule,
)
from fivespot.cli.options.cluster import ClusterAccess, acting_as_option, cluster_options
from fivespot.cli.options.objects import MACHINE_NAME
from fivespot.cli.output import columns
from fivespot.core.agent.node import request_patch
from fivespot.core.decision import messages
from fivespot.core.decision.manual_reclaim import (
    ReclaimedMachine,
    node_to_ask,
    reclaimed,
    release_command,
)
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_machine
from fivespot.core.instant import format_instant
from fivespot.core.names import RECLAIM_FIELD_MANAGER, RECLAIM_RELEASE
from fivespot.core.text import one_line


@click.group("reclaim")
def command() -> None:
    """Take a machine out of its cluster at once, release it afterwards, and list the reclaimed machines."""


@command.command("request", short_help="Take a machine out of its cluster at once.")
@click.argument("machine", type=MACHINE_NAME, metavar="sm/NAME")
@click.option(
    "--reason",
    metavar="TEXT",
    default="requested with 5spot reclaim",
    show_default=True,
    help="Reason that the status of the machine and its Events show.",
)
@namespace_option
@cluster_options
@click.option(
    "--child-kubeconfig",
    type=click.Path(exists=True, dir_okay=False),
    metavar="FILE",
    help="Kubeconfig of the cluster that the machine has joined.  [default: that of --kubeconfig]",
)
@click.option(
    "--child-context",
    metavar="NAME",
    help="Context of the cluster that the machine has joined.  [default: that of --context, or the current context of --child-kubeconfig]",
)
def request(
    machine: str,
    reason: str,
    namespace: str | None,
    cluster: ClusterAccess,
    child_kubeconfig: str | None,
    child_context: str | None,
) -> None:
    """Take a machine out of its cluster at once, as the node agent does when the owner starts a program.

    5spot reclaim request sm/desk-7 --reason "trading starts" --child-context floor-2

    The controller deletes the pods without their grace period, and ignores PodDisruptionBudgets. The machine stays out until it
    is released.

    If deploy/node-agent is installed, you must be in the group 5spot:reclaimers of the child cluster.
    """
    joined = ClusterAccess(child_kubeconfig, child_context)
    if child_kubeconfig is None:
        joined = ClusterAccess(cluster.kubeconfig, child_context or cluster.context)

    async def ask() -> None:
        from fivespot.adapters.kube.client.errors import Invalid, NotFound  # noqa: PLC0415 - not for --help
        from fivespot.adapters.kube.client.resources import NODES  # noqa: PLC0415

        async with await cluster.connect() as management:
            found = await get_machine(management, namespace or management.namespace, machine)
        name, uid = node_to_ask(found)
        patch = request_patch(uid, reason, datetime.now(UTC))
        async with await joined.connect() as child:
            try:
                await child.merge_patch(NODES, None, name, patch, field_manager=RECLAIM_FIELD_MANAGER)
            except (NotFound, Invalid) as error:
                message = (
                    f"this cluster does not have the machine's Node {name}; "
                    "name the cluster that the machine has joined with --child-context or --child-kubeconfig"
                )
                raise click.ClickException(message) from error
        meta = found.metadata
        click.echo(f"sm/{meta.name} in namespace {meta.namespace} will leave its cluster: {reason}")

    asyncio.run(ask())


@command.command("release", short_help="Let a reclaimed machine join its cluster again.")
@click.argument("machine", type=MACHINE_NAME, metavar="sm/NAME")
@namespace_option
@cluster_options
@acting_as_option
def release(machine: str, namespace: str | None, cluster: ClusterAccess) -> None:
    """Let a reclaimed machine join its cluster again when its schedule is active.

    5spot reclaim release sm/desk-7

    If the program that caused the reclaim still runs, the machine leaves the cluster again.
    """

    async def annotate() -> tuple[MachineView, ReclaimedMachine | None]:
        async with await cluster.connect() as gateway:
            place = namespace or gateway.namespace
            found = await get_machine(gateway, place, machine)
            out = reclaimed(found)
            if out is not None:
                annotation = (RECLAIM_RELEASE, out.release)
                found = await annotate_machine(gateway, place, machine, annotation, RECLAIM_FIELD_MANAGER)
            return found, out

    found, out = asyncio.run(annotate())
    shown = f"sm/{found.metadata.name} in namespace {found.metadata.namespace}"
    if out is None:
        click.echo(f"{shown} has no reclaim: nothing to release")
    elif out.leaving:
        click.echo(f"{shown} is still leaving its cluster; the release takes effect after that")
    else:
        click.echo(
            f"{shown} is released: it joins its cluster when its schedule is active{stronger_rule(found)}"
        )


@command.command("status", short_help="List the reclaimed machines.")
@all_namespaces_option
@cluster_options
@acting_as_option
def status(namespace: str | None, cluster: ClusterAccess) -> None:
    """List the reclaimed machines, with the reason, start and end of each reclaim, and the command that releases the machine."""

    async def listed() -> list[ReclaimedMachine]:
        async with await cluster.connect() as gateway:
            documents = (await gateway.list(machines(), namespace)).each()
            return [out for found in documents if (out := reclaimed(read_machine(found))) is not None]

    found = asyncio.run(listed())
    rows = [
        (
            f"{out.namespace}/{out.name}",
            "leaving" if out.leaving else "out",
            out.reason,
            format_instant(out.since.replace(microsecond=0)),
            format_instant(out.until) if out.until else "next window" if out.next_window else "released",
            release_command(out.namespace, out.name),
        )
        for out in found
    ]
    if rows:
        head = ("MACHINE", "STATE", "REASON", "SINCE", "UNTIL", "RELEASE WITH")
        click.echo("\n".join(columns([head, *rows])))
    else:
        click.echo("No machine is reclaimed.")
    for out in found:
        if out.running_pods:
            click.echo(
                f"{out.namespace}/{out.name}: {one_line(messages.running_until_reset(out.running_pods))}",
                err=True,
            )
