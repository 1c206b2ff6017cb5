"""A lent Node that is Ready, and on which Kubernetes still places no pod."""

from datetime import datetime, timedelta
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.plan import ConditionState
from fivespot.core.instant import later

_NO_NETWORK: Final = "node.kubernetes.io/network-unavailable"
PRESSURES: Final = {
    "node.kubernetes.io/disk-pressure": reasons.DISK_PRESSURE,
    "node.kubernetes.io/pid-pressure": reasons.PID_PRESSURE,
    _NO_NETWORK: reasons.NETWORK_UNAVAILABLE,
}
"""The reason for each taint. Memory pressure is left out: it keeps off only pods that request nothing."""
_NETWORK_START: Final = timedelta(minutes=2)
"""After a join or a wake, the network plugin may need this time."""


def pressure_on(context: ReconcileContext) -> tuple[ConditionState | None, datetime | None]:
    """Return NodeUndisturbed for such a Node, and when time alone may change that."""
    node = value_of(context.node)
    if node is None or not node.ready or not (context.target.up and context.keeps_host):
        return None, None
    wake_at = None
    for key in (taint.key for taint in node.taints if taint.key in PRESSURES):
        began = context.loan_began
        if key == _NO_NETWORK and began is not None and context.now < later(began, _NETWORK_START):
            wake_at = later(began, _NETWORK_START)
            continue
        text = f"Node {node.name} takes no pods: Kubernetes has given it the taint {key}"
        return ConditionState("False", PRESSURES[key], text), None
    return None, wake_at
