"""What needs attention in a fleet from a cluster: the checks of `doctor` that need no other objects."""

from collections.abc import Iterator, Sequence
from datetime import datetime

from fivespot.cli.shared.health.rules import checks, fleet_health
from fivespot.cli.shared.health.rules.groups import commands_per_namespace, limited_statements, sentence
from fivespot.cli.shared.health.rules.slow_reclaims import slow_reclaims
from fivespot.core.api import reasons
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.lending import is_switched_off
from fivespot.core.decision.observation import MachineView, ProviderView
from fivespot.core.decision.reclaim.manual import release_command
from fivespot.core.decision.want.verdict import verdict_of
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.schedules import simulated_provider_of
from fivespot.core.library.statements import summarized_message
from fivespot.core.public.remarks import Level, Remark, by_severity, failure, warning


def needs_attention(fleet: Fleet, now: datetime) -> tuple[Remark, ...]:
    """Return the problems of a fleet as check results with remedies, failures first.

    No result quotes a refused value, which may be a secret such as a key.
    """
    machines = [each.view for each in fleet.machines]
    needed = _needed_providers(fleet)
    provider_problems = [
        each for each in checks.providers(needed, now, by_kind=True) if each.level >= Level.WARNING
    ]
    # Report a provider without an answer once, in `provider_problems`, and not again for its machines.
    covered_codes = _unresolved_reasons(machines) if provider_problems else set()
    covered_codes.add(fleet_health.HELD)  # `_awaiting_release` reports the holds, with a shorter text
    results = [
        *(
            warning(
                "ObjectUnreadable",
                each.object,
                f"{each.field} cannot be read, so the forecast may be wrong".strip(),
                each.remedy,
            )
            for each in fleet.problems
        ),
        *provider_problems,
        *_invalid_specs(machines),
        *(
            each
            for each in fleet_health.problems(fleet.machines, needed, now, once=True)
            if each.code not in covered_codes
        ),
        *_awaiting_release(machines),
        *slow_reclaims(machines, now),
    ]
    return tuple(by_severity(checks.shortened(results)))


def holdups(fleet: Fleet, now: datetime) -> tuple[Remark, ...]:
    """Return check results for machines that lag behind their target, and for providers that are overdue.

    `5spot explain` shows these results, because its forecast may then differ from what the cluster does.
    """
    needed = _needed_providers(fleet)
    answering_now = {
        (namespace, reference): provider
        for (namespace, reference), provider in needed.items()
        if verdict_of(provider, reference).resolved
    }
    # A provider that has an answer can fail `checks.providers` only because it, or a member, is overdue.
    overdue = (each for each in checks.providers(answering_now, now) if each.level >= Level.WARNING)
    lag_codes = (reasons.STATUS_OUTDATED, reasons.LENT_TOO_LONG, reasons.PAUSED)
    problems = fleet_health.problems(fleet.machines, needed, now)
    return (*overdue, *(each for each in problems if each.code in lag_codes))


def _needed_providers(fleet: Fleet) -> checks.Providers:
    """Return the providers that machines need, without the kinds that the user may not read."""
    views: dict[object, Known[ProviderView]] = {
        each.key: Present(simulated_provider_of(each).view) for each in fleet.providers
    }
    # For a provider kind that the user may not list, the fleet has a problem whose `object` is that kind.
    unreadable = {problem.object for problem in fleet.problems}
    needed: dict[checks.ProviderKey, Known[ProviderView]] = {}
    for machine in fleet.machines:
        reference = machine.view.intent.schedule
        if reference is None or reference.kind in unreadable or is_switched_off(machine.view):
            continue
        needed[machine.namespace, reference] = views.get(machine.provider_key, Absent(live=True))
    return needed


def _unresolved_reasons(machines: Sequence[MachineView]) -> set[str | None]:
    """Return the machines' reasons for an unresolved provider, if `checks.providers` reports them, too."""
    verdicts = (each.status.spot_schedule for each in machines)
    unresolved = {verdict.reason for verdict in verdicts if verdict and not verdict.resolved}
    # `checks.providers` misses a provider that the user can read but the controller cannot. So the machines
    # must still report PROVIDER_UNREADABLE.
    return unresolved - {reasons.PROVIDER_UNREADABLE}


def _invalid_specs(machines: Sequence[MachineView]) -> Iterator[Remark]:
    """Yield a check result for the first invalid field of each machine."""
    for machine in machines:
        for problem in machine.problems[:1]:
            yield failure(
                reasons.REFERENCES_INVALID,
                machine.metadata.key,
                f"{problem.field} is invalid",
                problem.remedy,
            )


def _awaiting_release(machines: Sequence[MachineView]) -> Iterator[Remark]:
    machine_messages = [
        summarized_message(machine, fleet_health.HELD, f"stays out until it is released: {hold.reason}")
        for machine in machines
        if (hold := fleet_health.awaiting_release(machine))
    ]
    for each in limited_statements(machine_messages, fleet_health.HELD):
        message = sentence(each, glue=" ")
        fix = commands_per_namespace(each.machines, release_command)
        yield warning(fleet_health.HELD, "Reclaimed", message, fix, each.machines)
