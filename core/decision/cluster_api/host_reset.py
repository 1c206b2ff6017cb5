"""The condition HostReset. A provider tries once to clean a host up, and reports no error if it is off."""

from datetime import datetime, timedelta
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.decision.actions import Delete, actions_in
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.leftovers.orphaned_node import is_left_behind
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.lending import must_leave_now
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.phase import Existence, Phase
from fivespot.core.decision.plan import ConditionState, Plan
from fivespot.core.instant import later

_SILENCE: Final = timedelta(seconds=40)
"""A Node becomes unreachable when its kubelet has been silent for at least this long."""


def reset_condition(context: CapiContext, plan: Plan) -> ConditionState | None:
    """Return the condition HostReset, which warns that a host may have missed its reset; else None.

    The condition appears when a Machine is deleted while its Node is unreachable, and stays until a Node of
    this machine is Ready.

    The reset uninstalls the host's kubelet. A provider tries that once, and reports no error if the host is
    off.
    """
    node = context.joined
    capi = value_of(context.capi)
    deletes = any(isinstance(action, Delete) for action in actions_in(plan.groups))
    if node is not None and capi is not None:
        if not node.reachable and (deletes or _was_just_deleted(context, capi.metadata.deleting_since)):
            return _missed(context, node.name)
        if node.ready and plan.state is Existence.JOINED:
            return None
    before = condition(context.status.conditions, reasons.HOST_RESET)
    if before is None:
        if context.machine.metadata.deleting and plan.clear and (returned := _returned_node(context)):
            return _missed(context, returned.name)
        return _unseen(context) if deletes and node is None else None
    if context.machine.metadata.deleting and before.status == "False":
        last = context.status.last_node
        return _missed(context, last.name if last is not None else context.machine.metadata.name)
    return ConditionState(before.status, before.reason, before.message)


def _returned_node(context: CapiContext) -> NodeView | None:
    """Return the Node that the host has registered after its removal. That proves a missed reset."""
    node = value_of(context.obs.last_node)
    last = context.status.last_node
    returned = node is not None and last is not None and node.uid != last.uid
    return node if node is not None and returned and is_left_behind(context, node) else None


def _was_just_deleted(context: CapiContext, since: datetime | None) -> bool:
    """Whether the Machine was deleted so recently that status does not show it yet.

    `since` is the Machine's deletion time. Later, an unreachable Node proves nothing, because the reset
    itself makes it unreachable.
    """
    if since is None:
        return False
    # The kill switch deletes first, and the write of the status may fail.
    unreported = context.machine.intent.kill_switch and not must_leave_now(context.status, asked=False)
    return context.status.phase == Phase.ACTIVE.value or (unreported and context.now < later(since, _SILENCE))


def _unseen(context: CapiContext) -> ConditionState | None:
    """Return HostReset as Unknown if the ScheduledMachine is being deleted, and its Node cannot be seen.

    The caller has found the latter. The host may then be off, and miss the removal of its kubelet.
    Return None if the Cluster is deleted, too, or if the Machine has no Node.
    """
    capi = context.running
    spec = context.machine.spec
    cluster = context.cluster
    if not context.machine.metadata.deleting or cluster is None or cluster.deleting:
        return None
    if capi is None or not capi.node_name:
        return None
    text = messages.node_unseen(capi.node_name, spec.bootstrap_spec.kind if spec is not None else "")
    return ConditionState("Unknown", reasons.HOST_UNREACHABLE, text)


def _missed(context: CapiContext, node: str) -> ConditionState:
    """Return HostReset as False, with the command that resets the host by hand.

    The next join would also reset the host, but a deleted machine has no next join.
    """
    spec = context.machine.spec
    say = messages.host_left_alone if context.machine.metadata.deleting else messages.host_unreachable
    text = say(node, spec.bootstrap_spec.kind if spec is not None else "")
    return ConditionState("False", reasons.HOST_UNREACHABLE, text)
