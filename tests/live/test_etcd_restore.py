"""A real etcd goes back to a snapshot, while a standby has caches and a Lease from a later time."""

from contextlib import ExitStack
from pathlib import Path

import pytest

from fivespot.core.names import RECLAIM_REQUESTED
from tests.live import product
from tests.live.product import TIMEOUT, Process, machine
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until

pytestmark = pytest.mark.ci(0)

NAMESPACE = "restored"


def test_standby_takes_over_and_reclaims_after_a_restore(
    start_control_plane: StartControlPlane, tmp_path: Path
) -> None:
    with start_control_plane() as plane, product.world(plane, tmp_path) as world, ExitStack() as stack:
        product.namespace_with_cluster(world, NAMESPACE, "grid")
        world.apply(product.open_now(NAMESPACE), machine(NAMESPACE, "desk", reclaim={}))
        world.wait_for_phases(NAMESPACE, {"desk": "Active"})
        node = world.get(NAMESPACE, "sm", "desk")["status"]["nodeRef"]["name"]
        snapshot = plane.snapshot()
        plane.use_up_revisions(1000)
        plane.kubectl("annotate", "node", node, "after=snapshot")
        later = int(world.get("default", "node", node)["metadata"]["resourceVersion"])
        standby = Process(world.controller.command, tmp_path / "standby.log")
        standby.start()
        stack.callback(standby.kill)
        wait_until(
            lambda: "standby: " in standby.log.read_text(),
            seconds=TIMEOUT,
            what="the standby knows the Lease",
        )
        world.controller.kill()

        plane.restore(snapshot)

        plane.kubectl("annotate", "node", node, f"{RECLAIM_REQUESTED}=true")
        world.wait_for_phases(NAMESPACE, {"desk": "Disabled"}, seconds=300)
        assert int(world.get(NAMESPACE, "sm", "desk")["metadata"]["resourceVersion"]) < later
