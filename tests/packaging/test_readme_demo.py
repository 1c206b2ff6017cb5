"""The installation of the quick start, typed in a copy of the checkout with the real pipx and uv."""

import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest

from tests.cli.running import ROOT
from tests.docs import sections
from tests.docs.pages import commands
from tests.support.shipped import copy_sources, output_of, python_folder

pytestmark = pytest.mark.ci(0)

(INSTALL,) = sections.commands("trial.md", "Prerequisites")
VERDICT = next(it for it in sections.commands("../README.md", "Dry run") if "--at" in it)
FREEZE = ROOT / "tests/releases/samples/inputs/lectures.ics"


def shell_in(checkout: Path, home: Path, tools: Path) -> dict[str, Any]:
    folders = (home / ".local/bin", tools.parents[1] / "uv/bin", python_folder(home / "python"), "/usr/bin")
    path = os.pathsep.join(map(str, folders))
    own = {name: value for name, value in os.environ.items() if not name.startswith(("XDG_", "PYTHON"))}
    return {"cwd": checkout, "env": own | {"HOME": str(home), "PATH": path, "UV_PYTHON_DOWNLOADS": "never"}}


@pytest.mark.parametrize("install", INSTALL.split("# or:"), ids=["pipx", "uv"])
def test_demo_runs_and_an_extra_can_be_added(install: str, tools: Path, tmp_path: Path) -> None:
    checkout, home = copy_sources(tmp_path / "5-spot"), tmp_path / "home"
    shutil.copy(FREEZE, checkout / "freeze.ics")
    shell = shell_in(checkout, home, tools)

    output_of("bash", "-c", install, **shell)
    assert "default/desk-7" in output_of("bash", "-c", VERDICT, **shell)
    assert "EmergencyRemove" in output_of("bash", "-c", "5spot sandbox", **shell)

    (calendar,) = (it for it in commands((ROOT / "docs/schedules.md").read_text()) if "freeze.ics" in it)
    calendar = calendar.replace("2027", "2026")
    refused = subprocess.run(("bash", "-c", calendar), capture_output=True, text=True, check=False, **shell)
    (advice,) = re.findall("run: (.*)", refused.stderr)
    output_of("bash", "-c", advice, **shell)
    output_of("bash", "-c", f"{calendar} && 5spot lint no-freeze.yaml", **shell)


@pytest.mark.parametrize(
    "install",
    [
        "python3 -m venv ~/.local && ~/.local/bin/pip install --no-compile --editable .",
        "pipx install --python python3.15 --editable .",
        "uv tool install --editable .",
        "uv venv ~/.local && uv pip install --python ~/.local/bin/python --editable .",
    ],
    ids=["pip", "pipx", "uv tool", "uv venv"],
)
def test_added_extra_keeps_an_editable_installation(install: str, tools: Path, tmp_path: Path) -> None:
    checkout = copy_sources(tmp_path / "5-spot")
    shell = shell_in(checkout, tmp_path / "home", tools)
    output_of("bash", "-c", install, **shell)

    calendar = f"5spot calendar --ics {FREEZE} --name freeze --years 2026"
    refused = subprocess.run(("bash", "-c", calendar), capture_output=True, text=True, check=False, **shell)
    (advice,) = re.findall("run: (.*)", refused.stderr)
    output_of("bash", "-c", f"{advice} && {calendar}", **shell)
    with (checkout / "src/fivespot/_version.py").open("a") as file:
        file.write('VERSION = "99.0.0"\n')
    assert "99.0.0" in output_of("bash", "-c", "5spot --version", **shell)
