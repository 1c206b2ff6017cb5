"""`5spot init --schedule FILE`: the output gets a copy of each schedule that the machines follow.

They follow each file's one schedule that is no other's member, unless a `schedule_column` chooses.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime

import attrs

from fivespot.cli.init.rules.existing import (
    MAX_NAMES_PER_NOTE,
    Manifest,
    full_spec,
    reference_to,
    references_of,
)
from fivespot.cli.init.rules.generated import all_of
from fivespot.cli.init.rules.pattern import (
    FleetPattern,
    OfferedSchedules,
    default_pattern,
    own_namespace,
    schedules_with_members,
    with_value,
    without,
)
from fivespot.cli.init.rules.portable import portable_manifest
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.kubernetes.bodies import labels_of
from fivespot.core.library.fleet import Fleet, Provider
from fivespot.core.library.linting.findings import lint
from fivespot.core.names import OVERRIDE_OF
from fivespot.core.public.remarks import Level, Remark, warning
from fivespot.core.texts.phrases import join_first_names


def schedules_in(fleet: Fleet, file: str) -> list[Provider]:
    """Return the schedules of `fleet`, which was read from `file`. Raise FivespotError if it has none."""
    # An export of a cluster also has the schedules that `5spot override` has made for single machines.
    providers = [each for each in fleet.providers if OVERRIDE_OF not in labels_of(each.body)]
    if not providers:
        raise FivespotError(
            f"--schedule: {file} has no schedule; `5spot calendar --ics FILE --name NAME` prints one"
        )
    for provider in providers:  # nothing else checks the spec of a third party's kind
        if not isinstance(spec := provider.body.get("spec"), Mapping | None):
            raise InvalidSpec(f"{file}: {provider.label}: spec", spec, "write a mapping")
    return providers


def require_distinct_names(schedules: OfferedSchedules) -> None:
    """Raise FivespotError if two files have different schedules of one name: an apply would keep only one."""
    first: dict[tuple[str, str | None, str], tuple[str, Manifest]] = {}
    for file, providers in schedules.by_file.items():
        for each in providers:
            key = (each.kind, own_namespace(each), each.name)
            other_file, spec = first.setdefault(key, (file, full_spec(each.body)))
            if spec != full_spec(each.body):
                raise FivespotError(
                    f"--schedule: {other_file} and {file} have different schedules {each.name}; rename one"
                )


def with_schedules_of_files(
    pattern: FleetPattern, schedules: OfferedSchedules, now: datetime
) -> tuple[FleetPattern, list[Remark]]:
    """Return the pattern whose machine follows the one schedule of each file, and remarks.

    Raises:
        FivespotError: a file has no schedule that is no other's member, or several.
    """
    tops = [_top_schedule(providers, file) for file, providers in schedules.by_file.items()]
    machine = in_namespace_of_file(pattern.machine, next(filter(None, map(own_namespace, tops)), None))
    warnings = copy_warnings(tops, machine["metadata"].get("namespace"))
    # All go into the machines' namespace.
    by_file = {
        file: [_moved(it, tops[0].namespace) for it in providers if it.namespace == top.namespace]
        for top, (file, providers) in zip(tops, schedules.by_file.items(), strict=True)
    }
    require_distinct_names(moved := OfferedSchedules(by_file))
    followed = {(it.name, it.kind): _moved(it, tops[0].namespace) for it in tops}
    in_order = [followed[key] for key in sorted(followed)]
    copies, lint_warnings = copies_of(in_order, moved.providers, now)
    conditions = tuple(reference_to(it.body) for it in in_order)
    providers = (all_of(conditions), *copies) if conditions[1:] else tuple(copies)
    machine = with_value(machine, "spec.schedule", reference_to(providers[0]))
    pattern = attrs.evolve(pattern, machine=machine, providers=providers, conditions=conditions)
    return pattern, [*lint_warnings, *warnings]


def _moved(provider: Provider, namespace: str) -> Provider:
    body = {**provider.body, "metadata": without(provider.body["metadata"], "namespace")}
    return attrs.evolve(provider, namespace=namespace, body=body)


def in_namespace_of_file(machine: Manifest, namespace: str | None) -> Manifest:
    """Return the machine with the namespace of its schedule's file, unless it has one already."""
    if namespace is None or machine["metadata"].get("namespace"):
        return machine
    return with_value(machine, "metadata.namespace", namespace)


def copy_warnings(schedules: Sequence[Provider], namespace: str | None) -> list[Remark]:
    """Return a warning if a schedule's manifest names another namespace than that of its machines."""
    labels = join_first_names([it.label for it in schedules if own_namespace(it) not in (None, namespace)])
    text = f"the machines' namespace {namespace} gets a copy of {labels}"
    return [warning("ScheduleCopiedToNamespace", "", text)] if labels else []


def copies_of(
    followed: Sequence[Provider], providers: Sequence[Provider], now: datetime
) -> tuple[list[Manifest], list[Remark]]:
    """Return the manifests of the `followed` schedules and of their members, and warnings about only these.

    The followed schedules are in one namespace, and among the `providers`.
    """
    copied = schedules_with_members(providers, followed[0].namespace, [(it.kind, it.name) for it in followed])
    return [portable_manifest(each.body) for each in copied], _lint_warnings(copied, followed, now)


def _top_schedule(providers: Sequence[Provider], file: str) -> Provider:
    members = {(kind, each.namespace, name) for each in providers for kind, name in references_of(each.body)}
    tops = [each for each in providers if each.key not in members]
    if not tops:
        raise FivespotError(f"--schedule: the composites of {file} are members of each other; remove one")
    if len(tops) > 1:
        names = join_first_names([each.label for each in tops], MAX_NAMES_PER_NOTE)
        raise FivespotError(
            f"--schedule: {file} has several schedules: {names}; "
            "to let each row name its own, add --schedule-by COLUMN. If all hosts follow all of them, "
            "give each as a file with its own --schedule"
        )
    return tops[0]


def _lint_warnings(
    providers: Sequence[Provider], followed: Sequence[Provider], now: datetime
) -> list[Remark]:
    # Without a machine, lint would call a schedule unused. The user's pattern may be incomplete yet.
    stock = with_value(default_pattern(None).machine, "metadata.namespace", followed[0].namespace)
    followers = [
        with_value(
            with_value(stock, "metadata.name", f"desk-{number}"), "spec.schedule", reference_to(each.body)
        )
        for number, each in enumerate(followed)
    ]
    fleet = Fleet(providers=tuple(providers), machines=Fleet.from_documents(followers, strict=False).machines)
    keys = {provider.key for provider in providers}
    return [it for it in lint(fleet, at=now) if it.about in keys and it.level is not Level.NOTE]
