"""The fixture `engine_programs`: Dask, Ray, Spark and CoreDNS, installed before the first test."""

import pytest

from tests.support.engines.programs import EnginePrograms, find_or_install
from tests.support.gobuild.programs import Programs

_PROGRAMS = Programs(
    what="the real engines", find=find_or_install, fixtures=("engine_programs",), in_ci=False
)


@pytest.fixture(scope="session")
def engine_programs(pytestconfig: pytest.Config) -> EnginePrograms:
    """The engines, and what they need."""
    return _PROGRAMS.require(pytestconfig)
