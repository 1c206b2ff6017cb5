"""The host that a spec names, and what its reset depends on."""

import contextlib
import sys
from collections.abc import Mapping
from ipaddress import ip_address
from typing import Any, Final

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.k0smotron.reset import CleanUp, Installation, clean_up_of, installation_of

_SSH_PORT: Final = 22


def host_of(spec: ScheduledMachineSpec) -> str:
    """Return the host that a spec names: an address, or a Node and the Secret of its cluster.

    Two machines with the same result have the same host, and must not be lent together.
    """
    if spec.node is not None:
        secret = spec.kubeconfig_secret_ref
        return f"node:{spec.node.name}" + (f":{secret.name}:{secret.key}" if secret is not None else "")
    return host_in(spec.infrastructure_spec.spec)


def host_in(fields: Mapping[str, Any]) -> str:
    """Return `address:port` of an infrastructure spec; empty without an address, as for cloud machines."""
    address = fields.get("address")
    if not isinstance(address, str) or not address:
        return ""
    # The same IP address can be written in several ways.
    with contextlib.suppress(ValueError):
        address = str(ip_address(address))
    port = fields.get("port") or _SSH_PORT
    return sys.intern(f"{address.lower().rstrip('.')}:{port}")


def reset_in(spec: ScheduledMachineSpec) -> tuple[Installation, CleanUp | None]:
    """Return what determines the reset of a loan that begins with this spec."""
    bootstrap = spec.bootstrap_spec
    host = spec.infrastructure_spec
    # A pool replaces the address and the commands of the spec.
    fields = {**host.spec, "address": None} if host.spec.get("pool") else host.spec
    return installation_of(bootstrap.kind, bootstrap.spec), clean_up_of(host.api_version, host.kind, fields)
