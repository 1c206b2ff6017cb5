"""The fixture `guest_system`: the disk of the guest, built before the first test."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.gobuild.programs import Programs
from tests.support.guest.system import find_or_build

_PROGRAMS = Programs(
    what="a guest that sleeps", how="in", find=find_or_build, fixtures=("guest_system",), in_ci=False
)


@pytest.fixture(scope="session")
def guest_system(pytestconfig: pytest.Config) -> Path:
    """The folder of the guest's kernel and disk."""
    return _PROGRAMS.require(pytestconfig)
