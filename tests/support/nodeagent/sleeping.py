"""Stand-ins for the suspend and the alarm clock of a host with systemd.

A suspend is a unit that notes the time, and ends after two seconds. No process is frozen.
This machine may have no hardware clock. `alarm_clock.c` lets systemd start a timer with WakeSystem anyway.
"""

import subprocess
from pathlib import Path

from tests.support.nodeagent.systemd_host import SystemdHost, write_files

_SUSPENDS = "run/suspends"
_SECONDS = 2
_FILES = {
    # logind offers a suspend only if /sys/power/state names one.
    "etc/desk/power/state": "freeze\n",
    "etc/systemd/system/systemd-suspend.service": f"""\
[Unit]
Description=Stand-in for a suspend
DefaultDependencies=no
Requires=sleep.target
After=sleep.target
[Service]
Type=oneshot
ExecStart=/bin/sh -c 'sleep {_SECONDS}; date >>/{_SUSPENDS}'
""",
}


def prepare(root: Path) -> list[str]:
    """Add the stand-ins to a system before its boot. Return the options for systemd-nspawn."""
    write_files(root, _FILES)
    for name in ("hibernate", "hybrid-sleep", "suspend-then-hibernate"):
        (root / f"etc/systemd/system/systemd-{name}.service").symlink_to("/dev/null")
    source, library = Path(__file__).with_name("alarm_clock.c"), "etc/desk/alarm_clock.so"
    subprocess.run(["gcc", "-std=gnu23", "-shared", "-fPIC", "-o", root / library, source], check=True)
    return [
        "--capability=CAP_WAKE_ALARM",
        f"--bind={root}/etc/desk/power:/sys/power",
        f"--setenv=LD_PRELOAD=/{library}",
    ]


def suspends(host: SystemdHost) -> int:
    """Return how often the host has been suspended, and has woken."""
    file = host.root / _SUSPENDS
    return len(file.read_text().splitlines()) if file.exists() else 0


def last_start(host: SystemdHost) -> float:
    """Return when the last suspend began, as `time.time` gives it."""
    return (host.root / _SUSPENDS).stat().st_mtime - _SECONDS
