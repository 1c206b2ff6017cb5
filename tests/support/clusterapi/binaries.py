"""Find Cluster API's program and CRDs. The program is cached or built; the CRDs are in Go's module cache.

`tests.support.gobuild` builds the Go module, and `manager` runs the program.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

import attrs

from tests.support.gobuild.build import GoModule, Report, required_version
from tests.support.gobuild.errors import ProgramsUnavailable

PROGRAM = "cluster-api-manager"
LOOPBACK = (sys.executable, "-I", str(Path(__file__).with_name("loopback.py")))
"""A command prefix for programs that listen on every interface: it runs them in a network namespace."""

_MODULE = "sigs.k8s.io/cluster-api"


@attrs.frozen
class Found:
    """A manager on this machine, such as that of Cluster API.

    Attributes:
        program: the executable of the manager.
        crds: the folder with the CRDs of the same version.
        webhooks: the file with its webhook configurations.
    """

    program: Path
    crds: Path
    webhooks: Path

    @property
    def clusterctl(self) -> Path:
        """The executable of clusterctl, beside Cluster API's manager."""
        return self.program.with_name("clusterctl")


def cluster_api_version() -> str:
    """Return the version in go.mod, such as v1.14.2."""
    return required_version(Path(__file__).parent, _MODULE)


def module() -> GoModule:
    """Return how to build the core manager and clusterctl."""
    version = cluster_api_version()
    major, minor, _ = version.removeprefix("v").split(".", 2)
    package = f"{_MODULE}/version"
    stamps = f"-X {package}.gitVersion={version} -X {package}.gitMajor={major} -X {package}.gitMinor={minor}"
    return GoModule(
        folder=Path(__file__).parent,
        group="clusterapi",
        programs=(PROGRAM, "clusterctl"),
        flags=("-ldflags", f"-s -w {stamps}"),
        # Go names a program after the last element of its path: sigs.k8s.io/cluster-api/core becomes "core".
        named={"core": PROGRAM},
        told=f"Cluster API {version}, once per machine: about 2 minutes on 2 cores",
    )


def find_or_build(report: Report) -> Found:
    """Return Cluster API's program and manifests; see `find_manager`."""
    return find_manager(module(), _MODULE, "core/config", report)


def find_manager(made: GoModule, source: str, config: str, report: Report) -> Found:
    """Return the first program of `made`, and the manifests in the folder `config` of the Go module `source`.

    A build takes minutes, and `report` gets progress lines.

    Raises:
        ProgramsUnavailable: the build is impossible, the CRDs are missing, or this machine has no network
            namespaces.
    """
    _require_network_namespaces()
    program = made.cached(report) / made.programs[0]
    folder = _module_folder(made, source, report) / config
    return Found(program, folder / "crd" / "bases", folder / "webhook" / "manifests.yaml")


def _require_network_namespaces() -> None:
    """Refuse machines without network namespaces: the manager would be reachable on every interface."""
    nothing = [sys.executable, "-I", "-c", ""]
    done = subprocess.run(
        [*LOOPBACK, "--", *nothing], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    if done.returncode != 0:
        last = (done.stderr.strip().splitlines() or ["no message"])[-1]
        raise ProgramsUnavailable(f"a manager on loopback alone takes Linux and a network namespace: {last}")


def _module_folder(made: GoModule, source: str, report: Report) -> Path:
    """Return the module's folder in Go's cache. Download it if only an earlier build's program is left."""
    done = subprocess.run(
        [made.go(report), "mod", "download", "-json", source],
        cwd=made.folder,
        env={**os.environ, "GOWORK": "off"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode != 0:
        raise ProgramsUnavailable(f"go finds no module {source}: {(done.stdout + done.stderr).strip()}")
    return Path(json.loads(done.stdout)["Dir"])
