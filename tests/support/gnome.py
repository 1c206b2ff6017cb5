"""The real GNOME with GDM, in a host with systemd. The user `owner` is logged in on seat0.

These things are not as on a user's desk:

* The screen is Xvfb, so the session has the type x11. The seat has no virtual terminals. xdotool types.
* The suspend and the waking are the stand-ins of `nodeagent/sleeping.py`.
* GNOME has no idle suspend in a container. `gnome.is_vm=0` in the host's /proc/cmdline turns it on.
"""

import json
import subprocess
from datetime import timedelta
from pathlib import Path

from tests.support.controlplane.waiting import wait_until
from tests.support.desktop import Desktop
from tests.support.nodeagent import sleeping
from tests.support.nodeagent.systemd_host import SystemdHost, write_files

PACKAGES = (
    *("dbus-user-session", "polkitd", "gdm3", "gnome-shell", "gnome-session", "gnome-session-xsession"),
    *("fonts-cantarell", "xvfb", "xauth", "xdotool"),
)
_NO_CONSOLE = "--drop-capability=CAP_SYS_BOOT,CAP_SYS_TTY_CONFIG"
"""The host cannot take a console of this machine."""

LOCK_AFTER = ("org.gnome.desktop.session", "idle-delay")
SUSPEND_AFTER = ("org.gnome.settings-daemon.plugins.power", "sleep-inactive-ac-timeout")
LOCK_ENABLED = ("org.gnome.desktop.screensaver", "lock-enabled")
Setting = tuple[str, str]

_PASSWORD = "desk"
_CALLS = "run/logind-calls"
_FILES = {
    "etc/gdm3/daemon.conf": """\
[daemon]
WaylandEnable=false
AutomaticLoginEnable=true
AutomaticLogin=owner
""",
    # GDM starts Xorg. Give it Xvfb, with the two options that Xvfb needs.
    "usr/bin/Xorg": """\
#!/bin/bash
while (($#)); do
    case $1 in -displayfd | -auth) kept+=("$1" "$2") ;; esac
    shift
done
exec Xvfb "${kept[@]}" -screen 0 1024x768x24 -nolisten tcp -noreset
""",
    "etc/desk/cmdline": "gnome.is_vm=0\n",
    "etc/systemd/system/gdm.service.d/desk.conf": """\
[Service]
ExecStartPre=mount --bind /etc/desk/cmdline /proc/cmdline
""",
}


def prepare(root: Path) -> list[str]:
    """Configure a system that has PACKAGES, before its boot. Return the options for systemd-nspawn."""
    write_files(root, _FILES)
    (root / "usr/bin/X").unlink(missing_ok=True)
    (root / "usr/bin/X").symlink_to("Xorg")
    subprocess.run(["systemctl", "--quiet", f"--root={root}", "mask", "console-getty"], check=True)
    # The owner does not exist yet. `Gnome` starts the display manager.
    subprocess.run(["systemctl", "--quiet", f"--root={root}", "set-default", "multi-user.target"], check=True)
    return [_NO_CONSOLE, *sleeping.prepare(root)]


class Gnome(Desktop):
    """The desktop of a prepared host that has the user `owner`."""

    def __init__(self, host: SystemdHost) -> None:
        super().__init__(host)
        host.run("sh", "-c", f"echo owner:{_PASSWORD} | chpasswd")
        matches = (
            "--match=type=method_call,member=Suspend",
            "--match=type=error,sender=org.freedesktop.login1",
        )
        record = ("--unit=logind-calls", f"--property=StandardOutput=file:/{_CALLS}")
        host.run("systemd-run", *record, "busctl", "monitor", "--json=short", *matches)
        host.run("systemctl", "start", "graphical.target")
        wait_until(lambda: self._has_started(self._uid()), seconds=90, what="GNOME runs", every=0.5)
        self._session = self._shown("user", "owner", "Display")

    def _uid(self) -> int:
        return int(self.host.run("id", "--user", "owner"))

    def as_owner(self, *command: str) -> str:
        """Run a command with the desktop's screen and bus, and return its output."""
        bus = f"--setenv=XDG_RUNTIME_DIR=/run/user/{self._uid()}"
        # The owner's systemd knows DISPLAY and XAUTHORITY.
        inner = ("systemd-run", "--user", "--quiet", "--pipe", "--wait", "--collect", "--", *command)
        return self.host.run_as_service(*inner, options=("--uid=owner", bus))

    def set(self, setting: Setting, value: object) -> None:
        self.as_owner("gsettings", "set", *setting, str(value).lower())

    def reset(self, setting: Setting) -> None:
        self.as_owner("gsettings", "reset", *setting)

    def duration(self, setting: Setting) -> timedelta:
        return timedelta(seconds=int(self.as_owner("gsettings", "get", *setting).split()[-1]))

    def is_locked(self) -> bool:
        """Return logind's LockedHint."""
        return self._shown("session", self._session, "LockedHint") == "yes"

    def shows_greeter(self) -> bool:
        """Whether GDM's greeter has the seat, and has started."""
        return (uid := self._uid_at_seat()) != self._uid() and self._has_started(uid)

    def _uid_at_seat(self) -> int:
        session = self._shown("seat", "seat0", "ActiveSession")
        return int(self._shown("session", session, "User"))

    def _shown(self, kind: str, name: str, what: str) -> str:
        return self.host.run("loginctl", f"show-{kind}", name, "--value", f"--property={what}").strip()

    def _has_started(self, uid: int) -> bool:
        asked = ("journalctl", "--quiet", "--grep=Registering session with GDM", f"_UID={uid}")
        return bool(self.host.run(*asked, check=False))

    def _at_keyboard(self, script: str) -> str:
        """Run a script with the screen of the session that has the seat."""
        shell = self.host.run("pgrep", f"--uid={self._uid_at_seat()}", "--exact", "gnome-shell").strip()
        variables = (self.host.root / "proc" / shell / "environ").read_text().split("\0")
        screen = (it for it in variables if it.startswith(("DISPLAY=", "XAUTHORITY=")))
        return self.host.run("env", *screen, "sh", "-ec", script)

    def press(self, key: str) -> None:
        """Press a key, which also starts the idle timers again."""
        self._at_keyboard(f"xdotool key {key}")

    def unlock(self) -> float:
        """Type the password at the lock screen or the greeter. Return the `time.time` of the Return key."""

        def asks() -> str:
            # The space opens the prompt. Return would send an empty password to a prompt that is open.
            self.press("space")
            return self.host.run("pgrep", "--full", "pam/gdm-password", check=False)

        # Each screen has its own keyboard here. Keys at the greeter would leave the owner's session idle.
        self.as_owner("xdotool", "key", "shift")
        wait_until(asks, seconds=30, what="GDM asks for the password", every=0.5)
        self._at_keyboard(f"xdotool sleep 1 key ctrl+u type {_PASSWORD}")
        return float(self._at_keyboard("date +%s.%N; xdotool key Return"))

    def refused_suspends(self) -> list[str]:
        """Return the program of each call of Suspend that logind has refused. It must still run."""
        # The last line may be incomplete.
        messages = [json.loads(line) for line in (self.host.root / _CALLS).read_text().split("\n")[:-1]]
        refused = {(it["destination"], it["reply_cookie"]) for it in messages if it["type"] == "error"}
        programs = {it["name"]: it["process"] for it in json.loads(self.host.run("busctl", "-j", "list"))}
        return [programs[it["sender"]] for it in messages if (it["sender"], it["cookie"]) in refused]
