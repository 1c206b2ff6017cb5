"""Laws about the owner of a desk: `awayFor`, `request --until` and `keepAwake`.

Each returns whether it is broken. Like `rules.py`, they know the world and its history.
"""

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any, Final

import attrs

from fivespot.core import names
from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.agent.owner.load import BUSY
from fivespot.core.agent.owner.sessions import UNLOCK, UNLOCKED
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Manner, Reclaim, ReclaimState
from fivespot.core.decision import actions as act
from fivespot.core.decision.node.agent_setup import agent_file
from fivespot.core.decision.observation import NodeView
from fivespot.core.protocol import keys
from fivespot.core.protocol.request import KEEP_REASON
from fivespot.core.times.instant import format_instant
from tests.model import model
from tests.model.plain_node import states
from tests.support.agent_host.host import Host

if TYPE_CHECKING:
    from tests.model.life import Life

AWAKE: Final = timedelta(hours=2)
NOTICED: Final = timedelta(minutes=5)
"""After this time, a condition names an agent that does not answer."""
ABSENCE_STEP: Final = 30
"""Seconds that the agent counts in one move: the short `awayFor`, and half of the long one."""
_ANSWER_COUNTS: Final = timedelta(minutes=3)
_OF_THE_OWNER: Final = (model.REQUEST_REASON, UNLOCK, UNLOCKED, BUSY, "the owner was there")
_AGENT_FAULTS: Final = ("AgentNotSeen", "AgentSilent", "AgentOutdated")


@attrs.frozen(kw_only=True)
class DeskFacts:
    """What only the host knows.

    Attributes:
        host: its programs and its agent. `agent.cluster.own_host` returns it for a change.
        old: whether the agent is too old for `awayFor`.
        vouched: the loan and the `awayFor` at the agent's last heartbeat, if that said "away".
        reported_at: when the agent wrote its last heartbeat.
        requests: how many reclaims the present visit has caused.
    """

    host: Host
    old: bool = False
    vouched: tuple[str | None, str] | None = None
    reported_at: datetime | None = None
    requests: int = 0


def loan_of(life: Life) -> str | None:
    """Return the beginning of the loan; None without one."""
    return life.fake.node.annotations.get(names.LENT_SINCE)


def words_on(node: NodeView) -> list[str]:
    """Return the digest and the words of the heartbeat, without the number or time of its renewal."""
    words = node.annotations.get(names.AGENT_HEARTBEAT, "").split()
    return [*words[:1], *(word for word in words[1:] if not word[0].isdecimal())]


def _hold(life: Life) -> Reclaim | None:
    record = life.view.status.reclaim
    return record if record is not None and record.state is ReclaimState.HELD else None


def is_asked(life: Life) -> bool:
    """Whether the Node asks its agent if the owner is away."""
    until = keys.WANTED_UNTIL.value_on(life.fake.node)
    return until is not None and life.now < until


def _opens(life: Life, action: act.Action) -> bool:
    return life.plain and states.opens(life.fake.node, action)


def is_offered(life: Life) -> bool:
    """Whether an override or a steady answer wants the host."""
    spot = life.view.status.spot_schedule
    return life.offered == "Active" and bool(life.override or spot is None or spot.ignored_answer is None)


def _awaits_owner(life: Life) -> bool:
    """Whether only an answer of the agent keeps the Node closed."""
    hold, node = _hold(life), life.fake.node
    free = life.kept_until is None and (hold is None or hold.reason in _OF_THE_OWNER)
    fit = states.is_closed(node) and node.ready and not life.paused and not life.answer_has_expired
    return "away" in life.edits and "invalid" not in life.edits and is_offered(life) and free and fit


def _is_from_the_drain(life: Life) -> bool:
    """Whether the last heartbeat is recent, and not older than the stored removal."""
    at, removal = life.desk.reported_at, life.view.status.shutdown
    began = removal.started_at if removal is not None else None
    return at is not None and life.now < at + _ANSWER_COUNTS and (began is None or began <= at)


def has_answered_anew(life: Life) -> bool:
    """Whether the controller has seen the agent answer the present question with "away" during the drain."""
    node, spec = life.fake.node, life.view.spec
    current = is_asked(life) and keys.AWAY_FOR.value_on(node) == life.view.intent.away_for
    if not current or spec is None or "owner-away" not in (words := words_on(node)):
        return False
    listed = words[0] == expected_heartbeat(agent_file(spec)).digest
    return listed and life.memory.heartbeat._renewed and _is_from_the_drain(life)


def note_action(life: Life, action: act.Action) -> None:
    """Record the beginning of a loan. Two may begin in the same second. Only `awayFor` limits reclaims."""
    if life.desk is not None and states.begins_loan(action):
        requests = life.desk.requests if "away" in life.edits else 0
        life.desk = attrs.evolve(life.desk, vouched=None, requests=requests)


# Actions


def a_node_opens_only_if_a_living_agent_says_away(life: Life, action: act.Action) -> bool:
    """It has said so during this loan, about the present `awayFor`."""
    if "away" not in life.edits or not _opens(life, action):
        return False
    return loan_of(life) is None or life.desk.vouched != (loan_of(life), life.view.intent.away_for.text)


def only_a_new_answer_cancels_a_drain(life: Life, action: act.Action) -> bool:
    if "away" not in life.edits or not _opens(life, action) or not life.fake.node.unschedulable:
        return False
    return not life.foreign_cordon and not has_answered_anew(life)


def a_node_that_is_found_open_does_not_stay_so(life: Life, action: act.Action) -> bool:
    """No agent has vouched for it. Nor for a closed Node that has lost its taint."""
    node = life.fake.node
    if "away" not in life.edits or not states.is_open(node) or names.LENT_SINCE in node.annotations:
        return False
    return states.records_loan(action) and states.CLOSED not in (getattr(action, "taints", None) or ())


def a_kept_node_is_not_lent(life: Life, action: act.Action) -> bool:
    return life.kept_until is not None and (_opens(life, action) or states.begins_loan(action))


def a_keeping_is_not_cut_short(life: Life, action: act.Action) -> bool:
    removes = isinstance(action, act.ChangeNode) and names.KEPT_UNTIL_ANNOTATION in action.annotations
    return removes and life.kept_until is not None


def only_a_lent_host_is_kept_awake(life: Life, action: act.Action) -> bool:
    """For two hours at most."""
    if (
        not isinstance(action, act.SetLabels)
        or action.labels.get(names.AWAKE_UNTIL_LABEL) is None
        or life.cache
    ):
        return False
    return "awake" not in life.edits or not life.lent or keys.AWAKE_UNTIL.value_on(action) > life.now + AWAKE


# The end of a hold


def a_hold_ends_without_its_cause(life: Life, new: Reclaim | None) -> bool:
    """That of a program ends by an answer after its loan, and that of `request --until` at its end."""
    hold = _hold(life)
    if hold is None or hold.owner_done_at is not None or new is None or new.owner_done_at is None:
        return False
    if hold.reason == KEEP_REASON:
        return life.kept_until is not None
    answered = life.desk.vouched is not None and life.desk.vouched[0] is None and not life.lent
    return hold.reason not in _OF_THE_OWNER or not answered


# At rest


def one_visit_causes_one_reclaim(life: Life) -> bool:
    return life.desk.requests > 1


def a_wanted_node_asks_its_agent(life: Life) -> bool:
    return _awaits_owner(life) and not is_asked(life)


def only_a_wanted_node_is_asked(life: Life) -> bool:
    """The agent is no clock for attendance. A pause leaves the question until its end."""
    hold, node = _hold(life), life.fake.node
    barred = life.kept_until is not None or (hold is not None and hold.reason not in _OF_THE_OWNER)
    expired = life.answer_has_expired and life.ends_at is not None and life.ends_at + NOTICED <= life.now
    if (
        life.paused
        or life.lent
        or not (barred or expired or life.offered != "Active" or "away" not in life.edits)
    ):
        return False
    return names.WANTED_UNTIL_ANNOTATION in node.annotations or "owner-away" in words_on(node)


def a_waiting_machine_says_for_whom(life: Life) -> bool:
    """It is as wanted, unless the agent is in doubt."""
    if not _awaits_owner(life) or _hold(life) is not None or life.fake.pods or life.access_lost:
        return False
    status = life.view.status
    agent, wanted = (condition(status.conditions, name) for name in ("AgentReady", "AsWanted"))
    waits = (status.phase, status.decided_by) == ("Inactive", "Owner") and agent is not None
    resolved = condition(status.conditions, "SpotScheduleResolved").reason == "Resolved"
    if not waits or not resolved or condition(status.conditions, "NodeUndisturbed"):
        return not waits
    answers = "away-for" in words_on(life.fake.node)
    if answers and not life.silent:
        has_old_list = words_on(life.fake.node)[0] != expected_heartbeat(agent_file(life.view.spec)).digest
        return wanted.status != ("Unknown" if has_old_list else "True")
    return not answers and wanted.status == "True"


def an_agent_that_does_not_answer_is_reported(life: Life) -> bool:
    """Or the controller looks again soon. `Life.keeps_still` shows that it changes nothing before."""
    mute = life.silent or (life.desk.old and "away-for" not in words_on(life.fake.node))
    if not mute or not _awaits_owner(life) or life.history.clock_was_set:
        return False
    agent = condition(life.view.status.conditions, "AgentReady")
    reported = agent is not None and agent.reason in _AGENT_FAULTS
    return not reported and not (life.wake is not None and life.wake <= life.now + NOTICED)


def only_an_agent_that_is_asked_is_awaited(life: Life) -> bool:
    """The controller asks nothing during a pause, or after the death of its provider."""
    status = life.view.status
    reason = condition(status.conditions, "Scheduled").reason
    return status.phase == "Inactive" and reason == "WaitingForOwner" and not is_asked(life)


def status_names_the_end_of_a_keeping(life: Life) -> bool:
    status = life.view.status
    scheduled = condition(status.conditions, "Scheduled")
    if scheduled is None or life.memory.failure is not None or life.cache:
        return False
    if scheduled.reason == "KeptByOwner" and status.next_transition is not None:
        return status.next_transition <= life.now
    decides = life.kept_until is not None and is_offered(life) and status.decided_by != "Reclaim"
    return (
        decides
        and life.sees_everything
        and life.may_touch_node
        and format_instant(life.kept_until) not in scheduled.message
    )


def a_lent_host_stays_awake(life: Life) -> bool:
    """To the end of its drain. A pause ends that, and no owner waits for a renewal."""
    node, capi, shutdown = life.fake.node, life.fake.capi, life.view.status.shutdown
    if "awake" not in life.edits or not life.lent or node is None or life.paused or "invalid" in life.edits:
        return False
    if (shutdown is not None and shutdown.manner is Manner.NOW) or (capi and capi.metadata.deleting):
        return False
    until = keys.AWAKE_UNTIL.value_on(node)
    renewed = until is not None and life.wake is not None and life.wake < until
    return not renewed or until > life.now + AWAKE


def no_other_host_stays_awake(life: Life) -> bool:
    """The Node of a Machine is deleted with it, so its label may stay."""
    node, capi, shutdown = life.fake.node, life.fake.capi, life.view.status.shutdown
    if node is None or names.AWAKE_UNTIL_LABEL not in node.labels:
        return False
    if not life.lent:
        return life.plain
    leaves = (shutdown is not None and shutdown.manner is Manner.NOW) or (capi and capi.metadata.deleting)
    return "awake" not in life.edits and not life.paused and not leaves


OF_ACTIONS: Final = (
    a_node_opens_only_if_a_living_agent_says_away,
    only_a_new_answer_cancels_a_drain,
    a_node_that_is_found_open_does_not_stay_so,
    a_kept_node_is_not_lent,
    a_keeping_is_not_cut_short,
    only_a_lent_host_is_kept_awake,
)
AT_REST: Final = (
    one_visit_causes_one_reclaim,
    status_names_the_end_of_a_keeping,
)
IN_CHARGE: Final = (
    a_wanted_node_asks_its_agent,
    only_a_wanted_node_is_asked,
    a_waiting_machine_says_for_whom,
    an_agent_that_does_not_answer_is_reported,
    only_an_agent_that_is_asked_is_awaited,
)
OF_SLEEP: Final = (a_lent_host_stays_awake, no_other_host_stays_awake)
"""These hold for both ways."""


def at_rest(life: Life) -> tuple[Callable[[Life], bool], ...]:
    """Return the laws that hold after a reconcile that changes nothing."""
    in_charge = life.sees_everything and life.memory.failure is None
    in_charge &= not life.plain or life.may_touch_node
    if life.desk is None or not life.plain:
        return OF_SLEEP if in_charge else ()
    return (*AT_REST, *IN_CHARGE, *OF_SLEEP) if in_charge else AT_REST


def not_arrived(life: Life) -> str | None:
    """Return what is wrong once the owner has left and no faults occur any more; None if nothing is."""
    hold = _hold(life)
    if life.desk is None or hold is None or life.fake.gone:
        return None
    ends = hold.reason == KEEP_REASON or (_awaits_owner(life) and hold.reason in _OF_THE_OWNER)
    return "the hold outlasts the owner" if ends else None


def counted_steps(host: Host) -> int:
    """Return how many steps of absence the agent has counted, up to the longer `awayFor`."""
    seconds = host.agent.host_watch.presence.away_seconds(host.uptime) if host.agent else 0
    return min(2, int(seconds // ABSENCE_STEP))


def _desk_mark(desk: DeskFacts) -> Any:
    host = desk.host
    has_match = host.agent is not None and bool(host.agent.requests.waiting_matches)
    return host.program, counted_steps(host), has_match, "blender" in host.listed, desk.old, desk.requests


def mark(life: Life) -> Any:
    """Return the part of the fingerprint about the owner."""
    node, status = life.fake.node, life.view.status
    until = node and keys.AWAKE_UNTIL.value_on(node)
    awake = until and max(0, (until - life.now) // (AWAKE / 2) + 1)
    if life.desk is None or node is None:
        return awake, life.desk and _desk_mark(life.desk)
    agent, hold = condition(status.conditions, "AgentReady"), status.reclaim
    vouched = life.desk.vouched and (life.desk.vouched[0] == loan_of(life), life.desk.vouched[1])
    return (
        awake, _desk_mark(life.desk), vouched, tuple(words_on(node)),
        is_asked(life), status.shutdown and _is_from_the_drain(life),
        node.annotations.get(names.AWAY_FOR_ANNOTATION), node.annotations.get(names.RECLAIM_REASON),
        life.kept_until is None, life.desk.old and agent and agent.reason, status.decided_by == "Owner",
        hold and (hold.reason, hold.owner_done_at is None), status.shutdown and status.shutdown.cause,
    )  # fmt: skip
