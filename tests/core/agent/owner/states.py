"""States of a Node and of the owner's session, at one instant."""

from datetime import UTC, datetime, timedelta

import attrs

from fivespot.core.agent.node import HostIdentity, NodeState
from fivespot.core.agent.owner.sessions import Session
from fivespot.core.agent.owner.status import Loan
from fivespot.core.api.duration import Duration
from fivespot.core.protocol.pods import ClosedPods

NOW = datetime(2027, 3, 23, 19, tzinfo=UTC)
CLOSED = NodeState(
    uid="u",
    resource_version="1",
    has_agent_label=True,
    has_reclaim_request=False,
    identity=HostIdentity(),
    closed=True,
)
ASKED = attrs.evolve(CLOSED, away_for=Duration.parse("1m"), wanted_until=NOW + timedelta(hours=12))
DESKTOP = Session(started=1, type="wayland", role="user", active=True, uid=1000, seat="seat0")

MORNING = NOW + timedelta(hours=13)
KEPT = attrs.evolve(CLOSED, kept_until=MORNING)
LENT = attrs.evolve(CLOSED, closed=False, lent_since="x", lent_seconds=3600)
BUSY = attrs.evolve(CLOSED, pods=ClosedPods.STOPPABLE)
JOINED = attrs.evolve(CLOSED, closed=False, age=60)


def loan(node, **more) -> Loan:
    return Loan(name="desk-7", now=NOW, node=node, **more)


def requested(node, seconds_ago: int):
    return attrs.evolve(node, has_reclaim_request=True, requested_at=NOW - timedelta(seconds=seconds_ago))
