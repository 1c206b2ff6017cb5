"""The advice for a missing extra fits the installation. tests/packaging follows it with the installers."""

import shlex
import shutil
import subprocess
import sys
import venv
from pathlib import Path

import pytest

from fivespot.core.texts.folding import wrapped_to_width
from tests.cli.running import ROOT

ASK = "from fivespot.adapters.extras import how_to_install; print(how_to_install('ical'))"
PIP = "{packages}/pip.py"
INSTALLERS = {
    "pip": (PIP, "{python} -m pip install"),
    "pipx": ("pipx_metadata.json", f"pipx install --force --python python3.{sys.version_info.minor}"),
    "uv tool": ("uv-receipt.toml", "uv tool install --reinstall"),
    "uv venv": ("pyvenv.cfg", "uv pip install --python {python}"),
}


def advice(home: Path, *files: str, is_editable: bool = False) -> str:
    """Return the advice in a new environment. Each of `files` there gets a comment, or the line of uv."""
    venv.create(home, symlinks=True)
    (packages,) = home.glob("lib/*/site-packages")
    if is_editable:
        (packages / "5spot.pth").write_text(str(ROOT / "src"))
    else:
        (packages / "fivespot/adapters").mkdir(parents=True)
        shutil.copy(ROOT / "adapters/extras.py", packages / "fivespot/adapters")
    for name in files:
        with (home / name.format(packages=packages)).open("a") as file:
            file.write("uv = 0.12.0\n" if name == "pyvenv.cfg" else "#\n")
    return subprocess.check_output([home / "bin/python", "-I", "-c", ASK], text=True).strip()


@pytest.mark.parametrize("is_editable", [False, True], ids=["copy", "editable"])
@pytest.mark.parametrize("installer", INSTALLERS)
def test_advice_keeps_the_kind_of_installation(tmp_path: Path, installer: str, is_editable: bool) -> None:
    home = tmp_path / "my tools"
    marker, install = INSTALLERS[installer]
    wanted = [word.format(python=home / "bin/python") for word in install.split()]
    wanted += ["--editable", f"{ROOT.resolve()}[ical]"] if is_editable else [".[ical]"]
    text = advice(home, marker, is_editable=is_editable)
    for width in (30, 50, 80, 1000):
        command = wrapped_to_width(text, width).partition("run:")[2].strip().replace("\\\n", "")
        assert (shlex.split(command), "\n" in command) == (wanted, False)


def test_advice_names_the_installed_extras(tmp_path: Path) -> None:
    assert advice(tmp_path, PIP, "{packages}/psutil.py").endswith(" '.[agent,ical]'")


def test_copy_without_an_installer_gets_no_command(tmp_path: Path) -> None:
    text = advice(tmp_path)
    assert ("run:" in text, "docs/installing.md" in text) == (False, True)
