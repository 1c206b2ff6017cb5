"""Check that a desk has `ownerFirst` or a memory reservation for its owner.

Otherwise, when memory runs out, the kernel kills the owner's programs before the pods.
"""

import re
from collections.abc import Iterator
from typing import Final

from fivespot.core.api.machine_spec import EmbeddedTemplate, ScheduledMachineSpec
from fivespot.core.public.remarks import Remark, note, warning

_RESTORE_DEFAULT: Final = "remove spec.reclaim.ownerFirst: false"
_RESERVED: Final = (
    r"(?:system|kube)-?[rR]eserved[^\w.]+(?:value[^\w.]+)?"
    r"(?:(?:cpu|memory|ephemeral-storage|pid)[^\w.]+[\w.]+[^\w.]+)*{}[^\w.]+[0.]*[1-9]"
)


def reserves(bootstrap: object, resource: str) -> bool:
    """Return whether a bootstrap spec reserves this resource, by a flag or a config file of the kubelet."""
    # Search the whole spec as one text. `str` writes the line breaks of an embedded file as `\n`.
    text = str(bootstrap).replace("\\n", " ")
    return re.search(_RESERVED.format(resource), text) is not None


def reserves_memory(bootstrap: object) -> bool:
    """Return whether a bootstrap spec reserves memory, so that pods cannot take all of it."""
    return reserves(bootstrap, "memory")


def load_advice(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    """Yield a warning if the machine has `onLoad` without `ownerFirst`.

    Busy pods can then take so much CPU that the owner's programs never reach the load that triggers `onLoad`.
    """
    if spec.reclaim is not None and spec.reclaim.on_load is not None and not spec.puts_owner_first:
        text = "beside busy pods, the owner's programs may never get this many cores"
        yield warning.on_field("LoadUnreachable", "spec.reclaim.onLoad", None, text, _RESTORE_DEFAULT)


def memory_advice(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    """Yield a note if a machine accepts reclaims, but has neither `ownerFirst` nor reserved memory.

    A reservation in a worker profile of k0s, or in a file on the host, is not seen.
    """
    if not spec.accepts_reclaims or spec.puts_owner_first or reserves_memory(spec.bootstrap_spec.spec):
        return
    reserve = _reservation_remedy(spec.bootstrap_spec)
    # The kubelet of a plain Node may reserve memory already: its flags are in no manifest.
    unless = "unless the kubelet reserves some, " if spec.node is not None else ""
    text = f"{unless}pods may take all memory, and then the kernel kills the owner's open programs"
    remedy = (
        f"{f'{_RESTORE_DEFAULT}, or ' if spec.has_agent else ''}{reserve}, with the size that the owner needs"
    )
    field = "spec.node" if spec.node else "spec.bootstrapSpec"
    yield note.on_field("MemoryNotReserved", field, None, text, remedy)


def _reservation_remedy(bootstrap: EmbeddedTemplate) -> str:
    # A further flag would replace what the spec reserves or passes already.
    text = str(bootstrap.spec)
    if "system-reserved" in text:
        return "add memory=8Gi to the kubelet's --system-reserved"
    if "systemReserved" in text:
        return "add `memory: 8Gi` to the kubelet's systemReserved"
    flag = "--system-reserved=memory=8Gi"
    if bootstrap.kind != "K0sWorkerConfig":
        return f"start the kubelet with {flag}"
    return f"add --kubelet-extra-args={flag} to spec.bootstrapSpec.spec.args"
