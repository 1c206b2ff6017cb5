"""What a host reports about its owner. Between two loans, only a plain Node can report anything."""

from datetime import datetime
from typing import Final, NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner import messages
from fivespot.core.protocol.request import RequestCause, cause_in


class HostReport(NamedTuple):
    """What a plain Node and its agent report about the owner of the host.

    Attributes:
        kept_until: the end of `5spot-agent request --until`; None if no such request applies.
        waiting: why `spec.reclaim.awayFor` keeps the Node closed; None if it does not.
        is_read: whether the Node was read, so that it would show such a request.
        is_owner_away: whether the agent has confirmed an absence of `awayFor` since the last loan.
        check_at: when to requeue: `wanted-until` may need its renewal then, or it or the agent's reply
            expires.
    """

    kept_until: datetime | None = None
    waiting: str | None = None
    is_read: bool = False
    is_owner_away: bool = False
    check_at: datetime | None = None


EMPTY_HOST_REPORT: Final = HostReport()


def last_report(machine: MachineView, now: datetime) -> HostReport:
    """Rebuild from status the last known report about the host's owner, for a Node that cannot be read."""
    kept_until = stored_kept_until(machine)
    if kept_until is not None and now >= kept_until:
        kept_until = None
    intent = machine.intent
    waits_for_owner = intent.away_for is not None and machine.status.decided_by == Decider.OWNER.value
    presence_unknown_text = messages.unknown(intent.node_name) if waits_for_owner else None
    return HostReport(kept_until=kept_until, waiting=presence_unknown_text)


def stored_kept_until(machine: MachineView) -> datetime | None:
    """Return the end of the owner's `request --until` according to status; None without one.

    Stored format 5 has no `status.keptUntil`: while a keep holds the machine out, its end is in
    `nextTransition`.
    """
    status = machine.status
    if status.kept_until is not None or not machine.intent.node_name:
        return status.kept_until
    scheduled = condition(status.conditions, reasons.SCHEDULED)
    record = status.reclaim
    is_reclaimed_for_keep = (
        record is not None and record.state is not None and cause_in(record.reason) is RequestCause.KEEPING
    )
    is_reported_as_kept = scheduled is not None and scheduled.reason == reasons.KEPT_BY_OWNER
    return status.next_transition if is_reclaimed_for_keep or is_reported_as_kept else None
