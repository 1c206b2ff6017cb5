"""Laws about the pods of a plain Node. Each returns whether it is broken.

No reset ends these pods, so only their kubelet can prove that the owner has the host back.
"""

from datetime import timedelta
from typing import TYPE_CHECKING, Final

from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import ReclaimState
from fivespot.core.decision import actions as act
from fivespot.core.decision.node.drain import controller_of
from fivespot.core.decision.observation import PodView
from tests.model.plain_node import owner_laws, states

if TYPE_CHECKING:
    from tests.model.life import Life

DRAIN: Final = timedelta(minutes=2)
_SECOND: Final = timedelta(seconds=1)


def unwanted(life: Life) -> list[PodView]:
    """Return the pods that must not stay on a closed Node, terminating or not."""
    pods = (pod for pod in life.fake.pods if not pod.daemon)
    return [pod for pod in pods if life.host_is_killed or pod.deleting or not pod.skips_drain]


def _name(pod: PodView) -> str:
    return f"{pod.namespace}/{pod.name}"


def _is_held(life: Life) -> bool:
    record = life.view.status.reclaim
    return record is not None and record.state is ReclaimState.HELD and life.wanted == "Disabled"


def _has_time_left(life: Life, pod: PodView) -> bool:
    """Whether a pod has arrived on the closed Node less than `nodeDrainTimeout` ago."""
    arrived = life.history.arrivals.get(pod.uid)
    return arrived is not None and life.now + _SECOND < arrived + DRAIN and not life.history.clock_was_set


# Actions, also those of `stop_work`


def no_pod_vanishes_before_its_kubelet_confirms(_life: Life, action: act.Action) -> bool:
    """A successor could run beside it."""
    return isinstance(action, act.EvictPod | act.DeletePod) and action.grace_seconds == 0


def no_loan_ends_with_time_left_for_a_sleeping_pod(life: Life, action: act.Action) -> bool:
    """A grace period begins only when the owner wakes the desk."""
    if not states.ends_loan(action) or life.fake.node.reachable:
        return False
    return not all(pod.forced or pod.shortened for pod in unwanted(life))


def each_pod_on_a_closed_node_has_its_own_time(life: Life, action: act.Action) -> bool:
    pod = states.ended_by(life.fake.pods, action)
    overdue = pod is not None and action.why.cause is act.PodEndCause.DRAIN_TIMEOUT
    return overdue and not life.lent and _has_time_left(life, pod)


def a_deleted_machine_ends_the_pods_first(life: Life, action: act.Action) -> bool:
    if not isinstance(action, act.RemoveFinalizer) or life.cache or not life.may_touch_node:
        return False
    return any(
        not pod.deleting or (pod.has_long_grace and _has_time_left(life, pod)) for pod in unwanted(life)
    )


def only_force_ends_a_pod_that_skips_drains(life: Life, action: act.Action) -> bool:
    """On a closed Node, only the kill switch does: an upgrade has to run also while a desk is held."""
    pod = states.ended_by(life.fake.pods, action)
    if life.cache or pod is None or not pod.skips_drain:
        return False
    forced = action.why.cause in (
        act.PodEndCause.RECLAIM,
        act.PodEndCause.KILL_SWITCH,
        act.PodEndCause.HOST_STOPS,
    )
    return not (forced if life.lent else life.host_is_killed)


def no_pod_of_a_wanted_and_lent_node_is_ended(life: Life, action: act.Action) -> bool:
    """With `awayFor`, a drain goes on until the agent has answered anew."""
    if not isinstance(action, act.EvictPod | act.DeletePod) or life.cache or not life.lent:
        return False
    if states.host_stops(life.fake.node):
        return False
    spot, asked = life.view.status.spot_schedule, states.is_asked_back(life.fake.node)
    if "away" in life.edits and not owner_laws.has_answered_anew(life):
        return False
    return life.wanted == "Active" and not asked and (spot is None or spot.ignored_answer is None)


# At rest, while the machine is in charge of its Node


def a_sleeping_desk_has_no_long_grace_period(life: Life) -> bool:
    if life.fake.node.reachable or life.wanted == "Active" or life.paused:
        return False
    return any(pod.has_long_grace for pod in unwanted(life))


def pods_on_a_closed_node_are_reported(life: Life) -> bool:
    if life.lent or not (pods := unwanted(life)):
        return False
    conditions = life.view.status.conditions
    found = condition(conditions, "NodeUndisturbed")
    if found is None or condition(conditions, "AsWanted").status == "True":
        return True
    if found.reason in ("ClosedTaintRemoved", "NodeOutOfService"):
        return False  # these come first
    if not life.fake.node.reachable and all(pod.deleting for pod in pods):
        return found.reason != "PodsWaitForHost" or not all(_name(pod) in found.message for pod in pods)
    return not any(_name(pod) in found.message or controller_of(pod) in found.message for pod in pods)


def no_pod_of_the_last_loan_is_blamed(life: Life) -> bool:
    """It has neither a toleration nor a `nodeName` that its author could remove."""
    found = condition(life.view.status.conditions, "NodeUndisturbed")
    # If a new Node is closed and labelled at first sight, no controller can tell its pods from arrivals.
    arrivals = {*life.history.arrivals, *life.history.outlasted_node}
    suspects = any(not pod.deleting or pod.uid in arrivals for pod in life.fake.pods if not pod.daemon)
    return found is not None and "toleration" in found.message and not suspects


def no_restart_gives_a_pod_more_time(life: Life) -> bool:
    since = life.history.refused_since
    if life.lent or since is None or life.history.clock_was_set:
        return False
    return life.wake is None or life.wake > since + DRAIN + _SECOND


def no_owner_waits_for_a_back_off(life: Life) -> bool:
    if not (life.host_is_killed or _is_held(life)) or not any(map(states.works, unwanted(life))):
        return False
    return not life.history.clock_was_set and (life.wake is None or life.wake > life.now + _SECOND)


def pods_that_outlast_a_reclaim_are_named(life: Life) -> bool:
    if life.lent or not _is_held(life):
        return False
    status, staying = life.view.status, {_name(pod) for pod in life.fake.pods if pod.daemon}
    named = set(status.reclaim.running_pods or ())
    told = all(name in status.message for name in staying)
    return not (told and staying <= named <= set(map(_name, life.fake.pods)))


def no_program_that_heeds_a_cordon_is_fought(life: Life) -> bool:
    """Without the cordon, it would replace the pod that we have ended, all day."""
    waits = life.paused or life.wanted == "Active"
    return life.history.needs_cordon and not waits and not life.fake.node.unschedulable


OF_ACTIONS: Final = (
    no_pod_vanishes_before_its_kubelet_confirms,
    no_loan_ends_with_time_left_for_a_sleeping_pod,
    each_pod_on_a_closed_node_has_its_own_time,
    a_deleted_machine_ends_the_pods_first,
    only_force_ends_a_pod_that_skips_drains,
    no_pod_of_a_wanted_and_lent_node_is_ended,
)
IN_CHARGE: Final = (
    a_sleeping_desk_has_no_long_grace_period,
    pods_on_a_closed_node_are_reported,
    no_pod_of_the_last_loan_is_blamed,
    no_restart_gives_a_pod_more_time,
    no_owner_waits_for_a_back_off,
    pods_that_outlast_a_reclaim_are_named,
    no_program_that_heeds_a_cordon_is_fought,
)
