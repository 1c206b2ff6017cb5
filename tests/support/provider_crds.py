"""The real CRDs of Cluster API's providers, from the folder FIVESPOT_PROVIDER_CRDS (see tests/README.md).

They have no conversion webhooks here, so write their objects in the version that is stored.
As a program, this module fails if some are missing.
"""

import os
import sys
from pathlib import Path
from typing import Final

import pytest

from tests.support.controlplane.controlplane import ControlPlane

K0SMOTRON_1, K0SMOTRON_2, METAL3, TINKERBELL = "k0smotron-v1", "k0smotron-v2", "metal3", "tinkerbell"
"""How the name of each provider's folder begins. A cluster can have only one k0smotron."""

_VARIABLE: Final = "FIVESPOT_PROVIDER_CRDS"
_CONTRACTS: Final = {
    METAL3: ("cluster.x-k8s.io/v1beta1=v1beta1", "cluster.x-k8s.io/v1beta2=v1beta2"),
    TINKERBELL: ("cluster.x-k8s.io/v1beta1=v1beta1", "cluster.x-k8s.io/v1beta2=v1beta1"),
}
"""Labels that these providers add only in their releases."""


@pytest.fixture(scope="session")
def real_crds() -> None:
    """Skips a test without the CRDs before its servers start."""
    folder(K0SMOTRON_2)


def _find(provider: str) -> Path | None:
    root = os.environ.get(_VARIABLE)
    files = sorted(Path(root).resolve().glob(f"{provider}*/*.yaml")) if root else []
    return files[-1].parent if files else None


def _missing() -> str:
    """Return which CRDs are missing, and what to do; empty if none is."""
    absent = [f"{name}*/" for name in (K0SMOTRON_1, K0SMOTRON_2, METAL3, TINKERBELL) if not _find(name)]
    root = os.environ.get(_VARIABLE)
    why = (
        f"{_VARIABLE}={root} has no YAML files in {', '.join(absent)}" if root else f"{_VARIABLE} is not set"
    )
    return f'{why}. "The CRDs of providers" in tests/README.md says where to get them' if absent else ""


def folder(provider: str) -> Path:
    """Return the folder with a provider's CRDs. Without it, skip the test."""
    return _find(provider) or pytest.skip(f"not with the real CRDs of providers: {_missing()}")


def install(plane: ControlPlane, *providers: str) -> None:
    """Install the CRDs of these providers, and wait until they are served."""
    for provider in providers:
        # Apply on the server: some CRDs are too long for the annotation that a client-side apply adds.
        options = ("--server-side", "--force-conflicts", "--validate=false", "--output=name")
        names = plane.kubectl("apply", *options, "-f", str(folder(provider))).split()
        if labels := _CONTRACTS.get(provider):
            plane.kubectl("label", "--overwrite", *names, *labels)
        plane.wait_for_definitions(*names)


if __name__ == "__main__":
    if problem := _missing():
        sys.exit(f"A release needs the CRDs of providers: {problem}. `.ci/run` runs without them.")
