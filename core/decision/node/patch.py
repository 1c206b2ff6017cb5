"""What each action changes on a Node, for the controller's request, its back-off and the simulation."""

from collections.abc import Mapping

import attrs

from fivespot.core.api.merge_patch import merged
from fivespot.core.decision import actions as act
from fivespot.core.decision.node.labels import HOUR_LABELS_REMOVAL
from fivespot.core.decision.node.taints import taints_annotation
from fivespot.core.decision.observation import FoundTaint, NodeView
from fivespot.core.names import APPLIED_TAINTS, CORDONED_BY
from fivespot.core.public.arguments import require_type

NodeWrite = act.Cordon | act.Uncordon | act.SetTaints | act.SetLabels | act.LabelNode | act.ChangeNode
"""The actions that are one merge patch of a Node."""


@attrs.frozen(kw_only=True)
class NodePatch:
    """The changes to one Node.

    A label or an annotation with the value None is removed. If `taints` or `cordoned` is None, the patch does
    not change that field.
    """

    labels: Mapping[str, str | None] = frozendict()
    annotations: Mapping[str, str | None] = frozendict()
    taints: tuple[FoundTaint, ...] | None = None
    cordoned: bool | None = None


def patch_of(action: NodeWrite) -> NodePatch:
    """Return all that the action changes."""
    match action:
        case act.Cordon(mark=mark):
            return NodePatch(cordoned=True, annotations={CORDONED_BY: mark}, labels=HOUR_LABELS_REMOVAL)
        case act.Uncordon():
            return NodePatch(cordoned=False, annotations={CORDONED_BY: None})
        case act.SetTaints(taints=taints, applied=applied):
            record = taints_annotation(applied) if applied else None
            return NodePatch(taints=taints, annotations={APPLIED_TAINTS: record})
        case act.SetLabels(labels=labels):
            return NodePatch(labels=labels)
        case act.LabelNode(labels=labels, annotations=annotations):
            return NodePatch(labels=labels, annotations=annotations)
        case act.ChangeNode(labels=labels, annotations=annotations, taints=taints, cordoned=cordoned):
            return NodePatch(labels=labels, annotations=annotations, taints=taints, cordoned=cordoned)


def patched_node(node: NodeView, action: NodeWrite) -> NodeView:
    """Return the Node with the labels, annotations, taints and cordon that it has after an action.

    The action is a `ChangeNode`, `Cordon`, `Uncordon`, `SetTaints`, `SetLabels` or `LabelNode`. Its name, uid
    and resourceVersion are not compared with those of the Node.

    Raises:
        TypeError: an argument of the wrong type.
    """
    require_type("node", node, NodeView, "a NodeView")
    require_type("action", action, NodeWrite, "an action that patches a Node, such as ChangeNode")
    patch = patch_of(action)
    return attrs.evolve(
        node,
        labels=merged(node.labels, patch.labels),
        annotations=merged(node.annotations, patch.annotations),
        taints=node.taints if patch.taints is None else patch.taints,
        unschedulable=node.unschedulable if patch.cordoned is None else patch.cordoned,
    )
