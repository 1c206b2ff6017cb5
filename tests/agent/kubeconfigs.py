"""Write a kubeconfig for the agent."""

import json
from pathlib import Path
from typing import Any


def kubeconfig(path: Path, server: str = "https://10.0.0.1", **user: Any) -> str:
    entries = {
        "clusters": [{"name": "a", "cluster": {"server": server}}],
        "users": [{"name": "a", "user": user}],
    }
    contexts = [{"name": "a", "context": {"cluster": "a", "user": "a"}}]
    path.write_text(json.dumps({**entries, "contexts": contexts, "current-context": "a"}))
    return str(path)
