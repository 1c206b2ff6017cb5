"""The agent of pip as a service: its choice of a Python, and upgrades that fail."""

import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import attrs
import pytest

from fivespot.adapters.node.local_socket import SOCKET
from fivespot.adapters.node.service import (
    AGENT_UNIT_PATH,
    CONFIG_PATH,
    OWNER_FIRST_UNIT,
    PROGRAM_PATH,
    UNIT_NAME,
)
from fivespot.core.agent.config.node_list import COPY_PATH
from fivespot.core.agent.resources.own_pods import WANTED_NAME
from tests.agent.running import AGENT
from tests.live.agent_installer import Installer, await_log
from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent.systemd_host import SystemdHost

SYSTEM = Path("/usr/bin/python3").resolve()
OTHER = f"/usr/local/other/bin/{SYSTEM.name}"
LIBRARY = f"/usr/local/other/lib/{SYSTEM.name}"


@pytest.fixture(scope="module")
def host(start_systemd: type[SystemdHost]) -> Iterator[SystemdHost]:
    with start_systemd() as started:
        yield started


@pytest.fixture
def pip(host: SystemdHost, agent_file: Path, tmp_path: Path) -> Iterator[Installer]:
    yield Installer(AGENT, host, tmp_path)
    assert Installer(agent_file, host, tmp_path).uninstall() == 0
    assert host.left_of_agent() == []
    assert host.run("find", "/var/lib", "-name", "*5spot*", check=False) == ""


def shell(host: SystemdHost, script: str) -> str:
    return host.run("sh", "-ec", f"exec 2>&1; {script}", check=False)


@contextmanager
def other_python(host: SystemdHost) -> Iterator[None]:
    """Give the host a copy of its Python in /usr/local, and hide the first one."""
    made = shell(
        host,
        f"mkdir -p {Path(OTHER).parent} {LIBRARY} /usr/local/bin; cp {SYSTEM} {OTHER};"
        f"tar -C /usr/lib/{SYSTEM.name} --exclude='config-*' --exclude=test -c . | tar -C {LIBRARY} -x;"
        f"ln -s {OTHER} /usr/local/bin/; mount --bind /etc/passwd {SYSTEM}",
    )
    assert made == ""
    try:
        yield
    finally:
        host.unmount(SYSTEM)
        shell(host, f"rm -r /usr/local/other /usr/local/bin/{SYSTEM.name}")


def state(host: SystemdHost) -> str:
    """Return all files of the agent with their checksums, and the states of its units."""
    files = (
        f"find {PROGRAM_PATH.parent} {AGENT_UNIT_PATH.parent} {CONFIG_PATH.parent} ! -type d | sort | "
        "xargs cksum"
    )
    units = f"systemctl show --property=ActiveState,UnitFileState {UNIT_NAME} {OWNER_FIRST_UNIT.name}"
    return shell(host, f"{files}; {units}")


def test_upgrades_keep_or_name_each_protection(pip: Installer, agent_file: Path) -> None:
    host, static = pip.host, attrs.evolve(pip, agent=agent_file)
    shell(host, f"mkdir -p {PROGRAM_PATH.parent}; echo '#!/usr/bin/python3' >{PROGRAM_PATH}")
    first = pip("install", "--owner-first", "--node-name=desk-7")
    assert ("its ScheduledMachine" in first.stdout, "sudo pip" in first.stderr) == (True, True)
    assert "no list yet" in host.run(PROGRAM_PATH, "status", check=False)
    unit = host.run("cat", AGENT_UNIT_PATH, OWNER_FIRST_UNIT)
    for installer, start in ((static, "ELF"), (pip, "!/b")):
        done = installer("install")
        assert (done.returncode, done.stderr) == (0, "")
        assert host.run("cat", AGENT_UNIT_PATH, OWNER_FIRST_UNIT) == unit
        assert host.run("head", "-c4", PROGRAM_PATH)[1:] == start
    shell(host, f"echo 'programs = [\"blender\"]' >{COPY_PATH}")
    warnings = pip("install", "--program=steam", "--program=skip: emacs").stderr
    assert "Note: 'skip: emacs' may never match" in warnings
    for loss in ("no longer follows", "looks for blender"):
        assert loss in warnings
    assert "desk-7" in host.run("cat", AGENT_UNIT_PATH)
    assert host.run("cat", OWNER_FIRST_UNIT) in unit
    pip.is_armed("steam")


@pytest.fixture
def busy_port() -> Iterator[int]:
    """The host shares the network of this machine."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server.getsockname()[1]


@pytest.mark.ci(0)
def test_failed_upgrade_changes_nothing(
    pip: Installer, agent_file: Path, busy_port: int, subtests: pytest.Subtests
) -> None:
    host, static = pip.host, attrs.evolve(pip, agent=agent_file)
    broken = ("--program=java", f"--metrics-port={busy_port}")
    assert static("install", *broken).returncode == 1
    assert host.left_of_agent() == []
    assert pip("install", "--program=steam", "--owner-first").returncode == 0
    before, pid = state(host), host.agent_pid()
    for folder, mount, message in (
        (
            "/usr/local",
            "mount -o remount,size=8m /usr/local",
            f"{PROGRAM_PATH}: No space left on device; free",
        ),
        ("/usr/local", "mount -o remount,ro,size=500m /usr/local", f"{PROGRAM_PATH}: Read-only file system"),
        ("/etc", "mount --bind /etc /etc; mount -o remount,bind,ro /etc", "/etc/systemd/system/5spot-"),
    ):
        with subtests.test(mount):
            assert shell(host, mount) == ""
            done = static("install", "--program=java", "--poll")  # the option changes the unit, too
            shell(host, f"mount -o remount,{'bind,' if folder == '/etc' else ''}rw {folder}")
            assert (done.returncode, state(host), host.agent_pid()) == (1, before, pid)
            assert message in done.stderr
    done = static("install", *broken)
    assert (done.returncode, state(host)) == (1, before)
    assert "does not start" in done.stderr
    # Ctrl-C, between the new program and the new configuration.
    assert static.install("java", killed_at="rename:signal=INT:when=1") == 130
    assert state(host) == before


@pytest.mark.ci(0)
def test_python_that_a_user_can_change_never_runs(pip: Installer, subtests: pytest.Subtests) -> None:
    host, archive = pip.host, "/tmp/agent.pyz"
    subprocess.run([AGENT, "pack", pip.folder / "agent.pyz"], check=True, capture_output=True)
    (host.root / archive[1:]).write_bytes((pip.folder / "agent.pyz").read_bytes())
    with other_python(host):
        planted = "cd /tmp; echo 'print(1)' >html.py; PYTHONHOME=/tmp PYTHONPATH=/tmp"
        assert shell(host, f"{planted} sh {archive} --version").startswith("5spot-agent ")
        user = "setpriv --reuid=65534 --regid=65534 --clear-groups"
        assert "No agent answers" in shell(host, f"chmod 700 /root; cd /root; {user} sh {archive} status")
        decoder = f"{LIBRARY}/json/decoder.py"
        for change, undo, reason in (
            (f"chown 1000 {OTHER}", f"chown 0 {OTHER}", f"change {OTHER}"),
            ("chmod g+w /usr/local", "chmod g-w /usr/local", "change /usr/local."),
            ("chmod 1777 /usr/local/other", "chmod 755 /usr/local/other", "change /usr/local/other"),
            (f"chmod o+w {decoder}", f"chmod o-w {decoder}", f"change {decoder}"),
            (f"touch /root/a; ln -s /root/a {LIBRARY}/a.py", f"rm {LIBRARY}/a.py", "files in /root"),
            (
                f"mkdir -m777 /var/open; ln -s /etc/group /var/open/b; ln -s /var/open/b {LIBRARY}/b.py",
                f"rm {LIBRARY}/b.py",
                "change /var/open",
            ),
            ("touch /usr/local/other/pyvenv.cfg", "rm /usr/local/other/pyvenv.cfg", "pyvenv.cfg changes"),
            (f"mv {LIBRARY} {LIBRARY}-", f"mv {LIBRARY}- {LIBRARY}", "its standard library is not in"),
        ):
            with subtests.test(change):
                shown = shell(host, f"{change}; sh {archive} --version || {undo}")
                assert reason in shown
                assert "the static file" in shown
        host.run("chown", "1000", OTHER)
        done = pip("install")
        assert (done.returncode, "starts only when it finds a Python" in done.stderr) == (1, True)
        before = state(host).partition("ActiveState")[0]
        assert "Nothing was changed" in pip("install", "--program=java").stderr
        assert state(host).startswith(before)


@pytest.mark.ci(0)
def test_service_outlasts_its_python_and_its_archive(pip: Installer) -> None:
    host = pip.host
    with other_python(host):
        assert pip.install("java") == 0
        pid = host.agent_pid()
        assert host.run("readlink", f"/proc/{pid}/exe") == f"{OTHER}\n"
    host.run("mv", PROGRAM_PATH, "/tmp/program")
    # The agent imports further modules for this.
    shell(host, f"echo 'on_unlock = true' >>{CONFIG_PATH}")
    await_log(host, "logind")
    assert "give it back: java" in host.run("/tmp/program", "status")
    assert host.agent_pid() == pid
    host.run("mv", "/tmp/program", PROGRAM_PATH)
    host.run("systemctl", "restart", UNIT_NAME)
    assert host.run("readlink", f"/proc/{host.agent_pid()}/exe") == f"{SYSTEM}\n"


@pytest.mark.ci(0)
def test_owner_first_outlasts_its_python(pip: Installer) -> None:
    host, unit, kubelets = pip.host, OWNER_FIRST_UNIT.name, 2**42
    top = host.allow_controller("memory") / "kubepods.slice"

    def shown(name: str, of: str) -> str:
        return host.run("systemctl", "show", "--value", f"--property={name}", of).strip()

    # Without a slice, the service runs no systemctl at its start.
    host.run("systemctl", "stop", "user.slice")
    with other_python(host):
        assert pip("install").returncode == 0
        pid = shown("MainPID", unit)
        assert host.run("readlink", f"/proc/{pid}/exe") == f"{OTHER}\n"
    # From here on, the test says what the agent would: the machine has ownerFirst.
    host.run("systemctl", "stop", UNIT_NAME)
    host.run("systemd-run", "--slice=kubepods.slice", "sleep", "600")
    host.run("systemctl", "set-property", "--runtime", "kubepods.slice", f"MemoryMax={kubelets}")
    (limit,) = (path for name in ("memory.max", "memory.limit_in_bytes") if (path := top / name).exists())
    assert shell(host, f"mkdir -p {SOCKET.parent}; touch {SOCKET.with_name(WANTED_NAME)}") == ""
    wait_until(lambda: shown("CPUWeight", "kubepods.slice") == "1", seconds=120, what="the weight", every=0.5)
    wait_until(lambda: int(limit.read_text()) < kubelets, seconds=120, what="the limit", every=0.5)
    assert shown("MainPID", unit) == pid
    host.run("systemctl", "stop", unit)
    assert (shown("ExecMainStatus", unit), int(limit.read_text())) == ("0", kubelets)
    host.run("systemctl", "stop", "kubepods.slice")
    host.run("systemctl", "start", "user.slice")
