"""The cases of a missed reset. Unlike the other cases, CI runs them: they guard a reclaim's guarantee."""

from pathlib import Path

import pytest

from tests.live.k0smotron.cases import missed_resets
from tests.live.k0smotron.floor import running
from tests.live.k0smotron.workstation import run_side_by_side
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.k0smotron.releases import V2


def test_missed_reset_leaves_no_container(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    tmp_path: Path,
    subtests: pytest.Subtests,
) -> None:
    with running(start_control_plane, make_cluster_api, V2, tmp_path) as floor:
        run_side_by_side(floor, missed_resets.CASES, subtests)
