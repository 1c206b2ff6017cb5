"""What `5spot-agent check` says about a suspend or a shutdown, with a stand-in for logind and systemd."""

from pathlib import Path

import pytest

from fivespot.adapters.node.stop_settings import read_stop_settings
from fivespot.core.agent.owner.stopping import StopSettings, stop_warnings
from tests.agent.running import command
from tests.support.logind_replay import Logind

_LONGER = ["NODE_NAME=", "FIVESPOT_STOP_DELAY=15"]


def test_each_setting_of_a_stop_gets_one_warning(logind: Logind, subtests: pytest.Subtests) -> None:
    for name, version, environment, limit, words in (
        ("defaults", 251, ["NODE_NAME="], 5, []),
        ("not installed", 257, None, 5, []),
        ("old systemd", 250, None, 5, ["systemd 250, root's `reboot`"]),
        ("a longer delay", 257, _LONGER, 15, ["=15 only waits longer"]),
        ("beyond logind's limit", 257, _LONGER, 5, ["one second", "=5 cuts short the agent's wait of 15 s"]),
        ("a shorter delay", 257, ["FIVESPOT_STOP_DELAY=2"], 3, []),
        ("logind does not wait", 257, [], 0, ["=0 cuts short the agent's wait of 4.5 s"]),
        ("no number", 257, ["FIVESPOT_STOP_DELAY=15s"], 5, []),
    ):
        with subtests.test(name):
            logind.version = version
            logind.agent_environment = environment
            logind.manager["InhibitDelayMaxUSec"] = limit * 10**6
            found = list(stop_warnings(read_stop_settings()))
            assert len(found) == len(words), found
            assert all(word in it for word, it in zip(words, found, strict=True)), found


def test_unreadable_stop_settings_keep_defaults(logind: Logind, monkeypatch: pytest.MonkeyPatch) -> None:
    logind.stop()
    assert read_stop_settings() == StopSettings(systemd_version=257)
    monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/missing")
    assert list(stop_warnings(read_stop_settings())) == []


def test_check_warns_of_an_old_systemd(logind: Logind, tmp_path: Path) -> None:
    logind.version = 249
    missing = tmp_path / "missing"
    done = command("check", "--poll", "--config", missing, "--kubeconfig", missing)
    assert "Warning: with systemd 249" in done.stderr
