"""The warnings of `check` about `ownerFirst`, on imitated hosts of 128 GiB."""

from pathlib import Path

from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.service import OWNER_FIRST_UNIT
from fivespot.agent.commands.check.owner_first import owner_first_warnings
from tests.adapters.node.started import fake_process

UNIT = {str(OWNER_FIRST_UNIT.relative_to("/")): ""}
MEMINFO = {"proc/meminfo": f"MemTotal: {128 * 2**20} kB\n"}
LAVD = {"sys/kernel/sched_ext/state": "enabled\n", "sys/kernel/sched_ext/root/ops": "lavd\n"}


def warnings(root: Path, files: dict[str, str]) -> list[str]:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return list(owner_first_warnings(Procfs(str(root / "proc")), root))


def start(root: Path, pid: int, name: bytes, line: bytes, group: bytes = b"/system.slice") -> None:
    fake_process(root / "proc", pid, comm=name, argv=line.split(), cgroup=b"0::%s\n" % group)
    (root / f"proc/{pid}/comm").write_bytes(name + b"\n")


def test_rivals_are_named_only_beside_the_unit(tmp_path: Path) -> None:
    start(tmp_path, 7, b"earlyoom", b"/usr/bin/earlyoom -r 3600 -m 5")
    assert warnings(tmp_path, MEMINFO | LAVD) == []
    earlyoom, scheduler = warnings(tmp_path, UNIT)
    assert earlyoom.startswith("earlyoom can end a program of the owner at 6553 MiB")
    assert scheduler.startswith("the sched_ext scheduler lavd ")


def test_only_a_running_earlyoom_of_the_host_counts(tmp_path: Path) -> None:
    start(tmp_path, 7, b"man", b"man earlyoom")
    start(tmp_path, 8, b"earlyoom", b"")
    start(tmp_path, 9, b"earlyoom", b"earlyoom", b"/kubepods/pod0b5e7c1a-3d2f-4e6a-9c8b-7f1d2e3a4b5c/job")
    assert warnings(tmp_path, UNIT | MEMINFO) == []


def test_host_without_proc_and_sys_has_no_warning(tmp_path: Path) -> None:
    assert warnings(tmp_path, UNIT) == []
