"""Connects a host in memory to the Node of a `Life`."""

import copy
from collections.abc import Mapping
from datetime import datetime

import attrs

from fivespot.adapters.kube.client.resources import Object
from fivespot.core import names
from fivespot.core.api.machine_status import ReclaimState
from fivespot.core.protocol.heartbeat import read_heartbeat
from tests.model import model, moves
from tests.model.life import Life
from tests.model.plain_node import states
from tests.model.plain_node.owner_laws import DeskFacts, loan_of
from tests.support.agent_host.host import Host
from tests.support.agent_host.network import Link


@attrs.frozen
class ModelCluster:
    """The API server as the agent sees it. It records each write for the laws of the controller."""

    life: Life
    name: str = states.NODE

    def now(self) -> datetime:
        return self.life.now

    def body(self) -> Object:
        node = self.life.fake.node
        if node is None:
            return {}
        taints = [{"key": taint.key, "effect": taint.effect} for taint in node.taints]
        spec = {"taints": taints, "unschedulable": node.unschedulable}
        meta = {"uid": node.uid, "labels": node.labels, "annotations": node.annotations}
        # The model counts no versions, so the content is the version.
        return {"metadata": {**meta, "resourceVersion": repr((meta, spec, node.ready))}, "spec": spec}

    def annotate(self, changes: Mapping[str, str | None]) -> None:
        life = self.life
        if names.RECLAIM_REQUESTED in changes:
            self._note_request(changes[names.RECLAIM_REASON])
        if names.AGENT_HEARTBEAT in changes:
            self._note_heartbeat(changes[names.AGENT_HEARTBEAT])
        if changes.get(names.KEPT_UNTIL_ANNOTATION):
            life.history.untimed = True
        merged = {**life.fake.node.annotations, **changes}
        annotations = {key: text for key, text in merged.items() if text is not None}
        life.fake.node = attrs.evolve(life.fake.node, annotations=annotations)

    def _note_request(self, reason: str) -> None:
        """On a closed Node, a request is no reclaim."""
        life = self.life
        was_reclaimed = life.history.reclaimed
        moves.request_reclaim(life)
        life.history.reclaimed = was_reclaimed or life.lent
        record = life.view.status.reclaim
        is_held = record is not None and record.state is ReclaimState.HELD
        if life.lent and not is_held and reason == model.REQUEST_REASON and life.desk.host.program:
            life.desk = attrs.evolve(life.desk, requests=min(2, life.desk.requests + 1))

    def _note_heartbeat(self, text: str) -> None:
        life = self.life
        node = life.fake.node
        life.scanned |= not states.is_closed(node)
        vouched = (
            (loan_of(life), node.annotations[names.AWAY_FOR_ANNOTATION])
            if read_heartbeat(text).is_away
            else None
        )
        life.desk = attrs.evolve(life.desk, vouched=vouched, reported_at=life.now)


def add_host(life: Life, link: Link) -> None:
    """Give the machine a host on which the agent runs."""
    life.desk = DeskFacts(host=Host(cluster=ModelCluster(life), link=link))
    life.desk.host.start_agent()


def own_host(life: Life) -> Host:
    """Return the host for a change. Until then, the copies of a life share one."""
    host = copy.copy(life.desk.host)
    host.cluster = ModelCluster(life)
    life.desk = attrs.evolve(life.desk, host=host)
    return host
