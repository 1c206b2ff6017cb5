"""A kubeconfig with the token of the controller's ServiceAccount, for a controller outside the cluster."""

import asyncio
import base64
import tempfile
from typing import Final

from fivespot.adapters.kube.client.config.context import Context
from fivespot.adapters.kube.client.errors import ApiError, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import SECRETS
from fivespot.adapters.kube.client.service_account import single_context
from fivespot.cli.shared.printing.output import yaml_text
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.errors import FivespotError
from fivespot.core.names import CONTROLLER_TOKEN, SYSTEM_NAMESPACE

_SECRET: Final = f"Secret {SYSTEM_NAMESPACE}/{CONTROLLER_TOKEN}"
_TOKEN_TIMEOUT: Final = 30
"""Seconds in which Kubernetes has to write the token into a new Secret. It takes less than one."""


async def account_kubeconfig(gateway: Gateway, context: Context) -> str:
    """Return a kubeconfig that the server has accepted. It has the cluster of `context`, but not its user.

    Raises:
        FivespotError: there is no token, or the server at this address refuses it.
    """
    data = await _wait_for_token_data(gateway)
    if context.insecure:
        # The context skips TLS verification, but a token that never expires must go only to a verified
        # server. So use the cluster's authority from the Secret.
        authority = data.get("ca.crt")
    else:
        authority = base64.b64encode(context.authority.content).decode()
    cluster = {
        "server": context.server,
        "certificate-authority-data": authority,
        "tls-server-name": context.tls_server_name,
        "proxy-url": context.proxy,
    }
    user = {"token": base64.b64decode(data["token"]).decode()}
    text = yaml_text(single_context({key: value for key, value in cluster.items() if value}, user))
    await _require_accepted(text, context.server)
    return text


async def _wait_for_token_data(gateway: Gateway) -> dict[str, str]:
    for _ in range(_TOKEN_TIMEOUT):
        try:
            secret = await gateway.get(SECRETS, SYSTEM_NAMESPACE, CONTROLLER_TOKEN)
        except NotFound:
            remedy = "5spot manifests --systemd --lend-nodes | kubectl apply -f -"
            raise FivespotError(f"{_SECRET} does not exist; to create it: {remedy}") from None
        data: dict[str, str] = secret.get("data") or {}
        if data.get("token"):
            return data
        await asyncio.sleep(1)
    raise FivespotError(
        f"{_SECRET} has no token after {_TOKEN_TIMEOUT} s; check that kube-controller-manager runs"
    )


async def _require_accepted(kubeconfig: str, server: str) -> None:
    """Send a request with the new kubeconfig, and raise FivespotError if that fails.

    A proxy with its own logins refuses the cluster's tokens. That should fail now, and not later in the
    service.
    """
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(kubeconfig)
        file.flush()
        try:
            async with await Gateway.connect(kubeconfig=file.name) as gateway:
                await gateway.resolve(SCHEDULED_MACHINE.group, SCHEDULED_MACHINE.name)
        except ApiError as error:
            raise FivespotError(
                f"the token of {_SECRET} does not work at {server}: {error.message}; "
                "choose a --context with the address of the API server itself"
            ) from error
