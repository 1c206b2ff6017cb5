"""Weights in imitations of cgroup v1 and v2. `tests/live/test_agent_installation.py` uses real groups."""

from pathlib import Path

import pytest

from fivespot.adapters.node.weights import Weights, is_owner_first_in_force
from fivespot.core.agent.resources.weights import Party
from tests.adapters.node.cgroup_weights import GROUPS, V1, V2, mounted


def test_owners_weight_is_restored_after_the_last_pod(tmp_path: Path) -> None:
    mount = mounted(tmp_path, V2)
    weights = Weights(GROUPS, tmp_path, mount)
    weights.enforce()
    assert weights.enforce() == {}
    (mount / "kubepods/besteffort/cgroup.procs").write_text("")
    assert weights.enforce() == {(Party.OWNER, "owner", "cpu.weight"): 100}


@pytest.mark.parametrize("files", [V1, V2], ids=["v1", "v2"])
def test_next_process_restores_the_weights(tmp_path: Path, files: dict[str, tuple[str, str]]) -> None:
    mount = mounted(tmp_path, files)
    Weights(GROUPS, tmp_path, mount).enforce()
    held = {str(path.relative_to(mount)): path.read_text() for path in mount.rglob("*.*")}
    assert is_owner_first_in_force(tmp_path)
    Weights({}, tmp_path, mount).restore()
    assert {name: ((mount / name).read_text(), text) for name, text in held.items()} == files
    assert not is_owner_first_in_force(tmp_path)


def test_originals_of_the_last_release_are_restored(tmp_path: Path) -> None:
    mount = mounted(tmp_path, V2 | {"kubepods/cpu.weight": ("1", "")})
    (tmp_path / "originals.json").write_text('[["pods", "kubepods", "cpu.weight", 625]]')
    Weights({}, tmp_path, mount).restore()
    assert ((mount / "kubepods/cpu.weight").read_text(), list(tmp_path.iterdir())) == ("625", [mount])
