"""What needs attention in a fleet from a cluster: the checks of `doctor` that need no other objects, and reclaims."""

from collections.abc import Iterator, Sequence
from datetime import datetime

from fivespot.core.api import reasons
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.manual_reclaim import reclaimed, release_command
from fivespot.core.decision.observation import MachineView, ProviderView
from fivespot.core.doctor import checks, fleet_health
from fivespot.core.doctor.checks import Finding, Level, failed, warning
from fivespot.core.fleet import Fleet
from fivespot.core.simulation.schedules import answering
from fivespot.core.text import listed


def needs_attention(fleet: Fleet, now: datetime) -> tuple[Finding, ...]:
    """Return the findings with their remedies, failures first. None quotes a refused value: it may be a secret."""
    machines = [each.view for each in fleet.machines]
    providers = [each for each in checks.providers(_providers(fleet), now) if each.level is not Level.OK]
    # A provider without an answer is one finding, not also one for its machines.
    repeated = _unresolved_reasons(machines) if providers else set()
    # A hold needs attention only if it does not end by itself.
    repeated.add(reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE)
    found = [
        *(
            warning(
                each.object, f"{each.field} cannot be read, so the forecast may be wrong".strip(), each.remedy
            )
            for each in fleet.problems
        ),
        *providers,
        *_invalid(machines),
        *(each for each in fleet_health.problems(machines) if each.subject not in repeated),
        *_awaiting_release(machines),
    ]
    return tuple(sorted(checks.shortened(found), key=lambda each: each.level is not Level.FAILED))


def _providers(fleet: Fleet) -> dict[checks.ProviderKey, Known[ProviderView]]:
    """Return the providers that machines refer to, without the kinds that the user may not read."""
    views: dict[object, Known[ProviderView]] = {
        each.key: Present(answering(each).view) for each in fleet.providers
    }
    unreadable = {problem.object for problem in fleet.problems}
    return {
        (machine.view.metadata.namespace, reference): views.get(machine.provider_key, Absent(live=True))
        for machine in fleet.machines
        if (reference := machine.view.intent.schedule) is not None and reference.kind not in unreadable
    }


def _unresolved_reasons(machines: Sequence[MachineView]) -> set[str | None]:
    spots = (each.status.spot_schedule for each in machines)
    # The controller may be unable to read a provider that the user can read.
    return {spot.reason for spot in spots if spot and not spot.resolved} - {reasons.PROVIDER_UNREADABLE}


def _invalid(machines: Sequence[MachineView]) -> Iterator[Finding]:
    for machine in machines:
        for problem in machine.problems[:1]:
            yield failed(machine.metadata.key, f"{problem.field} is invalid", problem.remedy)


def _awaiting_release(machines: Sequence[MachineView]) -> Iterator[Finding]:
    """Yield one finding for the reclaims that only a person can end."""
    held = [
        each
        for each in map(reclaimed, machines)
        if each and not (each.leaving or each.until or each.next_window)
    ]
    if held:
        first, others = held[0], [f"{each.namespace}/{each.name}" for each in held[1:]]
        also = f" (also {listed(others)})" if others else ""
        message = f"{first.namespace}/{first.name} stays out until it is released: {first.reason}{also}"
        yield warning("Reclaimed", message, release_command(first.namespace, first.name))
