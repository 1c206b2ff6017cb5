"""The condition AgentReady, and the taint of `spec.reclaim.requireAgent` (ADR/0048)."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.agent.heartbeat import digest_in, file_digest, is_owner_first
from fivespot.core.api import reasons
from fivespot.core.api.common import Condition, condition
from fivespot.core.api.scheduled_machine import Manner, NodeTaint, ScheduledMachineStatus, Taint, TaintEffect
from fivespot.core.decision import messages
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Absent, Unknown, value_of
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plan import ConditionState
from fivespot.core.decision.up.node_agent import agent_file
from fivespot.core.instant import later
from fivespot.core.names import AGENT_HEARTBEAT, AGENT_TAINT

AGENT_PROBLEMS: Final = frozenset({reasons.AGENT_NOT_SEEN, reasons.AGENT_SILENT, reasons.AGENT_OUTDATED})
"""The reasons that cause a Warning, and count in the gauge."""

_START: Final = timedelta(minutes=4)
"""How long an agent may take to start, which includes the pull of its image, or to get a new list."""
_UNREAD: Final = timedelta(minutes=2)
"""How long the condition stays True while the Node cannot be read, as after the start of a controller."""
_TAINT: Final = NodeTaint(key=AGENT_TAINT, effect=TaintEffect.NO_SCHEDULE)


@attrs.frozen
class Readiness:
    """The condition, or None if the machine has none; and when time alone changes it."""

    condition: ConditionState | None = None
    until: datetime | None = None


_NO_AGENT: Final = Readiness()


def agent_readiness(context: ReconcileContext) -> Readiness:
    """Return whether an agent watches for the programs in the spec."""
    spec = context.machine.spec
    if spec is None or not spec.kill_if_commands or _is_being_freed(context):
        return _NO_AGENT
    before = condition(context.status.conditions, reasons.AGENT_READY)
    if context.joined is not None:
        return _by_heartbeat(context, context.joined, file_digest(agent_file(spec.kill_if_commands)), before)
    if before is None or not isinstance(context.node, Unknown):
        return _NO_AGENT
    until = _unchanged_until(context, _UNREAD)
    if before.reason in AGENT_PROBLEMS or (until is not None and context.now < until):
        return Readiness((before.status, before.reason, before.message), until)
    return Readiness(("Unknown", context.node.reason, context.node.why))


def lacks_agent(status: ScheduledMachineStatus) -> bool:
    """Whether status reports an agent that is missing, silent, or has an old list."""
    found = condition(status.conditions, reasons.AGENT_READY)
    return found is not None and found.reason in AGENT_PROBLEMS


def agent_taints(context: ReconcileContext) -> tuple[NodeTaint, ...]:
    """Return the taints that the Node needs because of `requireAgent`."""
    spec = context.machine.spec
    if spec is None or spec.reclaim is None or not spec.reclaim.require_agent:
        return ()
    state = agent_readiness(context).condition
    return () if state is not None and state[0] == "True" else (_TAINT,)


def with_startup_taint(recorded: Sequence[Taint], node: NodeView) -> Sequence[Taint]:
    """Return our taints on a Node. The start-up taint is one of them, although the kubelet has set it."""
    found = [
        Taint(key=taint.key, value=taint.value, effect=taint.effect)
        for taint in node.taints
        if taint.key == AGENT_TAINT
    ]
    return [*(taint for taint in recorded if taint.key != AGENT_TAINT), *found] if found else recorded


def _is_being_freed(context: ReconcileContext) -> bool:
    """Whether a request of the agent could not free the host any sooner."""
    capi = value_of(context.capi)
    deleted = isinstance(context.capi, Absent) or (capi is not None and capi.metadata.deleting)
    return deleted or context.target.manner is Manner.NOW


def _by_heartbeat(
    context: ReconcileContext, node: NodeView, digest: str, before: Condition | None
) -> Readiness:
    value = node.annotations.get(AGENT_HEARTBEAT)
    if not value:
        problem = ("Unknown", reasons.AGENT_NOT_SEEN, messages.agent_not_seen(node.name))
        return _after_start(context, node, before, problem)
    # A heartbeat that this process found at its start may have any age. Until it changes, the stored reason counts.
    renewed = context.obs.heartbeat is None or context.obs.heartbeat.renewed
    stored = before.reason if before is not None else ""
    until = _unchanged_until(context, context.policy.agent_silent_after)
    if (until is not None and context.now >= until) or (not renewed and stored == reasons.AGENT_SILENT):
        return Readiness(("False", reasons.AGENT_SILENT, messages.agent_silent(node.name)))
    if digest_in(value) != digest:
        problem = ("False", reasons.AGENT_OUTDATED, messages.agent_outdated(node.name))
        found = _after_start(context, node, before, problem)
        return Readiness(found.condition, min(filter(None, (found.until, until)), default=None))
    if renewed or stored == reasons.AGENT_WATCHING:
        return Readiness(("True", reasons.AGENT_WATCHING, _watching(context, node, value)), until)
    return Readiness(_starting(node), until)


def _after_start(
    context: ReconcileContext, node: NodeView, before: Condition | None, problem: ConditionState
) -> Readiness:
    """Return the problem if the agent has had its time. The stored condition says since when the controller waits."""
    since = before.last_transition_time if before is not None and before.status == "Unknown" else None
    until = later(since or context.now.replace(microsecond=0), _START)
    if context.now >= until or (before is not None and before.reason in AGENT_PROBLEMS):
        return Readiness(problem)
    return Readiness(_starting(node), until)


def _watching(context: ReconcileContext, node: NodeView, heartbeat: str) -> str:
    spec = context.machine.spec
    if spec and spec.reclaim and spec.reclaim.owner_first and not is_owner_first(heartbeat):
        return messages.owner_not_first(node.name)
    return messages.agent_watching(node.name)


def _starting(node: NodeView) -> ConditionState:
    return "Unknown", reasons.AGENT_STARTING, messages.agent_starting(node.name)


def _unchanged_until(context: ReconcileContext, limit: timedelta | None) -> datetime | None:
    """Return when the heartbeat will have been the same for `limit`; None if that is not measured."""
    seen = context.obs.heartbeat
    return None if seen is None or limit is None else later(context.now, limit - seen.age)
