"""A desk with an owner, whose host runs the real decision of the agent on the virtual clock."""

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime

from fivespot.adapters.kube.client.resources import Object
from fivespot.core.agent.node import NodeState, node_state
from fivespot.core.names import AGENT_HEARTBEAT
from fivespot.core.protocol.heartbeat import RENEW_AFTER, read_heartbeat
from tests.support.agent_host.host import Host
from tests.support.agent_host.old_agent import old_agent_writes
from tests.support.site.plain_node import PROGRAM, PlainNode

READS = 10.0
"""Seconds between two reads of the Node."""
LATENCY = 0.25
"""Seconds for a call to reach the API server, and again for its response."""
ON_ITS_WAY = 4 * LATENCY
"""Seconds from a match to its request."""
_SHORTEST_WAIT = 0.001


class AgentDesk:
    """The host of a plain Node. Its agent writes to the store, so no fault of the controller's delays it.

    Attributes:
        there_since: when the owner has started a program; None while none runs.
        left_at: when that program has last ended.
        old: whether an agent runs that is too old for `awayFor`.
        vouched: `lent-since` of the Node at the agent's last heartbeat, if that said "away".
    """

    def __init__(self, node: PlainNode) -> None:
        self.node = node
        self.name = node.name
        self._clock = node.here.clock
        self.there_since: float | None = None
        self.left_at = self._advanced_at = self._renew_at = self._clock.monotonic()
        self.old = False
        self.vouched: str | None = None
        self._woken = asyncio.Event()
        self._host = Host(cluster=self, latency=LATENCY)
        self._host.start_agent()

    @property
    def host(self) -> Host:
        """The host at the present time. Do not keep it across an `await`."""
        self._advance()
        self._woken.set()
        return self._host

    @property
    def runs(self) -> bool:
        """Whether an agent of any release runs."""
        return self.old or self._host.runs

    @property
    def works(self) -> bool:
        """Whether it also sees its host, and reaches its cluster."""
        return self.old or self._host.is_healthy

    @property
    def doubt_at(self) -> float:
        """When the owner was last there, or the agent has last had to begin its count again."""
        return self._advanced_at - (self._host.uptime - self._host.doubt_at)

    def read(self) -> NodeState:
        return node_state(self.node.body, self.now(), self.now())

    # The cluster, as the host sees it

    def now(self) -> datetime:
        return self._clock.now()

    def body(self) -> Object:
        return self.node.body

    def annotate(self, changes: Mapping[str, str | None]) -> None:
        if AGENT_HEARTBEAT in changes:
            self._renew_at = self._clock.monotonic() + RENEW_AFTER
            self.vouched = (
                self.read().lent_since if read_heartbeat(changes[AGENT_HEARTBEAT]).is_away else None
            )
        self.node.change(annotations=changes)

    # People

    def owner_comes(self) -> None:
        if self.there_since is None:
            self.there_since = self._clock.monotonic()
            self.host.start_program(PROGRAM)

    def owner_leaves(self) -> None:
        if self.there_since is not None:
            self.there_since = None
            self.left_at = self._clock.monotonic()
            self.host.end_program()

    def start_agent(self) -> None:
        self.old = False
        self.host.start_agent()

    def stop_agent(self) -> None:
        self.old = False
        self.host.stop_agent()

    def start_old_agent(self) -> None:
        self.stop_agent()
        self.old = True
        self._renew_at = 0.0

    # Time

    async def run(self) -> None:
        """Run the agent until cancelled."""
        while True:
            self._advance()
            if self.old:
                self._run_old_agent()
            self._woken.clear()
            with suppress(TimeoutError):
                async with asyncio.timeout(max(self._host.rests_for, _SHORTEST_WAIT)):
                    await self._woken.wait()

    def _advance(self) -> None:
        seconds = self._clock.monotonic() - self._advanced_at
        if seconds > 0:
            self._advanced_at = self._clock.monotonic()
            self._host.advance(seconds)

    def _run_old_agent(self) -> None:
        renews = self._clock.monotonic() >= self._renew_at
        if changes := old_agent_writes(self.read(), self._host.program, self.now(), renews=renews):
            self.annotate(changes)
