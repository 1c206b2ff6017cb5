"""The states of a plain Node, and the one atomic patch that takes it from each state to the next.

Each step also writes the *claim*: the annotations that say which machine lends the Node, and since when.
A step returns no patch if nothing would change. In labels and annotations, None removes a key.
"""

from collections.abc import Mapping
from typing import Final

from fivespot.core import names
from fivespot.core.api.machine_status import Reclaim
from fivespot.core.decision.actions import ChangeNode, minimal_patch
from fivespot.core.decision.node.labels import HOUR_LABELS_REMOVAL, LOAN_LABELS_REMOVAL
from fivespot.core.decision.node.taints import applied_taints, plan_taints
from fivespot.core.decision.observation import FoundTaint, NodeView
from fivespot.core.decision.plain_node.context import PlainContext
from fivespot.core.decision.plain_node.pods import pod_annotations
from fivespot.core.decision.plain_node.question import owner_annotations
from fivespot.core.decision.plain_node.waking import recheck_at_value, wake_at_value
from fivespot.core.decision.reclaim.hold_copy import copy_for_host
from fivespot.core.decision.status_fields import reclaim_record
from fivespot.core.protocol import node_metadata
from fivespot.core.protocol.keys import KeyLocation, NodeStep, removed_by
from fivespot.core.times.instant import format_instant

_Texts = Mapping[str, str | None]

TAINT: Final = FoundTaint(key=names.CLOSED_TAINT, effect="NoSchedule")
"""The taint that closes a Node.

It is a taint, because a kubelet can lift a cordon, but cannot remove a taint. It is NoSchedule, because
NoExecute would ignore disruption budgets.
"""
OUR_EXCLUSION: Final = "5spot"
"""Our value of the label `exclude-disruption`, which tells our label from an administrator's.

Kubernetes reads only the key.
"""


def has_closed_taint(node: NodeView) -> bool:
    """Whether the Node has our taint `closed`.

    The taint also counts as ours if the kubelet has set it when it registered the Node.
    """
    return any(map(_is_our_taint, node.taints))


def is_closed(node: NodeView) -> bool:
    """Whether the host is its owner's: the Node has our taint, and no loan is recorded on it."""
    return node_metadata.is_closed([(taint.key, taint.effect) for taint in node.taints], node.annotations)


def has_our_cordon(node: NodeView) -> bool:
    """Whether 5-Spot has cordoned the Node, for any machine."""
    return node.unschedulable and names.CORDONED_BY in node.annotations


def claim(context: PlainContext, node: NodeView) -> tuple[ChangeNode, ...]:
    """Return the patch that only updates the claim."""
    return _patch_with_claim(context, node, NodeStep.CLAIM)


def claim_and_await_agent(context: PlainContext, node: NodeView) -> tuple[ChangeNode, ...]:
    """Return the patch that makes a Node that was found open one that is about to open. Its pods stay."""
    return _patch_with_claim(context, node, NodeStep.CLAIM, taints=_with_taint(node))


def annotate_pods(context: PlainContext, node: NodeView) -> tuple[ChangeNode, ...]:
    """Return the patch that updates `has-pods` on a closed, claimed Node, and removes a finished request.

    This replaces `claim` during a pause, so that the annotation stays current.
    """
    if context.loan_goes_on or names.CLAIMED_BY_ANNOTATION not in node.annotations:
        return ()
    change = ChangeNode(
        step=NodeStep.CLAIM,
        node=node.name,
        resource_version=node.resource_version,
        labels={},
        annotations=minimal_patch(node.annotations, pod_annotations(context, node)),
    )
    return (change,) if change.annotations else ()


def lend(context: PlainContext, node: NodeView, *, and_open: bool) -> tuple[ChangeNode, ...]:
    """Return the patch that begins a loan. With `and_open`, it also removes our taint.

    The patch removes the old reclaim request and heartbeat. So any request on the Node afterwards belongs to
    this loan, and any heartbeat shows that the agent has scanned the host again.
    """
    since = format_instant(context.now.replace(microsecond=0))
    return _patch_with_claim(
        context,
        node,
        NodeStep.LEND,
        taints=_without_taint(node) if and_open else None,
        labels={names.LENT_LABEL_AND_TAINT: names.LENT_VALUE},
        annotations={**removed_by(NodeStep.LEND, KeyLocation.ANNOTATION), names.LENT_SINCE: since},
    )


def open_(context: PlainContext, node: NodeView) -> tuple[ChangeNode, ...]:
    """Remove our taint, and the cordon of a drain that is no longer wanted."""
    return _patch_with_claim(context, node, NodeStep.OPEN, taints=_without_taint(node))


def close(context: PlainContext, node: NodeView) -> tuple[ChangeNode, ...]:
    """Return the patch that sets our taint, cordons the Node, and removes the labels that promise hours.

    An existing cordon may be a user's, and stays as it is.
    """
    return _patch_with_claim(
        context, node, NodeStep.CLOSE, taints=_with_taint(node), labels=HOUR_LABELS_REMOVAL
    )


def give_back(context: PlainContext, node: NodeView, record: Reclaim | None) -> tuple[ChangeNode, ...]:
    """Return the patch that ends the loan of a drained Node: it removes the loan's labels and annotations.

    `record` is the new `status.reclaim`. If it shows a reclaim or a hold, the patch records that on the Node,
    where it survives a deletion of the ScheduledMachine.
    """
    ended = {
        **removed_by(NodeStep.RETURN, KeyLocation.ANNOTATION),
        names.RECLAIM_HOLD: copy_for_host(context, record),
    }
    return _patch_with_claim(context, node, NodeStep.RETURN, labels=LOAN_LABELS_REMOVAL, annotations=ended)


def leave(context: PlainContext, node: NodeView) -> tuple[ChangeNode, ...]:
    """Return the patch that removes 5-Spot's labels, annotations and taints from a closed Node.

    The taint that keeps the Node closed stays, and so does the annotation that records a hold.
    """
    exclusion = node.labels.get(names.EXCLUDE_DISRUPTION)
    # With no taint wanted, the plan removes the taints that the Node's annotations list as applied by 5-Spot.
    taint_plan = plan_taints(wanted=(), present=_with_taint(node), applied=applied_taints(node.annotations))
    return _patch_with_claim(
        context,
        node,
        NodeStep.LEAVE,
        taints=taint_plan.taints,
        labels={
            **removed_by(NodeStep.LEAVE, KeyLocation.LABEL),
            names.EXCLUDE_DISRUPTION: None if exclusion == OUR_EXCLUSION else exclusion,
        },
        annotations=removed_by(NodeStep.LEAVE, KeyLocation.ANNOTATION),
    )


def _is_our_taint(taint: FoundTaint) -> bool:
    return (taint.key, taint.effect) == (TAINT.key, TAINT.effect)


def _with_taint(node: NodeView) -> tuple[FoundTaint, ...]:
    return node.taints if has_closed_taint(node) else (*node.taints, TAINT)


def _without_taint(node: NodeView) -> tuple[FoundTaint, ...]:
    return tuple([taint for taint in node.taints if not _is_our_taint(taint)])


def _cordon_change(context: PlainContext, node: NodeView, step: NodeStep) -> bool | None:
    """Return True if the step sets our cordon, False if it lifts it, and None if it does neither.

    CLOSE sets the cordon, and CLAIM leaves it as it is. The other steps lift our cordon: if it stayed on a
    closed Node, we could not see that an administrator cordons the Node, too. But RETURN leaves our cordon in
    place if our taint alone does not keep pods away (ADR/0058).
    """
    if step is NodeStep.CLOSE:
        return None if node.unschedulable else True
    # `had_placed`: the drain met a pod whose creator set `nodeName`, and so bypassed the scheduler. Such a
    # creator ignores taints, but may respect a cordon.
    taint_is_not_enough = context.obs.had_placed or not has_closed_taint(node)
    cordon_stays = step is NodeStep.CLAIM or (step is NodeStep.RETURN and taint_is_not_enough)
    return False if has_our_cordon(node) and not cordon_stays else None


def _patch_with_claim(
    context: PlainContext,
    node: NodeView,
    step: NodeStep,
    *,
    taints: tuple[FoundTaint, ...] | None = None,
    labels: _Texts | None = None,
    annotations: _Texts | None = None,
) -> tuple[ChangeNode, ...]:
    # Without the label `exclude-disruption`, Kubernetes mistakes many sleeping desks for a network outage. It
    # then stops evicting pods from failed servers, too. An existing value of the label is kept.
    exclusion = node.labels.get(names.EXCLUDE_DISRUPTION, OUR_EXCLUSION)
    cordon_change = _cordon_change(context, node, step)
    # If a person has lifted our cordon, this is false, so the claim drops the annotation `cordoned-by`.
    # With that annotation left behind, a person's later cordon would seem ours.
    has_cordon_after = has_our_cordon(node) if cordon_change is None else cordon_change
    claimed = _claim_annotations(context, node, step, has_cordon_after=has_cordon_after)
    change = ChangeNode(
        step=step,
        node=node.name,
        resource_version=node.resource_version,
        taints=None if taints == node.taints else taints,
        cordoned=cordon_change,
        labels=minimal_patch(node.labels, {names.EXCLUDE_DISRUPTION: exclusion, **(labels or {})}),
        annotations=minimal_patch(node.annotations, {**claimed, **(annotations or {})}),
    )
    has_effect = change.taints is not None or cordon_change is not None or change.labels or change.annotations
    return (change,) if has_effect else ()


def _claim_annotations(
    context: PlainContext, node: NodeView, step: NodeStep, *, has_cordon_after: bool
) -> _Texts:
    return {
        **_annotations_for_agent(context, node, step),
        names.CLAIMED_BY_ANNOTATION: context.machine_key,
        names.LENT_SINCE: format_instant(context.lent_since) if context.lent_since is not None else None,
        names.CORDONED_BY: context.machine_key if has_cordon_after else None,
        names.RECLAIM_HOLD: _hold_value(context),
    }


def _annotations_for_agent(context: PlainContext, node: NodeView, step: NodeStep) -> _Texts:
    is_lent_after = _is_lent_after(context, step)
    about_owner = owner_annotations(context, node, step)
    about_pods = {} if is_lent_after else pod_annotations(context, node)
    # `wanted-until` on a closed Node means that the loan begins once the agent reports the owner as away.
    waits_for_owner = not is_lent_after and about_owner[names.WANTED_UNTIL_ANNOTATION] is not None
    return {
        **about_owner,
        **about_pods,
        names.WAKE_AT_ANNOTATION: wake_at_value(context, node, waits_for_owner=waits_for_owner),
        names.RECHECK_AT_ANNOTATION: recheck_at_value(context),
    }


def _is_lent_after(context: PlainContext, step: NodeStep) -> bool:
    return step is NodeStep.LEND or (context.loan_goes_on and step is not NodeStep.RETURN)


def _hold_value(context: PlainContext) -> str | None:
    return None if context.loan_goes_on else copy_for_host(context, reclaim_record(context))
