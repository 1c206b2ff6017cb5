"""What ends a cause for which the owner has the host, and whether a hold has ended (ADR/0065)."""

from datetime import datetime

import attrs

from fivespot.core.api.duration import Duration
from fivespot.core.api.machine_spec import Rejoin
from fivespot.core.api.machine_status import Reclaim, ReclaimState
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner import messages
from fivespot.core.decision.owner.host import HostReport
from fivespot.core.decision.reclaim.request import hold_until
from fivespot.core.names import RECLAIM_RELEASE
from fivespot.core.protocol.request import KEEP_REASON, PRESENCE_REASON, RequestCause, cause_in
from fivespot.core.times.instant import format_instant


@attrs.frozen(kw_only=True)
class Ends:
    """The events that end a hold, or another cause for which the owner has the host.

    The first one that happens counts. A release also ends any hold.

    Attributes:
        at: the time at which the cause ends.
        at_next_window: whether the provider's next window ends it.
        after_owner_away_for: how long the owner must be away to end it.
        when_keep_expires: whether it ends at the time given to `5spot-agent request --until`.
    """

    at: datetime | None = None
    at_next_window: bool = False
    after_owner_away_for: Duration | None = None
    when_keep_expires: bool = False

    @property
    def owner_condition_text(self) -> str:
        """A phrase for what the owner does to end the cause; empty if the owner has no part in that.

        It is "the owner has been away for 30m", or "the time that the owner has named".
        """
        if self.after_owner_away_for:
            return messages.away(self.after_owner_away_for.text)
        if self.when_keep_expires:
            return messages.NAMED_TIME
        return ""

    @property
    def ends_clause(self) -> str:
        """The words that follow "this ends" in a message; empty if the end does not depend on the owner.

        They are "when the owner has been away for 30m", or "at the time that the owner has named".
        """
        if self.after_owner_away_for:
            return f"when {self.owner_condition_text}"
        if self.when_keep_expires:
            return f"at {self.owner_condition_text}"
        return ""

    @property
    def reason_for_host(self) -> str | None:
        """The reason to write in the hold's copy on the Node. It reveals only what ends the hold.

        Borrowers can read Nodes, so the request's own reason, which may name a program, is left out.
        """
        if self.after_owner_away_for:
            return PRESENCE_REASON
        return KEEP_REASON if self.when_keep_expires else None


def ends_of_hold(machine: MachineView, reason: str | None) -> Ends:
    """Return the events that end the machine's hold, by the present spec.

    `reason` is that of the reclaim request. It shows whether the owner's presence or a keep caused the hold.
    """
    intent = machine.intent
    cause = cause_in(reason)
    is_plain_node = bool(intent.node_name)
    is_ended_by_absence = cause is RequestCause.PRESENCE and intent.absence_ends_hold
    return Ends(
        at=hold_until(machine),
        at_next_window=intent.rejoin is Rejoin.NEXT_WINDOW,
        after_owner_away_for=intent.away_for if is_ended_by_absence else None,
        when_keep_expires=is_plain_node and cause is RequestCause.KEEPING,
    )


def is_hold_over(machine: MachineView, now: datetime) -> bool:
    """Whether the stored hold is over, so that the machine may be lent again. False without a hold."""
    stored = machine.status.reclaim
    if stored is None or stored.state is not ReclaimState.HELD:
        return False
    release_annotation = machine.metadata.annotations.get(RECLAIM_RELEASE)
    ends = ends_of_hold(machine, stored.reason)
    return (
        (stored.observed_at is not None and release_annotation == format_instant(stored.observed_at))
        or not machine.intent.enabled
        or (ends.at is not None and now >= ends.at)
        or (ends.at_next_window and stored.window_opened_at is not None)
        or stored.owner_done_at is not None
    )


def follow_host(machine: MachineView, host: HostReport, hold: Reclaim, now: datetime) -> Reclaim:
    """Return the hold, with `ownerDoneAt` set if `host` reports the event that ends the hold.

    The next reconcile finds `ownerDoneAt` in status, and releases the hold.
    """
    ends = ends_of_hold(machine, hold.reason)
    owner_has_left = ends.after_owner_away_for and host.is_owner_away
    # A missing `kept_until` proves the end of the keep only if the Node was read.
    keep_has_ended = ends.when_keep_expires and host.is_read and host.kept_until is None
    return attrs.evolve(hold, owner_done_at=now) if owner_has_left or keep_has_ended else hold
