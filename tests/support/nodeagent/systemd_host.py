"""A host with systemd, in a container on this machine, for tests that install services."""

import shutil
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

import psutil

from fivespot.adapters.node.service import AGENT_UNIT_PATH, CONFIG_PATH, PROGRAM_PATH, UNIT_NAME
from tests.support.controlplane.processes import StoppedAtTheEnd, SupervisedProcesses
from tests.support.controlplane.waiting import wait_until

_ROOT = Path(__file__).parents[3]
_PARENT = (
    f"import sys; sys.path.append({str(_ROOT)!r}); from tests.support.nodeagent import nspawn; nspawn.main()"
)
Prepare = Callable[[Path], Sequence[str]]


class SystemdHost(StoppedAtTheEnd):
    """A systemd that runs from now until `stop`.

    It has a copy of the root folder `system`. Without one, it has this machine's programs, but own files.
    `prepare` may change the copy before the boot. It returns further options for systemd-nspawn.
    """

    def __init__(self, system: Path | None = None, prepare: Prepare = lambda _root: ()) -> None:
        self._processes = SupervisedProcesses(("-I", "-c", _PARENT))
        try:
            self._boot(self._processes.folder / "root", system, prepare)
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        """Stop the host. A second call does nothing."""
        self._processes.close()

    def _boot(self, root: Path, system: Path | None, prepare: Prepare) -> None:
        command = ["systemd-nspawn", f"--directory={root}", "--boot", "--register=no", "--keep-unit"]
        command += ["--console=read-only"]
        if system is None:
            _make_empty_root(root)
            command += ["--bind-ro=/usr", "--tmpfs=/usr/local"]
        else:
            subprocess.run(["cp", "--archive", system, root], check=True)
            # The kubelet reports the id of this machine.
            shutil.copy("/etc/machine-id", root / "etc")
            # Since version 256, systemd refuses cgroup v1.
            command = ["env", "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1", *command]
        self._processes.start("systemd", [*command, *prepare(root)])
        wait_until(self._is_running, seconds=60, what="systemd runs")
        # The host's kubelet runs outside the container and reports the machine's boot id.
        # Show the host the same id.
        self.unmount("/proc/sys/kernel/random/boot_id")

    def _is_running(self) -> bool:
        children = psutil.Process(self._processes.pids["systemd"]).children()
        if not children:
            return False
        self.pid = children[0].pid
        """The process id of systemd, as seen from this machine."""
        return "running" in self.run("systemctl", "is-system-running", check=False)

    @property
    def root(self) -> Path:
        """The host's root folder, as seen from this machine."""
        return Path(f"/proc/{self.pid}/root")

    @property
    def beside(self) -> tuple[str, ...]:
        """A prefix that runs a command like a pod with hostPID: the host's processes, but other files."""
        return ("nsenter", f"--target={self.pid}", "--pid", "--")

    def run(self, *command: str | Path, check: bool = True) -> str:
        """Run a command on the host, and return its output."""
        own_bus = ("env", "--unset=DBUS_SYSTEM_BUS_ADDRESS")
        entered = [*own_bus, "nsenter", f"--target={self.pid}", "--all", "--", *command]
        return subprocess.run(entered, check=check, capture_output=True, text=True).stdout

    def unmount(self, path: str | Path) -> None:
        """Remove a mount, even if a service of the host has its file open at this moment."""
        self.run("umount", "--lazy", path)

    def run_as_service(self, *command: str, options: Sequence[str] = ()) -> str:
        """Run a command in the host's cgroups and environment. `options` are those of systemd-run."""
        waiting = ("systemd-run", "--quiet", "--pipe", "--wait", "--collect")
        try:
            return self.run(*waiting, *options, "--", *command)
        except subprocess.CalledProcessError as error:
            error.add_note(error.stdout + error.stderr)
            raise

    def allow_controller(self, controller: str) -> Path:
        """Let the host use `cpu` or `memory` below its own control group. Return the host's name for it."""
        top = self.root / "sys/fs/cgroup"
        if (top / "cgroup.controllers").exists():
            return top
        # On cgroup v1, systemd-nspawn mounts the controllers read-only. systemd needs cpuacct for cpu.
        for name in {controller, "cpu", "cpuacct"}:
            assert (top / name).samefile(Path("/sys/fs/cgroup", name, self._processes.folder.name))
            self.run("mount", "-o", "remount,bind,rw", f"/sys/fs/cgroup/{name}")
        self.run("systemctl", "daemon-reexec")
        return top / controller

    def agent_pid(self) -> int:
        """Return the process id of the node agent's service as seen on the host, or 0 if it does not run."""
        return int(self.run("systemctl", "show", "--value", "--property=MainPID", UNIT_NAME))

    def left_of_agent(self) -> list[str]:
        """Return all traces of the node agent: files, units and processes."""
        folders = (CONFIG_PATH.parent, PROGRAM_PATH.parent, AGENT_UNIT_PATH.parent, "/run", "/var/lib")
        files = self.run("find", *folders, "-name", "*5spot*", "-o", "-name", "*reclaim*", check=False)
        units = self.run("systemctl", "list-units", "--all", "--plain", "--no-legend", "*5spot*")
        processes = self.run("pgrep", "--list-full", "--exact", "5spot-agent", check=False)
        return [*files.splitlines(), *units.splitlines(), *processes.splitlines()]


def write_files(root: Path, files: Mapping[str, str]) -> None:
    """Write texts to paths below a host's root folder. Scripts become executable."""
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
        (root / name).chmod(0o755 if text.startswith("#!") else 0o644)


def _make_empty_root(root: Path) -> None:
    for name in ("usr", "etc", "proc", "sys", "dev", "run", "tmp", "var", "root"):
        (root / name).mkdir(parents=True)
    for name in ("bin", "sbin", "lib", "lib64"):
        (root / name).symlink_to(f"usr/{name}")
    for name in ("machine-id", "passwd", "group"):
        shutil.copy(f"/etc/{name}", root / "etc")
    shutil.copy("/usr/lib/os-release", root / "etc")
