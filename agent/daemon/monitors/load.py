"""Measures the load of the owner's control groups, at each tick of the watcher."""

from collections.abc import Callable, Mapping

from fivespot.agent.daemon.presence import uptime
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.load import BUSY, WINDOW, Usage, load_text
from fivespot.core.agent.owner.presence import Sign
from fivespot.core.errors import FivespotError


class Load:
    """The source of the trigger `LOAD`. The Node has the limit, so an agent with its own list obeys, too.

    Args:
        read: returns the processor time of each of the owner's groups.
        telemetry: gets the problem.
        clock: returns the seconds since the boot.
    """

    def __init__(
        self,
        read: Callable[[], Mapping[str, float]],
        telemetry: Telemetry,
        clock: Callable[[], float] = uptime,
    ) -> None:
        self._read, self._telemetry, self._clock = read, telemetry, clock
        self._usage = Usage()
        self.is_on = False
        self.problem: str | None = None
        self.sign: Sign | None = None
        self.detail = ""

    @property
    def lasting_reason(self) -> str:
        """The reason of a request while the owner is there; else empty."""
        return BUSY if self.sign is Sign.LOAD else ""

    def turn(self, node: NodeState | None, *, listed: bool) -> None:
        """Take a reading, if the Node has a limit."""
        limit = node.load_limit if node is not None else None
        self.is_on = listed or limit is not None
        # A heartbeat must not confirm a limit that has not arrived.
        problem = None if node is None else "its Node has no limit; set spec.reclaim.onLoad"
        may_have_limit = limit is not None or (listed and node is None)
        sign = Sign.UNKNOWN if may_have_limit else None
        usage, detail = Usage(), ""
        if limit is not None:
            try:
                usage, problem = self._usage.after(self._clock(), self._read()), ""
                sign = usage.sign(limit)
                detail = f"The load of your programs is {load_text(usage.cores, WINDOW, limit)}."
            except FivespotError as error:
                problem = str(error)
        self._usage, self.sign, self.detail = usage, sign, detail
        self.problem = problem if self.is_on else None
        self._telemetry.problem("load", self.problem or "")
