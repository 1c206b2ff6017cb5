"""Ten workstations are lent for thirty nights, and something goes wrong in most of them.

A night lasts until its hosts have joined, and the test ends it by an edit of the schedule. CI has time
for the first five nights, with four hosts.
"""

import os
import time
from pathlib import Path
from random import Random

import pytest

from fivespot.adapters.kube.client.resources import NODES
from tests.live.k0smotron import floor
from tests.live.k0smotron.mishaps import MISHAPS, Course, Mishap, Time
from tests.live.k0smotron.workstation import Workstation, is_protected
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.k0smotron.hosts import Ssh
from tests.support.k0smotron.releases import V2
from tests.support.sizes import LONG
from tests.support.standins.kubelets import JOIN

pytestmark = pytest.mark.ci(0)

NIGHTS, HOSTS = (30, 10) if LONG else (5, 4)
SEED = int(os.environ.get("FIVESPOT_NIGHTS_SEED", "1"))

Ongoing = dict[Workstation, tuple[Time, Course]]
"""The mishaps that have not ended, and the time that each waits for."""


@pytest.mark.long
@pytest.mark.timeout(3600)
def test_hosts_are_lent_and_returned_night_after_night(
    start_control_plane: StartControlPlane, make_cluster_api: MakeClusterApi, tmp_path: Path
) -> None:
    random = Random(SEED)
    with floor.running(start_control_plane, make_cluster_api, V2, tmp_path) as running:
        running.restart_controller(replace_after="2s")
        fleet = [Workstation(running, f"desk-{number}", "nights") for number in range(HOSTS)]
        for at in fleet:
            # A Node registers before or after its Machine has a provider id.
            at.host.join = random.choice((0, JOIN))
            at.describe()
        ongoing: Ongoing = {}
        for night, mishap in enumerate(_mishaps(random), start=1):
            chosen = random.choice([at for at in fleet if at not in ongoing])
            if mishap is not None:
                ongoing[chosen] = (Time.AFTERNOON, mishap(chosen))
            print(
                f"{time.strftime('%X')} night {night}, {chosen.name}: "
                f"{mishap.__name__ if mishap else 'no mishap'}"
            )
            _live_one_day(fleet, ongoing)
        assert not ongoing
        assert all(at.host.is_reset for at in fleet)


def _mishaps(random: Random) -> list[Mishap | None]:
    """Return the mishap of each night. In thirty, each occurs twice. The last has none, so that all end."""
    drawn: list[Mishap | None] = [*MISHAPS, *MISHAPS]
    drawn += [None] * (NIGHTS - 1 - len(drawn))
    random.shuffle(drawn)
    return [*drawn[: NIGHTS - 1], None]


def _live_one_day(fleet: list[Workstation], ongoing: Ongoing) -> None:
    _continue(ongoing, Time.AFTERNOON)
    fleet[0].open_window()
    _continue(ongoing, Time.DUSK)
    _require_joined(fleet)
    _continue(ongoing, Time.EVENING)
    _require_joined(fleet)
    for at in filter(_can_join, ongoing):
        at.run_pod()
    _continue(ongoing, Time.NIGHT)
    fleet[0].close_window()
    _continue(ongoing, Time.DAWN)
    _require_returned(fleet)
    _continue(ongoing, Time.MORNING)
    # A host that has just come back keeps k0s until its next window, but must not be in the cluster.
    for at in fleet:
        at.wait_until_out()
        _require_protected_nodes(at)


def _continue(ongoing: Ongoing, now: Time) -> None:
    for at, (awaited, course) in tuple(ongoing.items()):
        if awaited is now:
            del ongoing[at]
            if later := next(course, None):
                ongoing[at] = (later, course)


def _can_be_reached(at: Workstation) -> bool:
    return at.host.on and at.host.ssh is not Ssh.REFUSES


def _can_join(at: Workstation) -> bool:
    return _can_be_reached(at) and not at.changes


def _require_joined(fleet: list[Workstation]) -> None:
    """Every host that is on and correctly described joins in the same night."""
    for at in filter(_can_join, fleet):
        at.wait_until_joined()


def _require_returned(fleet: list[Workstation]) -> None:
    """In the morning, no host is in the cluster, and none that can be reached has k0s."""
    for at in fleet:
        at.wait_until_out()
        assert at.host.is_reset or not _can_be_reached(at), at.report()


def _require_protected_nodes(at: Workstation) -> None:
    """Every Node got its taint or a cordon, and had one of them from then until its deletion."""
    protected = set()
    for state in at.floor.history[NODES, at.name]:
        if is_protected(state):
            protected.add(state["metadata"]["uid"])
        else:
            assert state["metadata"]["uid"] not in protected, f"lost its protection: {state}"
    assert [node for node in at.all_so_far(NODES) if not is_protected(node)] == []
