"""For how long a child cluster has answered its probes, by the controller's monotonic clock (ADR/0048).

A watch does not show that its server hangs: it only has no events, until it times out minutes later.
"""

from datetime import timedelta

import attrs

from fivespot.core.decision.knowledge import Known, Unknown, value_of
from fivespot.core.decision.observation import ClusterAnswers, NodeView
from fivespot.core.names import AGENT_HEARTBEAT


@attrs.define
class ClusterTimer:
    """The results of the probes on one connection.

    `since` is the start of the connection, or the end of its last hang; None during a hang.
    """

    _since: float | None
    _answered_at: float | None = None

    @property
    def hangs(self) -> bool:
        """Whether the last probe has failed. The probes then go on, to find the end of the hang."""
        return self._since is None

    def record(self, live: Known[NodeView] | None, cached: Known[NodeView], monotonic: float) -> None:
        """Record a probe, which has read one Node `live`.

        `live` is Unknown if the server has refused the read, which is an answer, and None without an answer.
        A heartbeat that the cache lacks shows that the watch hangs.
        """
        if live is None or (not isinstance(live, Unknown) and _heartbeat(live) != _heartbeat(cached)):
            self._since = None
            return
        self._answered_at = monotonic
        if self._since is None:
            self._since = monotonic

    def measure(self, monotonic: float) -> ClusterAnswers:
        """Return what the probes have shown so far."""
        if self._since is None:
            return ClusterAnswers(lasting=timedelta())
        last_ago = None if self._answered_at is None else timedelta(seconds=monotonic - self._answered_at)
        return ClusterAnswers(lasting=timedelta(seconds=monotonic - self._since), last_ago=last_ago)


def _heartbeat(node: Known[NodeView]) -> str | None:
    view = value_of(node)
    return view.annotations.get(AGENT_HEARTBEAT) if view is not None else None
