"""`5spot init --schedule FILE`: the machines follow the file's one schedule that is no other's member."""

from collections.abc import Mapping
from datetime import datetime

import attrs

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, references_of
from fivespot.cli.init.rules.pattern import (
    FleetPattern,
    default_pattern,
    dropped_annotations,
    schedule_with_members,
    with_value,
)
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.library.fleet import Fleet, Provider
from fivespot.core.library.linting.findings import Level, lint
from fivespot.core.names import OVERRIDE_OF
from fivespot.core.texts.phrases import join_first_names, warning
from fivespot.core.times.zones import DEFAULT_ZONE


def with_schedule_of_file(
    pattern: FleetPattern, fleet: Fleet, file: str, now: datetime
) -> tuple[FleetPattern, list[str]]:
    """Return the pattern with the schedule of `fleet`, which was read from `file`, and warnings about it.

    A machine without a namespace gets that of the schedule.

    Raises:
        FivespotError: the file has no such schedule, or several.
    """
    # An export of a cluster also has the schedules that `5spot override` has made for single machines.
    providers = [each for each in fleet.providers if OVERRIDE_OF not in _metadata(each, "labels")]
    for provider in providers:
        _require_mapping_as_spec(provider, file)
    schedule = _top_schedule(providers, file)
    reference = {"apiVersion": schedule.api_version, "kind": schedule.kind, "name": schedule.name}
    machine = with_value(pattern.machine, "spec.schedule", reference)
    schedules = Fleet(providers=tuple(providers))
    warnings = _lint_warnings(schedules, reference, schedule.namespace, now)
    if namespace := schedule.body["metadata"].get("namespace"):
        wanted = machine["metadata"].get("namespace") or namespace
        machine = with_value(machine, "metadata.namespace", wanted)
        if wanted != namespace:
            warnings.append(f"{schedule.label} is copied to the machines' namespace {wanted}")
    if dropped := {key for each in providers for key in dropped_annotations(each.body)}:
        names = join_first_names(dropped, MAX_NAMES_PER_NOTE)
        warnings.append(f"the annotations {names} are not copied from {file}")
    copies = schedule_with_members(schedules, schedule.namespace, (schedule.kind, schedule.name))
    summary = f"for {schedule.kind} {schedule.name} of {file}"
    followed = attrs.evolve(pattern, machine=machine, providers=tuple(copies), summary=summary)
    return followed, [*map(warning, warnings)]


def _top_schedule(providers: list[Provider], file: str) -> Provider:
    if not providers:
        raise FivespotError(
            f"--schedule: {file} has no schedule; `5spot calendar --ics FILE --name NAME` prints one"
        )
    members = {(kind, each.namespace, name) for each in providers for kind, name in references_of(each.body)}
    tops = [each for each in providers if each.key not in members]
    if not tops:
        raise FivespotError(f"--schedule: the composites of {file} are members of each other; remove one")
    if len(tops) > 1:
        names = join_first_names([each.label for each in tops], MAX_NAMES_PER_NOTE)
        raise FivespotError(
            f"--schedule: {file} has several schedules: {names}; "
            "keep one with its members, or add a CompositeSpotSchedule that combines them"
        )
    return tops[0]


def _lint_warnings(
    schedules: Fleet, reference: Mapping[str, str], namespace: str, now: datetime
) -> list[str]:
    # Without a machine, lint would call the schedule unused. The user's pattern may be incomplete yet.
    follower = with_value(default_pattern(None, DEFAULT_ZONE).machine, "spec.schedule", reference)
    machines = Fleet.from_documents(with_value(follower, "metadata.namespace", namespace)).machines
    labels = {provider.label for provider in schedules.providers}
    findings = lint(attrs.evolve(schedules, machines=machines), at=now)
    findings = tuple(each for each in findings if each.object in labels and each.level is not Level.NOTE)
    return [f"{each.object}: {each.field}: {each.text}" for each in findings]


def _require_mapping_as_spec(provider: Provider, file: str) -> None:
    # Nothing else checks the spec of a third party's kind.
    spec = provider.body.get("spec")
    if not isinstance(spec, Mapping | None):
        raise InvalidSpec(f"{file}: {provider.label}: spec", spec, "write a mapping")


def _metadata(provider: Provider, field: str) -> Mapping[str, str]:
    return provider.body["metadata"].get(field) or {}
