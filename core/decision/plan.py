"""The plan of one reconcile: state, reason and actions. `status/report.py` derives the status from it."""

from datetime import datetime
from typing import NamedTuple

import attrs

from fivespot.core.api.common import Condition, ObjectReference
from fivespot.core.api.machine_status import (
    LastNode,
    NodeReference,
    Provisioning,
    Reclaim,
    Shutdown,
    SpecCheck,
    Taint,
)
from fivespot.core.decision.actions import Action, Event, Group, Part
from fivespot.core.decision.phase import Existence


class ConditionState(NamedTuple):
    """What a condition says. `status` is True, False or Unknown."""

    status: str
    reason: str
    message: str

    def is_stored_in(self, stored: Condition | None) -> bool:
        """Whether a condition already says this, so that it needs neither a write nor an Event."""
        return stored is not None and (stored.status, stored.reason, stored.message) == self


@attrs.define(kw_only=True)
class Taints:
    """What status reports about the Node's taints: those that we applied, and the condition, if any."""

    applied: tuple[Taint, ...]
    condition: ConditionState | None


@attrs.frozen(kw_only=True)
class Findings:
    """The input of the status report that depends on the way of lending.

    A way leaves the fields that do not apply to it at their defaults.

    Attributes:
        machine_ref, bootstrap_ref, infrastructure_ref, provider_id, last_host, lent_since, spec_check: the
            new values of these fields of status.
        check_at: when the spec needs a dry run.
        references_condition: the condition ReferencesValid, if an object that the spec names has a problem.
        host_shared_text: why another machine or object has the same host; empty if none has.
        spec_accepted, host_reset: the conditions SpecAccepted and HostReset; None for no condition.
        node_stays: whether a Node is in the cluster although the host is not lent.
        has_cluster: whether the cluster exists, so that missing access to it matters between two loans.
    """

    machine_ref: ObjectReference | None = None
    bootstrap_ref: ObjectReference | None = None
    infrastructure_ref: ObjectReference | None = None
    provider_id: str | None = None
    last_host: str | None = None
    lent_since: datetime | None = None
    spec_check: SpecCheck | None = None
    check_at: datetime | None = None
    references_condition: ConditionState | None = None
    host_shared_text: str = ""
    spec_accepted: ConditionState | None = None
    host_reset: ConditionState | None = None
    node_stays: bool = False
    has_cluster: bool = False


@attrs.define(kw_only=True, eq=False)
class Plan:
    """What one reconcile wants to do, and the values from which the new status is derived.

    Attributes:
        state: what exists of the machine, which determines the phase. None keeps the stored phase, for
            example because something could not be read.
        reason: the reason of the Ready condition.
        message: one sentence: the state of the machine, or what it waits for.
        reports_failure: whether `message` is that of a failed step.
        remedy: the end of the message: how a user can end the wait. It is also shown if a step fails.
        remedy_if_stalled: what a user can do if this wait lasts too long (`status/progress.py`); empty if no
            wait.
        nothing_exists: whether nothing is left of the machine. Status then drops its references, Node,
            provider id and taints.
        shutdown, reclaim, provisioning, last_node, node_ref: the new values of these parts of status.
        machine_ready: the MachineReady condition; None for False with this plan's reason and message.
        node_removed: the NodeRemoved condition; None for no condition.
        disturbed: the NodeUndisturbed condition; None for no condition.
        scheduled: the message of the Scheduled condition; empty for the target's own sentence.
        taints: the taints to report in status. None keeps the stored taints and their condition.
        closes_node: whether the Node is leaving, or has to stay cordoned. Its upkeep does not open it then.
        stops_pods: see `Decision`.
        replace: whether the Machine has to be removed now, although it is wanted.
        write_status: whether to write status now. False leaves the write to the next reconcile, which has
            more to report.
        requeue_times: when to requeue the machine, because time alone could change the decision.
        parts_to_read: parts to read live before the next decision. With any, the rest of the plan is ignored.
    """

    state: Existence | None
    reason: str
    message: str
    reports_failure: bool = False
    remedy: str = ""
    remedy_if_stalled: str = ""
    groups: tuple[Group, ...] = ()
    events: tuple[Event, ...] = ()
    nothing_exists: bool = False
    shutdown: Shutdown | None = None
    reclaim: Reclaim | None = None
    provisioning: Provisioning | None = None
    last_node: LastNode | None = None
    node_ref: NodeReference | None = None
    machine_ready: ConditionState | None = None
    node_removed: ConditionState | None = None
    disturbed: ConditionState | None = None
    scheduled: str = ""
    taints: Taints | None = None
    closes_node: bool = False
    stops_pods: bool = False
    replace: bool = False
    write_status: bool = True
    requeue_times: tuple[datetime, ...] = ()
    parts_to_read: tuple[Part, ...] = ()


def read_live_first(*parts: Part) -> Plan:
    """Return a plan that only asks for live reads of these parts, where a stale cache could cause harm."""
    return Plan(state=None, reason="", message="", parts_to_read=parts)


def required(*actions: Action) -> Group:
    """Return a group of actions that must succeed before the next group of the plan starts."""
    return Group(actions=actions)


def best_effort(*actions: Action) -> Group:
    """Return a group of actions whose failure does not stop the next group of the plan."""
    return Group(actions=actions, required=False)


def groups_of(*groups: Group | None) -> tuple[Group, ...]:
    """Return the groups that have actions, for `Plan.groups`. None and empty groups are dropped."""
    return tuple(group for group in groups if group is not None and group.actions)
