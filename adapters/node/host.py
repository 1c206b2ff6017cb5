"""The identity of this host, read from the same files as by the kubelet."""

from pathlib import Path

from fivespot.core.agent.node import HostIdentity


def host_identity(proc_root: str = "/proc") -> HostIdentity:
    """Return the identity of the host, with an empty text for each value that cannot be read.

    In a pod, /etc belongs to the image. With hostPID and CAP_SYS_PTRACE, /proc/1/root is the host's root.
    """
    return HostIdentity(
        machine_id=_text(f"{proc_root}/1/root/etc/machine-id") or _text("/etc/machine-id"),
        system_uuid=_text("/sys/class/dmi/id/product_uuid"),
        boot_id=_text(f"{proc_root}/sys/kernel/random/boot_id"),
    )


def _text(path: str) -> str:
    try:
        return Path(path).read_text().strip()
    except (OSError, ValueError):
        return ""
