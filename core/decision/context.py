"""The context of one reconcile: which objects and which Node belong to the machine, and whether it is wanted."""

from datetime import datetime
from enum import Enum
from typing import Final, TypeVar

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import Metadata, ObjectReference
from fivespot.core.api.scheduled_machine import (
    Decider,
    LastNode,
    NodeReference,
    Reclaim,
    ScheduledMachineStatus,
    SpotScheduleStatus,
)
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision import target as targets
from fivespot.core.decision.actions import Part, Role
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, gone, value_of
from fivespot.core.decision.observation import (
    CapiMachineView,
    ClusterView,
    DependentView,
    MachineView,
    NodeView,
    Observation,
    machine_named_by,
    names_of,
    owned_by,
)
from fivespot.core.decision.override import override_of
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.verdict import Effective, Verdict, effective, spot_schedule, verdict_of
from fivespot.core.names import CLUSTER_LABEL, CORDONED_BY, MACHINE_LABEL, PAUSED

V = TypeVar("V", CapiMachineView, DependentView)

CAPI_MACHINE_KIND: Final = "Machine"


@attrs.define(kw_only=True, eq=False)
class ReconcileContext:
    """An observation and what follows from it. Not frozen, for speed: each reconcile creates one.

    Attributes:
        capi, bootstrap, infrastructure: our objects. An object that has the name and is not ours counts as absent.
        node: the Node with our Machine's provider id.
        spot: the new `status.spotSchedule`.
        request: any reclaim request on the Node. `facts.requested` is set only if it starts a reclaim now.
        stale: the request, if it was meant for the previous Machine.
        foreign: the roles of objects that are not ours.
        cluster: the Cluster; None if it does not exist or could not be read.
        paused_by: what pauses this machine, for a message; None if nothing does.
    """

    obs: Observation
    now: datetime
    policy: Policy
    machine: MachineView
    status: ScheduledMachineStatus
    verdict: Verdict
    spot: SpotScheduleStatus
    schedule: Effective
    facts: targets.Facts
    target: targets.Target
    capi: Known[CapiMachineView]
    bootstrap: Known[DependentView]
    infrastructure: Known[DependentView]
    node: Known[NodeView]
    request: reclaims.Request | None
    stale: reclaims.Request | None
    foreign: tuple[Role, ...]
    cluster: ClusterView | None
    paused_by: str | None

    @property
    def removal_time(self) -> datetime:
        """The present time for a removal's deadlines: the wall clock without the changes since the removal began."""
        return self.now - self.obs.clock_set_by

    @property
    def parts(self) -> tuple[tuple[Part, "Known[CapiMachineView] | Known[DependentView]"], ...]:
        """The objects that can exist for a machine, in the order of their deletion."""
        return (
            (Part.MACHINE, self.capi),
            (Part.INFRASTRUCTURE, self.infrastructure),
            (Part.BOOTSTRAP, self.bootstrap),
        )

    @property
    def unknown(self) -> Unknown | None:
        """The first of `parts` that could not be read; None if all could."""
        return next((part for _, part in self.parts if isinstance(part, Unknown)), None)

    @property
    def nothing_exists(self) -> bool:
        """Whether none of `parts` exists, according to caches that may lag."""
        return (
            isinstance(self.capi, Absent)
            and isinstance(self.infrastructure, Absent)
            and isinstance(self.bootstrap, Absent)
        )

    @property
    def mark(self) -> str:
        """The value of our cordon mark on a Node."""
        return f"{self.machine.metadata.namespace}/{self.machine.metadata.name}"


def cordoned_by_us(node: NodeView, mark: str) -> bool:
    """Whether the Node carries our cordon mark, for this machine."""
    return node.annotations.get(CORDONED_BY) == mark


def reference(view: CapiMachineView | DependentView) -> ObjectReference:
    """Return a reference to an object, with its uid."""
    kind = CAPI_MACHINE_KIND if isinstance(view, CapiMachineView) else view.kind
    return ObjectReference(
        api_version=view.api_version, kind=kind, name=view.metadata.name, uid=view.metadata.uid or None
    )


def is_ours(meta: Metadata, machine: Metadata, recorded: ObjectReference | None) -> bool:
    """Whether an object belongs to this machine: it has our label, and our owner reference or no controller.

    If status recorded the object, its label or its owner reference is enough. Status alone proves nothing: a user who may
    write it could have any object deleted. The owner's uid does not matter, because backups restore owners with new ones.
    `--cascade=orphan` leaves objects without an owner.
    """
    labelled = meta.labels.get(MACHINE_LABEL) == machine.name
    owned = owned_by(meta, machine) is not None
    if recorded is not None and recorded.uid and recorded.uid == meta.uid:
        return labelled or owned
    return labelled and (owned or has_no_controller(meta))


def has_no_controller(meta: Metadata) -> bool:
    """Whether no controller owns an object, so that we may adopt it."""
    return not any(owner.controller for owner in meta.owners)


def has_capi_owner(view: DependentView) -> bool:
    """Whether a CAPI Machine owns a bootstrap or infrastructure object, or did until it was deleted."""
    return any(owner.kind == CAPI_MACHINE_KIND for owner in view.metadata.owners)


def node_reference(context: ReconcileContext, node: NodeView | None) -> NodeReference | None:
    """Return the new `status.nodeRef`. A Node with a stale reclaim request is not recorded yet: after that, all requests count."""
    stored = context.status.node_ref
    if node is None or context.stale is not None:
        return stored
    cluster = context.machine.intent.cluster_name
    if stored is not None and (stored.uid, stored.name, stored.cluster) == (node.uid, node.name, cluster):
        return stored
    return NodeReference(name=node.name, uid=node.uid, cluster=cluster)


def last_node(context: ReconcileContext, node: NodeView | None) -> LastNode | None:
    """Return the new `status.lastNode`: the given Node, else the stored one."""
    stored = context.status.last_node
    if node is None:
        return stored
    seen = (context.machine.intent.cluster_name, node.name, node.uid, node.system_uuid)
    if stored is not None and (stored.cluster, stored.name, stored.uid, stored.system_uuid) == seen:
        return stored
    return LastNode(cluster=seen[0], name=seen[1], uid=seen[2], system_uuid=seen[3])


def reclaim_record(context: ReconcileContext) -> Reclaim | None:
    """Return `status.reclaim`; only its history if the hold was released."""
    record = context.status.reclaim
    if record is None or not reclaims.held(record) or not reclaims.is_released(context.machine, context.now):
        return record
    return reclaims.release(record)


def context_of(obs: Observation, now: datetime, policy: Policy) -> ReconcileContext:
    """Return the context of an observation."""
    machine = obs.machine
    meta, status, intent = machine.metadata, machine.status, machine.intent
    foreign: list[Role] = []
    capi = _ours(obs.capi_machine, meta, status.machine_ref, Role.MACHINE, foreign)
    if isinstance(capi, Present) and _is_orphan(capi.value, meta) and _is_elsewhere(capi.value, machine):
        # If we adopted it, we could not drain its Node.
        foreign.append(Role.MACHINE)
        capi = Absent(live=True)
    # The Machine that refers to the other two objects, also if it is not ours.
    seen, referring = value_of(capi), value_of(obs.capi_machine)
    bootstrap = _dependent(
        obs.bootstrap,
        meta,
        status.bootstrap_ref,
        referring.bootstrap if referring else None,
        Role.BOOTSTRAP,
        foreign,
    )
    infrastructure = _dependent(
        obs.infrastructure,
        meta,
        status.infrastructure_ref,
        referring.infrastructure if referring else None,
        Role.INFRASTRUCTURE,
        foreign,
    )
    node = _our_node(obs, meta, capi)
    joined = _joined_node(obs, meta, node)
    request = reclaims.request_on(value_of(joined))
    awaited = request if request is not None and reclaims.is_awaited(machine) else None
    stale = awaited if awaited is not None and reclaims.is_stale(awaited, machine, seen) else None
    verdict = verdict_of(obs.provider, intent.schedule)
    begun = _begun(status, seen, value_of(bootstrap), value_of(infrastructure))
    spot = spot_schedule(
        verdict,
        status.spot_schedule,
        intent.schedule,
        now,
        begun=begun,
        due=status.next_activation or status.next_cleanup,
        window=policy.unsteady_window,
    )
    # A Machine that could not be read may exist, and must not be removed.
    exists = isinstance(capi, Unknown) or (seen is not None and not seen.metadata.deleting)
    schedule = effective(verdict, spot, machine_exists=exists)
    facts = targets.Facts(
        obs=obs,
        schedule=schedule,
        requested=awaited if stale is None else None,
        override=override_of(meta.annotations),
        now=now,
    )
    target = targets.target_of(facts)
    bootstrap = _without_unserved(bootstrap, status.bootstrap_ref, capi, up=target.up)
    infrastructure = _without_unserved(infrastructure, status.infrastructure_ref, capi, up=target.up)
    capi = _without_unserved(capi, status.machine_ref, None, up=target.up)
    cluster = value_of(obs.cluster)
    return ReconcileContext(
        obs=obs,
        now=now,
        policy=policy,
        machine=machine,
        status=status,
        verdict=verdict,
        spot=spot,
        schedule=schedule,
        facts=facts,
        target=target,
        capi=capi,
        bootstrap=bootstrap,
        infrastructure=infrastructure,
        node=node if target.up else joined,
        request=request,
        stale=stale,
        foreign=tuple(foreign),
        cluster=cluster,
        paused_by=_paused_by(machine, seen, cluster),
    )


def _without_unserved(
    known: "Known[V]", recorded: ObjectReference | None, capi: Known[CapiMachineView] | None, *, up: bool
) -> "Known[V]":
    """Return `known`, or absent if its kind is not served and no such object can exist.

    Args:
        known: what was read of the object.
        recorded: the object in status. Without one, nothing was ever created, and a removal has nothing to wait for.
        capi: the Machine of the object. Cluster API removes a Machine after its infrastructure and bootstrap object.
        up: whether the machine is wanted. Then the server has to serve its kinds.
    """
    if not isinstance(known, Unknown) or known.served:
        return known
    if recorded is None:
        return known if up else Absent(live=True)
    return Absent(live=capi.live) if isinstance(capi, Absent) else known


def _paused_by(machine: MachineView, capi: CapiMachineView | None, cluster: ClusterView | None) -> str | None:
    if PAUSED in machine.metadata.annotations:
        return f"the annotation {PAUSED} on this object"
    if capi is not None and PAUSED in capi.metadata.annotations:
        return f"the annotation {PAUSED} on its Machine"
    if cluster is not None and cluster.paused:
        return f"spec.paused of Cluster {machine.intent.cluster_name}"
    return None


def decided_by_override(status: ScheduledMachineStatus) -> bool:
    """Whether an override decided when status was last written."""
    return status.decided_by == Decider.OVERRIDE.value


def _begun(
    status: ScheduledMachineStatus, capi: CapiMachineView | None, *dependents: DependentView | None
) -> bool:
    """Whether a create has begun that status does not record yet, and no removal since.

    Objects that an override created do not count: they say nothing about the provider.
    """
    if status.machine_ref is not None or status.shutdown is not None or decided_by_override(status):
        return False
    if capi is not None:
        return not capi.metadata.deleting
    return any(
        view is not None and not view.metadata.deleting and not has_capi_owner(view) for view in dependents
    )


def _ours(
    seen: "Known[V]", machine: Metadata, recorded: ObjectReference | None, role: Role, foreign: list[Role]
) -> "Known[V]":
    """Return `seen`, or absent if the object is not ours."""
    if not isinstance(seen, Present) or is_ours(seen.value.metadata, machine, recorded):
        return seen
    foreign.append(role)
    return Absent(live=True)


def _is_orphan(capi: CapiMachineView, machine: Metadata) -> bool:
    return owned_by(capi.metadata, machine) is None


def _is_elsewhere(capi: CapiMachineView, machine: MachineView) -> bool:
    """Whether a Machine is in another Cluster than the spec says. Our CRD forbids such an edit; an older one does not."""
    cluster = machine.intent.cluster_name
    return capi.metadata.labels.get(CLUSTER_LABEL, cluster) != cluster


def _dependent(
    seen: Known[DependentView],
    machine: Metadata,
    recorded: ObjectReference | None,
    referenced: ObjectReference | None,
    role: Role,
    foreign: list[Role],
) -> Known[DependentView]:
    """Return `seen`, or absent if the object is not ours.

    If the Machine of our name refers to the object, they belong together. When a user has taken the Machine over, a deletion of its
    infrastructure object would stop the host.
    """
    if isinstance(seen, Present) and referenced is not None:
        view = seen.value
        if referenced.kind == view.kind and referenced.name == view.metadata.name:
            if Role.MACHINE not in foreign:
                return seen
            foreign.append(role)
            return Absent(live=True)
    return _ours(seen, machine, recorded, role, foreign)


def _our_node(obs: Observation, machine: Metadata, capi: Known[CapiMachineView]) -> Known[NodeView]:
    """Return the Node with our Machine's provider id. If the Machine could not be read, the Node has to name this machine."""
    if not isinstance(obs.node, Present):
        return obs.node
    if isinstance(capi, Absent):
        return Absent(live=True)
    node = obs.node.value
    if isinstance(capi, Unknown):
        if machine_named_by(node) in names_of(machine):
            return obs.node
        return Unknown(
            reasons.NO_NODE_YET, f"Node {node.name} may be another machine's: its Machine could not be read"
        )
    wanted = capi.value.provider_id
    if not node.provider_id:
        return Unknown(reasons.NO_NODE_YET, f"Node {node.name} has no provider id yet")
    if not wanted:
        return Unknown(
            reasons.NO_NODE_YET,
            f"Node {node.name} may be another machine's: the Machine has no provider id yet",
        )
    # With another provider id, it is another machine's Node, which has this name by chance.
    return obs.node if node.provider_id == wanted else Absent()


def _joined_node(obs: Observation, machine: Metadata, node: Known[NodeView]) -> Known[NodeView]:
    """Return `node`, or a Node that names this machine and has no provider id yet.

    Until Cluster API can find it, the machine is not Active. But it may have pods, and its owner may request it back.
    """
    seen = value_of(obs.node)
    if not isinstance(node, Unknown) or seen is None or seen.provider_id:
        return node
    return obs.node if machine_named_by(seen) in names_of(machine) else node


class Reachable(Enum):
    """Whether the Node can and must be drained."""

    YES = "yes"
    UNKNOWN = "unknown"
    NOTHING_THERE = "nothing there"
    CLUSTER_GONE = "cluster gone"


def node_reach(context: ReconcileContext) -> Reachable:
    """Return whether the Node can and must be drained."""
    capi = value_of(context.capi)
    cluster_gone = gone(context.obs.cluster) or (context.cluster is not None and context.cluster.deleting)
    if cluster_gone and not (capi is not None and _is_elsewhere(capi, context.machine)):
        return Reachable.CLUSTER_GONE
    if isinstance(context.node, Unknown):
        return Reachable.UNKNOWN
    if isinstance(context.node, Absent):
        # If Cluster API has found a Node and we have not, we read another cluster, or our cache is incomplete.
        named = capi is not None and capi.node_name and not gone(context.node)
        return Reachable.UNKNOWN if named else Reachable.NOTHING_THERE
    # A Node whose pods are not listed yet may not be empty.
    return Reachable.YES if isinstance(context.obs.pods, Present) else Reachable.UNKNOWN
