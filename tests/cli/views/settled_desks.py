"""Machines whose status has settled after hours with the same heartbeat of their agent."""

import json
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta

import attrs

from fivespot.core import names
from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.api.codec import encode
from fivespot.core.decision.decide import decide
from fivespot.core.decision.node.agent_setup import agent_file
from fivespot.core.decision.observation import HeartbeatAge
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.world import World
from fivespot.core.times.instant import format_instant
from tests.support import builders
from tests.support.builders import Manifest

NOW = datetime.now(UTC).replace(microsecond=0)


END = format_instant(NOW + timedelta(hours=9))


KEPT = {names.KEPT_UNTIL_ANNOTATION: END}


def settled(
    machine: Manifest,
    words: tuple[str, ...] | None,
    marks: Mapping[str, str] = {},
    *schedules: Manifest,
    age: int = 0,
) -> Manifest:
    """Return a machine after five hours with a heartbeat that has these words and this age in minutes."""
    world = World.of(Fleet.from_documents([builders.manual(), *schedules, machine]), NOW)
    ((key, place),) = world.places.items()
    fake, spec = place.fake, place.fake.machine.spec
    world.providers.advance_one(place.provider, NOW)
    beat = "" if words is None else " ".join((expected_heartbeat(agent_file(spec)).words, *words))
    for now in [NOW - timedelta(hours=hours) for hours in (*[5] * 8, 4, 3, 2, 1, 0, 0)]:
        annotations = {**fake.node.annotations, **marks, names.AGENT_HEARTBEAT: beat}
        fake.node = attrs.evolve(fake.node, annotations={k: v for k, v in annotations.items() if v})
        seen = fake.observe(world.provider_seen_by(key))
        decision = decide(
            attrs.evolve(seen, heartbeat=HeartbeatAge(age=timedelta(minutes=age), renewed=True)), now
        )
        for action in (action for group in decision.groups for action in group.actions):
            fake.perform(action, now)
        fake.machine = attrs.evolve(fake.machine, status=decision.status)
    applied = {names.LAST_APPLIED: json.dumps({"spec": machine["spec"]})}
    meta = {**machine["metadata"], "namespace": "default", "generation": 1, "annotations": applied}
    return {**machine, "metadata": meta, "status": encode(fake.machine.status) | {"observedGeneration": 1}}
