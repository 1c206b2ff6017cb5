"""A tenant lends plain Nodes. The controller has its own account, and all shipped policies apply."""

import json
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from fivespot.core import names
from tests.live import product
from tests.live.installed import ACCOUNTS
from tests.live.product import ROOT
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until

CONTROLLER = ACCOUNTS[0]
TENANT = "tenant"


@contextmanager
def running_controller(plane: ControlPlane, folder: Path) -> Iterator[None]:
    """Install 5-Spot, give the tenant its role, and run the controller."""
    product.install(plane)
    for manifests in ("controller", "own-cluster", "roles"):
        plane.kubectl("apply", "-k", str(ROOT / "deploy" / manifests))
    plane.kubectl("create", "rolebinding", TENANT, "--clusterrole=5spot-team", f"--user={TENANT}")
    product.install_node_agent(plane)
    product.wait_until_allowed(plane, CONTROLLER, "patch", "nodes")
    product.wait_until_allowed(plane, TENANT, "create", "scheduledmachines")
    # An override lends the machines, so no provider has to run.
    line = [sys.executable, "-m", "fivespot", "controller", "run"]
    line += ["--kubeconfig", str(plane.kubeconfig(CONTROLLER))]
    controller = product.Process(line, folder / "controller.log")
    controller.start()
    try:
        yield
    finally:
        controller.stop()
        print(controller.log.read_text())


def create(plane: ControlPlane, body: dict[str, Any], user: Path | None = None) -> None:
    plane.kubectl("create", "-f", "-", input=json.dumps(body), kubeconfig=user)


def add_machine(plane: ControlPlane, name: str, **spec: Any) -> None:
    machine = product.machine("default", name)
    machine["metadata"]["annotations"] = {names.OVERRIDE: "on"}
    machine["spec"] = {"node": {"name": name}, "schedule": builders.reference(), "reclaim": {}, **spec}
    create(plane, machine, plane.kubeconfig(TENANT))


def wait_for_reason(plane: ControlPlane, name: str, of_type: str, reason: str) -> None:
    def is_reported() -> bool:
        conditions = plane.get("sm", name).get("status", {}).get("conditions", ())
        return any((each["type"], each["reason"]) == (of_type, reason) for each in conditions)

    wait_until(is_reported, seconds=60, what=f"{of_type} of {name} has the reason {reason}", every=0.2)


def has_taint(plane: ControlPlane, name: str) -> bool:
    return names.CLOSED_TAINT in str(plane.get("node", name)["spec"])
