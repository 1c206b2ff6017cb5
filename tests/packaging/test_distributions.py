"""Wheel and sdist are complete, and the wheel runs on every Python of this machine."""

import shutil
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

from deploy.release.distributions import ROOT, build
from tests.support.shipped import install, output_of

VERSIONS = ("3.11", "3.12", "3.13", "3.14")


def test_wheel_has_every_module_and_the_type_marker(wheel: Path) -> None:
    names = set(zipfile.ZipFile(wheel).namelist())
    assert "fivespot/py.typed" in names
    for top in ("adapters", "agent", "cli", "core"):
        for path in (ROOT / top).rglob("*.py"):
            assert f"fivespot/{path.relative_to(ROOT)}" in names
    assert not [name for name in names if name.startswith(("tests", "core/", "cli/"))]


def test_sdist_builds_the_same_wheel(wheel: Path, tmp_path: Path) -> None:
    with tarfile.open(build("sdist", tmp_path)) as archive:
        archive.extractall(tmp_path / "unpacked", filter="data")
    (unpacked,) = (tmp_path / "unpacked").iterdir()
    other = build("wheel", tmp_path, unpacked)
    assert sorted(zipfile.ZipFile(other).namelist()) == sorted(zipfile.ZipFile(wheel).namelist())


def _python(version: str) -> str | None:
    """A working interpreter of that version, if the machine has one; a shim may be there without it."""
    found = shutil.which(f"python{version}")
    candidates = [sys.executable] if sys.version.startswith(f"{version}.") else []
    candidates += [found] if found else []
    candidates += [str(p) for p in sorted(Path(sys.base_prefix).parent.glob(f"{version}.*/bin/python"))]
    for candidate in candidates:
        probe = subprocess.run([candidate, "-c", "import venv"], check=False, capture_output=True)
        if probe.returncode == 0:
            return candidate
    return None


@pytest.mark.parametrize("version", VERSIONS)
def test_wheel_installs_and_runs(wheel: Path, tmp_path: Path, version: str) -> None:
    """Both console scripts, `python -m fivespot`, and the library, with the versions of constraints.txt."""
    python = _python(version)
    if python is None:
        pytest.skip(f"this machine has no Python {version}")
    home = tmp_path / "venv"
    install(python, wheel, home)
    _use(home, tmp_path)


def _use(home: Path, folder: Path) -> None:
    assert output_of(home / "bin" / "5spot", "--version").startswith("5spot ")
    assert output_of(home / "bin" / "5spot-agent", "--version").startswith("5spot-agent ")
    assert output_of(home / "bin" / "python", "-m", "fivespot", "--version", cwd=folder).startswith("5spot ")
    examples = ROOT / "deploy" / "examples"
    program = (
        f"from fivespot import load; import fivespot.core; print(len(load([{str(examples)!r}]).machines))"
    )
    assert output_of(home / "bin" / "python", "-W", "error", "-c", program, cwd=folder) == "4\n"
    simulate = ("simulate", examples, "--from", "2026-03-02T00:00:00Z", "--output", "json")
    assert '"hoursActive"' in output_of(home / "bin" / "5spot", *simulate)
    assert "</html>" in output_of(home / "bin" / "5spot", "simulate", examples, "--output", "html")
