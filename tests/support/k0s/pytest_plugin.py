"""The fixture `k0s_programs`: k0s, k0smotron and the system of their hosts."""

import pytest

from tests.support.gobuild.programs import Programs
from tests.support.k0s.programs import K0sPrograms, find

_PROGRAMS = Programs(
    what="the real k0s and k0smotron", how="with", find=find, fixtures=("k0s_programs",), in_ci=False
)


@pytest.fixture(scope="session")
def k0s_programs(pytestconfig: pytest.Config) -> K0sPrograms:
    """The programs that the environment names."""
    return _PROGRAMS.require(pytestconfig)
