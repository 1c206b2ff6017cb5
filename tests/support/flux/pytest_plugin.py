"""The fixture `flux_program`: main.go, built before the first test."""

from pathlib import Path

import pytest

from tests.support.gobuild.build import GoModule
from tests.support.gobuild.programs import Programs

MODULE = GoModule(
    folder=Path(__file__).parent,
    group="flux",
    programs=("flux",),
    flags=("-buildvcs=false", "-ldflags", "-s -w"),
    told="Flux's library, once per machine: about a minute on 2 cores",
)
_PROGRAMS = Programs(
    what="Flux's library", how="with", find=MODULE.cached, fixtures=("flux_program",), in_ci=False
)


@pytest.fixture(scope="session")
def flux_program(pytestconfig: pytest.Config) -> Path:
    """The program that reconciles once: `flux KUBECONFIG <MANIFESTS`."""
    return _PROGRAMS.require(pytestconfig) / "flux"
