"""What the stand-in for a node agent writes on its Node, in a simulation and in the sandbox."""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.agent.config.file import parse
from fivespot.core.agent.owner.load import BUSY
from fivespot.core.agent.owner.presence import needed_absence, presence_heartbeat
from fivespot.core.decision.observation import AgentConfigView, NodeView
from fivespot.core.decision.plain_node.steps import is_closed
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    AWAKE_UNTIL_LABEL,
    RECLAIM_REQUESTED,
    WAKE_AT_ANNOTATION,
    WANTED_UNTIL_ANNOTATION,
)
from fivespot.core.protocol import keys
from fivespot.core.protocol.features import KEEP_AWAKE, LOAD, UNLOCK, WAKE_UP
from fivespot.core.protocol.heartbeat import Heartbeat, heartbeat_for_feature
from fivespot.core.protocol.pods import ClosedPods
from fivespot.core.protocol.request import reason_of_program, reason_of_trigger, request_annotations
from fivespot.core.times.instant import add_clamped


@attrs.frozen(kw_only=True)
class SimulatedOwner:
    """The person at a host, who unlocks its desktop and runs a listed program.

    Attributes:
        ongoing_visit_ids: the ids of the owner's scripted visits that have not ended. They may overlap.
        left_at: the last end of a presence; None for long ago.
    """

    ongoing_visit_ids: frozenset[int] = frozenset()
    left_at: datetime | None = None

    def with_visit(self, visit_id: int, now: datetime, *, present: bool) -> SimulatedOwner:
        """Return the owner after a visit has begun (`present`) or ended. The call is idempotent."""
        if present == (visit_id in self.ongoing_visit_ids):
            return self
        if present:
            return attrs.evolve(self, ongoing_visit_ids=self.ongoing_visit_ids | {visit_id})
        return attrs.evolve(self, ongoing_visit_ids=self.ongoing_visit_ids - {visit_id}, left_at=now)

    def away_at(self, node: NodeView | None, now: datetime) -> datetime | None:
        """Return when the owner will have been away for the Node's `awayFor`.

        Return None if the owner is present or has never visited, if no `awayFor` applies, or if that time
        has already come.
        """
        if self.ongoing_visit_ids or self.left_at is None or node is None:
            return None
        away_for = keys.AWAY_FOR.value_on(node)
        if not away_for:
            return None
        away_long_enough_at = add_clamped(self.left_at, timedelta(seconds=needed_absence(away_for.seconds)))
        return away_long_enough_at if away_long_enough_at > now else None

    def is_away(self, node: NodeView | None, now: datetime) -> bool:
        """Whether the owner has been away for the Node's `awayFor`."""
        return not self.ongoing_visit_ids and self.away_at(node, now) is None


ALWAYS_AWAY: Final = SimulatedOwner()


def agent_writes(
    config: AgentConfigView, node: NodeView, owner: SimulatedOwner, now: datetime
) -> dict[str, str]:
    """Return the annotations that a healthy node agent would write on its Node now.

    The heartbeat is written only when its content changes: a simulation needs no renewal.

    Raises:
        InvalidConfig: an agent would refuse the configuration.
    """
    if config.node_uid != node.uid:
        return {}  # the configuration was written for another Node
    if reason := _request_reason(config, node, owner):
        return request_annotations(reason, now)
    beat = _heartbeat(config, node, away=owner.is_away(node, now))
    return {AGENT_HEARTBEAT: beat.text(now)} if beat and beat != keys.HEARTBEAT.value_on(node) else {}


def _request_reason(config: AgentConfigView, node: NodeView, owner: SimulatedOwner) -> str:
    """Return why an agent requests its machine back now; empty if it does not."""
    nothing_to_reclaim = is_closed(node) and keys.HAS_PODS.value_on(node) is not ClosedPods.STOPPABLE
    if not owner.ongoing_visit_ids or nothing_to_reclaim or RECLAIM_REQUESTED in node.annotations:
        return ""
    watched = parse(config.text.encode())
    if watched.patterns:
        return reason_of_program("a listed program")
    if watched.triggers == (LOAD,):
        return BUSY  # the reason for the owner's load
    return reason_of_trigger(UNLOCK, "unlock")


def _heartbeat(config: AgentConfigView, node: NodeView, *, away: bool) -> Heartbeat | None:
    """Return the heartbeat that the agent would write; None on a closed Node without `wanted-until`."""
    asked = WANTED_UNTIL_ANNOTATION in node.annotations  # the controller asks whether the owner is away
    if is_closed(node) and not asked:
        return None
    # A simulated agent is healthy: it confirms its configuration, and each feature that the Node asks for.
    heartbeat = expected_heartbeat(config.text) | Heartbeat(owner_first=bool(config.owner_first))
    if asked:
        heartbeat = heartbeat | presence_heartbeat(away=away)
    if WAKE_AT_ANNOTATION in node.annotations:
        heartbeat = heartbeat | heartbeat_for_feature(WAKE_UP)
    if AWAKE_UNTIL_LABEL in node.labels:
        heartbeat = heartbeat | heartbeat_for_feature(KEEP_AWAKE)
    return heartbeat
