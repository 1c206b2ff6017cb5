"""Build the context of a reconcile from the objects of Cluster API."""

from datetime import datetime

from fivespot.core.api.common import ObjectReference
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.decision.actions import Role
from fivespot.core.decision.cluster_api import ownership
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.nodes import joined_node, node_of_our_machine
from fivespot.core.decision.cluster_api.spec_check import current_check, next_dry_run_at
from fivespot.core.decision.knowledge import Absent, Known, Unknown, value_of
from fivespot.core.decision.lending import may_lack_record
from fivespot.core.decision.messages import PAUSED_ITSELF
from fivespot.core.decision.node.waiting_replacements import without_waiting_replacements
from fivespot.core.decision.observation import (
    CapiMachineView,
    ClusterView,
    DependentView,
    MachineView,
    Observation,
)
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.want import target as targets
from fivespot.core.names import CAPI_PAUSED_ANNOTATION
from fivespot.core.protocol.request import Request


def context_of(obs: Observation, now: datetime, policy: Policy) -> CapiContext:
    """Return the machine's context: its own objects and Node, the owner's request, and the target."""
    obs = without_waiting_replacements(targets.with_kill_switch_of_host(obs, now))
    machine = obs.machine
    meta = machine.metadata
    status = machine.status
    foreign = ownership.foreign_roles(obs)
    capi = Absent(live=True) if Role.MACHINE in foreign else obs.capi_machine
    bootstrap = Absent(live=True) if Role.BOOTSTRAP in foreign else obs.bootstrap
    infrastructure = Absent(live=True) if Role.INFRASTRUCTURE in foreign else obs.infrastructure
    capi_view = value_of(capi)
    cluster = value_of(obs.cluster)
    paused_by = _paused_by(machine, capi_view, cluster)
    linked_node = node_of_our_machine(obs, meta, capi)
    joined = joined_node(obs, meta, linked_node, capi_view, paused=paused_by is not None)
    request = reclaims.request_on(value_of(joined))
    accepted_request, stale_request = _accepted_and_stale(request, machine, capi_view)
    has_unrecorded_loan = _has_unrecorded_objects(
        status, capi_view, value_of(bootstrap), value_of(infrastructure)
    )
    # A CAPI Machine that could not be read may exist, so the host may be lent.
    capi_may_exist = isinstance(capi, Unknown) or (capi_view is not None and not capi_view.metadata.deleting)
    verdict, schedule_status, facts = targets.facts_of(
        obs, now, policy, accepted_request, begun=has_unrecorded_loan, lent=capi_may_exist
    )
    target = targets.target_of(facts)
    # If the API server does not serve a kind, its object is Unknown, which would block a removal.
    bootstrap = _absent_if_unserved(bootstrap, recorded=status.bootstrap_ref, capi=capi, wanted=target.up)
    infrastructure = _absent_if_unserved(
        infrastructure, recorded=status.infrastructure_ref, capi=capi, wanted=target.up
    )
    capi = _absent_if_unserved(capi, recorded=status.machine_ref, capi=None, wanted=target.up)
    spec_check = current_check(obs, capi_view)
    return CapiContext(
        obs=obs,
        now=now,
        policy=policy,
        machine=machine,
        status=status,
        verdict=verdict,
        schedule_status=schedule_status,
        facts=facts,
        target=target,
        capi=capi,
        bootstrap=bootstrap,
        infrastructure=infrastructure,
        # A machine becomes Active only with a linked Node. A removal must also handle an unlinked Node.
        node=linked_node if target.up else joined,
        request=request,
        stale_reclaim_request=stale_request,
        foreign_roles=foreign,
        cluster=cluster,
        paused_by=paused_by,
        joined_node=value_of(joined),
        spec_check=spec_check,
        check_at=next_dry_run_at(obs, spec_check, now),
        adoptions=ownership.adoptions(meta, capi, infrastructure, bootstrap),
    )


def _accepted_and_stale(
    request: Request | None, machine: MachineView, capi: CapiMachineView | None
) -> tuple[Request | None, Request | None]:
    """Return `(request, None)` if the request counts, and `(None, request)` if it is stale."""
    if request is None or not reclaims.accepts_request(machine):
        return None, None
    if reclaims.is_stale(request, machine, capi):
        return None, request
    return request, None


def _absent_if_unserved[T](
    known: Known[T], *, recorded: ObjectReference | None, capi: Known[CapiMachineView] | None, wanted: bool
) -> Known[T]:
    """Turn Unknown into Absent if the object's kind is not served, and no such object can exist.

    `recorded` is its reference in status. `capi` is its Machine; None if the object is that Machine.
    """
    if not isinstance(known, Unknown) or known.served:
        return known
    if recorded is None:
        # Nothing was created, so a removal need not wait. A wanted machine needs the kind, so Unknown stays.
        return known if wanted else Absent(live=True)
    # Cluster API removes a Machine last. So if the Machine is gone, this object is gone, too.
    return Absent(live=capi.live) if isinstance(capi, Absent) else known


def _paused_by(machine: MachineView, capi: CapiMachineView | None, cluster: ClusterView | None) -> str | None:
    if CAPI_PAUSED_ANNOTATION in machine.metadata.annotations:
        return PAUSED_ITSELF
    if capi is not None and CAPI_PAUSED_ANNOTATION in capi.metadata.annotations:
        return f"the annotation {CAPI_PAUSED_ANNOTATION} on its Machine"
    if cluster is not None and cluster.paused:
        return f"spec.paused of Cluster {machine.intent.cluster_name}"
    return None


def _has_unrecorded_objects(
    status: ScheduledMachineStatus, capi: CapiMachineView | None, *dependents: DependentView | None
) -> bool:
    """Whether the schedule has started a loan whose objects exist, but are not recorded in status yet."""
    if not may_lack_record(status):
        return False
    if capi is not None:
        return not capi.metadata.deleting
    # There is no Machine, so a dependent with an owner reference to a Machine is left from an earlier loan.
    return any(
        view is not None and not view.metadata.deleting and not ownership.has_capi_owner(view)
        for view in dependents
    )
