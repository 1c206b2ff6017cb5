"""A listed path leads through a link in a folder that only a software account and its group may enter."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from fivespot.agent.commands.check.closed_folders import closed_folder_warnings
from fivespot.core.agent.config.commands import config_from, entry_patterns
from tests.adapters.node.started import fake_process
from tests.agent.running import AGENT, agent, command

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
    for pid, (name, exe) in enumerate(PROCESSES.values(), 1):
        comm = name.encode()
        fake_process(tmp_path / "proc", pid, comm=comm, argv=[comm, b"-b"], exe=f"{tmp_path}/{exe}")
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
    assert match(opt, entries, output_as_service)[0] == wanted


def match(opt: Path, entries: list[str], run=command) -> tuple[list[str], list[str]]:
    """Return the PROCESSES that fire, and the warnings."""
    listed = [f"--program={entry.format(opt)}" for entry in entries]
    done = run("match", f"--proc-root={opt}/proc", "-ojson", *listed)
    found = json.loads(done.stdout)
    return [list(PROCESSES)[each["pid"] - 1] for each in found["fires"]], found["warnings"]


@pytest.mark.quick(0)
@pytest.mark.parametrize("entry", ["exact:{}/my suite/18/bin/solver", "{}/path/solver"])
def test_root_names_each_guess_of_the_service(opt: Path, entry: str) -> None:
    fires, warnings = match(opt, [entry])
    assert fires == match(opt, [entry], output_as_service)[0] == ["by PATH", "with a version"]
    first, second = warnings
    assert second.startswith("process 2 counts as")
    assert f"the service may not enter {opt}/my suite, so it guesses" in first
    is_listed_file = entry == "{}/path/solver"
    assert ("except:" not in first) == is_listed_file
    (opt / "list").write_text(f'programs = ["{entry.format(opt)}"]')
    checked = command(
        "check", "--poll", f"--config={opt}/list", f"--proc-root={opt}/proc", f"--kubeconfig={opt}/no"
    )
    assert f"Warning: {first}\nWarning: {second}\n" in checked.stderr
    assert "may be running now (process 2" in checked.stdout


@pytest.mark.quick(0)
def test_sure_match_and_open_folder_need_no_guess(opt: Path) -> None:
    assert match(opt, ["{}/my suite/19/bin/viewer"]) == (["another name"], [])
    (opt / "my suite").chmod(0o751)
    assert match(opt, ["{}/my suite/18/bin/solver"]) == ([], [])


@pytest.mark.quick(0)
def test_logged_exception_spares_only_that_namesake(opt: Path) -> None:
    entry = f"{opt}/my suite/18/bin/solver"
    (opt / "list").write_text(f'programs = ["{entry}"]')
    with agent(opt / "list", "--poll", f"--proc-root={opt}/proc", inside=AS_SERVICE) as service:
        logged = next(line["message"] for line in service.lines() if line.get("pid") == 1)
    assert f"guesses from the name that {opt}/my suite/19/bin/solver is the listed file" in logged
    exception = logged.partition("add the entry ")[2]
    assert match(opt, [entry, exception], output_as_service)[0] == ["with a version"]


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
