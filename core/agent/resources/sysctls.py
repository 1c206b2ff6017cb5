"""The kernel's settings that a kubelet changes at its start, and never restores (ADR/0056)."""

import re
from collections.abc import Iterable
from typing import Final

from fivespot.core.agent.matching.proc_stat import parse_stat
from fivespot.core.agent.matching.process import is_of_kubernetes
from fivespot.core.agent.resources.weights import Changes, Party, Setting, Values

PANIC: Final = Setting(Party.OWNER, "kernel", "panic")
PANIC_ON_OOPS: Final = Setting(Party.OWNER, "kernel", "panic_on_oops")
OVERCOMMIT: Final = Setting(Party.OWNER, "vm", "overcommit_memory")
OF_KUBELET: Final[Values] = {PANIC: 10, PANIC_ON_OOPS: 1, OVERCOMMIT: 1}
"""From setupKernelTunables in the kubelet's container_manager_linux.go."""

_NAMES: Final = {f"{setting.group}.{setting.name}": setting for setting in OF_KUBELET}
_BUILT_IN: Final = {"CONFIG_PANIC_TIMEOUT": PANIC, "CONFIG_PANIC_ON_OOPS_VALUE": PANIC_ON_OOPS}
_AT_BOOT: Final = {"panic": PANIC} | {f"sysctl.{name}": setting for name, setting in _NAMES.items()}
_ASSIGNMENT: Final = re.compile(r"\s*-?([\w./]+)\s*=\s*(-?[0-9]{1,9})\s*")


def configured(kernel_config: str, command_line: str, files: Iterable[str]) -> Values:
    """Return the values that the sysctls in `OF_KUBELET` have after a boot, before a kubelet sets them.

    A kubelet never restores these, so `owner-first` does that when the kubelet has gone.

    Args:
        kernel_config: the options with which the kernel was built; empty if they are not known.
        command_line: the kernel's command line, from /proc/cmdline.
        files: the texts of sysctl.d(5), in the order in which they apply.
    """
    words = ["sysctl.kernel.panic_on_oops=1" if w == "oops=panic" else w for w in command_line.split()]
    sources = [(_BUILT_IN, kernel_config.splitlines()), (_AT_BOOT, words)]
    values = dict.fromkeys(OF_KUBELET, 0)
    for names, lines in (*sources, *((_NAMES, text.splitlines()) for text in files)):
        for found in filter(None, map(_ASSIGNMENT.fullmatch, lines)):
            if setting := names.get(found[1].replace("/", ".")):
                values[setting] = int(found[2])
    return values


def sysctl_changes(current: Values, originals: Values, *, lent: bool) -> Changes:
    """Return the changes that restore the original sysctls; no writes while the host is `lent`.

    A sysctl that no longer has the kubelet's value was set by another program, and is left alone.
    """
    left = {
        setting: value
        for setting, value in originals.items()
        if current.get(setting) == OF_KUBELET[setting] != value
    }
    return Changes({}, left) if lent else Changes(left, {})


def is_kubelet(stat: str) -> bool:
    """Whether this text of /proc/PID/stat is that of a running kubelet."""
    parsed = parse_stat(stat.encode())
    return parsed is not None and is_of_kubernetes(parsed.comm, parsed.state, b"")
