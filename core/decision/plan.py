"""The plan of one reconcile: the state of the machine, its reason, and the actions. `report.py` derives the status from it."""

from datetime import datetime
from typing import TypeAlias

import attrs

from fivespot.core.api.scheduled_machine import (
    LastNode,
    NodeReference,
    Provisioning,
    Reclaim,
    Shutdown,
    Taint,
)
from fivespot.core.decision.actions import Action, Event, Group, Part
from fivespot.core.decision.phase import State

ConditionState: TypeAlias = tuple[str, str, str]
"""Status, reason and message of a condition."""


@attrs.frozen(kw_only=True)
class Taints:
    """What status reports about the Node's taints: those that we applied, and the condition (None for no condition)."""

    applied: tuple[Taint, ...]
    condition: ConditionState | None


@attrs.define(kw_only=True, eq=False)
class Plan:
    """The result of one reconcile. Not frozen, for speed.

    Attributes:
        state: None keeps the stored phase, for example because something could not be read.
        reason: the reason of the Ready condition.
        message: one sentence: the state of the machine, or what it waits for.
        remedy: the end of the message: how a user can end the wait. It is also shown if a step fails.
        if_stalled: what a user can do if this wait lasts too long (`status/progress.py`); empty if the plan does not wait.
        clear: whether to clear references, Node, provider id and taints, because nothing exists.
        shutdown, reclaim, provisioning, last_node, node_ref: the new values of these parts of status.
        machine_ready: the MachineReady condition; None for False with the reason and the message of this plan.
        scheduled: the message of the Scheduled condition; empty for the target's own sentence.
        taints: None keeps the stored taints and their condition.
        write_status: False leaves the write to the next reconcile, which has more to report.
        wakes: when to requeue the machine, because time alone could change the decision.
        confirm: parts to read live before the next decision. If there are any, the rest of the plan is ignored.
    """

    state: State | None
    reason: str
    message: str
    remedy: str = ""
    if_stalled: str = ""
    groups: tuple[Group, ...] = ()
    events: tuple[Event, ...] = ()
    clear: bool = False
    shutdown: Shutdown | None = None
    reclaim: Reclaim | None = None
    provisioning: Provisioning | None = None
    last_node: LastNode | None = None
    node_ref: NodeReference | None = None
    machine_ready: ConditionState | None = None
    scheduled: str = ""
    taints: Taints | None = None
    write_status: bool = True
    wakes: tuple[datetime, ...] = ()
    confirm: tuple[Part, ...] = ()


def ask(*parts: Part) -> Plan:
    """Return a plan that only asks for live reads of these parts."""
    return Plan(state=None, reason="", message="", confirm=parts)


def required(*actions: Action) -> Group:
    """Return a group that must succeed before the next one starts."""
    return Group(actions=actions)


def best_effort(*actions: Action) -> Group:
    """Return a group whose failure does not stop the next one."""
    return Group(actions=actions, required=False)


def groups_of(*groups: Group | None) -> tuple[Group, ...]:
    """Return the groups that have actions."""
    return tuple(group for group in groups if group is not None and group.actions)
