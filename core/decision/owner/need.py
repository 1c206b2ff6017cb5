"""All causes for which the owner has the host. It is lent again only when none is left.

The decision derives this value in each reconcile, and the commands derive it from status.
"""

from datetime import datetime
from typing import NamedTuple

from fivespot.core.api import reasons
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner import messages
from fivespot.core.decision.owner.ends import Ends, ends_of_hold, is_hold_over
from fivespot.core.decision.owner.host import HostReport, last_report
from fivespot.core.decision.reclaim.messages import reclaim_held, reclaim_in_progress
from fivespot.core.decision.reclaim.request import held, in_progress
from fivespot.core.protocol.request import Request


class OwnerCause(NamedTuple):
    """One cause for which the owner has the host: a sentence for people, and the events that end it."""

    message: str
    ending_events: Ends


class OwnerNeed(NamedTuple):
    """The causes for which the owner has the host, strongest first. Each is None if it does not apply.

    Attributes:
        reclaim: a request, its reclaim, or the hold after it.
        keep_cause: a keep, which the owner sets with `5spot-agent request --until`.
        presence_cause: with `awayFor`, the owner is there, or no agent has said otherwise.
        host: the host's report, from which `keep_cause` and `presence_cause` are derived.
    """

    reclaim: OwnerCause | None
    keep_cause: OwnerCause | None
    presence_cause: OwnerCause | None
    host: HostReport

    @property
    def causes_after_release_text(self) -> str:
        """The causes that remain after an operator releases the hold, in words; empty without any."""
        return "; ".join([cause.message for cause in (self.keep_cause, self.presence_cause) if cause])

    @property
    def reason(self) -> str:
        """A condition's `reason` if no hold applies: the owner keeps the host, or else is not yet away."""
        return reasons.KEPT_BY_OWNER if self.keep_cause else reasons.WAITING_FOR_OWNER


def postponed_past_keep(kept_until: datetime | None, at: datetime | None) -> datetime | None:
    """Return `at`, postponed to the end of the owner's keep if that is later; None if `at` is None."""
    if at is None or kept_until is None:
        return at
    return max(at, kept_until)


def loan_after_keep(
    kept_until: datetime | None, at: datetime | None, *, is_active: bool, changes_at: datetime | None
) -> datetime | None:
    """Return when a loan that is announced for `at` can begin, postponed to the end of the owner's keep.

    With a keep, return None unless the schedule is known to be active at the resulting time. A provider
    announces only its next change, so nothing is known after `changes_at`.

    Args:
        kept_until: the end of `request --until`.
        at: when the rule that now keeps the machine out ends.
        is_active: the answer of the schedule, or of an override that replaces it.
        changes_at: when that answer changes next.
    """
    at = postponed_past_keep(kept_until, at)
    if at is None or kept_until is None:
        return at
    if is_active:
        is_still_active = changes_at is None or at < changes_at
        return at if is_still_active else None
    # An inactive schedule is known to be active only at the moment of its next change.
    begins_as_schedule_opens = at == changes_at
    return at if begins_as_schedule_opens else None


def need_of(machine: MachineView, host: HostReport, requested: Request | None, now: datetime) -> OwnerNeed:
    """Return all causes for which the owner has the host. `requested` is a request that starts a reclaim."""
    record = machine.status.reclaim
    intent = machine.intent
    reclaim = keeping = presence = None
    if requested is not None:
        reclaim = OwnerCause(messages.requested(requested.reason), ends_of_hold(machine, requested.reason))
    elif record is not None and in_progress(record):
        reclaim = OwnerCause(reclaim_in_progress(record.reason), ends_of_hold(machine, record.reason))
    elif record is not None and held(record) and not is_hold_over(machine, now):
        reclaim = OwnerCause(reclaim_held(record.reason), ends_of_hold(machine, record.reason))
    if (until := host.kept_until) is not None:
        keeping = OwnerCause(messages.kept(intent.node_name, until), Ends(at=until))
    if intent.away_for is not None and (keeping or host.waiting):
        # `host.waiting` says why `awayFor` keeps the Node closed now. During a keep, the controller does not
        # ask the agent whether the owner is away, so say only that the Node will open when the owner is away.
        text = messages.opens_when_away(intent.away_for.text) if keeping else host.waiting
        presence = OwnerCause(text, Ends(after_owner_away_for=intent.away_for))
    return OwnerNeed(reclaim, keeping, presence, host)


def stored_need(machine: MachineView, now: datetime) -> OwnerNeed:
    """Return the causes for which the owner has the host, from status alone.

    With `awayFor`, the owner counts as present: only the Node can show that the owner is away.

    The commands use the result to explain why a host stays out.
    """
    away_for = machine.intent.away_for
    waiting = messages.opens_when_away(away_for.text) if away_for else ""
    return need_of(machine, last_report(machine, now)._replace(waiting=waiting), requested=None, now=now)
