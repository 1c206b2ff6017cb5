"""The root of a fresh Debian 13 that has Python, systemd and sudo, and nothing of this project."""

import os
import shutil
import subprocess
import zlib
from collections.abc import Callable, Sequence
from pathlib import Path

from tests.support.gobuild.build import Report, cache, only_one
from tests.support.gobuild.errors import ProgramsUnavailable

_PACKAGES = "systemd,systemd-sysv,dbus,libpam-systemd,python3,sudo,procps"


def find_or_build(report: Report) -> Path:
    """Return the folder. It is made once per machine, from the mirror that apt uses. Do not change it."""
    return _cached(_PACKAGES, _bootstrap, report)


def with_packages(packages: Sequence[str], report: Report) -> Path:
    """Return such a folder that also has these packages, without those that they recommend."""
    fresh = find_or_build(report)
    return _cached(",".join((_PACKAGES, *packages)), lambda root: _install(fresh, packages, root), report)


def _cached(packages: str, build: Callable[[Path], None], report: Report) -> Path:
    root = cache() / f"debian-13-{zlib.crc32(packages.encode()):08x}"
    root.parent.mkdir(parents=True, exist_ok=True)
    with only_one(root.with_suffix(".lock"), report):
        if not root.is_dir():
            report("making it, once per machine: about 2 minutes")
            partial = root.with_suffix(".partial")
            shutil.rmtree(partial, ignore_errors=True)
            build(partial)
            shutil.rmtree(partial / "var/cache/apt/archives")
            partial.rename(root)
    return root


def _bootstrap(root: Path) -> None:
    if shutil.which("debootstrap") is None:
        raise ProgramsUnavailable("no debootstrap on this machine: install the distribution's package")
    _run("debootstrap", "--variant=minbase", f"--include={_PACKAGES}", "trixie", root, *mirror())


def _install(fresh: Path, packages: Sequence[str], root: Path) -> None:
    _run("cp", "--archive", fresh, root)
    # The installation must start no service.
    policy = root / "usr/sbin/policy-rc.d"
    policy.write_text("#!/bin/sh\nexit 101\n")
    policy.chmod(0o755)
    apt = ("unshare", "--pid", "--fork", f"--root={root}", "--mount-proc", "apt-get", "--yes")
    _run(*apt, "update")
    _run(*apt, "--option=DPkg::Options::=--force-unsafe-io", "install", "--no-install-recommends", *packages)
    policy.unlink()


def _run(*command: str | Path) -> None:
    environment = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ProgramsUnavailable(f"{command[0]} failed: {done.stdout[-2000:]}{done.stderr[-2000:]}")


def mirror() -> list[str]:
    """Return apt's mirror of Debian; none if it has none, and debootstrap has to choose."""
    asked = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"]
    return subprocess.run(asked, capture_output=True, text=True, check=False).stdout.split()[:1]
