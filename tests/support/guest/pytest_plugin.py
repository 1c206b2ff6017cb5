"""The fixtures `guest_system` and `old_kernel`, which are made before the first test."""

from pathlib import Path

import pytest

from tests.support.gobuild.programs import Programs
from tests.support.guest.old_kernel import find_or_download
from tests.support.guest.system import find_or_build

_PROGRAMS = Programs(
    what="a guest that sleeps", how="in", find=find_or_build, fixtures=("guest_system",), in_ci=False
)
_OLD_KERNEL = Programs(
    what="Linux 5.10", how="on", find=find_or_download, fixtures=("old_kernel",), in_ci=False
)


@pytest.fixture(scope="session")
def guest_system(pytestconfig: pytest.Config) -> Path:
    """The folder of the guest's kernel and disk."""
    return _PROGRAMS.require(pytestconfig)


@pytest.fixture(scope="session")
def old_kernel(pytestconfig: pytest.Config) -> Path:
    """The file of Debian 11's kernel."""
    return _OLD_KERNEL.require(pytestconfig)
