"""The memory limit in imitations of cgroup v1 and v2. `tests/live/test_memory_limit.py` uses real groups."""

from pathlib import Path

import pytest

from fivespot.adapters.node.memory import MemoryLimits
from fivespot.adapters.node.weights import Weights, in_force
from fivespot.core.errors import FivespotError
from tests.adapters.node.test_weights import GROUPS, V1, V2, mounted

GIB = 2**30


def meminfo(folder: Path, available: int) -> Path:
    (folder / "meminfo").write_text(f"MemTotal: {20 * 2**20} kB\nMemAvailable: {available * 2**20} kB\n")
    return folder / "meminfo"


@pytest.mark.parametrize(
    ("files", "name", "kubelets"),
    [(V1, "memory/kubepods/memory.limit_in_bytes", str(19 * GIB)), (V2, "kubepods/memory.max", "max")],
    ids=["v1", "v2"],
)
def test_limit_follows_the_owner_and_is_restored(
    tmp_path: Path, files: dict[str, tuple[str, str]], name: str, kubelets: str
) -> None:
    mount = mounted(tmp_path, files | {name: (str(18 * GIB), "")})
    limit = mount / name
    limits = MemoryLimits(["kubepods", "kubepods.slice"], tmp_path, mount, meminfo(tmp_path, 16))
    limits.hold()
    assert (round(int(limit.read_text()) / GIB), limits.hold()) == (14, {})
    limit.write_text(kubelets)
    for available in (10, 6, 12):
        meminfo(tmp_path, available)
        assert limits.is_outdated()
        limits.hold()
        assert (round(int(limit.read_text()) / GIB), limits.is_outdated()) == (available - 2, False)
    MemoryLimits([], tmp_path, mount).restore()
    assert (limit.read_text(), list(tmp_path.glob("*.json"))) == (kubelets, [])


def test_weights_without_a_limit_are_not_in_force(tmp_path: Path) -> None:
    mount = mounted(tmp_path, V2)
    limits = MemoryLimits(["kubepods"], tmp_path, mount, meminfo(tmp_path, 16))
    Weights(GROUPS, tmp_path, mount).hold()
    with pytest.raises(FivespotError, match=r"kubepods has no memory\.max"):
        limits.hold()
    assert not in_force(tmp_path)
    (mount / "kubepods/memory.max").write_text("max")
    limits.hold()
    assert in_force(tmp_path)
