"""Whether a borrower's pod could run on a Node, by the Node alone. An administrator's taint may be meant."""

from collections.abc import Iterable
from typing import Final

from fivespot.core import names
from fivespot.core.api.machine_spec import NodeTaint
from fivespot.core.decision.node.takes_no_pods import blocking_taints
from fivespot.core.decision.observation import NodeView

_CLOSING_TAINTS: Final = frozenset(
    {names.CLOSED_TAINT, names.AGENT_TAINT, names.MEMORY_TAINT, names.OUT_OF_SERVICE}
)


def is_usable(node: NodeView, in_spec: Iterable[NodeTaint]) -> bool:
    """Whether the Node is Ready and open, and has no taint of a fault. `in_spec` is `spec.nodeTaints`."""
    return (
        node.ready
        and not node.unschedulable
        and _CLOSING_TAINTS.isdisjoint(taint.key for taint in node.taints)
        and not blocking_taints(node, in_spec)
    )
