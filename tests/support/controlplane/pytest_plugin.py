"""The fixtures `control_plane`, which all tests share, and `start_control_plane`, which starts more."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.support.controlplane.binaries import find_or_build
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.gobuild.programs import Programs

StartControlPlane = Callable[..., ControlPlane]
"""Takes the keyword arguments of ControlPlane."""

_PROGRAMS = Programs(
    what="a real control plane",
    find=find_or_build,
    fixtures=("control_plane_programs", "control_plane", "start_control_plane"),
)


@pytest.fixture(scope="session")
def control_plane_programs(pytestconfig: pytest.Config) -> Path:
    """The folder of the control plane's programs."""
    return _PROGRAMS.require(pytestconfig)


@pytest.fixture(scope="module")
def start_control_plane(control_plane_programs: Path) -> Iterator[StartControlPlane]:
    """Starts another control plane, such as a child cluster. It stops with the module, if not before."""
    with ExitStack() as started:
        yield lambda **options: started.enter_context(ControlPlane(control_plane_programs, **options))


@pytest.fixture(scope="session")
def control_plane(control_plane_programs: Path) -> Iterator[ControlPlane]:
    """The control plane that all tests share. Each test uses its own namespaces."""
    with ControlPlane(control_plane_programs) as started:
        yield started
