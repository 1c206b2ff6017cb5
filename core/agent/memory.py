"""The memory limit that leaves the pods only what the rest of the host does not use (ADR/0056).

All sizes are in bytes.
"""

from collections.abc import Iterable
from typing import Final

import attrs

from fivespot.core.agent.weights import Changes, Setting, Values

MIB: Final = 2**20
_GRID: Final = 16 * MIB
_MARK: Final = 320 * 1024
"""Our limits are this much above a multiple of `_GRID`, so that a later process tells them from the
kubelet's. It is a multiple of each page size, because the kernel rounds a limit to pages."""
_FASTEST_GROWTH: Final = 8192 * MIB
"""Bytes a second. One thread that fills new memory reaches about a quarter of this."""
_SHORTEST_PAUSE: Final = 0.02


@attrs.frozen
class Usage:
    """The memory of the host, or of a control group."""

    held: int
    """What the kernel cannot drop: the data of programs, tmpfs, and the kernel's own memory."""
    mapped: int
    """The page cache that programs have mapped, such as their code."""


@attrs.frozen
class Room:
    """Memory that the pods share with others: the host's, or that of a limited group above the pods."""

    size: int
    usage: Usage

    @property
    def reserve(self) -> int:
        """What stays free, so that the owner's programs can grow until the limit is lowered."""
        return min(max(self.size // 10, 256 * MIB), 4096 * MIB)

    @property
    def floor(self) -> int:
        """The lowest limit. It spares small pods, such as the load balancer that a reclaim needs."""
        return self.reserve // 4

    def left_for(self, pods: Usage) -> int:
        """Return what the others and the reserve leave to the pods. It may be negative."""
        others = self.usage.held - pods.held + max(self.usage.mapped - pods.mapped, 0)
        return self.size - others - self.reserve


def pods_limit(rooms: Iterable[Room], pods: Usage, current: int | None) -> int:
    """Return the limit for the group of the pods. After a small change, this is still the current limit."""
    wanted, room = min(((max(each.left_for(pods), each.floor), each) for each in rooms), key=lambda x: x[0])
    if current is not None and _is_marked(current) and abs(current - wanted) <= room.reserve // 8:
        return current
    return wanted - (wanted - _MARK) % _GRID


def pause(rooms: Iterable[Room], pods: Usage) -> float:
    """Return the seconds in which the memory cannot run out; infinite if the limit is at its floor."""
    seconds = float("inf")
    for room in rooms:
        if max(room.left_for(pods), pods.held) > room.floor:
            seconds = min(seconds, (room.size - room.usage.held) / _FASTEST_GROWTH)
    return max(seconds, _SHORTEST_PAUSE)


def has_moved(before: Room, now: Room) -> bool:
    """Whether so much memory was taken or freed that the limit must be computed again."""
    return abs(now.usage.held - before.usage.held) > before.reserve // 16


def limit_changes(current: Values, originals: Values, wanted: Values) -> Changes:
    """Return the changes that set the `wanted` limits, and restore the others. None is no limit.

    A limit that another program has written is the new original. No limit is set above the original.
    """
    writes: dict[Setting, int | None] = {}
    kept: dict[Setting, int | None] = {}
    for setting, value in current.items():
        is_ours = setting in originals and value is not None and _is_marked(value)
        original = originals[setting] if is_ours else value
        limit = wanted.get(setting)
        if limit is not None and (original is None or limit < original):
            kept[setting] = original
        else:
            limit = original
        if limit != value:
            writes[setting] = limit
    return Changes(writes, kept)


def limit_above(used: int) -> int:
    """Return our lowest limit that cgroup v1 accepts from a group that uses this much."""
    return used + (_MARK - used) % _GRID


def host_room(meminfo: str) -> Room:
    """Return the host's memory, from the text of /proc/meminfo."""
    total, available, mapped, shared = (
        _number(meminfo, f"{name}:") * 1024 for name in ("MemTotal", "MemAvailable", "Mapped", "Shmem")
    )
    return Room(total, Usage(total - available, max(mapped - shared, 0)))


def group_usage(used: int, stat: str) -> Usage:
    """Return the usage of a group, from its charged bytes and its memory.stat of cgroup v1 or v2."""
    prefix, mapped = ("total_", "mapped_file") if "\ntotal_" in stat else ("", "file_mapped")
    cache = sum(_number(stat, f"{prefix}{name} ") for name in ("active_file", "inactive_file"))
    # The kernel counts shared memory as mapped, too. It is already part of `held`.
    code = _number(stat, f"{prefix}{mapped} ") - _number(stat, f"{prefix}shmem ")
    return Usage(max(used - cache - _number(stat, "slab_reclaimable "), 0), max(code, 0))


def _number(text: str, label: str) -> int:
    """Return the number in the line that begins with a label; 0 if there is no such line."""
    words = f"\n{text}".partition(f"\n{label}")[2].split(maxsplit=1)
    return int(words[0]) if words else 0


def _is_marked(limit: int) -> bool:
    return limit % _GRID == _MARK
