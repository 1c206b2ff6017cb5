"""Fake control groups that have used processor time."""

from pathlib import Path

V2, BOTH, V1 = "", "unified", "cpuacct"


def groups(mount: Path, top: str, seconds: dict[str, int]) -> Path:
    for group, used in seconds.items():
        (folder := mount / top / group).mkdir(parents=True, exist_ok=True)
        if top == V1:
            (folder / "cpuacct.usage").write_text(f"{used * 10**9}\n")
        else:
            (folder / "cpu.stat").write_text(f"usage_usec {used * 10**6}\nuser_usec 1\nsystem_usec 2\n")
    return mount
