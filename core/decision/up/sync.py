"""Keep an existing Machine and its Node up to date: annotations, labels, cordon, taints, the node agent.

All functions return only the differences between wanted and observed state. During a pause, only stale reclaim requests are removed.
"""

from collections.abc import Mapping
from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import (
    EmbeddedMetadata,
    Taint,
)
from fivespot.core.decision import messages
from fivespot.core.decision.actions import (
    Action,
    AnnotateMachine,
    Event,
    LabelMachine,
    SetTaints,
    Uncordon,
)
from fivespot.core.decision.agent_readiness import agent_taints, with_startup_taint
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.leftovers.stale_request import clear_stale
from fivespot.core.decision.machine_annotations import marks_of_removal, unpause
from fivespot.core.decision.manifest import template_keys
from fivespot.core.decision.nodes import cordoned_by_us
from fivespot.core.decision.notice import Notice, label_actions, notice_events, notice_of, notice_taints
from fivespot.core.decision.observation import CapiMachineView, NodeView
from fivespot.core.decision.ownership import reference
from fivespot.core.decision.plan import ConditionState, Taints
from fivespot.core.decision.provider_errors import failure_of
from fivespot.core.decision.taints import TaintPlan, applied_taints, plan_taints
from fivespot.core.decision.up.node_agent import set_up_agent
from fivespot.core.names import (
    APPLIED_TAINTS,
    TEMPLATE_KEYS,
)


def machine_actions(context: ReconcileContext, capi: CapiMachineView) -> tuple[Action, ...]:
    """Return the changes to the CAPI Machine."""
    if context.paused_by is not None:
        return ()
    found: list[Action] = list(unpause(context, capi))
    if undone := marks_of_removal(context, capi):
        found.append(AnnotateMachine(target=reference(capi), annotations=undone))
    if context.machine.spec is not None:
        template = context.machine.spec.machine_template or EmbeddedMetadata()
        labelled, _, annotated = capi.metadata.annotations.get(TEMPLATE_KEYS, "").partition(";")
        labels = _changed(template.labels, capi.metadata.labels, labelled)
        annotations = _changed(template.annotations, capi.metadata.annotations, annotated)
        if labels or annotations:
            annotations[TEMPLATE_KEYS] = template_keys(template)
            found.append(LabelMachine(target=reference(capi), labels=labels, annotations=annotations))
    return tuple(found)


def _changed(wanted: Mapping[str, str], found: Mapping[str, str], recorded: str) -> dict[str, str | None]:
    """Return the values to set, and None for each recorded key that is no longer wanted."""
    changes: dict[str, str | None] = {key: value for key, value in wanted.items() if found.get(key) != value}
    return changes | {key: None for key in recorded.split(",") if key in found and key not in wanted}


@attrs.frozen(kw_only=True)
class NodeUpkeep:
    """The changes to a Node, what status and Events report about its taints, and when these change."""

    actions: tuple[Action, ...]
    taints: Taints | None
    events: tuple[Event, ...] = ()
    wakes: tuple[datetime, ...] = ()


def node_upkeep(context: ReconcileContext, node: NodeView | None, capi: CapiMachineView) -> NodeUpkeep:
    """Return the changes that keep a Node's cordon, taints, notice and agent up to date."""
    if node is None:
        return NodeUpkeep(actions=(), taints=_taints_without_node(context))
    found: list[Action] = []
    recorded = applied_taints(node.annotations)
    notice = notice_of(context)
    plan = _taint_plan(context, node, recorded, notice)
    if context.paused_by is None:
        if not node.provider_id and failure_of(context, capi):
            pass  # `stray_nodes.py` cordons it
        elif plan is not None and plan.changed:
            # First, and also before the Node is Ready: the scheduler must never find it without its taints.
            found.append(_set_taints(node, plan))
        elif cordoned_by_us(node, context.mark):
            # The machine is wanted again, or was adopted. Remove the cordon only if it is ours.
            found.append(Uncordon(node=node.name, resource_version=node.resource_version))
        if context.machine.spec is not None:
            found.extend(label_actions(notice, node))
        found.extend(set_up_agent(context, node))
    if context.stale is not None:
        found.extend(clear_stale(context, node, capi, context.stale))
    return NodeUpkeep(
        actions=tuple(found),
        taints=_taints_status(context, recorded, plan),
        events=notice_events(context, notice, node, recorded),
        wakes=(notice.taint_at,) if notice is not None and notice.taint_at is not None else (),
    )


def _set_taints(node: NodeView, plan: TaintPlan) -> SetTaints:
    return SetTaints(
        node=node.name, resource_version=node.resource_version, taints=plan.taints, applied=plan.applied
    )


# Taints


def _taint_plan(
    context: ReconcileContext, node: NodeView, recorded: tuple[Taint, ...], notice: Notice | None
) -> TaintPlan | None:
    """Return None if no taint is wanted, and none is recorded as ours."""
    spec = context.machine.spec
    if spec is None:
        return None
    wanted = spec.node_taints + notice_taints(notice, context.now) + agent_taints(context)
    ours = with_startup_taint(recorded, node)
    if not wanted and not ours and APPLIED_TAINTS not in node.annotations:
        return None
    return plan_taints(wanted, node.taints, ours)


def _taints_without_node(context: ReconcileContext) -> Taints | None:
    spec = context.machine.spec
    if spec is None or isinstance(context.node, Unknown):
        return None
    condition = ("False", reasons.NO_NODE_YET, messages.TAINTS_WAIT_FOR_NODE)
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
        return ("False", reasons.TAINT_OWNERSHIP_CONFLICT, messages.taint_conflict(names))
    if not plan.changed:
        return ("True", reasons.APPLIED, messages.taints_set(len(plan.applied)))
    if context.paused_by is not None:
        return ("False", reasons.PAUSED, messages.TAINTS_WAIT_FOR_PAUSE)
    return ("False", reasons.PROVISIONING, messages.SETTING_TAINTS)
