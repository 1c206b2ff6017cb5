"""`spec.reclaim.keepAwake`: a label tells the agent until when to hold the sleep lock (ADR/0066).

The controller moves that end while the host is lent. So the lock ends by itself if no controller runs.
"""

from datetime import datetime

from fivespot.core.api.machine_status import Manner
from fivespot.core.decision.actions import SetLabels
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.node.lease import lease_end, renewal_due_at
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import AWAKE_UNTIL_LABEL
from fivespot.core.protocol import keys
from fivespot.core.times.instant import to_unix_seconds


def awake_upkeep(context: ReconcileContext) -> tuple[tuple[SetLabels, ...], tuple[datetime, ...]]:
    """Return the action that sets, renews or removes the label `awake-until`, and when to renew it next.

    At the end of a loan, another patch removes the label.
    """
    node = context.joined_node
    spec = context.machine.spec
    if node is None or spec is None or not context.loan_goes_on or context.paused_by is not None:
        return (), ()
    if context.target.manner is Manner.NOW:
        return (), ()  # the host is needed back at once, and a write of this label would delay that
    if spec.reclaim is None or not spec.reclaim.keep_awake:
        has_label = AWAKE_UNTIL_LABEL in node.labels
        return (_set_awake_until(node, value=None) if has_label else ()), ()
    return _renew_awake_until(context, node)


def _renew_awake_until(
    context: ReconcileContext, node: NodeView
) -> tuple[tuple[SetLabels, ...], tuple[datetime, ...]]:
    current_end = keys.AWAKE_UNTIL.value_on(node)
    wanted_end = lease_end(current_end, context.now, context.policy)
    if wanted_end != current_end:
        return _set_awake_until(node, str(to_unix_seconds(wanted_end))), ()
    # `renew_marks` is false in a simulation, where the label never expires.
    requeue_times = (renewal_due_at(wanted_end),) if context.policy.renew_marks else ()
    return (), requeue_times


def _set_awake_until(node: NodeView, value: str | None) -> tuple[SetLabels, ...]:
    return (SetLabels(node=node.name, uid=node.uid, labels={AWAKE_UNTIL_LABEL: value}),)
