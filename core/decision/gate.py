"""Whether a wanted host may be lent now. Both ways ask before they create a Machine or open a Node.

The gate ends no loan: a host that is lent stays so until it is no longer wanted.
"""

from typing import Final, NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision import messages
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.want.verdict import announced_end, is_punctual


class Obstacle(NamedTuple):
    """Why a host is not lent yet.

    Attributes:
        if_stalled: what a user can do if this lasts; empty if the user has caused it, and knows.
        hands_off: whether the leftovers of an earlier loan must not be cleaned up either.
    """

    reason: str
    message: str
    if_stalled: str = ""
    hands_off: bool = False


def obstacle_to_loan(context: ReconcileContext) -> Obstacle | None:
    """Return why no loan may begin now; None if one may."""
    return next(filter(None, (rule(context) for rule in _RULES)), None)


def _paused(context: ReconcileContext) -> Obstacle | None:
    """Return an obstacle to a new loan if the machine is paused.

    An orphaned Node is left alone then, too (`hands_off`).
    """
    by = context.paused_by
    return Obstacle(reasons.PAUSED, messages.paused(by), hands_off=True) if by is not None else None


def _invalid(context: ReconcileContext) -> Obstacle | None:
    """Return an obstacle to a new loan if the spec is invalid.

    An orphaned Node is left alone then, too (`hands_off`).
    """
    problems = context.machine.problems
    if context.machine.spec is not None and not problems:
        return None
    text = str(problems[0]) if problems else messages.INVALID_SPEC
    return Obstacle(reasons.REFERENCES_INVALID, text, hands_off=True)


def _no_access(context: ReconcileContext) -> Obstacle | None:
    """Return an obstacle if the child cluster is out of reach, and the machine needs it.

    Reclaim requests, taints and a plain Node need the child cluster. A host is lent only if it can be taken
    back.
    """
    machine = context.machine
    unknown = context.obs.access_lost or context.no_access
    needed = (
        not context.is_reset or machine.intent.reclaim_enabled or (machine.spec and machine.spec.node_taints)
    )
    if unknown is None or not needed:
        return None
    return Obstacle(unknown.reason, messages.no_access(unknown.why), messages.RUN_DOCTOR)


def _answer_expired(context: ReconcileContext) -> Obstacle | None:
    """Return an obstacle if the provider's active answer is past its announced end.

    The owner may be at the desk by then.
    """
    end = announced_end(context.verdict, context.status)
    if end is None or context.now < end or context.target.decider is Decider.OVERRIDE:
        return None
    if not is_punctual(context.machine.intent.schedule):
        return None
    text = messages.answer_expired(context.spot.held_from, end)
    return Obstacle(reasons.PROVIDER_STALE, text, messages.RUN_DOCTOR)


_RULES: Final = (_paused, _invalid, _no_access, _answer_expired)
