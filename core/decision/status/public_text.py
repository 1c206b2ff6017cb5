"""The message of a machine for Events and the log, built without the cause of a reclaim (ADR/0072).

That cause may name the owner's program, and Kubernetes' role `view` reads Events. The message of a plan may
have it for as long as a request, a reclaim or a hold lasts, so no Event quotes the plan in that time.
"""

from fivespot.core.api import reasons
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.plan import Plan
from fivespot.core.decision.returned import hold_message
from fivespot.core.decision.status import messages


def message_without_cause(context: ReconcileContext, plan: Plan) -> str | None:
    """Return the text that replaces the plan's message; None if that message cannot name a cause."""
    if context.facts.owner_need.reclaim is None or plan.reports_failure:
        return None
    if plan.reason == reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE and plan.reclaim is not None:
        return hold_message(context, plan.reclaim, names_cause=False)
    return messages.see_status(reasons.row_of(plan.reason).meaning)
