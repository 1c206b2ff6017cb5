"""Fit the machines of a sheet or of `--nodes` to the cluster, and print them with all remarks."""

from collections.abc import Collection, Iterator, Sequence
from datetime import UTC, datetime

import attrs

from fivespot.cli.init.cluster import ClusterReading
from fivespot.cli.init.options import InitOptions
from fivespot.cli.init.rules import node_notes, stock_schedule
from fivespot.cli.init.rules.apply_notes import apply_notes
from fivespot.cli.init.rules.columns import HOURS
from fivespot.cli.init.rules.defaults import endless_hold_warnings, with_defaults
from fivespot.cli.init.rules.dropped_schedules import is_generated_all_of, require_dates_kept
from fivespot.cli.init.rules.existing import (
    Manifest,
    Objects,
    Output,
    differing_fields,
    host_of,
    key_in,
    key_of,
    schedule_of,
)
from fivespot.cli.init.rules.generated import is_generated
from fivespot.cli.init.rules.hours_text import hours_text
from fivespot.cli.init.rules.lost_protection import (
    require_classes_kept,
    require_more_than_a_freeze,
    require_triggers_kept,
)
from fivespot.cli.init.rules.nodes import with_node_labels
from fivespot.cli.init.rules.pattern import FleetPattern, without
from fivespot.cli.init.rules.programs import require_no_programs_on_windows
from fivespot.cli.init.rules.reclaim import agent_notes, puts_owner_first
from fivespot.cli.init.rules.report import report, step
from fivespot.cli.init.rules.taint import taint_notes
from fivespot.cli.init.schedule import advice_on_name, local_zone
from fivespot.cli.shared.printing.output import echo_manifests
from fivespot.cli.shared.printing.remarks import echo_groups
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.linting.k0s_reset import grouped_reset_remarks
from fivespot.core.library.linting.program_names import doubtful_entries
from fivespot.core.library.linting.reservation import reserves_memory
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names


def fit_to_cluster(
    options: InitOptions,
    pattern: FleetPattern,
    wanted: Output,
    reading: ClusterReading,
    *,
    node_labels: Sequence[str],
    hour_columns: Collection[str] = (),
) -> Output:
    """Return the manifests with their namespace, schedule and defaults, and with the Nodes' `node_labels`."""
    output = Output(notes=wanted.notes)
    stored = reading.stored
    providers = [*map(reading.placed, wanted.providers)]
    for part in Output(providers=providers, machines=[*map(reading.placed, wanted.machines)]).by_namespace():
        scheduled = _with_cluster_schedules(options, part, reading, hour_columns)
        machines = [
            with_defaults(it, pattern, stored, only_adds=options.only_adds) for it in scheduled.machines
        ]
        completed = attrs.evolve(scheduled, machines=machines)
        if not options.overwrite:
            _require_owners_protected(options, pattern, completed, stored.beside(machines[0]), hour_columns)
        output += completed
    require_no_programs_on_windows(output.machines, reading.nodes or {})
    machines, notes = with_node_labels(output.machines, node_labels, reading.nodes)
    return Output(providers=output.providers, machines=machines, notes=[*output.notes, *notes])


def _with_cluster_schedules(
    options: InitOptions, wanted: Output, reading: ClusterReading, hour_columns: Collection[str]
) -> Output:
    """Return the manifests of one namespace, with the schedules that depend on the cluster."""
    stored = reading.stored.beside(wanted.machines[0])
    if HOURS in hour_columns:
        return wanted
    is_stock = bool(hour_columns) or options.uses_stock_hours
    names_zone = bool(hour_columns or options.timezone)
    if name := options.schedule_name:
        unread = [f"the cluster was not read ({reading.why_unread})"] if reading.why_unread else []
        advice = "; ".join([*unread, *dict.fromkeys(reading.why_unsearched), advice_on_name(name)])
        wanted = stock_schedule.following_stored(wanted, stored, name, options.timezone, advice)
    elif is_stock:
        zone = options.timezone or local_zone()
        if not hour_columns:
            wanted = stock_schedule.with_stock_schedule(wanted, stored, zone or "UTC", is_named=names_zone)
        wanted = stock_schedule.with_stored_hours(wanted, stored, knows_zone=names_zone or zone is not None)
    if not options.overwrite and not options.only_adds:
        stock_schedule.require_no_hours_replaced(wanted, stored, is_stock=is_stock, names_zone=names_zone)
    if options.only_adds and (is_stock or name):
        # The copy of a stored schedule is no change to refuse, even if it lacks the label of a tool.
        same = [it for it in wanted.providers if not differing_fields(it, stored.get(key_of(it), it))]
        return attrs.evolve(wanted, providers=[] if name else same)
    return wanted


def _require_owners_protected(
    options: InitOptions,
    pattern: FleetPattern,
    wanted: Output,
    stored: Objects,
    hour_columns: Collection[str],
) -> None:
    """Raise FivespotError if the manifests of one namespace look as if an input is forgotten."""
    if options.only_adds:  # no stored machine changes
        new = [machine for machine in wanted.machines if key_of(machine) not in stored]
        require_more_than_a_freeze(attrs.evolve(wanted, machines=new), stored)
        return
    pairs = ((stored.get(key_of(machine)), machine) for machine in wanted.machines)
    moves = {(schedule_of(old), schedule_of(new)) for old, new in pairs if old}
    if HOURS not in hour_columns and not pattern.offered:  # one `--schedule` may replace another
        moves = {(old, new) for old, new in moves if is_generated_all_of(old, stored)}
    offered = [*map(key_of, pattern.schedules_of_files)] if pattern.offered else []
    now = datetime.now(UTC)
    require_dates_kept(moves, stored, wanted.providers, now, offered)
    require_classes_kept(wanted, stored, now)
    require_more_than_a_freeze(wanted, stored)
    require_triggers_kept(wanted, stored)


def print_fleet(
    log: RemarkLog,
    options: InitOptions,
    pattern: FleetPattern,
    lent: Output,
    others: Output,
    reading: ClusterReading,
    *,
    keeps_namespace: bool = True,
) -> None:
    """Print the machines that are `lent`, and the `others` that are switched off; then the remarks."""
    output = lent + others
    manifests = [*output.providers, *output.machines]
    count = count_with_noun(len(output.machines), "machine")
    with progress(f"writing {count}"):
        unplaced = (without(body, "metadata", "namespace") for body in manifests)
        echo_manifests(manifests if keeps_namespace else [*unplaced], options.output)
    remarks = [
        info("OutputSummary", "", f"printed {count}{f' like {pattern.identity[0]}' if options.like else ''}"),
        *log.waiting,
        *output.notes,
        *reading.notes,
        *apply_notes(lent.providers, lent.machines, reading.stored),
        *doubtful_entries(machine["spec"].get("killIfCommands") for machine in lent.machines),
        *endless_hold_warnings(lent, options.allowed, datetime.now(UTC)),
        *agent_notes(lent.machines, lent.providers),
        *taint_notes(lent.machines),
    ]
    of_user = {key_of(it) for it in lent.providers if not is_generated(it)}
    obeyed = {*map(key_in, pattern.conditions)} or {schedule_of(pattern.machine)}
    for schedule in pattern.providers:
        if key_of(schedule) in obeyed & of_user:
            text = f"the machines obey {schedule['metadata']['name']}: {hours_text(schedule)}"
            remarks.append(info("ScheduleOfFile", "", text))
    if reading.why_unread:
        effects = "names are unchecked, and an apply may replace objects"
        remarks.append(warning("ClusterUnread", "", f"cluster not read ({reading.why_unread}): {effects}"))
    if lent.machines and pattern.is_plain:
        remarks += _node_remarks(options, pattern, lent.machines, reading)
    elif lent.machines:
        remarks += _cluster_api_remarks(options, lent.machines)
    log.record(remarks)
    echo_groups(report(remarks, f"How the {'Nodes were' if options.nodes else 'sheet was'} read:"))


def _node_remarks(
    options: InitOptions, pattern: FleetPattern, machines: Sequence[Manifest], reading: ClusterReading
) -> Iterator[Remark]:
    has_remote_nodes = "kubeconfigSecretRef" in pattern.machine["spec"] and not options.nodes
    kubectl_flags = [] if has_remote_nodes else options.cluster.kubectl_flags
    if reading.nodes is None:
        yield from node_notes.unchecked_steps(machines, kubectl_flags)
        return
    hosts = [*map(host_of, machines)]
    nodes = {name: reading.views[name] for name in hosts if name in reading.views}
    with_machine = reading.stored.hosts
    new_nodes = [node for name, node in nodes.items() if name not in with_machine]
    yield from node_notes.drain_notes(new_nodes, reading.pods)
    if unregistered := [name for name in hosts if name not in nodes]:
        text = f"these Nodes have a machine, but are not registered: {join_first_names(unregistered, 20)}"
        yield warning("NodesUnregistered", "", text)
    yield from node_notes.system_notes(reading.nodes[name] for name in nodes)
    yield from node_notes.foreign_taint_notes(nodes.values(), pattern.machine)
    yield from node_notes.consent_notes(nodes, machines, kubectl_flags, with_machine)


def _cluster_api_remarks(options: InitOptions, machines: Sequence[Manifest]) -> Iterator[Remark]:
    bootstrap = machines[0]["spec"]["bootstrapSpec"]  # all machines have that of the pattern
    if not reserves_memory(bootstrap) and not all(map(puts_owner_first, machines)):
        remedy = "add --reserve-memory, or pods may take all memory of a host"
        yield step("ReserveMemory", f"{remedy}; see docs/owner-first.md#reserve-memory-and-disk")
    if options.like is None and options.k0s_version is None:
        remedy = "set --k0s-version to that of the cluster, or each join installs the newest k0s"
        yield step("SetK0sVersion", remedy)
    yield from grouped_reset_remarks(map(read_machine, machines))
