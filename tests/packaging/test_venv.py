"""make keeps, replaces and fills `.venv`."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.shipped import REQUIRED_PYTHON, ROOT, copy_sources, output_of

pytestmark = pytest.mark.xdist_group("venv")

EMPTY_VENV = ".venv/pyvenv.cfg"


def python_from_conda(version):
    output_of("make", f"build/python-{version}/.ready", cwd=ROOT)
    return ROOT / f"build/python-{version}/bin/python3"


@pytest.fixture(scope="module")
def too_old(tools):
    return python_from_conda("3.14")


@pytest.fixture
def clone(tmp_path):
    """A checkout with a working `.venv`, which has the file `mine`."""
    folder = copy_sources(tmp_path / "my clone")
    output_of(sys.executable, "-m", "venv", "--without-pip", folder / ".venv")
    (folder / ".venv/mine").touch()
    return folder


def make(clone, *arguments, first_on_path=None, **variables):
    path = f"{first_on_path or Path(sys.executable).parent}:{os.environ['PATH']}"
    environment = os.environ | variables | {"PATH": path}
    return subprocess.run(
        ["make", *arguments], cwd=clone, env=environment, capture_output=True, text=True, check=False
    )


def test_unusable_python_is_refused_and_costs_nothing(clone, too_old):
    for python in (too_old, "no-such-python"):
        done = make(clone, "demo", f"PYTHON={python}")
        ours, _of_make = done.stderr.splitlines()
        assert f"needs Python {REQUIRED_PYTHON} or later" in ours
        assert "PYTHON=" in ours
        assert (done.returncode, (clone / ".venv/mine").exists()) == (2, True)


def test_link_and_ordinary_folder_are_not_cleared(clone):
    (clone / ".venv/.unfinished").touch()
    (clone / "link").symlink_to(".venv")
    for file in ("link/mine", "deploy/venv.sh"):
        folder = Path(file).parent
        assert "move it away" in make(clone, f"{folder}/pyvenv.cfg", f"VENV={folder}").stderr
        assert (clone / file).exists()


def test_working_venv_stays(clone, too_old):
    for done in (
        make(clone, EMPTY_VENV, first_on_path=too_old.parent),
        make(clone, EMPTY_VENV, first_on_path=clone / ".venv/bin"),
        make(clone, EMPTY_VENV, "PYTHON=python3", first_on_path=clone / ".venv/bin"),
        make(clone, EMPTY_VENV, f"PYTHON={os.path.realpath(sys.executable)}"),
    ):
        assert (done.returncode, (clone / ".venv/mine").exists()) == (0, True), done.stderr


@pytest.mark.ci(0)
def test_other_interpreter_replaces_the_venv(clone, tools):
    other = python_from_conda(REQUIRED_PYTHON)
    assert make(clone, EMPTY_VENV, PYTHON=str(other)).returncode == 0
    assert (clone / ".venv/bin/python").resolve() == other.resolve()


@pytest.mark.ci(0)
def test_venv_of_a_failed_attempt_is_made_again(clone, too_old):
    output_of(too_old, "-m", "venv", "--clear", "--without-pip", clone / ".venv")
    assert "No matching distribution" in make(clone, ".venv/.ready", PIP_NO_INDEX="1").stderr
    assert output_of(clone / ".venv/bin/python", "--version") == output_of(sys.executable, "--version")
    (clone / ".venv/mine").touch()
    assert make(clone, EMPTY_VENV, first_on_path=clone / ".venv/bin").returncode == 0
    assert not (clone / ".venv/mine").exists()
    output_of(clone / ".venv/bin/python", "-c", "import pip")


@pytest.mark.ci(0)
def test_demo_installs_only_what_it_needs_and_only_once(tmp_path):
    clone = copy_sources(tmp_path / "clone")

    def has(package):
        return any(clone.glob(f".venv/lib/*/site-packages/{package}"))

    assert "Every machine did what its schedule says" in make(clone, "demo", PIP_ONLY_BINARY=":all:").stdout
    assert list(filter(has, ("kr8s", "pandas", "pytest"))) == ["kr8s"]
    assert make(clone, "install", PIP_ONLY_BINARY=":all:").returncode == 0
    assert all(map(has, ("pandas", "pytest")))
    assert "pip" not in make(clone, "install", ".venv/.demo").stdout
