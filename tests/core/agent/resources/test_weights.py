"""Which weights are written, and which are restored."""

import pytest

from fivespot.core.agent.resources.weights import (
    IDLE,
    Changes,
    Party,
    Setting,
    changes,
    parse_weight,
    pods_yield,
)

BOTH, NONE = frozenset(Party), frozenset[Party]()
PODS = Setting(Party.PODS, "kubepods.slice", "cpu.weight")
DISK = PODS._replace(name="io.weight")
OWNER = Setting(Party.OWNER, "user.slice", "CPUWeight")


def test_weights_are_set_once_and_restored() -> None:
    before = {PODS: 625, DISK: 100, OWNER: None}
    held = {PODS: 1, DISK: 1, OWNER: 1000}
    assert changes(before, {}, BOTH) == Changes(held, before)
    assert changes(held, before, BOTH) == Changes({}, before)
    assert changes(held, before, NONE) == Changes(before, {})
    assert [pods_yield(found) for found in (before, held, {DISK: 1})] == [False, True, False]


def test_newer_weight_of_the_kubelet_is_the_original() -> None:
    assert changes({PODS: 586}, {PODS: 625}, BOTH) == Changes({PODS: 1}, {PODS: 586})
    assert changes({PODS: 586}, {PODS: 625}, NONE) == Changes({}, {})


def test_weight_that_favours_the_owner_more_stays() -> None:
    assert changes({OWNER: 5000, PODS._replace(name="cpu.shares"): 2}, {}, BOTH) == Changes({}, {})


def test_idle_group_gets_only_the_weight_for_the_disk() -> None:
    found = {PODS: 100, PODS._replace(name="CPUWeight"): None, PODS._replace(name=IDLE): 1, DISK: 100}
    assert (changes(found, {}, BOTH).writes, pods_yield(found)) == ({DISK: 1}, True)


def test_removed_group_is_forgotten() -> None:
    assert changes({}, {PODS: 625}, BOTH) == Changes({}, {})


@pytest.mark.parametrize(
    ("text", "weight"),
    [("79\n", 79), ("default 100\n8:0 50\n", 100), ("[not set]", None), (str(2**64 - 1), None), ("", None)],
)
def test_weight_is_read_in_each_form(text: str, weight: int | None) -> None:
    assert parse_weight(text) == weight
