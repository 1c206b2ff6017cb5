"""Check a fleet: what admission would refuse, and what it accepts although it may surprise people."""

import functools
from collections.abc import Collection, Iterator
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.core.agent.config.dead_entries import never_matches
from fivespot.core.agent.config.mistakes import mistakes, title_note
from fivespot.core.api.kinds import COMPOSITE, MANUAL, PROMETHEUS, SCHEDULE_KINDS, SCHEDULED_MACHINE
from fivespot.core.api.providers import OnEmpty
from fivespot.core.decision.want.messages import FAIL_SAFE
from fivespot.core.decision.want.override import FIELD, override_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.fleet import Fleet, Machine, Problem, Provider, require_fleet
from fivespot.core.library.linting.composites import composite_pitfalls
from fivespot.core.library.linting.embedded import pitfalls
from fivespot.core.library.linting.hours_left import unknown_hours
from fivespot.core.library.linting.queries import query_advice
from fivespot.core.library.linting.reservation import load_advice, memory_advice
from fivespot.core.library.linting.services import service_advice
from fivespot.core.library.linting.startup_taint import startup_taint_pitfalls
from fivespot.core.library.linting.timing import timing_pitfalls
from fivespot.core.library.provider_names import missing_provider_hint
from fivespot.core.library.simulation.schedules import Providers, answer_in
from fivespot.core.library.simulation.unknown_answers import nesting_fault
from fivespot.core.library.switches import SWITCHES, switch_advice
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.public.remarks import Level, Remark
from fivespot.core.schedule import lint_schedule
from fivespot.core.schedule.calendar_end import HOLIDAYS, end_warning
from fivespot.core.times.instant import require_aware

_ORDER: Final = tuple(Level)
_NO_TIMEZONE: Final = (
    "not set, so all times and dates are in UTC, not in the local time of the hosts; "
    "write their zone, such as America/New_York, or UTC"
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
        *(_error(problem) for problem in fleet.problems),
        *_lint_schedules(fleet, at),
        *_lint_queries(fleet),
        *_lint_references(fleet),
        *_lint_shared_hosts(fleet),
        *_lint_host_setup(fleet),
        *_lint_programs(fleet, are_stored=False),
        *_lint_composites(fleet, providers, at),
        *_lint_timing(fleet, providers, at),
        *_lint_overrides(fleet),
        *_lint_switches(fleet),
        *_lint_providers(fleet),
        *_lint_copies(fleet),
    ]
    return tuple(sorted(findings, key=lambda it: (_ORDER.index(it.level), it.file, it.line)))


def findings_beyond_status(fleet: Fleet, at: datetime) -> Iterator[Remark]:
    """Yield those findings of `lint` for which no object in a cluster has a condition."""
    providers = Providers(fleet.providers)
    yield from _lint_schedules(fleet, at)
    yield from _lint_queries(fleet)
    well_nested = [each for each in fleet.providers if not nesting_fault(providers, each.key)]
    yield from _lint_composites(attrs.evolve(fleet, providers=well_nested), providers, at)
    yield from _lint_programs(fleet, are_stored=True)
    yield from _lint_timing(fleet, providers, at)
    for machine in fleet.machines:
        yield from _lint_load(machine)


def _error(problem: Problem) -> Remark:
    return Remark(
        level=Level.ERROR,
        code="Refused",
        file=problem.file,
        line=problem.line,
        subject=problem.object,
        field=problem.field,
        value=problem.value,
        text=problem.remedy,
    )


def _finding(
    subject: Machine | Provider, field: str, value: Any, text: str, level: Level = Level.WARNING
) -> Remark:
    label = subject.label if isinstance(subject, Provider) else f"ScheduledMachine {subject.key}"
    file = subject.origin.file
    line = subject.origin.line_of(field)
    return Remark(
        level=level, code="Lint", file=file, line=line, subject=label, field=field, value=value, text=text
    )


def _lint_schedules(fleet: Fleet, at: datetime | None) -> Iterator[Remark]:
    for provider in fleet.providers:
        if provider.kind in SCHEDULE_KINDS:
            if provider.body["spec"].get("timezone") is None:
                yield _finding(provider, "spec.timezone", None, _NO_TIMEZONE, Level.NOTE)
            ending = _calendar_end_finding(provider, at) if at is not None else None
            if ending is not None:
                yield ending
            for advice in lint_schedule(provider.kind, provider.body["spec"], at=at):
                field = f"spec.{advice.field}" if advice.field else "spec"
                level = Level.NOTE if advice.is_often_harmless else Level.WARNING
                is_field_reported = ending is not None and field == ending.field
                if not is_field_reported:
                    yield _finding(provider, field, advice.value, advice.text, level)


def _calendar_end_finding(provider: Provider, at: datetime) -> Remark | None:
    warning = end_warning(provider.kind, provider.body, at, at)
    if warning is None:
        return None
    is_guess = warning.field == HOLIDAYS
    return _finding(provider, warning.field, None, warning.text, Level.NOTE if is_guess else Level.WARNING)


def _lint_queries(fleet: Fleet) -> Iterator[Remark]:
    for provider in fleet.providers:
        if provider.kind == PROMETHEUS.name:
            spec = provider.body["spec"]
            if text := query_advice(spec["query"], hold_if_empty=spec.get("onEmpty") == OnEmpty.HOLD.value):
                yield _finding(provider, "spec.query", spec["query"], text)


def _lint_composites(fleet: Fleet, providers: Providers, at: datetime | None) -> Iterator[Remark]:
    for provider, field, text in composite_pitfalls(fleet, providers, at):
        yield _finding(provider, field, None, text)


def _lint_programs(fleet: Fleet, *, are_stored: bool) -> Iterator[Remark]:
    """Admission refuses only new entries, so a machine that a cluster has stored gets no error."""
    for machine in fleet.machines:
        if machine.view.spec is not None and (entries := machine.view.spec.kill_if_commands):
            for index, text in mistakes(entries):
                field = f"spec.killIfCommands[{index}]"
                if never_matches(entries[index]) and not are_stored:
                    refusal = f"a cluster refuses this as a new entry: {text}"
                    yield _finding(machine, field, entries[index], refusal, Level.ERROR)
                else:
                    yield _finding(machine, field, entries[index], text)
            for index, entry in enumerate(entries):
                if text := service_advice(entry) or title_note(entry):
                    yield _finding(machine, f"spec.killIfCommands[{index}]", entry, text, Level.NOTE)


def _lint_references(fleet: Fleet) -> Iterator[Remark]:
    providers = {provider.key: provider for provider in fleet.providers}
    refused = {problem.object for problem in fleet.problems}

    @functools.cache
    def missing(key: tuple[str, str, str]) -> str | None:
        """Return the warning for a provider that the files lack; None if they have it, valid or not."""
        kind, namespace, name = key
        # `problem.object` omits the namespace if the refused document does not name a namespace.
        is_refused = f"{kind} {namespace}/{name}" in refused or f"{kind} {name}" in refused
        return None if key in providers or is_refused else _missing_provider_text(key, providers)

    for machine in fleet.machines:
        if (key := machine.provider_key) is None:
            continue
        text = missing(key)
        if key in providers and _abstains(providers[key]):
            text = (
                f"it has no answer after `until`: then {FAIL_SAFE}; "
                "refer to a CompositeSpotSchedule that has it in firstOf, before another schedule"
            )
        if text:
            yield _finding(machine, "spec.schedule.name", key[2], text)
    for composite, field, member in _composite_members(fleet):
        if text := missing(member):
            yield _finding(composite, f"{field}.name", member[2], text)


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
                text = f"{other.key} names the same Node, and only one machine can lend it; remove one"
                yield _finding(machine, "spec.node.name", node, text)
                continue
            text = (
                f"{other.key} has the same host; only machines of one namespace take turns on a host, "
                "so correct the address unless you want that"
            )
            field = "spec.infrastructureSpec.spec.address"
            yield _finding(machine, field, host, text)


def _lint_host_setup(fleet: Fleet) -> Iterator[Remark]:
    for machine in fleet.machines:
        if (spec := machine.view.spec) is None:
            continue
        if spec.node is None:  # a machine of Cluster API
            for pitfall in (*pitfalls(spec), *startup_taint_pitfalls(spec)):
                yield _finding(machine, pitfall.field, pitfall.value, f"{pitfall.effect}; {pitfall.remedy}")
        if (harm := machine.view.harm) is not None:
            yield _finding(machine, harm.field, harm.value, harm.explanation)
        yield from _lint_load(machine)
        if text := memory_advice(spec):
            yield _finding(
                machine, "spec.node" if spec.node else "spec.bootstrapSpec", None, text, Level.NOTE
            )


def _lint_load(machine: Machine) -> Iterator[Remark]:
    if machine.view.spec is not None and (text := load_advice(machine.view.spec)):
        yield _finding(machine, "spec.reclaim.onLoad", None, text)


def _lint_timing(fleet: Fleet, providers: Providers, at: datetime | None) -> Iterator[Remark]:
    for machine, field, value, text in timing_pitfalls(fleet, providers, at):
        # With `awayFor`, most holds end when the owner is away again. A finding on `rejoin` is then a note.
        rarely_matters = field == "spec.reclaim.rejoin" and machine.view.intent.away_for is not None
        yield _finding(machine, field, value, text, Level.NOTE if rarely_matters else Level.WARNING)
    for machine, value, text in unknown_hours(fleet, providers, at):
        yield _finding(machine, "spec.notice", value, text, Level.NOTE)


def _lint_overrides(fleet: Fleet) -> Iterator[Remark]:
    for machine in fleet.machines:
        override = override_of(machine.view.metadata.annotations)
        if isinstance(override, InvalidSpec):
            text = f"the override is ignored; {override.remedy}"
            yield _finding(machine, override.field, override.value, text)
        elif override is not None:
            text = "during this override, the answer of the provider is ignored"
            yield _finding(machine, FIELD, str(override), text, Level.NOTE)


def _lint_switches(fleet: Fleet) -> Iterator[Remark]:
    for machine in fleet.machines:
        for field in machine.idle_switches:
            yield _finding(machine, f"spec.{field}", SWITCHES[field], switch_advice(field), Level.NOTE)


def _missing_provider_text(key: tuple[str, str, str], providers: Collection[tuple[str, str, str]]) -> str:
    kind, namespace, name = key
    text = f"{kind} {name} is not in these files for namespace {namespace}; until it exists, {FAIL_SAFE}"
    return text + missing_provider_hint(key, providers)


def _abstains(provider: Provider) -> bool:
    """Whether this is a manual schedule that gives no answer at all after its `until`."""
    return provider.kind == MANUAL.name and (provider.body.get("spec") or {}).get("then") == "Abstain"


def referenced_providers(fleet: Fleet) -> set[tuple[str, str, str]]:
    """Return kind, namespace and name of each provider that a machine or a composite refers to."""
    followed = {key for machine in fleet.machines if (key := machine.provider_key)}
    return followed | {key for _, _, key in _composite_members(fleet)}


def _lint_providers(fleet: Fleet) -> Iterator[Remark]:
    used = referenced_providers(fleet)
    # An invalid machine or composite is missing from the fleet, but may refer to a provider that seems
    # unused. The finding then mentions this doubt, so that the user does not delete a needed provider.
    all_references_known = not any(
        problem.object.startswith((SCHEDULED_MACHINE.name, COMPOSITE.name)) for problem in fleet.problems
    )
    for provider in fleet.providers:
        if provider.key not in used:
            text = "no machine refers to it"
            if not all_references_known:
                text += ", unless one with an error does"
            yield _finding(provider, "metadata.name", provider.name, text)
        elif provider.kind not in PROVIDER_KIND_BY_NAME:
            active = answer_in(provider.body.get("status"))
            status_text = (
                f"status.active: {str(active).lower()}"
                if active is not None
                else f"without status.active, {FAIL_SAFE}"
            )
            text = f"5-Spot cannot compute this kind, so simulations use its status: {status_text}"
            yield _finding(provider, "kind", provider.kind, text, Level.NOTE)


def _lint_copies(fleet: Fleet) -> Iterator[Remark]:
    text = "an equal copy of an earlier document; kubectl accepts that, but kustomize refuses it"
    for copy in fleet.provider_copies:
        yield _finding(copy, "metadata.name", copy.name, text, Level.NOTE)


def _composite_members(fleet: Fleet) -> Iterator[tuple[Provider, str, tuple[str, str, str]]]:
    """Yield each reference of a composite: the composite, the field, and the key of the member."""
    for provider in fleet.providers:
        if provider.kind != COMPOSITE.name:
            continue
        for operator, members in provider.body["spec"].items():
            for index, member in enumerate(members or ()):
                key = (member["kind"], provider.namespace, member["name"])
                yield provider, f"spec.{operator}[{index}]", key
