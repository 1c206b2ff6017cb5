"""The permissions in docs/threat-model.md and the RBAC manifests say the same."""

import pytest
import yaml

from tests.cli.running import ROOT
from tests.core.permission_tables import table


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
