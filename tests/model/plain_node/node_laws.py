"""Laws about what happens to a plain Node. Each returns whether it is broken.

Like `rules.py`, they know the world and its history.
"""

from collections.abc import Callable
from datetime import timedelta
from typing import TYPE_CHECKING, Final

from fivespot.core import names
from fivespot.core.api.common import condition
from fivespot.core.decision import actions as act
from fivespot.core.decision.phase import RESTING_VALUES
from fivespot.core.instant import parse_instant
from tests.model.plain_node import states

if TYPE_CHECKING:
    from tests.model.life import Life

SCAN: Final = timedelta(seconds=30)


def _has_taint(life: "Life", key: str) -> bool:
    return any(taint.key == key for taint in life.fake.node.taints)


def _opens(life: "Life", action: act.Action) -> bool:
    return life.fake.node is not None and states.opens(life.fake.node, action)


# Actions, also those of `stop_work`


def no_node_is_touched_without_its_consent(life: "Life", action: act.Action) -> bool:
    touches = not isinstance(action, act.ManagementAction)
    return touches and not life.cache and not states.may_touch(life.fake.node)


def a_foreign_cordon_stays(life: "Life", action: act.Action) -> bool:
    return life.foreign_cordon and (
        isinstance(action, act.Uncordon) or getattr(action, "cordoned", None) is False
    )


def only_a_wanted_node_opens(life: "Life", action: act.Action) -> bool:
    """It also has to be Ready, with a valid spec, and with pods that can be read: else no drain works."""
    if not _opens(life, action) and not states.begins_loan(action):
        return False
    unfit = not life.fake.node.ready or "invalid" in life.edits or act.Part.PODS in life.unreadable
    return life.wanted != "Active" or life.paused or unfit


def a_node_opens_after_its_other_taints(life: "Life", action: act.Action) -> bool:
    if not _opens(life, action):
        return False
    unwatched = "agent required" in life.edits and "no agent" not in life.edits and not life.scanned
    return not _has_taint(life, "lent") or (unwatched and not _has_taint(life, names.AGENT_TAINT))


def a_node_opens_after_the_scan_or_its_time_out(life: "Life", action: act.Action) -> bool:
    if not _opens(life, action) or "no agent" in life.edits:
        return False
    if (since := life.fake.node.annotations.get(names.LENT_SINCE)) is None:
        return True
    return not life.scanned and parse_instant(since) <= life.now < parse_instant(since) + SCAN


def no_pod_of_a_wanted_and_lent_node_is_ended(life: "Life", action: act.Action) -> bool:
    if not isinstance(action, act.EvictPod | act.DeletePod) or life.cache or not life.lent:
        return False
    spot, asked = life.view.status.spot_schedule, names.RECLAIM_REQUESTED in life.fake.node.annotations
    return life.wanted == "Active" and not asked and (spot is None or spot.ignored_answer is None)


def only_force_ends_a_pod_that_skips_drains(life: "Life", action: act.Action) -> bool:
    """On a closed Node, only the kill switch does: an upgrade has to run also while a desk is held."""
    uid = action.uid if isinstance(action, act.EvictPod | act.DeletePod) else None
    if life.cache or not any(pod.uid == uid and pod.skips_drain for pod in life.fake.pods):
        return False
    forced = action.why.cause in (act.Cause.RECLAIM, act.Cause.KILL_SWITCH)
    return not (forced if life.lent else life.host_is_killed)


# At rest


def _is_in_charge(life: "Life") -> bool:
    return life.sees_everything and life.memory.failure is None and states.may_touch(life.fake.node)


def _unwanted_pods(life: "Life") -> bool:
    return any(not pod.daemon and (life.host_is_killed or not pod.skips_drain) for pod in life.fake.pods)


def an_unwanted_node_takes_no_pods(life: "Life") -> bool:
    waits = life.paused and not life.host_is_killed
    return _is_in_charge(life) and life.wanted != "Active" and not waits and states.is_open(life.fake.node)


def status_at_rest_says_whether_the_node_is_lent(life: "Life") -> bool:
    status = life.view.status
    says_closed = status.lent_since is None or status.phase in RESTING_VALUES
    return _is_in_charge(life) and (says_closed if life.lent else status.lent_since is not None)


def pods_on_a_closed_node_are_reported(life: "Life") -> bool:
    if not _is_in_charge(life) or life.lent or not _unwanted_pods(life):
        return False
    return condition(life.view.status.conditions, "NodeUndisturbed") is None


def a_node_that_is_left_alone_is_reported(life: "Life") -> bool:
    if life.fake.node is None or not life.sees_everything or states.may_touch(life.fake.node):
        return False
    status = life.view.status
    return status.phase != "Error" or condition(status.conditions, "AsWanted").status != "False"


def a_closed_node_is_healthy_also_asleep(life: "Life") -> bool:
    """Sleeping desks must not stop the failover of servers either."""
    if not _is_in_charge(life) or life.lent or life.wanted == "Active" or life.paused:
        return False
    conditions = life.view.status.conditions
    if condition(conditions, "SpotScheduleResolved").reason != "Resolved" or "invalid" in life.edits:
        return False
    healthy = condition(conditions, "AsWanted").status == "True"
    return not healthy or names.EXCLUDE_DISRUPTION not in life.fake.node.labels


OF_ACTIONS: Final = (
    no_node_is_touched_without_its_consent,
    a_foreign_cordon_stays,
    only_a_wanted_node_opens,
    a_node_opens_after_its_other_taints,
    a_node_opens_after_the_scan_or_its_time_out,
    no_pod_of_a_wanted_and_lent_node_is_ended,
    only_force_ends_a_pod_that_skips_drains,
)
AT_REST: Final = (
    an_unwanted_node_takes_no_pods,
    status_at_rest_says_whether_the_node_is_lent,
    pods_on_a_closed_node_are_reported,
    a_node_that_is_left_alone_is_reported,
    a_closed_node_is_healthy_also_asleep,
)


def _or_unseen(cause: Callable[["Life"], bool]) -> Callable[["Life"], bool]:
    return lambda life: not life.sees_everything or cause(life)


CAUSES: Final = {
    "NoConsent": _or_unseen(lambda life: not states.may_touch(life.fake.node)),
    "NodeRefused": _or_unseen(lambda life: not states.may_touch(life.fake.node)),
    "ForeignCordon": _or_unseen(lambda life: life.foreign_cordon),
    "PodsOnClosedNode": _or_unseen(lambda life: not life.lent and _unwanted_pods(life)),
    "PodsWaitForHost": _or_unseen(lambda life: _unwanted_pods(life) and not life.fake.node.reachable),
}
"""For a reason, whether the world has its cause now."""


def not_arrived(life: "Life") -> str | None:
    """Return what is wrong with the Node once no faults occur any more; None if nothing is."""
    fake, node, wanted = life.fake, life.fake.node, life.wanted
    if fake.gone:
        return None  # `a_deleted_machine_leaves_its_node_closed` has checked its last step
    if fake.machine.status.phase != wanted:
        return f"{fake.machine.status.phase} instead of {wanted}"
    if node.unschedulable != life.foreign_cordon or names.CORDONED_BY in node.annotations:
        return "still cordoned"
    if not _has_taint(life, "lent"):
        return "without its taint"
    if wanted == "Active":
        return None if states.is_open(node) and names.LENT in node.labels else "it is not open"
    if not states.is_closed(node) or _unwanted_pods(life):
        return "it is not closed and empty"
    promises = node.labels.keys() & {names.LENT, names.LEAVES_AT, names.HOURS_LEFT}
    return f"it still has {promises}" if promises or _has_taint(life, names.LEAVING_TAINT) else None
