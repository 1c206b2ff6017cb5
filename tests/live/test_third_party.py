"""The example provider in deploy/examples/third-party controls a machine without our code."""

import sys
from collections.abc import Iterator
from pathlib import Path

import attrs
import pytest

from tests.live import product
from tests.live.product import ADMINS, ROOT, Process, World, machine
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until

NAMESPACE, USER = "third-party", "test:third-party"
EXAMPLE = ROOT / "deploy" / "examples" / "third-party"
REFERENCE = {"apiVersion": "spotschedules.5spot.finos.org/v1", "kind": "LockSpotSchedule", "name": "desk"}


@pytest.fixture(scope="module")
def world(
    start_control_plane: StartControlPlane,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[World]:
    """The controller, with the example instead of our providers, and the CRD of the example's kind."""
    plane, folder = start_control_plane(), tmp_path_factory.mktemp("product")
    with product.world(plane, folder) as running:
        product.namespace_with_cluster(running, NAMESPACE, "grid")
        environment = {"KUBECONFIG": str(plane.kubeconfig(USER, ADMINS))}
        plane.kubectl("apply", "-f", str(EXAMPLE / "crd.yaml"))
        plane.wait_for_definitions("crd/lockspotschedules.spotschedules.5spot.finos.org")
        line = [sys.executable, str(EXAMPLE / "provider.py"), "0.2"]
        example = Process(line, folder / "third-party.log", environment)
        example.start()
        try:
            yield attrs.evolve(running, provider=example)
        finally:
            example.kill()
    plane.stop()


def test_lock_file_removes_the_machine_until_it_is_deleted(world: World, tmp_path: Path) -> None:
    lock = tmp_path / "lock"
    world.apply(
        {
            "apiVersion": REFERENCE["apiVersion"],
            "kind": REFERENCE["kind"],
            "metadata": {"name": "desk", "namespace": NAMESPACE},
            "spec": {"path": str(lock)},
        },
        machine(NAMESPACE, "desk-1", schedule=REFERENCE),
    )
    world.wait_for_phases(NAMESPACE, {"desk-1": "Active"})
    lock.touch()
    world.wait_for_phases(NAMESPACE, {"desk-1": "Inactive"})
    lock.unlink()
    world.wait_for_phases(NAMESPACE, {"desk-1": "Active"})
    # There were three answers, and no writes in between.
    written = [event for event in world.writes(USER) if event["objectRef"]["resource"] == "lockspotschedules"]
    assert len(written) == 3


def test_machine_keeps_its_state_without_its_provider(world: World, tmp_path: Path) -> None:
    """The provider answers an edit only after its restart. Until then the machine keeps its state."""
    world.provider.kill()
    lock = tmp_path / "other"
    lock.touch()
    world.patch(NAMESPACE, "lockspotschedules", "desk", {"spec": {"path": str(lock)}})
    wait_until(
        lambda: world.get(NAMESPACE, "lockspotschedules", "desk")["metadata"]["generation"] == 2,
        seconds=10,
        what="the edit is there",
    )
    assert world.phases(NAMESPACE) == {"desk-1": "Active"}
    world.provider.start()
    world.wait_for_phases(NAMESPACE, {"desk-1": "Inactive"})


def test_example_provider_is_short_and_independent() -> None:
    text = (EXAMPLE / "provider.py").read_text()
    assert len([line for line in text.splitlines() if line.strip()]) <= 40
    assert "fivespot" not in text
