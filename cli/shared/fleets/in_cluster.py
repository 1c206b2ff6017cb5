"""Reads machines and their providers from a cluster, with their statuses, and patches machines.

The cluster has accepted these objects, so a machine or provider with an invalid spec is part of the fleet.
`allowed` always has the API groups of the objects that a machine's spec may embed.
"""

import asyncio
import contextlib
import difflib
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Forbidden, KindNotServed, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.cli.shared.fleets.rules.appliers import FieldChange, needs_ownership, replaced_values_annotation
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.api.kinds import COMPOSITE, SCHEDULED_MACHINE, Kind, scheduled_machine
from fivespot.core.api.merge_patch import merged
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reading.fields import mapping_field
from fivespot.core.errors import FivespotError, InvalidSpec, denial_of
from fivespot.core.library.fleet import Fleet, Machine, Origin, Problem, Provider, object_key
from fivespot.core.library.selection import Selection, UnknownMachine, one_called
from fivespot.core.library.simulation.schedules import simulated_provider_of
from fivespot.core.names import PROVIDER_GROUP
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.public.remarks import ObjectKey


def resource_of(kind: Kind) -> Resource:
    """Return the resource of one of our kinds."""
    return Resource(kind.group, kind.version, kind.plural, kind.name, namespaced=True)


MACHINES: Final = resource_of(SCHEDULED_MACHINE)
type _Listed = list[Provider] | FivespotError | None
"""The providers of a kind; the error if they cannot be listed; None if the kind is not served."""


async def read_fleet(
    gateway: Gateway, selection: Selection, allowed: AllowedGroups = DEFAULT_GROUPS
) -> Fleet:
    """Read the selected machines from the cluster, with the providers of their namespaces."""
    fleet = await read_machines(gateway, selection, allowed)
    return await with_providers(gateway, fleet, provider_scopes(selection, fleet, gateway.namespace))


def provider_scopes(selection: Selection, fleet: Fleet, default_namespace: str) -> Iterable[str | None]:
    """Return the namespaces (None: all) whose providers belong to the selected machines of `fleet`."""
    if selection.names:
        return {machine.namespace for machine in fleet.machines}
    return [selection.scope(default_namespace)]


_Get = Callable[[Gateway, Resource, str, str], Awaitable[Object]]


async def get_by_patch(gateway: Gateway, resource: Resource, namespace: str, name: str) -> Object:
    """Read an object with an empty patch, for users whose only permission is to patch it."""
    return await gateway.merge_patch(resource, namespace, name, {})


async def read_machines(
    gateway: Gateway,
    selection: Selection,
    allowed: AllowedGroups = DEFAULT_GROUPS,
    *,
    get: _Get = Gateway.get,
    seen: Callable[[Object], None] | None = None,
) -> Fleet:
    """Return the selected machines, without providers. `problems` has those with bad metadata or status.

    `get` reads one named machine. `seen` is called with each object that was read.

    Raises:
        UnknownMachine: a named machine does not exist, or several namespaces have one of that name.
        ApiError: a request failed.
    """
    keys = selection.full_names(gateway.namespace)  # empty if the selection names no machine
    if keys and all("/" in key for key in keys):
        # Each name has its namespace, so get the machines one by one, and apply the label selector locally.
        fleet = _decode_machines([await _get_machine(gateway, key, get) for key in keys], allowed, seen)
        return Selection(selector=selection.selector).of(fleet)
    listed = await gateway.list(MACHINES, selection.scope(gateway.namespace), selection.selector)
    fleet = _decode_machines(listed.each(), allowed, seen)
    if not keys:
        return fleet
    # Some name lacks its namespace, so look the names up in the list. Two names may mean the same machine.
    named = [one_called(fleet, key) for key in keys]
    distinct = {machine.key: machine for machine in named}
    return Fleet(machines=tuple(distinct.values()))


async def read_other_machines(gateway: Gateway, namespaces: Iterable[str], allowed: AllowedGroups) -> Fleet:
    """Return the machines outside `namespaces`. Raise ApiError if the request fails."""
    others = ",".join(f"metadata.namespace!={each}" for each in namespaces)
    return _decode_machines((await gateway.list(MACHINES, field_selector=others)).each(), allowed)


async def with_providers(gateway: Gateway, fleet: Fleet, namespaces: Iterable[str | None]) -> Fleet:
    """Return the fleet with the providers of `read_providers`, or raise its `error`."""
    stored = await read_providers(gateway, fleet.machines, namespaces)
    if stored.error:
        raise stored.error
    return stored.added_to(fleet)


@attrs.define
class StoredProviders:
    """The providers in a cluster.

    Attributes:
        unread: a problem for each kind that a machine depends on, but that could not be listed.
        error: the first failure that was no refusal.
        unserved: the kinds that were looked for, and have no CRD.
    """

    found: list[Provider] = attrs.field(factory=list)
    unread: list[Problem] = attrs.field(factory=list)
    error: FivespotError | None = None
    unserved: set[str] = attrs.field(factory=set)

    def added_to(self, fleet: Fleet) -> Fleet:
        """Return the fleet with these providers instead of its own, and with the problems."""
        return attrs.evolve(fleet, providers=self.found, problems=(*fleet.problems, *self.unread))


async def read_providers(
    gateway: Gateway, machines: Sequence[Machine], namespaces: Iterable[str | None]
) -> StoredProviders:
    """List our provider kinds in these namespaces (None: all), and other kinds that a machine depends on."""
    stored = StoredProviders()
    for namespace in namespaces:
        by_kind = await _list_providers(gateway, PROVIDER_KIND_BY_NAME, namespace)
        here = [each for each in machines if namespace in (None, each.namespace)]
        used_kinds = _used_kinds(here, by_kind[COMPOSITE.name])
        by_kind |= await _list_providers(gateway, sorted(used_kinds - set(by_kind)), namespace)
        for kind, result in by_kind.items():
            if result is None:
                stored.unserved.add(kind)
            elif isinstance(result, list):
                stored.found += result
            elif kind in used_kinds:
                problem = Origin().problem(ObjectKey(kind), InvalidSpec("", None, str(result)))
                stored.unread.append(attrs.evolve(problem, denial=denial_of(result)))
            if isinstance(result, FivespotError) and not isinstance(result, Forbidden):
                stored.error = stored.error or result
    return stored


async def patch_machine(
    gateway: Gateway,
    machine: MachineView,
    stored: Mapping[str, Any],
    change: FieldChange,
    patch: Object | None = None,
) -> MachineView:
    """Patch a field of a machine, in a way that Flux does not undo. Return the patched machine.

    `stored` is the machine's raw object from the server. `patch` is the merge patch to send, if that has to
    change more than `change.patch` does.
    """
    meta = machine.metadata
    patch = patch or change.patch
    if needs_ownership(stored, change):
        identity = {"metadata": {"namespace": meta.namespace, "name": meta.name, "uid": meta.uid}}
        await gateway.own_fields(MACHINES, merged(change.patch, identity), change.manager)
    if evidence := replaced_values_annotation(stored, change):
        # The patch may overwrite a value that a tool such as Flux has set. Keep that value in an annotation,
        # so that a later command can still warn that the tool's manifest sets the field.
        annotations = mapping_field(mapping_field(patch, "metadata"), "annotations")
        patch = {**patch, "metadata": {"annotations": {**annotations, **evidence}}}
    return read_machine(
        await gateway.merge_patch(MACHINES, meta.namespace, meta.name, patch, field_manager=change.manager)
    )


async def _get_machine(gateway: Gateway, key: str, get: _Get) -> Object:
    namespace, name = key.split("/")
    try:
        return await get(gateway, MACHINES, namespace, name)
    except NotFound as error:
        if error.kind_not_served:
            raise
        message = f"sm/{name} does not exist in namespace {namespace}; give its namespace with -n"
        with contextlib.suppress(ApiError):  # The user may lack the right to list.
            names = [body["metadata"]["name"] for body in (await gateway.list(MACHINES, namespace)).each()]
            if similar := difflib.get_close_matches(name, names, n=1):
                message += f", or did you mean {similar[0]}?"
        raise UnknownMachine(message) from error


def _decode_machines(
    documents: Iterable[Object], allowed: AllowedGroups, seen: Callable[[Object], None] | None = None
) -> Fleet:
    machines = []
    problems = []
    for body in documents:
        if seen is not None:
            seen(body)
        try:
            machines.append(Machine(view=read_machine(body, kind=scheduled_machine(allowed))))
        except InvalidSpec as error:
            problems.append(Origin().problem(object_key(body), error))
    return Fleet(machines=tuple(machines), problems=tuple(problems))


def _used_kinds(machines: list[Machine], composites: _Listed) -> set[str]:
    """Return the provider kinds that the machines depend on, directly or through composite providers.

    If the composites could not be listed, only direct references count.
    """
    unvisited = {one.key: one for one in composites} if isinstance(composites, list) else {}
    kinds = set()
    to_visit = [key for machine in machines if (key := machine.provider_key)]
    while to_visit:
        key = to_visit.pop()
        kind, namespace, _ = key
        kinds.add(kind)
        composite = unvisited.pop(key, None)
        if composite is not None:
            to_visit += [
                (member.kind, namespace, member.name)
                for member in simulated_provider_of(composite).references
            ]
    return kinds


async def _list_providers(
    gateway: Gateway, kinds: Iterable[str], namespace: str | None
) -> dict[str, _Listed]:
    async def of_kind(kind: str) -> tuple[str, _Listed]:
        try:
            ours = PROVIDER_KIND_BY_NAME.get(kind)
            resource = resource_of(ours.kind) if ours else await gateway.resolve(PROVIDER_GROUP, kind)
            listed = await gateway.list(resource, namespace)
            return kind, [_provider(resource, body) for body in listed.each()]
        except KindNotServed, NotFound:
            return kind, None
        except FivespotError as error:
            return kind, error

    return dict(await asyncio.gather(*map(of_kind, kinds)))


def _provider(resource: Resource, body: Object) -> Provider:
    meta = body["metadata"]
    return Provider(
        kind=resource.kind,
        api_version=resource.api_version,
        namespace=meta.get("namespace", ""),
        name=meta["name"],
        # An empty status means that the provider has not answered, which is what the controller sees.
        # Without the key, `5spot explain` would compute an answer from the spec, as it does for a file.
        body={"status": {}, **body},
    )
