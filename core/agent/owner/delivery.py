"""Which matches request a Node back: those from a time at which it was lent (ADR/0048)."""

from datetime import datetime
from typing import Final

import attrs

from fivespot.core.agent.node import HostIdentity, NodeState, identity_problem

_ROUNDING: Final = 1.0
"""The API server's times are whole seconds, so a Node may be this much younger than it seems."""
_AT_ONCE: Final = 0.25
"""Seconds for the read that a match causes. A Node that this read finds counts as there at the match."""
_IN_DOUBT: Final = 3.0
"""Seconds from a match to the next read of a closed Node. A loan that this read finds counts as begun at the
match, because the clock of the controller may be ahead of the API server's."""
_KUBELET_START: Final = 600.0
"""Seconds that a match waits for the kubelet after a boot. Without it, the Node is left over and not lent."""


@attrs.frozen(kw_only=True)
class Match:
    """A cause to request the host back: a program of the owner, a trigger, or a request by hand.

    Attributes:
        reason: the reason to write into the request on the Node.
        executable: the program's path, which is shown to the owner; empty for a request by hand.
        at: when it happened, by the host's wall clock.
        uptime: the same instant in seconds since the boot, including those of a suspend.
        uid: the Node's `loan_id` at the last read before the match; empty without a Node, None without a
            read. Agents of other releases read this name in the waiting file.
    """

    reason: str
    executable: str = ""
    at: datetime
    uptime: float
    uid: str | None


def was_lent(match: Match, node: NodeState, uptime: float) -> bool:
    """Whether the Node's present loan had already begun when the match happened.

    Only durations are compared, so a wrong clock on the host does no harm.

    A Node of Cluster API is lent from its creation, and a plain Node from `lent_since`.
    On a closed Node with pods of borrowers, each match counts.
    A match is a cause to request the host, such as the start of a listed program. One from before the loan
    must not end it. `match.uid` identifies the loan that the agent knew then, and `uptime` is the present
    time.
    """
    waited = uptime - match.uptime
    if node.closed:
        return not node.is_idle
    if node.lent_since:
        # Without a usable time, the owner gets the machine. A bare uid: the Node was open before its claim.
        if node.lent_for is None or node.lent_for < 0 or match.uid in {node.loan_id, node.uid}:
            return True
        return waited <= max(_IN_DOUBT, node.lent_for + _ROUNDING)
    if match.uid:
        return match.uid == node.uid or waited <= node.age - _ROUNDING
    return waited <= max(_AT_ONCE, node.age if match.uid is None else node.age - _ROUNDING)


def awaits_kubelet(
    match: Match, node: NodeState, host: HostIdentity, uptime: float, online_since: float
) -> bool:
    """Whether a cause to request the host (`match`) has to wait, because the Node has the previous boot's id.

    `online_since`: the uptime at the first read after the last failure. Until then, no kubelet could report.
    The agent writes no request to a Node whose ids differ from the host's. The match waits for a limited
    time, and only if the other ids agree and a request would end pods.
    """
    after_report = attrs.evolve(node.identity, boot_id=host.boot_id)
    waited = uptime - max(match.uptime, online_since)
    return not (node.is_idle or identity_problem("", host, after_report)) and waited < _KUBELET_START
