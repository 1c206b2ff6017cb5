"""`install` refuses a service that could not work, and names a remedy that helps."""

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from fivespot.adapters.node.service import AGENT_UNIT_PATH, UNIT_NAME
from tests.agent.running import AGENT
from tests.support.nodeagent.systemd_host import SystemdHost, write_files

_ARCHIVE = "/usr/local/agent.pyz"


def kubeconfig(cluster: dict[str, str] | None = None, **user: str) -> str:
    """Return a kubeconfig. The agent does not use its second user."""
    return json.dumps(
        {
            "clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:1", **(cluster or {})}}],
            "users": [{"name": "u", "user": user}, {"name": "other", "user": {"tokenFile": "/home/token"}}],
            "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        }
    )


@pytest.fixture(scope="module")
def archive(tmp_path_factory: pytest.TempPathFactory) -> Path:
    subprocess.run([AGENT, "pack", file := tmp_path_factory.mktemp("pack") / "agent.pyz"], check=True)
    return file


@pytest.fixture(scope="module")
def host(start_systemd: type[SystemdHost], archive: Path) -> Iterator[SystemdHost]:
    with start_systemd() as started:
        shutil.copy(archive, f"{started.root}{_ARCHIVE}")
        write_files(started.root, {"srv/good": kubeconfig(token="t"), "home/list": 'programs = ["steam"]'})
        yield started


def install(host: SystemdHost, *options: str) -> str:
    return host.run("sh", "-c", '"$@" 2>&1; echo "status $?"', "sh", _ARCHIVE, "install", *options)


def test_hidden_files_are_refused(host: SystemdHost, subtests: pytest.Subtests) -> None:
    files = {
        "srv/authority": kubeconfig({"certificate-authority": "/root/ca"}),
        "srv/key": kubeconfig(**{"client-key": "../var/tmp/key"}),
        "srv/token": kubeconfig(tokenFile="/run/user/1000/token"),
    }
    write_files(host.root, files)
    host.run("ln", "-s", "/srv/good", "/home/link")
    host.run("ln", "-s", "/home/link", "/srv/link")
    hidden = {"/tmp/k": "/tmp", "/srv/link": "/home", "/srv/authority": "/root", "/srv/key": "/var/tmp"}
    for path, folder in (hidden | {"/srv/token": "/run/user"}).items():
        with subtests.test(path):
            said = install(host, f"--kubeconfig={path}")
            assert re.search(
                f"systemd hides {folder} from it; copy it .* Nothing was changed\nstatus 1", said
            )
    assert host.left_of_agent() == []
    host.run("sh", "-c", "mkdir /etc/5spot && ln -s /home/list /etc/5spot/reclaim.toml")
    assert "replace the link by a copy. Nothing was changed" in install(host, "--kubeconfig=/srv/good")
    host.run("rm", "-r", "/etc/5spot")


def test_readable_files_are_installed_and_damage_removed(host: SystemdHost) -> None:
    host.run(
        "sh", "-c", "mkdir /var/lib/5spot && cd /var/lib/5spot && mkfifo reclaim.toml && mkdir kept-until"
    )
    assert install(host, "--kubeconfig=/srv/good", "--config=/home/list").endswith("status 0\n")
    # A kernel may refuse the priority, but systemd has to accept the command.
    said = host.run("journalctl", f"--unit={UNIT_NAME}") + host.run("chrt", "--pid", str(host.agent_pid()))
    assert re.search("SCHED_FIFO|no real-time priority|chrt: failed to set", said), said
    write_files(
        host.root, {f"{AGENT_UNIT_PATH.relative_to('/')}.d/home.conf": "[Service]\nProtectHome=read-only\n"}
    )
    assert re.search("Warning: unless a drop-in.*status 0", install(host, "--kubeconfig=/home/k"), re.DOTALL)
    host.run("rm", "-r", f"{AGENT_UNIT_PATH}.d")
    host.run(_ARCHIVE, "uninstall")
    assert host.left_of_agent() == []


def test_error_of_the_shell_is_shown(host: SystemdHost) -> None:
    write_files(host.root, {"srv/find": "#!/bin/sh\necho 'libx.so: not found' >&2; exit 127\n"})
    host.run("mount", "--bind", "/srv/find", "/usr/bin/find")
    try:
        command = [*host.beside, AGENT, "install", "--host-root", host.root, "--kubeconfig=/srv/good"]
        said = subprocess.run(command, capture_output=True, text=True, check=False).stderr
    finally:
        host.unmount("/usr/bin/find")
        host.run(_ARCHIVE, "uninstall")
    assert "libx.so: not found; this host has no Python" in said


@pytest.mark.parametrize(
    ("folder", "message"),
    [
        ("usr/bin", "it is python3.9. Install a package of Python 3.11 or later, such as python3.12"),
        ("run/current-system/sw/bin", "not /usr/local/bin/python3.12: its standard library is not in"),
        ("opt", "without find, readlink, sed in /usr/bin:/bin:"),
    ],
)
@pytest.mark.usefixtures("host")
def test_launcher_names_a_step_that_helps(archive: Path, tmp_path: Path, folder: str, message: str) -> None:
    for name, place in (("sh", "bin"), ("find", folder), ("readlink", folder), ("sed", folder)):
        program = shutil.which(name) or name
        libraries = re.findall(r"/\S+", subprocess.check_output(["ldd", program], text=True))
        for source, target in ((program, f"{place}/{name}"), *((it, it[1:]) for it in libraries)):
            (tmp_path / target).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, tmp_path / target)
    python = "usr/bin/python3.9" if folder == "usr/bin" else "usr/local/bin/python3.12"
    write_files(tmp_path, {python: "#!/bin/sh\n", "dev/null": ""})
    (tmp_path / python).with_name("python3").symlink_to(Path(python).name if folder == "usr/bin" else "none")
    shutil.copy(archive, tmp_path)
    command = ["chroot", tmp_path, "/bin/sh", f"/{archive.name}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode, message in done.stderr) == (69, True), done.stderr
