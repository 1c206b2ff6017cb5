"""Runs the guest. It reaches nothing but one API server, and this machine reaches only its sshd."""

import itertools
import json
import shlex
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.support.controlplane.commands import OUTSIDE
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.processes import StoppedAtTheEnd, SupervisedProcesses
from tests.support.controlplane.waiting import wait_until
from tests.support.guest.system import ADDRESS, IMAGE_ARCHIVE, KUBECONFIG, NAME

TIMEOUT = 900
"""Seconds for any step of the guest. An emulated processor is more than ten times slower."""
_SERVER = f"{OUTSIDE[0]}:6443"
_LOGIND = "org.freedesktop.login1"
_KERNEL_OPTIONS = "root=/dev/vda rw console=ttyS0 quiet mitigations=off mem_sleep_default=deep net.ifnames=0"
"""`net.ifnames=0` keeps the card's name eth0. Sometimes the udevd of Debian 13's initramfs outlives the boot,
and NetworkManager binds its profile to eth0 before a rename. After a suspend, no profile would fit."""


class Guest(StoppedAtTheEnd):
    """A desk that has joined the cluster. The changes to its disk end with it."""

    def __init__(self, system: Path, plane: ControlPlane, cgroup_driver: str = "systemd") -> None:
        self._processes = SupervisedProcesses()
        self._folder = self._processes.folder
        self._plane = plane
        self._numbers = itertools.count()
        (self._ssh_port,) = free_ports(1)
        try:
            self._start(system)
            if cgroup_driver == "cgroupfs":
                self._use_cgroupfs()
            self._join()
        except BaseException as error:
            error.add_note(self._processes.log("qemu") + self._processes.log("console"))
            self.stop()
            raise

    def stop(self) -> None:
        """Cut the power."""
        self._processes.close()

    @property
    def ssh_options(self) -> str:
        """The options of ssh and scp for a login of the owner."""
        options = {
            "HostName": "127.0.0.1",
            "Port": self._ssh_port,
            "User": "owner",
            "IdentityFile": self._folder / "key",
            "UserKnownHostsFile": self._folder / "known-hosts",
            "StrictHostKeyChecking": "accept-new",
        }
        return shlex.join(["-q", "-F", "none", *(f"-o{name}={it}" for name, it in options.items())])

    @property
    def sleeps(self) -> bool:
        return self._ask_qemu("query-status")["status"] == "suspended"

    def run(self, script: str, *, check: bool = True, seconds: float = TIMEOUT) -> str:
        """Run a script as root, without a network and a login. Return its output."""
        number = next(self._numbers)
        for answer in self._exchange("shell", [number, script], seconds=seconds):
            if answer.get("number") == number:
                assert not (check and answer["status"]), f"{script}: {answer['output']}"
                return answer["output"]
        raise AssertionError("qemu has ended")

    def write(self, path: str, text: str) -> None:
        self.run(f"mkdir -p {Path(path).parent} && printf %s {shlex.quote(text)} >{path}")

    def boot_id(self) -> str:
        """Return the id of the present boot; empty while the guest does not answer."""
        try:
            return self.run("cat /proc/sys/kernel/random/boot_id", seconds=5)
        except TimeoutError:
            return ""

    def await_shell(self) -> None:
        """Wait until commands arrive. The serial port loses them during a boot and a wake."""
        wait_until(self.boot_id, seconds=TIMEOUT, what="the guest answers")

    def press_a_key(self) -> None:
        """Wake the guest, as a person does. The network has forgotten its connections, as after a night."""
        for name in ("uplink", "net"):
            self._ask_qemu("netdev_del", id=name)
        self._connect_network()
        self._ask_qemu("system_wakeup")
        self.await_shell()

    def log_in(self) -> None:
        """Start the owner's desktop: a session of logind without a screen."""
        session = "-E XDG_SESSION_TYPE=wayland -E XDG_SESSION_CLASS=user -E XDG_SEAT=seat0 -E XDG_VTNR=1"
        terminal = "-p PAMName=desk -p TTYPath=/dev/tty1 -p StandardInput=tty"
        self.run(f"systemd-run --unit=desktop --uid=owner {terminal} {session} sleep infinity")
        wait_until(self._session, seconds=TIMEOUT, what="the session starts", every=1)

    def set_locked(self, *, to: bool) -> None:
        """Report the lock of the screen, as GNOME does."""
        self.run(f"busctl call {_LOGIND} {self._session()} {_LOGIND}.Session SetLockedHint b {to}")

    def _session(self) -> str:
        seat = f"/org/freedesktop/login1/seat/seat0 {_LOGIND}.Seat"
        name, path = json.loads(self.run(f"busctl -j get-property {_LOGIND} {seat} ActiveSession"))["data"]
        return path if name else ""

    def _start(self, system: Path) -> None:
        options = {
            "accel": "tcg",
            "m": "2048",
            "display": "none",
            "global": "PIIX4_PM.disable_s3=0",
            "kernel": system / "kernel",
            "initrd": system / "initrd",
            "append": _KERNEL_OPTIONS,
            "drive": f"file={system}/disk,format=raw,if=virtio,snapshot=on",
            "netdev": "hubport,id=cable,hubid=0",
            "device": "virtio-net-pci,netdev=cable,romfile=",
            "qmp": f"unix:{self._folder}/qemu,server=on,wait=off",
        }
        ports = (f"file:{self._folder}/console.log", f"unix:{self._folder}/shell,server=on,wait=off")
        pairs = (*options.items(), *(("serial", it) for it in ports))
        words = (word for name, value in pairs for word in (f"-{name}", str(value)))
        self._processes.start("qemu", ["qemu-system-x86_64", *words])
        wait_until((self._folder / "shell").exists, seconds=60, what="qemu runs")
        self._connect_network()
        self.await_shell()

    def _connect_network(self) -> None:
        port = self._plane.url.rpartition(":")[2]
        self._ask_qemu(
            "netdev_add",
            type="user",
            id="net",
            restrict=True,
            ipv4=True,
            ipv6=False,
            net=f"{ADDRESS.rpartition('.')[0]}.0/24",
            hostfwd=[{"str": f"tcp:127.0.0.1:{self._ssh_port}-{ADDRESS}:22"}],
            guestfwd=[{"str": f"tcp:{_SERVER}-cmd:busybox nc 127.0.0.1 {port}"}],
        )
        self._ask_qemu("netdev_add", type="hubport", id="uplink", hubid=0, netdev="net")

    def _use_cgroupfs(self) -> None:
        self.run("sed -i '/SystemdCgroup/s/true/false/' /etc/containerd/config.toml")
        self.run("sed -i s/systemd/cgroupfs/ /var/lib/kubelet/config.yaml && systemctl restart containerd")

    def _join(self) -> None:
        key = self._folder / "key"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        self.write("/home/owner/.ssh/authorized_keys", key.with_suffix(".pub").read_text())
        kubeconfig = self._plane.kubeconfig_text(f"system:node:{NAME}", ["system:nodes"])
        self.write(KUBECONFIG, kubeconfig.replace(self._plane.url, f"https://{_SERVER}"))
        self.run(
            f"systemctl start containerd kubelet && ctr --namespace=k8s.io images import {IMAGE_ARCHIVE}"
        )
        wait_until(lambda: self._plane.get("node", NAME), seconds=TIMEOUT, what="the Node", every=1)

    def _ask_qemu(self, command: str, /, **arguments: object) -> Any:
        question = {"execute": command, "arguments": arguments, "id": command}
        for answer in self._exchange("qemu", {"execute": "qmp_capabilities"}, question, seconds=TIMEOUT):
            assert "error" not in answer, answer
            if "id" in answer:
                return answer["return"]
        raise AssertionError("qemu has ended")

    def _exchange(self, name: str, *messages: object, seconds: float) -> Iterator[dict[str, Any]]:
        """Send lines of JSON to a socket of qemu, and yield the objects that come back."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(seconds)
            connection.connect(str(self._folder / name))
            connection.sendall("".join(f"\n{json.dumps(it)}\n" for it in messages).encode())
            with connection.makefile(errors="replace") as lines:
                # A port that no program has opened yet sends each line back.
                yield from (json.loads(line) for line in lines if line.startswith('{"'))
