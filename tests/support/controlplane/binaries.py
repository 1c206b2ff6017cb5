"""Find the control plane's programs: in a folder from the environment, in the cache, or by a build.

`tests.support.gobuild` builds the Go module, and `commands` has the command lines of the programs.
"""

import os
from collections.abc import Callable
from pathlib import Path

from tests.support.gobuild.build import GoModule, required_version
from tests.support.gobuild.errors import ProgramsUnavailable

PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kubectl")


def kubernetes_version() -> str:
    """Return the version in go.mod, such as v1.37.2."""
    return required_version(Path(__file__).parent, "k8s.io/kubernetes")


def module() -> GoModule:
    """Return how to build the programs."""
    version = kubernetes_version()
    major, minor, _ = version.removeprefix("v").split(".", 2)
    package = "k8s.io/component-base/version"
    # Without these flags, the API server reports the version v0.0.0.
    stamps = f"-X {package}.gitVersion={version} -X {package}.gitMajor={major} -X {package}.gitMinor={minor}"
    return GoModule(
        folder=Path(__file__).parent,
        group="controlplane",
        programs=PROGRAMS,
        flags=("-ldflags", f"-s -w {stamps}"),
        # Go names a program after the last element of its path: go.etcd.io/etcd/server/v3 becomes "server".
        named={"server": "etcd"},
        told=f"Kubernetes {version} and etcd, once per machine: about 6 minutes on 2 cores",
    )


def find_or_build(report: Callable[[str], None]) -> Path:
    """Return the folder with all PROGRAMS, and build them if necessary. `report` gets progress lines.

    Raises:
        ProgramsUnavailable: the folder FIVESPOT_CONTROL_PLANE lacks a program, or the build is impossible.
    """
    if named := os.environ.get("FIVESPOT_CONTROL_PLANE"):
        return _complete_or_raise(Path(named))
    # Envtest's own archives lack the controller manager.
    # Ignore such a folder: the user has it for other projects.
    if (assets := os.environ.get("KUBEBUILDER_ASSETS")) and not missing(Path(assets)):
        return Path(assets).absolute()
    return module().cached(report)


def missing(folder: Path) -> list[str]:
    """Return the names in PROGRAMS that are no executable files in `folder`."""
    return [name for name in PROGRAMS if not os.access(folder / name, os.X_OK)]


def _complete_or_raise(folder: Path) -> Path:
    if absent := missing(folder):
        raise ProgramsUnavailable(f"FIVESPOT_CONTROL_PLANE={folder} lacks {', '.join(absent)}")
    return folder.absolute()
