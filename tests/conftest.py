"""Settings and fixtures of every test, and the marker `slow`."""

from __future__ import annotations

import gc
import signal
from collections import Counter
from collections.abc import Generator, Iterator
from itertools import filterfalse, groupby
from pathlib import Path

import pytest

from tests.support.site.choice import WAYS, alternating, chosen_for, is_excepted, twins
from tests.support.site.way import Way
from tests.support.sizes import FULL, SEED

pytest_plugins = [
    "tests.support.gobuild.pytest_plugin",
    "tests.support.controlplane.pytest_plugin",
    "tests.support.clusterapi.pytest_plugin",
    "tests.support.node.pytest_plugin",
    "tests.support.nodeagent.pytest_plugin",
    "tests.support.prometheus.pytest_plugin",
    "tests.support.provider_crds",
    "tests.support.shipped",
]

pytest.register_assert_rewrite("tests.live.k0smotron.cases")

SLOW_FOLDERS = {"crashes", "live", "packaging", "models"}
FIRST_GROUPS = ("node", "test_cases", "test_thirty_nights", "contract", "test_objects")
"""These long groups start first. `test_objects` is short: xdist queues it behind the real nodes."""

# A shell makes its background jobs ignore SIGINT. Child processes inherit that, and tests interrupt them.
signal.signal(signal.SIGINT, signal.default_int_handler)

# A worker holds all modules and thousands of tests. By default, the collector walks them too often.
gc.set_threshold(50_000, 10, 100)


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    if SEED:
        config.option.hypothesis_seed = SEED
    if config.option.markexpr == "slow":
        # xdist would sort the groups by their number of tests alone.
        config.option.loadscopereorder = False


@pytest.fixture(params=WAYS, ids=lambda way: way.name)
def way(request: pytest.FixtureRequest) -> type[Way]:
    """The way of lending: the test runs once for each, and its site lends in that way."""
    return request.param


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    with chosen_for(item):
        return (yield)


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not import the slow folders only to deselect their tests: each worker would pay for it."""
    return (config.option.markexpr == "not slow" and collection_path.name in SLOW_FOLDERS) or None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Mark the slow folders, and run each live file on one worker: its tests share servers."""
    items[:] = filterfalse(is_excepted, items)
    if config.option.markexpr == "not slow" and not FULL:
        items[:] = _quick_cases(items)
    tests = Path(__file__).parent
    for item in items:
        folders = item.path.relative_to(tests).parts
        if not SLOW_FOLDERS.isdisjoint(folders):
            item.add_marker(pytest.mark.slow)
        if folders[0] == "live" and item.get_closest_marker("xdist_group") is None:
            item.add_marker(pytest.mark.xdist_group(item.path.stem))
    if config.option.markexpr == "slow":
        _start_long_groups_first(items)


def _start_long_groups_first(items: list[pytest.Item]) -> None:
    """Sort the items: FIRST_GROUPS, then the other groups by their size, then the tests without a group."""

    def group(item: pytest.Item) -> str:
        marker = item.get_closest_marker("xdist_group")
        return marker.args[0] if marker else item.nodeid

    sizes, ranks = Counter(map(group, items)), {name: rank for rank, name in enumerate(FIRST_GROUPS)}
    items.sort(key=lambda item: (ranks.get(group(item), len(ranks)), -sizes[group(item)]))


def _quick_cases(items: list[pytest.Item]) -> Iterator[pytest.Item]:
    """Yield the items, but of a test with the marker `quick(n)` only n cases, from the first to the last.

    Of a case that runs for both ways of lending, yield one way.
    """
    for _, group in groupby(items, lambda item: item.nodeid.partition("[")[0]):
        cases = twins(list(group))
        if (marker := cases[0][0].get_closest_marker("quick")) and (count := marker.args[0]) < len(cases):
            cases = [cases[n * (len(cases) - 1) // max(count - 1, 1)] for n in range(count)]
        yield from alternating(cases)
