"""The fixture `kubeadm_programs`: kubeadm and the systems of its hosts, built before the first test."""

import pytest

from tests.support.gobuild.programs import Programs
from tests.support.kubeadm.binaries import KubeadmPrograms, find_or_build

_PROGRAMS = Programs(
    what="kubeadm and GNOME", how="with", find=find_or_build, fixtures=("kubeadm_programs",), in_ci=False
)


@pytest.fixture(scope="session")
def kubeadm_programs(pytestconfig: pytest.Config) -> KubeadmPrograms:
    """kubeadm, and the root folders of its hosts."""
    return _PROGRAMS.require(pytestconfig)
