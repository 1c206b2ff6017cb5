"""The answers that providers may give if no simulation can compute them: queries, and third parties.

`5spot diff` simulates a scenario for each combination of such answers, to find the effects that only some
answers have.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Final, NamedTuple

import attrs

from fivespot.cli.diff.rules.applying import provider_spec
from fivespot.core.library.fleet import Fleet, Provider
from fivespot.core.library.simulation.schedules import ProviderKey, Providers
from fivespot.core.names import PROVIDER_GROUP
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME

MAX_COMBINED_UNKNOWNS: Final = 5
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
        kind, _, name = unknown.key
        clause = f"{kind}/{name} is {'active' if self.answers[unknown] else 'inactive'}"
        return f"the edited {clause}" if unknown.edited else clause


def scenarios(old: Fleet, new: Fleet) -> Iterator[Scenario]:
    """Yield both fleets with each combination of assumed answers.

    If a machine depends on more than `MAX_COMBINED_UNKNOWNS` unknown answers, only some of their combinations
    are yielded.
    """
    unknowns = _unknowns_by_machine(old, new)
    for answers in _answer_combinations(unknowns.values()):
        before = {unknown.key: active for unknown, active in answers.items() if not unknown.edited}
        after = before | {unknown.key: active for unknown, active in answers.items() if unknown.edited}
        yield Scenario(
            old=_with_assumed_answers(old, before, machine_keys=unknowns.keys()),
            new=_with_assumed_answers(new, after, machine_keys=unknowns.keys()),
            unknowns=unknowns,
            answers=answers,
        )


def _answer_combinations(
    unknowns_of_machines: Iterable[frozenset[UnknownAnswer]],
) -> Iterator[dict[UnknownAnswer, bool]]:
    """Yield assumed values for all unknown answers, until each machine has had all its combinations.

    A binary number counts down from all ones, and each unknown answer takes its value from one of the bits.
    The number has at most `MAX_COMBINED_UNKNOWNS` bits.
    """
    bits = _assign_bits(unknowns_of_machines)
    if not bits:
        return
    bit_count = min(max(bits.values()) + 1, MAX_COMBINED_UNKNOWNS)
    for number in reversed(range(2**bit_count)):
        yield {unknown: bool((number >> (bit % MAX_COMBINED_UNKNOWNS)) & 1) for unknown, bit in bits.items()}


def _unknowns_by_machine(old: Fleet, new: Fleet) -> dict[str, frozenset[UnknownAnswer]]:
    """Return the unknown answers on which each machine depends in either fleet, by the machine's key.

    Machines without unknown answers are omitted. A provider whose spec differs between the fleets counts as
    two unknown answers: that of the old fleet, and an `edited` answer in the new fleet.
    """
    old_specs = {provider.key: provider_spec(provider) for provider in old.providers}
    edited = {
        provider.key
        for provider in new.providers
        if provider.key in old_specs and old_specs[provider.key] != provider_spec(provider)
    }
    unknowns: dict[str, frozenset[UnknownAnswer]] = {}
    for machine_key, answers in (*_machine_unknowns(old, edited=()), *_machine_unknowns(new, edited=edited)):
        unknowns[machine_key] = unknowns.get(machine_key, frozenset()) | answers
    return unknowns


def _machine_unknowns(
    fleet: Fleet, edited: Collection[ProviderKey]
) -> Iterator[tuple[str, set[UnknownAnswer]]]:
    providers = Providers(fleet.providers)
    by_provider: dict[ProviderKey, set[UnknownAnswer]] = {}  # a cache: many machines share a provider
    for machine in fleet.machines:
        key = machine.provider_key
        if key is None:
            continue
        if key not in by_provider:
            uncomputed = _uncomputed_providers(key, providers)
            by_provider[key] = {UnknownAnswer(each, edited=each in edited) for each in uncomputed}
        if by_provider[key]:
            yield machine.key, by_provider[key]


def _assign_bits(unknowns_of_machines: Iterable[frozenset[UnknownAnswer]]) -> dict[UnknownAnswer, int]:
    """Give each unknown answer the lowest bit that no other unknown answer of the same machine has.

    Answers share a bit position if no machine depends on both. So a fleet in which each desk has its own
    provider needs one bit, and thus only two scenarios.
    """
    combined_with: dict[UnknownAnswer, set[UnknownAnswer]] = {}
    for unknowns in set(unknowns_of_machines):
        for unknown in unknowns:
            combined_with.setdefault(unknown, set()).update(unknowns)
    bits: dict[UnknownAnswer, int] = {}
    for unknown, others in sorted(combined_with.items()):
        taken = {bits.get(other) for other in others}
        bits[unknown] = min(set(range(len(others))) - taken)
    return bits


def _uncomputed_providers(root: ProviderKey, providers: Providers) -> Iterator[ProviderKey]:
    """Yield the providers at or below `root` whose answers a simulation cannot compute."""
    for key in providers.at_or_below([root]):
        if key not in providers:
            # Manifests often lack the object of a third party, so its answer is unknown. A missing provider
            # of our own kinds simply gives no answer.
            kind, _, _ = key
            if kind not in PROVIDER_KIND_BY_NAME:
                yield key
        elif providers[key].logic is None:
            yield key


def _with_assumed_answers(
    fleet: Fleet, answers: Mapping[ProviderKey, bool], machine_keys: Collection[str]
) -> Fleet:
    providers = {each.key: each for each in fleet.providers}
    for key, active in answers.items():
        kind, namespace, name = key
        known = providers.get(key)
        if known is None and kind not in PROVIDER_KIND_BY_NAME:
            # The manifests lack this provider of a third party. Create a stand-in that carries the answer.
            known = Provider(kind=kind, api_version=PROVIDER_GROUP, namespace=namespace, name=name, body={})
        if known is not None:
            providers[key] = attrs.evolve(known, body={**known.body, "status": {"active": active}})
    return Fleet(
        machines=tuple(each for each in fleet.machines if each.key in machine_keys),
        providers=tuple(providers.values()),
    )
