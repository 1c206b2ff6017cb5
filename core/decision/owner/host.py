"""What a host says about its owner. Only a Node that stays registered can say anything between two loans."""

from datetime import datetime
from typing import Final, NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner import messages
from fivespot.core.protocol.request import RequestCause, cause_in


class HostReport(NamedTuple):
    """The report.

    Attributes:
        kept_until: the end of `5spot-agent request --until`; None if no such request applies.
        waiting: why `spec.reclaim.awayFor` keeps the Node closed; empty if it does not.
        is_read: whether the Node was read, so that it would show such a request.
        is_away: whether the agent has confirmed an absence of `awayFor` since the last loan.
        check_at: when the question may need its renewal, or when it or its answer expires.
    """

    kept_until: datetime | None = None
    waiting: str = ""
    is_read: bool = False
    is_away: bool = False
    check_at: datetime | None = None


SILENT: Final = HostReport()


def last_report(machine: MachineView, now: datetime) -> HostReport:
    """Return what status has of a Node that cannot be read."""
    until = stored_keeping(machine)
    intent = machine.intent
    waits = intent.away_for is not None and machine.status.decided_by == Decider.OWNER.value
    why = messages.unknown(intent.node_name) if waits else ""
    return HostReport(until if until and now < until else None, why)


def stored_keeping(machine: MachineView) -> datetime | None:
    """Return the end of `request --until` in status. 0.4.0 stored it only if it decided, and elsewhere."""
    status = machine.status
    if status.kept_until is not None or not machine.intent.node_name:
        return status.kept_until
    scheduled = condition(status.conditions, reasons.SCHEDULED)
    record = status.reclaim
    held = record is not None and record.state is not None and cause_in(record.reason) is RequestCause.KEEPING
    return (
        status.next_transition if held or (scheduled and scheduled.reason == reasons.KEPT_BY_OWNER) else None
    )
