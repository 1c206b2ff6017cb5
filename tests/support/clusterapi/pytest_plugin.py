"""The fixture `make_cluster_api`: a real Cluster API for a control plane."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack

import pytest

from tests.support.clusterapi.binaries import Found, find_or_build
from tests.support.clusterapi.manager import ClusterApi
from tests.support.gobuild.programs import Programs

MakeClusterApi = Callable[..., ClusterApi]
"""Takes a control plane and the other arguments of ClusterApi. Its caller installs and starts the result."""

_PROGRAMS = Programs(
    what="a real Cluster API",
    find=find_or_build,
    fixtures=("cluster_api_programs", "make_cluster_api"),
)


@pytest.fixture(scope="session")
def cluster_api_programs(pytestconfig: pytest.Config) -> Found:
    """The core manager and its CRDs."""
    return _PROGRAMS.require(pytestconfig)


@pytest.fixture(scope="module")
def make_cluster_api(cluster_api_programs: Found, real_crds: None) -> Iterator[MakeClusterApi]:
    """Creates a ClusterApi. It stops at the end of the module, unless a test stops it before."""
    with ExitStack() as started:
        yield lambda *planes, **options: started.enter_context(
            ClusterApi(cluster_api_programs, *planes, **options)
        )
