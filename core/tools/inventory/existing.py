"""Which manifests of `5spot init` can be applied without a change to anything that the cluster has.

An object that the cluster has exactly so is printed again: `kubectl apply` fails on an empty input.
New machines follow the cluster's schedule if it has another one of that name. A host is left out if it has
a machine already. A machine of another namespace does not count if the Node consents to this one. If the
user may not list other namespaces, a Node that consents to another one is left out.
"""

import json
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import zip_longest
from typing import Any, Final, TypeAlias

import attrs

from fivespot.core.api.codec import decode, encode
from fivespot.core.api.kinds import COMPOSITE, kind_of
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.bodies import name_of, value_at
from fivespot.core.decision.cluster_api.manifest import host_in
from fivespot.core.decision.observation import NodeView
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.names import CLAIMED_BY, CONSENT, MACHINE_KIND
from fivespot.core.provider.composite import read_composite
from fivespot.core.text import listed, one_line, warning
from fivespot.core.tools.inventory.columns import HOST
from fivespot.core.tools.remarks import grouped
from fivespot.core.tools.views.apply_patch import last_applied

Manifest: TypeAlias = Mapping[str, Any]
_Key: TypeAlias = tuple[str, str]
"""Kind and name."""
_NAMED: Final = 20
UNCHECKED: Final = (
    "nothing was printed, because it might replace a schedule or a machine; "
    "--overwrite prints it without this check, and `kubectl create` replaces nothing"
)
INCOMPLETE: Final = warning(
    "the output lacks objects, and Flux, Argo CD or `kubectl apply --prune` delete what a file lacks; "
    "--overwrite prints all objects, which then replace those of the cluster"
)
_WHOLE: Final = "the file has all objects of the sheet; preview its apply with `5spot diff FILE`"
_RENAME: Final = "give your schedule another name, with --schedule NAME or in the file of --like"


@attrs.frozen(kw_only=True)
class Existing:
    """The objects of a cluster that new machines could affect.

    Attributes:
        here: the machines and providers in the namespace of the new machines.
        elsewhere: the machines of other namespaces; None if the user may not list them.
    """

    here: Sequence[Manifest] = ()
    elsewhere: Sequence[Manifest] | None = ()


@attrs.frozen(kw_only=True)
class Addition:
    """The manifests to print, and a note for each other one.

    Attributes:
        follows_stored: whether the machines depend on a provider that differs from the wanted one.
    """

    providers: Sequence[Manifest]
    machines: Sequence[Manifest]
    follows_stored: bool = False
    notes: Sequence[str] = ()


def addition(wanted: Addition, nodes: Sequence[NodeView], existing: Existing) -> Addition:
    """Return the wanted manifests without those that harm an object.

    `nodes` has each machine's Node, or is empty if the machines have addresses.

    Raises:
        FivespotError: a new provider would give other machines a schedule.
    """
    stored = {_key(each): each for each in existing.here}
    machines, left_out = _machines(wanted, nodes, existing, stored)
    providers, kept = _providers(wanted, stored)
    notes = [warning(f"left out: {why}") for why in [*kept.values(), *[*left_out.values()][:_NAMED]]]
    if more := [*left_out][_NAMED:]:
        notes.append(warning(f"left out for such reasons, too: {', '.join(more)}"))
    if machines:
        notes += [_followed(stored[key]) for key in kept]
    else:
        providers = [each for each in providers if _key(each) in stored]
    if unused := {*map(_key, wanted.providers)}.difference(map(_key, providers), kept):
        names = ", ".join(map(" ".join, sorted(unused)))
        notes.append(warning(f"not printed, because no printed object names them: {names}"))
    _require_not_awaited(providers, machines, stored)
    unchanged = {each["metadata"]["name"] for each in machines if _key(each) in stored}
    notes += [INCOMPLETE] if notes else []
    if unchanged:
        notes.append(f"the cluster has these machines exactly so already: {listed(unchanged, _NAMED)}")
    if existing.elsewhere is None and (not nodes or any(CONSENT not in node.labels for node in nodes)):
        notes.append(
            warning(
                "it is unknown whether another namespace lends these hosts: you may not list its machines"
            )
        )
    return Addition(providers=providers, machines=machines, follows_stored=bool(kept), notes=notes)


def stored_machines(manifests: Sequence[Manifest], existing: Existing) -> list[Manifest]:
    """Return the machines of the cluster that have the name and the host of one of the manifests."""
    hosts = {_key(each): _host(each) for each in manifests if each["kind"] == MACHINE_KIND}
    return [each for each in existing.here if hosts.get(_key(each)) == _host(each)]


def replacement(wanted: Addition, existing: Existing) -> Addition:
    """Return all wanted manifests, with warnings of what their apply does to the objects of the cluster."""
    printed = {_key(each): each for each in (*wanted.providers, *wanted.machines)}
    stored = {_key(each): each for each in existing.here}
    edits = {key: listed(_edited(it, stored[key]), 5) for key, it in printed.items() if key in stored}
    notes = [
        f"an apply replaces {fields} of {listed([_label(stored[key]) for key in keys], _NAMED)}"
        for fields, keys in grouped(edits, edits.__getitem__).items()
        if fields
    ]
    others = [each for key, each in stored.items() if key not in printed]
    for key in map(_key, wanted.providers):
        users = [_label(each) for each in others if key in _references(each)]
        if users and (key not in stored or edits[key]):
            notes.append(
                f"the new {' '.join(key)} also decides for {listed(users, _NAMED)}; to avoid that, {_RENAME}"
            )
    hosts = set(map(_host, wanted.machines))
    if rivals := [_label(each) for each in (*others, *(existing.elsewhere or ())) if _host(each) in hosts]:
        notes.append(f"hosts of the sheet have another machine already: {listed(rivals, _NAMED)}")
    return attrs.evolve(wanted, notes=[*map(warning, notes), _WHOLE] if notes else [])


def require_manifests(found: Addition) -> None:
    """Raise FivespotError, with the reasons, if all manifests are left out."""
    if not found.machines and not found.providers:
        raise FivespotError("\n".join(["nothing to add, so nothing was printed", *found.notes]))


def _machines(
    wanted: Addition, nodes: Sequence[NodeView], existing: Existing, stored: Mapping[_Key, Manifest]
) -> tuple[list[Manifest], dict[str, str]]:
    """Return the machines to print, and by name why others are not."""
    by_host = defaultdict(list)
    for each in (*existing.here, *(existing.elsewhere or ())):
        by_host[_host(each)].append(each)
    machines, left_out = [], {}
    for machine, node in zip_longest(wanted.machines, nodes):
        name, naming, why = machine["metadata"]["name"], by_host[_host(machine)], ""
        if (same := stored.get(_key(machine))) is not None:
            why = _differs(machine, same)
        elif node is not None:
            why = _lent_by(machine, node, naming, all_known=existing.elsewhere is not None)
        elif naming:
            why = f"the host of {name} has {_label(naming[0])} already; to change it: {_edit(naming[0])}"
        if why:
            left_out[name] = why
        else:
            machines.append(machine)
    return machines, left_out


def _followed(provider: Manifest) -> str:
    spec = one_line(json.dumps(provider.get("spec") or {}, ensure_ascii=False).replace('"', ""), 300)
    return warning(
        f"the printed machines follow the cluster's {_label(provider)} instead: {spec}; "
        f"for other hours, {_RENAME}"
    )


def _host(machine: Manifest) -> str:
    """Return the name of a machine's Node, or else its address and port."""
    fields = value_at(machine, *HOST.split("."))
    return host_in(fields) if isinstance(fields, Mapping) else value_at(machine, "spec", "node", "name") or ""


def _providers(wanted: Addition, stored: Mapping[_Key, Manifest]) -> tuple[list[Manifest], dict[_Key, str]]:
    """Return the providers to print, and why others are not. A composite that stays needs no new members."""
    unvisited = {_key(each): each for each in wanted.providers}
    due, printed, kept = list(_references(wanted.machines[0])), set(), {}
    while due:
        if (provider := unvisited.pop(key := due.pop(), None)) is None:
            continue
        if key in stored and (why := _differs(provider, stored[key])):
            kept[key] = why
        else:
            printed.add(key)
            due += _references(provider)
    return [each for each in wanted.providers if _key(each) in printed], kept


def _require_not_awaited(
    providers: Sequence[Manifest], machines: Sequence[Manifest], stored: Mapping[_Key, Manifest]
) -> None:
    """Refuse a new provider that a stored object names. Its machines would begin to follow it."""
    printed = {_key(each) for each in (*providers, *machines)}
    new = printed - stored.keys()
    for key, each in stored.items():
        if key not in printed and (awaited := new.intersection(_references(each))):
            raise FivespotError(
                f"{_label(each)} names {' '.join(min(awaited))}, which does not exist, so it would follow "
                f"the new one; nothing was printed. Create that schedule first, or run {_edit(each)}, or "
                "accept this with --overwrite"
            )


def _edited(manifest: Manifest, stored: Manifest) -> list[str]:
    """Return the fields that `kubectl apply` would change in the stored object."""
    new, old = full_spec(manifest), full_spec(stored)
    fields = [f"spec.{key}" for key in new.keys() | old.keys() if new.get(key) != old.get(key)]
    # An apply keeps the labels and annotations that no apply has set, such as an override.
    for field in ("labels", "annotations"):
        wanted, has = _texts(manifest, field), _texts(stored, field)
        applied = wanted.keys() | _texts(last_applied(stored), field).keys()
        if any(wanted.get(key) != has.get(key) for key in applied):
            fields.append(f"metadata.{field}")
    return fields


def _differs(manifest: Manifest, stored: Manifest) -> str:
    """Return why the manifest cannot be applied over the stored object; empty if it changes nothing."""
    if stored["metadata"].get("deletionTimestamp"):
        return f"{_label(stored)} is being deleted; run this command again when it is gone"
    if not (fields := _edited(manifest, stored)):
        return ""
    new, old = full_spec(manifest), full_spec(stored)
    if stored["kind"] == MACHINE_KIND and "spec.node" in fields and "node" in new:
        return (
            f"{_label(stored)} exists for another host, so Node {new['node']['name']} gets no machine; "
            "choose another namespace with -n, or write a machine with another name"
        )
    zone = f" ({old['timezone']})" if old.get("timezone") else ""
    return f"{_label(stored)}{zone} exists, and differs in {listed(fields, 5)}; to change it: {_edit(stored)}"


def _lent_by(machine: Manifest, node: NodeView, naming: Sequence[Manifest], *, all_known: bool) -> str:
    """Return why the Node belongs to another machine; empty if it does not."""
    namespace, consent = machine["metadata"]["namespace"], node.labels.get(CONSENT)
    for other in naming:
        meta = other["metadata"]
        # With a kubeconfig, the name may mean a Node of another cluster.
        is_same = _cluster(other) == _cluster(machine) or node.annotations.get(CLAIMED_BY) == name_of(other)
        # A machine without the consent must not keep the namespace that has it from its Node.
        if is_same and (meta["namespace"] == namespace or consent != namespace):
            return f"Node {node.name} has {_label(other)} already; to change it: {_edit(other)}"
    if not all_known and consent not in (None, namespace):
        return (
            f"Node {node.name} consents to the namespace {consent}, where a machine may lend it; "
            "you may not list the machines of all namespaces"
        )
    return ""


def _cluster(machine: Manifest) -> tuple[str, str] | None:
    secret = value_at(machine, "spec", "kubeconfigSecretRef", "name")
    return (machine["metadata"]["namespace"], secret) if secret else None


def _references(body: Manifest) -> Iterator[_Key]:
    if body["kind"] == MACHINE_KIND:
        yield value_at(body, "spec", "schedule", "kind"), value_at(body, "spec", "schedule", "name")
    elif body["kind"] == COMPOSITE.name:
        try:
            yield from ((each.kind, each.name) for each in read_composite(body.get("spec") or {}).references)
        except InvalidSpec:  # it has no answer, whatever its members say
            return


def full_spec(body: Manifest) -> Manifest:
    """Return the spec in one spelling, whether or not a server has added its defaults."""
    kind, spec = kind_of(body["apiVersion"], body["kind"]), body.get("spec") or {}
    if kind is None:
        return spec
    try:
        return encode(decode(spec, ScheduledMachineSpec if kind.name == MACHINE_KIND else kind.model))
    except InvalidSpec:
        return spec


def _texts(body: object, field: str) -> Mapping[str, str]:
    found = value_at(body, "metadata", field)
    return found if isinstance(found, Mapping) else {}


def _key(body: Manifest) -> _Key:
    return body["kind"], body["metadata"]["name"]


def _label(body: Manifest) -> str:
    return f"{body['kind']} {name_of(body)}"


def _edit(body: Manifest) -> str:
    return (
        f"kubectl edit {body['kind'].lower()} {body['metadata']['name']} -n {body['metadata']['namespace']}"
    )
