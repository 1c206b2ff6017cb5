"""Check a fleet: what admission would refuse, and what it accepts although it may surprise people."""

import difflib
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from enum import Enum
from typing import Any, Final

import attrs

from fivespot.core.api.kinds import MANUAL, PROMETHEUS, SCHEDULE_KINDS
from fivespot.core.decision.override import FIELD, override_of
from fivespot.core.errors import InvalidSpec, shown
from fivespot.core.fleet import Fleet, Machine, Origin, Problem, Provider, located
from fivespot.core.instant import require_aware
from fivespot.core.linting.embedded import pitfalls
from fivespot.core.linting.timing import timing_pitfalls
from fivespot.core.provider.kinds import BY_KIND
from fivespot.core.provider.prometheus import comparison_that_keeps_zero
from fivespot.core.schedule import lint_schedule


class Level(Enum):
    """Admission refuses an error. It accepts a warning, which may surprise. A note says how a value is read."""

    ERROR = "error"
    WARNING = "warning"
    NOTE = "note"


@attrs.frozen(kw_only=True)
class Finding:
    """One remark about one field of one object.

    Attributes:
        level: how bad it is.
        file: path as given or found; empty for documents that came from no file.
        line: from 1; 0 if unknown.
        object: kind, namespace and name.
        field: path of the field, such as `spec.windows[0].start`.
        value: the value of the field, None if it is missing.
        text: what it means, and what to do about it.
    """

    level: Level
    file: str
    line: int
    object: str
    field: str
    value: Any
    text: str

    def __str__(self) -> str:
        # The value of an unreadable file is its path, which the line already begins with.
        nothing = self.value is None or self.value == self.file
        said = self.text if nothing else f"{shown(self.value)}: {self.text}"
        return located(self.file, self.line, self.level.value, self.object, self.field, said)


_ORDER: Final = tuple(Level)


def lint(fleet: Fleet, *, at: datetime | None = None) -> tuple[Finding, ...]:
    """Return the findings about a fleet: errors, then warnings, then notes, each by file and line.

    Args:
        fleet: machines, providers, and the problems of refused documents.
        at: dates before this aware instant are past; without it no finding depends on the present.

    Raises:
        TypeError: `at` is naive.
    """
    at = require_aware(at) if at is not None else None
    found = [
        *(_error(problem) for problem in fleet.problems),
        *_schedules(fleet, at),
        *_queries(fleet),
        *_references(fleet),
        *_hosts(fleet),
        *_embedded(fleet),
        *_timing(fleet, at),
        *_overrides(fleet),
        *_providers(fleet),
    ]
    return tuple(sorted(found, key=lambda it: (_ORDER.index(it.level), it.file, it.line)))


def _error(problem: Problem) -> Finding:
    return Finding(
        level=Level.ERROR,
        file=problem.file,
        line=problem.line,
        object=problem.object,
        field=problem.field,
        value=problem.value,
        text=problem.remedy,
    )


def _advice(
    origin: Origin, label: str, field: str, value: Any, text: str, level: Level = Level.WARNING
) -> Finding:
    return Finding(
        level=level,
        file=origin.file,
        line=origin.line_of(field),
        object=label,
        field=field,
        value=value,
        text=text,
    )


def _schedules(fleet: Fleet, at: datetime | None) -> Iterator[Finding]:
    for provider in fleet.providers:
        if provider.kind in SCHEDULE_KINDS:
            for advice in lint_schedule(provider.kind, provider.body["spec"], at=at):
                field = f"spec.{advice.field}" if advice.field else "spec"
                level = Level.NOTE if advice.usual else Level.WARNING
                yield _advice(provider.origin, provider.label, field, advice.value, advice.text, level)


def _queries(fleet: Fleet) -> Iterator[Finding]:
    for provider in fleet.providers:
        if provider.kind == PROMETHEUS.name:
            query = provider.body["spec"]["query"]
            if found := comparison_that_keeps_zero(query):
                text = f"`{found}` can return the value 0, which counts as false; write `{found} bool`, which returns 1"
                yield _advice(provider.origin, provider.label, "spec.query", query, text)


def _references(fleet: Fleet) -> Iterator[Finding]:
    providers = {provider.key: provider for provider in fleet.providers}
    refused = {problem.object for problem in fleet.problems}
    for machine in fleet.machines:
        key = machine.provider_key
        found = providers.get(key) if key is not None else None
        label = f"ScheduledMachine {machine.key}"
        if found is None and key is not None and refused.isdisjoint(_labels(*key)):
            text = _missing(key, providers)
            yield _advice(machine.origin, label, "spec.schedule.name", key[2], text)
        elif found is not None and _abstains(found):
            text = "it has no answer after `until`, and then the machine stays as it is; refer to a CompositeSpotSchedule that contains it"
            yield _advice(machine.origin, label, "spec.schedule.name", found.name, text)


def _hosts(fleet: Fleet) -> Iterator[Finding]:
    """Find machines that share a host."""
    users: dict[str, list[Machine]] = {}
    for machine in fleet.machines:
        if machine.view.host:
            users.setdefault(machine.view.host, []).append(machine)
    for host, machines in users.items():
        for machine in machines if len(machines) > 1 else ():
            other = next(each for each in machines if each is not machine)
            text = f"{other.key} has the same host; only machines of one namespace take turns on a host, so correct the address unless you want that"
            field = "spec.infrastructureSpec.spec.address"
            yield _advice(machine.origin, f"ScheduledMachine {machine.key}", field, host, text)


def _embedded(fleet: Fleet) -> Iterator[Finding]:
    for machine in fleet.machines:
        for found in pitfalls(machine.view.spec) if machine.view.spec is not None else ():
            text = f"{found.effect}; {found.remedy}"
            yield _advice(machine.origin, f"ScheduledMachine {machine.key}", found.field, found.value, text)


def _timing(fleet: Fleet, at: datetime | None) -> Iterator[Finding]:
    for machine, field, value, text in timing_pitfalls(fleet, at):
        yield _advice(machine.origin, f"ScheduledMachine {machine.key}", field, value, text)


def _overrides(fleet: Fleet) -> Iterator[Finding]:
    """Find overrides that the controller ignores, and those that replace a provider's answer."""
    for machine in fleet.machines:
        found = override_of(machine.view.metadata.annotations)
        label = f"ScheduledMachine {machine.key}"
        if isinstance(found, InvalidSpec):
            text = f"the override is ignored; {found.remedy}"
            yield _advice(machine.origin, label, found.field, found.value, text)
        elif found is not None:
            text = "during this override, the answer of the provider is ignored"
            yield _advice(machine.origin, label, FIELD, str(found), text, Level.NOTE)


def _labels(kind: str, namespace: str, name: str) -> tuple[str, str]:
    """Return the labels that a problem of this provider may have: with and without the namespace."""
    return f"{kind} {namespace}/{name}", f"{kind} {name}"


def _missing(key: tuple[str, str, str], providers: Iterable[tuple[str, str, str]]) -> str:
    kind, namespace, name = key
    text = f"{kind} {name} is not in these files for namespace {namespace}; until it exists, the machine stays as it is"
    elsewhere = sorted(other for of, other, called in providers if (of, called) == (kind, name))
    if elsewhere:
        return f"{text}; the one in namespace {elsewhere[0]} does not count, because a machine uses the schedules of its own namespace"
    near = difflib.get_close_matches(
        name, [called for of, other, called in providers if (of, other) == (kind, namespace)], n=1
    )
    return f"{text}; did you mean {near[0]}?" if near else text


def _abstains(provider: Provider) -> bool:
    return provider.kind == MANUAL.name and (provider.body.get("spec") or {}).get("then") == "Abstain"


def _providers(fleet: Fleet) -> Iterator[Finding]:
    """Find providers without a reference, and those whose answer only their own controller can compute."""
    used = {machine.provider_key for machine in fleet.machines} | set(_members(fleet))
    for provider in fleet.providers:
        if provider.key not in used:
            text = "no machine refers to it"
            yield _advice(provider.origin, provider.label, "metadata.name", provider.name, text)
        elif provider.kind not in BY_KIND:
            status = provider.body.get("status")
            active = status.get("active") if isinstance(status, Mapping) else None
            what = (
                f"status.active: {str(active).lower()}"
                if isinstance(active, bool)
                else "without status.active, its machines stay as they are"
            )
            text = f"5-Spot cannot compute this kind, so simulations use its status: {what}"
            yield _advice(provider.origin, provider.label, "kind", provider.kind, text, Level.NOTE)


def _members(fleet: Fleet) -> Iterator[tuple[str, str, str]]:
    """Return the providers that composites refer to."""
    for provider in fleet.providers:
        spec = provider.body.get("spec") or {}
        for name in ("allOf", "anyOf", "not", "firstOf"):
            for member in spec.get(name) or ():
                yield member["kind"], provider.namespace, member["name"]
