"""The condition Progressing: a deadline for each wait that has none. It counts from the transition time."""

from datetime import datetime

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.plan import ConditionState, Plan
from fivespot.core.texts.commands import with_ending
from fivespot.core.times.instant import add_clamped


def stalls_at(context: ReconcileContext, plan: Plan) -> datetime | None:
    """Return when the plan's wait counts as stalled; None if it does not wait, or is paused on purpose."""
    if not plan.remedy_if_stalled or context.paused_by is not None:
        return None
    stored = condition(context.status.conditions, reasons.PROGRESSING)
    if stored is not None and stored.status == "False":
        return context.now  # Progressing=False means that the wait has already stalled
    waiting_since = stored.last_transition_time if stored is not None else None
    return add_clamped(waiting_since or context.now.replace(microsecond=0), context.policy.stalled_after)


def progress_condition(context: ReconcileContext, plan: Plan) -> ConditionState | None:
    """Return the condition Progressing; None if the plan waits for nothing, or is paused.

    It is True during a wait, and False, with advice for the user, once the wait has lasted too long.
    """
    deadline = stalls_at(context, plan)
    if deadline is None:
        return None
    if context.now < deadline:
        return ConditionState("True", plan.reason, plan.message)
    return ConditionState("False", reasons.STALLED, with_ending(plan.message, f". {plan.remedy_if_stalled}"))
