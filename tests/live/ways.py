"""Machines of either way of lending, for the live tests that take the fixture `way`."""

from typing import Any

from fivespot.core.names import CONSENT_LABEL
from tests.live.product import World, machine
from tests.support import builders
from tests.support.site.plain_node import CLOSED
from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.way import Way
from tests.support.standins.kubelets import ALWAYS_ON


def add_machine(world: World, way: type[Way], namespace: str, name: str, **spec: Any) -> None:
    """Create a machine on the schedule `nights`. A plain Node registers first, closed and with consent."""
    made = machine(namespace, name, **spec)
    if way is PlainNodeWay:
        meta = {"name": name, "labels": {CONSENT_LABEL: namespace, ALWAYS_ON: ""}}
        world.apply({"apiVersion": "v1", "kind": "Node", "metadata": meta, "spec": {"taints": [CLOSED]}})
        made["spec"] = {"node": {"name": name}, "schedule": builders.reference(), **spec}
    world.apply(made)
