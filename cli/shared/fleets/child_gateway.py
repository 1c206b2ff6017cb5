"""Connect a command to a child cluster."""

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import SECRETS
from fivespot.adapters.kube.control.machine.children import ChildKey
from fivespot.adapters.kube.control.machine.secrets import SecretMissing, text_in
from fivespot.adapters.kube.control.streams import secret_stream


async def child_gateway(management: Gateway, key: ChildKey, *, allow_local: bool) -> Gateway:
    """Return a client for a child cluster, from the kubeconfig in its Secret, as the controller would.

    Like the controller, list only this Secret, because the account may have no right on others. Raise
    SecretMissing if the Secret or its key does not exist.
    """
    stream = secret_stream(key.namespace, key.secret)
    listed = await management.list(SECRETS, key.namespace, field_selector=stream.fields)
    for secret in listed.each():
        return await Gateway.from_kubeconfig(
            text_in(secret, key.entry), allow_local=allow_local, patient=True
        )
    raise SecretMissing("it does not exist")
