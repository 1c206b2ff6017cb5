"""The age of a heartbeat on a Node that cannot always be read."""

from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import AGENT_CONFIG_ANNOTATION, AGENT_HEARTBEAT, ON_LOAD_ANNOTATION
from fivespot.core.reconcile.heartbeat_timer import HeartbeatTimer


def test_age_begins_anew_after_an_outage() -> None:
    old, new = (
        Present(NodeView(name="desk-7", uid="u", annotations={AGENT_HEARTBEAT: value})) for value in "ab"
    )
    gap, timer = Unknown("ChildClusterUnreachable"), HeartbeatTimer()
    seen = {10: old, 110: gap, 115: old, 175: gap, 975: gap, 1000: old, 1030: old, 1040: gap, 1050: new}
    ages = [timer.measure(node, at).age.total_seconds() for at, node in seen.items()]
    assert ages == [0, 0, 0, 0, 800, 0, 30, 0, 0]


def test_repeats_count_from_the_first_beat_after_a_change() -> None:
    timer = HeartbeatTimer()
    marks: dict[str, str] = {}
    for at, change, expected in (
        (0, {AGENT_HEARTBEAT: "list 1"}, 0),
        (100, {AGENT_HEARTBEAT: "list 2"}, 0),
        (200, {AGENT_HEARTBEAT: "list owner-away 3"}, 100),
        (250, {}, 100),
        (260, {ON_LOAD_ANNOTATION: "1"}, 0),
        (400, {AGENT_HEARTBEAT: "list 4"}, 0),
        (500, {AGENT_HEARTBEAT: "list load 5"}, 0),
        (600, {AGENT_HEARTBEAT: "list 6"}, 0),
        (700, {AGENT_HEARTBEAT: "list 7"}, 100),
        (710, {AGENT_CONFIG_ANNOTATION: "another"}, 0),
        (800, {AGENT_HEARTBEAT: "list 8"}, 0),
    ):
        marks = marks | change
        node = Present(NodeView(name="desk-7", uid="u", annotations=marks))
        assert timer.measure(node, at).repeated_for.total_seconds() == expected, at
    timer.measure(Unknown("ChildClusterUnreachable"), 810)
    assert not timer.measure(node, 2000).repeated_for
