"""What `5spot-agent status` tells the owner of a host. `by_hand.py` uses the same lines for `request`.

All lines follow from one `Loan`. Times are in `zone`; None is the zone of the host.
"""

import math
from collections.abc import Collection, Iterable, Iterator, Mapping
from datetime import datetime, timedelta, tzinfo
from typing import Final

import attrs

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.node_list import SOURCE as MACHINE_AS_SOURCE
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.presence import PresenceSign, needed_absence
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.names import AGENT_PROGRAM
from fivespot.core.protocol.features import Trigger
from fivespot.core.protocol.pods import ClosedPods
from fivespot.core.protocol.request import RequestCause, cause_in
from fivespot.core.texts.phrases import count_with_noun, one_line

LAST_RESORT: Final = (
    'If you cannot wait, call your IT department, or see "If nobody answers" in docs/owners.md of 5-Spot.'
)
HOW_TO_KEEP: Final = "To keep it for a while: 5spot-agent request --until 08:00"
# `install/service_health.py` finds these words also in the last release's answer, so they must stay.
CANNOT_CHECK: Final = "The agent cannot check it now: "
NOT_READ_YET: Final = "has not been read yet"
NO_ANSWER: Final = "the cluster does not answer"
IN_NO_CLUSTER: Final = "This machine is not lent. It is yours alone."
HANGS: Final = "The agent hangs"
MAY_MISS: Final = "The agent may miss your programs now: "
REFUSES_WRITES: Final = "The cluster refuses the agent's reports, so it may also refuse your request: "

_TRYING: Final = "The agent keeps trying."
_REFUSED: Final = (
    "The cluster refuses it; tell your IT department. If the machine is lent during a keep, "
    "the agent takes it back as with a plain `request`, which does not end at that time."
)
_HOLD_ENDS: Final = "until that ends by itself, or your IT department ends it."
_HELD: Final = f"It was taken back. It stays yours {_HOLD_ENDS}"
_HELD_WITH_PODS: Final = f"It is held for you, so it gets no new loan {_HOLD_ENDS}"
_HOLD_TO_COME: Final = f"When the cluster has answered, the machine will stay yours {_HOLD_ENDS}"
_UNMANAGED: Final = (
    "5-Spot does not manage this machine now, so no request stops other people's work on it. "
    "Tell your IT department that its Node lacks the consent, or a ScheduledMachine."
)
_MAY_IGNORE: Final = (
    "The cluster has asked for no agent here. It ignores requests, unless this machine's ScheduledMachine "
    "has spec.reclaim. If a request stays unanswered, ask your IT department to list your programs there."
)
_AWAITS_AGENT: Final = (
    "The cluster wants it, and waits until this agent confirms the list of its ScheduledMachine. "
    "If that lasts, tell your IT department."
)
_USUAL_OPENING: Final = 30
"""Seconds in which a Node opens if its agent watches."""
_UNSTOPPABLE: Final = {
    ClosedPods.ENDING: "Other people's work is ending. That can take minutes, and no request shortens it.",
    ClosedPods.STAYING: "Other people's work stays, and no request stops it. Ask your IT department.",
}
_ANSWER_WITHIN: Final = timedelta(seconds=15)
"""A request that is older should have had an answer."""
_GIVE_UP: Final = timedelta(minutes=1)
"""After this, the agent prints the commands that end the pods. A standby would have taken over by then."""


@attrs.frozen(kw_only=True)
class Loan:
    """What an agent knows about the loan of its host.

    Attributes:
        name: the name of the Node.
        now: the current time, by the host's clock.
        node: the Node at its last read; None if there was none.
        problem: why `node` may be wrong now; empty if it was just read.
        match: the cause of the request, else the last match.
        has_undelivered_request: whether a match has yet to reach the Node.
        undelivered_for: the age of the oldest such match, in seconds.
        just_requested: whether the agent has written a request in the last seconds. It may be obeyed already.
        just_cordoned: whether the Node was cordoned while a command waited for the answer to its request.
        undelivered_keep_end: the end of a `request --until` that has yet to reach the Node.
        keep_was_delivered, keep_was_refused: whether a Node has had that end before, and whether the cluster
            forbids it.
        why_no_node: why the agent has found no Node; empty if it has one, or does not know.
        runs_kubernetes: whether a kubelet or a pod runs although the agent has no Node.
        presence_signs, owner_away_seconds: why the owner counts as there, and for how many seconds the owner
            has been away.
        sleep: the state of the sleep lock.
        wake_alarm_at: when the timer of `wakeUp` ends a sleep; None without a timer.
        expects_loan: whether `wake_alarm_at` is for an announced loan. Otherwise the host wakes only to read
            its Node.
        alarm_problem: why there is no timer.
    """

    name: str
    now: datetime
    node: NodeState | None = None
    problem: str = ""
    match: Match | None = None
    has_undelivered_request: bool = False
    undelivered_for: float = 0.0
    just_requested: bool = False
    just_cordoned: bool = False
    undelivered_keep_end: datetime | None = None
    keep_was_delivered: bool = False
    keep_was_refused: bool = False
    why_no_node: str = ""
    runs_kubernetes: bool = False
    presence_signs: Collection[PresenceSign] = ()
    owner_away_seconds: float = 0.0
    sleep: Sleep = Sleep.ALLOWED
    wake_alarm_at: datetime | None = None
    expects_loan: bool = True
    alarm_problem: str = ""

    @property
    def is_closed(self) -> bool:
        """Whether the Node stays registered, and was not lent at the last read."""
        return self.node is not None and self.node.closed

    @property
    def is_idle(self) -> bool:
        """Whether the last read has found no Node, or a closed Node where a request would end no pod."""
        return self.node is None or self.node.is_closed_and_idle

    @property
    def has_pods(self) -> bool:
        """Whether the Node is closed, but still has pods of borrowers."""
        return self.node is not None and self.node.pods is not None

    @property
    def is_unmanaged(self) -> bool:
        """Whether pods may run, and no controller would end them."""
        return self.node is not None and not self.node.managed and not self.node.is_closed_and_idle

    @property
    def ignores_requests(self) -> bool:
        """Whether the Node shows that pods may run on in spite of a request."""
        return self.is_unmanaged or (self.node is not None and self.node.pods is ClosedPods.STAYING)

    @property
    def may_ignore_requests(self) -> bool:
        """Whether the Node is lent, and nothing shows that its machine accepts requests.

        A machine with a list or a trigger does, and its Node has the agent's label or list. Without either,
        `spec.reclaim` decides, which leaves no trace on the Node: only the controller's answer tells.
        """
        if (node := self.node) is None or node.closed:
            return False
        return not (node.has_agent_label or node.config_text or self.just_cordoned)

    @property
    def is_kept(self) -> bool:
        """Whether the Node had a `request --until` at the last read that still applies."""
        return self.node is not None and self.node.is_kept(self.now)

    @property
    def hold(self) -> RequestCause | None:
        """The cause of the current hold, or of the hold that the Node's request will begin; else None.

        Also None for a hold that a keep has caused, because `keep_lines` reports that.
        """
        if (node := self.node) is None:
            return None
        is_lent_plain_node = bool(node.lent_since)
        hold_will_begin = node.has_reclaim_request and is_lent_plain_node
        cause = cause_in(node.request_reason) if hold_will_begin else node.hold_cause
        return None if cause is RequestCause.KEEPING else cause

    @property
    def is_settled(self) -> bool:
        """Whether the Node surely has a request, or has no pod that a request would end."""
        requested = self.node is not None and self.node.has_reclaim_request
        is_node_in_doubt = bool(self.problem) or self.runs_kubernetes
        return not is_node_in_doubt and (self.is_idle or requested)

    @property
    def overdue_request_at(self) -> datetime | None:
        """When the request on the Node was made; None unless it is old enough to have had an answer."""
        node = self.node
        if node is None or not node.has_reclaim_request or node.requested_at is None:
            return None
        return node.requested_at if self.now - node.requested_at > _ANSWER_WITHIN else None

    @property
    def is_requested(self) -> bool:
        """Whether the Node has a request, and pods that it would end."""
        return self.node is not None and self.node.has_reclaim_request and not self.is_idle

    @property
    def is_under_way(self) -> bool:
        """Whether the cordon shows that the controller has begun to obey the request."""
        if self.node is None or self.is_unmanaged:
            return False
        # The controller closes a plain Node within seconds of a request. If the request is overdue, the
        # cordon must have another cause: a drain, or an administrator.
        is_ignored = self.node.is_plain and self.overdue_request_at is not None
        return self.node.cordoned and not self.is_closed and not is_ignored

    @property
    def awaits_delivery(self) -> bool:
        """Whether the agent has yet to write a request to the Node, while pods may still run."""
        is_node_current = not self.problem
        has_nothing_to_end = self.is_closed and self.is_idle and is_node_current
        return self.has_undelivered_request and not has_nothing_to_end

    @property
    def is_unanswered_too_long(self) -> bool:
        """Whether a request has waited for `_GIVE_UP` or more, on the Node or on its way there.

        A cordon does not count as an answer, because the controller may have stopped after setting it.
        """
        if self.is_requested:
            requested_at = self.overdue_request_at  # None while the request is only seconds old
            return requested_at is not None and self.now - requested_at >= _GIVE_UP
        return self.awaits_delivery and self.undelivered_for >= _GIVE_UP.total_seconds()


def status_lines(
    loan: Loan,
    config: AgentConfig,
    zone: tzinfo | None = None,
    *,
    hangs: bool = False,
    why_blind: str = "",
    failures: Mapping[Trigger, str] = {},
    source: str = "",
    details: Iterable[str] = (),
    write_refusal: str = "",
) -> Iterator[str]:
    """Yield the lines of `5spot-agent status`.

    `hangs` says that the agent is stuck in a read.
    `why_blind` says why the agent may miss a program, and `failures` why it would not notice a trigger.
    `source` says where the program list comes from. `details` has the present values of the triggers.
    `write_refusal` says why the cluster forbids the heartbeat.
    """
    yield lent_line(loan)
    yield from _program_and_trigger_lines(loan, config, hangs=hangs, failures=failures, source=source)
    if loan.match is not None and loan.match.executable:
        yield (
            f"The program that matched: {loan.match.executable}, "
            f"on {loan.match.at.astimezone(zone):%Y-%m-%d at %H:%M:%S}."
        )
    yield from request_lines(loan, zone)
    yield from keep_lines(loan, zone)
    yield from _why_lent_or_not(loan, zone)
    if source and config.has_program_or_trigger:
        yield f"The agent has its list from {source}."
    yield from _sleep_lines(loan, zone)
    yield from details
    if why_blind:
        yield f"{MAY_MISS}{one_line(why_blind)}."
    yield from limits_of_request(loan)
    if loan.wake_alarm_at is not None and not loan.expects_loan:
        yield (
            "If it sleeps, "
            f"it wakes itself on {_format_time(loan.wake_alarm_at, zone)} to ask when it is wanted."
        )
    if write_refusal:
        yield f"{REFUSES_WRITES}{one_line(write_refusal)}."


def _why_lent_or_not(loan: Loan, zone: tzinfo | None) -> list[str]:
    """Return the lines that say why the host is lent or not, the main reason first."""
    reasons = hold_and_presence_lines(loan)
    node = loan.node
    if node is None or loan.problem:  # there is no current Node that could give a reason
        return reasons
    if _waits_to_open(node):
        return [_AWAITS_AGENT, *reasons]
    if not node.closed:
        return [*_why_lent_lines(loan, node, zone), *reasons]
    if loan.is_kept or loan.hold or loan.undelivered_keep_end or node.asks_if_owner_is_away(loan.now):
        return reasons  # the owner keeps the host out; `keep_lines` names a keep
    away = f", once you have been away for {node.away_for.text}" if node.away_for is not None else ""
    if away and PresenceSign.LOCK_UNREPORTED in loan.presence_signs:
        away += f": {PresenceSign.LOCK_UNREPORTED.value}"
    return [f"The cluster does not ask for it now. It may be lent when its schedule allows that{away}."]


def limits_of_request(loan: Loan) -> list[str]:
    """Return a line that warns of pods which a request does not stop; no line if there are none."""
    if loan.node is None or loan.problem:
        return []
    if loan.is_unmanaged:
        return [_UNMANAGED]
    if loan.may_ignore_requests:
        return [_MAY_IGNORE]
    return [_UNSTOPPABLE[loan.node.pods]] if loan.node.pods in _UNSTOPPABLE else []


def _sleep_lines(loan: Loan, zone: tzinfo | None) -> Iterator[str]:
    # For an open Node, `_why_lent_lines` has the line on the sleep lock.
    if loan.is_closed and (sleep_lock_line := loan.sleep.value):
        yield sleep_lock_line
    if loan.wake_alarm_at is not None and loan.expects_loan:
        yield f"If it sleeps, it wakes itself on {_format_time(loan.wake_alarm_at, zone)} for the next loan."
    elif loan.alarm_problem and loan.node is not None and loan.node.wants_timer:
        yield f"If it sleeps, it misses the next loan: {one_line(loan.alarm_problem)}."


def lent_line(loan: Loan) -> str:
    """Return the sentence that tells the owner whether the machine is lent."""
    if loan.runs_kubernetes:  # although the agent has found no Node
        why = one_line(loan.problem or loan.why_no_node)
        return f"This machine is probably lent: Kubernetes runs on it. {CANNOT_CHECK}{why}."
    if loan.problem:
        state = (
            "It is not known whether this machine is lent"
            if loan.node is None or loan.is_closed
            else "This machine is probably lent"
        )
        return f"{state}. {CANNOT_CHECK}{one_line(loan.problem)}."
    if loan.node is None:
        return IN_NO_CLUSTER
    if loan.is_closed:
        pods = " Other people's work still runs on it, too." if loan.has_pods else ""
        return (
            f"This machine is not lent. It stays in its cluster as {loan.name}, "
            f"so the kubelet and the cluster's DaemonSets keep running.{pods}"
        )
    if _waits_to_open(loan.node):
        return f"This machine is not open to new work yet. It is in its cluster as {loan.name}."
    return f"This machine is lent to a cluster, as {loan.name}."


def _waits_to_open(node: NodeState) -> bool:
    return node.is_about_to_open and (node.lent_seconds or 0) > _USUAL_OPENING


def keep_lines(loan: Loan, zone: tzinfo | None) -> Iterator[str]:
    """Yield the line about the owner's `request --until`; nothing if there is none."""
    undelivered_end = loan.undelivered_keep_end
    if undelivered_end is None:
        if loan.node is not None and loan.is_kept and loan.node.kept_until is not None:
            yield _kept_line(loan.node.kept_until, zone)
    elif loan.keep_was_delivered and loan.node is None:
        # The cluster learned of the keep from a Node that was deleted since. The keep counts as undelivered
        # only because the agent will write it to the next Node, too.
        yield _kept_line(undelivered_end, zone)
    else:
        cancels_keep = undelivered_end <= loan.now
        wish = (
            "to keep it no longer"
            if cancels_keep
            else f"to keep it until {_format_time(undelivered_end, zone)}"
        )
        yield (
            f"Your request {wish} has not reached the cluster. "
            f"{_REFUSED if loan.keep_was_refused else _TRYING}"
        )


def _kept_line(until: datetime, zone: tzinfo | None) -> str:
    return f"You keep it until {_format_time(until, zone)}. To take that back: 5spot-agent request --cancel"


def request_lines(loan: Loan, zone: tzinfo | None) -> Iterator[str]:
    """Yield the lines about the progress of a request to give the machine back."""
    if loan.node is not None and loan.is_requested:
        the_request = (
            f"The request to give it back ({one_line(loan.node.request_reason, 100) or 'no reason'})"
        )
        made_at = loan.overdue_request_at  # None for a recent request, whose time is not shown
        since = f" It was made on {_format_time(made_at, zone)}." if made_at else ""
        if loan.is_unmanaged:  # no controller manages the Node, so do not promise an answer
            yield f"{the_request} is unanswered.{since}"
        elif loan.is_under_way:
            yield (
                f"{the_request} is under way: the cluster starts no more work here, "
                f"but the machine has not left yet.{since}"
            )
        else:
            yield f"{the_request} is unanswered. An answer should take only seconds.{since}"
        yield LAST_RESORT
    elif loan.awaits_delivery:
        yield f"The request to give it back is unanswered: it has not reached the cluster. {_TRYING}"
        yield LAST_RESORT
    elif loan.runs_kubernetes:  # although the agent has found no Node to write a request to
        yield "The agent cannot ask for it back now."
        yield LAST_RESORT
    elif not (loan.is_kept or loan.undelivered_keep_end):
        yield "No request is waiting."


def hold_and_presence_lines(loan: Loan) -> list[str]:
    """Return the lines on why the host is not lent, apart from a keep: a hold, and the owner's presence.

    The line with the main reason comes first. The owner's presence counts only with `awayFor`.
    """
    node = loan.node
    if node is None or loan.problem or loan.is_unmanaged or loan.may_ignore_requests:
        return []
    is_about_to_close = node.has_reclaim_request and node.is_plain
    if not (node.closed or is_about_to_close):
        return []
    hold_lines = [_hold_line(loan)] if loan.hold else []
    # The controller waits for the owner's absence only after it has closed the Node.
    if node.away_for is None or not node.closed:
        return hold_lines
    cluster_waits = f"The cluster waits until you have been away for {node.away_for.text}"
    first_sign = next((sign for sign in PresenceSign if sign in loan.presence_signs), None)
    waiting_line = f"{cluster_waits}: {first_sign.value}." if first_sign else f"{cluster_waits}."
    if _stays_out_despite_absence(loan) or not node.asks_if_owner_is_away(loan.now):
        return [*hold_lines, waiting_line]  # the owner's presence is not the main reason
    if first_sign is not None:
        return [waiting_line, *hold_lines]
    # Nothing shows that the owner is there, so say how much of `awayFor` is left.
    seconds_left = needed_absence(node.away_for.seconds) - loan.owner_away_seconds
    if seconds_left > 0:
        minutes_left = math.ceil(seconds_left / 60)
        return [f"{cluster_waits}: that is in {count_with_noun(minutes_left, 'minute')}.", *hold_lines]
    away_line = f"You have been away for {node.away_for.text}, so the cluster may lend it at any moment."
    return [away_line, *hold_lines]


def _stays_out_despite_absence(loan: Loan) -> bool:
    return loan.is_kept or loan.undelivered_keep_end is not None or loan.hold is RequestCause.BY_HAND


def _hold_line(loan: Loan) -> str:
    if not loan.is_closed:
        return _HOLD_TO_COME
    return _HELD_WITH_PODS if loan.has_pods else _HELD


def _why_lent_lines(loan: Loan, node: NodeState, zone: tzinfo | None) -> Iterator[str]:
    # A plain Node has `lent-since` during a loan. A Node of Cluster API is as old as its loan.
    seconds_lent = node.lent_seconds if node.lent_since else node.age
    since = ""
    if seconds_lent is not None and seconds_lent > 0:
        now = loan.now
        since = f" on {_format_time(now - timedelta(seconds=seconds_lent), zone)}"
    is_cluster_api_node = node.managed and not node.claimed
    if node.lent_since or is_cluster_api_node:
        yield f"Its schedule, or your IT department, has begun this loan{since}."
    else:
        # A plain Node is open without a loan after a new registration, or after the loss of its taint.
        yield "It is open to other people's work, although 5-Spot has begun no loan."
    if sleep_lock_line := loan.sleep.value:
        yield sleep_lock_line


def _program_and_trigger_lines(
    loan: Loan, config: AgentConfig, *, hangs: bool, failures: Mapping[Trigger, str], source: str
) -> Iterator[str]:
    """The lines say "should" if a request might fail to stop the pods."""
    in_doubt = loan.runs_kubernetes or loan.is_unmanaged or loan.may_ignore_requests
    if hangs:
        yield f"{HANGS}, so no program gives it back now. Use `sudo {AGENT_PROGRAM} request`."
    elif source == MACHINE_AS_SOURCE and not config.has_program_or_trigger:
        yield f"No program gives it back: the agent has no list yet. It waits for one from {source}."
    elif config.wanted_pattern_texts or not config.triggers:  # with only triggers, omit the empty list
        yield (
            f"These programs {'should ' if in_doubt else ''}give it back: "
            f"{', '.join(config.wanted_pattern_texts) or 'none'}."
        )
    if config.exceptions:
        yield f"These do not count: {', '.join(config.exceptions)}."
    for trigger in config.triggers:
        if failure := failures.get(trigger):
            yield f"{trigger.for_owner_if_failed}: {one_line(failure)}."
        else:
            yield trigger.for_owner.format(gives="should give" if in_doubt else "gives")


def _format_time(at: datetime, zone: tzinfo | None) -> str:
    """Two seconds are added first, because an instant that comes from another clock may be a second early."""
    try:
        return f"{(at + timedelta(seconds=2)).astimezone(zone):%A %Y-%m-%d at %H:%M}"
    except (OverflowError, ValueError):
        return f"the year {at.year}"  # the local time is beyond the range of datetime
