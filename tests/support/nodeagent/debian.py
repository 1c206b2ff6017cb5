"""The root of a fresh Debian 13 that has Python, systemd and sudo, and nothing of this project."""

import shutil
import subprocess
import zlib
from pathlib import Path

from tests.support.gobuild.build import Report, cache, only_one
from tests.support.gobuild.errors import ProgramsUnavailable

_PACKAGES = "systemd,systemd-sysv,dbus,libpam-systemd,python3,sudo,procps"


def find_or_build(report: Report) -> Path:
    """Return the folder. It is made once per machine, from the mirror that apt uses. Do not change it."""
    root = cache() / f"debian-13-{zlib.crc32(_PACKAGES.encode()):08x}"
    root.parent.mkdir(parents=True, exist_ok=True)
    with only_one(root.with_suffix(".lock"), report):
        if not root.is_dir():
            report("making it, once per machine: about 2 minutes")
            _build(root)
    return root


def _build(root: Path) -> None:
    if shutil.which("debootstrap") is None:
        raise ProgramsUnavailable("no debootstrap on this machine: install the distribution's package")
    partial = root.with_suffix(".partial")
    shutil.rmtree(partial, ignore_errors=True)
    command = ["debootstrap", "--variant=minbase", f"--include={_PACKAGES}", "trixie", partial, *_mirror()]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ProgramsUnavailable(f"debootstrap failed: {done.stdout[-2000:]}{done.stderr[-2000:]}")
    shutil.rmtree(partial / "var/cache/apt/archives")
    partial.rename(root)


def _mirror() -> list[str]:
    """Return apt's mirror of Debian; none if it has none, and debootstrap has to choose."""
    asked = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"]
    return subprocess.run(asked, capture_output=True, text=True, check=False).stdout.split()[:1]
