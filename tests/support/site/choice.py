"""The parameter `way`, and the marker `one_way`. A story that runs the machine controller needs one of them.

A module may take the fixture for all its stories. The marker then makes an exception of one story, or of one
of its cases.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from zlib import crc32

import pytest

from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.way import CHOSEN, ClusterApiWay, Way

WAYS = (ClusterApiWay, PlainNodeWay)
_TESTS = Path(__file__).parents[2]
_EXCEPTIONS = {
    "adapters": "each test is about one adapter",
    "faults/seeded": "each fleet has machines of both ways",
    "releases": "the machines are those that a release has stored",
}
"""Folders whose tests need neither parameter nor marker, and why."""


def _parameter(item: pytest.Item) -> type[Way] | None:
    given = item.callspec.params.get("way") if hasattr(item, "callspec") else None
    return given if given in WAYS else None


def _only_way(item: pytest.Item) -> type[Way] | None:
    """Return the way that the marker `one_way` names; None without the marker."""
    if (marker := item.get_closest_marker("one_way")) is None:
        return None
    if len(marker.args) != 1 or not str(marker.args[0]).strip():
        raise pytest.UsageError(f'{item.nodeid}: say why it is about one way only: one_way("the reason")')
    return marker.kwargs.get("way", ClusterApiWay)


def is_excepted(item: pytest.Item) -> bool:
    """Whether this is the case for the other way of a story that is about one way only."""
    given, only = _parameter(item), _only_way(item)
    return None not in (given, only) and given is not only


def twins(cases: list[pytest.Item]) -> list[list[pytest.Item]]:
    """Group the cases of one test that differ only in their way."""
    found: dict[str, list[pytest.Item]] = {}
    for case in cases:
        given = _parameter(case)
        found.setdefault(case.name.replace(given.name, "") if given else case.name, []).append(case)
    return list(found.values())


def alternating(groups: list[list[pytest.Item]]) -> list[pytest.Item]:
    """Return one of each group of twins. The ways take turns, and the test's name decides which is first."""
    first = crc32(groups[0][0].name.partition("[")[0].encode()) if groups else 0
    return [group[(first + number) % len(group)] for number, group in enumerate(groups)]


@contextmanager
def chosen_for(item: pytest.Item) -> Iterator[None]:
    """During the block, each site lends in the way of this test. If the test names none, `site` fails."""
    excepted = any(item.path.is_relative_to(_TESTS / folder) for folder in _EXCEPTIONS)
    token = CHOSEN.set(_parameter(item) or _only_way(item) or (ClusterApiWay if excepted else None))
    try:
        yield
    finally:
        CHOSEN.reset(token)
