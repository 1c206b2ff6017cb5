"""What the report needs to know about the objects of Cluster API."""

from fivespot.core.api import reasons
from fivespot.core.api.common import ObjectReference
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.host_reset import reset_condition
from fivespot.core.decision.cluster_api.host_users import kind_of_user, other_object_using_host
from fivespot.core.decision.cluster_api.known_host import last_host
from fivespot.core.decision.cluster_api.leftovers.orphaned_node import settle_orphaned_node
from fivespot.core.decision.cluster_api.ownership import reference
from fivespot.core.decision.cluster_api.spec_check import spec_condition
from fivespot.core.decision.knowledge import Absent, Present, Unknown, value_of
from fivespot.core.decision.observation import CapiMachineView, DependentView
from fivespot.core.decision.plan import ConditionState, Findings, Plan


def findings_of(context: CapiContext, plan: Plan) -> Findings:
    """Return the findings. A field whose source could not be read keeps its stored value."""
    stored = context.status
    capi_machine = value_of(context.capi)
    return Findings(
        machine_ref=_reference_for_status(plan, capi_machine, stored.machine_ref),
        bootstrap_ref=_reference_for_status(plan, value_of(context.bootstrap), stored.bootstrap_ref),
        infrastructure_ref=_reference_for_status(
            plan, value_of(context.infrastructure), stored.infrastructure_ref
        ),
        provider_id=_provider_id(plan, capi_machine, stored.provider_id),
        last_host=last_host(context),
        spec_check=context.spec_check,
        check_at=context.check_at,
        references_condition=_references_condition(context),
        host_shared_text=_shared_host_warning(context),
        spec_accepted=spec_condition(context.spec_check) if context.machine.spec else None,
        host_reset=reset_condition(context, plan),
        node_stays=not (context.target.up or context.has_host) and _has_orphaned_node(context),
        has_cluster=context.cluster is not None,
    )


def _reference_for_status(
    plan: Plan, view: CapiMachineView | DependentView | None, stored: ObjectReference | None
) -> ObjectReference | None:
    if plan.nothing_exists:
        return None
    if view is None:
        return stored
    if stored is not None and stored.uid == view.metadata.uid and stored.api_version == view.api_version:
        return stored
    return reference(view)


def _provider_id(plan: Plan, capi: CapiMachineView | None, stored: str | None) -> str | None:
    if plan.nothing_exists:
        return None
    return (capi.provider_id or None) if capi else stored


def _references_condition(context: CapiContext) -> ConditionState | None:
    obs = context.obs
    cluster = context.machine.intent.cluster_name
    no_cluster = isinstance(obs.cluster, Absent) and bool(cluster)
    if no_cluster and isinstance(context.capi, Present):
        return ConditionState(
            "False", reasons.REFERENCES_INVALID, messages.cluster_missing_for_machine(cluster)
        )
    # Without a Machine, a missing Cluster matters only if this machine could otherwise join.
    if no_cluster and context.may_join:
        return ConditionState("False", reasons.REFERENCES_INVALID, messages.cluster_missing(cluster))
    for part in (obs.capi_machine, obs.cluster, obs.infrastructure, obs.bootstrap):
        if isinstance(part, Unknown):
            if not part.served:
                return ConditionState("False", reasons.REFERENCES_INVALID, part.why)
            # A missing permission does no harm until the machine is removed. Report it before the removal.
            if part.reason == reasons.PERMISSION_DENIED:
                return ConditionState("Unknown", part.reason, part.why)
    return None


def _shared_host_warning(context: CapiContext) -> str:
    """Warn if another object has the same host: Cluster API would install it again for the later one."""
    machine = context.machine
    if other_machine := context.obs.same_host:
        return messages.host_shared(machine.metadata.key, other_machine, machine.host)
    if other_object := other_object_using_host(context):
        return messages.host_has_user(machine.host, kind_of_user(other_object), other_object.metadata.name)
    return ""


def _has_orphaned_node(context: CapiContext) -> bool:
    """Whether a Node of this machine is still in the cluster without a Machine, so the host is not back."""
    if isinstance(context.obs.last_node, Absent):
        return False
    orphan = settle_orphaned_node(context)
    is_recorded_but_unreadable = orphan.unknown is not None and orphan.node_ref is not None
    return orphan.is_removal_pending or (
        is_recorded_but_unreadable and context.status.return_deadline is not None
    )
