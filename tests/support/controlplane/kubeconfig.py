"""Render a kubeconfig that contains its certificates and keys, so that it also works in a Secret."""

import json
from base64 import b64encode

from fivespot.cli.sandbox.apiserver.certs import Credential

_TEMPLATE = """\
apiVersion: v1
kind: Config
clusters:
- name: test
  cluster:
    server: {server}
    certificate-authority-data: {authority}
users:
- name: {user}
  user:
    client-certificate-data: {certificate}
    client-key-data: {key}
contexts:
- name: test
  context:
    cluster: test
    user: {user}
current-context: test
"""


def render(*, server: str, authority: bytes, user: str, credential: Credential) -> str:
    """Return a kubeconfig as YAML, for one cluster at the URL `server` and one user."""
    return _TEMPLATE.format(
        server=server,
        authority=b64encode(authority).decode(),
        # User names contain colons, so quote them. A JSON string is a valid YAML string.
        user=json.dumps(user),
        certificate=b64encode(credential.certificate).decode(),
        key=b64encode(credential.key).decode(),
    )
