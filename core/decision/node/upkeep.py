"""Keep the Node of a wanted machine, or a closed Node, up to date: its cordon, taints, labels and agent.

During a pause, only the hours that are left are lowered.
"""

from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Taint
from fivespot.core.decision.actions import Action, Event, SetTaints
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.node import messages
from fivespot.core.decision.node.agent_readiness import agent_taints, with_startup_taint
from fivespot.core.decision.node.agent_setup import set_up_agent
from fivespot.core.decision.node.cordon import uncordon
from fivespot.core.decision.node.labels import label_upkeep, withdraw_labels
from fivespot.core.decision.node.memory import memory_taints
from fivespot.core.decision.node.notice import Notice, notice_events, notice_of, notice_taints
from fivespot.core.decision.node.taints import TaintPlan, applied_taints, plan_taints
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plan import ConditionState, Taints
from fivespot.core.names import APPLIED_TAINTS


@attrs.define(kw_only=True)
class NodeUpkeep:
    """The changes to a Node, what status and Events report about its taints, and when these change."""

    actions: tuple[Action, ...]
    taints: Taints | None
    events: tuple[Event, ...] = ()
    wakes: tuple[datetime, ...] = ()


def node_upkeep(context: ReconcileContext, *, stray: bool = False) -> NodeUpkeep:
    """Return the differences between the wanted and the observed Node. A `stray` Node has to stay closed."""
    node = context.joined
    if node is None:
        return NodeUpkeep(actions=(), taints=_taints_without_node(context))
    actions: list[Action] = []
    recorded = applied_taints(node.annotations)
    notice = notice_of(context)
    plan = _taint_plan(context, node, recorded, notice)
    if context.paused_by is None:
        if not stray and plan is not None and plan.changed:
            # First, and also before the Node is Ready: the scheduler must never find it without its taints.
            version = node.resource_version
            actions.append(
                SetTaints(node=node.name, resource_version=version, taints=plan.taints, applied=plan.applied)
            )
        elif not stray and context.keeps_host:
            # The machine may be wanted again, or adopted.
            actions.extend(uncordon(context, node))
    labelling, wakes = (
        label_upkeep(context, node, notice) if context.keeps_host else (withdraw_labels(node), ())
    )
    if not stray:
        actions.extend(labelling)
    if context.paused_by is None:
        actions.extend(set_up_agent(context, node))
    return NodeUpkeep(
        actions=tuple(actions),
        taints=_taints_status(context, recorded, plan),
        events=notice_events(context, notice, node, recorded) if context.keeps_host else (),
        wakes=(*wakes, notice.taint_at) if notice is not None and notice.taint_at is not None else wakes,
    )


def _taint_plan(
    context: ReconcileContext, node: NodeView, recorded: tuple[Taint, ...], notice: Notice | None
) -> TaintPlan | None:
    """Return None if no taint is wanted, and none is recorded as ours."""
    spec = context.machine.spec
    if spec is None:
        return None
    wanted = (
        spec.node_taints + notice_taints(notice, context.now) + agent_taints(context) + memory_taints(context)
    )
    ours = with_startup_taint(recorded, node)
    if not wanted and not ours and APPLIED_TAINTS not in node.annotations:
        return None
    return plan_taints(wanted, node.taints, ours)


def _taints_without_node(context: ReconcileContext) -> Taints | None:
    spec = context.machine.spec
    if spec is None or isinstance(context.node, Unknown):
        return None
    condition = ConditionState("False", reasons.NO_NODE_YET, messages.TAINTS_WAIT_FOR_NODE)
    return Taints(
        applied=context.status.applied_node_taints, condition=condition if spec.node_taints else None
    )


def _taints_status(
    context: ReconcileContext, recorded: tuple[Taint, ...], plan: TaintPlan | None
) -> Taints | None:
    if plan is None:
        return None if context.machine.spec is None else Taints(applied=(), condition=None)
    # Report the record on the Node, not the taints that are still to be written.
    return Taints(applied=recorded, condition=_taints_condition(context, plan))


def _taints_condition(context: ReconcileContext, plan: TaintPlan) -> ConditionState:
    if plan.conflicts:
        names = [f"{taint.key}:{taint.effect}" for taint in plan.conflicts]
        return ConditionState("False", reasons.TAINT_OWNERSHIP_CONFLICT, messages.taint_conflict(names))
    if not plan.changed:
        return ConditionState("True", reasons.APPLIED, messages.taints_set(plan.wanted))
    if context.paused_by is not None:
        return ConditionState("False", reasons.PAUSED, messages.TAINTS_WAIT_FOR_PAUSE)
    return ConditionState("False", reasons.PROVISIONING, messages.SETTING_TAINTS)
