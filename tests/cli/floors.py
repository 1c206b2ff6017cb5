"""A cluster with two floors of desks, for tests of commands that take several machines."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

from fivespot.core.api.kinds import KINDS, SCHEDULED_MACHINE, TIME_BASED, crd
from fivespot.core.names import PROVIDER_GROUP
from tests.cli.running import Ended, run
from tests.support import builders
from tests.support.command_server import command_server
from tests.support.faultyapi import FakeApi

PROVIDERS = f"{PROVIDER_GROUP}/{TIME_BASED.version}"
HELD = {"reclaim": {"state": "Held", "reason": "java", "observedAt": "2026-03-02T06:30:00Z"}}
_MACHINES = f"{SCHEDULED_MACHINE.plural}.{SCHEDULED_MACHINE.group}"


class Floors:
    """In `tokyo` and `delhi`: desk-1 and desk-2 (label row=a) are lent, desk-3 (row=b) is reclaimed."""

    def __init__(self, server: FakeApi, kubeconfig: Path) -> None:
        self.server = server
        self.kubeconfig = kubeconfig
        server.install([crd(kind) for kind in KINDS])
        for floor, zone in (("tokyo", "Asia/Tokyo"), ("delhi", "Asia/Kolkata")):
            server.create("v1", "namespaces", {"metadata": {"name": floor}})
            windows = [{"days": ["mon-sun"], "start": "19:00", "end": "07:00"}]
            self.add(floor, provider(TIME_BASED.name, "nights", timezone=zone, windows=windows))
            for name, row in (("desk-1", "a"), ("desk-2", "a"), ("desk-3", "b")):
                node = server.create("v1", "nodes", {"metadata": {"name": f"{floor}-{name}"}})["metadata"]
                machine = builders.scheduled_machine(name, reclaim={})
                machine["metadata"] = {"name": name, "labels": {"row": row}}
                self.add(
                    floor,
                    machine,
                    HELD if row == "b" else {"nodeRef": {"name": node["name"], "uid": node["uid"]}},
                )

    def add(self, floor: str, body: dict[str, Any], status: object = None) -> None:
        """Create an object with a status."""
        plural = f"{body['kind'].lower()}s"
        stored = self.server.create(body["apiVersion"], plural, body, floor)
        if status:
            label = f"{plural}.{body['apiVersion'].partition('/')[0]}"
            self.server.world.store.put(
                label, (floor, body["metadata"]["name"]), {**stored, "status": status}
            )

    def run(self, line: str, *more: str) -> Ended:
        """Run a command against the cluster."""
        return run(*line.split(), *more, "--kubeconfig", self.kubeconfig)

    def annotated(self, key: str, resource: str = _MACHINES) -> dict[str, str]:
        """Return the value of an annotation for each object that has it."""
        found = {
            "/".join(filter(None, name)): body["metadata"].get("annotations") or {}
            for name, body in self.server.world.store.items(resource)
        }
        return {name: annotations[key] for name, annotations in found.items() if key in annotations}


def reference(kind: str, name: str) -> dict[str, str]:
    return {"apiVersion": PROVIDERS, "kind": kind, "name": name}


def provider(kind: str, name: str, **spec: Any) -> dict[str, Any]:
    return {"apiVersion": PROVIDERS, "kind": kind, "metadata": {"name": name}, "spec": spec}


def on_floors(test: Callable[[Floors], None]) -> Callable[[Path], None]:
    """Run a test with new `Floors` as its only argument."""

    def wrapped(tmp_path: Path) -> None:
        kubeconfig = tmp_path / "kubeconfig"
        with command_server(kubeconfig) as server:
            test(Floors(server, kubeconfig))

    return wrapped
