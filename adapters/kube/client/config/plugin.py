"""The exec plugin of a kubeconfig: how to start it, and how to read its output. `login.py` runs it.

The protocol: kubernetes.io/docs/reference/config-api/client-authentication.v1.
"""

import base64
import json
import os
from collections.abc import Mapping
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.config.files import Entry, parse_entry
from fivespot.adapters.kube.client.errors import NoCluster
from fivespot.core.texts.phrases import is_one_word, one_line
from fivespot.core.times.instant import parse_instant

_GROUP: Final = "client.authentication.k8s.io"
_DEFAULT_MODES: Final = {f"{_GROUP}/v1": "", f"{_GROUP}/v1beta1": "IfAvailable"}
_MODES: Final = ("Never", "IfAvailable", "Always")
_CLUSTER_INFO_FIELDS: Final = (
    "server",
    "tls-server-name",
    "insecure-skip-tls-verify",
    "proxy-url",
    "disable-compression",
)


@attrs.frozen(kw_only=True, repr=False)
class Issued:
    """The credentials from one run of a plugin: a token, a PEM certificate with its key, or both."""

    token: str
    certificate: bytes
    key: bytes
    expires: datetime | None


@attrs.frozen(kw_only=True, repr=False)
class Plugin:
    """A program that prints credentials.

    Attributes:
        entry: the field `exec`.
        command: the program and its arguments.
        variables: the variables that are added to the plugin's environment.
        mode: `interactiveMode`.
        spec: the spec of the ExecCredential in $KUBERNETES_EXEC_INFO, without `interactive`.
    """

    entry: Entry
    command: tuple[str, ...]
    variables: Mapping[str, str]
    mode: str
    spec: Mapping[str, Any]

    def interactive(self) -> bool:
        """Whether the plugin gets standard input. Raise NoCluster if it needs a terminal, and has none."""
        if self.mode == "Always" and not os.isatty(0):
            raise self.entry.invalid_field_error(
                "interactiveMode", "it is Always; run the command on a terminal"
            )
        return self.mode != "Never" and os.isatty(0)

    def environment(self) -> dict[str, str]:
        """Return our own variables, those from the kubeconfig, and the request in $KUBERNETES_EXEC_INFO."""
        spec = {**self.spec, "interactive": self.interactive()}
        info = json.dumps(
            {"kind": "ExecCredential", "apiVersion": self.entry.text("apiVersion"), "spec": spec},
            separators=(",", ":"),
        )
        return {**os.environ, **self.variables, "KUBERNETES_EXEC_INFO": info}

    def _error(self, how: str) -> NoCluster:
        return self.entry.invalid_field_error("command", f"{self.command[0]} {how}")

    def _not_a_credential_error(self) -> NoCluster:
        return self._error("did not print an ExecCredential in JSON or YAML; run it to see its output")

    def not_started_error(self, error: OSError) -> NoCluster:
        """Return the error for a program that cannot be started."""
        hint = one_line(self.entry.text("installHint")) or "install it, or correct the kubeconfig"
        return self._error(f"cannot be started: {error.strerror}; {hint}")

    def parse_credentials(self, status: int, output: bytes) -> Issued:
        """Parse the ExecCredential that an exec plugin has printed, and return its credentials.

        Raise NoCluster if the exit `status` is not 0, or if `output` has no usable credentials.
        """
        if status:
            raise self._error(f"ended with exit status {status}; see its own message, or log in again")
        version = self.entry.text("apiVersion")
        try:
            credential = parse_entry(output, file="")  # client-go reads JSON and YAML here, too
            fields = credential.part("status")
            expires = fields.text("expirationTimestamp")
            issued = Issued(
                token=fields.text("token").strip(),
                certificate=fields.text("clientCertificateData").encode(),
                key=fields.text("clientKeyData").encode(),
                expires=parse_instant(expires) if expires else None,
            )
        except (ValueError, NoCluster):
            raise self._not_a_credential_error() from None
        if not credential.fields:
            raise self._not_a_credential_error()
        if credential.fields.get("apiVersion") != version:
            raise self._error(f"did not answer in {version}; update it, or correct apiVersion")
        is_paired = bool(issued.certificate) == bool(issued.key)
        is_empty = not issued.token and not issued.key
        if is_empty or not is_paired or not is_one_word(issued.token):
            raise self._error("printed neither a token nor a certificate with its key; log in again")
        return issued


def plugin_of(user: Entry, cluster: Entry, authority: bytes) -> Plugin | None:
    """Return the exec plugin of a kubeconfig's user; None if it has none.

    With `provideClusterInfo`, the plugin gets the fields of `cluster` and its CA certificates, `authority`.
    Raise NoCluster if kubectl would refuse the fields.
    """
    if user.fields.get("exec") is None:
        return None
    entry = user.part("exec")
    program = entry.text("command")
    version = entry.text("apiVersion")
    if not program:
        raise entry.invalid_field_error("command", "name the program")
    if version not in _DEFAULT_MODES:
        raise entry.invalid_field_error("apiVersion", f"write {' or '.join(_DEFAULT_MODES)}")
    mode = entry.text("interactiveMode") or _DEFAULT_MODES[version]
    if mode not in _MODES:
        raise entry.invalid_field_error("interactiveMode", f"write one of {', '.join(_MODES)}")
    variables = {item.text("name"): item.text("value") for item in entry.parts("env")}
    if any(not name or "=" in name for name in variables):
        raise entry.invalid_field_error("env", "give each variable a name without '='")
    # A relative path starts in the kubeconfig's folder. A bare name is searched in $PATH.
    if os.sep in program:
        program = str(entry.path("command"))
    return Plugin(
        entry=entry,
        command=(program, *entry.texts("args")),
        variables=variables,
        mode=mode,
        spec={"cluster": _cluster_info(cluster, authority)} if entry.flag("provideClusterInfo") else {},
    )


def _cluster_info(cluster: Entry, authority: bytes) -> Any:
    """Return `spec.cluster` of the ExecCredential."""
    info = {field: cluster.fields[field] for field in _CLUSTER_INFO_FIELDS if cluster.fields.get(field)}
    if authority:
        info["certificate-authority-data"] = base64.b64encode(authority).decode()
    extensions = {item.text("name"): item.fields.get("extension") for item in cluster.parts("extensions")}
    try:
        # The plugin gets this as JSON, so the round trip refuses other YAML values now, such as a date.
        return json.loads(json.dumps({**info, "config": extensions.get(f"{_GROUP}/exec")}))
    except (TypeError, ValueError, RecursionError):
        raise cluster.invalid_field_error("extensions", "write only values that JSON has") from None
