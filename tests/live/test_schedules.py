"""What the provider process publishes about schedules on a real API server."""

import sys
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from fivespot.core.times.instant import parse_instant
from tests.live import product
from tests.live.product import PROVIDER, Process, World
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until

NAMESPACE = "schedules"


@pytest.fixture(scope="module")
def world(control_plane: ControlPlane, tmp_path_factory: pytest.TempPathFactory) -> Iterator[World]:
    """The provider process for all schedule kinds, without other processes of the product."""
    folder = tmp_path_factory.mktemp("provider")
    product.install(control_plane)
    kubeconfig = control_plane.kubeconfig(PROVIDER, product.ADMINS)
    process = Process(
        [sys.executable, "-m", "fivespot", "provider", "run", "--kubeconfig", str(kubeconfig)],
        folder / "provider.log",
    )
    process.start()
    running = World(control_plane, folder, process, process, process)
    running.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})
    yield running
    assert process.stop() == 0


def _status(world: World, kind: str, name: str, until: Callable[[dict[str, Any]], object]) -> dict[str, Any]:
    """Return the status as soon as `until` accepts it."""
    found: dict[str, Any] = {}

    def check() -> bool:
        found.clear()
        found.update((world.get(NAMESPACE, kind, name) or {}).get("status") or {})
        return bool(found) and bool(until(found))

    try:
        wait_until(check, seconds=20, what=f"{kind}/{name}")
    except TimeoutError as error:
        raise AssertionError(f"{kind}/{name} says {found}") from error
    return found


def _ready(status: dict[str, Any]) -> dict[str, Any]:
    return next((entry for entry in status.get("conditions", []) if entry["type"] == "Ready"), {})


def _schedule(name: str, **spec: Any) -> dict[str, Any]:
    made = builders.time_based(name)
    made["metadata"]["namespace"] = NAMESPACE
    made["spec"] = {"daysOfWeek": ["mon-sun"], "hoursOfDay": ["0-23"], **spec}
    return made


def test_edited_schedule_has_its_new_answer_at_once(world: World) -> None:
    world.apply(_schedule("edited"))
    before = _status(world, "tbss", "edited", lambda s: s.get("active") is True)
    world.patch(NAMESPACE, "tbss", "edited", {"spec": {"enabled": False}})
    after = _status(world, "tbss", "edited", lambda s: s.get("observedGeneration") == 2)
    assert after["active"] is False
    assert _ready(after)["reason"] == "WindowClosed"
    assert parse_instant(after["lastTransitionTime"]) >= parse_instant(before["lastTransitionTime"])


def test_invalid_time_zone_keeps_the_last_answer(world: World) -> None:
    world.apply(_schedule("zone"))
    before = _status(world, "tbss", "zone", lambda s: s.get("active") is True)
    world.patch(NAMESPACE, "tbss", "zone", {"spec": {"timezone": "Europe/Atlantis"}})
    after = _status(world, "tbss", "zone", lambda s: s.get("observedGeneration") == 2)
    assert after["active"] is True
    assert after["lastTransitionTime"] == before["lastTransitionTime"]
    ready = _ready(after)
    assert (ready["status"], ready["reason"]) == ("False", "InvalidSpec")
    assert "spec.timezone" in ready["message"]
    assert "Europe/Atlantis" not in ready["message"]  # a refused value may be a secret
    world.patch(NAMESPACE, "tbss", "zone", {"spec": {"timezone": "Europe/Athens"}})
    _status(
        world, "tbss", "zone", lambda s: s.get("observedGeneration") == 3 and _ready(s)["status"] == "True"
    )
