"""The server that a stored PrometheusSpotSchedule may name itself: `url`, `tls`, `bearerTokenSecretRef`.

Stored format 1 has these fields. The URL is only compared with the operator's.
The provider never calls it, and reads no Secret (ADR/0028).
"""

import shlex
from typing import Final

import attrs

from fivespot.core.api.machine_spec import SecretKeyReference
from fivespot.core.api.schema import Bounds, prop

CREDENTIAL_FIELDS: Final = ("tls", "bearerTokenSecretRef")


@attrs.frozen(kw_only=True)
class PrometheusTls:
    """Deprecated: how the server is verified."""

    ca_secret_ref: SecretKeyReference | None = prop("Secret with the CA certificate.", default=None)
    server_name: str | None = prop(
        "Name in the server's certificate.", default=None, bounds=Bounds(max_length=253)
    )


@attrs.frozen(kw_only=True)
class OwnServer:
    """A schedule's own server and credentials. `PrometheusSpec` inherits these fields."""

    url: str | None = prop(
        "Deprecated. The schedule is Ready only if this is the provider's `--prometheus-url`.",
        default=None,
        bounds=Bounds(
            pattern=r"^https?://[^/?#@\x00-\x20]+(/[^?#\x00-\x20]*)?$",
            max_length=2048,
            states="an http or https URL without credentials",
            remedy="leave it out, or write the base URL of Prometheus, http or https, without credentials",
        ),
    )
    tls: PrometheusTls | None = prop(
        "Deprecated: use the provider's `--prometheus-ca-file`. With this field, the schedule is not Ready.",
        default=None,
    )
    bearer_token_secret_ref: SecretKeyReference | None = prop(
        "Deprecated: use the provider's `--prometheus-token-file`. With this field, "
        "the schedule is not Ready.",
        default=None,
    )

    def flags(self) -> str:
        """Return the flags of `5spot provider run` that replace the fields; empty if no field is set."""
        tls = self.tls or PrometheusTls()
        flags = [f"--prometheus-url {shlex.quote(self.url)}"] if self.url else []
        for flag, secret in (("token", self.bearer_token_secret_ref), ("ca", tls.ca_secret_ref)):
            if secret is not None:
                flags.append(f"--prometheus-{flag}-file FILE (key {secret.key} of Secret {secret.name})")
        if tls.server_name:
            flags.append(f"{tls.server_name} as the host in --prometheus-url")
        return ", ".join(flags)

    def refusal(self, server: str = "") -> str:
        """Return why the provider refuses this schedule, with the remedy; empty if it runs the query.

        `server` is the provider's `--prometheus-url`.
        """
        are_set = (self.tls not in (None, PrometheusTls()), self.bearer_token_secret_ref is not None)
        credential_fields = " and ".join(
            f"spec.{name}" for name, is_set in zip(CREDENTIAL_FIELDS, are_set, strict=True) if is_set
        )
        remedy = f"the operator starts the provider with {self.flags()}"
        if credential_fields:
            return f"a schedule cannot have its own credentials: {remedy}; then remove {credential_fields}"
        if self.url and self.url.rstrip("/") != server.rstrip("/"):
            return f"spec.url is not the provider's Prometheus server: {remedy}"
        return ""
