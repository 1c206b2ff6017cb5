"""Build the wheel and the sdist."""

import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Literal

ROOT = Path(__file__).resolve().parents[2]
_FOLDERS = ("adapters", "agent", "cli", "core", "src")
_FILES = ("pyproject.toml", "README.md", "LICENSE")


def build(form: Literal["wheel", "sdist"], output: Path, sources: Path = ROOT) -> Path:
    """Build a distribution from a checkout or an unpacked sdist, and return its file in `output`."""
    # In a copy, because setuptools adds what earlier builds have left in build/ and *.egg-info.
    with TemporaryDirectory() as temporary:
        copy = Path(temporary)
        for name in _FOLDERS:
            shutil.copytree(sources / name, copy / name, ignore=_leftovers)
        for name in _FILES:
            shutil.copy(sources / name, copy)
        program = f"import setuptools.build_meta as backend; backend.build_{form}('dist')"
        subprocess.run([sys.executable, "-c", program], cwd=copy, check=True, stdout=subprocess.DEVNULL)
        (built,) = (copy / "dist").iterdir()
        return Path(shutil.copy(built, output))


def _leftovers(folder: str, names: list[str]) -> list[str]:
    """Return the names that Python, pip and make have added to a folder of the checkout."""
    return [
        name
        for name in names
        if name.endswith(("__pycache__", ".egg-info")) or Path(folder, name).is_symlink()
    ]
