"""A lent Node on which Kubernetes places no pod, because of a pressure taint or a foreign cordon."""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.observation import FoundTaint, NodeView
from fivespot.core.decision.phase import Existence
from fivespot.core.decision.plan import ConditionState, Plan
from fivespot.core.instant import add_clamped, instant_or_none
from fivespot.core.names import CORDONED_BY

_NO_NETWORK: Final = "node.kubernetes.io/network-unavailable"
REASON_BY_PRESSURE_TAINT: Final = {
    "node.kubernetes.io/disk-pressure": reasons.DISK_PRESSURE,
    "node.kubernetes.io/pid-pressure": reasons.PID_PRESSURE,
    _NO_NETWORK: reasons.NETWORK_UNAVAILABLE,
}
"""The reason for each taint. Memory pressure is left out: it keeps off only pods that request nothing."""
_NETWORK_START: Final = timedelta(minutes=2)
"""After a join, a wake or its own restart, the network plugin may need this time."""


def with_node_that_takes_no_pods(context: ReconcileContext, plan: Plan) -> tuple[Plan, datetime | None]:
    """Add the condition NodeUndisturbed to a plan if a pressure taint or a foreign cordon keeps pods away.

    Return the plan, and the time at which the condition may change through time alone.
    """
    if (node := value_of(context.node)) is None:
        return plan, None
    pressure, wake_at = _pressure_on(context, node)
    # Each of these three is a value for NodeUndisturbed, or None. `plan.disturbed` is from an earlier step.
    disturbed = pressure or plan.disturbed or _foreign_cordon(plan, node)
    if disturbed is not plan.disturbed:
        plan = attrs.evolve(plan, disturbed=disturbed)
    return plan, wake_at


def _foreign_cordon(plan: Plan, node: NodeView) -> ConditionState | None:
    """Return NodeUndisturbed as False if a lent Node has a cordon that 5-Spot did not set."""
    if plan.state is not Existence.JOINED or not node.unschedulable or CORDONED_BY in node.annotations:
        return None
    text = (
        f"Node {node.name} takes no pods: somebody else has cordoned it, and 5-Spot keeps that; "
        f"to lift it: kubectl uncordon {node.name}"
    )
    return ConditionState("False", reasons.FOREIGN_CORDON, text)


def _pressure_on(context: ReconcileContext, node: NodeView) -> tuple[ConditionState | None, datetime | None]:
    """Return NodeUndisturbed as False if a lent Node has a pressure taint, and when to check again.

    The taint network-unavailable counts only once the network plugin has had its time to start.
    """
    should_take_pods = node.ready and context.target.up and context.loan_goes_on
    if not should_take_pods:
        return None, None
    wake_at = None
    for taint in node.taints:
        if taint.key not in REASON_BY_PRESSURE_TAINT:
            continue
        if taint.key == _NO_NETWORK:
            network_due_at = _network_due_at(context, node, taint)
            if network_due_at is not None and context.now < network_due_at:
                wake_at = network_due_at
                continue
        text = f"Node {node.name} takes no pods: Kubernetes has given it the taint {taint.key}"
        return ConditionState("False", REASON_BY_PRESSURE_TAINT[taint.key], text), None
    return None, wake_at


def _network_due_at(context: ReconcileContext, node: NodeView, taint: FoundTaint) -> datetime | None:
    """Return by when the network plugin should have started; None if unknown.

    Until that time, `taint` (network-unavailable) is normal, and is not reported. The plugin's time counts
    from the latest of these: the start of the loan, the last change of Ready, and the adding of the taint.
    """
    starts = (context.loan_began_at, node.ready_changed_at, instant_or_none(taint.time_added))
    # A time far in the future comes from a wrong clock.
    plausible_starts = [at for at in starts if at is not None and at - context.now <= _NETWORK_START]
    return add_clamped(max(plausible_starts), _NETWORK_START) if plausible_starts else None
