"""The playbook, with the real ansible-core, over SSH and sudo to a fresh Debian 13.

The host has no network. Each connection starts its sshd through a pipe.
"""

import re
import subprocess
import zipfile
from pathlib import Path

import pytest

from fivespot.adapters.node.service import OWNER_FIRST_UNIT, PROGRAM_PATH, UNIT_NAME
from tests.docs import sections
from tests.live.product import ROOT
from tests.support.nodeagent.systemd_host import SystemdHost, write_files
from tests.support.shipped import output_of

pytestmark = pytest.mark.ci(0)


def operator_of(host: SystemdHost, folder: Path, tools: Path) -> dict[str, str]:
    """Return the environment of a user who may log in on the host as desk-7, and use sudo there."""
    key = folder.parent / "key"
    output_of("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    host.run("useradd", "--create-home", "--password=*", "admin")
    keys = key.with_suffix(".pub").read_text()
    write_files(
        host.root,
        {"home/admin/.ssh/authorized_keys": keys, "etc/sudoers.d/admin": "admin ALL=(ALL) NOPASSWD: ALL\n"},
    )
    (config := folder.parent / "ssh_config").write_text(
        f"Host *\nUser admin\nIdentityFile {key}\nUserKnownHostsFile /dev/null\nStrictHostKeyChecking no\n"
        f"LogLevel ERROR\nProxyCommand nsenter --target={host.pid} --all -- /usr/sbin/sshd -i\n"
    )
    (folder / "hosts").write_text("desk-7\n")
    (folder / "deploy").symlink_to(ROOT / "deploy")
    environment = sections.environment_with()
    environment["PATH"] += f":{tools.parents[1] / 'ansible/bin'}"
    return environment | {
        "ANSIBLE_SSH_ARGS": f"-F {config}",
        "ANSIBLE_HOME": str(folder.parent / "ansible"),
        "ANSIBLE_PIPELINING": "1",
        "LC_ALL": "C.UTF-8",
    }


def test_playbook_installs_upgrades_and_removes(
    start_systemd: type[SystemdHost], debian_with_ssh: Path, tools: Path, tmp_path: Path
) -> None:
    pack, install, remove = sections.commands("agent.md", "With Ansible")
    upgrade = sections.command("everyday.md", "Install or upgrade all agents", "ansible-playbook")
    (folder := tmp_path / "my lab").mkdir()

    def typed(line: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            sections.bash(line),
            cwd=folder,
            env=environment,
            input="",
            capture_output=True,
            text=True,
            check=False,
        )

    def changes(line: str) -> int:
        done = typed(line)
        assert done.returncode == 0, done.stdout + done.stderr
        return int(re.findall(r"changed=(\d+)", done.stdout)[-1])

    with start_systemd(debian_with_ssh, lambda _root: ["--private-network"]) as host:
        environment = operator_of(host, folder, tools)
        unpacked = typed(install)
        assert (unpacked.returncode, "5spot-agent pack 5spot-agent.pyz" in unpacked.stdout) == (2, True)
        typed(pack)
        archive = folder / "5spot-agent.pyz"
        with zipfile.ZipFile(archive, "a") as older:
            older.comment = b"another version"
        assert changes(install) == 1
        typed(pack)
        assert changes(upgrade) == 1
        assert (host.root / PROGRAM_PATH.relative_to("/")).read_bytes() == archive.read_bytes()
        assert host.run("systemctl", "is-active", UNIT_NAME, OWNER_FIRST_UNIT.name).split() == ["active"] * 2
        pid = host.agent_pid()
        typed(pack)
        assert (changes(install), host.agent_pid()) == (0, pid)
        refused = typed(f"{upgrade} -e \"agent_options='--owner-first --no-such-flag'\"")
        assert (refused.returncode, "No such option" in refused.stdout, host.agent_pid()) == (2, True, pid)
        assert (changes(remove), host.left_of_agent(), changes(remove)) == (1, [], 0)
