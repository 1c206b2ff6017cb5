"""Weights in imitations of cgroup v1 and v2. `tests/live/test_agent_installation.py` uses real groups."""

from pathlib import Path

import pytest

from fivespot.adapters.node.weights import Weights, is_owner_first_in_force
from fivespot.core.agent.resources.weights import Party

GROUPS = {"kubepods": Party.PODS, "owner": Party.OWNER}
V1 = {
    "cpu/kubepods/cpu.shares": ("16384", "10"),
    "cpu/kubepods/besteffort/cpu.shares": ("2", "2"),
    "cpu/kubepods/besteffort/cgroup.procs": ("7", "7"),
    "blkio/kubepods/blkio.bfq.weight": ("100", "1"),
    "cpu/owner/cpu.shares": ("1024", "10240"),
}
V2 = {
    "cgroup.controllers": ("cpu io", "cpu io"),
    "kubepods/cpu.weight": ("625", "1"),
    "kubepods/io.weight": ("100", "1"),
    "kubepods/besteffort/cgroup.procs": ("7", "7"),
    "owner/cpu.weight": ("100", "1000"),
}


def mounted(folder: Path, files: dict[str, tuple[str, str]]) -> Path:
    mount = folder / "cgroup"
    for name, (before, _) in files.items():
        (mount / name).parent.mkdir(parents=True, exist_ok=True)
        (mount / name).write_text(before)
    return mount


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
