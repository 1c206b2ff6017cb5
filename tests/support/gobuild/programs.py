"""The programs of a test tier. They are prepared before the first test; without them the tier is skipped."""

import os
import sys
from collections.abc import Callable, Collection
from contextlib import ExitStack
from typing import Any, NoReturn

import attrs
import pytest

from tests.support.gobuild.build import Report
from tests.support.gobuild.errors import ProgramsUnavailable

EVERY: list[Programs[Any]] = []
"""The programs of all tiers. A tier's plugin adds its own when loaded; `pytest_plugin` prepares them."""


def skip_or_fail(reason: str) -> NoReturn:
    """Skip a test that this machine cannot run, or fail it if FIVESPOT_REQUIRE_LIVE=1."""
    if os.environ.get("FIVESPOT_REQUIRE_LIVE") == "1":
        pytest.fail(reason, pytrace=False)
    pytest.skip(reason)


@attrs.frozen(kw_only=True)
class Programs[T]:
    """The programs of one tier.

    Attributes:
        what: what the tests run against, for messages: "a real control plane".
        how: the preposition before `what`: "on" a real node.
        find: finds or builds the programs, and reports progress; raises ProgramsUnavailable.
        fixtures: the fixtures that need the programs.
        in_ci: whether CI runs such tests. If not, `make programs` leaves the build to the first of them.
    """

    what: str
    how: str = "against"
    find: Callable[[Report], T]
    fixtures: Collection[str]
    in_ci: bool = True
    _key: pytest.StashKey[T | ProgramsUnavailable] = attrs.field(factory=pytest.StashKey, init=False)

    def __attrs_post_init__(self) -> None:
        EVERY.append(self)

    def make_ready(self, session: pytest.Session) -> None:
        """Find or build the programs if a selected test needs them. A build is too long for a test."""
        wanted = any(
            not set(self.fixtures).isdisjoint(getattr(item, "fixturenames", ())) for item in session.items
        )
        if wanted and not (session.config.option.collectonly or session.config.option.setupplan):
            self._found(session.config)

    def require(self, config: pytest.Config) -> T:
        """Return the programs. If there are none, skip the test, or fail it if FIVESPOT_REQUIRE_LIVE=1."""
        found = self._found(config)
        if not isinstance(found, ProgramsUnavailable):
            return found
        return skip_or_fail(f"not {self.how} {self.what}: {found}")

    def _found(self, config: pytest.Config) -> T | ProgramsUnavailable:
        if self._key not in config.stash:
            capture = config.pluginmanager.getplugin("capturemanager")
            with ExitStack() as uncaptured:
                if capture is not None:
                    # A build takes up to six minutes; without output it would look like a hang.
                    uncaptured.enter_context(capture.global_and_fixture_disabled())
                try:
                    config.stash[self._key] = self.find(self.report)
                except ProgramsUnavailable as unavailable:
                    config.stash[self._key] = unavailable
        return config.stash[self._key]

    def report(self, line: str) -> None:
        """Print progress."""
        print(f"{self.what}: {line}", file=sys.stderr, flush=True)
