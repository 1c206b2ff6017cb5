"""Checks a kubeconfig from a Secret: it may have only inline credentials and an https server.

A tenant of the management cluster writes these Secrets, and a kubeconfig can name programs and files. So only
fields known to be harmless are accepted. Messages never repeat a value: it may be a credential.

The functions are pure. The operator's own kubeconfig may have all that kubectl supports: see `config/`.
"""

import base64
from collections.abc import Mapping
from typing import Any
from urllib.parse import unquote, urlsplit

import yaml

from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.client.service_account import single_context
from fivespot.adapters.network.addresses import LOCAL_ADDRESS_TEXT, is_local
from fivespot.core.errors import FivespotError
from fivespot.core.texts.phrases import is_one_word

MAX_BYTES = 256 * 1024
"""A kubeconfig has a few KB. A Secret may have 1 MiB, and to parse that as YAML takes seconds."""

_WRITE_KUBECONFIG_REMEDY = "write a kubeconfig, such as the output of kubectl config view --raw"
_INLINE_VALUE_REMEDY = "put the value itself into the kubeconfig"
_CLUSTER_REFUSED = {
    "certificate-authority": (
        f"file paths are not allowed; {_INLINE_VALUE_REMEDY}, as certificate-authority-data"
    ),
    "insecure-skip-tls-verify": "name the server's authority in certificate-authority-data instead",
    "proxy-url": "proxies are not supported: the API server must be reachable directly",
}
_USER_REFUSED = {
    "exec": "programs are not allowed; use a token or a client certificate",
    "auth-provider": "use a token or a client certificate",
    "tokenFile": f"file paths are not allowed; {_INLINE_VALUE_REMEDY}, as token",
    "client-certificate": f"file paths are not allowed; {_INLINE_VALUE_REMEDY}, as client-certificate-data",
    "client-key": f"file paths are not allowed; {_INLINE_VALUE_REMEDY}, as client-key-data",
    "username": "Kubernetes has no passwords since 1.19; use a token or a client certificate",
    "password": "Kubernetes has no passwords since 1.19; use a token or a client certificate",
}
_CLUSTER_FIELDS = {
    "server",
    "certificate-authority-data",
    "tls-server-name",
    "disable-compression",
    "extensions",
}
_USER_FIELDS = {"token", "client-certificate-data", "client-key-data", "extensions"}


type Entry = tuple[str, Mapping[str, Any]]
"""The position of an entry in a kubeconfig, such as `users[0].user`, and its fields."""


class KubeconfigRejected(FivespotError):  # noqa: N818 - the design's public name
    """A kubeconfig from a Secret is refused.

    Attributes:
        field: path of the refused field, such as `users[0].user.exec`; empty for the whole text.
        remedy: what to write instead, as one sentence without a full stop.
    """

    def __init__(self, field: str, remedy: str) -> None:
        super().__init__(field, remedy)
        self.field = field
        self.remedy = remedy

    def __str__(self) -> str:
        return f"kubeconfig {self.field or '(the whole text)'} is refused: {self.remedy}"


def inline_kubeconfig(text: str, *, allow_local: bool) -> Object:
    """Return a kubeconfig with the cluster and the user of the current context, and with checked fields only.

    Host names are not resolved here. `gateway` checks their addresses when it connects.

    Args:
        text: YAML or JSON.
        allow_local: whether the server may be localhost, a link-local address or a cloud's metadata service.

    Raises:
        KubeconfigRejected: a field is refused.
    """
    config = _parse(text)
    context_path, context = _current_context(config)
    cluster_path, cluster = _entry_named(config, "cluster", context.get("cluster"), f"{context_path}.cluster")
    user_path, user = _entry_named(config, "user", context.get("user"), f"{context_path}.user")
    _refuse_other_fields(cluster_path, cluster, _CLUSTER_FIELDS, _CLUSTER_REFUSED)
    _refuse_other_fields(user_path, user, _USER_FIELDS, _USER_REFUSED)
    _check_server(f"{cluster_path}.server", cluster.get("server"), allow_local=allow_local)
    if name := cluster.get("tls-server-name"):
        _require_one_word(f"{cluster_path}.tls-server-name", name)
    kept_cluster = {field: cluster[field] for field in ("server", "tls-server-name") if cluster.get(field)}
    kept_cluster |= _checked_pem_field(cluster_path, cluster, "certificate-authority-data", "CERTIFICATE")
    kept_user = _credentials(user_path, user)
    return single_context(kept_cluster, kept_user)


def _parse(text: str) -> Mapping[str, Any]:
    if len(text.encode(errors="surrogatepass")) > MAX_BYTES:
        raise KubeconfigRejected(
            "", f"it is larger than {MAX_BYTES} bytes; keep only the cluster and the user that are used"
        )
    try:
        config = yaml.safe_load(text)
    # For some values, such as impossible dates, PyYAML raises ValueError and others instead of YAMLError.
    except (yaml.YAMLError, ValueError, TypeError, AttributeError, KeyError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        where = f" at line {mark.line + 1}" if mark is not None else ""
        raise KubeconfigRejected("", f"it is not YAML{where}; {_WRITE_KUBECONFIG_REMEDY}") from error
    if not isinstance(config, Mapping):
        raise KubeconfigRejected("", f"it is not a mapping; {_WRITE_KUBECONFIG_REMEDY}")
    return config


def _current_context(config: Mapping[str, Any]) -> Entry:
    name = config.get("current-context")
    if not name:
        contexts = config.get("contexts")
        if not isinstance(contexts, list) or len(contexts) != 1 or not isinstance(contexts[0], Mapping):
            raise KubeconfigRejected("current-context", "name the context to use")
        name = contexts[0].get("name")
    return _entry_named(config, "context", name, "current-context")


def _entry_named(config: Mapping[str, Any], singular: str, name: object, referrer: str) -> Entry:
    """Return the cluster, user or context (`singular`) of this name; else blame the field `referrer`."""
    plural = f"{singular}s"
    entries = config.get(plural)
    if not isinstance(entries, list):
        raise KubeconfigRejected(plural, f"write a list of named {plural}")
    for number, entry in enumerate(entries):
        if isinstance(entry, Mapping) and isinstance(name, str) and name and entry.get("name") == name:
            where = f"{plural}[{number}].{singular}"
            value = entry.get(singular)
            if not isinstance(value, Mapping):
                raise KubeconfigRejected(where, "write a mapping")
            return where, value
    raise KubeconfigRejected(referrer, f"name one of the entries of {plural}")


def _refuse_other_fields(
    where: str, entry: Mapping[str, Any], allowed: set[str], remedies: Mapping[str, str]
) -> None:
    for field, content in entry.items():
        # kubectl writes these values for fields that are not set.
        if field in allowed or content in (None, "", False, {}, []):
            continue
        remedy = remedies.get(str(field), "it is not one of the fields that are used here; leave it out")
        raise KubeconfigRejected(f"{where}.{str(field)[:60]}", remedy)


def _require_one_word(where: str, value: object) -> str:
    if not isinstance(value, str) or not is_one_word(value):
        raise KubeconfigRejected(where, "write one word of printable ASCII")
    return value


def _credentials(where: str, user: Mapping[str, Any]) -> Object:
    kept = _checked_pem_field(where, user, "client-certificate-data", "CERTIFICATE")
    kept |= _checked_pem_field(where, user, "client-key-data", "PRIVATE KEY")
    if len(kept) == 1:  # only the certificate, or only its key
        missing = "client-key-data" if "client-certificate-data" in kept else "client-certificate-data"
        raise KubeconfigRejected(
            f"{where}.{missing}", "a client certificate needs both its certificate and its key"
        )
    if token := user.get("token"):
        # `kubectl create token | base64` leaves a newline at the end.
        kept["token"] = _require_one_word(
            f"{where}.token", token.strip() if isinstance(token, str) else token
        )
    if not kept:
        raise KubeconfigRejected(where, "give a token, or client-certificate-data and client-key-data")
    return kept


def _checked_pem_field(where: str, entry: Mapping[str, Any], field: str, label: str) -> Object:
    """Return `{field: base64}` for an unencrypted PEM of the type `label`; empty if the field is not set."""
    content = entry.get(field)
    if not content:
        return {}
    remedy = f"write base64 of a PEM {label}"
    if not isinstance(content, str):
        raise KubeconfigRejected(f"{where}.{field}", remedy)
    try:
        pem = base64.b64decode("".join(content.split()), validate=True)
    except ValueError as error:
        raise KubeconfigRejected(f"{where}.{field}", remedy) from error
    if not pem.lstrip().startswith(b"-----BEGIN ") or label.encode() not in pem:
        raise KubeconfigRejected(f"{where}.{field}", remedy)
    if b"ENCRYPTED" in pem:
        # OpenSSL would ask for the password on the terminal.
        raise KubeconfigRejected(f"{where}.{field}", "the key has a password; write it without one")
    return {field: base64.b64encode(pem).decode()}


def _check_server(where: str, server: object, *, allow_local: bool) -> None:
    remedy = "write an address such as https://api.example.com:6443"
    try:
        parts = urlsplit(_require_one_word(where, server))
        host = parts.hostname
        _ = parts.port  # raises ValueError for an invalid port
    except ValueError as error:
        raise KubeconfigRejected(where, remedy) from error
    if parts.scheme != "https":
        raise KubeconfigRejected(where, f"only https is used; {remedy}")
    if not host or parts.username is not None or parts.query or parts.fragment:
        raise KubeconfigRejected(where, remedy)
    # A proxy may decode a host such as 127.0.0.%31.
    if not allow_local and (is_local(host) or is_local(unquote(host))):
        raise KubeconfigRejected(where, f"it is {LOCAL_ADDRESS_TEXT}; --allow-local-child permits that")
