"""References to providers that a fleet lacks, or that no schema of ours checks.

Files may be a part of a fleet, whose other providers are in the cluster. So a reference counts as misspelt
only if the files have a similar provider.
"""

import functools
from collections.abc import Iterator
from typing import NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.kinds import COMPOSITE
from fivespot.core.decision.want.messages import FAIL_SAFE
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import Fleet, Machine, Provider, about
from fivespot.core.library.provider_names import built_in_kind_hint, provider_hints
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.public.remarks import Remark, note, warning


class Reference(NamedTuple):
    """The `field` of a machine or a composite that names the provider with this kind, namespace and name."""

    holder: Machine | Provider
    field: str
    key: tuple[str, str, str]


def references(fleet: Fleet) -> Iterator[Reference]:
    """Yield the references of the machines, and then those of the composites."""
    for machine in fleet.machines:
        if (key := machine.provider_key) is not None:
            yield Reference(machine, "spec.schedule", key)
    for provider in fleet.providers:
        if provider.kind != COMPOSITE.name:
            continue
        for operator, members in provider.body["spec"].items():
            for index, member in enumerate(members or ()):
                key = (member["kind"], provider.namespace, member["name"])
                yield Reference(provider, f"spec.{operator}[{index}]", key)


def missing_providers(fleet: Fleet, *, only_misspelt: bool = False) -> Iterator[Remark]:
    """Yield a warning for each reference to a provider that the files lack. A refused one is not lacking."""
    present = {provider.key for provider in fleet.providers}
    refused = {problem.about for problem in fleet.problems}
    hint = functools.cache(provider_hints(present))
    for holder, field, key in references(fleet):
        kind, namespace, name = key
        # A refused document may name no namespace.
        if key in present or key in refused or (kind, "", name) in refused:
            continue
        if hint(key) or not only_misspelt:
            text = (
                f"{kind} {name} is not in these files for namespace {namespace}; until it exists, {FAIL_SAFE}"
            )
            yield about(
                holder, warning.on_field(reasons.PROVIDER_NOT_FOUND, f"{field}.name", name, text, hint(key))
            )


def third_party_remarks(fleet: Fleet) -> Iterator[Remark]:
    """Yield a remark on each `status.active` of a wrong type, and each kind that resembles a built-in one."""
    users: dict[str, tuple[Machine | Provider, str]] = {each.kind: (each, "kind") for each in fleet.providers}
    for holder, field, (kind, _, _) in references(fleet):
        users.setdefault(kind, (holder, f"{field}.kind"))
    for provider in fleet.providers:
        active = value_at(provider.body, "status", "active")
        if isinstance(active, bool):
            users.pop(provider.kind, None)  # a controller answers for this kind, so it exists
        elif active is not None and provider.kind not in PROVIDER_KIND_BY_NAME:
            remedy = "its controller must write true or false, without quotes"
            remark = warning.on_field("AnswerNotBoolean", "status.active", active, "not a boolean", remedy)
            yield about(provider, remark)
    for kind, (holder, field) in sorted(users.items()):
        if hint := built_in_kind_hint(kind):
            text = "this kind is not built in, so it needs its own CRD and controller"
            yield about(holder, note.on_field("KindNotBuiltIn", field, kind, text, hint))
