"""Runs experiment.sh in a limited control group of this machine, or in a guest. `make test-memory` calls it.

A guest needs qemu-system-x86, cpio, busybox-static and Debian's kernel. It needs no KVM.

Each case runs ten times with `ownerFirst`, and once without. `BUSY=2` adds two busy loops.
"""

import argparse
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

from tests.support.node.host import cgroup

_HERE = Path(__file__).parent
_MOST_SWAPPED = 5
"""Percent of the owner's program."""


class Run(NamedTuple):
    """The result of one run for the owner's program, and for the pods that fit."""

    case: str
    protected: bool
    survived: bool
    swapped: int
    pods_live: bool

    @property
    def spares_owner(self) -> bool:
        return self.survived and self.swapped < _MOST_SWAPPED

    @property
    def may_lose_plugin(self) -> bool:
        """In `open`, the pod may outrun the unit. The kernel then ends a DaemonSet's pod, too."""
        return self.case.startswith("open")


def in_group(agent: Path, folder: Path, runs: int, cases: str) -> list[Run]:
    """Run the cases in a group of 1 GiB without swap, so that this machine never runs out of memory."""
    name = f"5spot-memory-{os.getpid()}"
    limits = {
        "memory.max": 2**30,
        "memory.limit_in_bytes": 2**30,
        "memory.swap.max": 0,
        "memory.swappiness": 0,
    }
    with cgroup(name) as groups:
        files = [group / file for group in groups for file in limits if (group / file).exists()]
        assert any(limits[file.name] for file in files), "this machine has no memory controller"
        for file in files:
            file.write_text(str(limits[file.name]))
        settings = {"AGENT": str(agent), "HOG": str(build_hog(folder)), "WORK": str(folder), "TOP": name}
        if "mapped" in cases:
            settings["DATA"] = str(_sparse(folder / "data", 600))
        script = f". ./experiment.sh; experiment {runs} {cases}; echo done"
        with (folder / "output").open("w") as output:
            # After a failure, `kill 0` ends the processes that the script has started.
            command = ["timeout", "1000", "sh", "-c", f"({script}); kill 0"]
            subprocess.run(
                command,
                cwd=_HERE,
                env=os.environ | settings,
                stdout=output,
                check=False,
                start_new_session=True,
            )
    return list(_parse((folder / "output").read_text()))


def in_guest(agent: Path, folder: Path, runs: int, version: str, kernel: Path) -> list[Run]:
    """Run all cases in a guest of 1 GiB with this version of control groups, without and with swap."""
    root = folder / "root"
    (root / "bin").mkdir(parents=True)
    build_hog(root)
    shutil.copy(agent, root / "5spot-agent")
    shutil.copy("/bin/busybox", root / "bin")
    shutil.copy(_HERE / "experiment.sh", root)
    Path(shutil.copy(_HERE / "init.sh", root / "init")).chmod(0o755)
    subprocess.run("find . | cpio --quiet -o -H newc >../initrd", shell=True, cwd=root, check=True)
    _sparse(folder / "swap", 1024)
    _sparse(folder / "data", 600)
    command = shlex.split(
        "qemu-system-x86_64 -m 1100 -smp 2 -nodefaults -display none -serial stdio -no-reboot -initrd initrd "
        "-device nvme,serial=disks "
        "-drive file=swap,format=raw,if=none,id=swap,cache=unsafe -device nvme-ns,drive=swap,nsid=1 "
        "-drive file=data,format=raw,if=none,id=data,cache=unsafe -device nvme-ns,drive=data,nsid=2 "
        f"-append 'console=ttyS0 loglevel=1 panic=-1 tsc=reliable CGROUP={version} RUNS={runs}'"
    )
    output = ""
    with subprocess.Popen(
        [*command, "-kernel", kernel], cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
    ) as guest:
        for line in guest.stdout or ():
            print(line, end="", file=sys.stderr)
            output += line
    return list(_parse(output))


def build_hog(folder: Path) -> Path:
    subprocess.run(["gcc", "-std=gnu23", "-static", "-O1", "-o", folder / "hog", _HERE / "hog.c"], check=True)
    return folder / "hog"


def _sparse(file: Path, mib: int) -> Path:
    with file.open("wb") as opened:
        opened.truncate(mib << 20)
    return file


def _parse(output: str) -> Iterator[Run]:
    assert "failed:" not in output, output
    assert "done" in output.split(), output
    host = ""
    for line in output.splitlines():
        match line.split():
            case ["host", *words]:
                host = f", {' '.join(words)}"
            case ["run", case, protected, survived, swapped, pods]:
                yield Run(case + host, protected == "yes", survived == "yes", int(swapped), pods == "yes")


def main() -> None:
    """Print a line for each case. Fail if the protection lets the owner or a pod that fits come to harm."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("places", nargs="+", choices=["group", "v1", "v2"])
    parser.add_argument("--agent", type=Path, required=True)
    parser.add_argument("--kernel", type=Path, required=True)
    parser.add_argument("--runs", type=int, default=10)
    given = parser.parse_args()
    agent, harmed = given.agent.resolve(), False
    for place in given.places:
        with tempfile.TemporaryDirectory() as folder:
            if place == "group":
                runs = in_group(agent, Path(folder), given.runs, "open enters_reserve grows crowded mapped")
            else:
                runs = in_guest(agent, Path(folder), given.runs, place, given.kernel.resolve())
        for (case, protected), group in groupby(runs, lambda run: run[:2]):
            same = list(group)
            print(
                f"{place}, {case}, {'ownerFirst' if protected else 'control'}: "
                f"survived {sum(run.survived for run in same)} of {len(same)}, "
                f"at most {max(run.swapped for run in same)} % swapped, "
                f"the pods that fit survived {sum(run.pods_live for run in same)}",
                flush=True,
            )
        harmed |= not all(
            run.spares_owner and (run.pods_live or run.may_lose_plugin) for run in runs if run.protected
        )
    sys.exit("the owner's program, or a pod that fits, was harmed with ownerFirst" if harmed else 0)


if __name__ == "__main__":
    main()
