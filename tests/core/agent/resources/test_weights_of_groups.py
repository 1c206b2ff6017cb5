"""Weights on a host with several groups, and weights that the agent has not set."""

from fivespot.core.agent.resources.weights import Changes, Party, Setting, changes, pods_yield

_SYSTEMD = Setting(Party.PODS, "kubepods.slice", "cpu.weight")
_CGROUPFS = Setting(Party.PODS, "kubepods", "cpu.weight")
_OWNER = Setting(Party.OWNER, "user.slice", "cpu.weight")


def test_pods_yield_only_if_each_of_their_groups_does() -> None:
    assert pods_yield({_SYSTEMD: 1, _CGROUPFS: 1})
    assert not pods_yield({_SYSTEMD: 1, _CGROUPFS: 100})


def test_weight_of_the_owner_says_nothing_about_the_pods() -> None:
    assert pods_yield({_SYSTEMD: 1, _OWNER: 100})
    assert not pods_yield({_OWNER: 1000})


def test_wanted_weight_from_another_program_is_left_alone() -> None:
    for parties in (frozenset(Party), frozenset[Party]()):
        assert changes({_SYSTEMD: 1, _OWNER: 1000}, {}, parties) == Changes({}, {})
