"""What the import contracts cannot say about the folders of `core/decision`."""

import re
from pathlib import Path

from fivespot.core import decision


def test_only_cluster_api_deletes_machines_and_nodes() -> None:
    """With another way of lending, the Node stays registered: its kubelet would not create it again."""
    root = Path(decision.__file__).parent
    deleting = [path for path in root.rglob("*.py") if re.search(r"\bDelete(Node)?\(", path.read_text())]
    assert {path.relative_to(root).parts[0] for path in deleting} == {"cluster_api"}
