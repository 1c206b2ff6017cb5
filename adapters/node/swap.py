"""Keeps the programs of some control groups out of swap, so that the kernel drops page cache instead."""

import contextlib
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final

from fivespot.adapters.node.memory_groups import MemoryGroups
from fivespot.adapters.node.originals import Originals
from fivespot.core.agent.resources.memory import ban_samples, swap_changes
from fivespot.core.agent.resources.weights import Party, Setting, Values, parse_weight

_INTERVAL: Final = 30.0
"""Seconds between two searches for new groups. A desktop has a hundred."""


class SwapBans:
    """Keeps control groups out of swap: by a swap limit of 0 in cgroup v2, and a swappiness of 0 in v1.

    Args:
        groups: the control groups.
        state: the folder for the original values.
    """

    def __init__(self, groups: MemoryGroups, state: Path) -> None:
        """Prepare to keep cgroups out of swap. The folder `state` keeps their original settings.

        `_banned` is the last applied request, and `_due` the time to search for new groups. `_samples` are a
        few bans that are read to notice that a reload of systemd has lifted them.
        """
        self._groups = groups
        self._originals = Originals(state / "swap.json")
        self._banned: Mapping[str, Party] | None = None
        self._due = 0.0
        self._samples: list[Setting] = []

    def hold(self, banned: Mapping[str, Party]) -> Values:
        """Keep these groups out of swap, restore the others, and return the changes.

        The kernel then drops page cache instead of swapping their programs. `banned` says of each cgroup
        whether it is the owner's or a pod's. The same request is applied again only after an interval, to
        find new groups, or if a reload of systemd has lifted a ban.

        Raises:
            FivespotError: a value is refused.
        """
        is_lifted = any(parse_weight(self._groups.read(it.group, it.name)) != 0 for it in self._samples)
        if banned == self._banned and not is_lifted and time.monotonic() < self._due:
            return {}
        self._banned, name = None, "memory.swap.max" if self._groups.is_v2 else "memory.swappiness"
        wanted = {
            Setting(party, group, name): 0
            for top, party in banned.items()
            for group in (self._of_owner(top) if party is Party.OWNER else self._of_pod(top))
        }
        texts = {it: self._groups.read(it.group, it.name) for it in (*self._originals.values, *wanted)}
        current = {setting: parse_weight(text) for setting, text in texts.items() if text}
        written = self._originals.apply(swap_changes(current, self._originals.values, wanted), self._write)
        self._banned, self._samples = banned, ban_samples(self._originals.values)
        # The reload may not have reached all groups yet, so the next call searches again.
        self._due = 0.0 if is_lifted and written else time.monotonic() + _INTERVAL
        return written

    def _of_owner(self, group: str) -> Iterator[str]:
        """Yield the leaf groups at or below an owner's group that are to be kept out of swap.

        A group with a memory limit is skipped: without swap, the kernel would kill its program. Only leaves
        are chosen, so that no new group inherits the ban.
        """
        if not self._groups.has_limit(group):
            inner = [
                it for it in self._groups.groups_in(group) if self._groups.read(it, self._groups.limit_file)
            ]
            yield from (leaf for each in inner for leaf in self._of_owner(each)) if inner else (group,)

    def _of_pod(self, group: str) -> list[str]:
        """Return the groups of a pod to keep out of swap: its own and its children in v1, none in v2.

        In v1, a pod at its limit would be swapped for seconds. In v2, the kubelet gives it no swap.
        """
        return [] if self._groups.is_v2 else [group, *self._groups.groups_in(group)]

    def _write(self, setting: Setting, value: int | None) -> None:
        """Write a cgroup's swap setting; None means no limit. A group that has gone is no error."""
        with contextlib.suppress(FileNotFoundError):
            (self._groups.top / setting.group / setting.name).write_text(
                "max" if value is None else str(value)
            )
