"""What a fleet from a cluster shows without further reads: its unreadable objects, providers and delays."""

from collections.abc import Collection, Iterator
from datetime import datetime

from fivespot.cli.shared.health.rules import checks, fleet_health
from fivespot.core.api import reasons
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.lending import is_switched_off
from fivespot.core.decision.observation import ProviderView
from fivespot.core.decision.want.verdict import verdict_of
from fivespot.core.library.fleet import Fleet, Problem
from fivespot.core.library.simulation.schedules import simulated_provider_of
from fivespot.core.public.remarks import Level, ObjectKey, Remark, failure, warning


def unreadable_machines(fleet: Fleet) -> Iterator[Remark]:
    """Yield a failure for each machine that cannot be decoded. The value is left out."""
    for each in fleet.problems:
        if each.about and each.about.name:
            text = f"{each.field} cannot be read, so the controller ignores this machine".strip()
            yield failure("ObjectUnreadable", each.object, text, each.remedy)


def unreadable_kinds(fleet: Fleet) -> Iterator[Remark]:
    """Yield a warning for each kind of schedule that machines follow, but that could not be listed."""
    for each in _on_kinds(fleet):
        text = "could not be checked, and a forecast may be wrong"
        yield warning("CouldNotCheck", each.object, text, each.remedy, denial=each.denial)


def _on_kinds(fleet: Fleet) -> list[Problem]:
    return [each for each in fleet.problems if each.about and not each.about.name]


def holdups(fleet: Fleet, now: datetime) -> tuple[Remark, ...]:
    """Return check results for machines that lag behind their target, and for providers that are overdue.

    `5spot explain` shows these results, because its forecast may then differ from what the cluster does.
    """
    needed = needed_providers(fleet)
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


def needed_providers(fleet: Fleet, unserved: Collection[str] = ()) -> checks.Providers:
    """Return the providers that machines need, without the kinds that could not be listed.

    `unserved` are the kinds that are known to have no CRD.
    """
    views: dict[object, Known[ProviderView]] = {
        each.key: Present(simulated_provider_of(each).view) for each in fleet.providers
    }
    unreadable = {each.about for each in _on_kinds(fleet)}
    needed: dict[checks.ProviderKey, Known[ProviderView]] = {}
    for machine in fleet.machines:
        reference = machine.view.intent.schedule
        if reference is None or ObjectKey(reference.kind) in unreadable or is_switched_off(machine.view):
            continue
        why = reasons.PROVIDER_CRD_NOT_INSTALLED if reference.kind in unserved else reasons.PROVIDER_NOT_FOUND
        needed[machine.namespace, reference] = views.get(machine.provider_key) or Absent(live=True, why=why)
    return needed
