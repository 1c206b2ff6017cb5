"""The condition AgentReady: whether an agent watches for everything that the spec names (ADR/0048)."""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import Condition, condition
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.api.machine_status import Manner
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.node import messages
from fivespot.core.decision.node.agent_features import (
    announces_stop,
    features_to_confirm,
    is_asked,
    watches_nothing,
    watches_programs_of_spec,
)
from fivespot.core.decision.node.owner_first import owner_first_condition
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plan import ConditionState
from fivespot.core.protocol import keys
from fivespot.core.protocol.features import KEEP_AWAKE, LOAD, UNLOCK, AgentFeature
from fivespot.core.protocol.heartbeat import Heartbeat, OwnerReport
from fivespot.core.times.instant import add_clamped

_REASON_OF_FAILURE: Final[Mapping[AgentFeature, str]] = {
    UNLOCK: reasons.AGENT_WITHOUT_LOGIND,
    KEEP_AWAKE: reasons.AGENT_WITHOUT_LOGIND,
    LOAD: reasons.AGENT_WITHOUT_LOAD,
}
"""The features without which an agent is not ready. The failure of another harms no owner and no pod."""
AGENT_PROBLEMS: Final = frozenset(
    {reasons.AGENT_NOT_SEEN, reasons.AGENT_SILENT, reasons.AGENT_OUTDATED, *_REASON_OF_FAILURE.values()}
)
"""The reasons that cause a Warning, and count in the gauge."""
OWNER_UNSEEN_REASONS: Final = AGENT_PROBLEMS | {reasons.LOCK_NOT_REPORTED}
"""With these reasons, no agent can say that the owner is away."""

_START_TIMEOUT: Final = timedelta(minutes=4)
"""How long an agent may take to start, which includes the pull of its image, or to get a new list."""
_UNREADABLE_NODE_GRACE: Final = timedelta(minutes=2)
"""How long the condition stays True while the Node cannot be read, as after the start of a controller."""
_FIRST_LOCK_TIMEOUT: Final = timedelta(hours=4)
"""How long a desktop that has reported no lock may keep its Node closed without a Warning."""
PROBE_INTERVAL: Final = timedelta(seconds=5)
"""The time between two probes of a cluster."""
_PROBE_LEAD: Final = timedelta(seconds=30)
"""How long before a heartbeat expires the probes begin. A healthy agent has renewed it by then."""


@attrs.frozen
class Readiness:
    """The conditions AgentReady and OwnerFirst; None stands for no condition.

    `until` is when AgentReady may change through time alone. `watches_for_owner` says that a living agent has
    confirmed the spec's programs and triggers. AgentReady needs more, such as the sleep lock of `keepAwake`.
    `overdue_node` is that of `Decision`.
    """

    condition: ConditionState | None = None
    until: datetime | None = None
    owner_first: ConditionState | None = None
    watches_for_owner: bool = False
    overdue_node: str = ""


_NO_AGENT: Final = Readiness()


def agent_readiness(context: ReconcileContext) -> Readiness:
    """Return the condition AgentReady.

    While the Node cannot be read, a stored problem stays, and any other stored state stays for a short time.
    The result is empty if no agent is needed now.
    """
    spec = context.machine.spec
    if spec is None or not spec.has_agent or not _is_agent_needed_now(context):
        return _NO_AGENT
    stored = condition(context.status.conditions, reasons.AGENT_READY)
    if context.joined_node is not None:
        readiness = _readiness_from_heartbeat(context, context.joined_node, spec, stored)
        if _needs_probes(context, context.joined_node, stored):
            readiness = attrs.evolve(readiness, overdue_node=context.joined_node.name)
        if _watches_for_owner(context, context.joined_node, spec, readiness):
            return attrs.evolve(readiness, watches_for_owner=True)
        return _with_taint_in_message(readiness) if has_stopped_watching(context) else readiness
    if stored is None or not isinstance(context.node, Unknown):
        return _NO_AGENT
    until = _heartbeat_expiry(context, _UNREADABLE_NODE_GRACE)
    if stored.reason in AGENT_PROBLEMS or (until is not None and context.now < until):
        return Readiness(ConditionState(stored.status, stored.reason, stored.message), until)
    return Readiness(ConditionState("Unknown", context.node.reason, context.node.why))


def _watches_for_owner(
    context: ReconcileContext, node: NodeView, spec: ScheduledMachineSpec, readiness: Readiness
) -> bool:
    beat = keys.HEARTBEAT.value_on(node)
    reason = readiness.condition.reason if readiness.condition is not None else ""
    if beat is None or beat.host_stops or reason == reasons.AGENT_SILENT:
        return False
    if reason == reasons.AGENT_STARTING and _may_heartbeat_be_old(context):
        return False
    return watches_programs_of_spec(spec, beat) and beat.fulfilled.issuperset(spec.triggers)


def has_stopped_watching(context: ReconcileContext) -> bool:
    """Whether the agent of a lent host reports that it watches for nothing, or that the host stops."""
    spec = context.machine.spec
    node = context.joined_node
    return (
        spec is not None
        and spec.has_agent
        and context.loan_goes_on
        and node is not None
        and (watches_nothing(node) or announces_stop(node))
    )


def _with_taint_in_message(readiness: Readiness) -> Readiness:
    state = readiness.condition
    if state is None or state.status == "True":
        return readiness
    text = f"{state.message}; {messages.WATCHES_NOTHING}"
    return attrs.evolve(readiness, condition=ConditionState(state.status, state.reason, text))


def _is_agent_needed_now(context: ReconcileContext) -> bool:
    """Whether AgentReady matters now: the agent could free the host sooner, or could open a closed Node."""
    if context.may_keep_host:
        # The host is lent, or may be. An urgent removal (`NOW`) already frees the host as fast as possible.
        return context.target.manner is not Manner.NOW
    node = context.joined_node
    # A closed Node opens when its agent answers the controller's ask: the owner is away.
    return node is not None and node.ready and is_asked(node, context.now)


def _readiness_from_heartbeat(
    context: ReconcileContext, node: NodeView, spec: ScheduledMachineSpec, stored: Condition | None
) -> Readiness:
    beat = keys.HEARTBEAT.value_on(node)
    starting = ConditionState("Unknown", reasons.AGENT_STARTING, messages.agent_starting(node.name, spec))
    paused = context.paused_by is not None
    if beat is None:
        text = messages.agent_not_seen(node.name, spec, lent=context.loan_goes_on, paused=paused)
        problem = ConditionState("Unknown", reasons.AGENT_NOT_SEEN, text)
        return _starting_or_problem(context, stored, starting, problem)
    stored_reason = stored.reason if stored is not None else ""
    silent_at = _silence_check_at(context)
    has_timed_out = silent_at is not None and context.now >= silent_at
    if has_timed_out or _is_still_silent(context, stored):
        text = messages.agent_silent(node.name, spec, lent=context.loan_goes_on, paused=paused)
        return Readiness(ConditionState("False", reasons.AGENT_SILENT, text))
    if beat.host_stops:
        return Readiness(
            ConditionState("Unknown", reasons.AGENT_STARTING, messages.host_stops(node.name)), silent_at
        )
    if text := _config_mismatch(node, spec, beat):
        problem = ConditionState("False", reasons.AGENT_OUTDATED, text)
        outdated = _starting_or_problem(context, stored, starting, problem)
        return Readiness(outdated.condition, _earliest(outdated.until, silent_at))
    if failure := _feature_failure(node, spec, beat):
        return Readiness(failure, silent_at)
    check_at = silent_at
    if beat.owner_report is OwnerReport.LOCK_UNREPORTED and not context.loan_goes_on:
        # Until the desktop reports its first screen lock, the owner counts as away only after a logout.
        # Warn if that first lock is overdue.
        warn_at = _lock_overdue_at(context, stored)
        if warn_at <= context.now:
            text = messages.lock_not_reported(node.name)
            return Readiness(ConditionState("False", reasons.LOCK_NOT_REPORTED, text), silent_at)
        check_at = _earliest(silent_at, warn_at)
    if stored_reason != reasons.AGENT_WATCHING and _may_heartbeat_be_old(context):
        return Readiness(starting, check_at)  # only a new heartbeat proves that the agent runs
    return _watching_readiness(node, spec, beat, check_at)


def _silence_check_at(context: ReconcileContext) -> datetime | None:
    """Return when to look at the heartbeat again; None for never. If that time has come, the agent is silent.

    An agent is silent only if its cluster has answered for the whole period, and once after its end.
    """
    limit = context.policy.agent_silent_after
    expiry = _heartbeat_expiry(context, limit)
    answers = context.obs.cluster_answers
    if limit is None or expiry is None or answers is None:
        return expiry
    if not _is_overdue(context):
        return expiry - _PROBE_LEAD
    period_ends = max(expiry, add_clamped(context.now, limit - answers.lasting))
    if answers.last_ago is not None and answers.last_ago <= context.now - period_ends:
        return period_ends
    return add_clamped(max(period_ends, context.now), PROBE_INTERVAL)


def _is_overdue(context: ReconcileContext) -> bool:
    expiry = _heartbeat_expiry(context, context.policy.agent_silent_after)
    return expiry is not None and expiry - context.now <= _PROBE_LEAD


def _is_still_silent(context: ReconcileContext, stored: Condition | None) -> bool:
    """Whether status reports a silent agent, and no heartbeat has come since. That needs no further probe."""
    if stored is None or stored.reason != reasons.AGENT_SILENT:
        return False
    expiry = _heartbeat_expiry(context, context.policy.agent_silent_after)
    return _may_heartbeat_be_old(context) or (expiry is not None and context.now >= expiry)


def _needs_probes(context: ReconcileContext, node: NodeView, stored: Condition | None) -> bool:
    if not _is_overdue(context) or _is_still_silent(context, stored):
        return False
    return keys.HEARTBEAT.value_on(node) is not None


def _may_heartbeat_be_old(context: ReconcileContext) -> bool:
    """Whether this controller has not yet seen the agent renew the heartbeat, which may then have any age.

    If the observation has no measurement of the heartbeat's age, the heartbeat counts as new.
    """
    measurement = context.obs.heartbeat
    return measurement is not None and not measurement.renewed


def _earliest(*times: datetime | None) -> datetime | None:
    return min((at for at in times if at is not None), default=None)


def _feature_failure(node: NodeView, spec: ScheduledMachineSpec, beat: Heartbeat) -> ConditionState | None:
    for feature in features_to_confirm(spec, node):
        if feature in _REASON_OF_FAILURE and not beat.confirms(feature):
            text = messages.agent_fails(node.name, feature)
            return ConditionState("False", _REASON_OF_FAILURE[feature], text)
    return None


def _lock_overdue_at(context: ReconcileContext, stored: Condition | None) -> datetime:
    is_warned_already = stored is not None and stored.reason == reasons.LOCK_NOT_REPORTED
    if is_warned_already:
        return context.now
    since = stored.last_transition_time if stored is not None and stored.status == "True" else None
    return add_clamped(since or context.now.replace(microsecond=0), _FIRST_LOCK_TIMEOUT)


def _config_mismatch(node: NodeView, spec: ScheduledMachineSpec, beat: Heartbeat) -> str:
    if not watches_programs_of_spec(spec, beat):
        return messages.agent_outdated(node.name)
    # `confirms` gives None for a feature that the heartbeat lists neither as working nor as failed.
    ignored = (feature for feature in features_to_confirm(spec, node) if beat.confirms(feature) is None)
    return next((messages.agent_ignores(node.name, feature) for feature in ignored), "")


def _starting_or_problem(
    context: ReconcileContext, stored: Condition | None, starting: ConditionState, problem: ConditionState
) -> Readiness:
    since = stored.last_transition_time if stored is not None and stored.status == "Unknown" else None
    until = add_clamped(since or context.now.replace(microsecond=0), _START_TIMEOUT)
    has_reported_problem = stored is not None and stored.reason in AGENT_PROBLEMS
    if context.now >= until or has_reported_problem:
        return Readiness(problem)
    return Readiness(starting, until)


def _watching_readiness(
    node: NodeView, spec: ScheduledMachineSpec, beat: Heartbeat, until: datetime | None
) -> Readiness:
    text = messages.agent_watching(node.name, spec)
    owner_first = owner_first_condition(node.name, spec, beat)
    if owner_first is not None:
        text = f"{text}, but {owner_first.message}"
    failures = [
        messages.agent_fails(node.name, feature)
        for feature in features_to_confirm(spec, node)
        if feature in beat.failed
    ]
    text = "; ".join((text, *failures))
    return Readiness(ConditionState("True", reasons.AGENT_WATCHING, text), until, owner_first)


def _heartbeat_expiry(context: ReconcileContext, limit: timedelta | None) -> datetime | None:
    """Return when the heartbeat will be `limit` old; None without a limit, or if its age is not measured."""
    heartbeat = context.obs.heartbeat
    return None if heartbeat is None or limit is None else add_clamped(context.now, limit - heartbeat.age)
