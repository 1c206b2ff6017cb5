"""`5spot-agent request --until`: the owner keeps a plain Node closed, by an annotation with the end.

The host's clock may be wrong, and may change before the Node has the keep. So a keep also stores its length
and the uptime of the request: a change of the wall clock does not make it longer or shorter.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any, Final

import attrs

from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.names import KEPT_UNTIL_ANNOTATION
from fivespot.core.protocol.node_metadata import LONGEST_KEEP, node_patch
from fivespot.core.protocol.request import KEEP_REASON
from fivespot.core.times.instant import add_clamped, format_instant, from_unix_seconds

PENDING_KEEP_FILE_NAME: Final = "kept-until"
"""The file beside the last list that has an end until the Node has it."""
KEEP_RECORD_FILE_NAME: Final = "kept-until.json"
"""The file beside it that has the whole `Keep`."""
CANCELLED_KEEP_END: Final = from_unix_seconds(0)
"""The end that `--cancel` stores. It is in 1970, so a wrong clock cannot turn it into a keep."""
REFUSED_FOR_GOOD: Final = 2
"""Refusals of the end in a row. A single one may come from an API server that starts."""
_UNRECORDED: Final = "owner-request: with an end that the Node does not have"
"""The reason of a request if the Node cannot get the end.

Without `kept-until`, the controller ends a hold for `KEEP_REASON` at once and lends the host again, so loans
and requests would alternate.
"""


@attrs.frozen
class Keep:
    """The owner's last `request --until` or `--cancel`.

    Attributes:
        until: the end of the keep, by the host's clock at the request. With `node_uid`, by the cluster's
            clock.
        seconds: the time from the request to the end of the keep.
        uptime: seconds from the boot to the request; None after a reboot.
        node_uid: the uid of the Node to which the keep was written; empty until it is written.
        authors: each requesting user's uid, and the seconds from that user's end to `until`. Being relative,
            these ends follow a change of the clock. Each allowed user may change a keep without authors.
    """

    until: datetime
    seconds: float = LONGEST_KEEP.total_seconds()
    uptime: float | None = None
    node_uid: str = ""
    authors: tuple[tuple[int, float], ...] = ()

    def end_times_by_uid(self, node: NodeState | None, now: datetime, uptime: float) -> dict[int, datetime]:
        """Return until when each user keeps the host, by uid and by the host's present clock."""
        was_written = bool(self.node_uid)
        if node is not None and was_written:
            end: datetime | None = self._until_on_host_clock(node)
        else:
            end = self.unwritten_end(node, now, uptime)
        if end is None:
            return {}
        return {uid: end - timedelta(seconds=seconds_earlier) for uid, seconds_earlier in self.authors}

    def unwritten_end(self, node: NodeState | None, now: datetime, uptime: float) -> datetime | None:
        """Return the end time that still has to be written to this Node; None if there is none.

        The time is by the host's present clock. A time in the past means that the keep is cancelled. `node`
        is None if the agent knows no Node, and `uptime` is the seconds since the boot.
        """
        # Whatever the clocks say, the time left is at most the keep's original length.
        latest_end = now + min(timedelta(seconds=self.seconds), LONGEST_KEEP)
        was_written = bool(self.node_uid)
        if was_written:
            end = self._end_to_write_again(node, now)
        elif self.uptime is None:  # the host has rebooted since the owner asked for the keep
            end = self._end_after_reboot(node, now, latest_end)
        else:
            end = self._end_by_uptime(now, seconds_left=self.uptime + self.seconds - uptime)
        return min(end, latest_end) if end is not None else None

    def _end_to_write_again(self, node: NodeState | None, now: datetime) -> datetime | None:
        """Return the end of a keep that was written once; None if it has passed, or needs no second write.

        A second write is pending while no Node is known, or if a new plain Node has replaced the Node that
        got the keep. If the original Node lacks the keep, an administrator has removed it on purpose.
        """
        end = self._until_on_host_clock(node)
        needs_second_write = node is None or (node.is_plain and node.uid != self.node_uid)
        return end if needs_second_write and now < end else None

    def _end_after_reboot(self, node: NodeState | None, now: datetime, latest_end: datetime) -> datetime:
        """A reboot may have corrected the host's clock, so try `until` by that clock and by the cluster's."""
        for end in (self.until, self._until_on_host_clock(node)):
            if now < end <= latest_end:
                return end
        return self.until

    def _end_by_uptime(self, now: datetime, *, seconds_left: float) -> datetime:
        """Return the end by the uptime. If `until` is within a second of it, return that exact time."""
        end = now + timedelta(seconds=seconds_left)
        clocks_agree = abs(end - self.until) < timedelta(seconds=1)
        return self.until if clocks_agree else end

    def _until_on_host_clock(self, node: NodeState | None) -> datetime:
        return add_clamped(self.until, -node.clock_skew) if node is not None else self.until


def keep_of(ends: Mapping[int, datetime], now: datetime, uptime: float) -> Keep:
    """Return an unwritten keep until the latest of the users' `ends`, by uid. Without any, it cancels."""
    until = max(ends.values(), default=CANCELLED_KEEP_END)
    authors = tuple((uid, (until - end).total_seconds()) for uid, end in ends.items())
    return Keep(until, seconds=max((until - now).total_seconds(), 0), uptime=uptime, authors=authors)


def keep_from_node(node: NodeState, before: Keep | None = None, *, written: bool = False) -> Keep | None:
    """Return the keep in a Node's `kept-until` annotation; None if the Node has no such annotation.

    The annotation does not name the authors, the users who asked for the keep. They are taken from `before`,
    the agent's own copy of the keep, if that copy has the same end. They are also taken if `written` says
    that the agent has just written that copy to the Node.
    """
    if node.kept_until is None:
        return None
    # `node.kept_until` is by the host's clock, but a written keep stores its end by the cluster's clock.
    until = add_clamped(node.kept_until, node.clock_skew)
    authors = before.authors if before and (written or before.until == until) else ()
    return Keep(until, node_uid=node.uid, authors=authors)


def why_not_until(until: datetime, now: datetime) -> str:
    """Return why the owner cannot keep the host until then; empty if the owner can."""
    if until <= now:
        return "that time has passed; write one in the future"
    if until - now > LONGEST_KEEP:
        return "that is more than a week from now; for longer, ask your IT department"
    return ""


def keep_patch(node: NodeState, until: datetime, now: datetime) -> dict[str, Any]:
    """Return the merge patch that sets the Node's `kept-until`, or removes it if `until` has passed.

    `until` is by the host's clock. The patch names the Node's resourceVersion, so the server refuses it if
    the Node has changed since it was read. That matters because a loan may have begun in between.
    """
    value = format_instant((until + node.clock_skew).replace(microsecond=0)) if until > now else None
    return node_patch(node.uid, {KEPT_UNTIL_ANNOTATION: value}, node.resource_version)


def match_considering_keep(
    match: Match | None, node: NodeState, waiting: datetime | None, now: datetime, refusals: int
) -> Match | None:
    """Return the match for which to request this Node back, given the owner's keep; None without a cause.

    `waiting` is the end of a keep that is not yet written to the Node; None if no keep waits. `refusals`
    counts how often in a row the API server has refused that write.
    """
    is_kept = node.is_kept(now) if waiting is None else now < waiting
    if match is None:
        if not is_kept or node.is_closed_and_idle:
            return None
        # The host is lent in spite of the keep, for example because no controller has seen `kept-until` yet.
        # So the keep itself is the cause for a request.
        match = Match(reason=KEEP_REASON, at=now, uptime=0, uid=node.loan_id)
    is_write_refused = is_kept and refusals >= REFUSED_FOR_GOOD
    node_can_store_keep = node.is_plain and not is_write_refused  # only a plain Node gets `kept-until`
    return match if node_can_store_keep else _with_lasting_hold(match)


def _with_lasting_hold(match: Match) -> Match:
    return attrs.evolve(match, reason=_UNRECORDED) if match.reason == KEEP_REASON else match
