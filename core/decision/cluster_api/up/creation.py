"""Create a wanted machine that has no Machine, or one that is being deleted.

Nothing is created while objects of the previous Machine exist, while the Cluster cannot be read, or while an
orphaned Node could be mistaken for the new one.
"""

from functools import partial
from typing import Any, Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Decider, Provisioning
from fivespot.core.decision.actions import Event, Group, Part, Role
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.host_users import kind_of_user, other_object_using_host
from fivespot.core.decision.cluster_api.leftovers import orphaned_node
from fivespot.core.decision.cluster_api.leftovers.orphaned_dependents import next_leftover
from fivespot.core.decision.cluster_api.leftovers.stuck_deletion import await_deletion
from fivespot.core.decision.cluster_api.machine_annotations import unpause
from fivespot.core.decision.cluster_api.manifest import creations
from fivespot.core.decision.cluster_api.ownership import has_capi_owner
from fivespot.core.decision.cluster_api.spec_check import blocks_creation, needs_check_first
from fivespot.core.decision.digests import changed_spec_fields
from fivespot.core.decision.gate import obstacle_to_loan
from fivespot.core.decision.knowledge import Absent, Present, Unknown, value_of
from fivespot.core.decision.lending import decided_by_override
from fivespot.core.decision.messages import RUN_DOCTOR, host_in_use
from fivespot.core.decision.node.deadlines import has_timed_out
from fivespot.core.decision.observation import DependentView, Slot
from fivespot.core.decision.phase import PHASES_WITHOUT_OBJECTS, Existence, Phase
from fivespot.core.decision.plan import (
    ConditionState,
    Plan,
    best_effort,
    groups_of,
    read_live_first,
    required,
)
from fivespot.core.decision.status_fields import reclaim_record
from fivespot.core.names import HOST_IN_USE

_CREATE_FAILURE_REASONS: Final = (
    reasons.MACHINE_CREATION_FAILED,
    reasons.PERMISSION_DENIED,
    reasons.REFERENCES_INVALID,
)
"""The reasons of the condition Ready after a create has failed."""


def _pending(context: CapiContext, reason: str, message: str, **more: Any) -> Plan:
    """Return a plan without actions that keeps what status knows. `more` replaces fields of the plan."""
    plan = Plan(
        state=Existence.JOINING,
        reason=reason,
        message=message,
        reclaim=reclaim_record(context),
        shutdown=context.status.shutdown,
        provisioning=context.status.provisioning,
        last_node=context.status.last_node,
        node_ref=context.status.node_ref,
    )
    return attrs.evolve(plan, **more) if more else plan


def _wait_if_unreadable(context: CapiContext) -> Plan | None:
    unknown = context.first_unreadable_part
    if unknown is None or isinstance(context.capi, Present):
        return None
    text = messages.unreadable(unknown.why)
    # If the stored phase says that no object existed, report a join. The state None keeps the stored phase.
    had_no_objects = context.status.phase in PHASES_WITHOUT_OBJECTS
    state = Existence.JOINING if had_no_objects else None
    ready = ConditionState("Unknown", unknown.reason, unknown.why)
    return _pending(
        context, unknown.reason, text, state=state, machine_ready=ready, remedy_if_stalled=RUN_DOCTOR
    )


def _clean_up_refused_spec(context: CapiContext) -> Plan | None:
    """Delete the dependents that a failed create has left, if the API server refuses a dry run of the spec.

    The create is retried after the next dry run, or in the next window.
    """
    status = context.status
    check = context.spec_check
    if check is None or check.reason != reasons.DRY_RUN_REFUSED:
        return None
    # Delete only after status has stored both the refused dry run and the failed create. Otherwise a
    # restarted controller would retry the create.
    is_refusal_stored = check == status.spec_check
    if not is_refusal_stored:
        return None
    ready = condition(status.conditions, reasons.READY)
    if status.phase != Phase.ERROR.value or ready is None or ready.reason not in _CREATE_FAILURE_REASONS:
        return None
    may_have_machine = not isinstance(context.capi, Absent) or status.machine_ref or status.shutdown
    if may_have_machine:
        return None
    if _wait_for_obstacle(context):
        return None  # no loan may begin now; a later step reports why
    still_failing = _pending(context, ready.reason, message="", state=Existence.FAILING)
    return _with_leftover_deleted(context, still_failing)


def _with_leftover_deleted(context: CapiContext, plan: Plan) -> Plan:
    """Replace the actions of `plan` by the deletion of the next dependent, if one exists."""
    leftover = next_leftover(context, is_leftover=lambda _role, _view: True, must_not_delete=False)
    if leftover is None:
        return plan
    if leftover.parts_to_read:
        return read_live_first(*leftover.parts_to_read)
    return attrs.evolve(plan, groups=leftover.groups)


def _wait_for_previous_machine(context: CapiContext) -> Plan | None:
    capi = value_of(context.capi)
    if capi is not None:
        return _waiting_for(context, f"Machine {capi.metadata.name}", best_effort(*unpause(context, capi)))
    is_paused = context.paused_by is not None
    leftover = next_leftover(context, partial(_is_left_over, context), must_not_delete=is_paused)
    if leftover is None:
        return None
    if leftover.parts_to_read:
        return read_live_first(*leftover.parts_to_read)
    return _waiting_for(context, leftover.what, *leftover.groups)


def _waiting_for(context: CapiContext, what: str, *groups: Group) -> Plan:
    text = messages.waiting_for_deletion(f"the previous {what}")
    return await_deletion(
        context, _pending(context, reasons.WAITING_FOR_PREVIOUS, text, groups=groups_of(*groups))
    )


def _is_left_over(context: CapiContext, role: Role, view: DependentView) -> bool:
    """Whether a bootstrap or infrastructure object is left from the previous Machine, or an earlier spec.

    Otherwise it comes from an unfinished create, and the new Machine can use it.
    """
    spec = context.machine.spec
    meta = view.metadata
    if spec is not None:
        template = spec.bootstrap_spec if role is Role.BOOTSTRAP else spec.infrastructure_spec
        if view.kind != template.kind:
            return True
    # We remove the host's address from an object, and annotate it, if another object uses that host.
    has_lost_its_address = HOST_IN_USE in meta.annotations
    belonged_to_a_machine = has_capi_owner(view)
    if meta.deleting or belonged_to_a_machine or has_lost_its_address:
        return True
    fields_changed_since_create = changed_spec_fields(context.machine.made_of, meta.annotations)
    return bool(fields_changed_since_create)


def _clear_finished_removal(context: CapiContext) -> Plan | None:
    if context.status.shutdown is None or not context.nothing_exists:
        return None
    plan = _clear_missing(context, messages.CREATING_AGAIN, events=())
    if not has_timed_out(context, context.status.shutdown):
        return plan
    # Cluster API does not delete a Node that has no provider id. Remove that Node now, while status still has
    # the drain's expired deadline. Once status is cleared, the drain would start again with the full timeout.
    orphan = orphaned_node.settle_orphaned_node(context)
    parts_to_read = dict.fromkeys((*plan.parts_to_read, *orphan.parts_to_read))
    return read_live_first(*parts_to_read) if parts_to_read else attrs.evolve(plan, groups=orphan.groups)


def _clear_vanished_machine(context: CapiContext) -> Plan | None:
    """Clear a Machine from status that is gone without a removal."""
    if (recorded := context.status.machine_ref) is None:
        return None
    stored = context.status.provisioning
    if stored is not None and stored.replacing is not None and stored.replacing == recorded.uid:
        return _clear_missing(context, messages.CREATING_REPLACEMENT, events=())
    name = recorded.name or ""
    is_taken_over = Role.MACHINE in context.foreign_roles
    text = messages.machine_taken_over(name) if is_taken_over else messages.machine_vanished(name)
    return _clear_missing(context, text, events=(Event(reasons.MACHINE_MISSING, text),))


def _clear_missing(context: CapiContext, message: str, events: tuple[Event, ...]) -> Plan:
    """Clear a missing Machine from status. The next reconcile creates a new one.

    `events` report an unexpected loss of the Machine; they are empty if we have deleted it.
    """
    parts_to_read = tuple(part for part, seen in context.parts if isinstance(seen, Absent) and not seen.live)
    if parts_to_read:
        return read_live_first(*parts_to_read)
    return _pending(
        context,
        reasons.MACHINE_MISSING if events else reasons.PROVISIONING,
        message,
        nothing_exists=True,
        shutdown=None,
        node_ref=None,
        provisioning=_attempt_count_only(context),
        events=events,
    )


def _wait_for_obstacle(context: CapiContext) -> Plan | None:
    if (obstacle := obstacle_to_loan(context)) is None:
        return None
    if not obstacle.forbids_clean_up:
        more_urgent_plan = (
            _report_name_conflict(context)
            or _wait_for_cluster(context)  # a missing Cluster can cause the obstacle, a missing kubeconfig
            or _remove_orphaned_node(context)  # this is needed even while no loan may begin
        )
        if more_urgent_plan is not None:
            return more_urgent_plan
    return _pending(context, obstacle.reason, obstacle.message, remedy_if_stalled=obstacle.remedy_if_stalled)


def _report_name_conflict(context: CapiContext) -> Plan | None:
    """Report an object that has our name and is not ours. It is never adopted."""
    if not context.foreign_roles:
        return None
    what = " and ".join(role.value for role in context.foreign_roles)
    text = messages.name_conflict(what, context.machine.metadata.name)
    return _pending(context, reasons.NAME_CONFLICT, text)


def _wait_for_cluster(context: CapiContext) -> Plan | None:
    if context.cluster is not None:
        return None
    name = context.machine.intent.cluster_name
    read = context.obs.cluster
    if isinstance(read, Unknown):
        text = messages.cluster_unreadable(name, read.why)
        return _pending(context, read.reason, text, remedy_if_stalled=RUN_DOCTOR)
    return _pending(
        context, reasons.PROVISIONING, messages.cluster_missing(name), remedy_if_stalled=RUN_DOCTOR
    )


def _remove_orphaned_node(context: CapiContext) -> Plan | None:
    """Remove the Node of the previous Machine, and clear it from status, before a new Machine is created."""
    orphan = orphaned_node.settle_orphaned_node(context)
    if orphan.parts_to_read:
        return read_live_first(*orphan.parts_to_read)
    if orphan.in_other_cluster or orphan.unknown is not None:
        # The Node is in another cluster, or cannot be read, as with an expired kubeconfig. The new Machine
        # can join without access to that Node, so do not wait for its removal.
        orphan = orphaned_node.Settlement(last_node=context.status.last_node)
    if orphan.is_removal_pending:
        return _pending(
            context,
            reasons.WAITING_FOR_PREVIOUS,
            orphan.message,
            remedy_if_stalled=orphan.remedy_if_stalled,
            groups=orphan.groups,
            events=orphan.events,
            last_node=orphan.last_node,
            node_ref=orphan.node_ref,
            node_removed=orphan.condition,
            requeue_times=orphan.requeue_times,
        )
    if (orphan.last_node, orphan.node_ref) != (context.status.last_node, context.status.node_ref):
        # Clear the previous Machine's Node from status before a new Machine exists. If another machine
        # still uses the host, this plan must report that wait, and not a create.
        plan = _wait_for_host(context) or _pending(context, reasons.PROVISIONING, messages.CREATING)
        return attrs.evolve(plan, last_node=orphan.last_node, node_ref=None)
    return None


def _wait_for_spec_check(context: CapiContext) -> Plan | None:
    check = context.spec_check
    if check is None or check.lenient:
        return None
    if needs_check_first(context.obs, check):
        return read_live_first(Part.SPEC_CHECK)
    if not blocks_creation(check):
        return None
    # The spec has unknown fields. If an earlier dry run got no response, a create may have begun in spite of
    # them, and left a bootstrap object. Delete that object.
    return _with_leftover_deleted(context, _pending(context, reasons.UNKNOWN_FIELDS, check.message or ""))


def _wait_for_host(context: CapiContext) -> Plan | None:
    objects_on_host = context.obs.host_users
    if isinstance(objects_on_host, Unknown):
        text = messages.unreadable(objects_on_host.why)
        return _pending(context, objects_on_host.reason, text, remedy_if_stalled=RUN_DOCTOR)
    why = context.obs.host_taken  # a message if another ScheduledMachine has the host; else empty
    if not why and (other := other_object_using_host(context)) is not None:
        why = host_in_use(context.machine.host, other.metadata.name, kind_of_user(other))
    if not why:
        return None
    return _pending(context, reasons.HOST_SHARED, why, remedy_if_stalled=messages.CHECK_ADDRESS)


def _wait_for_slot(context: CapiContext) -> Plan | None:
    if context.obs.slot is Slot.GRANTED:
        return None
    return _pending(context, reasons.WAITING_FOR_SLOT, messages.WAITING_FOR_PROVISIONING_SLOT)


def _create(context: CapiContext) -> Plan | None:
    spec = context.machine.spec
    if spec is None:
        return None
    observed = {Role.BOOTSTRAP: context.bootstrap, Role.INFRASTRUCTURE: context.infrastructure}
    machine = context.machine
    # The API server is to refuse unknown fields, unless the spec dates from a release without that check.
    strict = context.spec_check is None or not context.spec_check.lenient
    wanted = creations(
        machine.metadata,
        spec,
        field_digests=machine.made_of,
        capi_version=context.obs.capi_version,
        strict=strict,
    )
    orphan = orphaned_node.settle_orphaned_node(context)
    # The previous Machine may have left a Node in another cluster. Remove it along with the creates.
    cleanup_in_other_cluster = orphan.groups if orphan.in_other_cluster else ()
    creates = [required(action) for action in wanted if not isinstance(observed.get(action.role), Present)]
    return _pending(
        context,
        reasons.PROVISIONING,
        messages.CREATING,
        groups=(*cleanup_in_other_cluster, *creates),
        # Status may name a Node that a user has taken over. It is not the new Machine's.
        node_ref=None,
        write_status=_must_write_status_at_create(context),
        provisioning=_attempt_count_only(context),
    )


def _must_write_status_at_create(context: CapiContext) -> bool:
    """Whether the stored status would mislead the next reconcile, so that the create has to write it.

    Otherwise the controller saves a write: it writes status only once it has seen all created objects.
    """
    override_decides = context.target.decider is Decider.OVERRIDE
    override_decided_before = decided_by_override(context.status)
    # `reclaim_record` returns the stored record itself, unless it releases or updates a hold.
    hold_has_changed = reclaim_record(context) is not context.status.reclaim
    last_reconcile_failed = bool(context.obs.failure)
    names_previous_node = bool(context.status.node_ref)
    return (
        override_decides
        or override_decided_before
        or hold_has_changed
        or last_reconcile_failed
        or names_previous_node
    )


def _attempt_count_only(context: CapiContext) -> Provisioning | None:
    """Keep only the count of replaced Machines, which makes the wait before each further one longer."""
    stored = context.status.provisioning
    return Provisioning(attempt=stored.attempt) if stored is not None and stored.attempt else None


STEPS_WITHOUT_MACHINE: Final = (
    _wait_if_unreadable,
    _clean_up_refused_spec,
    _wait_for_previous_machine,
    _clear_finished_removal,
    _clear_vanished_machine,
    _wait_for_obstacle,
    _report_name_conflict,
    _wait_for_cluster,
    _remove_orphaned_node,
    _wait_for_spec_check,
    _wait_for_host,
    _wait_for_slot,
    _create,
)
