"""The plan of one step of a removal."""

from datetime import datetime
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Manner, Reclaim, Shutdown
from fivespot.core.decision.actions import Event, Group
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.messages import paused
from fivespot.core.decision.node import messages
from fivespot.core.decision.node.labels import withdraw_hours
from fivespot.core.decision.phase import Existence, Goal
from fivespot.core.decision.plan import Plan, best_effort, groups_of
from fivespot.core.decision.status_fields import last_node, node_reference, reclaim_record
from fivespot.core.times.instant import add_clamped

URGENT_REASON_PLACEHOLDER: Final = ""
"""The `reason` to pass in an urgent removal, where `leaving` sets EmergencyReclaim or KillSwitchActivated."""


def leaving(
    context: ReconcileContext,
    shutdown: Shutdown,
    reason: str,
    message: str,
    *groups: Group | None,
    wakes: tuple[datetime | None, ...] = (),
    events: tuple[Event, ...] = (),
    reclaim: Reclaim | None = None,
    remedy: str = "",
) -> Plan:
    """Return the plan for one step of a removal, with these groups of actions.

    `remedy` is advice that ends the message. `reclaim` replaces `status.reclaim` if it is given. The machine
    is requeued at the shutdown's deadline, and at each time in `wakes`. These times must be on the clock of
    `context.now_without_clock_jumps`.
    """
    if context.target.manner is Manner.NOW:
        reason = (
            reasons.EMERGENCY_RECLAIM if context.goal is Goal.RECLAIMED else reasons.KILL_SWITCH_ACTIVATED
        )
    node = value_of(context.node)
    return Plan(
        state=Existence.LEAVING,
        reason=reason,
        message=message,
        remedy=remedy,
        closes_node=True,
        groups=groups_of(*groups),
        events=events,
        shutdown=shutdown,
        reclaim=reclaim if reclaim is not None else reclaim_record(context),
        last_node=last_node(context, node),
        node_ref=node_reference(context, node),
        requeue_times=tuple(
            [
                add_clamped(at, context.obs.clock_set_by)
                for at in (shutdown.deadline, *wakes)
                if at is not None
            ]
        ),
    )


def wait_to_begin_removal(context: ReconcileContext, shutdown: Shutdown) -> Plan:
    """Return the plan for a removal that has to wait for the end of a pause, or for a slot to drain.

    Its only action removes the labels that promise pods more hours on the Node.
    """
    withdrawal = best_effort(*withdraw_hours(value_of(context.node)))
    if context.paused_by:
        return leaving(context, shutdown, reasons.PAUSED, paused(context.paused_by), withdrawal)
    return leaving(
        context, shutdown, reasons.WAITING_FOR_SLOT, messages.WAITING_FOR_DRAINING_SLOT, withdrawal
    )
