"""The fixture `node_programs`: the programs of a real node, found or built before the first test."""

import pytest

from tests.support.gobuild.programs import Programs
from tests.support.node.binaries import NodePrograms, find_or_build

_PROGRAMS = Programs(what="a real node", how="on", find=find_or_build, fixtures=("node_programs",))


@pytest.fixture(scope="session")
def node_programs(pytestconfig: pytest.Config) -> NodePrograms:
    """The programs of a real node."""
    return _PROGRAMS.require(pytestconfig)
