"""Keep a Node up to date in every phase: its cordon, taints, labels, agent and sleep lock.

`decide` adds this to the plan of each machine that may touch its Node. The exceptions:

* During a pause, only the hours in the labels are lowered.
* While the owner waits for the host, at most the sleep lock is renewed.
* If the plan begins a removal or patches the Node, the upkeep waits for the reconcile that follows.
* A Node that leaves keeps its labels and its cordon, and gets no new NoExecute taint. Without consent, it
  gets no new taint at all.

`closes` says that the Node is leaving, or has to stay cordoned.
"""

from datetime import datetime
from typing import Any

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import NodeTaint, TaintEffect
from fivespot.core.api.machine_status import Taint
from fivespot.core.decision.actions import (
    Action,
    ChangeNode,
    Cordon,
    Delete,
    Role,
    SetLabels,
    SetTaints,
    actions_in,
)
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.node import messages
from fivespot.core.decision.node.agent_setup import set_up_agent
from fivespot.core.decision.node.agent_taint import agent_taints, with_startup_taint
from fivespot.core.decision.node.awake import awake_upkeep
from fivespot.core.decision.node.cordon import lifted_cordon_events, uncordon
from fivespot.core.decision.node.labels import label_upkeep, withdraw_labels
from fivespot.core.decision.node.memory import memory_taints
from fivespot.core.decision.node.notice import Notice, leave_notice_of, notice_events, notice_taints
from fivespot.core.decision.node.taints import TaintPlan, applied_taints, plan_taints, with_missing_values
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plan import ConditionState, Plan, Taints, best_effort
from fivespot.core.names import APPLIED_TAINTS
from fivespot.core.protocol import keys
from fivespot.core.protocol.keys import NodeStep
from fivespot.core.times.instant import format_instant


def with_upkeep(context: ReconcileContext, plan: Plan) -> Plan:
    """Extend a plan by the actions that bring the Node's taints, labels, cordon and agent up to date.

    The plan also gets the taints for status, and the Events.
    """
    if (node := context.joined_node) is None:
        return plan if plan.closes_node else attrs.evolve(plan, taints=_taints_without_node(context))
    planned = actions_in(plan.groups)
    if any(map(_ends_loan, planned)):
        return plan
    sleep_lock_actions, renew_lock_at = awake_upkeep(context)
    if context.loan_goes_on and context.is_due_back_now:
        return _with_actions(plan, sleep_lock_actions, renew_lock_at)
    notice = leave_notice_of(context)
    taint_plan = _taint_plan(context, node, notice, closes=plan.closes_node)
    labelling, relabel_at = _label_actions(context, node, notice, closes=plan.closes_node)
    actions: tuple[Action, ...]
    if _goes_before_upkeep(context, plan, planned):
        actions = ()
    elif context.paused_by is not None:
        actions = labelling
    else:
        actions = _node_patches(context, node, taint_plan, labelling, closes=plan.closes_node)
    our_taints = _recorded_taints(context, node)
    events = plan.events
    if context.loan_goes_on:
        events += notice_events(context, notice, node, our_taints)
    if not plan.closes_node:
        events += lifted_cordon_events(context, node)
    notice_taint_at = (notice.taint_at,) if notice is not None and notice.taint_at is not None else ()
    return _with_actions(
        plan,
        actions=(*actions, *sleep_lock_actions),
        requeue_times=(*renew_lock_at, *relabel_at, *notice_taint_at),
        taints=_taints_status(context, our_taints, taint_plan),
        events=events,
    )


def _goes_before_upkeep(context: ReconcileContext, plan: Plan, planned: list[Action]) -> bool:
    begins_removal = plan.shutdown is not None and context.status.shutdown is None
    return begins_removal or any(isinstance(action, ChangeNode | Cordon) for action in planned)


def _node_patches(
    context: ReconcileContext,
    node: NodeView,
    taints: TaintPlan | None,
    labelling: tuple[SetLabels, ...],
    *,
    closes: bool,
) -> tuple[Action, ...]:
    # Taints first, and also before the Node is Ready: the scheduler must never find it without them.
    actions: list[Action] = list(_set_taints(node, taints))
    has_its_taints = not actions
    if has_its_taints and context.loan_goes_on and not closes:
        actions.extend(uncordon(context, node))
    actions.extend(labelling)
    actions.extend(set_up_agent(context, node))
    if actions:
        return tuple(actions)
    # The last patch shortens a keep of more than a week. An admission policy may refuse that patch, so
    # send it only when no other action is left.
    return _cap_kept_until(context, node)


def lacks_taints(context: ReconcileContext, node: NodeView) -> bool:
    """Whether the taints of a Node that should be lent still have to be written.

    A closed Node opens only after that write, so that the scheduler never finds it without its taints.
    """
    return bool(_set_taints(node, _taint_plan(context, node, leave_notice_of(context), closes=False)))


def _ends_loan(action: Action) -> bool:
    if isinstance(action, Delete):
        return action.role is Role.MACHINE
    return isinstance(action, ChangeNode) and action.step is NodeStep.RETURN


def _with_actions(
    plan: Plan, actions: tuple[Action, ...], requeue_times: tuple[datetime, ...], **report: Any
) -> Plan:
    """Give each action a best-effort group of its own, so that one failure does not stop the rest."""
    groups = (*plan.groups, *[best_effort(action) for action in actions])
    return attrs.evolve(plan, groups=groups, requeue_times=plan.requeue_times + requeue_times, **report)


def _label_actions(
    context: ReconcileContext, node: NodeView, notice: Notice | None, *, closes: bool
) -> tuple[tuple[SetLabels, ...], tuple[datetime, ...]]:
    """Leave the labels of a closing Node alone: the removal itself deletes those that count the hours."""
    if not context.loan_goes_on:
        return withdraw_labels(node), ()
    return ((), ()) if closes else label_upkeep(context, node, notice)


def _cap_kept_until(context: ReconcileContext, node: NodeView) -> tuple[ChangeNode, ...]:
    """Shorten the owner's `kept-until` to a week: a later time may come from a wrong clock on the host."""
    allowed_end = context.facts.owner_need.host.kept_until  # the Node's value, capped at a week from now
    if allowed_end is None or allowed_end == keys.KEPT_UNTIL.value_on(node):
        return ()
    patch = ChangeNode(
        step=NodeStep.CLAIM,  # a step that neither opens nor closes the Node
        node=node.name,
        resource_version=node.resource_version,
        labels={},
        annotations={keys.KEPT_UNTIL.name: format_instant(allowed_end)},
    )
    return (patch,)


def _set_taints(node: NodeView, plan: TaintPlan | None) -> tuple[SetTaints, ...]:
    if plan is None or not plan.changed:
        return ()
    version = node.resource_version
    return (SetTaints(node=node.name, resource_version=version, taints=plan.taints, applied=plan.applied),)


def _taint_plan(
    context: ReconcileContext, node: NodeView, notice: Notice | None, *, closes: bool
) -> TaintPlan | None:
    """Return None if the spec is invalid, or if no taint is wanted and none is ours to remove."""
    spec = context.machine.spec
    if spec is None:
        return None
    recorded = _recorded_taints(context, node)
    from_notice = notice_taints(notice, context.now, kept=recorded if closes else ())
    from_spec = _harmless_in_drain(spec.node_taints, node) if closes else spec.node_taints
    wanted = from_spec + from_notice + agent_taints(context) + memory_taints(context)
    if context.facts.lost_consent:  # after this drain, the machine could never remove a new taint
        wanted = tuple([taint for taint in wanted if _is_on(node, taint)])
    ours = with_startup_taint(recorded, node)
    if not wanted and not ours and APPLIED_TAINTS not in node.annotations:
        return None
    plan = plan_taints(wanted, node.taints, ours)
    # Write the completed record: only the Node outlasts a lost status.
    return plan if recorded == applied_taints(node.annotations) else attrs.evolve(plan, changed=True)


def _recorded_taints(context: ReconcileContext, node: NodeView) -> tuple[Taint, ...]:
    if not (recorded := applied_taints(node.annotations)):
        return ()
    spec = context.machine.spec
    in_spec = spec.node_taints if spec is not None else ()
    return with_missing_values(recorded, node.taints, context.status.applied_node_taints, in_spec)


def _harmless_in_drain(taints: tuple[NodeTaint, ...], node: NodeView) -> tuple[NodeTaint, ...]:
    """Return the taints without new NoExecute ones, which would end the pods that a drain protects."""
    return tuple([it for it in taints if it.effect is not TaintEffect.NO_EXECUTE or _is_on(node, it)])


def _is_on(node: NodeView, taint: NodeTaint) -> bool:
    wanted = (taint.key, taint.value or None, taint.effect.value)
    return any((found.key, found.value or None, found.effect) == wanted for found in node.taints)


def _taints_without_node(context: ReconcileContext) -> Taints | None:
    """Return what status reports while the Node does not exist yet; None keeps the stored report."""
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
    """Return what status reports about the taints; None keeps the stored report."""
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
