"""A browser for the tests of the HTML pages."""

from collections.abc import Iterator

import pytest

from tests.support.browser import Browser, chromium


@pytest.fixture(scope="module")
def tab() -> Iterator[Browser]:
    with chromium() as found:
        yield found


@pytest.fixture
def browser(tab: Browser) -> Iterator[Browser]:
    """The browser. No test may leave a message in its console, or make it load anything."""
    yield tab
    assert tab.console() == []
    assert tab.value("performance.getEntriesByType('resource')") == []
