"""A stand-in for logind on a bus of its own. It replays what logind 252 and 257 did beside real desktops.

Each method of `Logind` that names a desktop sends the signals of that desktop, in their order.
It also answers for systemd: its version, the agent's service, and the transient timer with its service.
"""

import os
import queue
import select
import shutil
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from pathlib import Path
from threading import Thread
from typing import Any

from jeepney import DBusAddress, HeaderFields, Message, MessageType, new_error, new_method_return, new_signal
from jeepney.bus_messages import message_bus
from jeepney.io.blocking import open_dbus_connection

from fivespot.adapters.node.service import UNIT_NAME
from tests.support.gobuild.programs import skip_or_fail

_NAME, _TOP, _ERROR = "org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.DBus.Error"
_SYSTEMD = "org.freedesktop.systemd1"
_DESKTOP = {"Type": "x11", "Class": "user", "State": "active", "Active": True, "LockedHint": False}


def _variants(values: dict[str, Any]) -> dict[str, tuple[str, Any]]:
    return {name: ({bool: "b", int: "t", str: "s"}[type(it)], it) for name, it in values.items()}


class Logind:
    """The sessions of `seat0`, the sleep locks and the lid. Only its thread uses the connection."""

    def __init__(self, address: str, version: int) -> None:
        self.address, self.version = address, version
        self.sessions: dict[str, dict[str, Any]] = {}
        self.manager = {"LidClosed": False, "HandleLidSwitch": "suspend"}
        self.manager |= {"PreparingForSleep": False, "PreparingForShutdown": False}
        self.manager |= {"InhibitDelayMaxUSec": 5_000_000}
        self.other_locks: dict[str, str] = {}
        """What each other program has locked."""
        self.suspends = 0
        self.reads = 0
        self.timer = ""
        """The calendar time of systemd's timer; empty without one."""
        self.has_alarm_clock = True
        self.agent_environment: list[str] | None = None
        """The assignments in the agent's service; None if it is not installed."""
        self._reads_until_service_ends = 0
        self.refuses_locks = False
        self.most_locks = 0
        self.uid, self.hangs = 1000, False
        self.obeys_only_root = False
        """Whether the caller of `SetLockedHint` is refused, as the agent in a pod is."""
        self._locks: dict[int, tuple[str, str]] = {}
        self._jobs: queue.SimpleQueue[tuple[Callable[[], object], Future] | None] = queue.SimpleQueue()
        self._connect()
        self._thread = Thread(target=self._serve, daemon=True)
        self._thread.start()

    def log_in(self, name: str, **properties: Any) -> None:
        self.sessions[name] = _DESKTOP | {"TimestampMonotonic": len(self.sessions) + 1} | properties
        self._announce("SessionNew", name)

    def change(self, name: str, **properties: Any) -> None:
        """logind signals only the values that differ."""
        changed = {key: it for key, it in properties.items() if self.sessions[name][key] != it}
        self.sessions[name] |= changed
        if changed:
            source = DBusAddress(f"{_TOP}/session/{name}", interface="org.freedesktop.DBus.Properties")
            self._send(source, "PropertiesChanged", "sa{sv}as", (f"{_NAME}.Session", _variants(changed), []))

    def gdm_unlocks(self, name: str) -> None:
        self._signal(name, "Unlock")
        self.change(name, LockedHint=False)

    def plasma_unlocks(self, name: str) -> None:
        self.change(name, LockedHint=False)

    def light_locker_locks(self, name: str) -> None:
        self.change(name, Active=False)
        self.log_in("greeter", Class="greeter")
        self._signal(name, "Lock")

    def light_locker_unlocks(self, name: str) -> None:
        self._signal(name, "Unlock")
        self.change("greeter", Active=False)
        self.change(name, Active=True)
        self.log_out("greeter")

    def plasma_closes_lid(self) -> None:
        """Plasma has taken the lid from logind, and asks once."""
        self.other_locks["PowerDevil"] = "handle-power-key:handle-lid-switch"
        self.manager["LidClosed"] = True
        self.suspend()

    def log_out(self, name: str) -> None:
        del self.sessions[name]
        self._announce("SessionRemoved", name)

    def stop(self) -> None:
        """Leave the bus. Until `start`, no signal reaches a follower."""
        self._in_thread(lambda: self._bus.send_and_get_reply(message_bus.ReleaseName(_NAME)))

    def start(self) -> None:
        """The sessions stay, and are announced again without their locks."""

        def reconnect() -> None:
            self._bus.close()
            for session in self.sessions.values():
                session["LockedHint"] = False
            self._connect()

        self._in_thread(reconnect)
        for name in self.sessions:
            self._announce("SessionNew", name)

    def restart(self) -> None:
        self.stop()
        self.start()

    @property
    def locks(self) -> list[tuple[str, str]]:
        """What each lock that is held is for, and its mode."""
        return [lock for end, lock in list(self._locks.items()) if not select.select([end], [], [], 0)[0]]

    @property
    def modes(self) -> list[str]:
        """The mode of each lock that blocks the sleep."""
        return [mode for what, mode in self.locks if what == "sleep"]

    @property
    def is_delayed(self) -> bool:
        return ("sleep:shutdown", "delay") in self.locks

    def prepare_for(self, stop: str, *, begins: bool = True) -> None:
        """Announce a `Sleep` or a `Shutdown`, or its end."""
        self.manager[f"PreparingFor{stop}"] = begins
        self._send(DBusAddress(_TOP, interface=f"{_NAME}.Manager"), f"PrepareFor{stop}", "b", (begins,))

    def fire_timer(self) -> None:
        """Start the timer's service. While it runs, it outlasts the timer, and its name is not free."""
        self._reads_until_service_ends = 2

    def lose_locks(self) -> None:
        while self._locks:
            os.close(self._locks.popitem()[0])

    def suspend(self, *, privileged: bool = False) -> bool:
        """Ask as an idle timer, or as root or with an administrator's password. Return whether it works."""
        modes = self.modes + ["block"] * ("sleep" in self.other_locks.values())
        works = not modes or (privileged and (self.version < 257 or "block" not in modes))
        self.suspends += works
        return works

    def close(self) -> None:
        self._jobs.put(None)
        self._thread.join()
        self._bus.close()
        self.lose_locks()

    def _connect(self) -> None:
        self._bus = open_dbus_connection(self.address, enable_fds=True)
        self._bus.send_and_get_reply(message_bus.RequestName(_SYSTEMD))
        # This name goes last: a call that arrives during the wait for a reply is lost.
        self._bus.send_and_get_reply(message_bus.RequestName(_NAME))

    def _announce(self, member: str, name: str) -> None:
        self._send(
            DBusAddress(_TOP, interface=f"{_NAME}.Manager"), member, "so", (name, f"{_TOP}/session/{name}")
        )

    def _signal(self, name: str, member: str) -> None:
        self._send(DBusAddress(f"{_TOP}/session/{name}", interface=f"{_NAME}.Session"), member)

    def _send(self, *signal: Any) -> None:
        self._in_thread(lambda: self._bus.send(new_signal(*signal)))

    def _in_thread(self, job: Callable[[], object]) -> None:
        self._jobs.put((job, done := Future()))
        done.result(timeout=120)

    def _serve(self) -> None:
        while True:
            while not self._jobs.empty():
                if (job := self._jobs.get()) is None:
                    return
                job[1].set_result(job[0]())
            try:
                message = self._bus.receive(timeout=0.005)
            except TimeoutError:
                continue
            if message.header.message_type is not MessageType.method_call:
                continue
            if message.header.fields[HeaderFields.destination] == _SYSTEMD:
                self._bus.send(self._answer_of_systemd(message))
            elif not self.hangs:
                self._answer(message)

    def _answer_of_systemd(self, call: Message) -> Message:
        match call.header.fields[HeaderFields.member], call.body:
            case "GetUnit", (name,) if self.timer and name.endswith(".timer"):
                return new_method_return(call, "o", ("/timer",))
            case "GetUnit", ("5spot-wake.service",) if self.timer or self._reads_until_service_ends:
                self._reads_until_service_ends = max(0, self._reads_until_service_ends - 1)
                return new_method_return(call, "o", ("/service",))
            case "GetUnit", (name,) if name == UNIT_NAME and self.agent_environment is not None:
                return new_method_return(call, "o", ("/agent",))
            case "Get", (_, name):
                return new_method_return(call, "v", (self._properties_of_systemd()[name],))
            case "StopUnit", _:
                self.timer = ""
            case "StartTransientUnit", _ if self.timer or self._reads_until_service_ends:
                return new_error(call, f"{_SYSTEMD}.UnitExists")
            case "StartTransientUnit", (*_, [(_, service)]) if self._lacks_path(
                dict(service)["ExecStart"][1]
            ):
                return new_error(call, f"{_ERROR}.InvalidArgs")
            case "StartTransientUnit", (_, _, properties, _):
                ((_, at),) = dict(properties)["TimersCalendar"][1]
                self.timer = at if self.has_alarm_clock and dict(properties)["WakeSystem"][1] else ""
            case _:
                return new_error(call, f"{_SYSTEMD}.NoSuchUnit")
        return new_method_return(call, "o", ("/job",))

    def _properties_of_systemd(self) -> dict[str, tuple[str, Any]]:
        texts = {"Version": f"{self.version}.3-7", "LoadState": "loaded", "ActiveState": "active"}
        return _variants(texts) | {"Environment": ("as", self.agent_environment)}

    def _lacks_path(self, commands: list[tuple]) -> bool:
        return self.version < 247 and not commands[0][0].startswith("/")

    def _answer(self, call: Message) -> None:
        if call.header.fields[HeaderFields.member].startswith(("Inhibit", "Suspend")):
            self._answer_about_sleep(call)
            return
        session = self.sessions.get(call.header.fields[HeaderFields.path].rpartition("/")[2])
        match call.header.fields[HeaderFields.member], call.body:
            case "ListSessions", _:
                listed = [
                    (it, self.uid, "owner", "seat0", f"{_TOP}/session/{it}") for it in list(self.sessions)
                ]
                self._reply(call, "a(susso)", listed)
            case "ListInhibitors", _:
                locks = [(what, who, "", "block", 1000, 1) for who, what in self.other_locks.items()]
                locks += [(what, "5-Spot", "why", mode, 0, 1) for what, mode in self.locks]
                self._reply(call, "a(ssssuu)", locks)
            case "GetAll", _ if session is not None:
                self.reads += 1
                self._reply(call, "a{sv}", _variants(session))
            case "Get", (_, name) if name in self.manager:
                self._reply(call, "v", _variants(self.manager)[name])
            case "SetLockedHint", (locked,) if not self.obeys_only_root:
                session["LockedHint"] = locked
                self._reply(call)
            case "SetLockedHint", _:
                self._refuse(call, "AccessDenied")
            case _:
                self._refuse(call, "UnknownObject")

    def _answer_about_sleep(self, call: Message) -> None:
        match call.header.fields[HeaderFields.member], call.body:
            case "Inhibit", (*_, "block-weak") if self.version < 257:
                self._refuse(call, "InvalidArgs")
            case "Inhibit", (what, _, _, mode) if not self.refuses_locks:
                ours, theirs = os.pipe()
                self._locks[ours] = what, mode
                self.most_locks = max(self.most_locks, len(self.modes))
                self._reply(call, "h", theirs)
                os.close(theirs)
            case "SuspendWithFlags", _ if self.version < 248:
                self._refuse(call, "UnknownMethod")
            case "Suspend", (False,) if self.suspend(privileged=True):
                self._reply(call)
            case "SuspendWithFlags", (1,) if self.suspend():
                self._reply(call)
            case _:
                self._refuse(call, "AccessDenied")

    def _reply(self, call: Message, signature: str | None = None, *values: Any) -> None:
        self._bus.send(new_method_return(call, signature, values))

    def _refuse(self, call: Message, error: str) -> None:
        self._bus.send(new_error(call, f"{_ERROR}.{error}"))


@contextmanager
def replayed_logind(folder: Path, version: int = 257) -> Iterator[Logind]:
    """Run a bus with the stand-in during the block."""
    if shutil.which("dbus-daemon") is None:
        skip_or_fail("no dbus-daemon on this machine: install the distribution's package dbus")
    command = ["dbus-daemon", "--session", "--nofork", "--print-address", f"--address=unix:dir={folder}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as bus:
        try:
            logind = Logind(bus.stdout.readline().strip(), version)
            try:
                yield logind
            finally:
                logind.close()
        finally:
            bus.terminate()
