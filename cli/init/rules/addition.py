"""Select the manifests of `5spot init --nodes` whose apply only adds objects, and changes no stored one.

An object that is stored unchanged is printed again, because `kubectl apply` fails on an empty input.
New machines follow the cluster's schedule if it has another one of that name. A Node is left out if it has
a machine already, or may have one in a namespace that the user may not list.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from fivespot.cli.init.rules.existing import (
    MAX_NAMES_PER_NOTE,
    UNLISTED_NAMESPACES,
    Existing,
    Key,
    Manifest,
    Output,
    differing_fields,
    edit_command,
    full_spec,
    host_of,
    key_of,
    label_of,
    references_of,
    renaming_remedy,
)
from fivespot.cli.init.rules.hours_text import hours_text
from fivespot.cli.init.rules.stock_schedule import namesake_warnings
from fivespot.core.decision.observation import NodeView
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import name_of, value_at
from fivespot.core.library.statements import grouped
from fivespot.core.names import CLAIMED_BY_ANNOTATION, CONSENT_LABEL, MACHINE_KIND
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.texts.phrases import join_first_names

_INCOMPLETE: Final = warning(
    "OutputIncomplete",
    "",
    "the output lacks objects, and Flux, Argo CD or `kubectl apply --prune` delete what a file lacks",
    "--overwrite prints all objects, and so updates the cluster's machines",
)


def output_of_new_objects(
    wanted: Output, nodes: Sequence[NodeView], existing: Existing, *, is_stock: bool
) -> Output:
    """Return the wanted manifests without those that would change a stored object, with notes on them.

    `nodes` has the Node of each wanted machine, in the same order. `is_stock` says that the wanted schedule
    is the built-in one.

    Raises:
        FivespotError: a stored object would begin to follow a new provider.
    """
    stored = {key_of(each): each for each in existing.here}
    machines, left_out = _machines_to_add(wanted, nodes, existing, stored)
    providers, differing_providers = _providers_to_add(wanted, stored)
    if not machines:
        # No printed machine would use a new provider, so print only the providers that the cluster has.
        providers = [each for each in providers if key_of(each) in stored]
    notes = _left_out_warnings(differing_providers, left_out)
    if machines:
        notes += [_follows_stored_warning(stored[key], is_stock=is_stock) for key in differing_providers]
    notes += _unused_provider_warnings(wanted.providers, providers, differing_providers)
    if notes:
        notes.append(_INCOMPLETE)
    _refuse_dangling_references(providers, machines, stored)
    notes += _unchanged_machine_notes(machines, stored)
    notes += _unlisted_namespace_warnings(nodes, existing)
    if machines or providers:
        notes = [*wanted.notes, *namesake_warnings(wanted, existing), *notes]
    follows_stored = wanted.follows_stored or bool(differing_providers)
    return Output(providers=providers, machines=machines, follows_stored=follows_stored, notes=notes)


def _unused_provider_warnings(
    wanted: Sequence[Manifest], printed: Sequence[Manifest], differing: Mapping[Key, str]
) -> list[Remark]:
    """Return a warning about the wanted providers that no printed object refers to, if there are any.

    The providers in `differing` conflict with stored providers, and have their own warnings.
    """
    unprinted = set(map(key_of, wanted)) - set(map(key_of, printed))
    unused = unprinted.difference(differing)
    if not unused:
        return []
    names = ", ".join(f"{kind} {name}" for kind, name in sorted(unused))
    return [
        warning("ScheduleUnused", "", f"these are not printed, because no printed object names them: {names}")
    ]


def _unchanged_machine_notes(printed: Sequence[Manifest], stored: Mapping[Key, Manifest]) -> list[Remark]:
    unchanged = {machine["metadata"]["name"] for machine in printed if key_of(machine) in stored}
    if not unchanged:
        return []
    names = join_first_names(unchanged, MAX_NAMES_PER_NOTE)
    return [info("MachinesUnchanged", "", f"the cluster has these machines exactly so already: {names}")]


def _unlisted_namespace_warnings(nodes: Sequence[NodeView], existing: Existing) -> list[Remark]:
    may_list_other_namespaces = existing.elsewhere is not None
    # A Node's consent label names the namespace that may lend the Node.
    if may_list_other_namespaces or all(CONSENT_LABEL in node.labels for node in nodes):
        return []
    return [UNLISTED_NAMESPACES]


def _left_out_warnings(
    provider_reasons: Mapping[Key, str], machine_reasons: Mapping[str, str]
) -> list[Remark]:
    reasons = [*provider_reasons.values(), *list(machine_reasons.values())[:MAX_NAMES_PER_NOTE]]
    notes = [warning("ObjectLeftOut", "", f"an object is left out: {why}") for why in reasons]
    if more := list(machine_reasons)[MAX_NAMES_PER_NOTE:]:
        text = f"these are left out for such reasons, too: {', '.join(more)}"
        notes.append(warning("ObjectLeftOut", "", text))
    return notes


def _machines_to_add(
    wanted: Output, nodes: Sequence[NodeView], existing: Existing, stored: Mapping[Key, Manifest]
) -> tuple[list[Manifest], dict[str, str]]:
    """Return the machines to print, and the reason for each one that is left out, by its name."""
    by_host = grouped((*existing.here, *(existing.elsewhere or ())), host_of)
    machines = []
    left_out = {}
    for machine, node in zip(wanted.machines, nodes, strict=True):
        if (same := stored.get(key_of(machine))) is not None:
            why = _why_not_applicable(machine, same)
        else:
            machines_of_node = by_host.get(node.name, [])
            why = _why_node_is_taken(
                machine, node, machines_of_node, all_known=existing.elsewhere is not None
            )
        if why:
            left_out[machine["metadata"]["name"]] = why
        else:
            machines.append(machine)
    return machines, left_out


def _follows_stored_warning(provider: Manifest, *, is_stock: bool) -> Remark:
    text = f"the printed machines follow the cluster's {label_of(provider)} instead: {hours_text(provider)}"
    remedy = f"for other hours, {renaming_remedy(is_stock=is_stock)}"
    return warning("StoredScheduleNotChosen", label_of(provider), text, remedy)


def _providers_to_add(
    wanted: Output, stored: Mapping[Key, Manifest]
) -> tuple[list[Manifest], dict[Key, str]]:
    """Return the providers to print, and why each provider that conflicts with a stored one is left out.

    The search starts at the machines' schedule, and follows the members of composite schedules. If a
    composite is left out, its members are not visited.
    """
    unvisited = {key_of(each): each for each in wanted.providers}
    to_visit = list(references_of(wanted.machines[0]))  # all wanted machines have the same schedule
    printed = set()
    differing_providers = {}
    while to_visit:
        key = to_visit.pop()
        provider = unvisited.pop(key, None)
        if provider is None:
            continue
        why = _why_not_applicable(provider, stored[key]) if key in stored else ""
        if why:
            differing_providers[key] = why
        else:
            printed.add(key)
            to_visit += references_of(provider)
    return [each for each in wanted.providers if key_of(each) in printed], differing_providers


def _refuse_dangling_references(
    providers: Sequence[Manifest], machines: Sequence[Manifest], stored: Mapping[Key, Manifest]
) -> None:
    """Raise FivespotError if a stored object that is not printed names a provider that the output creates.

    That object, a machine or a composite schedule, would begin to follow the new provider unasked.
    """
    printed = {key_of(each) for each in (*providers, *machines)}
    new = printed - stored.keys()
    for key, each in stored.items():
        if key in printed:
            continue
        if dangling := new.intersection(references_of(each)):
            raise FivespotError(
                f"{label_of(each)} names {' '.join(min(dangling))}, which does not exist, so it would follow "
                f"the new one; nothing was printed. Create that schedule first, or run "
                f"{edit_command(each)}, or accept this with --overwrite"
            )


def _why_not_applicable(manifest: Manifest, stored: Manifest) -> str:
    """Return why the manifest cannot be applied over the stored object; empty if it changes nothing."""
    if stored["metadata"].get("deletionTimestamp"):
        return f"{label_of(stored)} is being deleted; run this command again when it is gone"
    if not (fields := differing_fields(manifest, stored)):
        return ""
    new = full_spec(manifest)
    old = full_spec(stored)
    is_for_other_node = stored["kind"] == MACHINE_KIND and "spec.node" in fields and "node" in new
    if is_for_other_node:
        return (
            f"{label_of(stored)} exists for another host, so Node {new['node']['name']} gets no machine; "
            "choose another namespace with -n, or write a machine with another name"
        )
    zone = f" ({old['timezone']})" if old.get("timezone") else ""
    remedy = f"to change it: {edit_command(stored)}"
    return f"{label_of(stored)}{zone} exists, and differs in {join_first_names(fields, 5)}; {remedy}"


def _why_node_is_taken(
    machine: Manifest, node: NodeView, machines_of_node: Sequence[Manifest], *, all_known: bool
) -> str:
    """Return why `init` must not add `machine`, if another machine has or may have its Node; else "".

    `all_known` is false if the user may not list other namespaces.
    """
    namespace = machine["metadata"]["namespace"]
    consent = node.labels.get(CONSENT_LABEL)
    for other in machines_of_node:
        # A different kubeconfig may lead to a different cluster, which has its own Node of this name.
        is_same_cluster = _kubeconfig_secret(other) == _kubeconfig_secret(machine)
        has_claimed_node = node.annotations.get(CLAIMED_BY_ANNOTATION) == name_of(other)
        # If the Node consents to our namespace, a machine of another namespace cannot lend it.
        lacks_consent = consent == namespace and other["metadata"]["namespace"] != namespace
        if (is_same_cluster or has_claimed_node) and not lacks_consent:
            return f"Node {node.name} has {label_of(other)} already; to change it: {edit_command(other)}"
    if not all_known and consent not in (None, namespace):
        return (
            f"Node {node.name} consents to the namespace {consent}, where a machine may lend it; "
            "you may not list the machines of all namespaces"
        )
    return ""


def _kubeconfig_secret(machine: Manifest) -> tuple[str, str] | None:
    """Return namespace and name of the machine's kubeconfig Secret; None for the controller's own cluster."""
    secret = value_at(machine, "spec", "kubeconfigSecretRef", "name")
    return (machine["metadata"]["namespace"], secret) if secret else None
