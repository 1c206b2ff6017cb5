"""Find the programs of a node: built from Go modules, or installed with the distribution."""

import os
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

import attrs

from tests.support.gobuild.build import GoModule, required_version
from tests.support.gobuild.errors import ProgramsUnavailable

_FOLDER = Path(__file__).parent
_CNI_FOLDERS = ("/usr/lib/cni", "/opt/cni/bin", "/usr/libexec/cni")


@attrs.frozen(kw_only=True)
class NodePrograms:
    """The programs of a node, and the folders that contain them.

    Attributes:
        kubernetes: the folder of kubelet and kube-scheduler.
        containerd: the folder of containerd, its shim and ctr.
        runc: the program.
        busybox: the program, statically linked. The test images contain nothing else.
        cni: the folder of the CNI plugins.
    """

    kubernetes: Path
    containerd: Path
    runc: Path
    busybox: Path
    cni: Path


def kubernetes_version() -> str:
    """Return the version in go.mod, such as v1.37.2. The control plane has the same version."""
    return required_version(_FOLDER / "kubernetes", "k8s.io/kubernetes")


def modules() -> tuple[GoModule, GoModule]:
    """Return the modules to build: the parts of Kubernetes, and containerd.

    Kubernetes and containerd require different versions of common modules, so each has its own go.mod. The
    control plane has its own, so that a change here does not rebuild the API server.
    """
    version = kubernetes_version()
    stamp = f"-X k8s.io/component-base/version.gitVersion={version}"
    containerd = required_version(_FOLDER / "containerd", "github.com/containerd/containerd/v2")
    return (
        GoModule(
            folder=_FOLDER / "kubernetes",
            group="node-kubernetes",
            programs=("kubelet", "kube-scheduler"),
            flags=("-ldflags", f"-s -w {stamp}"),
            told=f"kubelet and kube-scheduler {version}, once per machine: about 2 minutes on 2 cores",
        ),
        GoModule(
            folder=_FOLDER / "containerd",
            group="node-containerd",
            programs=("containerd", "containerd-shim-runc-v2", "ctr"),
            # Exclude snapshotters that need C libraries, and the C resolver.
            flags=("-tags", "no_btrfs no_devmapper no_zfs netgo osusergo", "-ldflags", "-s -w"),
            told=f"containerd {containerd}, once per machine: about a minute on 2 cores",
        ),
    )


def find_or_build(report: Callable[[str], None]) -> NodePrograms:
    """Return a node's programs, and build them if necessary. That takes minutes; `report` gets progress.

    Raises:
        ProgramsUnavailable: this is no Linux, we are not root, a package is missing, or the build is
            impossible.
    """
    # Check the cheap conditions first, so that a missing package is reported before a build of minutes.
    if sys.platform != "linux":
        raise ProgramsUnavailable(f"a node needs Linux, and this is {sys.platform}")
    if os.geteuid() != 0:
        raise ProgramsUnavailable("a node needs root: kubelet and runc mount, and make cgroups")
    runc, busybox = _installed("runc", "runc"), _installed("busybox", "busybox-static")
    # A dynamically linked program names its loader within the first 4 KiB.
    if b"/ld-" in busybox.read_bytes()[:4096]:
        raise ProgramsUnavailable(
            f"{busybox} wants libraries: install the distribution's package busybox-static"
        )
    cni = _cni_folder()
    kubernetes, containerd = modules()
    return NodePrograms(
        kubernetes=_beside_control_plane(kubernetes) or kubernetes.cached(report),
        containerd=containerd.cached(report),
        runc=runc,
        busybox=busybox,
        cni=cni,
    )


def _beside_control_plane(module: GoModule) -> Path | None:
    """Return FIVESPOT_CONTROL_PLANE if it has these programs: no kubelet may be newer than its server."""
    named = os.environ.get("FIVESPOT_CONTROL_PLANE")
    if named and all(Path(named, program).is_file() for program in module.programs):
        return Path(named).absolute()
    return None


def _installed(program: str, package: str) -> Path:
    if found := shutil.which(program):
        return Path(found).resolve()
    raise ProgramsUnavailable(f"no {program} on this machine: install the distribution's package {package}")


def _cni_folder() -> Path:
    for folder in map(Path, _CNI_FOLDERS):
        if all((folder / plugin).is_file() for plugin in ("ptp", "host-local")):
            return folder
    raise ProgramsUnavailable(
        f"no CNI plugins in {', '.join(_CNI_FOLDERS)}: install the package containernetworking-plugins"
    )
