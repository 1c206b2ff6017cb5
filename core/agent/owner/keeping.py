"""`5spot-agent request --until`: the owner keeps a plain Node closed, by an annotation with the end."""

from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.instant import format_instant
from fivespot.core.names import KEPT_UNTIL
from fivespot.core.protocol.marks import LONGEST_KEEP, node_patch
from fivespot.core.protocol.request import KEEP_REASON

WAITING_NAME: Final = "kept-until"
"""The file beside the last list that has an end until the Node has it."""
_UNRECORDED: Final = "owner-request: with an end that the Node does not have"
"""The reason if nothing would keep the Node closed after that hold."""


def why_not_until(until: datetime, now: datetime) -> str:
    """Return why the owner cannot keep the host until then; empty if the owner can."""
    if until <= now:
        return "that time has passed; write one in the future"
    return "that is more than a week from now; for longer, ask your IT department" * (
        until - now > LONGEST_KEEP
    )


def keep_patch(node: NodeState, until: datetime, now: datetime) -> dict[str, Any]:
    """Return the merge patch for an end by the host's clock. An end that has passed removes the annotation.

    The server refuses it if the Node has changed: a loan may have begun.
    """
    value = format_instant((until + node.skew).replace(microsecond=0)) if until > now else None
    return node_patch(node.uid, {KEPT_UNTIL: value}, node.resource_version)


def with_keeping(
    match: Match | None, node: NodeState, waiting: datetime | None, now: datetime, uptime: float
) -> Match | None:
    """Return the match for a request on this Node. `waiting` is an end that the Node does not have yet.

    A loan during a keep counts as a match: an older controller does not know the annotation.
    """
    kept = node.is_kept(now) if waiting is None else now < waiting
    if match is None and kept and not node.closed:
        match = Match(reason=KEEP_REASON, at=now, uptime=uptime, uid=node.loan_id)
    unrecorded = not node.is_plain or (waiting is not None and kept)
    if match is not None and match.reason == KEEP_REASON and unrecorded:
        return attrs.evolve(match, reason=_UNRECORDED)
    return match
