"""Check a fleet: what admission would refuse, and what it accepts although it may surprise people."""

from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api.kinds import COMPOSITE, MANUAL, PROMETHEUS, SCHEDULE_KINDS, SCHEDULED_MACHINE
from fivespot.core.api.providers import OnEmpty
from fivespot.core.decision.want.messages import FAIL_SAFE
from fivespot.core.decision.want.override import (
    FIELD,
    Override,
    is_mistyped_off,
    override_of,
    reason_of_invalid,
)
from fivespot.core.errors import InvalidSpec
from fivespot.core.kubernetes.bodies import labels_of
from fivespot.core.library.fleet import Fleet, Machine, about, require_fleet
from fivespot.core.library.linting.composites import composite_pitfalls
from fivespot.core.library.linting.embedded import pitfalls
from fivespot.core.library.linting.hours_left import unknown_hours
from fivespot.core.library.linting.k0s_reset import reset_remarks
from fivespot.core.library.linting.program_names import program_remarks
from fivespot.core.library.linting.queries import query_advice
from fivespot.core.library.linting.reservation import load_advice, memory_advice
from fivespot.core.library.linting.startup_taint import startup_taint_pitfalls
from fivespot.core.library.linting.timing import timing_pitfalls
from fivespot.core.library.provider_copies import differing_copy_notes
from fivespot.core.library.references import missing_providers, references, third_party_remarks
from fivespot.core.library.simulation.schedules import Providers, answer_in
from fivespot.core.library.simulation.unknown_answers import nesting_fault
from fivespot.core.library.switches import switch_advice
from fivespot.core.names import FROM_SHEET_LABEL
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.public.remarks import Level, Remark, by_severity, note, warning
from fivespot.core.schedule import lint_schedule
from fivespot.core.schedule.calendar_end import end_warning, start_warning
from fivespot.core.times.instant import require_aware

_NO_TIMEZONE: Final = note.on_field(
    "TimezoneMissing",
    "spec.timezone",
    None,
    "not set, so all times and dates are in UTC, not in the local time of the hosts",
    "write their zone, such as America/New_York, or UTC",
)


def lint(fleet: Fleet, *, at: datetime | None = None) -> tuple[Remark, ...]:
    """Return the findings about a fleet: errors, then warnings, then notes, each by file and line.

    Args:
        fleet: machines, providers, and the problems of refused documents.
        at: the current time, with a time zone; dates before it are past. Without it, no finding depends on
            the present.

    Raises:
        TypeError: `at` is naive.
    """
    require_fleet(fleet)
    at = require_aware(at) if at is not None else None
    providers = Providers(fleet.providers)
    findings = [
        *(problem.remark for problem in fleet.problems),
        *(each for each in fleet.remarks if each.level > Level.INFO),
        *differing_copy_notes(fleet),
        *_lint_schedules(fleet, at),
        *_lint_queries(fleet),
        *missing_providers(fleet),
        *_lint_abstentions(fleet),
        *_lint_shared_hosts(fleet),
        *(about(machine, remark) for machine in fleet.machines for remark in _lint_machine(machine)),
        *composite_pitfalls(fleet, providers, at),
        *timing_pitfalls(fleet, providers, at),
        *unknown_hours(fleet, providers, at),
        *_lint_providers(fleet),
        *third_party_remarks(fleet),
        *_lint_copies(fleet),
    ]
    return tuple(by_severity(sorted(findings, key=lambda it: (it.file, it.line))))


def findings_beyond_status(fleet: Fleet, at: datetime) -> Iterator[Remark]:
    """Yield those findings of `lint` for which no object in a cluster has a condition."""
    providers = Providers(fleet.providers)
    yield from _lint_schedules(fleet, at)
    yield from _lint_queries(fleet)
    well_nested = [each for each in fleet.providers if not nesting_fault(providers, each.key)]
    yield from composite_pitfalls(attrs.evolve(fleet, providers=well_nested), providers, at)
    yield from timing_pitfalls(fleet, providers, at)
    for machine in fleet.machines:
        if (spec := machine.view.spec) is not None:
            remarks = (*program_remarks(spec.kill_if_commands or (), are_stored=True), *load_advice(spec))
            yield from (about(machine, each) for each in remarks)


def _lint_schedules(fleet: Fleet, at: datetime | None) -> Iterator[Remark]:
    for provider in fleet.providers:
        if provider.kind not in SCHEDULE_KINDS:
            continue
        if provider.body["spec"].get("timezone") is None:
            yield about(provider, _NO_TIMEZONE)
        ending = end_warning(provider.kind, provider.body, at) if at is not None else None
        if ending is not None:
            yield about(provider, ending)
        if at is not None and (beginning := start_warning(provider.body, at)):
            yield about(provider, beginning)
        for remark in lint_schedule(provider.kind, provider.body["spec"], at=at):
            field = f"spec.{remark.field}" if remark.field else "spec"
            # `init` means that a night shift goes on into a day off.
            is_meant = remark.code == "ClosedDateOpen" and FROM_SHEET_LABEL in labels_of(provider.body)
            if not is_meant and (ending is None or field != ending.field):
                yield about(provider, attrs.evolve(remark, field=field))


def _lint_queries(fleet: Fleet) -> Iterator[Remark]:
    for provider in fleet.providers:
        if provider.kind == PROMETHEUS.name:
            spec = provider.body["spec"]
            if remark := query_advice(spec["query"], hold_if_empty=spec.get("onEmpty") == OnEmpty.HOLD.value):
                yield about(provider, remark)


def _lint_abstentions(fleet: Fleet) -> Iterator[Remark]:
    manual = (each for each in fleet.providers if each.kind == MANUAL.name)
    abstaining = {each.key for each in manual if (each.body.get("spec") or {}).get("then") == "Abstain"}
    text = f"it has no answer after `until`: then {FAIL_SAFE}"
    remedy = "refer to a CompositeSpotSchedule that has it in firstOf, before another schedule"
    for machine in fleet.machines:
        if (key := machine.provider_key) is not None and key in abstaining:
            yield about(machine, warning.on_field("Abstains", "spec.schedule.name", key[2], text, remedy))


def _lint_shared_hosts(fleet: Fleet) -> Iterator[Remark]:
    machines_by_host: dict[tuple[str, str], list[Machine]] = {}
    for machine in fleet.machines:
        view = machine.view
        # A Node of another cluster is reached through a kubeconfig Secret in the machine's namespace. Two
        # namespaces may thus mean two clusters, so such Nodes are compared only within a namespace.
        is_remote_node = view.intent.node_name and not view.intent.in_own_cluster
        scope = view.metadata.namespace if is_remote_node else ""
        if view.host:
            machines_by_host.setdefault((view.host, scope), []).append(machine)
    for (host, _), machines in machines_by_host.items():
        if len(machines) == 1:
            continue
        for machine in machines:
            other = next(each for each in machines if each is not machine)
            if node := machine.view.intent.node_name:
                text = f"{other.key} names the same Node, and only one machine can lend it"
                yield about(
                    machine, warning.on_field("HostShared", "spec.node.name", node, text, "remove one")
                )
                continue
            text = f"{other.key} has the same host, and only machines of one namespace take turns on a host"
            remedy = "correct the address unless you want that"
            field = "spec.infrastructureSpec.spec.address"
            yield about(machine, warning.on_field("HostShared", field, host, text, remedy))


def invalid_override_warnings(machines: Iterable[Machine]) -> Iterator[Remark]:
    """Yield a warning for each machine whose override is invalid."""
    for machine in machines:
        yield from (about(machine, each) for each in _invalid_override(machine))


def _invalid_override(machine: Machine) -> Iterator[Remark]:
    if isinstance(override := override_of(machine.view.metadata.annotations), InvalidSpec):
        text = "the override is invalid" if is_mistyped_off(override) else "the override is ignored"
        yield warning.on_field(reason_of_invalid(override), FIELD, override.value, text, override.remedy)


def _lint_machine(machine: Machine) -> Iterator[Remark]:
    if (spec := machine.view.spec) is not None:
        if spec.node is None:  # a machine of Cluster API
            yield from pitfalls(spec)
            yield from startup_taint_pitfalls(spec)
        yield from reset_remarks(machine.view)
        yield from load_advice(spec)
        yield from memory_advice(spec)
        yield from program_remarks(spec.kill_if_commands or ())
    yield from _invalid_override(machine)
    if isinstance(override := override_of(machine.view.metadata.annotations), Override):
        text = "during this override, the answer of the provider is ignored"
        yield note.on_field("Overridden", FIELD, str(override), text)
    yield from map(switch_advice, machine.idle_switches)


def _lint_providers(fleet: Fleet) -> Iterator[Remark]:
    used = {reference.key for reference in references(fleet)}
    # An invalid machine or composite is missing from the fleet, but may refer to a provider that seems
    # unused. The finding then mentions this doubt, so that the user does not delete a needed provider.
    all_references_known = not any(
        each.about and each.about.kind in (SCHEDULED_MACHINE.name, COMPOSITE.name) for each in fleet.problems
    )
    for provider in fleet.providers:
        if provider.key not in used:
            text = "no machine refers to it"
            if not all_references_known:
                text += ", unless one with an error does"
            yield about(provider, warning.on_field("ProviderUnused", "metadata.name", provider.name, text))
        elif provider.kind not in PROVIDER_KIND_BY_NAME:
            active = answer_in(provider.body.get("status"))
            status_text = (
                f"status.active: {str(active).lower()}"
                if active is not None
                else f"without status.active, {FAIL_SAFE}"
            )
            text = f"5-Spot cannot compute this kind, so simulations use its status: {status_text}"
            yield about(provider, note.on_field("NotComputed", "kind", provider.kind, text))


def _lint_copies(fleet: Fleet) -> Iterator[Remark]:
    text = "an equal copy of an earlier document; kubectl accepts that, but kustomize refuses it"
    for copy in fleet.provider_copies:
        yield about(copy, note.on_field("ProviderRepeated", "metadata.name", copy.name, text))
