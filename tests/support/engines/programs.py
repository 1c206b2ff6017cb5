"""Install the engines and CoreDNS once per machine, apart from the packages of 5-Spot."""

import re
import shutil
import subprocess
from pathlib import Path

import attrs

from tests.live.shipped_jobs import FOLDER
from tests.support.gobuild.build import Report, cache, only_one
from tests.support.gobuild.errors import ProgramsUnavailable

PACKAGES = {"dask": "distributed", "ray": "ray[default]", "spark": "pyspark"}
_COREDNS = "1.8.4"
_PYTHON = "/usr/bin/python3"
"""Containers mount /usr, and so have only the distribution's Python."""


@attrs.frozen
class EnginePrograms:
    """`environments` has a virtual environment for each engine. `java` is the value of JAVA_HOME."""

    environments: dict[str, Path]
    java: Path
    coredns: Path


def image_name(engine: str) -> str:
    """Return the one image that an engine's example names."""
    (name,) = set(re.findall(r"\bimage(?:: |=)(\S+)", (FOLDER / f"{engine}.yaml").read_text()))
    return name


def find_or_install(report: Report) -> EnginePrograms:
    """Return the programs, and install them if necessary.

    Raises:
        ProgramsUnavailable: a package of the distribution is missing, or an installation has failed.
    """
    java = next(Path("/usr/lib/jvm").glob("java-17-openjdk-*"), None)
    if java is None or not Path("/usr/bin/tini").exists():
        raise ProgramsUnavailable("install the distribution's packages openjdk-17-jre-headless and tini")
    dns = cache() / "engines" / f"coredns-{_COREDNS}"
    conda = ("micromamba", "create", "--yes", "--override-channels", "--channel=conda-forge")
    _install(dns, report, (*conda, "--prefix", dns, f"coredns={_COREDNS}"))
    return EnginePrograms({it: _environment(it, report) for it in PACKAGES}, java, dns / "bin/coredns")


def _environment(engine: str, report: Report) -> Path:
    version = image_name(engine).partition(":")[2].partition("-")[0]
    folder = cache() / "engines" / f"{engine}-{version}"
    pip = (folder / "bin/python", "-m", "pip", "install", "--use-pep517", f"{PACKAGES[engine]}=={version}")
    _install(folder, report, (_PYTHON, "-m", "venv", folder), pip)
    return folder


def _install(folder: Path, report: Report, *commands: tuple[str | Path, ...]) -> None:
    folder.parent.mkdir(parents=True, exist_ok=True)
    with only_one(folder.parent / "lock", report):
        if (folder / ".ready").exists():
            return
        report(f"installing {folder.name}, once per machine")
        shutil.rmtree(folder, ignore_errors=True)
        for command in commands:
            if not shutil.which(command[0]):
                raise ProgramsUnavailable(f"no {command[0]} on this machine")
            done = subprocess.run(command, capture_output=True, text=True, check=False, umask=0o022)
            if done.returncode != 0:
                raise ProgramsUnavailable(f"cannot install {folder.name}: {done.stderr or done.stdout}")
        (folder / ".ready").touch()
