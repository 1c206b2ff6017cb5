"""Protocols for what the core and its callers need from outside. Adapters implement them.

They name no client library, process or socket.
"""

from datetime import datetime
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from fivespot.core.agent.node import NodeState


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

    def read(self) -> "NodeState":
        """Return the Node as it is now."""

    def request_reclaim(self, node: "NodeState", reason: str, at: datetime) -> "NodeState":
        """Write the request, and return the Node with it. This fails if the Node has changed since `node` was read."""
