"""Sessions of a real logind. They start as those of a display manager do: through pam_systemd."""

import itertools
import json

from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent import sleeping
from tests.support.nodeagent.systemd_host import SystemdHost

SLEEP_LOCK = ("sleep", "5-Spot", "block-weak")
OLD_SLEEP_LOCK = ("sleep", "5-Spot", "block")
"""The agent's entry in `Desktop.inhibitors`, with logind 257 and before it."""
_LOGIND = "org.freedesktop.login1"
_MANAGER = ("/org/freedesktop/login1", f"{_LOGIND}.Manager")
_PAM = "account required pam_permit.so\nauth required pam_permit.so\nsession required pam_systemd.so\n"


class Desktop:
    """The sessions of a host."""

    def __init__(self, host: SystemdHost) -> None:
        self.host = host
        self._numbers = itertools.count()
        # Without a distribution's PAM files, the manager of a user cannot start.
        if not (host.root / "etc/pam.d").exists():
            (host.root / "etc/pam.d").mkdir()
            host.run("systemctl", "mask", "user@.service", "user-runtime-dir@.service")
        (host.root / "etc/pam.d/desk").write_text(_PAM)
        host.run("systemctl", "start", "dbus", "systemd-logind")

    @property
    def address(self) -> str:
        """The address of the host's bus, as seen from this machine."""
        return f"unix:path={self.host.root}/run/dbus/system_bus_socket"

    @property
    def bus(self) -> tuple[str, ...]:
        """A prefix that lets a command of this machine use the host's bus."""
        return ("env", f"DBUS_SYSTEM_BUS_ADDRESS={self.address}")

    def log_in(self, kind: str = "wayland", role: str = "user", user: str = "daemon", seat: str = "") -> str:
        """Start a session of this type and class, and return its path on the bus. SSH has no seat."""
        name = f"desk{next(self._numbers)}"
        variables = {"XDG_SESSION_TYPE": kind, "XDG_SESSION_CLASS": role, "XDG_SEAT": seat}
        settings = (f"--uid={user}", *(f"--setenv={key}={it}" for key, it in variables.items() if it))
        script = f"sleep infinity & echo $$XDG_SESSION_ID > /tmp/{name}; exec sleep infinity"
        self.host.run("systemd-run", "--property=PAMName=desk", *settings, "sh", "-c", script)
        file = self.host.root / "tmp" / name
        wait_until(lambda: file.exists() and file.read_text(), seconds=120, what="the session starts")
        found = self.host.run(
            "busctl", "-j", "call", _LOGIND, *_MANAGER, "GetSession", "s", file.read_text().strip()
        )
        return str(json.loads(found)["data"][0])

    def log_out(self, session: str) -> None:
        """End the first process of a session. Another one remains, as after many a real logout."""
        self.host.run("kill", self.property_of(session, "Leader"))
        wait_until(lambda: self.property_of(session, "State") == "closing", seconds=120, what="the logout")

    def switch_to(self, session: str) -> None:
        """Give a session the screen of its seat."""
        self.host.run("busctl", "call", _LOGIND, session, f"{_LOGIND}.Session", "Activate")

    def property_of(self, session: str, name: str) -> str:
        found = self.host.run("busctl", "-j", "get-property", _LOGIND, session, f"{_LOGIND}.Session", name)
        return str(json.loads(found)["data"])

    def inhibitors(self, *, delays: bool = False) -> list[tuple[str, str, str]]:
        """Return what, who and mode of each lock that blocks, or else of each that `delays`."""
        (found,) = json.loads(self.host.run("busctl", "-j", "call", _LOGIND, *_MANAGER, "ListInhibitors"))[
            "data"
        ]
        return [
            (what, who, mode) for what, who, _why, mode, _uid, _pid in found if (mode == "delay") is delays
        ]

    def set_hint(self, session: str, *, to: bool, hint: str = "Locked") -> None:
        """Report to logind as GNOME and KDE do."""
        self.host.run(
            "busctl", "call", _LOGIND, session, f"{_LOGIND}.Session", f"Set{hint}Hint", "b", str(to)
        )

    def suspend(self) -> None:
        """Ask for a suspend as root, as UPower does at a critical battery. See `nodeagent/sleeping.py`."""
        self.host.run("busctl", "call", _LOGIND, *_MANAGER, "Suspend", "b", "false")

    def suspends(self) -> int:
        return sleeping.suspends(self.host)

    def imitate_unlock(self, session: str) -> None:
        """Send each client the signal of an unlock, from a program that is not logind."""
        signal = (session, "org.freedesktop.DBus.Properties", "PropertiesChanged", "sa{sv}as")
        body = (f"{_LOGIND}.Session", "1", "LockedHint", "b", "false", "0")
        for client in json.loads(self.host.run("busctl", "-j", "list", "--unique")):
            self.host.run("busctl", "emit", f"--destination={client['name']}", *signal, *body)
