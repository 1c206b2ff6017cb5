"""The answers that providers may give if no simulation can compute them: queries, and third parties."""

from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

import attrs

from fivespot.core.names import PROVIDER_GROUP
from fivespot.core.provider.kinds import BY_KIND
from fivespot.core.tools.fleet import Fleet, Provider
from fivespot.core.tools.simulation.schedules import ProviderKey, Providers
from fivespot.core.tools.views.applying import provider_spec

MOST_COMBINED: Final = 5
"""Unknown answers of one machine whose combinations are all compared. Each one doubles the time."""


class UnknownAnswer(NamedTuple):
    """An answer that a simulation cannot compute: that of the provider `key`.

    `edited` marks its answer after an edit of its spec, which may differ from the answer before.
    """

    key: ProviderKey
    edited: bool


@attrs.frozen(kw_only=True)
class Scenario:
    """The old and the new fleet, with one assumed value for each unknown answer.

    The fleets have only the machines that depend on such an answer.
    """

    old: Fleet
    new: Fleet
    unknowns: Mapping[str, frozenset[UnknownAnswer]]
    answers: Mapping[UnknownAnswer, bool]

    def condition(self, machine: str) -> str:
        """Return the assumed answers that a machine depends on, as a clause such as `Kind/name is active`."""
        return " and ".join(map(self._clause, sorted(self.unknowns[machine])))

    def _clause(self, unknown: UnknownAnswer) -> str:
        """Return the answer that this scenario assumes for a provider, such as `Kind/name is active`."""
        kind, _, name = unknown.key
        clause = f"{kind}/{name} is {'active' if self.answers[unknown] else 'inactive'}"
        return f"the edited {clause}" if unknown.edited else clause


def scenarios(old: Fleet, new: Fleet) -> Iterator[Scenario]:
    """Yield both fleets with each combination of assumed answers for providers that cannot be computed.

    These are queries and third parties' kinds. `5spot diff` simulates each scenario, to find effects that
    only some answers have. A machine with more than `MOST_COMBINED` such answers meets only some
    combinations.
    """
    specs = {each.key: provider_spec(each) for each in old.providers}
    edited = {it.key for it in new.providers if it.key in specs and specs[it.key] != provider_spec(it)}
    unknowns: dict[str, frozenset[UnknownAnswer]] = {}
    for fleet, changed in ((old, set[ProviderKey]()), (new, edited)):
        providers = Providers(fleet.providers)
        used = {key for each in fleet.machines if (key := each.provider_key)}
        below = {
            key: {UnknownAnswer(it, it in changed) for it in _uncomputed(key, providers)} for key in used
        }
        for machine in fleet.machines:
            if machine.provider_key and (found := below[machine.provider_key]):
                unknowns[machine.key] = unknowns.get(machine.key, frozenset()) | found
    # Unknowns that no machine combines share a bit, so a provider for each desk needs only two scenarios.
    sets = set(unknowns.values())
    together: dict[UnknownAnswer, set[UnknownAnswer]] = {}
    for each in sets:
        for unknown in each:
            together.setdefault(unknown, set()).update(each)
    bits: dict[UnknownAnswer, int] = {}
    for unknown, others in sorted(together.items()):
        bits[unknown] = min(set(range(len(others))) - {bits.get(it) for it in others})
    for number in reversed(range(2 ** min(max(bits.values()) + 1, MOST_COMBINED) if bits else 0)):
        answers = {it: bool(number >> bit % MOST_COMBINED & 1) for it, bit in bits.items()}
        before = {it.key: active for it, active in answers.items() if not it.edited}
        after = before | {it.key: active for it, active in answers.items() if it.edited}
        yield Scenario(
            old=_answering(old, before, unknowns),
            new=_answering(new, after, unknowns),
            unknowns=unknowns,
            answers=answers,
        )


def _uncomputed(first: ProviderKey, providers: Providers) -> Iterator[ProviderKey]:
    """Yield the providers at or below `first` whose answers a simulation cannot compute."""
    due = [first]
    seen = {first}
    while due:
        key = due.pop()
        # Manifests often lack the object of a third party.
        if providers[key].logic is None if key in providers else key[0] not in BY_KIND:
            yield key
        elif key in providers:
            members = {(it.kind, key[1], it.name) for it in providers[key].references} - seen
            seen |= members
            due += members


def _answering(fleet: Fleet, answers: Mapping[ProviderKey, bool], machines: Mapping[str, object]) -> Fleet:
    """Return the fleet with only these machines, and with these answers in its providers' statuses."""
    providers = {each.key: each for each in fleet.providers}
    for key, active in answers.items():
        kind, namespace, name = key
        known = providers.get(key)
        if known is None and kind not in BY_KIND:
            known = Provider(kind=kind, api_version=PROVIDER_GROUP, namespace=namespace, name=name, body={})
        if known is not None:
            providers[key] = attrs.evolve(known, body={**known.body, "status": {"active": active}})
    return Fleet(
        machines=tuple(each for each in fleet.machines if each.key in machines),
        providers=tuple(providers.values()),
    )
