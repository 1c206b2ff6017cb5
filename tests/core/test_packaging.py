"""The docstrings of all packages, the copies of the manifests, and the exact versions in constraints.txt."""

import re
import subprocess
from pathlib import Path

import pytest

from deploy import copies
from fivespot._version import VERSION
from tests.support.shipped import AGENT_PYTHON, PROJECT, REQUIRED_PYTHON

ROOT = Path(__file__).parents[2]
FOLDERS = ("adapters", "agent", "cli", "core")


def test_every_package_has_a_docstring() -> None:
    for top in FOLDERS:
        for init in (ROOT / top).rglob("__init__.py"):
            assert init.read_text().startswith('"""'), init


@pytest.mark.parametrize("target", copies.COPIES)
def test_copies_equal_their_sources(target: str) -> None:
    found = {path: path.read_bytes() for path in (ROOT.resolve() / target).rglob("*") if path.is_file()}
    wanted = {copy: source.read_bytes() for copy, source in copies.sources(target).items()}
    stale = [path for path in found | wanted if found.get(path) != wanted.get(path)]
    assert stale == [], "edit the files in deploy/, and run `make generate`"


@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="this is no Git clone")
def test_no_symbolic_link_is_committed() -> None:
    command = ["git", "-c", f"safe.directory={ROOT.resolve()}", "ls-files", "--stage"]
    entries = subprocess.check_output(command, cwd=ROOT, text=True).splitlines()
    assert [entry for entry in entries if entry.startswith("120000")] == []


def test_constraints_have_exact_versions_with_hashes() -> None:
    text = (ROOT / "constraints.txt").read_text()
    assert "://" not in text
    pinned = [line for line in text.splitlines() if line and not line.startswith((" ", "#"))]
    assert all("==" in line and line.endswith("\\") for line in pinned)
    names = {line.partition("==")[0] for line in pinned}
    wanted = [*PROJECT["project"]["dependencies"], *PROJECT["dependency-groups"]["dev"]]
    for requirement in wanted:
        name = requirement.partition("=")[0].partition(">")[0].partition("<")[0].partition(";")[0].strip()
        assert name in names, f"{name} is not in constraints.txt: see CONTRIBUTING.md"


def test_manifests_name_the_image_of_this_version() -> None:
    named = (ROOT / "deploy" / "image" / "kustomization.yaml").read_text()
    assert f"newTag: {VERSION}\n" in named


def test_each_range_begins_at_the_tested_version() -> None:
    pinned = dict(re.findall(r"^([\w-]+)==(\S+)", (ROOT / "constraints.txt").read_text(), re.MULTILINE))
    lowest = re.findall(r'"([\w-]+)>=([\d.]+)', (ROOT / "pyproject.toml").read_text())
    assert len(lowest) > len(PROJECT["project"]["dependencies"])
    assert lowest == [(name, pinned[name]) for name, _ in lowest]


def test_each_copy_of_the_required_pythons_agrees() -> None:
    for name, copy in {
        ".github/workflows/build.yaml": f'python-version: "{REQUIRED_PYTHON}"',
        "deploy/Containerfile": f"python:{REQUIRED_PYTHON}-slim",
        "deploy/image/base.sh": f"python{REQUIRED_PYTHON}-venv",
        "agent/packaging/archive.py": f"sys.version_info < ({AGENT_PYTHON.replace('.', ', ')})",
    }.items():
        assert copy in (ROOT / name).read_text(), name
    pages = (ROOT / "README.md", ROOT / "agent/packaging/launcher.sh", *ROOT.glob("docs/*.md"))
    named = re.findall(r"Python (3\.\d+) or later", "".join(map(Path.read_text, pages)))
    assert set(named) == {REQUIRED_PYTHON, AGENT_PYTHON}
