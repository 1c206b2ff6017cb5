"""The fixture `kueue_programs`: Kueue's manager, built before the first test."""

import pytest

from tests.support.clusterapi.binaries import Found
from tests.support.gobuild.programs import Programs
from tests.support.kueue.binaries import find_or_build

_PROGRAMS = Programs(what="a real Kueue", find=find_or_build, fixtures=("kueue_programs",), in_ci=False)


@pytest.fixture(scope="session")
def kueue_programs(pytestconfig: pytest.Config) -> Found:
    """The manager and its manifests."""
    return _PROGRAMS.require(pytestconfig)
