"""The ports: all that the controller and the agent need from outside. Adapters implement them.

| side | port | adapter |
| --- | --- | --- |
| time | Clock | `adapters/clock.py` |
| cluster | Observer, Performer, StatusWriter | `adapters/kube/control/machine/` |
| node | ExecSource | `adapters/node/` |
| node | ReclaimRequester | `agent/client.py` |

They name no client library, process or socket. The agent imports this module, so it loads no other.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from fivespot.core.agent.node import NodeState
    from fivespot.core.decision.actions import Decision, Group, Part
    from fivespot.core.decision.memory import Memory
    from fivespot.core.decision.observation import MachineView, Observation
    from fivespot.core.decision.outcome import Outcome


class Clock(Protocol):
    """The source of time. Decisions never read it: their caller does, and passes the instant."""

    def now(self) -> datetime:
        """Return the present instant, aware, in UTC. It jumps in either direction when the system clock is corrected."""

    def monotonic(self) -> float:
        """Return seconds that never decrease, from an arbitrary origin; for intervals, deadlines and ages."""

    async def sleep_until(self, when: datetime | float) -> None:
        """Return once `now()` has reached an instant, or `monotonic()` a reading; at once if it already has.

        It notices a clock that jumped, or a suspended machine, within 60 s.
        """


# The cluster


class Observer(Protocol):
    """Reads the management cluster and the child cluster. A part that cannot be read is Unknown, and raises nothing."""

    def follow(self, machine: MachineView, memory: Memory) -> bool:
        """Watch what the machine needs now. Return whether a first answer is still missing."""

    def observe(self, machine: MachineView, memory: Memory) -> Observation:
        """Return what the caches have, without a request."""

    async def confirm(self, obs: Observation, parts: Sequence[Part]) -> Observation:
        """Return the observation with these parts read live."""


class Performer(Protocol):
    """Changes the clusters. The next observation shows each change."""

    async def perform(self, machine: MachineView, groups: tuple[Group, ...]) -> Outcome:
        """Perform the groups in order, until a required one fails."""


class StatusWriter(Protocol):
    """Stores the status of a decision, and then publishes its Events."""

    def next_report(self, view: MachineView, now: float) -> float:
        """Return the earliest monotonic time for a status that only reports: later if another program keeps replacing it."""

    async def write(self, view: MachineView, decision: Decision, memory: Memory) -> bool:
        """Return whether the status is stored; False if the machine has changed or is gone. Other failures raise."""


# The node


class ExecSource(Protocol):
    """Tells the agent which programs start.

    Attributes:
        announces: whether each pid comes from an event of the kernel. If so, the process has run the program of its name,
            even if it has ended since.
    """

    announces: bool

    def wait(self, timeout: float) -> int | None:
        """Return the pid of the next process that has executed another program; None after `timeout` seconds.

        Raises:
            EventsLost: programs have started without an event. The source continues to work.
        """

    def close(self) -> None:
        """Stop the events."""


class ReclaimRequester(Protocol):
    """Lets the agent read the Node of its host, and request the machine back there. A failure raises a FivespotError.

    Attributes:
        name: of the Node.
    """

    name: str

    def read(self) -> NodeState:
        """Return the Node as it is now."""

    def request_reclaim(self, node: NodeState, reason: str, at: datetime) -> NodeState:
        """Write the request, and return the Node with it. This fails if the Node has changed since `node` was read."""

    def renew_heartbeat(self, node: NodeState, digest: str, at: datetime) -> NodeState:
        """Write the heartbeat for the list with this digest, and return the Node with it."""
