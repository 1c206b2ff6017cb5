"""Make the pattern: the built-in one, or that in the file of `--like`."""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import attrs
import click

from fivespot.cli.init.rules.defaults import Defaults
from fivespot.cli.init.rules.existing import SEVERAL_SCHEDULES_REMEDY
from fivespot.cli.init.rules.nodes import program_mistake
from fivespot.cli.init.rules.pattern import (
    FleetPattern,
    default_pattern,
    dropped_annotations,
    pattern_in,
    with_value,
    without_state,
)
from fivespot.cli.init.rules.programs import why_no_program
from fivespot.cli.init.rules.schedule_column import ScheduleColumn
from fivespot.cli.init.rules.stock_schedule import StockSchedule
from fivespot.cli.shared.fleets.from_files import load_documents, require_valid_fleet
from fivespot.cli.shared.printing.remarks import echo_remarks
from fivespot.core.agent.config.mistakes import title_note
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.errors import short_repr_for_message
from fivespot.core.library.fleet import Fleet
from fivespot.core.names import MACHINE_KIND
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.times import zones

_K0S_VERSION: Final = re.compile(r"v[0-9]+\.[0-9]+\.[0-9]+(-[a-z]+\.[0-9]+)?\+k0s\.[0-9]+")


@attrs.frozen(kw_only=True)
class InitOptions:
    """The options of `5spot init`.

    Attributes:
        stock: which options the user gave for the built-in schedule; None if the schedules come from
            the file of `--like` or of `--schedule`.
        programs: the values of `--program`.
        labels: the columns or keys of `--label`.
        mapped: for a sheet, the heading that `--column` gives to each column.
        only: for a sheet, the values of `--only`.
        schedules: for a sheet, what `--schedule-by` chooses from.
    """

    pattern: FleetPattern
    defaults: Defaults
    stock: StockSchedule | None
    programs: Sequence[str]
    labels: Sequence[str]
    overwrite: bool
    allowed: AllowedGroups
    output: str
    mapped: Mapping[str, str]
    only: Sequence[str]
    schedules: ScheduleColumn | None


def built_in_pattern(cluster: str | None, timezone: str | None, version: str | None) -> FleetPattern:
    """Return the pattern for a run without `--like`.

    The schedule lends at night and at weekends in `timezone`, by default this computer's. With `cluster`, the
    hosts join that Cluster with the k0s `version`; without it, they are plain Nodes.
    """
    known_zone = timezone or _local_zone()
    timezone = zones.canonical(known_zone or zones.DEFAULT_ZONE).replace("Etc/UTC", "UTC")
    summary = f"for nights and weekends in {timezone}; `5spot simulate FILE` shows their week"
    pattern = attrs.evolve(default_pattern(cluster, timezone), summary=summary)
    if not known_zone:
        text = f"this computer's time zone is unknown, so the schedule has {timezone}"
        echo_remarks([warning("LocalZoneUnknown", "", text, "set --timezone")])
    if cluster is None or version is None:
        return pattern
    if not _K0S_VERSION.fullmatch(version):
        raise click.BadParameter(
            f"{version!r}: write a version such as v1.37.2+k0s.0", param_hint="'--k0s-version'"
        )
    machine = with_value(pattern.machine, "spec.bootstrapSpec.spec.version", version)
    return attrs.evolve(pattern, machine=machine)


def _local_zone() -> str | None:
    """Return the IANA name of this computer's time zone, from TZ or /etc/localtime; None if unknown."""
    named = os.environ.get("TZ", "").lstrip(":") or "/etc/localtime"
    name = os.path.realpath(named).rpartition("zoneinfo/")[2] if named.startswith("/") else named
    return name if name in zones.names() else None


def file_pattern(
    path: str, allowed: AllowedGroups, *, for_nodes: bool | None, has_schedule_file: bool
) -> FleetPattern:
    """Return the pattern in the file of `--like`, and warn of the fields that are not copied.

    For `for_nodes`, see `pattern_in`. With `has_schedule_file`, the schedules of this file will be replaced.
    """
    documents, problems = load_documents([path])
    fleet = Fleet.from_documents(documents, problems, allowed)
    require_valid_fleet(fleet, [path], done="printed")
    bodies = [document.body for document in documents]
    pattern, dropped_state = without_state(pattern_in(bodies, fleet, path, for_nodes=for_nodes))
    pattern = attrs.evolve(pattern, summary=f"like {pattern.machine['metadata']['name']}")
    first_machine = next(body for body in bodies if body["kind"] == MACHINE_KIND)
    dropped_state += [f"the annotation {key}" for key in sorted(dropped_annotations(first_machine))]
    echo_remarks(_copy_warnings(pattern, fleet, path, dropped_state, has_schedule_file=has_schedule_file))
    return pattern


def _copy_warnings(
    pattern: FleetPattern, fleet: Fleet, path: str, dropped_state: Sequence[str], *, has_schedule_file: bool
) -> Iterator[Remark]:
    name = pattern.machine["metadata"]["name"]
    if not pattern.providers and not has_schedule_file:
        schedule = pattern.machine["spec"]["schedule"]
        text = f"{path} lacks {schedule['kind']} {schedule['name']}, so the output does, too"
        yield warning("PatternLacksSchedule", path, text)
    if dropped_state:
        text = f"these are not copied, also not to {name} itself: {', '.join(dropped_state)}"
        yield warning("StateNotCopied", name, text)
    other_objects = (*pattern.others, *(provider.body for provider in fleet.providers))
    if dropped := {key for body in other_objects for key in dropped_annotations(body)}:
        text = f"the annotations {join_first_names(dropped, limit=20)} are not copied"
        yield warning("AnnotationsNotCopied", path, f"{text} from the other objects of {path}")
    if fields := [
        it for it in pattern.differing_spec_fields if it != "spec.schedule" or not has_schedule_file
    ]:
        text = f"the machines of {path} differ in {join_first_names(fields, 20)}; the copies follow {name}"
        remedy = SEVERAL_SCHEDULES_REMEDY if "spec.schedule" in fields else ""
        yield warning("PatternMachinesDiffer", path, text, remedy)


def with_programs(options: InitOptions) -> InitOptions:
    """Return the options with the programs of `--program` in the pattern.

    They replace its `spec.killIfCommands`; a warning names the entries that are lost. An invalid program is a
    usage error.
    """
    if not options.programs:
        return options
    pattern_programs = options.pattern.machine["spec"].get("killIfCommands") or ()
    machine = with_value(options.pattern.machine, "spec.killIfCommands", list(options.programs))
    if (mistake := program_mistake(machine, options.allowed)) is not None:
        raise click.BadParameter(
            f"{short_repr_for_message(mistake.value)}: {mistake.words}", param_hint="'--program'"
        )
    for program in options.programs:
        if why := why_no_program(program):
            raise click.BadParameter(f"{short_repr_for_message(program)}: {why}", param_hint="'--program'")
        if text := title_note(program):
            echo_remarks([warning("EntryReadAsFile", f"--program {short_repr_for_message(program)}", text)])
    if replaced := [program for program in pattern_programs if program not in options.programs]:
        text = f"--program replaces these programs of --like: {', '.join(replaced)}"
        echo_remarks([warning("ProgramsReplaced", "--program", text)])
    return attrs.evolve(options, pattern=attrs.evolve(options.pattern, machine=machine))
