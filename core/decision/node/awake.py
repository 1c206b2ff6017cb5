"""`spec.reclaim.keepAwake`: a label tells the agent until when to hold the sleep lock (ADR/0066).

The controller moves that end while the host is lent. So the lock ends by itself if no controller runs.
"""

from datetime import datetime

from fivespot.core.api.machine_status import Manner
from fivespot.core.decision.actions import SetLabels
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.node.lease import lease_end, renewal_due_at
from fivespot.core.decision.observation import NodeView
from fivespot.core.instant import to_unix_seconds
from fivespot.core.names import AWAKE_UNTIL_ANNOTATION
from fivespot.core.protocol import keys


def awake_upkeep(context: ReconcileContext) -> tuple[tuple[SetLabels, ...], tuple[datetime, ...]]:
    """Return the action that sets, renews or removes the label `awake-until`, and when to renew it next.

    With `spec.reclaim.keepAwake`, the agent keeps the host from sleeping until that time. The time runs out
    if no controller renews it. At the end of a loan nothing is returned: the patch that ends the loan
    removes the label.
    """
    node = context.joined_node
    spec = context.machine.spec
    now = context.now
    if node is None or spec is None or not context.loan_goes_on or context.paused_by is not None:
        return (), ()
    if context.target.manner is Manner.NOW:
        return (), ()  # an urgent removal must not wait for a write of this label
    if spec.reclaim is None or not spec.reclaim.keep_awake:
        removal = _set_awake_until(node, None) if AWAKE_UNTIL_ANNOTATION in node.labels else ()
        return removal, ()
    present = keys.AWAKE_UNTIL.value_on(node)
    wanted = lease_end(present, now, context.policy)
    if wanted != present:
        return _set_awake_until(node, str(to_unix_seconds(wanted))), ()
    # `renew_marks` is false in a simulation, where the label never expires.
    renewals = (renewal_due_at(wanted),) if context.policy.renew_marks else ()
    return (), renewals


def _set_awake_until(node: NodeView, value: str | None) -> tuple[SetLabels, ...]:
    return (SetLabels(node=node.name, uid=node.uid, labels={AWAKE_UNTIL_ANNOTATION: value}),)
