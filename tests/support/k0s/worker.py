"""A workstation with sshd and Java, on which k0smotron can install a k0s worker, and its mishaps."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from tests.support.k0s.hosts import K0S, KUBERNETES, K0sHost
from tests.support.k0s.programs import K0sPrograms
from tests.support.kubeadm.hosts import WITH_CONTROLLERS, hide_kernel
from tests.support.node import images
from tests.support.nodeagent.systemd_host import write_files

SUDOER = "ops"
"""A user with root's SSH keys, and with sudo without a password."""
LOAD_IMAGE = "install -D /opt/busybox.tar /var/lib/k0s/images/busybox.tar"
"""After this command, k0s imports the tests' image at its start."""

_UNIT = "etc/systemd/system/k0sworker.service"
_SECURE_PATH = "etc/sudoers.d/path"
_FILES = {
    f"etc/sudoers.d/{SUDOER}": f"{SUDOER} ALL=(ALL) NOPASSWD: ALL\n",
    "etc/ssh/sshd_config.d/keys.conf": (
        "AuthorizedKeysCommand /usr/bin/cat /root/.ssh/authorized_keys\nAuthorizedKeysCommandUser root\n"
    ),
    "usr/local/bin/kubelet": f'#!/bin/sh\nexec {WITH_CONTROLLERS} {KUBERNETES}/bin/kubelet "$@"\n',
    "usr/local/bin/containerd": f'#!/bin/sh\nexec {WITH_CONTROLLERS} /usr/bin/containerd "$@"\n',
    "etc/k0s/containerd.d/tests.toml": """\
version = 2
[plugins."io.containerd.grpc.v1.cri"]
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
""",
    # The checks need cgroup controllers that this systemd may lack, and `k0s install` refuses the flag.
    f"{_UNIT}.d/tests.conf": "[Service]\nExecStart=\nExecStart=/opt/k0s-without-checks\n",
    "opt/k0s-without-checks": f"""\
#!/bin/bash -f
for word in $(sed -n 's/^ExecStart=//p' /{_UNIT}); do command+=("$(printf %b "$word")"); done
exec "${{command[@]}}" --ignore-pre-flight-checks
""",
    "opt/Idle.java": """\
class Idle {
    public static void main(String[] arguments) throws Exception { Thread.sleep(Long.MAX_VALUE); }
}
""",
}


class Worker(K0sHost):
    """The host `desk-NUMBER`. root accepts the `public_key`."""

    def __init__(self, programs: K0sPrograms, number: int, public_key: str) -> None:
        self._public_key = public_key
        super().__init__(programs, f"desk-{number}", number)

    def processes(self, text: str = "") -> list[str]:
        """Return the host's command lines that contain a text."""
        return [line for line, _ in self._lines_and_cgroups() if text in line]

    def pod_processes(self) -> list[str]:
        """Return the command lines in the cgroups of pods, also those of pause containers."""
        return [line for line, cgroups in self._lines_and_cgroups() if "kubepods" in cgroups]

    @property
    def runs_k0s(self) -> bool:
        """Whether the k0s worker or its kubelet runs."""
        return bool(self.processes(f"{K0S} worker") or self.processes("bin/kubelet "))

    @property
    def is_reset(self) -> bool:
        """Whether the host has neither k0s's service nor the kubelet's credentials."""
        return not any((self.root / path).exists() for path in (_UNIT, "var/lib/k0s/kubelet.conf"))

    def start_java(self) -> None:
        """Start the owner's program, and return when it is being executed."""
        service = ("--quiet", "--collect", "--unit=java", "--uid=owner", "--service-type=exec")
        self.run("systemd-run", *service, "/usr/local/bin/java", "-cp", "/opt", "Idle")

    @property
    def runs_java(self) -> bool:
        """Whether the owner's program runs."""
        return bool(self.processes("bin/java -cp"))

    def stop_java(self) -> None:
        """Stop the owner's program, if it runs."""
        self.run("systemctl", "stop", "java", check=False)

    def refuse_ssh(self) -> None:
        """Stop sshd."""
        self.shell("systemctl stop ssh")

    def hide_k0s_from_sudo(self) -> None:
        """Give sudo a `secure_path` without /usr/local/bin."""
        write_files(self.root, {_SECURE_PATH: "Defaults secure_path=/sbin:/bin:/usr/sbin:/usr/bin\n"})

    @contextmanager
    def without_systemctl(self) -> Iterator[None]:
        """During the block, `systemctl stop` fails for sudo, and a stand-in for OpenRC stops the service."""
        scripts = {
            "usr/local/sbin/systemctl": '#!/bin/sh\n[ "$1" != stop ] && exec /usr/bin/systemctl "$@"\n',
            "usr/local/sbin/rc-service": '#!/bin/sh\nexec /usr/bin/systemctl "$2" "$1"\n',
        }
        write_files(self.root, scripts)
        try:
            yield
        finally:
            for path in scripts:
                (self.root / path).unlink()

    def end_mishaps(self) -> None:
        """Undo `refuse_ssh` and `hide_k0s_from_sudo`."""
        self.shell(f"rm -f /{_SECURE_PATH}", "systemctl start ssh")

    def reset_by_hand(self) -> None:
        """Reset k0s, if it is installed."""
        if not self.is_reset:
            self.shell("systemctl stop k0sworker", "k0s reset")

    def _lines_and_cgroups(self) -> list[tuple[str, str]]:
        found = []
        for process in (it for it in (self.root / "proc").iterdir() if it.name.isdigit()):
            with suppress(FileNotFoundError, ProcessLookupError):
                # A zombie has no command line.
                if line := (process / "cmdline").read_text().replace("\0", " ").strip():
                    found.append((line, (process / "cgroup").read_text()))
        return found

    def _prepare(self, root: Path) -> Sequence[str]:
        write_files(root, _FILES | {"root/.ssh/authorized_keys": self._public_key})
        images.pack(root / "usr/bin/busybox", root / "opt/busybox.tar")
        (root / "usr/local/bin/java").symlink_to(self._programs.java / "bin/java")
        # Debian's JDK has links to its settings in /etc.
        java = (self._programs.java, *Path("/etc").glob("java-*"))
        return [*super()._prepare(root), *(f"--bind-ro={folder}" for folder in java)]

    def _set_up(self) -> None:
        super()._set_up()
        hide_kernel(self)
        self.shell(
            f"useradd --create-home --password '*' --shell /bin/bash {SUDOER}",
            "useradd owner",
            f"{self._programs.java}/bin/javac /opt/Idle.java",
        )
