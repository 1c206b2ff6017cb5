"""What the agent tells the owner of its host, and who may request the machine back by hand."""

from collections.abc import Iterator
from datetime import tzinfo
from typing import Final

import attrs

from fivespot.core.agent.config import AgentConfig
from fivespot.core.agent.delivery import Match
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.node_list import SOURCE
from fivespot.core.agent.process import ProcessFacts
from fivespot.core.agent.units import PROGRAM
from fivespot.core.text import one_line

LAST_RESORT: Final = (
    'If you cannot wait, call your IT department, or see "If nobody answers" in docs/owners.md of 5-Spot.'
)


@attrs.frozen(kw_only=True)
class Loan:
    """What an agent knows about the loan of its host.

    Attributes:
        name: of the Node.
        node: as it was last read; None if there was none.
        problem: why `node` may be wrong now; empty if it was just read.
        match: the cause of the request, else the last match.
        undelivered: whether a match has yet to reach the Node.
        absence: why the agent has found no Node; empty if it has one, or does not know.
        runs_kubernetes: whether a kubelet or a pod runs although the agent has no Node.
    """

    name: str
    node: NodeState | None = None
    problem: str = ""
    match: Match | None = None
    undelivered: bool = False
    absence: str = ""
    runs_kubernetes: bool = False

    @property
    def is_closed(self) -> bool:
        """Whether the Node stays registered, and was not lent at the last read."""
        return self.node is not None and self.node.closed

    @property
    def is_settled(self) -> bool:
        """Whether the cluster has a request, or the machine is not lent."""
        return not (self.problem or self.runs_kubernetes) and (
            self.node is None or self.node.closed or self.node.requested
        )


def status_lines(
    loan: Loan,
    config: AgentConfig,
    zone: tzinfo | None = None,
    *,
    hangs: bool = False,
    no_logind: str = "",
    source: str = "",
) -> Iterator[str]:
    """Yield the lines of `5spot-agent status`. Times are in `zone`, by default that of the host.

    `no_logind` is why the agent would notice no unlock; empty if it would. `source` has given the list.
    """
    yield _lent(loan)
    if hangs:
        yield f"The agent hangs, so no program gives it back now. Use `sudo {PROGRAM} request`."
    elif source == SOURCE and not config.armed:
        yield f"No program gives it back: the agent has no list yet. It waits for one from {source}."
    elif config.looks_for or not config.on_unlock:
        yield (
            f"These programs {'should ' if loan.runs_kubernetes else ''}give it back: "
            f"{', '.join(config.looks_for) or 'none'}."
        )
    if config.exceptions:
        yield f"These do not count: {', '.join(config.exceptions)}."
    if config.on_unlock and no_logind:
        yield f"Unlocking the screen does not give it back now: {one_line(no_logind)}."
    elif config.on_unlock:
        yield (
            f"Logging in at the desktop {'should give' if loan.runs_kubernetes else 'gives'} it back. "
            "So does unlocking the screen, if your desktop reports its lock."
        )
    if loan.match is not None and loan.match.executable:
        yield (
            f"The program that matched: {loan.match.executable}, "
            f"on {loan.match.at.astimezone(zone):%Y-%m-%d at %H:%M:%S}."
        )
    yield from _request(loan)
    if source and config.armed:
        yield f"The agent has its list from {source}."


def request_lines(loan: Loan) -> list[str]:
    """Return the lines of `5spot-agent request`."""
    if loan.problem or loan.runs_kubernetes:
        return [_lent(loan), *_request(loan)]
    if loan.node is None or loan.is_closed:
        return [_lent(loan)]
    if not loan.node.requested:
        return list(_request(loan))
    return [
        "The cluster has your request. Its work should stop within seconds; check with `5spot-agent status`."
    ]


def refusal(caller: ProcessFacts | None, *, is_root: bool, is_member: bool, group: str) -> str:
    """Return why a process may not request the machine back, or "". An ending process hides its pod."""
    if caller is None or caller.cgroup is None or caller.is_dead or caller.in_pod:
        return "Only a program of the host may request this machine back, not one in a pod."
    if not (is_root or is_member):
        return (
            f"Only root and members of the group {group} may request this machine back. Use sudo, "
            "or ask your IT department."
        )
    return ""


def _lent(loan: Loan) -> str:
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


def _request(loan: Loan) -> Iterator[str]:
    if loan.node is not None and loan.node.requested and not loan.is_closed:
        asked = f"The request to give it back ({one_line(loan.node.reason, 100) or 'no reason'})"
        if loan.node.cordoned:
            yield (
                f"{asked} is under way: the cluster starts no more work here, "
                "but the machine has not left yet."
            )
        else:
            yield f"{asked} is unanswered. An answer should take only seconds."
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
    else:
        yield "No request is waiting."
