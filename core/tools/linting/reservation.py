"""A desk needs `ownerFirst` or a reservation. If memory runs out, the kernel prefers pods to its owner."""

import re
from typing import Final

from fivespot.core.api.machine_spec import ScheduledMachineSpec

_RESERVED: Final = (
    r"(?:system|kube)-?[rR]eserved[^\w.]+(?:value[^\w.]+)?"
    r"(?:(?:cpu|memory|ephemeral-storage|pid)[^\w.]+[\w.]+[^\w.]+)*{}[^\w.]+[0.]*[1-9]"
)


def reserves(bootstrap: object, resource: str) -> bool:
    """Return whether any field keeps a resource from the pods: as a flag of the kubelet, or in its file."""
    return re.search(_RESERVED.format(resource), str(bootstrap).replace("\\n", " ")) is not None


def reserves_memory(bootstrap: object) -> bool:
    """Return whether any field keeps memory from the pods."""
    return reserves(bootstrap, "memory")


def load_advice(spec: ScheduledMachineSpec) -> str:
    """Return the warning for a machine whose pods can hide the load of its owner; empty for all others."""
    if spec.reclaim is None or spec.reclaim.on_load is None or spec.reclaim.owner_first:
        return ""
    return "beside busy pods, the owner's programs may never get this many cores; set spec.reclaim.ownerFirst"


def memory_advice(spec: ScheduledMachineSpec) -> str:
    """Return the note for a machine that has an owner and no protection; empty for all others.

    A reservation in a worker profile of k0s, or in a file on the host, is not seen.
    """
    if not spec.accepts_reclaims or (spec.reclaim and spec.reclaim.owner_first):
        return ""
    if reserves_memory(spec.bootstrap_spec.spec):
        return ""
    flag = "--system-reserved=memory=8Gi"
    reserve = (
        f"add --kubelet-extra-args={flag} to spec.bootstrapSpec.spec.args"
        if spec.bootstrap_spec.kind == "K0sWorkerConfig"
        else f"start the kubelet with {flag}"
    )
    # No manifest shows the flags of a kubelet that 5-Spot does not install.
    unless = "unless the kubelet reserves some, " if spec.node is not None else ""
    return (
        f"{unless}pods may take all memory, and then the kernel kills the owner's open programs; "
        f"{'set spec.reclaim.ownerFirst, or ' if spec.has_agent else ''}{reserve}, "
        "with the size that the owner needs"
    )
