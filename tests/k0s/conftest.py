"""The rack that these tests share, and the desk of the page."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.k0s import page
from tests.k0s.desk import K0sDesk
from tests.k0s.rack import Rack, running
from tests.support.clusterapi.binaries import Found
from tests.support.k0s.programs import K0sPrograms


@pytest.fixture(scope="package")
def rack(
    k0s_programs: K0sPrograms,
    control_plane_programs: Path,
    cluster_api_programs: Found,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[Rack]:
    home = tmp_path_factory.mktemp("rack")
    with running(k0s_programs, control_plane_programs.resolve(), cluster_api_programs, home) as started:
        yield started


@pytest.fixture
def desk(rack: Rack) -> Iterator[K0sDesk]:
    made = K0sDesk(rack, page.DESK)
    yield made
    made.remove()
