"""Which matches request a Node back: those from a time at which the Node existed (ADR/0048)."""

from datetime import datetime
from typing import Final

import attrs

from fivespot.core.agent.node import HostIdentity, NodeState, identity_problem

_ROUNDING: Final = 1.0
"""The API server's times are whole seconds, so a Node may be this much younger than it seems."""
_AT_ONCE: Final = 0.25
"""Seconds for the read that a match causes. A Node that this read finds counts as there at the match."""
_KUBELET_START: Final = 600.0
"""Seconds that a match waits for the kubelet after a boot. Without it, the Node is left over and not lent."""


@attrs.frozen(kw_only=True)
class Match:
    """A program of the owner, or a request by hand.

    Attributes:
        reason: for the Node.
        executable: for the owner; empty for a request by hand.
        at: by the host's wall clock.
        uptime: seconds since the boot, including those of a suspend.
        uid: of the Node at the last read before the match; empty without a Node, None without a read.
    """

    reason: str
    executable: str = ""
    at: datetime
    uptime: float
    uid: str | None


def was_lent(match: Match, node: NodeState, uptime: float) -> bool:
    """Whether the Node existed at the match. This compares two durations, so our clock may be wrong."""
    waited = uptime - match.uptime
    if match.uid:
        return match.uid == node.uid or waited <= node.age - _ROUNDING
    return waited <= max(_AT_ONCE, node.age if match.uid is None else node.age - _ROUNDING)


def awaits_kubelet(
    match: Match, node: NodeState, host: HostIdentity, uptime: float, online_since: float
) -> bool:
    """Whether to keep a match, because the Node still has the id of the previous boot.

    `online_since`: the uptime at the first read after the last failure. Until then, no kubelet could report.
    """
    after_report = attrs.evolve(node.identity, boot_id=host.boot_id)
    waited = uptime - max(match.uptime, online_since)
    return not identity_problem("", host, after_report) and waited < _KUBELET_START
