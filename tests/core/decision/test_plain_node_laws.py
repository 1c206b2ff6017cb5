"""Every law of a decision, checked on observations of a plain Node, reachable or not."""

import itertools
from collections.abc import Iterator
from datetime import timedelta

import attrs

from fivespot.core import names
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Known, Present
from fivespot.core.decision.observation import NodeView, Observation
from fivespot.core.times.instant import format_instant
from tests.model import laws, model
from tests.model.model import NOW, Case
from tests.model.plain_node import states
from tests.support.sizes import SEED, sized

STRIDE = sized(1009, 19)
"""This shares no factor with the size of any dimension."""
SINCE = NOW - timedelta(minutes=5)
_LENT = {names.CLAIMED_BY_ANNOTATION: model.MARK, names.LENT_SINCE: format_instant(SINCE)}
_OURS = {**_LENT, names.CORDONED_BY: model.MARK}
_CLOSED, _OPEN = states.registered(), states.registered(closed=False)
_NODES = (
    _CLOSED,
    _OPEN,
    states.registered(closed=False, consent=False),
    attrs.evolve(_CLOSED, ready=False, reachable=False),
    attrs.evolve(_CLOSED, unschedulable=True),
    attrs.evolve(_CLOSED, annotations=_LENT),
    attrs.evolve(_CLOSED, annotations=_LENT, unschedulable=True),
    attrs.evolve(_CLOSED, annotations=_OURS, unschedulable=True),
    attrs.evolve(_CLOSED, annotations=_OURS, unschedulable=True, ready=False, reachable=False),
    attrs.evolve(_OPEN, annotations=_LENT),
    attrs.evolve(_OPEN, annotations=_LENT, unschedulable=True),
    attrs.evolve(_OPEN, annotations={names.LENT_SINCE: "soon"}),
    attrs.evolve(_OPEN, annotations={**_LENT, names.CLAIMED_BY_ANNOTATION: states.RIVAL}),
    attrs.evolve(_OPEN, annotations={names.NODE_MACHINE_ANNOTATION: "worker-1"}),
    attrs.evolve(_OPEN, annotations={names.CLAIMED_BY_ANNOTATION: model.MARK}),
    attrs.evolve(_OPEN, labels={names.CONSENT_LABEL: states.OTHERS}),
    attrs.evolve(_OPEN, labels={}, annotations=_LENT),
    attrs.evolve(_CLOSED, taints=(*_CLOSED.taints, states.OUT_OF_SERVICE)),
    attrs.evolve(_OPEN, labels={**_OPEN.labels, states.CONTROL_PLANE: ""}),
)
NODES: tuple[Known[NodeView], ...] = (model.CACHED, model.OUT_OF_REACH, *map(Present, _NODES))
MACHINES = {
    (enabled, kill, hold): model.machine(
        node={"name": states.NODE},
        enabled=enabled,
        killSwitch=kill,
        onDrainTimeout="Hold" if hold else "Force",
    )
    for enabled, kill, hold in itertools.product((True, False), repeat=3)
}


def observation(case: Case, node: Known[NodeView]) -> Observation:
    """Return the observation of a case of `model.py` with this Node in the place of Cluster API's objects."""
    obs = case.observation()
    meta, stored = obs.machine.metadata, obs.machine.status
    status = attrs.evolve(
        stored,
        lent_since=SINCE if stored.machine_ref is not None else None,
        **dict.fromkeys(
            ("machine_ref", "bootstrap_ref", "infrastructure_ref", "provider_id", "provisioning")
        ),
    )
    if case.reclaim == "requested" and isinstance(node, Present):
        asked = {**node.value.annotations, names.RECLAIM_REQUESTED: "true"}
        node = Present(attrs.evolve(node.value, annotations=asked))
    machine = attrs.evolve(MACHINES[case.enabled, case.kill, case.hold], metadata=meta, status=status)
    return Observation(machine=machine, provider=obs.provider, node=node, pods=obs.pods, blocked=obs.blocked)


def cases() -> Iterator[tuple[Case, Known[NodeView]]]:
    flags = (False, True)
    every = itertools.product(model.TARGETS, model.STORED, model.PODS, NODES, flags, flags)
    for target, stored, pods, node, paused, deleting in itertools.islice(every, SEED % STRIDE, None, STRIDE):
        if not model.contradicts(target.get("reclaim", "none"), stored):
            yield Case(**{"deleting": deleting, **target}, stored=stored, pods=pods, paused=paused), node


def test_every_observation_keeps_the_laws() -> None:
    for case, node in cases():
        obs = observation(case, node)
        seen = laws.Seen(obs=obs, now=NOW, decision=decide(obs, NOW))
        assert list(laws.broken(seen)) == [], (case, node)
