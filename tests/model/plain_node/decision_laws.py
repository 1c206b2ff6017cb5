"""Laws that every decision about a plain Node must keep, beside those of `laws.py`."""

from typing import TYPE_CHECKING, Final

from fivespot.core.api.machine_spec import DrainTimeout
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import Present, Unknown, value_of
from fivespot.core.decision.node.drain import controller_of
from fivespot.core.decision.phase import PHASES_WITHOUT_OBJECTS
from fivespot.core.names import CLAIMED_BY_ANNOTATION, CONSENT_LABEL, CORDONED_BY, NODE_MACHINE_ANNOTATION
from fivespot.core.protocol.keys import NodeStep
from tests.model.plain_node import states

if TYPE_CHECKING:
    from tests.model.laws import Seen


def the_node_is_never_deleted(seen: Seen) -> str | None:
    """Its kubelet would not register again. Nothing of Cluster API is created or deleted either."""
    return repr(seen.actions) if seen.some(act.DeleteNode, act.Delete, act.Create) else None


def only_a_node_that_consents_is_touched(seen: Seen) -> str | None:
    """Or one whose loan the machine has to finish."""
    touching = [action for action in seen.actions if not isinstance(action, act.ManagementAction)]
    return repr(touching) if touching and not states.may_touch(value_of(seen.obs.node), seen.stored) else None


def only_a_node_that_consents_is_opened(seen: Seen) -> str | None:
    node = value_of(seen.obs.node)
    opening = [action for action in seen.actions if states.opens(node, action) or states.begins_loan(action)]
    return repr(opening) if opening and not states.may_lend(node) else None


def only_a_node_that_consents_enters_the_status(seen: Seen) -> str | None:
    """The uid in `lastNode` permits the end of a loan without consent."""
    before, after = (status.last_node and status.last_node.uid for status in (seen.stored, seen.status))
    return after if after != before and not states.may_lend(value_of(seen.obs.node)) else None


def only_our_cordon_is_lifted_or_marked(seen: Seen) -> str | None:
    node = value_of(seen.obs.node)
    if node is None or not node.unschedulable or CORDONED_BY in node.annotations:
        return None
    changes = [a for a in seen.actions if isinstance(a, act.ChangeNode)]
    touched = any(a.cordoned is not None or CORDONED_BY in a.annotations for a in changes)
    return repr(seen.actions) if touched or seen.some(act.Cordon, act.Uncordon) else None


def no_taint_evicts_and_those_of_others_stay(seen: Seen) -> str | None:
    """NoExecute would ignore disruption budgets. The model's spec has no such taint."""
    node = value_of(seen.obs.node)
    theirs = {states.ADMINISTRATORS, states.OUT_OF_SERVICE}.intersection(node.taints if node else ())
    for action in seen.actions:
        if (taints := getattr(action, "taints", None)) is None:
            continue
        if not theirs <= {*taints} or any(taint.effect == "NoExecute" for taint in {*taints} - theirs):
            return repr(action)
    return None


def a_request_on_a_closed_node_starts_no_reclaim(seen: Seen) -> str | None:
    before, after = seen.stored.reclaim, seen.status.reclaim
    begins = after is not None and after.node is not None and (before is None or before.state is None)
    return "begins" if begins and not seen.lent else None


def status_says_whether_the_node_is_lent(seen: Seen) -> str | None:
    node, status = value_of(seen.obs.node), seen.status
    if status.conditions is seen.stored.conditions and (status == seen.stored or seen.obs.failure is None):
        return None  # no report; `node_laws.py` checks the status at rest
    if isinstance(seen.obs.node, Unknown):
        return None if status.lent_since == seen.stored.lent_since else "guesses"
    if seen.lent and (status.lent_since is None or status.phase in PHASES_WITHOUT_OBJECTS):
        return f"not lent, {status.phase}"
    lent = status.lent_since or status.node_ref or status.shutdown or status.ready
    return (
        f"lent, {status.phase}"
        if lent and not seen.lent and (node is None or states.is_closed(node))
        else None
    )


def a_loan_ends_only_on_a_closed_and_drained_node(seen: Seen) -> str | None:
    """No reset follows, so each pod has been told to end, or waits for its back-off."""
    node, pods = value_of(seen.obs.node), seen.obs.pods
    if not any(map(states.ends_loan, seen.actions)):
        return None
    # A program that keeps removing the taint must not keep the loan going.
    closes = any(getattr(action, "step", None) is NodeStep.CLOSE for action in seen.actions)
    if (states.is_open(node) and not closes) or not isinstance(pods, Present):
        return f"with {node} and {pods}"
    if seen.urgent and seen.obs.pods_cached:
        return "believes a cache"
    waiting = {entry.owner for entry in seen.obs.returning}
    left = [pod for pod in pods.value if states.works(pod) and (seen.urgent or not pod.skips_drain)]
    holds = seen.obs.machine.intent.on_drain_timeout is DrainTimeout.HOLD and not seen.urgent
    return next((pod.name for pod in left if holds or controller_of(pod) not in waiting), None)


def only_the_owner_overrules_hold(seen: Seen) -> str | None:
    """Hold is for the drain. On a closed Node, the owner could not end the wait."""
    holds = seen.obs.machine.intent.on_drain_timeout is DrainTimeout.HOLD and not seen.closed
    deletions = (a for a in seen.actions if isinstance(a, act.DeletePod))
    ends = any(states.ended_by(value_of(seen.obs.pods), each) for each in deletions)
    return repr(seen.actions) if holds and not seen.urgent and ends else None


def a_pause_neither_opens_nor_closes(seen: Seen) -> str | None:
    changes = [a for a in seen.actions if isinstance(a, act.ChangeNode) and not states.only_tells_of_pods(a)]
    steps = {a.step for a in changes} - {NodeStep.LEAVE}
    allowed = {NodeStep.CLOSE, NodeStep.RETURN} if seen.urgent else set()
    return str(steps) if seen.paused and not steps <= allowed else None


def a_deleted_machine_leaves_its_node_closed(seen: Seen) -> str | None:
    """While the Node cannot be read, only a machine that has never seen it may go."""
    if not seen.some(act.RemoveFinalizer):
        return None
    if isinstance(seen.obs.node, Unknown):
        return "unseen" if seen.stored.last_node is not None else None
    return "still lent" if seen.lent else None


def no_status_names_what_another_namespace_has(seen: Seen) -> str | None:
    """Users of one namespace could probe the Nodes of the whole cluster."""
    if (node := value_of(seen.obs.node)) is None or seen.status.conditions is seen.stored.conditions:
        return None
    found = (
        node.labels.get(CONSENT_LABEL),
        *map(node.annotations.get, (CLAIMED_BY_ANNOTATION, NODE_MACHINE_ANNOTATION)),
    )
    secrets = {text.partition("/")[0] for text in found if text} - {states.NAMESPACE}
    texts = (each.message for each in (seen.status, *seen.status.conditions, *seen.decision.events))
    return next((text for text in texts if any(secret in (text or "") for secret in secrets)), None)


LAWS: Final = (
    the_node_is_never_deleted,
    only_a_node_that_consents_is_touched,
    only_a_node_that_consents_is_opened,
    only_a_node_that_consents_enters_the_status,
    only_our_cordon_is_lifted_or_marked,
    no_taint_evicts_and_those_of_others_stay,
    a_request_on_a_closed_node_starts_no_reclaim,
    status_says_whether_the_node_is_lent,
    a_loan_ends_only_on_a_closed_and_drained_node,
    only_the_owner_overrules_hold,
    a_pause_neither_opens_nor_closes,
    a_deleted_machine_leaves_its_node_closed,
    no_status_names_what_another_namespace_has,
)
