"""Back up, lose and restore a fleet like common tools, which keep labels, annotations, finalizers and owners.

They do not keep the status and the metadata that the API server sets. So a restored object has a new uid.
"""

import copy
import json
from collections.abc import Mapping, Sequence
from typing import Any, Final

import attrs

from tests.live.managed import BOOTSTRAPS, HOSTS, MACHINES
from tests.live.product import World

_KINDS: Final = ("sm", "tbss", BOOTSTRAPS, HOSTS, MACHINES)
_KEPT: Final = ("name", "namespace", "labels", "annotations", "finalizers", "ownerReferences")


@attrs.frozen
class Backup:
    """The schedules and machines of one namespace, and the objects created for them, without the Cluster."""

    namespace: str
    items: Mapping[str, Sequence[Mapping[str, Any]]]

    @classmethod
    def taken(cls, world: World, namespace: str) -> Backup:
        """Back up the current objects."""
        return cls(
            namespace, {kind: [_saved(item) for item in world.get(namespace, kind)] for kind in _KINDS}
        )

    def lose(self, world: World) -> None:
        """Remove the objects without a reaction by any controller: hosts and Nodes stay as they are."""
        kubectl, processes = world.plane.kubectl, (world.controller, world.stand_in)
        for process in processes:
            process.stop()
        for kind, items in self.items.items():
            # With `orphan`, deleting an owner does not delete its dependents.
            kubectl("delete", kind, "--all", "-n", self.namespace, "--wait=false", "--cascade=orphan")
            for item in items:
                free = ("--type=merge", "-p", json.dumps({"metadata": {"finalizers": None}}))
                kubectl("patch", kind, item["metadata"]["name"], "-n", self.namespace, *free, check=False)
            kubectl("wait", "--for=delete", kind, "--all", "-n", self.namespace, "--timeout=300s")
        for process in processes:
            process.start()

    def restore(self, world: World, *kinds: str, owners: bool = False) -> None:
        """Create the saved objects of these kinds. With `owners`, owner references get the current uids."""
        machines = {sm["metadata"]["name"]: sm for sm in world.get(self.namespace, "sm")} if owners else {}
        items = [_owned_by(machines, item) for kind in kinds for item in self.items[kind]]
        body = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
        world.plane.kubectl("create", "-f", "-", input=body)


def _saved(item: Mapping[str, Any]) -> dict[str, Any]:
    meta = {key: value for key, value in item["metadata"].items() if key in _KEPT}
    return {"metadata": meta, **{key: item[key] for key in ("apiVersion", "kind", "spec")}}


def _owned_by(machines: Mapping[str, Any], item: Mapping[str, Any]) -> dict[str, Any]:
    owned = copy.deepcopy(dict(item))
    for owner in owned["metadata"].get("ownerReferences", []):
        if owner["kind"] == "ScheduledMachine" and owner["name"] in machines:
            owner["uid"] = machines[owner["name"]]["metadata"]["uid"]
    return owned
