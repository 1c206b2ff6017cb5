"""Keeps the programs of some control groups out of swap, so that the kernel drops page cache instead."""

import contextlib
import os
from collections.abc import Mapping
from pathlib import Path

from fivespot.adapters.node.memory_groups import MemoryGroups
from fivespot.adapters.node.originals import Originals, kernel_text
from fivespot.core.agent.memory import swap_changes
from fivespot.core.agent.weights import Party, Setting, Values, parse_weight


class SwapBans:
    """In cgroup v2, a limit of 0 for swap. In v1, a swappiness of 0, which each group has for itself.

    Args:
        groups: the control groups.
        state: the folder for the original values.
    """

    def __init__(self, groups: MemoryGroups, state: Path) -> None:
        self._groups = groups
        self._originals = Originals(state / "swap.json")

    def hold(self, banned: Mapping[str, Party]) -> Values:
        """Keep these groups out of swap, restore the others, and return the changes.

        Raises:
            FivespotError: a value is refused.
        """
        is_v2 = self._groups.is_v2
        # In v2, the kubelet gives a pod no swap. In v1, a pod at its limit would be swapped for seconds.
        wanted = {
            Setting(party, group, "memory.swap.max" if is_v2 else "memory.swappiness"): 0
            for group, party in banned.items()
            if party is Party.OWNER or not is_v2
        }
        texts = {it: self._groups.read(it.group, it.name) for it in (*self._originals.values, *wanted)}
        current = {setting: parse_weight(text) for setting, text in texts.items() if text}
        return self._originals.apply(swap_changes(current, self._originals.values, wanted), self._write)

    def _write(self, setting: Setting, value: int | None) -> None:
        top = self._groups.top / setting.group / setting.name
        before = kernel_text(top)
        top.write_text("max" if value is None else str(value))
        # A new group of v1 takes the value of its parent. One with another value has chosen it.
        for folder, inner, _ in () if self._groups.is_v2 else os.walk(top.parent):
            for file in (Path(folder, name, setting.name) for name in inner):
                # The group may end at any time, or belong to a user.
                with contextlib.suppress(OSError):
                    if kernel_text(file) == before:
                        file.write_text(str(value))
