"""Warn of what a simulation cannot foresee: the answers of some providers, the end of a pause, and owners.

Only needed providers get a warning: those that machines follow, and their members. In a fleet without
machines, all are needed. `through` is the last instant that needs an answer. `scripted` are the providers
whose answers a script gives.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision.want.verdict import pending_change
from fivespot.core.library.fleet import Fleet, Provider
from fivespot.core.library.provider_names import provider_hints
from fivespot.core.library.simulation.announcements import announcement_in_words
from fivespot.core.library.simulation.plain_nodes import awaits_absence
from fivespot.core.library.simulation.schedules import ProviderKey, Providers, SimulatedProvider
from fivespot.core.names import CAPI_PAUSED_ANNOTATION
from fivespot.core.provider.composite import Composite
from fivespot.core.provider.manual import Manual
from fivespot.core.provider.nesting import answer_if_badly_nested
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names
from fivespot.core.times.instant import NO_END, format_instant

_ADD_MANIFEST: Final = "add its manifest, or export all kinds with `kubectl get fivespot -A -o yaml`"
_REMEDIES: Final = {
    reasons.REFERENCE_CYCLE: "remove the last of these references",
    reasons.REFERENCES_TOO_DEEP: "move members of the lower composites into higher ones",
}


def unknown_answers(fleet: Fleet, *, through: datetime = NO_END) -> tuple[Remark, ...]:
    """Return warnings of what a forecast cannot know: some providers' answers, and the end of a pause."""
    return (*provider_warnings(fleet, through=through), *paused_cluster_warnings(fleet))


def provider_warnings(fleet: Fleet, *, through: datetime = NO_END) -> Iterator[Remark]:
    """Yield a warning for each needed provider that has no answer, or cannot be computed."""
    return iter(warnings_by_provider(fleet, (), through).values())


def warnings_by_provider(
    fleet: Fleet, scripted: Collection[ProviderKey], through: datetime
) -> dict[ProviderKey, Remark]:
    """Return a warning for each needed provider whose answer a simulation lacks, by the provider's key."""
    counts = Counter(key for machine in fleet.machines if (key := machine.provider_key) is not None)
    return dict(_warnings(Providers(fleet.providers), counts, scripted, through))


def warnings_between_edits(
    versions: Mapping[datetime, Sequence[Provider]],
    counts: Counter[ProviderKey],
    scripted: Collection[ProviderKey],
    known: Collection[ProviderKey],
) -> dict[ProviderKey, Remark]:
    """Return a warning for each provider with a fault that one scripted edit causes and a later one ends.

    `versions` has all providers, at the start and after each edit of a composite. `counts` says how many
    machines have followed each provider at some time. Those in `known` have a warning for the start or the
    end, and get no second one.
    """
    warnings: dict[ProviderKey, Remark] = {}
    for at, providers in versions.items():
        for key, each in _warnings(Providers(providers), counts, scripted, at):
            if key not in known:
                warnings.setdefault(
                    key, attrs.evolve(each, text=f"between two edits of the script, {each.text}")
                )
    return warnings


def _warnings(
    providers: Providers, counts: Counter[ProviderKey], scripted: Collection[ProviderKey], through: datetime
) -> Iterator[tuple[ProviderKey, Remark]]:
    roots = set(counts or providers)  # the providers that are needed for themselves, not only as members
    abstentions = _abstention_times(providers)
    hint = provider_hints(providers)
    for key, composites in sorted(_needed_providers(providers, roots).items()):
        kind, namespace, name = key
        label = f"{kind} {namespace}/{name}"
        if key not in providers:
            needed_by = _needed_by_clause(counts[key], composites)
            remedy = "; ".join(filter(None, (_ADD_MANIFEST, hint(key))))
            text = f"{label} is missing, so there is no answer{needed_by}"
            yield key, warning(reasons.PROVIDER_NOT_FOUND, label, text, remedy)
        elif providers[key].logic is None and key not in scripted:
            remedy = "" if providers[key].refusal else "a script of `5spot simulate` can give its answers"
            text = f"{label} {_not_computed_text(providers[key], through)}"
            yield key, warning("NotComputed", label, text, remedy)
        # A nesting fault of a member is also a fault of each composite above it. So report only the roots.
        elif key in roots and (fault := nesting_fault(providers, key)):
            text = f"{label} never has an answer{_needed_by_clause(counts[key], composites=())}: {fault}"
            yield key, warning("NeverAnswers", label, text)
        elif key in abstentions and abstentions[key] <= through:
            # A composite with `firstOf` falls back on its next member.
            without_fallback = [each for each in composites if not _is_first_of(providers[each])]
            if without_fallback or counts[key] or not composites:
                since = format_instant(abstentions[key])
                needed_by = _needed_by_clause(counts[key], without_fallback)
                text = f"{label} abstains from {since}, and then has no answer{needed_by}"
                remedy = "use `then: Abstain` only in firstOf, before a schedule that always answers"
                yield key, warning("Abstains", label, text, remedy)


def nesting_fault(providers: Providers, key: ProviderKey) -> str:
    """Return cause and remedy if a provider's members form a cycle or are nested too deeply; else empty."""
    refusal = answer_if_badly_nested(providers[key].references, providers.members(key[1]))
    return f"{refusal.message}; {_REMEDIES[refusal.reason]}" if refusal else ""


def _needed_providers(
    providers: Providers, roots: Collection[ProviderKey]
) -> dict[ProviderKey, set[ProviderKey]]:
    """Return the roots and all providers below them, each with the composites that refer to it."""
    users: dict[ProviderKey, set[ProviderKey]] = {key: set() for key in providers.at_or_below(roots)}
    for key in users:
        for member in providers[key].member_keys if key in providers else ():
            users[member].add(key)
    return users


def _needed_by_clause(machines: int, composites: Collection[ProviderKey]) -> str:
    """Return a clause that names a provider's users, such as ` for 3 machines`; empty if it has no users."""
    users = {f"{kind}/{name}" for kind, _, name in composites}
    if machines:
        users.add(count_with_noun(machines, "machine"))
    return f" for {join_first_names(users)}" if users else ""


def _not_computed_text(provider: SimulatedProvider, through: datetime) -> str:
    verdict = provider.verdict
    effect = "its stored status counts for the whole time" if verdict.resolved else "it has no answer"
    if provider.refusal:
        return f"cannot be computed, so {effect}: {provider.refusal}"
    change_at = pending_change(verdict)
    if change_at is None or change_at > through:
        cause = f" ({verdict.message})" if provider.view.status and not verdict.resolved else ""
        return f"cannot be computed, so {effect}{cause}"
    if provider.announced_at is None:
        passed = f"the change that it has announced for {format_instant(change_at)} is in the past"
        return f"cannot be computed, and {passed}, so that change is not simulated"
    return f"cannot be computed, but {announcement_in_words(verdict, change_at)}"


def _abstention_times(providers: Providers) -> dict[ProviderKey, datetime]:
    """Return the instant from which a provider abstains, for each provider that ever does."""
    abstains_from: dict[ProviderKey, datetime] = {}
    for key in providers.members_first():
        logic = providers[key].logic
        members = providers[key].member_keys
        # `then` is None for `then: Abstain`.
        if isinstance(logic, Manual) and logic.until is not None and logic.then is None:
            abstains_from[key] = logic.until
        elif _is_first_of(providers[key]) and all(member in abstains_from for member in members):
            abstains_from[key] = max(abstains_from[member] for member in members)
    return abstains_from


def _is_first_of(provider: SimulatedProvider) -> bool:
    return isinstance(provider.logic, Composite) and provider.logic.operator == "firstOf"


def paused_machine_warnings(fleet: Fleet) -> Iterator[Remark]:
    """Yield a warning that names the machines with the pause annotation, if there are any."""
    if paused := [it.key for it in fleet.machines if CAPI_PAUSED_ANNOTATION in it.view.metadata.annotations]:
        names = join_first_names(paused)
        text = f"the annotation {CAPI_PAUSED_ANNOTATION} keeps {names} from joining or leaving"
        yield warning(reasons.PAUSED, names, text, machines=paused)


def unknown_absence_warnings(fleet: Fleet) -> Iterator[Remark]:
    """Yield a warning if machines wait for their owners' absence, which a simulation cannot predict."""
    if waiting := [it.key for it in fleet.machines if awaits_absence(it.view)]:
        names = join_first_names(waiting)
        text = (
            f"it is not known when the owners of {names} leave; the simulation assumes that they do "
            "at its start, or never if AgentReady reports a problem"
        )
        yield warning("AbsenceAssumed", names, text, machines=waiting)


def paused_cluster_warnings(fleet: Fleet) -> Iterator[Remark]:
    """Yield a warning for each paused Cluster: a simulation cannot know when the pause ends."""
    paused = (it.view for it in fleet.machines if it.cluster is not None and it.cluster.paused)
    counts = Counter(f"{view.metadata.namespace}/{view.intent.cluster_name}" for view in paused)
    for cluster, count in counts.items():
        text = (
            f"a pause keeps {count_with_noun(count, 'machine')} of Cluster {cluster} from joining or leaving "
            "for the whole time; one without a status counts as not lent"
        )
        yield warning(reasons.PAUSED, f"Cluster {cluster}", text)
