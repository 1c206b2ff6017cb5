"""The unit's command gives the agent a real-time priority only where the kubelet can start beside it."""

import gzip
import re
import subprocess
from pathlib import Path

import pytest

from fivespot.core.agent.install.units import agent_unit

ON, OFF = "CONFIG_RT_GROUP_SCHED=y\n", "# CONFIG_RT_GROUP_SCHED is not set\n"
ON_BY_DEFAULT = f"{ON}# CONFIG_RT_GROUP_SCHED_DEFAULT_DISABLED is not set\n"
OFF_BY_DEFAULT = f"{ON}CONFIG_RT_GROUP_SCHED_DEFAULT_DISABLED=y\n"
V2 = {"sys/fs/cgroup/cgroup.controllers": "cpu"}
HOSTS = {
    "cgroup v1": ({"boot/config-6.1": ON}, True),
    "no groups": (V2 | {"boot/config-6.1": OFF}, True),
    "no groups, by /proc": (V2 | {"proc/config.gz": OFF}, True),
    "no groups, by the modules": (V2 | {"lib/modules/6.1/config": OFF}, True),
    "groups": (V2 | {"boot/config-6.1": ON_BY_DEFAULT}, False),
    "groups, by /proc": (V2 | {"proc/config.gz": ON}, False),
    "unknown": (V2, False),
    "only another kernel is known": (V2 | {"boot/config-6.2": OFF}, False),
    "off by default": (V2 | {"boot/config-6.1": OFF_BY_DEFAULT}, True),
    "on at the boot": (
        V2 | {"boot/config-6.1": OFF_BY_DEFAULT, "proc/cmdline": "ro rt_group_sched=1"},
        False,
    ),
}


def test_priority_is_set_only_on_a_safe_kernel(tmp_path: Path, subtests: pytest.Subtests) -> None:
    (script,) = re.findall(r"ExecStartPost=-\+/bin/sh -c '(.*)'", agent_unit().replace("\\\n", " "))
    script = script.replace("$$", "$").replace("%v", "6.1").replace("exec chrt", "echo chrt")
    script = re.sub(r" /(proc|boot|lib|sys)/", r" \1/", script)
    for name, (files, is_safe) in HOSTS.items():
        for file, text in ({"proc/cmdline": "ro"} | files).items():
            (path := tmp_path / name.replace("/", "") / file).parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(gzip.compress(text.encode()) if file.endswith(".gz") else text.encode())
        with subtests.test(name):
            command = ["env", "MAINPID=7", "sh", "-c", script]
            said = subprocess.check_output(command, cwd=tmp_path / name.replace("/", ""), text=True)
            assert said.startswith(
                "chrt --all-tasks --fifo --pid 1 7" if is_safe else "no real-time priority"
            )
