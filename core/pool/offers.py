"""What one machine adds to the pool, from its stored status."""

from datetime import datetime
from typing import NamedTuple

import attrs

from fivespot.core.api.machine_spec import NodeTaint
from fivespot.core.api.machine_status import Decider, HostSize
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.owner.need import loan_after_keep, stored_need
from fivespot.core.decision.want.override import in_force, offer_changes_at, override_of
from fivespot.core.times.instant import NO_END

_WITHDRAWING_DECIDERS = (Decider.KILL_SWITCH.value, Decider.NO_CONSENT.value, Decider.CLUSTER_DELETING.value)


class Offer(NamedTuple):
    """Whether a machine offers its host now, and when that changes.

    Attributes:
        host: equal for machines that share a host.
        node_name: empty without a Node.
        changes_at: None if unknown.
        stays_with_owner: whether a keep or a hold outlasts the start. It stops all machines of the host.
        node_taints: `spec.nodeTaints`, which are no fault of its Node.
    """

    host: tuple[str, str]
    node_name: str
    size: HostSize | None
    is_on: bool
    changes_at: datetime | None
    stays_with_owner: bool = False
    node_taints: tuple[NodeTaint, ...] = ()


def stored_offer(machine: MachineView, node: NodeView | None, now: datetime) -> Offer | None:
    """Return a machine's offer; None if no schedule can lend its host.

    `node` is None if the machine has no Node, or may not touch it.
    """
    if _is_withdrawn(machine) or (machine.intent.node_name and node is None):
        return None
    is_on, changes_at = _announced(machine, now)
    if changes_at is not None and not now < changes_at < NO_END:
        changes_at = None
    starts_at = now if is_on else changes_at
    stays_with_owner = _stays_with_owner(machine, starts_at or NO_END, now)
    if stays_with_owner:
        is_on = False
        changes_at = None
    return Offer(
        host=(machine.metadata.namespace, machine.host or machine.metadata.name),
        node_name=node.name if node is not None else "",
        size=(node.size if node is not None else None) or machine.status.last_size,
        is_on=is_on,
        changes_at=changes_at,
        stays_with_owner=stays_with_owner,
        node_taints=machine.node_taints,
    )


def _is_withdrawn(machine: MachineView) -> bool:
    return (
        machine.spec is None
        or (machine.harm is not None and not is_lent(machine.status))
        or machine.metadata.deleting
        or machine.intent.kill_switch
        or not machine.intent.enabled
        or machine.status.decided_by in _WITHDRAWING_DECIDERS
    )


def _announced(machine: MachineView, now: datetime) -> tuple[bool, datetime | None]:
    status = machine.status
    if status.spot_schedule is None or not status.spot_schedule.resolved:
        # Status keeps the last announcement, but the machine does not change before its provider answers.
        status = attrs.evolve(status, next_activation=None, next_cleanup=None)
    is_active = bool(status.in_schedule)
    override = in_force(override_of(machine.metadata.annotations), now)
    if override is None or override.active:
        return is_active or override is not None, offer_changes_at(status, override)
    if override.until is None:
        return False, None
    # An override `off` postpones a loan as a keep does.
    planned_at = override.until if is_active else status.next_activation
    changes_at = offer_changes_at(status, override_on=None)
    return False, loan_after_keep(override.until, planned_at, is_active=is_active, changes_at=changes_at)


def _stays_with_owner(machine: MachineView, at: datetime, now: datetime) -> bool:
    """Whether a keep or a hold is known to last beyond `at`."""
    status = machine.status
    if status.kept_until is not None and status.kept_until > at:
        return True
    if status.reclaim is None or (hold := stored_need(machine, now).reclaim) is None:
        return False
    ends = hold.ending_events
    ends_with_next_window = ends.at_next_window and at > now
    may_end_by_owner = ends.after_owner_away_for is not None or ends.when_keep_expires
    return not (ends_with_next_window or may_end_by_owner or (ends.at is not None and ends.at <= at))
