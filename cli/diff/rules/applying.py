"""Compute the fleet after `kubectl apply`: from the responses of a dry run, or offline by kubectl's rules.

A stored object keeps its status, and the fields that neither this manifest nor the last applied one sets. So
a kill switch, an override or a reclaim outlasts the change, as it does in a cluster.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from functools import partial
from typing import Any, Final

import attrs

from fivespot.cli.shared.fleets.rules.apply_patch import apply_patch, last_applied
from fivespot.core.api.admission import problems_of_update
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.api.codec import decode_or, encode
from fivespot.core.api.kinds import SCHEDULED_MACHINE, kind_of
from fivespot.core.api.merge_patch import merged
from fivespot.core.decision.lending import is_switched_off
from fivespot.core.library.fleet import Document, Fleet, Machine, Problem, Provider, object_key, object_label
from fivespot.core.library.pauses import Pauses
from fivespot.core.library.provider_copies import is_provider, problems_of_copies
from fivespot.core.names import CAPI_GROUP, MACHINE_KIND
from fivespot.core.public.remarks import ObjectKey, Remark, note
from fivespot.core.texts.phrases import join_first_names

_SWITCHES: Final = ("enabled", "killSwitch")


def in_namespace(document: Document, namespace: str) -> Document:
    """Return the document with this namespace, unless it has one."""
    meta = document.body.get("metadata")
    if not isinstance(meta, Mapping) or meta.get("namespace"):
        return document
    return attrs.evolve(document, body={**document.body, "metadata": {**meta, "namespace": namespace}})


def namespaces_of(documents: Iterable[Document], allowed: AllowedGroups) -> list[str]:
    """Return the namespaces that have a valid machine or provider.

    For speed, a namespace's documents are decoded only until one of them is valid.
    """
    namespaces: set[str] = set()
    for document in documents:
        meta = document.body.get("metadata")
        if not isinstance(meta, Mapping):
            continue
        namespace = str(meta.get("namespace"))
        if namespace not in namespaces:
            decoded = Fleet.from_documents([document], allowed=allowed, strict=False)
            if decoded.machines or decoded.providers:
                namespaces.add(namespace)
    return sorted(namespaces)


def applied(
    documents: Iterable[Document],
    old: Fleet,
    *,
    prune: bool,
    allowed: AllowedGroups = DEFAULT_GROUPS,
    answers: Mapping[str, Mapping[str, Any]] | None = None,
    client_side: bool = False,
) -> Fleet:
    """Return the fleet after the documents are applied to `old`. Each document must have a namespace.

    Objects of `old` without a uid are manifests, not stored objects, and are replaced whole. `prune` removes
    the objects that have no document.

    `answers` has the objects that the API server has returned from dry runs, by `object_label`. A document
    without such an object is merged with its stored object by kubectl's rules. `client_side` selects the
    rules of client-side apply, which removes no field from an object without a last-applied annotation.
    """
    stored_machines = {_label(each): each for each in old.machines if each.view.metadata.uid}
    stored_providers = {each.label: each for each in old.providers if each.body["metadata"].get("uid")}
    written_providers = []

    def result(document: Document) -> Document:
        if is_provider(document):
            written_providers.append(document)
        label = object_label(document.body)
        if answers and label in answers:
            return attrs.evolve(document, body=answers[label])
        if label in stored_machines:
            return _merged_with(document, _manifest_of(stored_machines[label]), client_side=client_side)
        if label in stored_providers:
            return _merged_with(document, stored_providers[label].body, client_side=client_side)
        return document

    new = Fleet.from_documents(map(result, documents), allowed=allowed, strict=False)
    # Copies that differ in the files may have the same result.
    hidden = [each for each in problems_of_copies(written_providers) if each not in new.problems]
    kept = Fleet() if prune else old
    # The new objects come last, so that they replace the kept objects with the same key.
    all_machines = (
        *kept.machines,
        *(_machine_after_apply(each, stored_machines.get(_label(each))) for each in new.machines),
    )
    all_providers = (
        *kept.providers,
        *(_provider_after_apply(each, stored_providers.get(each.label)) for each in new.providers),
    )
    return attrs.evolve(
        new,
        problems=(*new.problems, *hidden, *_refused_edits(new, old)),
        machines=tuple({each.key: each for each in all_machines}.values()),
        providers=tuple({each.key: each for each in all_providers}.values()),
    )


def machine_keys(documents: Iterable[Document]) -> frozenset[str]:
    """Return `namespace/name` of the machines among the documents. Each must have a namespace."""
    objects = (object_key(each.body) for each in documents)
    return frozenset(each.key for each in objects if each.kind == MACHINE_KIND)


def left_out_notes(stored: Iterable[Machine], written: Collection[str]) -> Iterator[Remark]:
    """Yield a note on the machines that stay lent, although the manifests of their namespace lack them.

    `written` has the keys of the machines in the manifests. These may be a part of the fleet on purpose.
    """
    namespaces = {key.partition("/")[0] for key in written}
    beside = (each for each in stored if each.namespace in namespaces and each.key not in written)
    if keys := sorted(it.key for it in beside if not (is_switched_off(it.view) or it.view.metadata.deleting)):
        names = join_first_names(keys)
        text = (
            f"NEW lacks {names}; an apply deletes no machine, so their hosts are still offered and stay lent"
        )
        remedy = "to give such a host back, set spec.enabled: false"
        yield note("MachinesLeftOut", names, text, remedy, keys)


def stored_objects(fleet: Fleet) -> dict[str, Callable[[], Mapping[str, Any]]]:
    """Return, by `object_label`, a function that builds each object of the fleet.

    Building all objects at once would take much memory.
    """
    machines = {_label(each): partial(_manifest_of, each) for each in fleet.machines}
    return {**machines, **{each.label: partial(dict, each.body) for each in fleet.providers}}


def applied_pauses(documents: Iterable[Document]) -> Pauses:
    """Return the Clusters whose manifests set `spec.paused`. Any other manifest leaves a pause as it is."""
    pauses = Pauses()
    for body in (each.body for each in documents):
        spec = body.get("spec")
        is_of_cluster_api = str(body.get("apiVersion")).startswith(f"{CAPI_GROUP}/")
        if (
            is_of_cluster_api
            and body.get("kind") == "Cluster"
            and isinstance(spec, Mapping)
            and "paused" in spec
        ):
            pauses.add("Cluster", body)
    return pauses


def provider_spec(provider: Provider) -> object:
    """Return the provider's spec with its defaults, so that a manifest compares equal to its stored object.

    A spec of an unknown kind, or one that cannot be decoded, is returned as it is.
    """
    kind = kind_of(provider.api_version, provider.kind)
    spec = provider.body.get("spec") or {}
    return decode_or(spec, kind.model, default=spec) if kind is not None else spec


def _refused_edits(new: Fleet, old_fleet: Fleet) -> Iterator[Problem]:
    """Yield a problem for each edit of a machine that the CRD's transition rules would refuse."""
    machines = {each.key: each for each in old_fleet.machines}
    for machine in new.machines:
        old = machines.get(machine.key)
        if old is None or old.view.spec in (None, machine.view.spec):
            continue  # the machine is new, or its old spec is invalid or unchanged
        old_is_stored = bool(old.view.metadata.uid)
        has_spec_node = bool(old.view.intent.node_name or machine.view.intent.node_name)
        # The rules for a Cluster API machine depend on its status, which only a stored machine has. The rules
        # for a machine with `spec.node` compare only the specs, so they also apply if `old` is a manifest.
        if old_is_stored or has_spec_node:
            before = {**_manifest_of(old), "status": encode(old.view.status)}
            for error in problems_of_update(SCHEDULED_MACHINE, _manifest_of(machine), before):
                yield machine.origin.problem(ObjectKey(MACHINE_KIND, machine.namespace, machine.name), error)


def _label(machine: Machine) -> str:
    return f"{MACHINE_KIND} {machine.key}"


def _manifest_of(machine: Machine) -> Mapping[str, Any]:
    """Rebuild a decoded machine's labels, annotations and spec as JSON.

    Of an invalid spec, only `enabled` and `killSwitch` are known.
    """
    view = machine.view
    switches = dict(zip(_SWITCHES, (view.intent.enabled, view.intent.kill_switch), strict=True))
    return {
        "metadata": {"labels": dict(view.metadata.labels), "annotations": dict(view.metadata.annotations)},
        "spec": encode(view.spec) if view.spec is not None else switches,
    }


def _merged_with(document: Document, stored: Mapping[str, Any], *, client_side: bool) -> Document:
    """Return the document as the object would be stored after `kubectl apply` over `stored`."""
    last = last_applied(stored)
    if last is None and not client_side:
        # Server-side apply, Flux and Helm do not write that annotation. Assume that the last manifest had the
        # whole spec, except `enabled` and `killSwitch`, which people set by hand.
        spec = stored.get("spec")
        fields = spec.items() if isinstance(spec, Mapping) else ()
        last = {"spec": {key: value for key, value in fields if key not in _SWITCHES}}
    return attrs.evolve(document, body=merged(stored, apply_patch(last, document.body)))


def _machine_after_apply(new: Machine, stored: Machine | None) -> Machine:
    """Return the new machine with the status, identity and pause state of the stored one, if any."""
    if stored is None:
        return new
    meta = attrs.evolve(
        stored.view.metadata, labels=new.view.metadata.labels, annotations=new.view.metadata.annotations
    )
    view = attrs.evolve(new.view, metadata=meta, status=stored.view.status)
    return attrs.evolve(
        new, view=view, cluster=new.cluster or stored.cluster, machine_paused=stored.machine_paused
    )


def _provider_after_apply(new: Provider, stored: Provider | None) -> Provider:
    """Return the new provider with the stored one's status; an edited spec also increases its generation."""
    if stored is None:
        return new
    if provider_spec(new) == provider_spec(stored):
        texts = {key: new.body["metadata"].get(key) or {} for key in ("labels", "annotations")}
        return attrs.evolve(stored, body={**stored.body, "metadata": {**stored.body["metadata"], **texts}})
    meta = {**new.body["metadata"], "generation": (stored.body["metadata"].get("generation") or 1) + 1}
    return attrs.evolve(new, body={**new.body, "metadata": meta, "status": stored.body.get("status")})
