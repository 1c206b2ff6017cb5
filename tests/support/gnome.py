"""The real GNOME with GDM, in a host with systemd. The user `owner` is logged in on seat0.

These things are not as on a user's desk:

* The screen is Xvfb, so the session has the type x11. The seat has no virtual terminals. xdotool types.
* The suspend and the waking are the stand-ins of `nodeagent/sleeping.py`.
* GNOME has no idle suspend in a container. `gnome.is_vm=0` in the host's /proc/cmdline turns it on.
"""

from __future__ import annotations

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
        started = ("journalctl", "--quiet", "--grep=GNOME Shell started", f"_UID={self._uid()}")
        wait_until(lambda: host.run(*started, check=False), seconds=90, what="GNOME runs", every=0.5)
        self._session = host.run("loginctl", "show-user", "owner", "--value", "--property=Display").strip()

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
        asked = ("loginctl", "show-session", self._session, "--value", "--property=LockedHint")
        return self.host.run(*asked).strip() == "yes"

    def press(self, key: str) -> None:
        """Press a key, which also starts the idle timers again."""
        self.as_owner("xdotool", "key", key)

    def unlock(self) -> float:
        """Type the password, and return the time at which Return is pressed, as `time.time` gives it."""
        # The space opens the prompt. Return would send an empty password to a prompt that is open.
        self.press("space")
        asks = ("pgrep", "--full", "pam/gdm-password")
        wait_until(lambda: self.host.run(*asks, check=False), seconds=30, what="GDM asks for the password")
        self.as_owner("xdotool", "sleep", "1", "key", "ctrl+u", "type", _PASSWORD)
        return float(self.as_owner("sh", "-c", "date +%s.%N && exec xdotool key Return"))

    def refused_suspends(self) -> list[str]:
        """Return the program of each call of Suspend that logind has refused. It must still run."""
        # The last line may be incomplete.
        messages = [json.loads(line) for line in (self.host.root / _CALLS).read_text().split("\n")[:-1]]
        refused = {(it["destination"], it["reply_cookie"]) for it in messages if it["type"] == "error"}
        programs = {it["name"]: it["process"] for it in json.loads(self.host.run("busctl", "-j", "list"))}
        return [programs[it["sender"]] for it in messages if (it["sender"], it["cookie"]) in refused]
