"""The agent as one static file. `tests/live/test_node_agent.py` runs it in an image that has nothing else."""

import asyncio
import os
import re
import shutil
import subprocess
from pathlib import Path

from tests.adapters.node.started import program, running, unique
from tests.agent.nodes import Scene, run

_HOST = {
    # The providers and the engine are libraries. Without FIPS, `default_properties` would leave no cipher.
    "openssl.cnf": "openssl_conf=all\n[all]\nproviders=providers\nengines=engines\nalg_section=algorithms\n"
    "[providers]\nlegacy=on\nfips=on\n[on]\nactivate=1\n[engines]\nafalg=engine\n[engine]\ninit=1\n"
    "[algorithms]\ndefault_properties=fips=yes\n",
    "nsswitch.conf": "".join(
        f"{database}: sss systemd compat resolve [!UNAVAIL=return]\n"
        for database in ("passwd", "group", "initgroups", "shadow", "hosts", "services", "protocols")
    ),
    "pyvenv.cfg": "home = /nowhere\n",
    "5spot-agent._pth": "/nowhere\n",
}


def test_single_file_names_the_packages_it_lacks(agent_file: Path, tmp_path: Path) -> None:
    name = unique()
    config = tmp_path / "reclaim.toml"
    config.write_text(f'match_commands = ["{name}", "{unique()}"]\n')
    with running([program(tmp_path, name), "60"]):
        shown = subprocess.run(
            [agent_file, "match", "--config", config], capture_output=True, text=True, check=True
        )
    assert name in shown.stdout
    # The first row may be a tiny program of another test.
    assert re.search(r" [1-9]\d* MiB ", shown.stdout.partition("REMARK\n")[2])
    assert "psutil is not installed" in shown.stdout
    command = [agent_file, "run", "--dry-run", "--detector", "pyroute2", "--config", config]
    refused = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (refused.returncode, "pyroute2 is not installed" in refused.stderr) == (1, True)


def test_single_file_reads_times_without_zones(agent_file: Path, tmp_path: Path) -> None:
    for until, text in (("08:00", "No agent answers"), ("08:00 Europe/London", "write the local time")):
        command = [agent_file, "request", "--until", until, "--socket", tmp_path / "none"]
        assert text in subprocess.run(command, capture_output=True, text=True, check=False).stderr


def test_single_file_loads_no_code_of_the_host(agent_file: Path, tmp_path: Path) -> None:
    """A library of the host crashes the file only if its libc is another, so look at the opened files."""
    for name, text in _HOST.items():
        (tmp_path / name).write_text(text)
    copy, trace, name = shutil.copy(agent_file, tmp_path), tmp_path / "trace", unique()
    (tmp_path / "reclaim.toml").write_text(f'match_commands = ["{name}"]\n')
    environment = {
        "PATH": os.environ["PATH"],
        "OPENSSL_CONF": "openssl.cnf",
        "LC_ALL": "ja_JP.EUC-JP",
        "TZ": "Nowhere/Else",
        "PYTHONHOME": "/nowhere",
        "PYTHONIOENCODING": "euc_jp",
    }
    mount = 'mount --bind nsswitch.conf /etc/nsswitch.conf && exec "$@"'
    inside = ["unshare", "--map-root-user", "--mount", "sh", "-c", mount, "-"]
    traced = ["strace", "--follow-forks", "--seccomp-bpf", "--trace=openat", f"--output={trace}"]
    options = [
        "--config=reclaim.toml",
        "--kubeconfig=kubeconfig",
        "--node-name=desk-7",
        "--skip-host-id-check",
    ]

    async def story(scene: Scene) -> None:
        scene.set_age(3600)
        scene.kubeconfig.write_text(scene.kubeconfig.read_text().replace("//127.0.0.1", "//localhost"))
        command = [*inside, *traced, copy, "run", "--once", *options]
        with running([program(tmp_path, name), "600"]):
            await asyncio.to_thread(subprocess.run, command, cwd=tmp_path, env=environment, check=True)
        assert name in str(scene.annotations())

    run(story, tmp_path)
    opened = set(re.findall('"(.*)"', trace.read_text()))
    assert "/etc/hosts" in opened
    assert [path for path in opened if re.search(r"\.(so|cnf|cfg|_pth|pyc?|mo)\b|gconv", path)] == []
