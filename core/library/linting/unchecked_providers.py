"""Notes on providers that no schema of ours checks: those of third parties, and missing ones."""

from collections.abc import Iterator
from typing import Final

from fivespot.core.decision.want.messages import answer_not_boolean
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.linting.findings import referenced_providers
from fivespot.core.library.provider_names import built_in_kind_hint, missing_provider_hint
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.texts.phrases import one_line

_MAX_GUESSES: Final = 20
"""Each one compares a name with all others."""


def third_party_notes(fleet: Fleet) -> Iterator[str]:
    """Yield a note for each `status.active` of a wrong type, and each kind that resembles a built-in one."""
    kinds = {kind for kind, _, _ in referenced_providers(fleet)} | {each.kind for each in fleet.providers}
    for provider in fleet.providers:
        active = value_at(provider.body, "status", "active")
        if isinstance(active, bool):
            kinds.discard(provider.kind)  # a controller answers for this kind, so it exists
        elif active is not None and provider.kind not in PROVIDER_KIND_BY_NAME:
            yield one_line(answer_not_boolean(provider.label, active))
    for kind in sorted(kinds):
        if hint := built_in_kind_hint(kind):
            yield one_line(f"the kind {kind} is not built in, so it needs its own CRD and controller{hint}")


def missing_provider_notes(fleet: Fleet) -> Iterator[str]:
    """Yield a note for each of the first few missing providers that resembles one of the fleet."""
    present = {(each.kind, each.namespace, each.name) for each in fleet.providers}
    for key in sorted(referenced_providers(fleet) - present)[:_MAX_GUESSES]:
        if hint := missing_provider_hint(key, present):
            kind, namespace, name = key
            yield one_line(f"there is no {kind} {namespace}/{name}{hint}")
