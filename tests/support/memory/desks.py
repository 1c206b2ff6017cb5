"""A desk with a real kubelet and little memory: in a limited group of this machine, or in a guest.

Both have about 1,100 MiB for pods and owner, and a shell with the functions of desk.sh.
"""

import os
import re
import select
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Final

import attrs

from fivespot.core.agent.resources.memory import MIB
from tests.support.controlplane.commands import OUTSIDE
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.processes import SupervisedProcesses
from tests.support.memory.experiment import build_hog
from tests.support.node import images, settings
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node

NAME: Final = "desk"
V1: Final = Path("/sys/fs/cgroup/memory")
_HERE: Final = Path(__file__).parent
_TIMEOUT: Final = 300
_KUBELET: Final = {
    "enforceNodeAllocatable": ["pods"],
    # The default threshold, but only for the group of the pods. So only our limit can cause MemoryPressure.
    "evictionHard": {"allocatableMemory.available": "100Mi"},
    # Pods start slowly enough in the guest.
    "cpuCFSQuota": False,
    "evictionPressureTransitionPeriod": "20s",
    # Without this, the kubelet has no figures of its disk, and then does not look at the memory either.
    "localStorageCapacityIsolation": True,
}


@attrs.frozen
class DeskShell:
    """The desk's shell. `work` is its folder on the desk, and `console` returns its last error messages."""

    work: Path
    _commands: int
    _answers: int
    _console: Callable[[], str]

    def run(self, line: str) -> str:
        """Run a line in the shell, and return its output."""
        os.write(self._commands, f"{line}\n".encode())
        return self.answer(line)

    def answer(self, line: str) -> str:
        """Wait for the end of a line that the shell runs, and return its output."""
        output = b""
        while not (end := re.search(rb"status (\d+)\n\Z", output)):
            is_readable = select.select([self._answers], [], [], _TIMEOUT)[0]
            more = os.read(self._answers, 65536) if is_readable else b""
            assert more, f"the desk has ended, or hangs in `{line}`: {output!r}\n{self._console()}"
            output += more
        text = output[: end.start()].decode(errors="replace").strip()
        assert end[1] == b"0", f"`{line}` has failed on the desk: {text}"
        return text


@contextmanager
def in_group(plane: ControlPlane, programs: NodePrograms, agent: Path) -> Iterator[DeskShell]:
    """Run a desk on this machine's cgroup v1. A limited group without swap stands for the host's memory."""
    assert V1.is_dir(), "the place v1 needs a machine with cgroup v1"
    with Node(plane, programs, name=NAME, provider_id="", configuration=_KUBELET) as node:
        top, work = V1 / node.folder.name, node.folder / "work"
        (top / "memory.limit_in_bytes").write_text(str(1152 * MIB))
        (top / "memory.swappiness").write_text("0")
        _fill(work, agent, node.kubeconfig.read_text())
        # The services get their own folders, which vanish with the shell.
        script = (
            "mount -t tmpfs run /run && mount -t tmpfs lib /var/lib && "
            "exec sh work/desk.sh <shell.in >shell.out"
        )
        with _shell(node.folder, work, lambda: node.log("shell")) as desk:
            variables = (f"WORK={work}", f"TOP={top.name}")
            node.start("shell", ["env", *variables, "unshare", "--mount", "sh", "-c", script])
            desk.answer("the start")
            yield desk


@contextmanager
def in_guest(plane: ControlPlane, programs: NodePrograms, agent: Path, kernel: Path) -> Iterator[DeskShell]:
    """Run a desk in qemu, with cgroup v2 and swap. The folder `modules` lies beside the kernel."""
    processes = SupervisedProcesses()
    try:
        # These addresses exist only inside qemu. The API server's certificate has the first.
        server, port = OUTSIDE[0], plane.url.rpartition(":")[2]
        subnet = server.rpartition(".")[0]
        kubeconfig = plane.kubeconfig_text(f"system:node:{NAME}", ["system:nodes"])
        root = processes.folder / "root"
        _fill(root / "work", agent, kubeconfig.replace("127.0.0.1", server))
        _install_node(root, programs, plane.ca_file)
        shutil.copytree(kernel.parent / "modules", root / "modules")
        make_disk = [
            "mke2fs",
            "-q",
            "-t",
            "ext4",
            "-O",
            "^has_journal",
            "-d",
            root,
            root.with_name("disk"),
            "3G",
        ]
        subprocess.run(make_disk, check=True, stdout=subprocess.DEVNULL)
        command = shlex.split(
            "qemu-system-x86_64 -m 1536 -smp 2 -nodefaults -display none -no-reboot "
            "-serial stdio -serial pipe:shell "
            "-drive file=disk,format=raw,if=none,id=disk,cache=unsafe -device nvme,drive=disk,serial=disk "
            f"-nic 'user,model=virtio-net-pci,restrict=on,ipv6=off,net={subnet}.0/24,"
            f"guestfwd=tcp:{server}:{port}-cmd:{programs.busybox} nc 127.0.0.1 {port}' "
            "-append 'console=ttyS0 loglevel=3 panic=-1 mitigations=off norandmaps tsc=reliable "
            f"root=/dev/nvme0n1 rootwait rw init=/init NODE={NAME} ADDRESS={subnet}.15'"
        )
        with _shell(processes.folder, Path("/work"), lambda: processes.log("qemu")) as desk:
            processes.start("qemu", [*command, "-kernel", str(kernel)])
            desk.answer("the boot")
            yield desk
    finally:
        processes.close()


@contextmanager
def _shell(folder: Path, work: Path, console: Callable[[], str]) -> Iterator[DeskShell]:
    """Create the pipes shell.in and shell.out, and open our ends."""
    with ExitStack() as stack:
        ends = []
        # With these modes, `open` does not wait for the shell, and a read shows its end.
        for name, mode in (("shell.in", os.O_RDWR), ("shell.out", os.O_RDONLY | os.O_NONBLOCK)):
            os.mkfifo(folder / name)
            ends.append(os.open(folder / name, mode))
            stack.callback(os.close, ends[-1])
        yield DeskShell(work, ends[0], ends[1], console)


def _fill(work: Path, agent: Path, kubeconfig: str) -> None:
    work.mkdir(parents=True)
    build_hog(work)
    shutil.copy(agent, work / "5spot-agent")
    for script in ("desk.sh", "experiment.sh"):
        shutil.copy(_HERE / script, work)
    (work / "kubeconfig").write_text(kubeconfig)
    _store_installed_arguments(work, agent)


def _store_installed_arguments(work: Path, agent: Path) -> None:
    """Run a plain `install`, and store the arguments of each unit for desk.sh: a desk has no systemd."""
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        for name in ("bin", "usr/local/bin", "run/systemd/system", "etc/systemd/system"):
            (root / name).mkdir(parents=True)
        shutil.copy("/bin/busybox", root / "bin/sh")
        (root / "bin/systemctl").write_text("#!/bin/sh\n")
        (root / "bin/systemctl").chmod(0o755)
        subprocess.run([agent, "install", f"--host-root={root}"], env={"PATH": "/bin"}, check=True)
        for unit in (root / "etc/systemd/system").glob("*.service"):
            (arguments,) = re.findall(r"(?m)^ExecStart=\S+ (.*)", unit.read_text())
            (work / f"{unit.stem}.arguments").write_text(arguments)


def _install_node(root: Path, programs: NodePrograms, authority: Path) -> None:
    """Copy the programs of a node and their configuration into the guest's root folder."""
    work, inside, binaries = root / "work", Path("/work"), Path("/bin")
    for folder in ("bin", "etc", "work/cni", "work/static-pods"):
        (root / folder).mkdir()
    Path(shutil.copy(_HERE / "desk_init.sh", root / "init")).chmod(0o755)
    for program in (programs.busybox, programs.runc, programs.kubernetes / "kubelet"):
        shutil.copy(program, root / "bin")
    shutil.copytree(programs.containerd, root / "bin", dirs_exist_ok=True)
    needed = subprocess.run(["ldd", programs.runc], capture_output=True, text=True, check=False).stdout
    for library in re.findall(r"/(\S+)", needed):
        (root / library).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(f"/{library}", root / library)
    images.pack(programs.busybox, work / "image.tar")
    shutil.copy(authority, work / "ca.crt")
    there = attrs.evolve(programs, containerd=binaries, runc=binaries / "runc", cni=binaries)
    (work / "containerd.toml").write_text(settings.containerd(inside, there))
    # The kubelet is Ready only with this file. The pods use the host's network.
    (work / "cni/test.conflist").write_text(settings.network(inside))
    changes = _KUBELET | {"cgroupRoot": "/", "oomScoreAdj": -999}
    (work / "kubelet.json").write_text(
        settings.kubelet(inside, port=10250, authority=inside / "ca.crt", **changes)
    )
