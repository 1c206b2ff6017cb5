"""The docstrings of all packages, the copies of the manifests, and the exact versions in constraints.txt."""

import ast
import re
import subprocess
import tomllib
from pathlib import Path

import pytest

from deploy import copies
from fivespot._version import VERSION
from tests.support.shipped import PYTHONS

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
    declared = tomllib.loads((ROOT / "pyproject.toml").read_text())
    names = {line.partition("==")[0] for line in pinned}
    wanted = [*declared["project"]["dependencies"], *declared["dependency-groups"]["dev"]]
    for requirement in wanted:
        name = requirement.partition("=")[0].partition(">")[0].partition("<")[0].partition(";")[0].strip()
        assert name in names, f"{name} is not in constraints.txt: see CONTRIBUTING.md"


def test_manifests_name_the_image_of_this_version() -> None:
    named = (ROOT / "deploy" / "image" / "kustomization.yaml").read_text()
    assert f"newTag: {VERSION}\n" in named


def test_no_except_star_raises_a_new_error() -> None:
    """Python wraps that error in a group before 3.11.4, and Debian 12 has 3.11.2."""
    sources = (path for top in FOLDERS for path in (ROOT / top).rglob("*.py"))
    for path in (path for path in sources if "except*" in path.read_text()):
        blocks = (node for node in ast.walk(ast.parse(path.read_text())) if isinstance(node, ast.TryStar))
        inside = (node for block in blocks for handler in block.handlers for node in ast.walk(handler))
        assert [node.lineno for node in inside if isinstance(node, ast.Raise) and node.exc] == [], path


def test_each_copy_of_the_promised_pythons_agrees() -> None:
    oldest, newest = PYTHONS[0], PYTHONS[-1]
    for name, copy in {
        "pyproject.toml": f'requires-python = ">={oldest}"',
        ".github/workflows/build.yaml": f'python: ["{oldest}", "{newest}"]',
        "agent/packaging/archive.py": f"sys.version_info < ({oldest.replace('.', ', ')})",
    }.items():
        assert copy in (ROOT / name).read_text(), name
    pages = (
        ROOT / "README.md",
        ROOT / "tests/README.md",
        ROOT / "agent/packaging/launcher.sh",
        *ROOT.glob("docs/*.md"),
    )
    ranges = re.findall(r"Python (3\.\d+ (?:to 3\.\d+|or later))", "".join(map(Path.read_text, pages)))
    assert set(ranges) == {f"{oldest} to {newest}", f"{oldest} or later"}
