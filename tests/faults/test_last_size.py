"""`status.lastSize` in both ways of lending, and the writes that it may cost."""

from copy import deepcopy

import pytest

from fivespot.cli.sandbox.apiserver import definitions
from fivespot.core.api import kinds
from tests.faults.recorded_loans import history, lend, status_writes
from tests.support import builders
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import DESK
from tests.support.site.standins import allocatable_of

pytestmark = [pytest.mark.usefixtures("way"), pytest.mark.quick(0)]

CORES = int(allocatable_of(DESK)["cpu"])


def report(here: Lab, allocatable: dict[str, str]) -> None:
    changes = {"status.allocatable": allocatable_of(DESK) | allocatable}
    here.child.world.store.put("nodes", ("", DESK), builders.changed(here.node(), changes))


def serve_crd(here: Lab, *, with_size: bool) -> None:
    crd = deepcopy(kinds.crd(kinds.SCHEDULED_MACHINE))
    status = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"]
    if not with_size:
        del status["properties"]["lastSize"]
    definitions.serve_changed_crd(here.management.world, crd)


@story_of_a_lab
async def test_size_outlasts_the_loan_and_ignores_later_changes(here: Lab) -> None:
    await lend(here)
    await here.rest(1800)
    here.schedule(active=False)
    await here.until_phase("Inactive")
    if here.node():
        report(here, {"cpu": "64"})
    here.schedule(active=False, until=here.clock.now().replace(hour=23))
    await here.rest(700)
    found = history(here)
    assert found.core_hours(found.last_window) == pytest.approx(CORES / 2, rel=0.02)


@pytest.mark.parametrize(
    ("allocatable", "writes"),
    [({}, 0), ({"memory": "1Gi"}, 0), ({"nvidia.com/gpu": "4"}, 1), ({"cpu": "64"}, 1)],
)
@story_of_a_lab
async def test_only_other_cores_or_gpus_cost_a_write(here: Lab, allocatable: dict, writes: int) -> None:
    await lend(here)
    await here.rest(120)
    written = status_writes(here)
    report(here, allocatable)
    await here.rest(1800)
    size, wanted = history(here).last_size, allocatable_of(DESK) | allocatable
    assert (size.millicores / 1000, size.gpus) == (int(wanted["cpu"]), int(wanted["nvidia.com/gpu"]))
    assert status_writes(here) - written == writes


@pytest.mark.parametrize("with_size", [True, False], ids=["current CRD", "outdated CRD"])
@story_of_a_lab
async def test_upgrade_in_a_loan_costs_one_write(here: Lab, with_size: bool) -> None:
    serve_crd(here, with_size=False)
    await lend(here)
    await here.rest(120)
    await here.kill_controller()
    serve_crd(here, with_size=with_size)
    written = status_writes(here)
    await here.start_controller()
    await here.rest(1800)
    assert (history(here).last_size is not None, status_writes(here) - written) == (with_size, 1)
