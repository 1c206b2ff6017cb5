"""Laws for every phase: upkeep of the Node, requests, announced loans, and what its agent relies on.

Each function returns whether its law is broken. Like `rules.py`, they know the world and its history.
"""

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Final

from fivespot.core import names
from fivespot.core.api.machine_status import Manner, ReclaimState
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import Absent, Present
from fivespot.core.decision.node.agent_setup import agent_file
from fivespot.core.decision.observation import Observation, PodView
from fivespot.core.decision.owner.need import stored_need
from fivespot.core.decision.reclaim.manual import reclaimed
from fivespot.core.library.explanation import explain_observation
from fivespot.core.library.simulation.plain_nodes import node_of
from fivespot.core.protocol import keys
from fivespot.core.protocol.request import KEEP_REASON
from fivespot.core.times.instant import format_instant, instant_or_none
from tests.model.plain_node import owner_laws, states

if TYPE_CHECKING:
    from tests.model.life import Life

_SPEC_TAINTS: Final = frozenset({"lent", "gpu"})
"""The keys of all taints that the model's spec can have."""
_BACK_OFF: Final = timedelta(seconds=1)
"""How long a pod that keeps coming back may run while the owner waits."""
_HOUR: Final = timedelta(hours=1)


def _has_node(life: Life) -> bool:
    """Whether the machine may touch a Node. That of a deleted Machine is deleted with it."""
    node, capi = life.fake.node, life.fake.capi
    if life.plain:
        return life.may_touch_node
    ours = node is not None and capi is not None and capi.provider_id and node.provider_id == capi.provider_id
    return bool(ours) and not capi.metadata.deleting


def _is_urgent(life: Life) -> bool:
    """Whether the kill switch, a reclaim or its hold forbids all work."""
    status = life.view.status
    stops = status.shutdown is not None and status.shutdown.manner is Manner.NOW
    return life.host_is_killed or stops or status.decided_by == "Reclaim"


def _is_tended(life: Life) -> bool:
    """Whether the Node has to match the spec: but for a pause, an invalid spec, and urgent work."""
    waits = life.paused or life.view.spec is None or (life.lent and _is_urgent(life))
    return not waits and _has_node(life)


def _running(life: Life) -> list[PodView]:
    """Return the pods that a request has to end. A closed Node spares those that skip drains."""
    spares = life.plain and not life.lent
    return [pod for pod in life.fake.pods if states.works(pod) and not (spares and pod.skips_drain)]


# 1. At rest, each Node matches its spec


def a_node_has_the_list_of_its_spec(life: Life) -> bool:
    """In its annotation and its ConfigMap, and with the label that starts the agent."""
    if not _is_tended(life):
        return False
    node, config, spec = life.fake.node, life.fake.agent_config, life.view.spec
    found = (names.AGENT_LABEL in node.labels, node.annotations.get(names.AGENT_CONFIG_ANNOTATION))
    if not spec.has_agent:
        return found != (False, None)
    return found != (True, agent_file(spec, comments=False)) or not config or config.text != agent_file(spec)


def a_node_has_the_taints_of_its_spec(life: Life) -> bool:
    if not _is_tended(life):
        return False
    found = {taint.key for taint in life.fake.node.taints} & _SPEC_TAINTS
    wanted = {taint.key for taint in life.view.spec.node_taints}
    gets_no_new_taint = life.plain and states.must_finish(life.fake.node, life.view.status)
    return not found <= wanted if gets_no_new_taint else found != wanted


def a_node_has_the_question_of_its_spec(life: Life) -> bool:
    """A Node that is found open gets it only with its taint. `owner_laws.py` has more for a closed one."""
    node, away_for = life.fake.node, life.view.intent.away_for
    if not life.plain or not _is_tended(life) or (life.lent and names.LENT_SINCE not in node.annotations):
        return False
    if keys.AWAY_FOR.value_on(node) != away_for:
        return True
    wanted = away_for is not None and life.wanted == "Active" and owner_laws.is_offered(life)
    return life.lent and wanted and not life.answer_has_expired and not owner_laws.is_asked(life)


def a_closed_node_tells_its_agent_of_pods(life: Life) -> bool:
    """Only then can the owner end them. Where they end at once, or without them, the agent rests."""
    if not life.plain or not _has_node(life):
        return False
    if life.paused and names.CLAIMED_BY_ANNOTATION not in life.fake.node.annotations:
        return False
    may_wait = not life.lent and not _is_urgent(life) and life.view.intent.reclaim_enabled
    return (_told(life) == "true") != (may_wait and bool(_running(life)))


def _told(life: Life) -> str | None:
    return life.fake.node.annotations.get(names.HAS_PODS_ANNOTATION)


def _of_borrowers(life: Life) -> list[PodView]:
    return [pod for pod in life.fake.pods if not pod.daemon]


def has_pods_tells_the_truth(life: Life) -> bool:
    """This holds in a pause, too. The mark may outlast a pod that keeps coming back by its back-off."""
    if not life.plain or not _has_node(life) or names.CLAIMED_BY_ANNOTATION not in life.fake.node.annotations:
        return False
    told, pods = _told(life), _of_borrowers(life)
    if life.lent:
        return False
    if not pods:
        lingers = told == "ending" and life.memory.drain.returning and life.wake is not None
        return told is not None and not lingers
    running = [pod for pod in pods if not pod.deleting]
    spared = not life.host_is_killed and any(pod.skips_drain for pod in running)
    if spared or (running and not _is_urgent(life)):
        return told not in ("true", "staying")
    return told != "ending"


def no_loan_ends_without_a_word_of_its_pods(life: Life, action: act.Action) -> bool:
    """In the same patch, or the agent could read a closed Node that seems empty.

    A Node that has opted out gets no such word, because nothing could remove it.
    """
    if not states.ends_loan(action) or not _of_borrowers(life) or not states.may_lend(life.fake.node):
        return False
    return action.annotations.get(names.HAS_PODS_ANNOTATION, _told(life)) is None


# 2. A request ends every borrower's pod


def no_pod_runs_beside_a_request(life: Life) -> bool:
    """This holds also in a pause, in a drain, in the queue for one, and on a closed Node."""
    if not _running(life) or not _has_node(life) or not states.is_asked_back(life.fake.node):
        return False
    soon = life.wake is not None and (life.wake <= life.now + _BACK_OFF or life.history.clock_was_set)
    return life.view.intent.reclaim_enabled and not (life.memory.drain.returning and (soon or not life.plain))


def no_request_is_removed_while_a_pod_runs(life: Life, action: act.Action) -> bool:
    """Unless a hold or the kill switch takes its place, or the pod has come back after its deletion."""
    if not isinstance(action, act.ChangeNode) or names.RECLAIM_REQUESTED not in action.annotations:
        return False
    record = life.view.status.reclaim
    goes_on = life.host_is_killed or (record is not None and record.state is not None and life.lent)
    excused = goes_on or life.cache or life.memory.drain.returning or not life.view.intent.reclaim_enabled
    return not excused and bool(_running(life)) and not _hold_decides(life) and not _was_left(life)


def _was_left(life: Life) -> bool:
    """Whether the request on a closed Node is older than each pod, and the Node lacks `has-pods: true`."""
    node = life.fake.node
    if not states.is_closed(node) or _told(life) == "true" or node.requested_at is None:
        return False
    return all(pod.arrived_at is not None and pod.arrived_at > node.requested_at for pod in _running(life))


def _hold_decides(life: Life) -> bool:
    return life.wanted == "Disabled" and life.view.status.decided_by == "Reclaim"


# 3. No view announces a loan before the last cause ends


def _last_end(life: Life) -> datetime | None:
    """Return the earliest end of the owner's last cause; None if only a person or the agent can end one."""
    hold, kept_until = life.view.status.reclaim, life.kept_until or life.now
    if hold is None or hold.state is None or (hold.reason == KEEP_REASON and life.plain):
        return kept_until
    return hold.hold_until and max(hold.hold_until, kept_until)


def _has_a_cause(life: Life) -> bool:
    hold = life.view.status.reclaim
    held = hold is not None and hold.state is ReclaimState.HELD
    return held or (life.kept_until is not None and _has_node(life))


def status_announces_no_early_loan(life: Life) -> bool:
    status = life.view.status
    if life.plain and _has_node(life) and status.kept_until != life.kept_until:
        return True
    return _has_a_cause(life) and _is_early(life, status.next_transition)


def no_command_announces_an_early_loan(life: Life) -> bool:
    """`explain` and the simulation make up a Node from status. `override` and `reclaim` read only status."""
    if not _has_a_cause(life):
        return False
    machine, kept_until = life.view, life.kept_until if _has_node(life) else None
    node = node_of(machine) if life.plain else None
    obs = Observation(machine=machine, provider=life.provider, node=Present(node) if node else Absent())
    if _is_early(life, explain_observation(obs, life.now).until):
        return True
    if kept_until is None:
        return False
    end, hold = format_instant(kept_until), reclaimed(machine)
    listed = hold is None or hold.kept_until == kept_until or end in hold.ends
    overridden = end in stored_need(machine, life.now).causes_after_release_text
    return not (listed and overridden and keys.KEPT_UNTIL.value_on(node) == kept_until)


def _is_early(life: Life, announced: datetime | None) -> bool:
    return announced is not None and ((end := _last_end(life)) is None or announced < end)


# 4. `wake-at` is a lease while a desk waits


def has_old_wake_at(life: Life) -> bool:
    """Whether the Node's `wake-at` is an hour old."""
    at = life.fake.node and keys.WAKE_AT.value_on(life.fake.node)
    return at is not None and at + _HOUR <= life.now


def a_waiting_desk_has_a_recent_wake_at(life: Life) -> bool:
    """And the controller comes back before it is an hour old."""
    node = life.fake.node
    if not _is_tended(life) or life.lent or not node.ready or not owner_laws.is_asked(life):
        return False
    at = keys.WAKE_AT.value_on(node)
    return at is not None and (life.wake is None or at + _HOUR < life.wake)


def wake_at_is_renewed_only_for_a_waiting_desk(life: Life, action: act.Action) -> bool:
    """Each patch that leaves the Node closed, Ready and asked renews an old one. No other patch does."""
    if not isinstance(action, act.ChangeNode) or life.cache or life.paused or life.fake.node is None:
        return False
    node = life.fake.node
    after = {**node.annotations, **action.annotations}
    old, new = keys.WAKE_AT.value_on(node), instant_or_none(after.get(names.WAKE_AT_ANNOTATION))
    if old is None or new is None or max(old, new) > life.now:
        return False
    waits = node.ready and not after.get(names.LENT_SINCE) and bool(after.get(names.WANTED_UNTIL_ANNOTATION))
    return (new != old) != (waits and has_old_wake_at(life))


# 5. No Node stays open with an agent that is too old for a trigger


def ignores_load(life: Life) -> bool:
    """Whether spec and Node have `onLoad`, and the heartbeat lacks its word."""
    node = life.fake.node
    if "load" not in life.edits or node is None or names.ON_LOAD_ANNOTATION not in node.annotations:
        return False
    return not {"load", "no-load"}.intersection(owner_laws.words_on(node))


def no_node_stays_open_with_too_old_an_agent(life: Life) -> bool:
    """The second heartbeat after the edit makes that certain."""
    return life.old_beats >= 2 and ignores_load(life) and _is_tended(life) and states.is_open(life.fake.node)


OF_ACTIONS: Final = (
    no_request_is_removed_while_a_pod_runs,
    no_loan_ends_without_a_word_of_its_pods,
    wake_at_is_renewed_only_for_a_waiting_desk,
)
IN_CHARGE: Final = (
    a_node_has_the_list_of_its_spec,
    a_node_has_the_taints_of_its_spec,
    a_node_has_the_question_of_its_spec,
    a_closed_node_tells_its_agent_of_pods,
    has_pods_tells_the_truth,
    no_pod_runs_beside_a_request,
    status_announces_no_early_loan,
    no_command_announces_an_early_loan,
    a_waiting_desk_has_a_recent_wake_at,
    no_node_stays_open_with_too_old_an_agent,
)


def at_rest(life: Life) -> tuple[Callable[[Life], bool], ...]:
    """Return the laws that hold after a reconcile that changes nothing."""
    return IN_CHARGE if life.sees_everything and life.memory.failure is None else ()
