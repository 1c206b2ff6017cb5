"""The text and the JSON of `5spot explain`.

The text is a table of facts. Each `_..._facts` function yields its rows as label and text, and formats times
with `instant`. An empty label continues the row above. A row with an empty text is left out.
"""

from collections.abc import Callable, Iterator, Sequence
from datetime import datetime
from typing import Final, assert_never

import attrs

from fivespot.cli.explain.provider_tree import tree_as_lines
from fivespot.cli.shared.printing.output import format_duration, instant_or_null
from fivespot.cli.shared.printing.words import verdict_text
from fivespot.core.agent.owner.load import WINDOW as LOAD_WINDOW
from fivespot.core.api.codec import encode
from fivespot.core.api.machine_status import Decider, ReclaimState, Shutdown
from fivespot.core.decision.node.notice import Notice
from fivespot.core.decision.reclaim.manual import release_command
from fivespot.core.decision.reclaim.request import hold_doublings
from fivespot.core.library.explanation import Explanation
from fivespot.core.names import OVERRIDE
from fivespot.core.protocol.features import AWAY_FOR, KEEP_AWAKE, WAKE_UP, events_of
from fivespot.core.protocol.request import NO_REASON
from fivespot.core.public.remarks import Remark
from fivespot.core.texts.phrases import count_with_noun, join_first_names, join_in_order, one_line
from fivespot.core.texts.tables import aligned_lines
from fivespot.core.times.instant import NO_END, format_instant
from fivespot.core.times.local_time import format_local_time
from fivespot.core.times.zones import zone

_MAX_PODS_NAMED: Final = 10


def as_lines(
    explained: Explanation,
    timezone: str,
    remarks: Sequence[Remark],
    last_window: str,
    pods: Sequence[str] | None,
) -> Iterator[str]:
    """Yield the result, the facts behind it, and the rules by precedence.

    `last_window` says how long the host was lent when it was last offered. `pods` are the borrowers' pods
    on it; None if they were not listed.
    """
    local = zone(timezone)

    def instant(at: datetime) -> str:
        at = at.replace(microsecond=0)
        return f"{format_instant(at)} ({format_local_time(at, local)}), {_distance(at, explained.at)}"

    yield f"{explained.machine} should be {'up' if explained.target.up else 'down'}: {explained.target.why}"
    yield ""
    tree = explained.tree
    facts = [
        ("at", f"{format_instant(explained.at)} ({format_local_time(explained.at, local)}, {local.key})"),
        *_state_facts(explained, instant),
        ("pods now", _pods_text(pods)),
        *((each.level.value, one_line(each.message)) for each in remarks),
        *_notice_facts(explained.notice, instant),
        *_removal_facts(explained.stored.shutdown, instant),
        *_reclaim_facts(explained, instant),
        *(("node agent" if index == 0 else "", text) for index, text in enumerate(_agent_lines(explained))),
        ("last window", last_window),
    ]
    yield from aligned_lines([(label, text) for label, text in facts if text], indent="  ")
    yield ""
    if tree is not None and tree.members:
        yield from (f"  {line}" for line in tree_as_lines(tree))
        yield ""
    yield "  The first of these that applies decides:"
    first = next((step for step in explained.steps if step.decides), None)
    rows = [("=>" if step is first else "  ", step.decider.value, step.text) for step in explained.steps]
    yield from aligned_lines(rows, indent="  ")


def _distance(at: datetime, now: datetime) -> str:
    if at > now:
        return f"in {format_duration(at - now)}"
    if at < now:
        return f"{format_duration(now - at)} ago"
    return "now"


def _pods_text(pods: Sequence[str] | None) -> str:
    if pods is None:
        return ""
    return join_in_order(pods, _MAX_PODS_NAMED) or "none of a borrower"


def _state_facts(explained: Explanation, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    if explained.phase is None:
        yield "phase", "unknown: it has no status"
    else:
        yield "phase", f"{explained.phase.value}, according to its status"
    yield "node", explained.node
    controller_message = explained.waiting  # what the controller does or waits for
    if explained.node_report != controller_message:  # else the line `controller` would repeat it
        yield "", explained.node_report
    yield from _provider_facts(explained, instant)
    rule_end = explained.decides_until  # when the rule that sets the target now ends or changes
    yield "next", _next_change(explained, instant(rule_end) if rule_end else None)
    if explained.kept_until and explained.kept_until != rule_end:
        yield "owner", f"keeps the Node closed until {instant(explained.kept_until)}"
    if controller_message != explained.target.why:  # the first line of the output has `why` already
        yield "controller", controller_message or "has nothing to do"


def _provider_facts(explained: Explanation, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    yield "provider", _provider_text(explained)
    tree = explained.tree
    # A provider with members gets its own block in the output, which has the reason.
    if tree and explained.verdict.resolved and not tree.members:
        yield "", tree.why
    if explained.since is not None:
        yield "", f"since {instant(explained.since)}"
    yield "last answer", _last_answer(explained)


def _agent_lines(explained: Explanation) -> Iterator[str]:
    yield from (f'"{program.entry}" {program.reason}' for program in explained.programs)
    yield from events_of(explained.triggers)
    if explained.on_load is not None:
        yield f"onLoad: the limit is {explained.on_load}, in cores over {LOAD_WINDOW} seconds"
    if explained.away_for is not None:
        yield f"awayFor: the Node opens only when the owner has been away for {explained.away_for.text}"
    if explained.keep_awake:
        yield "keepAwake: while the host is lent, it does not sleep, unless it runs on battery"
    if explained.wake_up:
        yield "wakeUp: if the host sleeps, a timer of its own wakes it for the next loan"


def _provider_text(explained: Explanation) -> str:
    verdict = explained.verdict
    if not explained.provider:
        return verdict.message
    answer_text = f"{explained.provider}: {verdict_text(explained)}"
    if not verdict.resolved:
        return f"{answer_text}: {verdict.message}"
    return (
        f"{answer_text}, {'computed for this instant' if explained.computed else 'according to its status'}"
    )


def _last_answer(explained: Explanation) -> str:
    """Describe the provider's last answer that the machine's status holds; empty if there is none.

    The controller uses that answer while the provider gives none.
    """
    is_unconfirmed = explained.verdict.resolved and explained.verdict.overdue_members.unconfirmed_since
    if explained.held is None or is_unconfirmed:  # status then says "inactive" in place of the answer
        return ""
    answer = "active" if explained.held else "inactive"
    answer += f", from {explained.held_from}" if explained.held_from else ""
    return f"{answer}; it counts now" if explained.target.decider is Decider.HELD else answer


def _next_change(explained: Explanation, rule_end: str | None) -> str:
    """Return what will change the machine's target, and when.

    `rule_end` is the formatted time until which the deciding rule applies; None if no end is known.
    """
    provider = explained.provider or "the provider"
    decider = explained.target.decider
    match decider:
        case Decider.DELETED:
            return "nothing: it is being deleted"
        case Decider.KILL_SWITCH:
            return "when spec.killSwitch is set to false"
        case Decider.RECLAIM:
            return _ways_to_release(explained, rule_end)
        case Decider.NO_CONSENT:
            return "when the Node has the opt-in label for this namespace again"
        case Decider.DISABLED:
            return "when spec.enabled is set to true"
        case Decider.CLUSTER_DELETING:
            return "nothing: its Cluster is being deleted"
        case Decider.OWNER:
            return _next_by_owner(explained, rule_end)
        case Decider.OVERRIDE:
            removed = f"when the annotation {OVERRIDE} is removed"
            return f"{provider} decides again {rule_end}" if rule_end else removed
        case Decider.PROVIDER:
            return _next_by_provider(explained, provider, rule_end)
        case Decider.HELD:
            return _next_after_held_answer(explained, provider)
        case Decider.NEVER_RESOLVED:
            return f"when {provider} can be read"
        case _:
            assert_never(decider)


def _next_after_held_answer(explained: Explanation, provider: str) -> str:
    if explained.verdict.overdue_members.unconfirmed_since is not None:
        return f"when the overdue member of {provider} answers"
    ends = "stops changing its answer" if explained.verdict.resolved else "can be read again"
    return f"when {provider} {ends}"


def _next_by_owner(explained: Explanation, rule_end: str | None) -> str:
    if rule_end:
        return f"the owner's request ends {rule_end}"
    away = "when the node agent reports that the owner is away"
    agent_has_problem = bool(explained.agent_report)
    return away if agent_has_problem else f"{away}; that needs no command"


def _next_by_provider(explained: Explanation, provider: str, when: str | None) -> str:
    """Return the line `next` if the provider decides. `when` is the formatted time of its next change."""
    if not when:
        return f"unknown: {provider} announces no change"
    if explained.target.up:
        return f"down {when}"
    # `decides_until` is the provider's next change. `until` is later if the owner keeps the host beyond it.
    owner_keeps_host_longer = explained.until != explained.decides_until
    return f"{provider} turns active {when}" if owner_keeps_host_longer else f"up {when}"


def _ways_to_release(explained: Explanation, end_time: str | None) -> str:
    """Return how the hold can end. `end_time` is the formatted time at which it ends by itself, if known."""
    namespace, _, name = explained.machine.partition("/")
    by_owner = explained.hold_ends  # in words: what the owner can do to end the hold
    by_time = ", ".join(filter(None, ("at the next window" if explained.rejoin else None, end_time)))
    by_command = f"with: {release_command(namespace, name)}"
    ways = (by_owner, by_time, by_command)
    return f"released {', or '.join(filter(None, ways))}"


def _notice_facts(notice: Notice | None, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    """Yield the announced end of the loan: the Node's label, and the taint that keeps new pods away."""
    if notice is None:
        return
    # The Node's label hours-left counts down to `stays_until`, the time until which the machine is known to
    # stay (NO_END means indefinitely). If that is None, the label counts down to `leaves_at`.
    if notice.leaves_at is not None:
        yield "notice", f"the Node is labelled to leave at {instant(notice.leaves_at)}"
    elif notice.stays_until is not None:
        yield "notice", "no end is announced, so the Node has the label hours-left, but no taint"
    else:
        yield "notice", "no end is announced, so the Node has neither label nor taint"
    if notice.stays_until is not None and notice.stays_until < NO_END:
        yield "", f"hours-left counts until {instant(notice.stays_until)}; it may stay longer"
    if notice.taint_at is not None:
        yield "", f"it takes no new pods from {instant(notice.taint_at)}"


def _removal_facts(
    shutdown: Shutdown | None, instant: Callable[[datetime], str]
) -> Iterator[tuple[str, str]]:
    if shutdown is None:
        return
    begun = "not started yet" if shutdown.started_at is None else f"since {instant(shutdown.started_at)}"
    yield "removal", f"{shutdown.manner.value}, {begun}"
    if shutdown.drained_at is not None:
        yield "", f"drained {instant(shutdown.drained_at)}"
    elif shutdown.drain_deadline is not None:
        yield "", f"drains until {instant(shutdown.drain_deadline)}"
    if shutdown.deadline is not None:
        yield "", f"ends at the latest {instant(shutdown.deadline)}"
    if shutdown.remaining_pods:
        yield "", f"{count_with_noun(shutdown.remaining_pods, 'pod')} left"
    for protected in shutdown.blocked_by:
        yield "", f"protected: {protected}"


def _reclaim_state_text(explained: Explanation, stored_state: ReclaimState) -> str:
    still_applies = any(step.decides for step in explained.steps if step.decider is Decider.RECLAIM)
    if not still_applies:
        return "has ended"  # the stored hold ends before the instant that --at asks about
    if stored_state is ReclaimState.IN_PROGRESS:
        return "in progress"
    is_plain_node = bool(explained.node)  # else the host is lent through Cluster API
    return "kept closed" if is_plain_node else "kept out of the cluster"


def _reclaim_facts(explained: Explanation, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    reclaim = explained.stored.reclaim
    if reclaim is None or reclaim.state is None:
        return
    state = _reclaim_state_text(explained, reclaim.state)
    yield "reclaim", f"{state}: {reclaim.reason or NO_REASON}"
    if reclaim.observed_at is not None:
        yield "", f"noticed {instant(reclaim.observed_at)}"
    if reclaim.running_pods:
        yield "", f"it has not ended these pods: {join_first_names(reclaim.running_pods, 10)}"
    if repeats := hold_doublings(reclaim):
        yield "", f"a repeated reclaim: rejoinAfter is doubled {count_with_noun(repeats, 'time')}, up to 24h"


def as_json(explained: Explanation) -> dict[str, object]:
    """Return the document of `5spot explain -o json`: the machine's target, and the facts behind it."""
    shutdown = explained.stored.shutdown
    reclaim = explained.stored.reclaim
    return {
        "machine": explained.machine,
        "at": format_instant(explained.at),
        "up": explained.target.up,
        "decidedBy": explained.target.decider.value,
        "why": explained.target.why,
        "until": instant_or_null(explained.until),
        "manner": None if explained.target.up else explained.target.manner.value,
        "chain": [
            {"step": rule.decider.value, "decides": rule.decides, "text": rule.text}
            for rule in explained.steps
        ],
        "provider": explained.provider,
        "tree": explained.tree and attrs.asdict(explained.tree),
        "verdict": verdict_text(explained),
        "verdictMessage": explained.verdict.message,
        "verdictSince": instant_or_null(explained.since),
        "verdictComputed": explained.computed,
        "nextTransition": instant_or_null(explained.next_transition),
        "held": explained.held,
        "heldFrom": explained.held_from,
        "phase": explained.phase.value if explained.phase is not None else None,
        "waiting": explained.waiting,
        "shutdown": encode(shutdown) if shutdown is not None else None,
        "reclaim": encode(reclaim) if reclaim is not None else None,
        "rejoin": explained.rejoin.value if explained.rejoin is not None else None,
        "notice": explained.notice
        and {
            "leavesAt": instant_or_null(explained.notice.leaves_at),
            "taintAt": instant_or_null(explained.notice.taint_at),
        },
        "programs": [
            {"entry": program.entry, "list": program.destination.value, "pattern": program.pattern}
            for program in explained.programs
        ],
        **{trigger.field: getattr(explained, trigger.key) for trigger in explained.triggers},
        **({AWAY_FOR.field: explained.away_for.text} if explained.away_for else {}),
        **({KEEP_AWAKE.field: True} if explained.keep_awake else {}),
        **({WAKE_UP.field: True} if explained.wake_up else {}),
        **({"holdEnds": explained.hold_ends} if explained.hold_ends else {}),
        **({"keptUntil": format_instant(explained.kept_until)} if explained.kept_until else {}),
        **({"agentReport": explained.agent_report} if explained.agent_report else {}),
        **({"node": explained.node} if explained.node else {}),
        **({"nodeReport": explained.node_report} if explained.node_report else {}),
    }
