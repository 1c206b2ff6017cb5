"""Makes the kernel drop page cache before it swaps the owner's programs, while borrowers may run."""

import contextlib
import os
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Final

from fivespot.adapters.node.memory_groups import MemoryGroups
from fivespot.adapters.node.originals import Originals, kernel_text
from fivespot.core.agent.memory import SWAPPINESS, swappiness_changes
from fivespot.core.agent.weights import Party, Setting, Values

_SYSCTL: Final = Setting(Party.OWNER, "vm", "swappiness")
_OF_GROUP: Final = "memory.swappiness"


class Swappiness:
    """One sysctl in cgroup v2. In v1, each group has its own value, which it takes from its parent.

    Args:
        groups: the control groups.
        pods: the groups that have all pods.
        state: the folder for the original values.
        proc: where the proc file system is mounted.
    """

    def __init__(self, groups: MemoryGroups, pods: Collection[str], state: Path, proc: Path) -> None:
        self._groups, self._proc = groups, proc
        self._originals = Originals(state / "swappiness.json")
        self._pods = {*pods, *(it.group for it in self._originals.values if it.party is Party.PODS)}

    def hold(self, rooms: Mapping[str, str]) -> Values:
        """Lower the values for these groups of pods, restore the others, and return the changes.

        `rooms` has the limited group above each group of pods; "" is the host.

        Raises:
            FivespotError: a value is refused.
        """
        wanted: dict[Setting, int] = {}
        for pods, room in rooms.items():
            if not self._groups.is_v2:
                # At its limit, a pod would be swapped for seconds. In v2, the kubelet gives it no swap.
                wanted[Setting(Party.PODS, pods, _OF_GROUP)] = 0
                wanted[Setting(Party.OWNER, room or ".", _OF_GROUP)] = SWAPPINESS
            elif not room:
                wanted[_SYSCTL] = SWAPPINESS
        texts = {setting: kernel_text(self._file(setting)) for setting in (*self._originals.values, *wanted)}
        current = {setting: int(text) for setting, text in texts.items() if text}
        return self._originals.apply(swappiness_changes(current, self._originals.values, wanted), self._write)

    def _file(self, setting: Setting) -> Path:
        return (self._proc / "sys" if setting == _SYSCTL else self._groups.top) / setting.group / setting.name

    def _write(self, setting: Setting, value: int | None) -> None:
        """Write a value, also in the groups below that have the same. Others have a value of their own."""
        top, apart = self._file(setting), {self._groups.top / group for group in self._pods}
        before = kernel_text(top)
        top.write_text(str(value))
        for folder, inner, _ in os.walk(top.parent):
            inner[:] = [name for name in inner if Path(folder, name) not in apart]
            for file in (Path(folder, name, setting.name) for name in inner):
                # The group may end at any time, or belong to a user.
                with contextlib.suppress(OSError):
                    if kernel_text(file) == before:
                        file.write_text(str(value))
