"""The streams that the controllers watch. Their caches keep the views that decisions need, not whole objects.

An object that cannot be decoded is kept as Unknown, and does not affect the others of its kind.
"""

import functools
import logging
from collections.abc import Callable, Iterable
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.errors import Forbidden, KindNotServed, NotFound
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import Read, whole
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.core.api import reasons
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.api.kinds import scheduled_machine
from fivespot.core.api.packed import packed
from fivespot.core.api.refusals import without_value
from fivespot.core.decision import reading
from fivespot.core.decision.actions import Role
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, value_of
from fivespot.core.decision.observation import (
    AgentConfigView,
    CapiMachineView,
    ClusterView,
    DependentView,
    MachineView,
    NodeView,
    PodView,
    ProviderView,
    lookup_keys_of,
)
from fivespot.core.decision.ways import way_of
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.names import (
    AGENT_LABEL,
    CAPI_GROUP,
    CAPI_MACHINE_KIND,
    K0SMOTRON_KIND,
    MACHINE_LABEL,
    SYSTEM_NAMESPACE,
    V1BETA2,
)

_LOG: Final = logging.getLogger(__name__)
UNLABELLED: Final = f"!{MACHINE_LABEL}"


def known[T](read: Callable[[Object], T]) -> Read[Known[T]]:
    """Wrap `read` for a cache: the result is Present, or Unknown if the object cannot be decoded."""

    def read_or_unknown(item: Object, _before: Known[T] | None) -> Known[T]:
        try:
            return Present(read(item))
        except (InvalidSpec, TypeError, ValueError, AttributeError) as error:
            return _undecodable(item, error)

    return read_or_unknown


def machines_stream(allowed: AllowedGroups) -> WatchSpec[Known[MachineView]]:
    """Return the stream of ScheduledMachines.

    `allowed` has the API groups of which a valid spec may embed objects. The result equals the constant
    MACHINES whatever `allowed` is, so other code can look the stream's cache up by MACHINES.
    """
    kind = scheduled_machine(allowed)

    def read(item: Object, before: Known[MachineView] | None) -> Known[MachineView]:
        cached = value_of(before)
        try:
            view = reading.read_machine(item, cached, kind)
        except InvalidSpec as error:
            return _undecodable(item, error)
        if view.spec is not None and (cached is None or cached.spec is not view.spec):
            spec = packed(view.spec)  # saves memory in a large fleet
            view = attrs.evolve(view, spec=spec, computed_from=spec)
        return Present(view)

    return WatchSpec(group=kind.group, kind=kind.name, version=kind.version, urgent=True, read=read)


def _undecodable(item: Object, error: Exception) -> Unknown:
    meta = item["metadata"]
    key = "/".join(filter(None, (meta.get("namespace"), meta["name"])))
    why = without_value(error) if isinstance(error, InvalidSpec) else str(error)
    _LOG.error(
        "%s %s cannot be read and is left alone: %s", item.get("kind"), key, why, extra={"object": key}
    )
    return Unknown(reasons.REFERENCES_INVALID, f"{meta['name']} cannot be decoded: {why}")


def _provider_ids(machine: Known[CapiMachineView]) -> Iterable[str]:
    return (machine.value.provider_id,) if isinstance(machine, Present) and machine.value.provider_id else ()


def _node_lookup_keys(node: Known[NodeView]) -> Iterable[str]:
    return lookup_keys_of(node.value) if isinstance(node, Present) else ()


MACHINES: Final = machines_stream(DEFAULT_GROUPS)
CLUSTERS: Final = WatchSpec[Known[ClusterView]](
    group=CAPI_GROUP, kind="Cluster", version=V1BETA2, read=known(reading.read_cluster)
)
CAPI_MACHINES: Final = WatchSpec[Known[CapiMachineView]](
    group=CAPI_GROUP,
    kind=CAPI_MACHINE_KIND,
    version=V1BETA2,
    label=MACHINE_LABEL,
    urgent=True,
    read=known(reading.read_capi_machine),
    index_keys=_provider_ids,
)
NODES: Final = WatchSpec[Known[NodeView]](
    group="",
    kind="Node",
    version="v1",
    urgent=True,
    perishable=True,
    read=known(reading.read_node),
    index_keys=_node_lookup_keys,
)


def provider_stream(machine: MachineView) -> WatchSpec[Known[ProviderView]] | None:
    """Return the stream of the provider kind that a machine refers to; None if it refers to none."""
    schedule = machine.intent.schedule
    if schedule is None:
        return None
    return providers_stream(schedule.api_version, schedule.kind)


# Ten thousand machines name a few kinds. Each `lru_cache` here lets them share a stream, or a set of streams.
@functools.lru_cache(maxsize=256)
def providers_stream(api_version: str, kind: str) -> WatchSpec[Known[ProviderView]]:
    """Return the stream of a provider kind."""
    group, _, version = api_version.partition("/")
    return WatchSpec(group=group, kind=kind, version=version, read=_PROVIDER, expected=True)


def role_stream(machine: MachineView, role: Role) -> WatchSpec[Any] | None:
    """Return the watch for a machine's CAPI Machine, bootstrap or infrastructure object, by `role`.

    Return None if neither the status nor the spec names the kind.
    """
    return CAPI_MACHINES if role is Role.MACHINE else dependent_stream(machine, role)


def dependent_stream(machine: MachineView, role: Role) -> WatchSpec[Known[DependentView]] | None:
    """Return the stream of a machine's bootstrap or infrastructure kind, by `role`.

    The kind comes from the machine's status, else from its spec. Return None if neither names the kind.
    """
    status = machine.status
    spec = machine.spec
    recorded = status.bootstrap_ref if role is Role.BOOTSTRAP else status.infrastructure_ref
    if recorded is not None and recorded.kind:
        return _labelled_stream(recorded.api_version, recorded.kind)
    if spec is None:
        return None
    template = spec.bootstrap_spec if role is Role.BOOTSTRAP else spec.infrastructure_spec
    return _labelled_stream(template.api_version, template.kind) if template.kind else None


@functools.lru_cache(maxsize=256)
def _labelled_stream(api_version: str, kind: str) -> WatchSpec[Known[DependentView]]:
    group, _, version = api_version.rpartition("/")
    return WatchSpec(
        group=group,
        kind=kind,
        version=version,
        label=MACHINE_LABEL,
        read=_DEPENDENT,
        index_keys=_host_lookup_keys,
    )


def _host_lookup_keys(dependent: Known[DependentView]) -> Iterable[str]:
    """Index an infrastructure object by its host, to find other users of that host."""
    view = value_of(dependent)
    return (view.host,) if view is not None and view.host else ()


def unlabelled_stream(machine: MachineView) -> WatchSpec[Known[DependentView]] | None:
    """Return the stream of infrastructure objects without our label; None for a kind without addresses.

    5-Spot did not create these objects, but one of them may use the machine's host.
    """
    labelled = dependent_stream(machine, Role.INFRASTRUCTURE)
    if labelled is None:
        return None
    has_addresses = bool(machine.host) or labelled.kind == K0SMOTRON_KIND
    return _unlabelled_stream(labelled) if has_addresses else None


@functools.lru_cache(maxsize=256)
def _unlabelled_stream(stream: WatchSpec[Known[DependentView]]) -> WatchSpec[Known[DependentView]]:
    return attrs.evolve(stream, label=UNLABELLED)


def streams_of(machine: MachineView) -> frozenset[WatchSpec[Any]]:
    """Return every stream of the management cluster that a machine needs."""
    if not way_of(machine).has_objects:
        return _shared_set(provider_stream(machine))
    return _shared_set(
        CLUSTERS,
        CAPI_MACHINES,
        provider_stream(machine),
        dependent_stream(machine, Role.BOOTSTRAP),
        dependent_stream(machine, Role.INFRASTRUCTURE),
        unlabelled_stream(machine),
    )


@functools.lru_cache(maxsize=256)
def _shared_set(*streams: WatchSpec[Any] | None) -> frozenset[WatchSpec[Any]]:
    return frozenset(stream for stream in streams if stream is not None)


AGENT_CONFIGS: Final = WatchSpec[Known[AgentConfigView]](
    group="",
    kind="ConfigMap",
    version="v1",
    namespace=SYSTEM_NAMESPACE,
    label=AGENT_LABEL,
    read=known(reading.read_agent_config),
)
"""The configurations of node agents in a child cluster."""


def secret_stream(namespace: str, name: str) -> WatchSpec[Object]:
    """Return the stream of one Secret, so that the controller needs no permission to read all of them."""
    return WatchSpec(
        group="",
        kind="Secret",
        version="v1",
        namespace=namespace,
        fields=f"metadata.name={name}",
        urgent=True,
        read=whole,
    )


_PROVIDER: Final = known(reading.read_provider)
_DEPENDENT: Final = known(reading.read_dependent)
_POD: Final = known(reading.read_pod)


def known_pod(item: Object) -> Known[PodView]:
    """Return the view of a pod, or Unknown if it cannot be decoded."""
    return _POD(item, None)


def cached_view[T](reflector: Reflector[Known[T]], namespace: str | None, name: str) -> Known[T]:
    """Return an object from a cache, or Absent.

    If the watch has seen the object's deletion, Absent is marked `live`: no live read has to confirm it.
    """
    view = reflector.get(namespace, name)
    return Absent(live=reflector.is_gone(namespace, name)) if view is None else view


def seen_provider(
    watches: Watches,
    stream: WatchSpec[Known[ProviderView]],
    namespace: str,
    name: str,
    stale_since: datetime | None,
    now: datetime,
) -> tuple[Known[ProviderView], datetime | None]:
    """Return a provider's view from the cache, and since when its status has been stale.

    The time is None if the status is not stale. The provider does not publish that time, so the caller passes
    the time from the previous call as `stale_since`.
    """
    if not watches.served(stream):
        return Absent(why=reasons.PROVIDER_CRD_NOT_INSTALLED), None
    reflector = watches.reflector(stream)
    if reflector is None or not reflector.synced.is_set():
        why = str(watches.fault(stream) or "it has not been read yet")
        return Unknown(reasons.PROVIDER_UNREADABLE, why), stale_since
    if (denied := watches.denied(stream)) is not None:
        return Unknown(reasons.PROVIDER_UNREADABLE, str(denied)), stale_since
    provider = cached_view(reflector, namespace, name)
    if isinstance(provider, Absent):
        return Absent(why=reasons.PROVIDER_NOT_FOUND), None
    if not isinstance(provider, Present):
        return provider, stale_since
    since = (stale_since or now) if provider.value.stale else None
    return Present(attrs.evolve(provider.value, stale_since=since)), since


def unreadable(fault: FivespotError | None, otherwise: str) -> Unknown:
    """Return the Unknown for an unreadable object of the management cluster.

    Its text is that of `fault`, or `otherwise` if there is no fault.
    """
    reason = reasons.PERMISSION_DENIED if isinstance(fault, Forbidden) else reasons.REFERENCES_INVALID
    unserved = isinstance(fault, KindNotServed) or (isinstance(fault, NotFound) and fault.kind_not_served)
    return Unknown(reason, str(fault or otherwise), served=not unserved)
