"""Settings and fixtures of every test, and the option `--tier`."""

import gc
import importlib
import os
import signal
import sys
from collections import Counter
from collections.abc import Generator
from contextlib import nullcontext
from itertools import filterfalse
from pathlib import Path

import pytest

from fivespot.adapters.kube.client.backoff import JITTER
from tests.support.environment import SEED, forget_settings, isolated_from_the_user
from tests.support.site.choice import WAYS, chosen_for, is_excepted
from tests.support.site.way import Way
from tests.support.tiers import SLOW_FOLDERS, TIERS, left_to_release, quick_cases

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

pytest.register_assert_rewrite("tests.cli", "tests.core.library", "tests.faults.away_desk", "tests.live")

TESTS = Path(__file__).parent
FIRST_GROUPS = ("node", "test_thirty_nights", "test_cases", "walks", "contract", "test_objects")
"""These long groups start first. `test_objects` is short: xdist queues it behind the real nodes."""

# A shell makes its background jobs ignore SIGINT. Child processes inherit that, and tests interrupt them.
signal.signal(signal.SIGINT, signal.default_int_handler)

# A worker holds all modules and thousands of tests. By default, the collector walks them too often.
gc.set_threshold(50_000, 10, 100)

forget_settings()


def pytest_addoption(parser: pytest.Parser) -> None:
    text = "which tests to run; by default the quick tier, and all tests of a named file (tests/README.md)"
    parser.addoption("--tier", choices=list(TIERS), help=text)


def _named_files(config: pytest.Config) -> set[Path]:
    paths = (config.invocation_params.dir / argument.partition("::")[0] for argument in config.args)
    return {path.resolve() for path in paths if path.is_file()}


def _tier(config: pytest.Config) -> str:
    names_only_files = all(argument.partition("::")[0].endswith(".py") for argument in config.args)
    return config.option.tier or ("all" if names_only_files else "quick")


def _is_slow_run(config: pytest.Config) -> bool:
    return _tier(config) in ("slow", "release")


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    assert "tests.support.sizes" not in sys.modules, "a plugin or conftest has read the size before the tier"
    os.environ["FIVESPOT_SIZE"] = os.environ.get("FIVESPOT_SIZE") or TIERS[_tier(config)].size
    importlib.import_module("tests.support.sizes")  # it sets up Hypothesis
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
    return collection_path.name in TIERS[_tier(config)].skipped_folders or None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Choose the cases, and mark the slow folders. Each live file has one worker: it shares servers."""
    items[:] = filterfalse(is_excepted, items)
    for item in left_to_release(items):
        item.add_marker(pytest.mark.release)
    for item in items:
        folders = _folders_of(item)
        if not SLOW_FOLDERS.isdisjoint(folders):
            item.add_marker(pytest.mark.slow)
        if folders[0] == "live" and item.get_closest_marker("xdist_group") is None:
            item.add_marker(pytest.mark.xdist_group(item.path.stem))
    chosen = _chosen(config, items)
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = [item for item in items if item in chosen]
    if _is_slow_run(config):
        _start_long_groups_first(items)


def _folders_of(item: pytest.Item) -> tuple[str, ...]:
    return item.path.parts[len(TESTS.parts) :]


def _chosen(config: pytest.Config, items: list[pytest.Item]) -> set[pytest.Item]:
    tier = TIERS[_tier(config)]
    chosen = {
        item
        for item in (quick_cases(items) if _tier(config) == "quick" else items)
        if tier.takes({mark.name for mark in item.iter_markers()})
        and tier.skipped_folders.isdisjoint(_folders_of(item))
    }
    if not config.option.tier and (files := _named_files(config)):
        chosen.update(item for item in items if item.path.resolve() in files)
    return chosen


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if _tier(config) == "quick":
        terminalreporter.write_line(
            "The quick tier left out: further cases (--tier=fast), real servers (make test-slow), "
            "heavy tests (make test-release), benchmarks (make bench)."
        )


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
