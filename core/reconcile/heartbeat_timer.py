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
        """Record the agent's heartbeat annotation on the Node, and return for how long it has been unchanged.

        The decision recognises a silent agent by this age. It is measured on the controller's `monotonic`
        clock, because the host's clock may be wrong. While the Node cannot be read, return the length of that
        outage instead. The heartbeat does not age during an outage, because the agent may be unable to write.
        """
        if isinstance(node, Unknown):
            return self._measure_outage(monotonic)
        if self._unread_since is not None:
            outage_seconds = monotonic - self._unread_since
            self._heartbeat_seen_at += outage_seconds
            self._first_at = None  # `repeated_for` starts again after an outage
            self._unread_since = None
        view = value_of(node)
        is_new = self._record_heartbeat(view, monotonic)
        return HeartbeatAge(
            age=timedelta(seconds=monotonic - self._heartbeat_seen_at),
            renewed=self._renewed,
            repeated_for=self._repeated_for(view, arrived=is_new),
        )

    def _measure_outage(self, monotonic: float) -> HeartbeatAge:
        """Record that the Node cannot be read, and return for how long that has lasted."""
        if self._unread_since is None:
            self._unread_since = monotonic
            self._renewed = False
        return HeartbeatAge(age=timedelta(seconds=monotonic - self._unread_since), renewed=False)

    def _record_heartbeat(self, node: NodeView | None, monotonic: float) -> bool:
        """Record the Node's heartbeat, and when it was first seen. Without a Node, forget it.

        Return whether the heartbeat replaces another value that this process has seen.
        """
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

    def _repeated_for(self, node: NodeView | None, *, arrived: bool) -> timedelta:
        """Return for how long the set of triggers that the agent's heartbeats omit has stayed the same.

        A heartbeat lists the triggers that the agent watches. If a trigger stays omitted for long, the agent
        does not support it. The time restarts when the annotations that configure the agent (`setup`) change.
        `arrived` says that the heartbeat is new in this observation.
        """
        setup = tuple(map(node.annotations.get, _TRIGGER_ANNOTATIONS)) if node else ()
        ignored = unwatched_triggers_of(TRIGGERS, node) if node else ()
        # `_first_at` and `_heartbeat_seen_at` are when the first and the latest heartbeat with that set came.
        if setup != self._setup:
            self._first_at = None
        elif arrived and (self._first_at is None or ignored != self._ignored):
            self._first_at = self._heartbeat_seen_at
        self._setup = setup
        self._ignored = ignored
        return (
            timedelta()
            if self._first_at is None
            else timedelta(seconds=self._heartbeat_seen_at - self._first_at)
        )
