"""The order in which waiting machines are reconciled."""

from datetime import datetime
from enum import IntEnum
from typing import Final

from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.decision.actions import Decision, EventType, Group
from fivespot.core.decision.lending import is_lent, must_leave_now
from fivespot.core.decision.node.agent_features import announces_stop
from fivespot.core.decision.node.stop_work import HEAD_START
from fivespot.core.decision.observation import CapiMachineView, MachineView, NodeView, ProviderView
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.want.override import Override, is_mistyped_off, override_of
from fivespot.core.decision.ways import way_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import EXCLUDE_NODE_DRAINING


class Urgency(IntEnum):
    """How urgent a machine is, most urgent first."""

    NOW = 0
    """The kill switch and reclaims: a person waits for the host."""
    REMOVAL = 1
    """Removals that are due or under way: they have deadlines."""
    OPENING = 2
    """Nodes that are about to open. Behind a whole fleet, their agents' replies would expire."""
    CHANGE = 3
    """Machines with a known change, such as a new answer of their provider."""
    ROUTINE = 4
    """Machines without a known change, as after a start, and new ones that only lack their report."""


def urgency_of(
    machine: MachineView,
    node: NodeView | None = None,
    *,
    changed: bool = True,
    created: bool = False,
    released: bool = False,
    provider: ProviderView | None = None,
) -> Urgency:
    """Return the machine's priority in the work queue.

    `changed` says that the machine is enqueued because of a known change, and `created` that its CAPI Machine
    exists. `released` says that Cluster API is freeing the host, so that only the clean-up is left.
    """
    status = machine.status
    objects_show_loan = created or (node is not None and way_of(machine).shows_loan(machine, node))
    has_host = objects_show_loan or is_lent(status) or status.shutdown is not None
    owner_asks = has_host and (machine.intent.kill_switch or reclaims.is_requested(machine, node))
    if not released and must_leave_now(status, asked=owner_asks):
        return Urgency.NOW
    if status.shutdown is not None or machine.metadata.deleting:
        return Urgency.REMOVAL
    if has_host and (_may_have_to_leave(machine, provider) or is_host_stopping(node)):
        return Urgency.REMOVAL
    if changed and objects_show_loan and node is not None and way_of(machine).is_idle(machine, node):
        return Urgency.OPENING
    # If the CAPI Machine exists and the status does not say so yet, only a status write is left to do. No
    # host waits for that write, so it is routine.
    only_status_lags = created and not is_lent(status)
    return Urgency.CHANGE if changed and not only_status_lags else Urgency.ROUTINE


def is_host_stopping(node: NodeView | None) -> bool:
    """Whether the Node is still Ready, but its agent says that the host is about to sleep or shut down."""
    return node is not None and node.ready and announces_stop(node)


def _may_have_to_leave(machine: MachineView, provider: ProviderView | None) -> bool:
    """Whether the spec, an override or the provider suggests that the machine is not wanted.

    This is only an estimate to order the queue.
    """
    override = override_of(machine.metadata.annotations)
    return (
        not machine.intent.enabled
        or (isinstance(override, Override) and not override.active)
        or (isinstance(override, InvalidSpec) and is_mistyped_off(override))
        or (provider is not None and (provider.status or {}).get("active") is False)
    )


def only_reports_creation(stored: ScheduledMachineStatus, decision: Decision) -> bool:
    """Whether a decision has no action or warning, and only records a new Machine whose host has not joined.

    No host waits for that status write, so a busy controller may postpone it. `stored` is the status before
    the decision.
    """
    new = decision.status
    if decision.groups or any(event.severity is EventType.WARNING for event in decision.events):
        return False
    if new.shutdown is not None or new.node_ref is not None or new.reclaim != stored.reclaim:
        return False
    return new.phase == Phase.PENDING.value and is_lent(new) and not is_lent(stored)


URGENT_TIMEOUT: Final = 3.0
"""Seconds for which an urgent machine waits for a silent child cluster. The owner needs the host now."""


BORROWER_WRITE_TIMEOUT: Final = 0.15
"""Seconds to wait for a write that only borrowers need: a pod's DisruptionTarget, or a Node's labels."""
_LEAST_SYNC_TIMEOUT: Final = 5.0
_SYNC_TIMEOUT_PER_MACHINE: Final = 0.01


def sync_timeout(machines: int) -> float:
    """Return the seconds to wait for a watch or a child cluster to sync, in a fleet of this size.

    After that time, the decision reports a fault. The timeout grows with the fleet, because listing the
    objects of 10,000 machines at the start takes half a minute.
    """
    return max(_LEAST_SYNC_TIMEOUT, machines * _SYNC_TIMEOUT_PER_MACHINE)


def timeout_after_deletions(group: Group, policy: Policy, *, own: float, of_any_host: float) -> float:
    """Return what replaces `URGENT_TIMEOUT` for a group of writes while its cluster deletes pods.

    That cluster is slow, but in reach, and the writes may still be in our own queue. A time-out would end the
    kubelet's time (`node/kubelet_wait.py`). `own` and `of_any_host` are the seconds from the group's start to
    the last accepted deletion.
    """
    wanted = max(own + policy.pod_stop_wait.total_seconds(), of_any_host + URGENT_TIMEOUT)
    return max(URGENT_TIMEOUT, min(wanted, group.longest_wait.total_seconds()))


def seconds_to_yield(policy: Policy) -> float:
    """Return how long after its own deletions a machine may wait for those of other machines.

    The kubelet's time runs meanwhile, so the wait prolongs no reclaim. It is short, because the machine's
    second list may find a pod that the first one has missed.
    """
    return min(HEAD_START, policy.pod_stop_wait.total_seconds())


def is_cluster_silent(seconds_since_deletion: float) -> bool:
    """Whether a time-out shows a silent cluster. One that still deletes pods is only slow."""
    return round(seconds_since_deletion, 3) >= URGENT_TIMEOUT  # the timer may have been a moment early


def seconds_for_report(decision: Decision, now: datetime) -> float | None:
    """Return how long the write of a decision's status may take; None for the client's own limit.

    A status that only reports must not prolong the wait for the kubelet.
    """
    if decision.intent or not decision.stops_pods or decision.wake_at is None:
        return None
    return (decision.wake_at - now).total_seconds()


def leaves_without_drain(capi: CapiMachineView) -> bool:
    """Whether the Machine is being deleted with the annotation that makes Cluster API skip the drain.

    Cluster API is then already freeing the host, so the remaining clean-up is not urgent.
    """
    return capi.metadata.deleting and EXCLUDE_NODE_DRAINING in capi.metadata.annotations
