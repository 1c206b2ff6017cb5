"""What the watcher needs of the class that notices a trigger."""

from typing import Protocol

from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.presence import Sign


class TriggerSource(Protocol):
    """Notices one trigger. The watcher calls `turn` once a second, and then reads the rest."""

    def turn(self, node: NodeState | None, *, listed: bool) -> None:
        """Take the Node at its last read, and whether the agent's list has the trigger. It must not wait."""

    @property
    def is_on(self) -> bool:
        """Whether the list or the Node asks for it."""

    @property
    def problem(self) -> str | None:
        """Why it would not be noticed; empty if it would. None while it is off, or starts."""

    @property
    def sign(self) -> Sign | None:
        """Why the owner does not count as away now; None if the owner does, or if it is off."""

    @property
    def lasting_reason(self) -> str:
        """The reason of a request for a state that counts like a running program; else empty."""

    @property
    def detail(self) -> str:
        """A sentence on its present value, for `5spot-agent status`; empty without one."""
