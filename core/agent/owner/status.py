"""What `5spot-agent status` tells the owner of a host."""

from collections.abc import Collection, Iterator, Mapping
from datetime import datetime, timedelta, tzinfo
from typing import Final

import attrs

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.node_list import SOURCE
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.power import Sleep
from fivespot.core.agent.owner.presence import Sign, needed_absence
from fivespot.core.names import AGENT_PROGRAM
from fivespot.core.protocol.duties import Trigger
from fivespot.core.text import counted, one_line

LAST_RESORT: Final = (
    'If you cannot wait, call your IT department, or see "If nobody answers" in docs/owners.md of 5-Spot.'
)
HOW_TO_KEEP: Final = "To keep it for a while: 5spot-agent request --until 08:00"
_ANSWER: Final = timedelta(seconds=15)
"""A request that is older should have had an answer."""


@attrs.frozen(kw_only=True)
class Loan:
    """What an agent knows about the loan of its host.

    Attributes:
        name: of the Node.
        at: the present, by the host's clock.
        node: as it was last read; None if there was none.
        problem: why `node` may be wrong now; empty if it was just read.
        match: the cause of the request, else the last match.
        undelivered: whether a match has yet to reach the Node.
        waiting_until: the end of a `request --until` that has yet to reach the Node.
        absence: why the agent has found no Node; empty if it has one, or does not know.
        runs_kubernetes: whether a kubelet or a pod runs although the agent has no Node.
        signs, away: why the owner counts as there, and for how many seconds the owner has been away.
        sleep: the state of the sleep lock.
    """

    name: str
    at: datetime
    node: NodeState | None = None
    problem: str = ""
    match: Match | None = None
    undelivered: bool = False
    waiting_until: datetime | None = None
    absence: str = ""
    runs_kubernetes: bool = False
    signs: Collection[Sign] = ()
    away: float = 0.0
    sleep: Sleep = Sleep.ALLOWED

    @property
    def is_closed(self) -> bool:
        """Whether the Node stays registered, and was not lent at the last read."""
        return self.node is not None and self.node.closed

    @property
    def is_kept(self) -> bool:
        """Whether the Node had a `request --until` at the last read that still applies."""
        return self.node is not None and self.node.is_kept(self.at)

    @property
    def is_settled(self) -> bool:
        """Whether the cluster has a request, or the machine is not lent."""
        return not (self.problem or self.runs_kubernetes) and (
            self.node is None or self.node.closed or self.node.requested
        )

    @property
    def overdue_since(self) -> datetime | None:
        """When the request on the Node was made, if the machine should be back by now."""
        since = self.node.requested_at if self.node is not None and self.node.requested else None
        return since if since is not None and self.at - since > _ANSWER else None


def status_lines(
    loan: Loan,
    config: AgentConfig,
    zone: tzinfo | None = None,
    *,
    hangs: bool = False,
    failures: Mapping[Trigger, str] = {},
    source: str = "",
) -> Iterator[str]:
    """Yield the lines of `5spot-agent status`. Times are in `zone`, by default that of the host.

    `failures` says why the agent would not notice a trigger. `source` has given the list.
    """
    yield lent_line(loan)
    yield from _causes(loan, config, hangs=hangs, failures=failures, source=source)
    if loan.match is not None and loan.match.executable:
        yield (
            f"The program that matched: {loan.match.executable}, "
            f"on {loan.match.at.astimezone(zone):%Y-%m-%d at %H:%M:%S}."
        )
    yield from request_state(loan, zone)
    # After the lines of earlier releases, which a script may read by their position.
    yield from keep_lines(loan, zone)
    if loan.node is not None and not loan.problem:
        yield from _why_closed(loan, loan.node) if loan.is_closed else _why_lent(loan, loan.node, zone)
    if source and config.armed:
        yield f"The agent has its list from {source}."


def lent_line(loan: Loan) -> str:
    """Return whether the machine is lent."""
    if loan.runs_kubernetes:
        why = one_line(loan.problem or loan.absence)
        return f"This machine is probably lent: Kubernetes runs on it. The agent cannot check it now: {why}."
    if loan.problem:
        state = (
            "It is not known whether this machine is lent"
            if loan.node is None or loan.is_closed
            else "This machine is probably lent"
        )
        return f"{state}. The agent cannot check it now: {one_line(loan.problem)}."
    if loan.node is None:
        return "This machine is not lent. It is yours alone."
    if loan.is_closed:
        return (
            f"This machine is not lent. It stays in its cluster as {loan.name}, "
            "so the kubelet and the cluster's DaemonSets keep running."
        )
    return f"This machine is lent to a cluster, as {loan.name}."


def keep_lines(loan: Loan, zone: tzinfo | None) -> Iterator[str]:
    """Yield the state of `request --until`; nothing without one."""
    if (until := loan.waiting_until) is not None:
        wish = f"to keep it until {_shown(until, zone)}" if until > loan.at else "to keep it no longer"
        yield f"Your request {wish} has not reached the cluster. The agent keeps trying."
    elif loan.is_kept and loan.node is not None and loan.node.kept_until is not None:
        yield (
            f"You keep it until {_shown(loan.node.kept_until, zone)}. "
            "To take that back: 5spot-agent request --cancel"
        )


def request_state(loan: Loan, zone: tzinfo | None) -> Iterator[str]:
    """Yield how far a request to give the machine back is."""
    if loan.node is not None and loan.node.requested and not loan.is_closed:
        asked = f"The request to give it back ({one_line(loan.node.reason, 100) or 'no reason'})"
        since = f" It was made on {_shown(at, zone)}." if (at := loan.overdue_since) else ""
        if loan.node.cordoned:
            yield (
                f"{asked} is under way: the cluster starts no more work here, "
                f"but the machine has not left yet.{since}"
            )
        else:
            yield f"{asked} is unanswered. An answer should take only seconds.{since}"
        yield LAST_RESORT
    elif loan.undelivered and (loan.problem or not loan.is_closed):
        yield (
            "The request to give it back is unanswered: it has not reached the cluster. "
            "The agent keeps trying."
        )
        yield LAST_RESORT
    elif loan.runs_kubernetes:
        yield "The agent cannot ask for it back now."
        yield LAST_RESORT
    elif not (loan.is_kept or loan.waiting_until):
        yield "No request is waiting."


def _why_closed(loan: Loan, node: NodeState) -> Iterator[str]:
    if loan.is_kept:
        return
    if node.away_for is not None and node.is_asked(loan.at):
        wait = f"The cluster waits until you have been away for {node.away_for.text}"
        sign = next((it for it in Sign if it in loan.signs), None)
        if sign is not None:
            yield f"{wait}: {sign.value}."
        elif (left := needed_absence(node.away_for.seconds) - loan.away) > 0:
            yield f"{wait}: that is in {counted(int(-(-left // 60)), 'minute')}."
        else:
            yield f"You have been away for {node.away_for.text}, so the cluster may lend it at any moment."
    elif node.held:
        yield "It was taken back. It stays yours until that ends by itself, or your IT department ends it."
    else:
        away = f", once you have been away for {node.away_for.text}" if node.away_for is not None else ""
        yield f"The cluster does not ask for it now. It may be lent when its schedule allows that{away}."


def _why_lent(loan: Loan, node: NodeState, zone: tzinfo | None) -> Iterator[str]:
    age = node.lent_for if node.lent_since else node.age
    since = f" on {_shown(loan.at - timedelta(seconds=age), zone)}" if age and age > 0 else ""
    yield f"Its schedule, or your IT department, has begun this loan{since}."
    if loan.sleep.value:
        yield loan.sleep.value


def _causes(
    loan: Loan, config: AgentConfig, *, hangs: bool, failures: Mapping[Trigger, str], source: str
) -> Iterator[str]:
    if hangs:
        yield f"The agent hangs, so no program gives it back now. Use `sudo {AGENT_PROGRAM} request`."
    elif source == SOURCE and not config.armed:
        yield f"No program gives it back: the agent has no list yet. It waits for one from {source}."
    elif config.looks_for or not config.triggers:
        yield (
            f"These programs {'should ' if loan.runs_kubernetes else ''}give it back: "
            f"{', '.join(config.looks_for) or 'none'}."
        )
    if config.exceptions:
        yield f"These do not count: {', '.join(config.exceptions)}."
    for trigger in config.triggers:
        if failure := failures.get(trigger):
            yield f"{trigger.for_owner_if_failed}: {one_line(failure)}."
        else:
            yield trigger.for_owner.format(gives="should give" if loan.runs_kubernetes else "gives")


def _shown(at: datetime, zone: tzinfo | None) -> str:
    """Return the minute. An instant that comes from another clock may be a second early."""
    try:
        return f"{(at + timedelta(seconds=2)).astimezone(zone):%A %Y-%m-%d at %H:%M}"
    except (OverflowError, ValueError):
        return f"the year {at.year}"
