"""Fake control groups with the files of their weights, in both versions."""

from pathlib import Path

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
