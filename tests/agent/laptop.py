"""A stepped agent on a host that can sleep, and the states of its Node."""

from datetime import timedelta
from pathlib import Path

import attrs

from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.sleep import Sleep
from tests.agent.stepped import HostClocks, SteppedAgent
from tests.core.agent.owner.power_supplies import DRAINING, MAINS, PORT, UNPLUGGED
from tests.core.agent.owner.states import CLOSED, NOW

HOUR = timedelta(hours=1)
WANTED = attrs.evolve(CLOSED, wake_at=NOW)
LENT = attrs.evolve(
    CLOSED, closed=False, has_agent_label=False, lent_since="x", awake_until=NOW + timedelta(hours=1)
)


class Laptop(SteppedAgent):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder, HostClocks(NOW - 2 * HOUR))
        self.supplies = [MAINS, PORT, {"type": "Battery", "status": "Full"}]

    def at(self, seconds: int, node: NodeState | None = LENT) -> Sleep:
        """Set the wall clock to so many seconds from NOW, and let the agent read this Node.

        The host has slept if that is more than half a minute ahead.
        """
        at = NOW + timedelta(seconds=seconds * 1.001)
        self.clock.advance(6)
        gap = max(0, (at - self.clock.now).total_seconds())
        self.clock.advance(gap, asleep=gap > 30)
        self.clock.now = at
        self.reads(node)
        self.check()
        return self.state.sleep_lock.state

    def pull_plug(self) -> None:
        self.supplies = [UNPLUGGED, PORT, DRAINING]
