"""Laws about what happens to a plain Node. Each returns whether it is broken.

Like `rules.py`, they know the world and its history.
"""

from collections.abc import Callable
from datetime import timedelta
from typing import TYPE_CHECKING, Final

from fivespot.core import names
from fivespot.core.api.common import condition
from fivespot.core.decision import actions as act
from fivespot.core.decision.phase import PHASES_WITHOUT_OBJECTS
from fivespot.core.times.instant import parse_instant
from tests.model.plain_node import pod_laws, states
from tests.model.plain_node.pod_laws import unwanted

if TYPE_CHECKING:
    from tests.model.life import Life

SCAN: Final = timedelta(seconds=30)


def _has_taint(life: Life, key: str) -> bool:
    return any(taint.key == key for taint in life.fake.node.taints)


def _opens(life: Life, action: act.Action) -> bool:
    return states.opens(life.fake.node, action)


# Actions, also those of `stop_work`


def no_node_is_touched_without_its_consent(life: Life, action: act.Action) -> bool:
    touches = not isinstance(action, act.ManagementAction)
    return touches and not life.cache and not life.may_touch_node


def a_foreign_cordon_stays(life: Life, action: act.Action) -> bool:
    return life.foreign_cordon and (
        isinstance(action, act.Uncordon) or getattr(action, "cordoned", None) is False
    )


def only_a_wanted_node_opens(life: Life, action: act.Action) -> bool:
    """It also has to be Ready, with a valid spec, and with pods that can be read: else no drain works."""
    if not _opens(life, action) and not states.begins_loan(action):
        return False
    unfit = not life.fake.node.ready or "invalid" in life.edits or act.Part.PODS in life.unreadable
    return life.wanted != "Active" or life.paused or unfit


def no_node_opens_out_of_service(life: Life, action: act.Action) -> bool:
    """Kubernetes would delete each pod, and detach its volumes by force."""
    opens = _opens(life, action) or states.begins_loan(action)
    return opens and states.OUT_OF_SERVICE in life.fake.node.taints


def a_stripped_taint_begins_no_loan(life: Life, action: act.Action) -> bool:
    if not states.is_stripped(life.fake.node) or life.cache:
        return False
    return states.records_loan(action) and not states.begins_loan(action)


def a_node_opens_after_its_other_taints(life: Life, action: act.Action) -> bool:
    return _opens(life, action) and not _has_taint(life, "lent")


def a_node_opens_after_the_scan_or_its_time_out(life: Life, action: act.Action) -> bool:
    """Only `requireAgent: false` has a time-out."""
    if not _opens(life, action) or "no agent" in life.edits:
        return False
    if (since := life.fake.node.annotations.get(names.LENT_SINCE)) is None:
        return True
    if "agent optional" not in life.edits:
        return not life.scanned
    return not life.scanned and parse_instant(since) <= life.now < parse_instant(since) + SCAN


# At rest


def an_unwanted_node_takes_no_pods(life: Life) -> bool:
    """Unless its drain waits for the end of a pause, or for the slot that another machine has."""
    removal, ahead = life.view.status.shutdown, life.other and life.other.view.status.shutdown
    queued = ahead is not None and removal is not None and removal.started_at is None
    waits = (life.paused or queued) and not life.host_is_killed
    return life.wanted != "Active" and not waits and states.is_open(life.fake.node)


def status_at_rest_says_whether_the_node_is_lent(life: Life) -> bool:
    status = life.view.status
    says_closed = status.lent_since is None or status.phase in PHASES_WITHOUT_OBJECTS
    return says_closed if life.lent else status.lent_since is not None


def a_stripped_taint_is_reported(life: Life) -> bool:
    history = life.history
    return (
        history.stripped and not states.is_open(life.fake.node) and "ClosedTaintRemoved" not in history.events
    )


def a_node_out_of_service_is_reported(life: Life) -> bool:
    node, conditions = life.fake.node, life.view.status.conditions
    if not node.ready or states.OUT_OF_SERVICE not in node.taints:
        return False
    reported = any(each.reason == "NodeOutOfService" for each in conditions)
    return not reported or condition(conditions, "AsWanted").status != "False"


def our_cordon_ends_with_the_opening(life: Life) -> bool:
    """Whichever machine has set it."""
    node = life.fake.node
    return (
        life.lent
        and states.is_open(node)
        and not life.paused
        and node.unschedulable
        and not life.foreign_cordon
    )


def our_mark_ends_with_our_cordon(life: Life) -> bool:
    """Otherwise, an administrator's next cordon would count as ours."""
    node = life.fake.node
    return (
        not life.lent and not life.paused and names.CORDONED_BY in node.annotations and not node.unschedulable
    )


def a_node_that_is_left_alone_is_reported(life: Life) -> bool:
    if life.fake.node is None or not life.sees_everything or life.may_touch_node:
        return False
    status = life.view.status
    return status.phase != "Error" or condition(status.conditions, "AsWanted").status != "False"


def a_closed_node_is_healthy_also_asleep(life: Life) -> bool:
    """Sleeping desks must not stop the failover of servers either."""
    if life.lent or life.wanted == "Active" or life.paused or life.access_lost or unwanted(life):
        return False
    if life.fake.node.ready and states.OUT_OF_SERVICE in life.fake.node.taints:
        return False
    conditions = life.view.status.conditions
    if condition(conditions, "SpotScheduleResolved").reason != "Resolved" or "invalid" in life.edits:
        return False
    # Under a hold that the owner's absence ends, the agent may be in doubt.
    doubted = names.WANTED_UNTIL_ANNOTATION in life.fake.node.annotations and life.fake.node.ready
    doubted = doubted and any(each.type == "AgentReady" and each.status != "True" for each in conditions)
    healthy = doubted or condition(conditions, "AsWanted").status == "True"
    return not healthy or names.EXCLUDE_DISRUPTION not in life.fake.node.labels


OF_ACTIONS: Final = (
    no_node_is_touched_without_its_consent,
    a_foreign_cordon_stays,
    only_a_wanted_node_opens,
    no_node_opens_out_of_service,
    a_stripped_taint_begins_no_loan,
    a_node_opens_after_its_other_taints,
    a_node_opens_after_the_scan_or_its_time_out,
    *pod_laws.OF_ACTIONS,
)
AT_REST: Final = (a_node_that_is_left_alone_is_reported,)
IN_CHARGE: Final = (
    an_unwanted_node_takes_no_pods,
    status_at_rest_says_whether_the_node_is_lent,
    a_stripped_taint_is_reported,
    a_node_out_of_service_is_reported,
    our_cordon_ends_with_the_opening,
    our_mark_ends_with_our_cordon,
    a_closed_node_is_healthy_also_asleep,
    *pod_laws.IN_CHARGE,
)
"""These hold at rest if the machine sees its Node, may touch it, and its last actions have succeeded."""


def at_rest(life: Life) -> tuple[Callable[[Life], bool], ...]:
    """Return the laws that hold after a reconcile that changes nothing."""
    in_charge = life.sees_everything and life.memory.failure is None and life.may_touch_node
    return (*AT_REST, *IN_CHARGE) if in_charge else AT_REST


def _or_unseen(cause: Callable[[Life], bool]) -> Callable[[Life], bool]:
    return lambda life: not life.sees_everything or cause(life)


CAUSES: Final = {
    "NoConsent": _or_unseen(lambda life: not states.may_lend(life.fake.node)),
    "NodeRefused": _or_unseen(lambda life: not life.may_touch_node),
    "ForeignCordon": _or_unseen(lambda life: life.foreign_cordon),
    "PodsOnClosedNode": _or_unseen(lambda life: not life.lent and bool(unwanted(life))),
    "PodsEnding": _or_unseen(lambda life: not life.lent and bool(unwanted(life))),
    "NodeOutOfService": _or_unseen(lambda life: states.OUT_OF_SERVICE in life.fake.node.taints),
    "PodsWaitForHost": _or_unseen(lambda life: bool(unwanted(life)) and not life.fake.node.reachable),
}
"""For a reason, whether the world has its cause now."""


def not_arrived(life: Life) -> str | None:
    """Return what is wrong with the Node once no faults occur any more; None if nothing is."""
    fake, node, wanted = life.fake, life.fake.node, life.wanted
    if fake.gone:
        return None  # `a_deleted_machine_leaves_its_node_closed` has checked its last step
    awaits_agent = life.silent and fake.machine.spec.requires_agent and states.CLOSED in node.taints
    if wanted == "Active" and awaits_agent and fake.machine.status.phase == "Pending":
        return None
    if fake.machine.status.phase != wanted:
        return f"{fake.machine.status.phase} instead of {wanted}"
    if wanted != "Active" and _has_taint(life, names.AGENT_TAINT):
        return "closed, but with the agent's taint"
    cordoned = node.unschedulable != life.foreign_cordon or names.CORDONED_BY in node.annotations
    if cordoned and (wanted == "Active" or not life.history.may_stay_cordoned):
        return "still cordoned"
    if names.RECLAIM_HOLD in node.annotations and names.RECLAIM_HOLD not in fake.machine.metadata.annotations:
        return "it still has a hold"
    if not _has_taint(life, "lent"):
        return "without its taint"
    if wanted == "Active":
        return (
            None if states.is_open(node) and names.LENT_LABEL_AND_TAINT in node.labels else "it is not open"
        )
    if not states.is_closed(node) or any(
        node.reachable or not (pod.forced or pod.shortened) for pod in unwanted(life)
    ):
        return "it is not closed and empty"
    promises = node.labels.keys() & {
        names.LENT_LABEL_AND_TAINT,
        names.LEAVES_AT,
        names.HOURS_LEFT_LABEL,
        *names.HOURS_BY_STAYS_LABEL,
    }
    return f"it still has {promises}" if promises or _has_taint(life, names.LEAVING_TAINT) else None
