"""The age of an agent's heartbeat, by the controller's monotonic clock. The host's clock may be wrong."""

from datetime import timedelta
from typing import Final

import attrs

from fivespot.core.decision.knowledge import Known, Unknown, value_of
from fivespot.core.decision.node.agent_features import unwatched_triggers_of
from fivespot.core.decision.observation import HeartbeatAge, NodeView
from fivespot.core.names import AGENT_CONFIG_ANNOTATION, AGENT_HEARTBEAT
from fivespot.core.protocol.features import TRIGGERS, Trigger

_TRIGGER_ANNOTATIONS: Final = (AGENT_CONFIG_ANNOTATION, *(it.annotation for it in TRIGGERS if it.annotation))
"""The annotations that tell an agent its triggers."""


@attrs.define
class HeartbeatTimer:
    """The last heartbeat that this process has seen on the Node of one machine."""

    _value: str | None = None
    _unread_since: float | None = None
    _heartbeat_seen_at: float = 0.0
    _renewed: bool = False
    _setup: tuple[str | None, ...] = ()
    _ignored: tuple[Trigger, ...] = ()
    _first_at: float | None = None
    """When the first heartbeat arrived that has ignored these triggers with this setup."""

    def measure(self, node: Known[NodeView], monotonic: float) -> HeartbeatAge:
        """Record the agent's heartbeat on the Node, and return for how long it has been unchanged.

        While the Node cannot be read, the returned age is the length of that outage instead.
        """
        if isinstance(node, Unknown):
            return self._measure_outage(monotonic)
        self._end_outage(monotonic)
        view = value_of(node)
        heartbeat_changed = self._record_heartbeat(view, monotonic)
        self._record_unwatched_triggers(view, heartbeat_changed=heartbeat_changed)
        return HeartbeatAge(
            age=timedelta(seconds=monotonic - self._heartbeat_seen_at),
            renewed=self._renewed,
            repeated_for=self._time_with_same_triggers(),
        )

    def _end_outage(self, monotonic: float) -> None:
        if self._unread_since is None:
            return
        # The agent gets a whole new period, because it may have been unable to write.
        self._heartbeat_seen_at = monotonic
        self._first_at = None  # restart the count of how long the agent has reported the same triggers
        self._unread_since = None

    def _measure_outage(self, monotonic: float) -> HeartbeatAge:
        if self._unread_since is None:
            self._unread_since = monotonic
            self._renewed = False
        return HeartbeatAge(age=timedelta(seconds=monotonic - self._unread_since), renewed=False)

    def _record_heartbeat(self, node: NodeView | None, monotonic: float) -> bool:
        """Return whether the heartbeat has changed. The first value seen is no change: it may be old."""
        if node is None:
            self._value = None
            self._heartbeat_seen_at = monotonic
            return False
        value = node.annotations.get(AGENT_HEARTBEAT, "")
        if value == self._value:
            return False
        self._renewed = self._value is not None
        self._value = value
        self._heartbeat_seen_at = monotonic
        return self._renewed

    def _record_unwatched_triggers(self, node: NodeView | None, *, heartbeat_changed: bool) -> None:
        # If a trigger stays unwatched for long, the agent does not support it.
        agent_config = tuple(map(node.annotations.get, _TRIGGER_ANNOTATIONS)) if node else ()
        unwatched = unwatched_triggers_of(TRIGGERS, node) if node else ()
        config_changed = agent_config != self._setup
        unwatched_changed = unwatched != self._ignored
        if config_changed:
            self._first_at = None  # only a later heartbeat can reflect the new configuration
        elif heartbeat_changed and (self._first_at is None or unwatched_changed):
            self._first_at = self._heartbeat_seen_at
        self._setup = agent_config
        self._ignored = unwatched

    def _time_with_same_triggers(self) -> timedelta:
        if self._first_at is None:
            return timedelta()
        return timedelta(seconds=self._heartbeat_seen_at - self._first_at)
