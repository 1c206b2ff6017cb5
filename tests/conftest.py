"""Settings and fixtures of every test, and the markers `slow` and `release`."""

from __future__ import annotations

import gc
import signal
from collections import Counter
from collections.abc import Generator
from contextlib import nullcontext
from itertools import filterfalse
from pathlib import Path

import pytest

from fivespot.adapters.kube.client.backoff import JITTER
from tests.support.environment import forget_settings, isolated_from_the_user
from tests.support.site.choice import WAYS, chosen_for, is_excepted
from tests.support.site.way import Way
from tests.support.sizes import FULL, SEED
from tests.support.tiers import left_to_release, quick_cases

pytest_plugins = [
    "tests.support.gobuild.pytest_plugin",
    "tests.support.controlplane.pytest_plugin",
    "tests.support.clusterapi.pytest_plugin",
    "tests.support.node.pytest_plugin",
    "tests.support.nodeagent.pytest_plugin",
    "tests.support.kubeadm.pytest_plugin",
    "tests.support.k0s.pytest_plugin",
    "tests.support.guest.pytest_plugin",
    "tests.support.kueue.pytest_plugin",
    "tests.support.engines.pytest_plugin",
    "tests.support.flux.pytest_plugin",
    "tests.support.prometheus.pytest_plugin",
    "tests.support.provider_crds",
    "tests.support.shipped",
]

pytest.register_assert_rewrite("tests.live.k0smotron.cases")

SLOW_FOLDERS = {"crashes", "k0s", "live", "packaging", "models"}
FIRST_GROUPS = ("node", "test_thirty_nights", "test_cases", "walks", "contract", "test_objects")
"""These long groups start first. `test_objects` is short: xdist queues it behind the real nodes."""

# A shell makes its background jobs ignore SIGINT. Child processes inherit that, and tests interrupt them.
signal.signal(signal.SIGINT, signal.default_int_handler)

# A worker holds all modules and thousands of tests. By default, the collector walks them too often.
gc.set_threshold(50_000, 10, 100)

forget_settings()


def _is_fast_run(config: pytest.Config) -> bool:
    return config.option.markexpr.startswith("not slow")


def _is_slow_run(config: pytest.Config) -> bool:
    return config.option.markexpr.startswith(("slow", "release"))


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    if SEED:
        config.option.hypothesis_seed = SEED
    if _is_slow_run(config):
        # xdist would sort the groups by their number of tests alone.
        config.option.loadscopereorder = False


@pytest.fixture(params=WAYS, ids=lambda way: way.name)
def way(request: pytest.FixtureRequest) -> type[Way]:
    """The way of lending: the test runs once for each, and its site lends in that way."""
    return request.param


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    # The jitter decides when watches end and requests are repeated. A test gets the same in every run.
    JITTER.seed(SEED)
    isolation = nullcontext() if item.get_closest_marker("slow") else isolated_from_the_user()
    with chosen_for(item), isolation:
        return (yield)


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not import the slow folders only to deselect their tests: each worker would pay for it."""
    return (_is_fast_run(config) and collection_path.name in SLOW_FOLDERS) or None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Choose the cases, and mark the slow folders. Each live file has one worker: it shares servers."""
    items[:] = filterfalse(is_excepted, items)
    if _is_fast_run(config) and not FULL:
        items[:] = quick_cases(items)
    else:
        for item in left_to_release(items):
            item.add_marker(pytest.mark.release)
    tests = Path(__file__).parent
    for item in items:
        folders = item.path.relative_to(tests).parts
        if not SLOW_FOLDERS.isdisjoint(folders):
            item.add_marker(pytest.mark.slow)
        if folders[0] == "live" and item.get_closest_marker("xdist_group") is None:
            item.add_marker(pytest.mark.xdist_group(item.path.stem))
    if _is_slow_run(config):
        _start_long_groups_first(items)


def pytest_collection_finish() -> None:
    """Keep the collector from walking the modules and items again and again."""
    gc.freeze()


def _start_long_groups_first(items: list[pytest.Item]) -> None:
    """Sort the items: FIRST_GROUPS, then the other groups by their size, then the tests without a group."""

    def group(item: pytest.Item) -> str:
        marker = item.get_closest_marker("xdist_group")
        return marker.args[0] if marker else item.nodeid

    sizes, ranks = Counter(map(group, items)), {name: rank for rank, name in enumerate(FIRST_GROUPS)}
    items.sort(key=lambda item: (ranks.get(group(item), len(ranks)), -sizes[group(item)]))
