"""Fixtures: the wheel, its installations, and the tools that install and verify a release."""

import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from deploy.release.distributions import ROOT, build
from tests.support.gobuild.build import Report, only_one
from tests.support.gobuild.errors import ProgramsUnavailable
from tests.support.gobuild.programs import Programs

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
REQUIRED_PYTHON = PROJECT["project"]["requires-python"].removeprefix(">=")
AGENT_PYTHON = "3.11"
"""The oldest Python of a host on which the packed agent runs."""


def output_of(*command: str | Path, **options: Any) -> str:
    """Run a program that must succeed, and return its standard output."""
    done = subprocess.run(command, check=False, capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def copy_sources(checkout: Path) -> Path:
    """Copy the checkout as a fresh clone has it: without ignored files, and without the links of `make`."""
    ignored = (ROOT / ".gitignore").read_text().split()
    names = [pattern.strip("/") for pattern in ignored if "/" not in pattern.strip("/")]
    shutil.copytree(ROOT, checkout, symlinks=True, ignore=shutil.ignore_patterns(".git", *names))
    for link in [path for path in checkout.rglob("*") if path.is_symlink()]:
        link.unlink()
    return checkout


def install(requirement: str | Path, home: Path) -> None:
    """Make a virtual environment in `home`, and install a requirement as constraints.txt pins it."""
    # Most of the time of an installation is for a second pip, and for compiling modules that no test imports.
    output_of(sys.executable, "-m", "venv", "--without-pip", home)
    # Without the hashes: pip would want one of the wheel too.
    versions = home / "versions.txt"
    pinned = re.findall(r"^[^\s#].*?(?= \\$)", (ROOT / "constraints.txt").read_text(), re.MULTILINE)
    versions.write_text("\n".join(pinned))
    pip = (sys.executable, "-m", "pip", "--python", home / "bin" / "python", "--disable-pip-version-check")
    output_of(*pip, "install", "--quiet", "--no-compile", "--constraint", versions, requirement)


def _once(request: pytest.FixtureRequest, fill: Callable[[Path], object]) -> Path:
    """Return the folder of a fixture, which only the first worker of this run fills."""
    base = request.getfixturevalue("tmp_path_factory").getbasetemp()
    folder = (base.parent if hasattr(request.config, "workerinput") else base) / request.fixturename
    folder.mkdir(exist_ok=True)
    with only_one(folder / ".lock", print):
        if not (folder / ".ready").exists():
            fill(folder)
            (folder / ".ready").touch()
    return folder


@pytest.fixture(scope="session")
def wheel(request: pytest.FixtureRequest) -> Path:
    """The wheel of this checkout."""
    (found,) = _once(request, lambda folder: build("wheel", folder)).glob("*.whl")
    return found


@pytest.fixture(scope="session")
def installed_wheel(request: pytest.FixtureRequest, wheel: Path) -> Path:
    """The folder with `5spot`, `5spot-agent` and `python` of the wheel with extras `exchanges` and `ical`."""
    return _once(request, lambda home: install(f"{wheel}[exchanges,ical]", home)) / "bin"


def python_folder(folder: Path) -> Path:
    """Link only the Python of the tests into a new folder for the PATH, without their packages."""
    folder.mkdir(parents=True)
    for name in ("python3", f"python{REQUIRED_PYTHON}"):
        (folder / name).symlink_to(Path(sys.executable).resolve())
    return folder


def _install_tools(report: Report) -> Path:
    (ROOT / "build").mkdir(exist_ok=True)
    with only_one(ROOT / "build" / "tools.lock", report):
        done = subprocess.run(["make", "tools"], cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ProgramsUnavailable(f"`make tools` failed: {done.stderr.strip()[-500:]}")
    return ROOT / "build" / "tools" / "bin"


_TOOLS = Programs(what="Helm and the release tools", how="with", find=_install_tools, fixtures=("tools",))


@pytest.fixture(scope="session")
def tools(pytestconfig: pytest.Config) -> Path:
    """The folder with helm, cosign, syft and actionlint."""
    return _TOOLS.require(pytestconfig)
