"""What the author of a pod learns when we end it: the condition DisruptionTarget, and an Event (ADR/0055).

A Job's failure policy can ignore a pod with this condition.
"""

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import ObjectReference
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.actions import DeletePod, Disruption, Event, EvictPod, PodEndCause
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.lending import owner_waits
from fivespot.core.decision.node import messages
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.names import GIVEN_UP_REASON
from fivespot.core.times.instant import format_instant

REPLACEMENT: Final = "Replacement"
"""`status.shutdown.cause` while the machine is wanted."""

_POD_END_CAUSE_BY_DRAIN: Final = {
    Decider.PROVIDER.value: PodEndCause.SCHEDULE,
    Decider.HELD.value: PodEndCause.SCHEDULE,
    Decider.NEVER_RESOLVED.value: PodEndCause.SCHEDULE,
    Decider.OWNER.value: PodEndCause.SCHEDULE,
    REPLACEMENT: PodEndCause.REPLACEMENT,
}


def cause_of_drain(context: ReconcileContext) -> PodEndCause:
    """Return why a Node is drained. Without a removal in status, it has come back without its Machine."""
    shutdown = context.status.shutdown
    if shutdown is None:
        return PodEndCause.LEFT_OVER
    return _POD_END_CAUSE_BY_DRAIN.get(shutdown.cause or "", PodEndCause.OPERATOR)


def cause_of_stop(context: ReconcileContext, node: NodeView) -> PodEndCause:
    """Return why the pods of a host are deleted at once: a reclaim, or the kill switch."""
    shutdown = context.status.shutdown
    status_names_kill_switch = shutdown is not None and shutdown.cause == Decider.KILL_SWITCH.value
    if status_names_kill_switch or context.machine.intent.kill_switch:
        return PodEndCause.KILL_SWITCH
    if owner_waits(context.machine, node):
        return PodEndCause.RECLAIM
    # One case remains: the machine is being deleted, and its kill switch was on but is off again. The removal
    # stays urgent, although status does not name the kill switch as its cause.
    return PodEndCause.KILL_SWITCH


def with_disruption_cause[A: (EvictPod, DeletePod)](
    actions: Iterable[A], cause: PodEndCause, node: NodeView, pods: Sequence[PodView]
) -> list[A]:
    """Return the evictions or deletions with `why` set: the cause and the message for the pod's author."""
    text = messages.pods_ended(node.name, cause, answers=node.reachable)
    pod_by_uid = {pod.uid: pod for pod in pods}
    holds_volumes = not node.reachable and bool(node.volumes_attached)

    def explanation(pod: PodView) -> Disruption:
        # The pod's claims are read only after its deletion, so the text states the rule.
        may_hold_job = holds_volumes and pod.may_be_given_up and bool(pod.claims)
        message = messages.with_volume_warning(text) if may_hold_job else text
        return Disruption(cause=cause, message=message, about=_event_target(pod))

    return [attrs.evolve(action, why=explanation(pod_by_uid[action.uid])) for action in actions]


def explanation_of_giving_up(pod: PodView, node: NodeView) -> Disruption:
    """Return what the author of a pod learns when the controller gives it up."""
    text = messages.pods_given_up(node.name)
    return Disruption(cause=PodEndCause.HOST_SILENT, message=text, about=_event_target(pod))


def given_up_status(why: Disruption, now: datetime) -> dict[str, Any]:
    """Return the patch of a pod's status that makes its Job replace it, without using a try."""
    conditions = [pod_condition(why, now)]
    return {"phase": "Failed", "reason": GIVEN_UP_REASON, "message": why.message, "conditions": conditions}


def pod_condition(why: Disruption, now: datetime) -> dict[str, Any]:
    """Return the condition DisruptionTarget, which the controller sets on a pod before it deletes the pod."""
    return {
        "type": "DisruptionTarget",
        "status": "True",
        "reason": "TerminationBy5Spot",
        "message": why.message,
        # Without the present time, Kubernetes' disruption controller would reset the condition as stale.
        "lastTransitionTime": format_instant(now.replace(microsecond=0)),
    }


def author_event(why: Disruption) -> Event:
    """Return the Event that tells a pod's author why we ended the pod.

    It names no pod, so that all pods of a Job on one Node share it.
    """
    return Event(reasons.PODS_DISRUPTED, why.message)


def _event_target(pod: PodView) -> ObjectReference:
    if (owner := pod.controller) is None:
        return ObjectReference(api_version="v1", kind="Pod", name=pod.name, uid=pod.uid)
    return ObjectReference(api_version=owner.api_version, kind=owner.kind, name=owner.name, uid=owner.uid)
