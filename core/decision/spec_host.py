"""The host that a spec names, what its reset depends on, and the harm that a loan would do to it."""

import contextlib
import sys
from collections.abc import Mapping
from ipaddress import ip_address
from typing import Any, Final

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.k0smotron.harm import Harm, harm_of_new_loan
from fivespot.core.k0smotron.reset import CleanUp, Installation, clean_up_of, installation_of

DISK_ERASING_KINDS: Final = ("Metal3Machine", "TinkerbellMachine")
"""The infrastructure kinds that write a new system to the host."""
DISK_ERASED: Final = (
    "this provider erases the disk of the host at every join, with the owner's system and files"
)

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


def harm_in(spec: ScheduledMachineSpec) -> Harm | None:
    """Return the harm that keeps a loan from beginning; None if none is known."""
    if spec.node is not None:
        return None
    kind = spec.infrastructure_spec.kind
    # A list or a trigger shows that an owner works on the host. A dedicated server has neither.
    if kind in DISK_ERASING_KINDS and spec.has_agent:
        remedy = (
            "use a RemoteMachine of k0smotron, or a plain Node; "
            "on a dedicated server, remove killIfCommands and the triggers in spec.reclaim"
        )
        return Harm("spec.infrastructureSpec.kind", kind, DISK_ERASED, remedy)
    return harm_of_new_loan(*reset_in(spec))


def reset_in(spec: ScheduledMachineSpec) -> tuple[Installation, CleanUp | None]:
    """Return what determines the reset of a loan that begins with this spec."""
    bootstrap = spec.bootstrap_spec
    host = spec.infrastructure_spec
    # A pool replaces the address and the commands of the spec.
    fields = {**host.spec, "address": None} if host.spec.get("pool") else host.spec
    return installation_of(bootstrap.kind, bootstrap.spec), clean_up_of(host.api_version, host.kind, fields)
