"""The age of a heartbeat on a Node that cannot always be read."""

from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import AGENT_HEARTBEAT
from fivespot.core.reconcile.heartbeat_timer import HeartbeatTimer


def test_age_pauses_while_the_node_cannot_be_read() -> None:
    old, new = (
        Present(NodeView(name="desk-7", uid="u", annotations={AGENT_HEARTBEAT: value})) for value in "ab"
    )
    gap, timer = Unknown("ChildClusterUnreachable"), HeartbeatTimer()
    seen = {10: old, 110: gap, 115: old, 175: gap, 975: gap, 1000: old, 1030: old, 1040: gap, 1050: new}
    ages = [timer.measure(node, at).age.total_seconds() for at, node in seen.items()]
    assert ages == [0, 0, 100, 0, 800, 160, 190, 0, 0]
