"""The simulation imitates the agent, for speed. At rest, it has written what the real decision has."""

import itertools
from datetime import timedelta

import attrs

from fivespot.core import names
from fivespot.core.decision.observation import AgentConfigView, NodeView
from fivespot.core.library.simulation.agents import SimulatedOwner, agent_writes
from fivespot.core.protocol import keys
from fivespot.core.protocol.pods import ClosedPods
from fivespot.core.times.instant import format_instant
from tests.model.agent.cluster import add_host
from tests.model.life import start
from tests.model.model import NOW
from tests.model.plain_node import states
from tests.support.agent_host.network import Link

SOON = NOW + timedelta(hours=1)
LISTS = {
    "a program": {names.AGENT_CONFIG_ANNOTATION: 'match_commands = ["java"]'},
    "onUnlock": {names.AGENT_CONFIG_ANNOTATION: "on_unlock = true"},
    "onLoad": {names.AGENT_CONFIG_ANNOTATION: "on_load = true", names.ON_LOAD_ANNOTATION: "500m"},
}
LOANS = {
    "lent": {names.LENT_SINCE: format_instant(NOW)},
    "closed": {},
    **{f"has-pods: {pods.value}": {names.HAS_PODS_ANNOTATION: pods.value} for pods in ClosedPods},
}
QUESTIONS = {
    "no awayFor": {},
    "not asked": {names.AWAY_FOR_ANNOTATION: "10s"},
    "asked": {names.AWAY_FOR_ANNOTATION: "10s", names.WANTED_UNTIL_ANNOTATION: format_instant(SOON)},
}


def node_with(annotations: dict[str, str]) -> NodeView:
    labels = {names.AGENT_LABEL: names.AGENT_LABEL_VALUE}
    if names.LENT_SINCE in annotations:
        labels[names.AWAKE_UNTIL_LABEL] = str(int(SOON.timestamp()))
    annotations = {**annotations, names.WAKE_AT_ANNOTATION: format_instant(SOON)}
    return attrs.evolve(states.registered(), labels=labels, annotations=annotations)


def after_real_agent(node: NodeView, *, is_there: bool) -> NodeView:
    life = start(edits=frozenset({"node"}))
    life.fake.node = node
    add_host(life, Link.DOWN)
    host = life.desk.host
    if is_there:
        host.program = "java"
        host.unlocked = True
        host.busy_since = host.uptime
    host.link = Link.UP
    for _ in range(8):
        host.advance(10)
    return life.fake.node


def after_imitation(node: NodeView, *, is_there: bool) -> NodeView:
    config = AgentConfigView(
        uid="uid-config", node_uid=node.uid, text=node.annotations[names.AGENT_CONFIG_ANNOTATION]
    )
    owner = SimulatedOwner(ongoing_visit_ids=frozenset({0} if is_there else ()))
    return attrs.evolve(node, annotations={**node.annotations, **agent_writes(config, node, owner, NOW)})


def written_on(node: NodeView) -> object:
    """Return the kind of the request; without one, the heartbeat."""
    return node.annotations.get(names.RECLAIM_REASON, "").partition(":")[0] or keys.HEARTBEAT.value_on(node)


def test_imitation_writes_what_the_agent_writes(subtests):
    for listed, loan, question, is_there in itertools.product(LISTS, LOANS, QUESTIONS, (False, True)):
        with subtests.test(listed=listed, loan=loan, question=question, is_there=is_there):
            node = node_with(LISTS[listed] | LOANS[loan] | QUESTIONS[question])
            real = after_real_agent(node, is_there=is_there)
            assert written_on(after_imitation(node, is_there=is_there)) == written_on(real)
