"""`5spot calendar` counts the size of a schedule as kubectl and the API server do."""

import copy
from datetime import date
from pathlib import Path

import pytest
import yaml

from fivespot.cli.shared.calendars.rules.size import applied_bytes, require_applicable
from fivespot.core.api.manifest import MAX_ANNOTATION_BYTES
from fivespot.core.errors import InvalidSpec
from tests.cli.calendar_runs import bookings
from tests.cli.running import manifests, run
from tests.live import product
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed

NAMESPACE = "calendar-size".ljust(63, "x")


def test_largest_schedule_is_applied_and_no_larger_one(control_plane: ControlPlane, tmp_path: Path) -> None:
    product.install(control_plane)
    control_plane.kubectl("create", "namespace", NAMESPACE)
    (path := tmp_path / "room.ics").write_text(
        f"BEGIN:VCALENDAR\n{bookings(date(2026, 1, 1), 250)}END:VCALENDAR\n", encoding="utf-8"
    )
    largest = yaml.safe_load(run("calendar", "--ics", path, "--name=a", "--years=2026", "--timezone=UTC").out)
    largest["metadata"]["labels"] = {"pad": ""}
    for override in largest["spec"]["overrides"]:
        override["name"] += "x" * min(25, MAX_ANNOTATION_BYTES - applied_bytes(largest))
    assert applied_bytes(largest) == MAX_ANNOTATION_BYTES
    larger = copy.deepcopy(largest)
    larger["metadata"]["labels"]["pad"] = "x"

    require_applicable(largest)
    control_plane.kubectl("apply", "-n", NAMESPACE, "-f", "-", input=manifests(largest))
    with pytest.raises(InvalidSpec):
        require_applicable(larger)
    with pytest.raises(KubectlFailed, match="annotations: Too long"):
        control_plane.kubectl("apply", "-n", NAMESPACE, "-f", "-", input=manifests(larger))
