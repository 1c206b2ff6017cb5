"""`5spot-agent run` without a cluster, and `check`."""

import signal
import subprocess
from pathlib import Path

import pytest

from tests.adapters.node.started import program, running, unique
from tests.agent.running import AGENT, agent


def write(path: Path, *names: str) -> None:
    """Replace a configuration as an editor does."""
    new = path.with_suffix(".new")
    new.write_text(f"match_commands = {list(names)}\n")
    new.replace(path)


def command(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([AGENT, *arguments], capture_output=True, text=True, timeout=240, check=False)


@pytest.mark.quick(0)
def test_changed_configuration_is_used_without_a_restart(tmp_path: Path) -> None:
    config, first, second = tmp_path / "reclaim.toml", unique(), unique()
    write(config, first)
    with (
        agent(config, "--poll") as watching,
        running([program(tmp_path, first), "60"]),
        running([program(tmp_path, second), "60"]) as pid,
    ):
        watching.expect(f"{first} runs")
        config.write_text("match_commands = [")
        assert "line 1" in watching.expect("the previous configuration stays in force")["message"]
        write(config, second)
        assert watching.expect(f"{second} runs")["pid"] == pid, "it ran before"
        write(config)
        watching.expect("nothing can match; add a pattern")
        config.unlink()
        assert watching.expect("there is no configuration")["level"] == "error"


def test_once_reports_a_match_by_its_exit_status(tmp_path: Path) -> None:
    config, name = tmp_path / "reclaim.toml", unique()
    write(config, name)
    once = ("run", "--once", "--dry-run", "--poll", "--config", config)
    assert command(*once).returncode == 1
    with running([program(tmp_path, name), "60"]):
        assert command(*once).returncode == 0


@pytest.mark.quick(0)
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_signal_ends_the_agent_in_order(tmp_path: Path, number: signal.Signals) -> None:
    config = tmp_path / "reclaim.toml"
    write(config, unique())
    with agent(config, "--poll") as watching:
        watching.expect("detector poll")
        watching.process.send_signal(number)
        assert [line["message"] for line in watching.lines()] == []
        assert watching.process.wait(240) == 0


@pytest.mark.quick(0)
def test_configuration_without_a_pattern_is_refused(tmp_path: Path) -> None:
    config = tmp_path / "reclaim.toml"
    write(config)
    done = command("run", "--dry-run", "--config", config)
    assert (done.returncode, done.stderr) == (
        1,
        f"Error: {config}: it names no program to look for, so nothing can match; add a pattern\n",
    )


@pytest.mark.quick(0)
def test_check_warns_of_a_list_in_one_entry(tmp_path: Path) -> None:
    write(config := tmp_path / "reclaim.toml", "java / blender")
    done = command("check", "--poll", "--config", config, "--kubeconfig", tmp_path / "missing")
    assert "Warning: 'java / blender': this is one entry, not a list" in done.stderr


@pytest.mark.quick(0)
def test_check_names_each_failure_with_its_remedy(tmp_path: Path) -> None:
    missing = tmp_path / "missing"
    done = command("check", "--config", missing, "--kubeconfig", missing)
    assert done.returncode == 1
    assert f"FAILED  configuration  there is no configuration at {missing}; write one there" in done.stdout
    assert (
        f"FAILED  node           {missing} cannot be read: No such file or directory; check the path"
        in done.stdout
    )
