"""Which cases of a test each tier runs. tests/README.md describes the three tiers."""

from collections.abc import Callable, Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

import pytest

from tests.support.site.choice import alternating, twins

SLOW_FOLDERS = frozenset({"crashes", "k0s", "live", "packaging", "models"})
_IN_NO_TIER = frozenset({"bench", "k0s"})


class Tier(NamedTuple):
    """A value of `--tier`: its size, the markers that it takes, and the folders that it skips."""

    size: str
    takes: Callable[[set[str]], bool]
    skipped_folders: frozenset[str] = _IN_NO_TIER


TIERS = {
    "quick": Tier("quick", lambda marks: "slow" not in marks, _IN_NO_TIER | SLOW_FOLDERS),
    "fast": Tier("full", lambda marks: not marks & {"slow", "release"}, _IN_NO_TIER | SLOW_FOLDERS),
    "slow": Tier("full", lambda marks: "slow" in marks and "release" not in marks),
    "oldest": Tier("quick", lambda marks: "oldest" in marks),
    "release": Tier("long", lambda marks: bool(marks & {"release", "long"})),
    "all": Tier("quick", lambda _: True, frozenset()),
}


def spread[T](cases: Sequence[T], count: int) -> list[T]:
    """Return this many cases, evenly spread from the first to the last."""
    count = min(count, len(cases))
    return [cases[n * (len(cases) - 1) // max(count - 1, 1)] for n in range(count)]


def _test_of(item: pytest.Item) -> str:
    return item.nodeid.partition("[")[0]


def _by_test(items: list[pytest.Item]) -> Iterator[list[pytest.Item]]:
    return (list(cases) for _, cases in groupby(items, _test_of))


def quick_cases(items: list[pytest.Item]) -> Iterator[pytest.Item]:
    """Yield the items of `make test`: n cases of a test with `quick(n)`, and one way of lending for each."""
    for test in _by_test(items):
        cases = twins(test)
        marker = test[0].get_closest_marker("quick")
        yield from alternating(spread(cases, marker.args[0]) if marker else cases)


def left_to_release(items: list[pytest.Item]) -> Iterator[pytest.Item]:
    """Yield the items that CI leaves to `make test-release`: all but n cases of a test with `ci(n)`."""
    # pytest sorts by the parameters of shared fixtures, so the cases of a test may lie apart.
    for test in _by_test(sorted(items, key=_test_of)):
        for case in test:
            if (marker := case.get_closest_marker("ci")) and case not in spread(test, marker.args[0]):
                yield case
