"""Find k0s and k0smotron by the paths in the environment, and prepare the programs that k0s runs.

As a program, this module fails if a path is missing.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import attrs

from tests.support.gobuild.build import Report
from tests.support.gobuild.errors import ProgramsUnavailable
from tests.support.nodeagent import debian

_ROOT = Path(__file__).parents[3]
_PACKAGES = (
    *("openssh-server", "containerd", "runc", "containernetworking-plugins"),
    *("iptables", "iproute2", "busybox-static"),
)
_TOOLS = {
    "javac": "default-jdk-headless",
    "ssh-copy-id": "openssh-client",
    "systemd-nspawn": "systemd-container",
}
_VARIABLES = {
    "FIVESPOT_K0S": ("the program k0s", shutil.which),
    "FIVESPOT_K0SMOTRON": ("the manager of k0smotron", shutil.which),
    "FIVESPOT_K0SMOTRON_CONFIG": (
        "the folder config/ of k0smotron's repository",
        lambda path: (path / "clusterapi").is_dir(),
    ),
}


@attrs.frozen(kw_only=True)
class K0sPrograms:
    """The programs of a site with k0s.

    Attributes:
        version: of k0s, such as v1.34.2+k0s.0.
        k0smotron_config: the folder with k0smotron's CRDs and webhooks.
        kubernetes: a conda environment with the Kubernetes of that k0s.
        java: the home folder of a JDK.
        system: the root folder of the hosts.
    """

    k0s: Path
    version: str
    k0smotron: Path
    k0smotron_config: Path
    kubernetes: Path
    java: Path
    system: Path


def _missing() -> str:
    """Return what this machine lacks, and what to do; empty if it lacks nothing."""
    steps = [] if os.geteuid() == 0 else ["run the tests as root"]
    for name, (meaning, is_right) in _VARIABLES.items():
        if not (value := os.environ.get(name)):
            steps.append(f"set {name} to {meaning}")
        elif not is_right(Path(value).resolve()):
            steps.append(f"{name}={value} is not {meaning}")
    steps += [f"install {package}" for tool, package in _TOOLS.items() if not shutil.which(tool)]
    return f'{"; ".join(steps)}. See "The real k0smotron and k0s" in tests/README.md' if steps else ""


def find(report: Report) -> K0sPrograms:
    """Return the programs. The first call on a machine takes minutes; `report` gets progress."""
    if problem := _missing():
        raise ProgramsUnavailable(problem)
    k0s, k0smotron, config = (Path(os.environ[name]).resolve() for name in _VARIABLES)
    version = _output_of(k0s, "version")
    if not (minor := re.fullmatch(r"v(\d+\.\d+)\.\d+\+k0s\.\d+", version)):
        raise ProgramsUnavailable(f"`{k0s} version` prints {version!r}, not a version such as v1.34.2+k0s.0")
    kubernetes = f"build/kubernetes-{minor[1]}"
    _output_of("make", "--directory", _ROOT, f"{kubernetes}/.ready")
    return K0sPrograms(
        k0s=k0s,
        version=version,
        k0smotron=k0smotron,
        k0smotron_config=config,
        kubernetes=(_ROOT / kubernetes).resolve(),
        java=Path(shutil.which("javac")).resolve().parents[1],
        system=debian.with_packages(_PACKAGES, report),
    )


def _output_of(*command: str | Path) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ProgramsUnavailable(f"{command[0]} failed: {done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout.strip()


if __name__ == "__main__":
    if lacking := _missing():
        sys.exit(f"These tests need the real k0s and k0smotron: {lacking}.")
