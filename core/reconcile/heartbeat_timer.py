"""The age of an agent's heartbeat, by the controller's monotonic clock. The host's clock may be wrong."""

from datetime import timedelta

import attrs

from fivespot.core.decision.knowledge import Known, Unknown, value_of
from fivespot.core.decision.observation import HeartbeatAge, NodeView
from fivespot.core.names import AGENT_HEARTBEAT


@attrs.define
class HeartbeatTimer:
    """The last heartbeat that this process has seen on the Node of one machine."""

    _value: str | None = None
    _unread_since: float | None = None
    _since: float = 0.0
    _renewed: bool = False

    def measure(self, node: Known[NodeView], monotonic: float) -> HeartbeatAge:
        """Return the age of the heartbeat, or of an outage. The first pauses while no agent can write."""
        if isinstance(node, Unknown):
            if self._unread_since is None:
                self._unread_since, self._renewed = monotonic, False
            return HeartbeatAge(age=timedelta(seconds=monotonic - self._unread_since), renewed=False)
        if self._unread_since is not None:
            self._since += monotonic - self._unread_since
            self._unread_since = None
        seen = value_of(node)
        if seen is None:
            self._value, self._since = None, monotonic
        elif (value := seen.annotations.get(AGENT_HEARTBEAT, "")) != self._value:
            self._value, self._since, self._renewed = value, monotonic, self._value is not None
        return HeartbeatAge(age=timedelta(seconds=monotonic - self._since), renewed=self._renewed)
