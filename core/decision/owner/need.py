"""All causes for which the owner has the host. It is lent again only when none is left.

The decision derives this value in each reconcile, and the commands derive it from status.
"""

from datetime import datetime
from enum import Enum, auto
from typing import NamedTuple

from fivespot.core.api import reasons
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner import messages
from fivespot.core.decision.owner.ends import Ends, ends_of_hold, is_released
from fivespot.core.decision.owner.host import HostReport, last_report
from fivespot.core.decision.reclaim.messages import reclaim_held, reclaim_in_progress
from fivespot.core.decision.reclaim.request import held, in_progress
from fivespot.core.protocol.request import Request


class Why(Enum):
    """The kinds of causes, strongest first."""

    RECLAIM = auto()
    """A request, its reclaim, or the hold after it."""
    KEEPING = auto()
    """`5spot-agent request --until`."""
    PRESENCE = auto()
    """With `awayFor`, the owner is there, or no agent has said otherwise."""


class OwnerCause(NamedTuple):
    """One cause, in a sentence and with its ends."""

    why: Why
    message: str
    ends: Ends


class OwnerNeed(NamedTuple):
    """The causes, strongest first, and the report that they follow from."""

    causes: tuple[OwnerCause, ...]
    host: HostReport

    def cause(self, why: Why) -> OwnerCause | None:
        """Return the cause of this kind; None if it does not apply."""
        return next((it for it in self.causes if it.why is why), None) if self.causes else None

    @property
    def after_release(self) -> str:
        """The causes that no operator can end, in words; empty without one."""
        return "; ".join([it.message for it in self.causes if it.why is not Why.RECLAIM])

    @property
    def reason(self) -> str:
        """The reason of a condition for `after_release`."""
        return reasons.KEPT_BY_OWNER if self.host.kept_until else reasons.WAITING_FOR_OWNER

    def not_before(self, at: datetime | None) -> datetime | None:
        """Return the time of an announced loan, put off until the owner's end."""
        return at and max(at, self.host.kept_until or at)

    def with_keeping(self, text: str) -> str:
        """Return the message of another rule, with the end of `request --until` if there is one."""
        return f"{text}; {kept.message}" if (kept := self.cause(Why.KEEPING)) else text


def need_of(machine: MachineView, host: HostReport, requested: Request | None, now: datetime) -> OwnerNeed:
    """Return the need. `requested` is a request that starts a reclaim now."""
    record, intent, causes = machine.status.reclaim, machine.intent, []
    if requested is not None:
        text = messages.requested(requested.reason)
        causes.append(OwnerCause(Why.RECLAIM, text, ends_of_hold(machine, requested.reason)))
    elif record is not None and (in_progress(record) or (held(record) and not is_released(machine, now))):
        text = reclaim_in_progress(record.reason) if in_progress(record) else reclaim_held(record.reason)
        causes.append(OwnerCause(Why.RECLAIM, text, ends_of_hold(machine, record.reason)))
    if (until := host.kept_until) is not None:
        causes.append(OwnerCause(Why.KEEPING, messages.kept(intent.node_name, until), Ends(at=until)))
    if intent.away_for is not None and (until is not None or host.waiting):
        # A Node that is kept asks its agent only afterwards.
        text = messages.opens_when_away(intent.away_for.text) if until is not None else host.waiting
        causes.append(OwnerCause(Why.PRESENCE, text, Ends(absence=intent.away_for)))
    return OwnerNeed(tuple(causes), host)


def stored_need(machine: MachineView, now: datetime) -> OwnerNeed:
    """Return the need as far as status shows it. Only the Node can show that the owner is away."""
    away_for = machine.intent.away_for
    waiting = messages.opens_when_away(away_for.text) if away_for else ""
    return need_of(machine, last_report(machine, now)._replace(waiting=waiting), None, now)
