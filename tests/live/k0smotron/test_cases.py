"""Single mistakes and failures, with k0smotron 1.x and 2.x. The cases mostly wait, so they run together."""

from collections.abc import Iterator

import pytest

from tests.live import managed
from tests.live.k0smotron import admission
from tests.live.k0smotron.cases import corrections, dry_runs, failures, other_machines
from tests.live.k0smotron.floor import NAMESPACE, Floor, running
from tests.live.k0smotron.workstation import Workstation, bootstrap, run_side_by_side
from tests.support import provider_crds
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.k0smotron.releases import V1, V2

pytestmark = [pytest.mark.timeout(1200), pytest.mark.ci(0)]


@pytest.fixture(
    scope="module", params=[pytest.param(V1, marks=pytest.mark.ci(0)), V2], ids=lambda release: release.crds
)
def floor(
    request: pytest.FixtureRequest,
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[Floor]:
    with running(
        start_control_plane, make_cluster_api, request.param, tmp_path_factory.mktemp("floor")
    ) as made:
        provider_crds.install(made.world.plane, provider_crds.METAL3)
        with admission.enforced(made.world):
            yield made


def test_mistakes_and_failures_block_no_machine(floor: Floor, subtests: pytest.Subtests) -> None:
    floor.restart_controller(replace_after="1h")
    cases = corrections.CASES | dry_runs.CASES | failures.CASES | other_machines.CASES
    run_side_by_side(floor, cases, subtests)


def test_failing_machines_are_replaced(floor: Floor, subtests: pytest.Subtests) -> None:
    floor.restart_controller(replace_after="2s")
    run_side_by_side(floor, failures.REPLACEMENTS, subtests)


def test_typo_from_before_the_upgrade_joins_until_edited(floor: Floor) -> None:
    at = Workstation(floor, "inherited")
    floor.world.controller.stop()
    at.describe(bootstrap(verison="v1.34.1+k0s.0"))
    # Releases without the dry run wrote no `specCheck`.
    managed.set_status(floor.world, NAMESPACE, "sm", at.name, {"phase": "Inactive", "observedGeneration": 1})
    at.close_window()
    floor.world.controller.start()
    at.wait_for_warning("verison")
    at.open_window()
    at.wait_until_joined()
    at.leave()
    at.describe(bootstrap(verison="v1.34.2+k0s.0"))
    at.open_window()
    at.wait_until_kept_out("verison")
    assert not any(map(at.get, floor.created))
