"""The fixtures `agent_file` (the static agent), `image` (an archive), `start_systemd`, and two Debians."""

import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from fivespot._version import VERSION
from tests.support.gobuild.build import Report, cache, only_one
from tests.support.gobuild.errors import ProgramsUnavailable
from tests.support.gobuild.programs import Programs
from tests.support.nodeagent import debian
from tests.support.nodeagent.systemd_host import SystemdHost

IMAGE = f"localhost/5spot:{VERSION}"
"""The name of the image in deploy/."""
_BASE = "localhost/5spot-base-3.15"

_ROOT = Path(__file__).parents[3]


def _build(report: Report) -> Path:
    done = subprocess.run(["make", "agent"], cwd=_ROOT, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        report(done.stderr)
        raise ProgramsUnavailable(f"`make agent` failed: {done.stderr.strip().splitlines()[-2:]}")
    return _ROOT / "build" / "5spot-agent"


def _build_image(report: Report) -> Path:
    """Build the image as docs/installing.md says for a machine without an image registry."""
    for program in ("buildah", "debootstrap"):
        if shutil.which(program) is None:
            raise ProgramsUnavailable(
                f"no {program} on this machine: install the distribution's package {program}"
            )
    archive, storage = _ROOT / "build" / "image.tar", cache() / "containers"
    archive.parent.mkdir(exist_ok=True)
    storage.mkdir(parents=True, exist_ok=True)
    # It copies whole images where overlay file systems are not available.
    # Sandboxes for build steps may be missing, too.
    places = f"--root={storage}/root --runroot={storage}/run"
    overlay = subprocess.run(
        ["buildah", "--storage-driver=overlay", *places.split(), "info"], capture_output=True, check=False
    )
    builder = f"buildah --storage-driver={'vfs' if overlay.returncode else 'overlay'} {places}"

    def run(*command: str) -> None:
        environment = {**os.environ, "BUILDER": builder, "BUILDAH_ISOLATION": "chroot"}
        done = subprocess.run(
            command, cwd=_ROOT, env=environment, capture_output=True, text=True, check=False
        )
        if done.returncode != 0:
            raise ProgramsUnavailable(f"{command} failed: {done.stdout[-2000:]}{done.stderr[-2000:]}")

    with only_one(storage / "lock", report):
        if archive.exists() and _changed(archive) > max(map(_changed, _sources())):
            return archive
        if (
            subprocess.run([*builder.split(), "inspect", _BASE], capture_output=True, check=False).returncode
            != 0
        ):
            report("building the base images, once per machine: about 3 minutes")
            run("deploy/image/base.sh", _BASE)
        report("building: about a minute")
        run("make", "image", f"BASE={_BASE}")
        archive.unlink(missing_ok=True)
        run(*builder.split(), "push", IMAGE, f"docker-archive:{archive}:{IMAGE}")
        run(*builder.split(), "rmi", IMAGE)
    return archive


def _sources() -> Iterator[Path]:
    yield from (_ROOT / name for name in ("constraints.txt", "pyproject.toml", "deploy/Containerfile"))
    for folder in (
        "adapters",
        "agent",
        "cli",
        "core",
        "src",
        "deploy/image",
        "deploy/node-agent/single-file",
    ):
        yield from (path for path in (_ROOT / folder).rglob("*") if path.suffix in {".py", ".c", ".sh"})


def _changed(path: Path) -> float:
    return path.stat().st_mtime


def _systemd(_report: Report) -> type[SystemdHost]:
    if os.geteuid() != 0:
        raise ProgramsUnavailable("systemd-nspawn needs root")
    for program, package in (("systemd-nspawn", "systemd-container"), ("strace", "strace")):
        if shutil.which(program) is None:
            raise ProgramsUnavailable(
                f"no {program} on this machine: install the distribution's package {package}"
            )
    return SystemdHost


_PROGRAMS = Programs(what="the single-file agent", how="with", find=_build, fixtures=("agent_file",))
_IMAGES = Programs(what="the image", how="with", find=_build_image, fixtures=("image",))
_HOSTS = Programs(what="a real systemd", how="on", find=_systemd, fixtures=("start_systemd",))
_DEBIAN = Programs(what="a fresh Debian 13", how="on", find=debian.find_or_build, fixtures=("debian_13",))
_WITH_SSH = Programs(
    what="a Debian 13 with sshd",
    how="on",
    find=lambda report: debian.with_packages(["openssh-server"], report),
    fixtures=("debian_with_ssh",),
)


@pytest.fixture(scope="session")
def agent_file(pytestconfig: pytest.Config) -> Path:
    """The agent as a single file, rebuilt if a source has changed."""
    return _PROGRAMS.require(pytestconfig)


@pytest.fixture(scope="session")
def image(pytestconfig: pytest.Config) -> Path:
    """The image of deploy/Containerfile, as an archive for `ctr images import`."""
    return _IMAGES.require(pytestconfig)


@pytest.fixture(scope="session")
def start_systemd(pytestconfig: pytest.Config) -> type[SystemdHost]:
    """A class that starts a host with systemd. Use it in a `with` statement."""
    return _HOSTS.require(pytestconfig)


@pytest.fixture(scope="session")
def debian_13(pytestconfig: pytest.Config) -> Path:
    """The root folder of a fresh Debian 13, for `start_systemd`."""
    return _DEBIAN.require(pytestconfig)


@pytest.fixture(scope="session")
def debian_with_ssh(pytestconfig: pytest.Config) -> Path:
    """The same with OpenSSH's server. Start it with a private network, or sshd listens on this machine."""
    return _WITH_SSH.require(pytestconfig)
