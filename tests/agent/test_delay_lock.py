"""The delay lock and NetworkManager's hook, with a stand-in for logind."""

import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest
from jeepney import DBusAddress, HeaderFields, new_signal
from jeepney.bus_messages import message_bus
from jeepney.io.blocking import open_dbus_connection

from fivespot.adapters.node.sleep import StopSignal, delay_sleep_and_shutdown, stop_signals
from fivespot.core.agent.events import Tick
from fivespot.core.agent.install.network_hook import NETWORK_HOOK_SCRIPT
from tests.agent.laptop import WANTED, Laptop
from tests.support.controlplane.waiting import wait_until
from tests.support.gobuild.programs import skip_or_fail
from tests.support.logind_replay import Logind, replayed_logind


def tick_until(laptop: Laptop, what: str, done) -> None:
    wait_until(lambda: laptop.send(Tick()) and done(), seconds=20, what=what, every=0.005)


@pytest.mark.parametrize(
    ("stop", "on_battery", "timer"),
    [("Sleep", False, "19:15"), ("Sleep", True, "07:00"), ("Shutdown", False, "")],
)
def test_stop_goes_on_when_the_timer_is_set(logind: Logind, tmp_path: Path, stop, on_battery, timer) -> None:
    laptop = Laptop(tmp_path)
    laptop.at(1, WANTED)
    if on_battery:
        laptop.pull_plug()
    assert logind.is_delayed
    logind.prepare_for(stop)
    tick_until(laptop, "the end of the delay", lambda: not logind.is_delayed)
    assert (laptop.state.host_is_stopping, logind.timer[11:16]) == (True, timer)
    logind.prepare_for(stop, begins=False)
    tick_until(laptop, "the next lock", lambda: logind.is_delayed)
    laptop.close()


def test_signals_are_followed_again_after_a_lost_bus(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    laptop = Laptop(tmp_path)
    for _ in range(2):
        with tempfile.TemporaryDirectory() as folder, replayed_logind(Path(folder)) as logind:
            monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", logind.address)
            laptop.clock.advance(60)
            laptop.at(1, WANTED)
            for begins in (True, False):
                logind.prepare_for("Sleep", begins=begins)
                tick_until(laptop, "the signal", lambda begins=begins: logind.is_delayed is not begins)
        tick_until(laptop, "the end of the lock", lambda: not laptop.state.host_stop.has_lock)
    laptop.close()


def test_signal_of_another_program_is_no_stop(logind: Logind) -> None:
    signals = stop_signals()
    manager = DBusAddress("/org/freedesktop/login1", interface="org.freedesktop.login1.Manager")
    with open_dbus_connection(logind.address) as other:
        for name in other.send_and_get_reply(message_bus.ListNames()).body[0]:
            if name.startswith(":"):
                signal = new_signal(manager, "PrepareForSleep", "b", (True,))
                signal.header.fields[HeaderFields.destination] = name
                other.send(signal)
        other.send_and_get_reply(message_bus.ListNames())
    logind.prepare_for("Shutdown")
    assert next(signals) == StopSignal(is_sleep=False, begins=True)
    signals.close()


def test_network_hook_waits_only_for_the_agents_delay(logind: Logind) -> None:
    if shutil.which("busctl") is None:
        skip_or_fail("no busctl on this machine: install the distribution's package systemd")
    hook = ["sh", "-c", NETWORK_HOOK_SCRIPT]
    lock = delay_sleep_and_shutdown()
    subprocess.run(hook, check=True, timeout=240)
    logind.prepare_for("Sleep")
    with subprocess.Popen(hook) as waiting:
        with pytest.raises(subprocess.TimeoutExpired):
            waiting.wait(0.3)
        lock.close()
        assert waiting.wait(240) == 0
