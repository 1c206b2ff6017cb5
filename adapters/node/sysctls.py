"""Restores the sysctls that a kubelet leaves on this host. `core.agent.resources.sysctls` has the rules."""

import os
from pathlib import Path
from typing import Final

from fivespot.adapters.node.originals import Originals, kernel_text
from fivespot.core.agent.resources.sysctls import OF_KUBELET, configured, is_kubelet, sysctl_changes
from fivespot.core.agent.resources.weights import Changes, Setting, Values

_FOLDERS: Final = ("lib", "usr/lib", "usr/local/lib", "run", "etc")
"""A file in a later sysctl.d replaces one with the same name in an earlier one."""


class Sysctls:
    """The sysctls of a host.

    Args:
        state: the folder for the original values.
        root: the folder that has the host's /proc, /etc and /boot.
    """

    def __init__(self, state: Path, root: Path) -> None:
        self._root = root
        self._originals = Originals(state / "sysctls.json", OF_KUBELET)
        self._files = {setting: root / "proc/sys" / setting.group / setting.name for setting in OF_KUBELET}
        self._last_reading: Values = {}
        self._values_before_kubelet: Values = {}
        self._kubelet_stat_path = ""

    def enforce(self, *, wanted: bool = True) -> Values:
        """If no kubelet runs any more, restore the sysctls that it has set. Return the written values.

        The service calls this periodically, which also records the original values. Raise FivespotError if
        the kernel refuses a value.

        Unless the service is `wanted`, a kubelet may be the owner's, so its values get no record. An earlier
        record still counts: the kubelet of a loan can outlive its Node.
        """
        # Assume that pods run, so that only the end of the kubelet causes a restore.
        return self._apply(is_stopping=False, pods_run=True, wanted=wanted)

    def restore(self, *, pods_run: bool, wanted: bool = True) -> Values:
        """Restore the sysctls that a kubelet has set, unless it still runs pods. Return the written values.

        The service calls this when it stops, so the stored original values are dropped. `wanted` is as
        in `enforce`.

        Raises:
            FivespotError: a value is refused.
        """
        return self._apply(is_stopping=True, pods_run=pods_run, wanted=wanted)

    def _apply(self, *, is_stopping: bool, pods_run: bool, wanted: bool) -> Values:
        """Record the original values once a kubelet has changed them, and restore them after a loan."""
        current = self._read_current()
        # A kubelet sets all three sysctls. If only some match, the owner has set them, as for Redis.
        has_kubelet_values = current == OF_KUBELET
        originals = self._originals.values  # empty unless a restore is pending
        if not has_kubelet_values and not originals:
            self._values_before_kubelet = current
        kubelet_has_just_written = has_kubelet_values and current != self._last_reading
        if wanted:
            if kubelet_has_just_written and self._are_writable():
                originals = self._best_known_originals(stored=originals)
            self._last_reading = current
        else:
            self._last_reading = {}  # a kubelet starts before its Node has a machine
        if not originals:
            return {}
        planned = sysctl_changes(current, originals, lent=pods_run and self._kubelet_runs())
        if is_stopping:
            planned = Changes(writes=planned.writes, originals={})
        written = self._originals.apply(planned, lambda key, value: self._files[key].write_text(str(value)))
        if wanted:
            self._last_reading = {**current, **written}
        return written

    def _best_known_originals(self, *, stored: Values) -> Values:
        return {**self._boot_values(), **self._values_before_kubelet, **stored}

    def _read_current(self) -> dict[Setting, int]:
        texts = {setting: kernel_text(file) for setting, file in self._files.items()}
        return {setting: int(text) for setting, text in texts.items() if text}

    def _are_writable(self) -> bool:
        # In a container, the files are read-only, and belong to another host.
        return all(os.access(file, os.W_OK) for file in self._files.values())

    def _kubelet_runs(self) -> bool:
        # Reading all processes is slow, so the path of the kubelet's `stat` file is remembered.
        if not is_kubelet(kernel_text(self._kubelet_stat_path)):
            files = (f"{folder}/stat" for folder in (self._root / "proc").glob("[0-9]*"))
            self._kubelet_stat_path = next((file for file in files if is_kubelet(kernel_text(file))), "")
        return bool(self._kubelet_stat_path)

    def _boot_values(self) -> Values:
        """Return the values after a boot, from the kernel's build options and command line, and sysctl.d."""
        root = self._root
        files = {file.name: file for folder in _FOLDERS for file in (root / folder).glob("sysctl.d/*.conf")}
        ordered = [files[name] for name in sorted(files)]
        if "99-sysctl.conf" not in files:
            # Usually 99-sysctl.conf is a link to /etc/sysctl.conf. Without that link, add the file here.
            ordered.append(root / "etc/sysctl.conf")
        return configured(
            kernel_text(root / f"boot/config-{os.uname().release}"),
            kernel_text(root / "proc/cmdline"),
            map(kernel_text, ordered),
        )
