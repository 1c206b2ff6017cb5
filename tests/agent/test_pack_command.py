"""`5spot-agent pack`, and what the archive holds."""

import ast
import os
import re
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from fivespot.agent.main import cli
from fivespot.agent.packaging.archive import PACKAGES
from tests.support.shipped import AGENT_PYTHON, output_of


@pytest.fixture(scope="module")
def archive(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("pack") / "5spot-agent.pyz"
    assert CliRunner().invoke(cli, ["pack", str(path)]).exit_code == 0
    return path


def test_archive_has_only_sources_and_their_licences(archive: Path) -> None:
    with zipfile.ZipFile(archive) as files:
        others = [name for name in files.namelist() if not name.endswith(".py")]
        assert {re.sub(r"^licenses/(\w+)-.*", r"\1", name) for name in others} == {"5spot", *PACKAGES}
        assert all(len(files.read(name)) > 1000 for name in others)
        assert {entry.date_time for entry in files.infolist()} == {(1980, 1, 1, 0, 0, 0)}


def test_archive_has_each_package_that_it_imports(archive: Path) -> None:
    with zipfile.ZipFile(archive) as files:
        held = {name.partition("/")[0] for name in files.namelist()}
        trees = [ast.parse(files.read(name)) for name in files.namelist() if name.startswith("fivespot/")]
    imported = set()
    for node in (node for tree in trees for node in ast.walk(tree)):
        if isinstance(node, ast.Import):
            imported |= {alias.name.partition(".")[0] for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            imported.add(node.module.partition(".")[0])
    assert imported - held - sys.stdlib_module_names == {"psutil", "tzdata"}


def test_archive_has_only_syntax_of_the_oldest_python_of_a_host(archive: Path, tmp_path: Path) -> None:
    """If this fails, add the module to `per-file-target-version` in pyproject.toml."""
    with zipfile.ZipFile(archive) as files:
        files.extractall(tmp_path)
    # F821 finds an annotation with a name that is defined later.
    options = (
        "--isolated",
        "--no-cache",
        "--select=F821",
        f"--target-version=py{AGENT_PYTHON.replace('.', '')}",
    )
    output_of(sys.executable, "-m", "ruff", "check", *options, tmp_path)


@pytest.mark.quick(0)
def test_archive_runs_alone_and_packs_itself(archive: Path, tmp_path: Path) -> None:
    subprocess.run([sys.executable, "-IS", archive, "pack", tmp_path / "again"], check=True)
    assert (tmp_path / "again").read_bytes() == archive.read_bytes()
    shown = subprocess.check_output([sys.executable, "-IS", archive, "run", "-h"], text=True)
    assert "Request this machine back" in shown


@pytest.mark.parametrize("service", ["run", "owner-first"])
def test_service_loads_no_other_command(archive: Path, service: str) -> None:
    command = [sys.executable, "-IS", "-Ximporttime", archive, service, "-h"]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    imported = set(re.findall(r"\| +(\S+)$", done.stderr, re.MULTILINE))
    assert "fivespot.agent.main" not in imported
    assert ("fivespot.agent.daemon.wiring" in imported) is (service == "run")
    assert ("ssl" in imported) is (service == "run")


@pytest.mark.parametrize("file", ["-", "pipe", "."])
def test_only_a_regular_file_is_replaced(file: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    os.mkfifo("pipe")
    assert CliRunner().invoke(cli, ["pack", file]).exit_code == 2


@pytest.mark.quick(0)
def test_link_to_itself_is_replaced(archive: Path, tmp_path: Path) -> None:
    (tmp_path / "loop").symlink_to("loop")
    assert CliRunner().invoke(cli, ["pack", str(tmp_path / "loop")]).exit_code == 0
    assert (tmp_path / "loop").read_bytes() == archive.read_bytes()
