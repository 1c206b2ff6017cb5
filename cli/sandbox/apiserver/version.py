"""The version of Kubernetes that the sandbox reports, for its API server and its kubelets."""

from typing import Final

from fivespot.cli.sandbox.apiserver.errors import Object

KUBERNETES_VERSION: Final = "v1.37.3"

VERSION: Object = {
    "major": "1",
    "minor": "37",
    "gitVersion": f"{KUBERNETES_VERSION}+5spot",
    "gitCommit": "",
    "gitTreeState": "clean",
    "buildDate": "1970-01-01T00:00:00Z",
    "goVersion": "none",
    "compiler": "none",
    "platform": "none",
}
"""The document at /version."""
