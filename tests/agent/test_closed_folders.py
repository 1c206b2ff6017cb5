"""A listed path leads through a link in a folder that only a software account and its group may enter."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from fivespot.agent.commands.check.closed_folders import closed_folder_warnings
from fivespot.core.agent.config.commands import config_from, entry_patterns
from tests.adapters.node.started import fake_process
from tests.agent.running import AGENT

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="another user's folder needs root")

AS_SERVICE = ("setpriv", "--bounding-set=-dac_override,-dac_read_search")
PROCESSES = {
    "by PATH": ("solver", "my suite/19/bin/solver"),
    "with a version": ("solver", "my suite/19/bin/solver-19"),
    "another name": ("viewer", "my suite/19/bin/viewer"),
    "another folder": ("solver", "my suite-old/bin/solver"),
}


@pytest.fixture
def opt(tmp_path: Path) -> Path:
    suite = tmp_path / "my suite"
    (suite / "19/bin").mkdir(parents=True)
    (suite / "19/bin/solver").touch()
    (suite / "current").symlink_to("19")
    (tmp_path / "path").mkdir()
    (tmp_path / "path/solver").symlink_to(suite / "current/bin/solver")
    os.chown(suite, 61002, 61000)
    suite.chmod(0o750)
    return tmp_path


def output_as_service(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*AS_SERVICE, AGENT, *arguments], capture_output=True, text=True, check=False)


@pytest.mark.quick(2)
@pytest.mark.parametrize(
    ("entries", "wanted"),
    [
        (["{}/path/solver"], ["by PATH", "with a version"]),
        (["exact:{}/my suite/current/bin/solver -b"], ["by PATH", "with a version"]),
        (["{}/path/solver --gui"], []),
        (["{}/my suite/current/bin/solver /data/viewer"], []),
        (["{}/my suite/current/"], []),
        (["{}/path/solver", "except:solver-19"], ["by PATH"]),
        (["{}/path/solver", "except:{}/path/solver -b"], ["by PATH", "with a version"]),
        (["solver", "except:{}/path/solver"], ["by PATH", "with a version", "another folder"]),
        (["{}/path/", "except:{}/path/solver"], []),
    ],
)
def test_namesake_below_the_denied_folder_counts(opt: Path, entries: list[str], wanted: list[str]) -> None:
    for pid, (name, exe) in enumerate(PROCESSES.values(), 1):
        fake_process(opt / "proc", pid, comm=name.encode(), argv=[name.encode(), b"-b"], exe=f"{opt}/{exe}")
    listed = [f"--program={entry.format(opt)}" for entry in entries]
    fires = json.loads(output_as_service("match", f"--proc-root={opt}/proc", "-ojson", *listed).stdout)[
        "fires"
    ]
    assert [list(PROCESSES)[each["pid"] - 1] for each in fires] == wanted


def real_paths(opt: Path, *entries: str) -> list[str]:
    warnings = closed_folder_warnings(
        config_from(entry_patterns([entry.format(opt) for entry in entries])).patterns
    )
    return [text.rpartition(f"list the real path, {opt}/")[2] for text in warnings]


def test_check_names_the_real_path_of_each_such_entry(opt: Path) -> None:
    found = real_paths(
        opt, "{}/path/solver -b", "except:{}/my suite/current/", "{}/my suite/19/", "{}/no", "java"
    )
    assert found == ["my suite/19/bin/solver", "my suite/19/"]


@pytest.mark.parametrize(("uid", "gid", "mode"), [(0, 7, 0o700), (7, 0, 0o750), (7, 7, 0o751)])
def test_folder_that_is_open_to_root_gets_no_warning(opt: Path, uid: int, gid: int, mode: int) -> None:
    os.chown(opt / "my suite", uid, gid)
    (opt / "my suite").chmod(mode)
    assert real_paths(opt, "{}/path/solver") == []


@pytest.mark.quick(0)
def test_check_that_is_denied_itself_says_so(opt: Path) -> None:
    (opt / "list").write_text(f'programs = ["{opt}/path/solver"]')
    done = output_as_service("check", "--poll", f"--config={opt}/list", f"--kubeconfig={opt}/missing")
    assert f"may not enter {opt}/my suite, so it cannot tell" in done.stderr
