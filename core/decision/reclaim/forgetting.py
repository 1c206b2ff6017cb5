"""What `status.reclaim` keeps of past reclaims if the controller runs with `--no-history` (ADR/0072).

Past reclaims show when an owner works, and with which program. No rule reads their reasons. Their times stay
while a rule needs them: the back-off, the warning of repeated reclaims, and the proof that a hold is over.
"""

from datetime import datetime, timedelta
from typing import Final, NamedTuple

import attrs

from fivespot.core.api.machine_status import Reclaim, ReclaimRecord
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.plan import Plan
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.names import RECLAIM_HOLD
from fivespot.core.times.instant import add_clamped

_SECOND: Final = timedelta(seconds=1)


class KeptReclaim(NamedTuple):
    """The `status.reclaim` to store, and when the next entry of its history expires."""

    reclaim: Reclaim | None
    expires_at: datetime | None = None


def kept_reclaim(context: ReconcileContext, plan: Plan) -> KeptReclaim:
    """Return the plan's `status.reclaim`; with `--no-history`, only the parts that a rule still needs."""
    reclaim = plan.reclaim
    # The hold that follows a reclaim in progress reads the history, however long the removal takes.
    if context.obs.keeps_record is not False or reclaim is None or reclaims.in_progress(reclaim):
        return KeptReclaim(reclaim)
    kept = []
    expiries = []
    for entry in reclaim.history:
        is_last = entry is reclaim.history[-1]
        expires_at = _expires_at(context, entry, is_last=is_last)
        if expires_at > context.now:
            expiries.append(expires_at)
        if expires_at > context.now or (is_last and _needs_last_entry(context, reclaim)):
            kept.append(attrs.evolve(entry, reason=None))
    if reclaim.state is None and plan.nothing_exists:
        # The time of a stale request is needed only while the Machine exists for which it was removed.
        reclaim = Reclaim()
    reclaim = attrs.evolve(reclaim, history=tuple(kept))
    return KeptReclaim(None if reclaim == Reclaim() else reclaim, min(expiries, default=None))


def _expires_at(context: ReconcileContext, entry: ReclaimRecord, *, is_last: bool) -> datetime:
    ends = []
    if entry.observed_at is not None:
        # A reclaim at the very end of the window still counts as rapid.
        ends.append(add_clamped(entry.observed_at, context.policy.rapid_reclaim_window + _SECOND))
    if is_last and (back_off_end := reclaims.back_off_ends_at(context.machine, entry)):
        ends.append(back_off_end)
    return max(ends, default=context.now)


def _needs_last_entry(context: ReconcileContext, reclaim: Reclaim) -> bool:
    """Whether the last reclaim's hold lasts, or a copy of that hold or its request may be left over.

    Without the entry, such a copy would restore the hold, and such a request would start another reclaim.
    """
    if reclaims.held(reclaim) or RECLAIM_HOLD in context.machine.metadata.annotations:
        return True
    node = value_of(context.obs.node)
    if isinstance(context.obs.node, Unknown) or (node is not None and RECLAIM_HOLD in node.annotations):
        return True
    request = reclaims.request_on(value_of(context.obs.last_node))
    return request is not None and reclaims.may_be_handled(request, reclaim)
