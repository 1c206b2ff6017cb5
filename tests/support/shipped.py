"""Fixtures: the wheel, its installations, and the tools that install and verify a release."""

import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest

from deploy.release.distributions import ROOT, build
from tests.support.gobuild.build import Report, only_one
from tests.support.gobuild.errors import ProgramsUnavailable
from tests.support.gobuild.programs import Programs

PYTHONS = re.findall(r'Python :: (3\.\d+)"', (ROOT / "pyproject.toml").read_text())
"""The promised versions, oldest first."""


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


def install(
    python: str, requirement: str | Path, home: Path, lowest: Mapping[str, str] | None = None
) -> None:
    """Make a virtual environment in `home`, and install a requirement as constraints.txt pins it.

    `lowest` has other versions for some packages, by name.
    """
    # Most of the time of an installation is for a second pip, and for compiling modules that no test imports.
    output_of(python, "-m", "venv", "--without-pip", home)
    # Without the hashes: pip would want one of the wheel too.
    versions = home / "versions.txt"
    pinned = re.findall(r"^[^\s#].*?(?= \\$)", (ROOT / "constraints.txt").read_text(), re.MULTILINE)
    if lowest:
        # The lowest aiohttp refuses the pinned multidict.
        pinned = [line for line in pinned if line.partition("==")[0] not in {*lowest, "multidict"}]
        pinned += [f"{name}=={version}" for name, version in lowest.items()]
    versions.write_text("\n".join(pinned))
    # An old pip does not run on a new Python, so each interpreter brings its own.
    pip = (python, "-m", "pip", "--python", home / "bin" / "python", "--disable-pip-version-check")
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
    return _once(request, lambda home: install(sys.executable, f"{wheel}[exchanges,ical]", home)) / "bin"


@pytest.fixture(scope="session")
def lowest_wheel(request: pytest.FixtureRequest, wheel: Path) -> Path:
    """The same with all extras, and with the lowest version of each range in pyproject.toml."""
    if sys.version_info >= (3, 13):
        pytest.skip("some of the lowest versions are older than this Python")
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    extras = project["optional-dependencies"]
    ranges = [*project["dependencies"], *(each for extra in extras.values() for each in extra)]
    lowest = dict(re.findall(r"([\w-]+)>=([\d.]+)", " ".join(ranges)))
    assert len(lowest) == len(ranges), "each dependency needs a lowest version"
    requirement = f"{wheel}[{','.join(extras)}]"
    return _once(request, lambda home: install(sys.executable, requirement, home, lowest)) / "bin"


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
