"""When the controller asks the agent of a plain Node whether its owner is away (ADR/0065)."""

from datetime import datetime

import attrs

from fivespot.core import names
from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.node.agent_duties import is_asked
from fivespot.core.decision.node.lease import lease_end
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.reclaim.owner_hold import ends_by_absence
from fivespot.core.decision.want.target import Facts, offer_of
from fivespot.core.decision.want.verdict import OVERDUE, Verdict, announced_end, is_punctual
from fivespot.core.instant import LAST_SECOND, format_instant, from_seconds, later
from fivespot.core.protocol import keys
from fivespot.core.protocol.duties import AWAY_FOR


def unless_expired(facts: Facts, verdict: Verdict) -> Facts:
    """Return the facts of a closed Node. If its provider has died, the gate reports that, and no owner."""
    if facts.owner.reason != reasons.WAITING_FOR_OWNER or not _has_expired(facts, verdict):
        return facts
    return attrs.evolve(facts, owner=facts.owner._replace(reason="", message=""))


def marks_for(context: ReconcileContext, node: NodeView, *, ends_loan: bool) -> dict[str, str | None]:
    """Return the annotations about the owner that the Node should have. None removes one."""
    away_for = context.machine.intent.away_for
    marks = {
        names.AWAY_FOR: away_for.text if away_for else None,
        names.WANTED_UNTIL: _question(context, node),
    }
    if context.facts.owner.until is None:
        marks[names.KEPT_UNTIL] = None
    if marks[names.WANTED_UNTIL] is None:
        answered = (beat := keys.HEARTBEAT.on(node)) is not None and beat.confirms(AWAY_FOR)
        same = not answered and names.WANTED_UNTIL not in node.annotations
    else:
        same = is_asked(node, context.now) and marks[names.AWAY_FOR] == node.annotations.get(names.AWAY_FOR)
    if (ends_loan and away_for) or (not same and (ends_loan or not context.keeps_host)):
        # An answer counts only for its own question, and does not stay on the Node after it.
        marks[names.AGENT_HEARTBEAT] = None
    return marks


def _question(context: ReconcileContext, node: NodeView) -> str | None:
    """Return until when the agent has to answer; None unless only its answer can keep the Node closed.

    The end silences the agent also if no controller runs then.
    """
    intent, facts, record = context.machine.intent, context.facts, context.status.reclaim
    if intent.away_for is None or facts.owner.until is not None or not offer_of(facts).up:
        return None
    reason = record.reason if record is not None and context.target.decider is Decider.RECLAIM else None
    if (reason is not None and not ends_by_absence(intent, reason)) or _has_expired(facts, context.verdict):
        return None
    if (end := _end_of_offer(facts, context.verdict)) is not None and context.now < end:
        return format_instant(end)
    if not context.policy.label_hours:
        return format_instant(from_seconds(LAST_SECOND))
    return format_instant(lease_end(keys.WANTED_UNTIL.on(node), context.now))


def _end_of_offer(facts: Facts, verdict: Verdict) -> datetime | None:
    """Return when the machine's time has certainly ended; None if no end is announced."""
    offer, status = offer_of(facts), facts.obs.machine.status
    end = offer.until if offer.decider is Decider.OVERRIDE else announced_end(verdict, status)
    return later(end, OVERDUE).replace(microsecond=0) if end is not None else None


def _has_expired(facts: Facts, verdict: Verdict) -> bool:
    """Whether the gate lends nothing, because the provider's answer has ended. Some only estimate that."""
    end = _end_of_offer(facts, verdict)
    return end is not None and facts.now >= end and is_punctual(facts.obs.machine.intent.schedule)
