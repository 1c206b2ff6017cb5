"""Find or build the programs of each tier before the first test runs."""

import pytest

from tests.support.gobuild.programs import EVERY


def pytest_collection_finish(session: pytest.Session) -> None:
    """See Programs.make_ready."""
    for programs in EVERY:
        programs.make_ready(session)
