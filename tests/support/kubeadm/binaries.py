"""Find or build kubeadm, and the systems of its hosts."""

from pathlib import Path

import attrs

from tests.support import gnome
from tests.support.controlplane import binaries as control_plane
from tests.support.gobuild.build import GoModule, Report, required_version
from tests.support.nodeagent import debian

_PACKAGES = ("runc", "containernetworking-plugins", "iproute2", "iptables")


@attrs.frozen(kw_only=True)
class KubeadmPrograms:
    """The program kubeadm, and the root folders of a Debian 13 without and with GNOME."""

    kubeadm: Path
    server: Path
    desk: Path


def kubernetes_version() -> str:
    """Return the version in go.mod, such as v1.37.2. The control plane has the same version."""
    return required_version(Path(__file__).parent, "k8s.io/kubernetes")


def module() -> GoModule:
    """Return how to build kubeadm."""
    return attrs.evolve(
        control_plane.module(),
        folder=Path(__file__).parent,
        group="kubeadm",
        programs=("kubeadm",),
        named={},
        told=f"kubeadm {kubernetes_version()}, once per machine: about a minute on 2 cores",
    )


def find_or_build(report: Report) -> KubeadmPrograms:
    """Return the programs, and build them if necessary. That takes minutes; `report` gets progress."""
    return KubeadmPrograms(
        kubeadm=module().cached(report) / "kubeadm",
        server=debian.with_packages(_PACKAGES, report),
        desk=debian.with_packages((*gnome.PACKAGES, *_PACKAGES), report),
    )
