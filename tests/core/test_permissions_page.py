"""The permissions in docs/threat-model.md and the RBAC manifests say the same."""

import re

import pytest
import yaml

from tests.cli.running import ROOT
from tests.docs.sections import section


def table(heading: str) -> dict[str, set[str]]:
    """Return the verbs of each resource in the table below a heading of the page."""
    text = section("threat-model.md", heading)
    return {
        name: set(verbs.split(", "))
        for name, verbs in re.findall(r"^\| `(.+?)` \| (.+?) \|", text, re.MULTILINE)
    }


@pytest.mark.parametrize(
    ("heading", "folder"),
    [
        ("Controller", "controller"),
        ("Controller in a child cluster", "child-cluster"),
        ("Provider", "providers"),
    ],
)
def test_page_lists_exactly_what_is_granted(heading: str, folder: str) -> None:
    granted: dict[str, set[str]] = {}
    for role in yaml.safe_load_all((ROOT / "deploy" / folder / "rbac.yaml").read_text()):
        for rule in role.get("rules", ()):
            for group in rule["apiGroups"]:
                for resource in rule["resources"]:
                    name = f"{resource}.{group}" if group else resource
                    granted.setdefault(name, set()).update(rule["verbs"])
    assert table(heading) == granted
