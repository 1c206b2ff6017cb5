"""A desk with an owner, and a stand-in for its agent that is made of the real agent's rules."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from datetime import timedelta

from fivespot.core.agent.config.digest import confirmation
from fivespot.core.agent.node import NodeState, node_state
from fivespot.core.agent.owner.delivery import Match, was_lent
from fivespot.core.agent.owner.keeping import keep_patch
from fivespot.core.agent.owner.presence import Presence, Sign
from fivespot.core.names import AGENT_HEARTBEAT
from fivespot.core.protocol.duties import KEEP_AWAKE, WAKE_UP
from fivespot.core.protocol.heartbeat import RENEW_AFTER, Heartbeat, of_duty
from fivespot.core.protocol.request import KEEP_REASON, request_annotations
from tests.support.site.plain_node import PROGRAM, PlainNode

READS = 10.0
"""Seconds between two reads of the Node."""
ON_ITS_WAY = 1.0
"""Seconds from a match to its request, and between two reads after the answer that the owner is away."""
_OF_THE_OWNER = f"process-match: {PROGRAM}"


class Desk:
    """The host of a plain Node. Its agent writes to the store, so no fault of the controller's delays it.

    Attributes:
        there_since: when the owner has come; None while the owner is away.
        left_at: when the owner has last left.
        started_at: when the agent has last started, and begun to count again.
        runs, old: whether the agent runs, and whether it is too old for `awayFor`.
        vouched: `lent-since` of the Node at the agent's last heartbeat, if that said "away".
    """

    def __init__(self, node: PlainNode) -> None:
        self.node, self._clock = node, node.here.clock
        self.there_since: float | None = None
        self.left_at = self.started_at = self._renew_at = self._clock.monotonic()
        self.runs, self.old = True, False
        self.vouched: str | None = None
        self._presence = Presence()
        self._match: Match | None = None
        self._woken = asyncio.Event()

    def read(self) -> NodeState:
        return node_state(self.node.body, self._clock.now(), self._clock.now())

    # People

    def owner_comes(self) -> None:
        if self.there_since is None:
            self.there_since = self._clock.monotonic()
            self._check()
            self._woken.set()

    def owner_leaves(self) -> None:
        if self.there_since is not None:
            self.there_since, self.left_at = None, self._clock.monotonic()

    def keep(self, seconds: float) -> None:
        """Run `5spot-agent request --until`, or `--cancel` with 0."""
        now = self._clock.now()
        patch = keep_patch(self.read(), now + timedelta(seconds=seconds), now)
        self.node.change(annotations=patch["metadata"]["annotations"])
        self._woken.set()

    def start_agent(self, *, old: bool = False) -> None:
        self.runs, self.old, self._presence, self._renew_at = True, old, Presence(), 0.0
        self.started_at = self._clock.monotonic()

    # The agent

    async def run(self) -> None:
        """Run the agent until cancelled."""
        while True:
            news = self.runs and self._look()
            self._woken.clear()
            with suppress(TimeoutError):
                await asyncio.wait_for(self._woken.wait(), ON_ITS_WAY if news else READS)
                await asyncio.sleep(ON_ITS_WAY)

    def _check(self) -> None:
        now, there = self._clock.monotonic(), self.there_since is not None
        self._presence = self._presence.after_check(now, [Sign.PROGRAM] * there)
        if there and self.runs:
            self._match = Match(
                reason=_OF_THE_OWNER, at=self._clock.now(), uptime=now, uid=self.read().loan_id
            )

    def _look(self) -> bool:
        """Deliver a match, or else renew the heartbeat. Return whether a loan may begin now."""
        self._check()
        node, now, at = self.read(), self._clock.monotonic(), self._clock.now()
        match, self._match = self._match, None
        has_pods = node.closed and not node.is_idle and not self.old
        lent = match is not None and not node.closed and was_lent(match, node, now)
        reason = match.reason if match is not None and (lent or has_pods) else ""
        reason = reason or KEEP_REASON * (node.is_kept(at) and (has_pods or not (node.closed or self.old)))
        if reason and not node.requested:
            self.node.change(annotations=request_annotations(reason, at))
        asked = node.closed and node.is_asked(at) and not self.old
        if not node.config or not (asked or not (node.closed or node.requested or reason)):
            return False
        beat = confirmation(node.config)
        if not self.old:
            beat |= self._presence.answer(now, node, at)
            beat |= of_duty(KEEP_AWAKE) if node.awake_until is not None else Heartbeat()
            beat |= of_duty(WAKE_UP) if node.wake_at is not None else Heartbeat()
        if beat == node.heartbeat and now < self._renew_at:
            return False
        self._renew_at, self.vouched = now + RENEW_AFTER, node.lent_since if beat.is_away else None
        self.node.change(annotations={AGENT_HEARTBEAT: beat.text(at)})
        return node.closed and beat.is_away
