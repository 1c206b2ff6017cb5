"""The condition HostReset, which warns that a host may still have its kubelet.

Cluster API's infrastructure provider tries the reset once, when the Machine is deleted, and reports no error.
So the condition appears when a Machine is deleted while its Node is unreachable, or with the proof of
`reset_proof.py`. It stays until the host has joined again. The next join resets the host, but a deleted
ScheduledMachine has no next join, and gets another message. The condition also names the command for a host
that gets no reset at all.
"""

from datetime import datetime, timedelta
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.api.common import Condition, condition
from fivespot.core.decision.actions import Delete, ForgetHost, actions_in
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.host_users import UNKNOWN_USER
from fivespot.core.decision.cluster_api.leftovers.orphaned_node import is_left_behind
from fivespot.core.decision.cluster_api.reset_proof import node_registered_after_reset
from fivespot.core.decision.cluster_api.safe_reset import uncorrectable_harm
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.lending import must_leave_now
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.phase import Existence, Phase
from fivespot.core.decision.plan import ConditionState, Plan
from fivespot.core.names import HOST_IN_USE
from fivespot.core.times.instant import add_clamped

_UNREACHABLE_AFTER: Final = timedelta(seconds=40)
"""A Node becomes unreachable when its kubelet has been silent for at least this long."""


def reset_condition(context: CapiContext, plan: Plan) -> ConditionState | None:
    """Return the condition HostReset; None if there is nothing to warn of."""
    if text := _why_no_reset(context, plan):
        return ConditionState("False", reasons.HOST_NOT_RESET, text)
    if (new_node := node_registered_after_reset(context)) is not None:
        return _reset_missed(context, new_node.name, reasons.NODE_REGISTERED_AGAIN)
    node = context.joined_node
    capi = value_of(context.capi)
    plan_deletes = any(isinstance(action, Delete) for action in actions_in(plan.groups))
    if node is not None and capi is not None:
        if not node.reachable and (plan_deletes or _was_just_deleted(context, capi.metadata.deleting_since)):
            return _reset_missed(context, node.name)
        if node.ready and plan.state is Existence.JOINED:
            return None  # the host has joined again, which clears the condition
    stored = condition(context.status.conditions, reasons.HOST_RESET)
    if stored is not None:
        return _carried_over(context, stored)
    if context.machine.metadata.deleting:
        return _last_warning(context, plan, plan_deletes=plan_deletes)
    return None


def _why_no_reset(context: CapiContext, plan: Plan) -> str:
    """Return the message for a reset that we withhold, or cannot correct; else empty."""
    ours = value_of(context.infrastructure)
    if ours is None:
        return ""
    bootstrap = value_of(context.bootstrap)
    kind = bootstrap.kind if bootstrap is not None else _bootstrap_kind(context)
    if any(isinstance(it, ForgetHost) and it.user == UNKNOWN_USER for it in actions_in(plan.groups)):
        return messages.reset_withheld(ours.host, kind)
    if ours.metadata.annotations.get(HOST_IN_USE) == UNKNOWN_USER:
        stored = condition(context.status.conditions, reasons.HOST_RESET)
        is_stored = stored is not None and stored.reason == reasons.HOST_NOT_RESET
        return "" if is_stored else messages.reset_withheld("its host", kind)
    harm = uncorrectable_harm(context)
    return messages.no_reset(harm.effect, kind) if harm is not None else ""


def _last_warning(context: CapiContext, plan: Plan, *, plan_deletes: bool) -> ConditionState | None:
    """Return HostReset for a ScheduledMachine that is being deleted, and so cannot warn later; else None.

    `plan_deletes` says that `plan` deletes a Cluster API object.
    """
    if plan.nothing_exists and (new_node := _reregistered_node(context)):
        # Without a proof, the Node may have registered just before a reset that has worked.
        text = messages.registered_in_removal(new_node.name, _bootstrap_kind(context))
        return ConditionState("Unknown", reasons.HOST_UNREACHABLE, text)
    if plan_deletes and context.joined_node is None:
        return _reset_in_doubt(context)  # without a Node, nothing shows whether the host is on
    return None


def _carried_over(context: CapiContext, stored: Condition) -> ConditionState:
    """Keep the stored condition, but do not promise a next join to a deleted ScheduledMachine."""
    if (
        context.machine.metadata.deleting
        and stored.status == "False"
        and stored.reason != reasons.HOST_NOT_RESET
    ):
        last = context.status.last_node
        return _reset_missed(
            context, last.name if last is not None else context.machine.metadata.name, stored.reason
        )
    return ConditionState(stored.status, stored.reason, stored.message)


def _reregistered_node(context: CapiContext) -> NodeView | None:
    node = value_of(context.obs.last_node)
    node_of_last_loan = context.status.last_node
    if node is None or node_of_last_loan is None or node.uid == node_of_last_loan.uid:
        return None
    return node if is_left_behind(context, node) else None


def _was_just_deleted(context: CapiContext, deleted_at: datetime | None) -> bool:
    """Whether the Machine was deleted so recently that status does not show it yet.

    Only then does an unreachable Node show that the host was off at the deletion. Later, the reset itself
    makes the Node unreachable.
    """
    if deleted_at is None:
        return False
    if context.status.phase == Phase.ACTIVE.value:
        return True  # status does not show the removal yet
    # For a kill switch, the controller deletes the Machine before it writes status, and that write may keep
    # failing. So an old status alone does not prove a recent deletion: check the time, too.
    return _status_lacks_kill_switch(context) and context.now < add_clamped(deleted_at, _UNREACHABLE_AFTER)


def _status_lacks_kill_switch(context: CapiContext) -> bool:
    # With `asked=False`, `must_leave_now` looks only at status.
    return context.machine.intent.kill_switch and not must_leave_now(context.status, asked=False)


def _reset_in_doubt(context: CapiContext) -> ConditionState | None:
    cluster = context.cluster
    if cluster is None or cluster.deleting:
        return None
    capi = context.running_capi_machine
    if capi is None or not capi.node_name:
        return None
    text = messages.node_unseen(capi.node_name, _bootstrap_kind(context))
    return ConditionState("Unknown", reasons.HOST_UNREACHABLE, text)


def _reset_missed(
    context: CapiContext, node_name: str, reason: str = reasons.HOST_UNREACHABLE
) -> ConditionState:
    if context.machine.metadata.deleting:
        text = messages.host_left_alone(node_name, _bootstrap_kind(context))
    elif reason == reasons.NODE_REGISTERED_AGAIN:
        text = messages.registered_again(node_name, _bootstrap_kind(context))
    else:
        text = messages.host_unreachable(node_name, _bootstrap_kind(context))
    return ConditionState("False", reason, text)


def _bootstrap_kind(context: CapiContext) -> str:
    spec = context.machine.spec
    return spec.bootstrap_spec.kind if spec is not None else ""
