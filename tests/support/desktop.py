"""Sessions of a real logind. They start as those of a display manager do: through pam_systemd."""

import itertools
import json

from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent.systemd_host import SystemdHost

_LOGIND = "org.freedesktop.login1"
_PAM = "account required pam_permit.so\nauth required pam_permit.so\nsession required pam_systemd.so\n"


class Desktop:
    """The sessions of a host."""

    def __init__(self, host: SystemdHost) -> None:
        self.host = host
        self._numbers = itertools.count()
        (host.root / "etc/pam.d").mkdir(exist_ok=True)
        (host.root / "etc/pam.d/desk").write_text(_PAM)
        host.run("systemctl", "mask", "user@.service", "user-runtime-dir@.service")
        host.run("systemctl", "start", "dbus", "systemd-logind")

    @property
    def address(self) -> str:
        """The address of the host's bus, as seen from this machine."""
        return f"unix:path={self.host.root}/run/dbus/system_bus_socket"

    @property
    def bus(self) -> tuple[str, ...]:
        """A prefix that lets a command of this machine use the host's bus."""
        return ("env", f"DBUS_SYSTEM_BUS_ADDRESS={self.address}")

    def log_in(self, kind: str = "wayland", role: str = "user") -> str:
        """Start a session of this type and class, and return its path on the bus."""
        name = f"desk{next(self._numbers)}"
        settings = (f"--setenv=XDG_SESSION_TYPE={kind}", f"--setenv=XDG_SESSION_CLASS={role}")
        script = f"echo $$XDG_SESSION_ID > /tmp/{name}; exec sleep infinity"
        self.host.run("systemd-run", "--property=PAMName=desk", "--uid=daemon", *settings, "sh", "-c", script)
        file = self.host.root / "tmp" / name
        wait_until(lambda: file.exists() and file.read_text(), seconds=120, what="the session starts")
        manager = ("/org/freedesktop/login1", f"{_LOGIND}.Manager")
        found = self.host.run(
            "busctl", "-j", "call", _LOGIND, *manager, "GetSession", "s", file.read_text().strip()
        )
        return str(json.loads(found)["data"][0])

    def set_hint(self, session: str, *, to: bool, hint: str = "Locked") -> None:
        """Report to logind as GNOME and KDE do."""
        self.host.run(
            "busctl", "call", _LOGIND, session, f"{_LOGIND}.Session", f"Set{hint}Hint", "b", str(to)
        )

    def imitate_unlock(self, session: str) -> None:
        """Send each client the signal of an unlock, from a program that is not logind."""
        signal = (session, "org.freedesktop.DBus.Properties", "PropertiesChanged", "sa{sv}as")
        body = (f"{_LOGIND}.Session", "1", "LockedHint", "b", "false", "0")
        for client in json.loads(self.host.run("busctl", "-j", "list", "--unique")):
            self.host.run("busctl", "emit", f"--destination={client['name']}", *signal, *body)
