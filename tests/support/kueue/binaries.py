"""Find or build Kueue's manager. Its manifests are in Go's module cache."""

from pathlib import Path

from tests.support.clusterapi.binaries import Found, find_manager
from tests.support.gobuild.build import GoModule, Report, required_version

_MODULE = "sigs.k8s.io/kueue"


def module() -> GoModule:
    """Return how to build the manager."""
    folder = Path(__file__).parent
    return GoModule(
        folder=folder,
        group="kueue",
        programs=("kueue",),
        flags=("-ldflags", "-s -w"),
        told=f"Kueue {required_version(folder, _MODULE)}, once per machine: about 5 minutes on 2 cores",
    )


def find_or_build(report: Report) -> Found:
    """Return Kueue's program and manifests; see `find_manager`."""
    return find_manager(module(), _MODULE, "config/components", report)
