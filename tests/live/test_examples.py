"""The examples, the output of `init` and the docs' manifests pass k0smotron's real CRDs, strictly."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.cli.running import EXAMPLES, ROOT, manifests, process, run, written
from tests.support import provider_crds
from tests.support.controlplane.pytest_plugin import StartControlPlane


def on_page(name: str) -> list[dict[str, Any]]:
    blocks = re.findall(r"^```yaml\n(.*?)^```", (ROOT / "docs" / name).read_text(), re.MULTILINE | re.DOTALL)
    return [document for block in blocks for document in yaml.safe_load_all(block)]


def of_k0smotron() -> Iterator[dict[str, Any]]:
    """Return all objects of k0smotron's kinds, also those that machines embed."""
    examples = [found for path in EXAMPLES.glob("*.yaml") for found in yaml.safe_load_all(path.read_text())]
    sheet = "name,address,ssh_user\na,10.0.0.1\nb,b.example.com,ops\n"
    examples += yaml.safe_load_all(process("init", "-", "--cluster", "night", "--overwrite", stdin=sheet).out)
    assert examples[-1]["metadata"]["name"] == "b"
    for document in (
        *examples,
        *on_page("cluster-api.md"),
        *on_page("schedules.md"),
    ):
        spec = document.get("spec", document)
        for part in (document, spec.get("bootstrapSpec", {}), spec.get("infrastructureSpec", {})):
            if ".cluster.x-k8s.io/" in part.get("apiVersion", ""):
                yield {**part, "metadata": {"name": "example"}}


@pytest.mark.usefixtures("real_crds")
def test_k0smotron_accepts_examples_without_warning(start_control_plane: StartControlPlane) -> None:
    plane = start_control_plane()
    provider_crds.install(plane, provider_crds.K0SMOTRON_2)
    objects = list(of_k0smotron())
    kinds = {"K0sWorkerConfig", "RemoteMachine", "RemoteCluster", "K0smotronControlPlane"}
    assert {found["kind"] for found in objects} == kinds
    # A deprecated version is a warning.
    strictly = ("--dry-run=server", "--validate=strict", "--warnings-as-errors")
    plane.kubectl("create", *strictly, "-f", "-", input=manifests(*objects))
    plane.stop()


def test_cluster_api_page_has_no_lint_warning(tmp_path: Path) -> None:
    objects = [document for document in on_page("cluster-api.md") if "kind" in document]
    done = run("lint", "--strict", written(tmp_path, *objects))
    assert done.status == 0, done.out
