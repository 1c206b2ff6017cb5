"""Select the machines of a command, change each of them, and print the results."""

import asyncio
import sys
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any, Final, Literal

import attrs
import click

from fivespot.adapters.options import F, with_options
from fivespot.cli.shared.changes.rules.machine_changes import owner_precedence_text, why_overruled
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.findings import outages_as_json
from fivespot.cli.shared.health.rules.outages import Outages, node_outage
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_and_user_options
from fivespot.cli.shared.options.election import leader_options
from fivespot.cli.shared.options.selection import require_one_scope, selection_options
from fivespot.cli.shared.printing.output import echo_json, output_option
from fivespot.cli.shared.printing.remarks import on_one_line
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.printing.words import name_ranges
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.decision.observation import MachineView
from fivespot.core.errors import Denial, FivespotError, denial_of
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.selection import Selection
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Level, Remark, messages_of
from fivespot.core.texts.phrases import count_with_noun
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.cli.shared.fleets.in_cluster import get_by_patch, read_machines
lazy from fivespot.cli.shared.health.outages import read_outages

confirm_option: Final = click.option(
    "--yes",
    "-y",
    is_flag=True,
    help="Needed with several names, -l or --all.  [default: only list these machines]",
)


def change_options(command: F) -> F:
    """Add the options of every command that changes machines: which ones, where, and `--dry-run`."""
    text = "All machines of the namespace; with -A, of the cluster.  [default: no]"
    everything = click.option("--all", "everything", is_flag=True, help=text)
    dry_run = click.option("--dry-run", is_flag=True, help="Only show what would change.  [default: no]")
    output = output_option("text", "json")
    return with_options(
        command, everything, selection_options(), dry_run, output, cluster_and_user_options, leader_options
    )


@attrs.frozen
class MachineResult:
    """What a command did to one machine, or would do in a dry run.

    Attributes:
        machine: the machine, as `NAMESPACE/NAME`.
        text: the error, or else the result as a sentence without its subject, such as `has no override`.
        details: more fields for the JSON output.
        remarks: their texts have no subject either. A note says what the command replaces or keeps. A warning
            says that another tool will undo the change, or that the controller cannot act on the Node.
        text_if_blocked: replaces `text` if an outage blocks the change, and `text` would be false then.
        names_outage: whether `text` says why the controller cannot act on the Node.
        denial: the missing permission, if the change has failed for that.
        of_schedules: whole remarks about the schedules of an override in stored format 1.
    """

    machine: str
    result: Literal["changed", "unchanged", "failed"]
    text: str
    details: Mapping[str, Any] = attrs.field(factory=dict)
    remarks: Sequence[Remark] = ()
    text_if_blocked: str = ""
    names_outage: bool = False
    denial: Denial | None = None
    of_schedules: Sequence[Remark] = ()

    @property
    def message(self) -> str:
        """The line to print: the error, or the result (`text`) as a sentence that begins with the machine."""
        return self.text if self.result == "failed" else _sentence([self.machine], self.text)


@attrs.frozen
class Outcomes:
    """The result for each machine, and the outages of their cluster."""

    results: list[MachineResult]
    outages: Outages


def require_one_selector_kind(selection: Selection, *, everything: bool) -> None:
    """Raise a usage error unless the machines are chosen by exactly one of names, `-l` and `--all`."""
    require_one_scope(selection)
    ways = [bool(selection.names), bool(selection.selector), everything].count(True)
    if ways != 1:
        raise click.UsageError(
            "choose the machines by their names, with -l, "
            f"or with --all{', but in one way only' if ways else ''}"
        )


async def chosen_machines(
    gateway: Gateway, selection: Selection, *, by_patch: bool = False
) -> tuple[Fleet, dict[str, Mapping[str, Any]]]:
    """Return the selected machines, and their stored objects by `namespace/name`.

    Raise ClickException if no machine is selected. `by_patch` reads named machines with an empty patch, for
    users whose only permission is to patch them.
    """
    stored: list[Mapping[str, Any]] = []
    get = get_by_patch if by_patch else Gateway.get
    fleet = await read_machines(gateway, selection, get=get, seen=stored.append)
    if not fleet.machines and not fleet.problems:
        scope = selection.scope(gateway.namespace)
        which = f" with the labels {selection.selector}" if selection.selector else ""
        where = f"namespace {scope}; give another with -n, or use -A" if scope else "any namespace"
        raise click.ClickException(f"there is no machine{which} in {where}")
    return fleet, {name_of(body): body for body in stored}


async def change_selected_machines(
    cluster: ClusterAccess,
    selection: Selection,
    doing: str,
    change: Callable[[Gateway, MachineView, Mapping[str, Any], datetime], Awaitable[MachineResult]],
    *,
    by_patch: bool = False,
) -> Outcomes:
    """Connect, call `change` with each selected machine, its stored object and the time; return the results.

    `doing` is the text of the spinner. For `by_patch`, see `chosen_machines`.
    """
    async with cluster.open(announce=True) as connection:
        gateway = connection.gateway
        with progress(doing):
            fleet, stored = await chosen_machines(gateway, selection, by_patch=by_patch)
            now = await connection.now()
            return await change_each(
                connection, fleet, lambda one: change(gateway, one, stored[one.metadata.key], now)
            )


async def change_each(
    connection: Connection, fleet: Fleet, change: Callable[[MachineView], Awaitable[MachineResult]]
) -> Outcomes:
    """Call `change` for each machine, and then check for outages that keep the changes from taking effect.

    A failure of one machine does not stop the others.
    """

    async def change_one(machine: MachineView) -> MachineResult:
        try:
            return await change(machine)
        except FivespotError as error:
            return MachineResult(machine.metadata.key, "failed", str(error), denial=denial_of(error))

    unreadable = [MachineResult(it.about.key, "failed", str(it)) for it in fleet.problems if it.about]
    machines = [machine.view for machine in fleet.machines]
    results = await asyncio.gather(*map(change_one, machines))
    outages = await read_outages(connection, machines)
    checked = (
        _adjusted_for_outages(result, machine, outages)
        for result, machine in zip(results, machines, strict=True)
    )
    return Outcomes([*checked, *unreadable], outages)


def _adjusted_for_outages(result: MachineResult, machine: MachineView, outages: Outages) -> MachineResult:
    if causes := outages.causes(machine):
        result = attrs.evolve(result, details={**result.details, "outages": causes})
    if result.text_if_blocked and outages.blocks(machine):
        result = attrs.evolve(result, text=result.text_if_blocked)
    outage = node_outage(machine)
    if outage is None or result.names_outage:
        return result
    return attrs.evolve(result, remarks=[outage.remark, *result.remarks])


def print_outcomes(
    log: RemarkLog, outcomes: Outcomes, selection: Selection, output: str, *, dry_run: bool
) -> None:
    """Print what a command did to each machine, or would do in a dry run, as text or JSON.

    The text lists an unchanged machine only if the user has named it. Warnings, notes and errors go to
    standard error. So does a line of totals, which is omitted if the user has named exactly one machine.
    """
    results = outcomes.results
    log.add_denials(one.denial for one in results)
    if output == "json":
        entries = [_result_as_json(result) for result in results]
        echo_json({"dryRun": dry_run, "machines": entries, **remarks_and_outages(log, outcomes)})
    else:
        shown_states = ("changed", "unchanged") if selection.names else ("changed",)
        shown = [one for one in results if one.result in shown_states]
        for line in merged_messages(shown) if sys.stdout.isatty() else (one.message for one in shown):
            click.echo(line)
    echo_notes(log, outcomes)
    for one in results:
        if one.result == "failed":
            click.echo(f"Error: {one.message}", err=True)
    if len(selection.names) != 1:
        click.echo(_totals_line(results, dry_run=dry_run), err=True)


def _result_as_json(result: MachineResult) -> dict[str, Any]:
    entry = {"machine": result.machine, "result": result.result, "message": result.message, **result.details}
    if warnings := messages_of(result.remarks, Level.WARNING):
        entry["warning"] = _sentence([result.machine], ". It also ".join(warnings))
    return entry


def _totals_line(results: Sequence[MachineResult], *, dry_run: bool) -> str:
    counts = Counter(one.result for one in results)
    return (
        f"{count_with_noun(len(results), 'machine')}: {counts['changed']} "
        f"{'would change' if dry_run else 'changed'}, {counts['unchanged']} with nothing to do, "
        f"{counts['failed']} failed"
    )


def remarks_and_outages(log: RemarkLog, outcomes: Outcomes, more: Iterable[Remark] = ()) -> dict[str, object]:
    """Return the JSON keys for the outages and all remarks. Unlike a terminal, they merge no machines."""
    outages = outcomes.outages
    log.add_denials(each.denial for each in outages.warnings)
    return outages_as_json(
        outages, [*log.remarks, *outages.warnings, *machine_remarks(outcomes.results), *more]
    )


def echo_notes(log: RemarkLog, outcomes: Outcomes) -> None:
    """Print on standard error the outages of the cluster, and the remarks of each machine."""
    of_machines = machine_remarks(outcomes.results, merged=sys.stderr.isatty())
    log.echo([*map(on_one_line, outcomes.outages.warnings), *of_machines])


def machine_remarks(results: Iterable[MachineResult], *, merged: bool = False) -> list[Remark]:
    """Return the results' remarks as whole sentences. With `merged`, equal ones of a namespace share one."""
    machines_by_remark: dict[tuple[str, Remark], list[str]] = {}
    for one in results:
        scope = one.machine.partition("/")[0] if merged else one.machine
        for remark in one.remarks:
            machines_by_remark.setdefault((scope, remark), []).append(one.machine)
    return [
        attrs.evolve(remark, text=_sentence(machines, remark.text), machines=tuple(machines))
        for (_, remark), machines in machines_by_remark.items()
    ]


def merged_messages(outcomes: Sequence[MachineResult]) -> Iterator[str]:
    """Yield one sentence for all machines of a namespace that have the same result.

    A separate line for each machine would push the earlier output off the screen.
    """
    for (_, text), same in grouped(outcomes, lambda one: (one.machine.partition("/")[0], one.text)).items():
        yield _sentence([one.machine for one in same], text)


def _sentence(machines: Sequence[str], text: str) -> str:
    """Return `text` with these machines as its subject. They are `namespace/name`, all in one namespace."""
    namespace = machines[0].partition("/")[0]
    names = [f"sm/{key.partition('/')[2]}" for key in machines]
    subject = f"each of {name_ranges(names, len(names))}" if len(names) > 1 else names[0]
    return f"{subject} in namespace {namespace} {text}"


def exit_if_unconfirmed(outcomes: Outcomes) -> None:
    """After a dry run for lack of --yes, end the command with status 1 if a machine would change."""
    if any(one.result == "changed" for one in outcomes.results):
        message = "nothing was changed; to end all work on these machines at once, add --yes"
        raise click.ClickException(message)


def exit_if_failed(outcomes: Outcomes) -> None:
    """End the command with status 1 if a machine has failed."""
    if any(one.result == "failed" for one in outcomes.results):
        raise click.exceptions.Exit(1)


def text_for_way_of_lending(machine: MachineView, joining: str, plain: str) -> str:
    """Return the text `plain` for a machine with `spec.node`, and the text `joining` for Cluster API.

    Messages need both, because a plain Node opens and closes, while a host of Cluster API joins and leaves.
    """
    return plain if machine.intent.node_name else joining


def owner_first(machine: MachineView, now: datetime) -> str:
    """Return a sentence to append if the owner can keep the Node closed although it is offered; else "".

    After an override or a release, the user would otherwise expect the Node to open.
    """
    rule = owner_precedence_text(machine, now)
    return f". Its owner still comes first: {rule}" if rule else ""


def stronger_rule_text(machine: MachineView, now: datetime) -> str:
    """Return a sentence to append if a rule keeps the machine out despite override and provider; else "".

    An example is the kill switch. Without the sentence, the user would expect the machine to be lent.
    """
    why = why_overruled(machine, now)
    out = text_for_way_of_lending(machine, "out of the cluster", "closed")
    return "" if why is None else f". Another rule keeps it {out} now: {why}"
