"""The context of one reconcile: which objects and which Node belong to the machine, and whether it is wanted."""

from datetime import datetime

import attrs

from fivespot.core.api.common import ObjectReference
from fivespot.core.api.scheduled_machine import (
    Decider,
    ScheduledMachineStatus,
    SpecCheck,
    SpotScheduleStatus,
)
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision import target as targets
from fivespot.core.decision.actions import Part, Role
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, value_of
from fivespot.core.decision.nodes import joined_node, our_node
from fivespot.core.decision.observation import (
    CapiMachineView,
    ClusterView,
    DependentView,
    MachineView,
    NodeView,
    Observation,
)
from fivespot.core.decision.override import override_of
from fivespot.core.decision.ownership import (
    V,
    has_capi_owner,
    is_elsewhere,
    lacks_owner,
    only_our_dependent,
    only_ours,
)
from fivespot.core.decision.phase import Goal, goal_of
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.spec_check import current_check
from fivespot.core.decision.verdict import Effective, Verdict, effective, spot_schedule, verdict_of
from fivespot.core.names import PAUSED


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
        joined: `node`, or a Node that names this machine and has no provider id.
        spec_check: the new `status.specCheck`.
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
    joined: NodeView | None
    spec_check: SpecCheck | None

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
    def goal(self) -> Goal:
        """Why the machine is wanted or not."""
        intent = self.machine.intent
        return goal_of(
            wanted=self.target.up,
            killed=intent.kill_switch,
            reclaiming=self.facts.requested is not None or reclaims.in_progress(self.status.reclaim),
            disabled=not intent.enabled or self.target.decider is Decider.RECLAIM,
        )

    @property
    def mark(self) -> str:
        """The value of our cordon mark on a Node."""
        return self.machine.metadata.key


def context_of(obs: Observation, now: datetime, policy: Policy) -> ReconcileContext:
    """Return the context of an observation."""
    machine = obs.machine
    meta, status, intent = machine.metadata, machine.status, machine.intent
    foreign: list[Role] = []
    capi = only_ours(obs.capi_machine, meta, status.machine_ref, Role.MACHINE, foreign)
    if isinstance(capi, Present) and lacks_owner(capi.value, meta) and is_elsewhere(capi.value, machine):
        # If we adopted it, we could not drain its Node.
        foreign.append(Role.MACHINE)
        capi = Absent(live=True)
    # The Machine that refers to the other two objects, also if it is not ours.
    seen, referring = value_of(capi), value_of(obs.capi_machine)
    bootstrap = only_our_dependent(
        obs.bootstrap,
        meta,
        status.bootstrap_ref,
        referring.bootstrap if referring else None,
        Role.BOOTSTRAP,
        foreign,
    )
    infrastructure = only_our_dependent(
        obs.infrastructure,
        meta,
        status.infrastructure_ref,
        referring.infrastructure if referring else None,
        Role.INFRASTRUCTURE,
        foreign,
    )
    node = our_node(obs, meta, capi)
    joined = joined_node(obs, meta, node)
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
        joined=value_of(joined),
        spec_check=current_check(obs, seen),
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
