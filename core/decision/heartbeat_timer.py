"""Measure the age of an agent's heartbeat with the controller's monotonic clock. The clock of the host may be wrong."""

from datetime import timedelta

import attrs

from fivespot.core.decision.knowledge import Known, Unknown, value_of
from fivespot.core.decision.observation import HeartbeatAge, NodeView
from fivespot.core.names import AGENT_HEARTBEAT


@attrs.define
class HeartbeatTimer:
    """The last heartbeat that this process has seen on the Node of one machine."""

    _value: str | None = None
    _readable: bool | None = None
    _since: float = 0.0
    _renewed: bool = False

    def measure(self, node: Known[NodeView], monotonic: float) -> HeartbeatAge:
        """Return the age of the Node's heartbeat. It starts again after an outage, in which no agent can write."""
        readable = not isinstance(node, Unknown)
        if readable is not self._readable:
            self._readable, self._since, self._renewed = readable, monotonic, False
        seen = value_of(node)
        if seen is None and readable:
            self._value = None
        elif seen is not None and (value := seen.annotations.get(AGENT_HEARTBEAT, "")) != self._value:
            self._value, self._since, self._renewed = value, monotonic, self._value is not None
        return HeartbeatAge(age=timedelta(seconds=monotonic - self._since), renewed=self._renewed)
