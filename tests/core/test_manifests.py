"""What Kubernetes 1.30 and installers need in deploy/. `make test-oldest` asks the real API server."""

import re
from pathlib import Path

import pytest
import yaml

from fivespot.core.api.kinds import KINDS, crd

DEPLOY = Path(__file__).parents[2] / "deploy"
RESERVED_IN_CEL = (
    "as|break|const|continue|else|false|for|function|if|import|in|let|"
    "loop|namespace|null|package|return|true|var|void|while"
)


@pytest.mark.quick(0)
def test_names_of_services_begin_with_a_letter() -> None:
    files = (
        path
        for path in DEPLOY.rglob("*.yaml")
        if {"ansible", "crds", "chart"}.isdisjoint(path.relative_to(DEPLOY).parts)
    )
    documents = (found for path in files for found in yaml.safe_load_all(path.read_text()))
    names = [found["metadata"]["name"] for found in documents if found.get("kind") == "Service"]
    assert names
    assert [name for name in names if not name[0].isalpha()] == []


def test_rules_escape_the_reserved_words_of_cel() -> None:
    unescaped = re.compile(rf"\b(?:self|oldSelf)[\w.?]*[.?](?:{RESERVED_IN_CEL})\b")
    for kind in KINDS:
        assert unescaped.findall(str(crd(kind))) == [], kind.name


def test_helm_flux_and_argo_cd_are_told_to_keep_crds() -> None:
    for kind in KINDS:
        found = crd(kind)["metadata"]["annotations"]
        assert found["helm.sh/resource-policy"] == "keep"
        assert found["kustomize.toolkit.fluxcd.io/prune"] == "disabled"
        assert set(found["argocd.argoproj.io/sync-options"].split(",")) >= {"Prune=false", "Delete=false"}
