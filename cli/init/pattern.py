"""Make the pattern: the built-in one, or that in the file of `--like`; changed by the options."""

from collections.abc import Collection, Mapping
from datetime import UTC, datetime
from typing import Any

import attrs
import click

from fivespot.cli.init.options import InitOptions, require_one_way_of_lending
from fivespot.cli.init.rules.columns import HOUR_COLUMNS
from fivespot.cli.init.rules.existing import Manifest, schedule_of
from fivespot.cli.init.rules.generated import is_of_columns
from fivespot.cli.init.rules.pattern import (
    FleetPattern,
    default_pattern,
    for_cluster,
    pattern_in,
    with_value,
    without_state,
)
from fivespot.cli.init.rules.programs import (
    lost_program_warnings,
    program_mistake,
    why_no_program,
    with_shared_programs,
)
from fivespot.cli.init.rules.reclaim import needs_agent, with_reclaim, without_rejoin
from fivespot.cli.init.rules.reservation import DISK, MEMORY, with_reservation
from fivespot.cli.init.rules.schedule_column import without_schedule
from fivespot.cli.init.rules.schedule_file import with_schedules_of_files
from fivespot.cli.init.rules.taint import with_taint, without_taint
from fivespot.cli.init.schedule import read_schedules
from fivespot.cli.shared.fleets.from_files import explained_by, load_documents, require_valid_fleet
from fivespot.core.agent.config.mistakes import title_note
from fivespot.core.errors import FivespotError, short_repr_for_message
from fivespot.core.library.fleet import Fleet
from fivespot.core.protocol.features import AWAY_FOR, KEEP_AWAKE, LOAD, WAKE_UP
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.texts.phrases import join_first_names


def fleet_pattern(options: InitOptions) -> tuple[FleetPattern, list[Remark]]:
    """Return the pattern with all options but `--program`, which `pattern_for_hosts` adds; and remarks."""
    path = options.like
    pattern, remarks = (
        (default_pattern(options.cluster_name), []) if path is None else _file_pattern(options, path)
    )
    with explained_by(remarks):
        pattern, more = _with_options(options, pattern)
    return pattern, [*remarks, *more]


def _with_options(options: InitOptions, pattern: FleetPattern) -> tuple[FleetPattern, list[Remark]]:
    remarks = []
    require_one_way_of_lending(options, pattern)
    pattern = attrs.evolve(
        pattern,
        machine=_with_settings(pattern.machine, options),
        adds_taint=options.taint is None and options.like is None,
        # A machine of --like without a program or trigger says nothing of the end of a hold.
        adds_rejoin=options.rejoin is None and not needs_agent(pattern.machine),
    )
    if pattern.is_plain and (secret := pattern.machine["spec"].get("kubeconfigSecretRef")):
        text = f"the Nodes must be those of the cluster in Secret {secret['name']}, and are not checked"
        remarks.append(note("NodesOfOtherCluster", "", text))
    if not options.schedule_files:
        return attrs.evolve(pattern, providers=()) if options.schedule_name else pattern, remarks
    schedules, on_files = read_schedules(options.schedule_files, options.allowed, kustomize=options.kustomize)
    remarks += on_files
    if options.schedule_by is not None:
        return without_schedule(pattern, schedules), remarks
    with explained_by(remarks):
        pattern, on_schedules = with_schedules_of_files(pattern, schedules, datetime.now(UTC))
    return pattern, [*remarks, *on_schedules]


def _file_pattern(options: InitOptions, path: str) -> tuple[FleetPattern, list[Remark]]:
    contents = load_documents([path], kustomize=options.kustomize)
    fleet = Fleet.from_documents(contents.documents, contents.problems, options.allowed, strict=False)
    for_nodes = bool(options.nodes) if options.nodes or options.cluster_name else None
    bodies = [document.body for document in contents.documents]
    remarks = [*contents.remarks]
    with explained_by(remarks):
        require_valid_fleet(fleet, [path], done="printed")
        pattern, state = without_state(pattern_in(bodies, fleet, path, for_nodes=for_nodes))
    name = pattern.machine["metadata"]["name"]
    if state:
        text = f"these are not copied, also not to {name} itself: {', '.join(state)}"
        remarks.append(warning("StateNotCopied", name, text))
    if options.cluster_name is None:
        return pattern, remarks
    moved = for_cluster(pattern, options.cluster_name)
    for key in pattern.machine["spec"].keys() - moved.machine["spec"].keys():
        text = f"spec.{key} is not copied, because --cluster names another cluster"
        remarks.append(warning("FieldOfOtherCluster", f"spec.{key}", text))
    return moved, remarks


def _with_settings(machine: Manifest, options: InitOptions) -> Manifest:
    if options.k0s_version is not None:
        machine = with_value(machine, "spec.version", options.k0s_version)
    if options.namespace is not None:
        machine = with_value(machine, "metadata.namespace", options.namespace)
    if options.taint is not None:
        machine = with_taint(machine) if options.taint else without_taint(machine)
    if options.rejoin is not None:
        machine = without_rejoin(machine)
    reclaim = {
        **(options.rejoin or {}),
        **options.triggers,
        AWAY_FOR.field: options.away_for,
        KEEP_AWAKE.field: options.keep_awake or options.wake_up,
        WAKE_UP.field: options.wake_up,
        # --on-load implies ownerFirst: busy pods could keep the owner's programs from reaching that load.
        "ownerFirst": options.owner_first or bool(options.triggers[LOAD.field]),
    }
    if fields := _without_unset(reclaim):
        machine = with_reclaim(machine, fields)
    if sizes := _without_unset({MEMORY: options.reserve_memory, DISK: options.reserve_disk}):
        machine = with_reservation(machine, sizes)
    return machine


def _without_unset(values: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value}


def pattern_for_hosts(
    options: InitOptions, pattern: FleetPattern, columns: Collection[str]
) -> tuple[FleetPattern, list[Remark]]:
    """Return the pattern with its programs, and remarks. Fail if it contradicts the known `columns`."""
    remarks = []
    has_hours = any(column in columns for column in HOUR_COLUMNS)
    if options.timezone and not has_hours and (options.schedule_files or options.like):
        raise click.UsageError(
            "--like and --schedule FILE take the time zone from their file; remove --timezone"
        )
    fields = pattern.differing_spec_fields
    if options.like and not has_hours and not options.schedules:
        if "spec.schedule" in fields or any(map(is_of_columns, pattern.providers)):
            raise FivespotError(
                f"--like: the machines of {options.like} have their own hours, and the copies get none; "
                "add --schedule; for several schedules, use a column working-hours, or --schedule FILE "
                "--schedule-by COLUMN"
            )
        if not pattern.providers:
            text = f"{options.like} lacks {' '.join(schedule_of(pattern.machine))}, so the output does, too"
            remarks.append(warning("PatternLacksSchedule", options.like, text))
    if others := {*fields} - {"spec.schedule", "spec.killIfCommands"}:
        text = f"the machines of {options.like} differ in {join_first_names(others, 20)}"
        remarks.append(note("PatternMachinesDiffer", "", f"{text}; the copies follow {pattern.identity[0]}"))
    with explained_by(remarks):
        if "spec.killIfCommands" in fields and not options.programs and "programs" not in columns:
            raise FivespotError(
                f"--like: the machines of {options.like} differ in their programs; "
                "give a sheet the column programs, or for plain Nodes add --program"
            )
        machine = with_shared_programs(pattern.machine, pattern.others)
        if options.programs:
            machine, on_programs = _with_programs(machine, options)
            remarks += on_programs
    return attrs.evolve(pattern, machine=machine), remarks


def _with_programs(before: Manifest, options: InitOptions) -> tuple[Manifest, list[Remark]]:
    remarks = []
    machine = with_value(before, "spec.killIfCommands", [*dict.fromkeys(options.programs)])
    if (mistake := program_mistake(machine, options.allowed)) is not None:
        raise click.BadParameter(
            f"{short_repr_for_message(mistake.value)}: {mistake.words}", param_hint="'--program'"
        )
    for program in options.programs:
        if why := why_no_program(program):
            raise click.BadParameter(f"{short_repr_for_message(program)}: {why}", param_hint="'--program'")
        if text := title_note(program):
            remarks.append(warning("EntryReadAsFile", f"--program {short_repr_for_message(program)}", text))
    return machine, [*remarks, *lost_program_warnings(before, [machine])]
