"""How much memory the rest of a host leaves to its pods, and the limits that follow (ADR/0056).

All sizes are in bytes. `shortage.py` says which pods give way.
"""

import re
from collections.abc import Callable, Iterable
from typing import Final

import attrs

from fivespot.core.agent.resources.weights import Changes, Setting, Values

MIB: Final = 2**20
_GRID: Final = 16 * MIB
"""A limit moves in these steps, to save writes."""
_OWN_LIMIT_MARK_BYTES: Final = 320 * 1024
"""Our limits are this much above a whole MiB, so that a later process tells them from the
kubelet's. It is a multiple of each page size, because the kernel rounds a limit to pages."""
_FOR_KUBELET: Final = 160 * MIB
"""The kubelet takes the limit of all pods as their capacity. With less than 100 MiB left, it evicts any."""
_KUBELET_LAG: Final = 10.0
"""The kubelet reads the use of the pods first, and their limit up to this many seconds later. So the limit
has to stay above the peak of that time, or the kubelet evicts pods.
"""
_FASTEST_GROWTH: Final = 8192 * MIB
"""Bytes a second. One thread that fills new memory reaches about a quarter of this."""
SHORTEST_PAUSE: Final = 0.02
_ZRAM: Final = re.compile(r"^\S*/(zram\d+)\S*\s+partition\s", re.MULTILINE)
"""A line of /proc/swaps. The unit has a /dev of its own, so the path may lack that folder."""


@attrs.frozen
class MemoryUsage:
    """The memory of the host, or of a control group."""

    unreclaimable_bytes: int
    """What the kernel cannot drop: the data of programs, tmpfs, and the kernel's own memory. No file."""
    swapped: int = 0
    active: int = 0
    """What the kernel can drop, but the kubelet counts as used."""
    shared: int = 0
    """The part of `unreclaimable_bytes` that is in a tmpfs."""
    compressed_pool_bytes: int = 0
    """The part of `unreclaimable_bytes` in which zswap and zram keep swapped pages."""
    in_pool: int = 0
    """The size of these pages before their compression."""


@attrs.frozen
class Room:
    """Memory that the pods share with others: the host's, or that of a limited group above the pods."""

    size: int
    usage: MemoryUsage
    has_swap: bool = False
    slow_cache: int = 0
    """The cache of ZFS and the GPU's free pages. They are not held, but shrink slowly."""

    @property
    def reserve(self) -> int:
        """The bytes to keep free, so that the owner's programs can grow until a pod has ended."""
        return min(max(self.size // 10, 256 * MIB), 4096 * MIB)

    @property
    def margin(self) -> int:
        """The bytes between two stages of a shortage.

        The stages: a pod is reported to the controller, that pod gets a limit, all pods reach their limit.
        """
        return self.reserve // 3

    @property
    def min_borrower_bytes(self) -> int:
        """The bytes that the borrowers' pods may always keep. To free so few would not help the owner."""
        return self.reserve // 4

    @property
    def headroom(self) -> int:
        """The bytes between the use of all pods and their limit."""
        return max(self.min_borrower_bytes, _FOR_KUBELET)

    @property
    def free(self) -> int:
        """The bytes that no program holds. The owner's pages in swap are not subtracted."""
        return self.size - self.usage.unreclaimable_bytes

    @property
    def available(self) -> int:
        """The bytes that programs can get at once, without swap."""
        return self.free - self.slow_cache

    def bytes_pods_may_grow(self, pods: MemoryUsage) -> int:
        """Return the bytes by which the pods may still grow; negative if they have to shrink.

        That is the memory that is free or reclaimable, less the reserve, and less the bytes that processes
        outside the pods need to get their pages back from swap.
        """
        return self.free - self._to_swap_in(pods) - self.reserve

    def _to_swap_in(self, pods: MemoryUsage) -> int:
        """Return the bytes that processes outside the pods would need to get their pages back from swap.

        zswap and zram keep swapped pages compressed in a pool in memory. These processes would free their
        share of that pool, so it is subtracted.
        """
        usage = self.usage
        # zram does not tell whose pages it has. Assume that the pods' swapped pages are in the pool, as far
        # as they fit, and not on a disk.
        pool_of_pods = usage.compressed_pool_bytes * min(pods.swapped, usage.in_pool) // max(usage.in_pool, 1)
        pool_of_others = usage.compressed_pool_bytes - pool_of_pods
        swapped_of_others = usage.swapped - pods.swapped
        return max(swapped_of_others - pool_of_others, 0)


@attrs.frozen
class RecentUse:
    """The memory use of all pods in the last seconds. The kubelet may still act on any of these values."""

    readings: tuple[tuple[float, int], ...] = ()
    """Seconds of a monotonic clock, and sizes. The oldest is the largest."""

    @property
    def peak(self) -> int:
        """The highest recent use in bytes; 0 without a reading."""
        if not self.readings:
            return 0
        _at, size = self.readings[0]
        return size

    def after(self, pods: MemoryUsage, now: float) -> "RecentUse":
        """Return a copy with the pods' present use as the last reading, and without old or smaller ones."""
        used = pods.unreclaimable_bytes + pods.active
        larger = ((at, size) for at, size in self.readings if size > used and now - at < _KUBELET_LAG)
        return RecentUse((*larger, (now, used)))


def pods_limit(room: Room, pods: MemoryUsage, current: int | None, peak: int = 0) -> int:
    """Return the memory limit for the control group of all pods; `current` if it would change only a little.

    This limit is a last resort, for pods that grow too fast for the agent to react between two readings.
    `peak` is that of `RecentUse`. `current` is the last result, or else the limit that is set now, if any.
    """
    allowed_use = pods.unreclaimable_bytes + room.bytes_pods_may_grow(pods)
    usual = allowed_use + room.margin  # the margin gives the agent time to react first
    lowest = _lowest_pods_limit(room, pods, peak)
    if current is None or not _is_marked(current):
        return limit_below(max(usual, lowest))
    # Otherwise, each late reading of growing pods would raise their limit by another headroom.
    lowest = min(lowest, max(current, _highest_raised_limit(room, pods)))
    wanted = max(usual, lowest)
    is_high_enough = current >= lowest - _GRID  # `limit_below` has rounded it down by up to `_GRID`
    is_close_enough = abs(current - wanted) <= room.reserve // 8  # a small change is not worth a write
    return current if is_high_enough and is_close_enough else limit_below(wanted)


def _lowest_pods_limit(room: Room, pods: MemoryUsage, peak: int) -> int:
    """Return the lowest safe limit for all pods: their present use or their recent `peak`, plus headroom.

    If the pods reach their limit, the kernel ends the pods of DaemonSets first. If they come close to the
    limit, the kubelet evicts pods.
    """
    use_as_kubelet_counts = pods.unreclaimable_bytes + pods.active
    return max(use_as_kubelet_counts, peak) + room.headroom


def _highest_raised_limit(room: Room, pods: MemoryUsage) -> int:
    """Return how far the pods' own growth may raise their limit.

    Their data gets headroom up to a margin inside the reserve, or up to the size of the reserve, which the
    Node's own pods may keep. But the owner's programs come first: an eighth of the reserve stays free.
    """
    # The owner's swap is not subtracted: the Node's own pods may stay while the host has free memory.
    left_by_owner = pods.unreclaimable_bytes + room.free
    most_data = max(left_by_owner - room.reserve + room.margin, room.reserve)
    return min(most_data + pods.active + room.headroom, left_by_owner - room.reserve // 8)


def seconds_to_next_reading(room: Room, pods: MemoryUsage, peak: int = 0) -> float:
    """Return the seconds until the memory must be read again: the shortest time in which it can run out.

    The result is at least `SHORTEST_PAUSE`. It is infinite if the pods cannot grow beyond the minimum that
    they may always keep: a reading could not help the owner then. But their limit still has room for their
    recent `peak`, so they can grow into it.
    """
    spare = max(room.bytes_pods_may_grow(pods), 0)
    if max(pods.unreclaimable_bytes + spare, peak - pods.active) <= room.min_borrower_bytes:
        return float("inf")
    # The memory runs out when programs can get none without swap (`available`), or when the pods have taken
    # their spare bytes and also the `reserve`, which is kept free for the owner.
    bytes_left = min(room.available, spare + room.reserve)
    return max(bytes_left / _FASTEST_GROWTH, SHORTEST_PAUSE)


def bans_swap(room: Room, pods: MemoryUsage) -> bool:
    """Whether to keep the owner's programs out of swap, by setting their control groups' swap settings to 0.

    Without this ban, the kernel would rather swap these programs than drop cache. There is no ban if the
    memory is nearly used up, or if the pods cannot give up memory: only swap can save a program then.
    """
    is_nearly_used_up = room.available <= room.reserve // 2
    return not is_nearly_used_up and _can_give_up_memory(room, pods)


def _can_give_up_memory(room: Room, pods: MemoryUsage) -> bool:
    """Whether the pods hold, or may grow to, more than the `min_borrower_bytes` that they may always keep."""
    return seconds_to_next_reading(room, pods) < float("inf")


def is_steady(before: MemoryUsage, after: MemoryUsage) -> bool:
    """Whether a `Room` can be trusted that was read between these two usages of the pods.

    If the reader was held up, the difference would count as free, and raise the limit of all pods.
    """
    return abs(after.unreclaimable_bytes - before.unreclaimable_bytes) <= _GRID


def has_moved(before: Room, now: Room) -> bool:
    """Whether so much memory was taken or freed that the limits must be computed again."""
    no_pods = MemoryUsage(unreclaimable_bytes=0)  # compare the rooms alone, whatever the pods' share is
    change = abs(now.bytes_pods_may_grow(no_pods) - before.bytes_pods_may_grow(no_pods))
    tolerance = before.reserve // 16
    return change > tolerance


def limit_changes(current: Values, originals: Values, wanted: Values) -> Changes:
    """Return the writes that set the `wanted` memory limits of control groups, and restore the other limits.

    `originals` has the limits from before this program's writes. None is no limit.
    """
    return _lower_or_restore(current, originals, wanted, _is_marked)


def swap_changes(current: Values, originals: Values, wanted: Values) -> Changes:
    """Return the writes that keep the control groups in `wanted` out of swap, and restore the other groups.

    `originals` has the swap settings from before this program set them to 0.
    """
    return _lower_or_restore(current, originals, wanted, lambda value: value == 0)


def ban_samples(bans: Iterable[Setting]) -> list[Setting]:
    """Return one swap ban per parent group. Reading these shows whether systemd has lifted any ban.

    A ban is a swap setting of 0, which keeps a control group of the owner out of swap. A reload of systemd
    lifts the bans of all groups with the same parent. One sample for the whole host would not do: each user
    has a service manager, with reloads of its own.
    """
    ban_by_parent = {}
    for ban in bans:
        parent, _, _name = ban.group.rpartition("/")
        ban_by_parent[parent] = ban
    return list(ban_by_parent.values())


def _lower_or_restore(
    current: Values, originals: Values, wanted: Values, is_ours: Callable[[int], bool]
) -> Changes:
    """No setting is raised above its original. `is_ours` recognizes a value that we have written."""
    writes: dict[Setting, int | None] = {}
    to_restore_later: dict[Setting, int | None] = {}
    for setting, value in current.items():
        has_our_value = setting in originals and value is not None and is_ours(value)
        # A value that another program has written becomes the new original.
        original = originals[setting] if has_our_value else value
        wanted_value = wanted.get(setting)
        is_lowered = wanted_value is not None and (original is None or wanted_value < original)
        if is_lowered:
            to_restore_later[setting] = original
        new_value = wanted_value if is_lowered else original
        if new_value != value:
            writes[setting] = new_value
    return Changes(writes=writes, originals=to_restore_later)


def limit_below(size: int) -> int:
    """Round a size down to a limit that is recognizable as ours, but not below the lowest such limit."""
    return max(size - (size - _OWN_LIMIT_MARK_BYTES) % _GRID, _OWN_LIMIT_MARK_BYTES)


def limit_above(used: int) -> int:
    """Round a usage up to a limit that is recognizable as ours. cgroup v1 refuses one below the usage."""
    return used + (_OWN_LIMIT_MARK_BYTES - used) % MIB


def host_room(meminfo: str, arcstats: str = "", zram: Iterable[str] = ()) -> Room:
    """Return the size and the use of the host's memory.

    The arguments are the texts of /proc/meminfo, of ZFS's `arcstats`, and of the `mm_stat` of each zram swap
    device.
    """
    total = meminfo_bytes(meminfo, "MemTotal")
    used = max(total - meminfo_bytes(meminfo, "MemAvailable"), 0)
    # `used` includes two caches that the kernel can free, though slowly: ZFS's, and the GPU's free pages.
    slow_cache = min(_freeable_zfs_cache(arcstats) + meminfo_bytes(meminfo, "GPUReclaim"), used)
    swap_size = meminfo_bytes(meminfo, "SwapTotal")
    swap_used = swap_size - meminfo_bytes(meminfo, "SwapFree")
    only_in_swap = max(swap_used - meminfo_bytes(meminfo, "SwapCached"), 0)
    compressed, uncompressed = _swap_pool_bytes(meminfo, zram)
    usage = MemoryUsage(
        unreclaimable_bytes=used - slow_cache,
        swapped=only_in_swap,
        compressed_pool_bytes=compressed,
        in_pool=uncompressed,
    )
    return Room(size=total, usage=usage, has_swap=swap_size > 0, slow_cache=slow_cache)


def meminfo_bytes(meminfo: str, name: str) -> int:
    """Return a field of /proc/meminfo in bytes; 0 if it is missing. The file counts in KiB."""
    return labelled_number(meminfo, f"{name}:") * 1024


def _freeable_zfs_cache(arcstats: str) -> int:
    """Return the bytes by which the cache of ZFS exceeds its minimum size. A line is `name type value`."""
    size = labelled_number(arcstats, "size ", column=1)
    minimum = labelled_number(arcstats, "c_min ", column=1)
    return max(size - minimum, 0)


def _swap_pool_bytes(meminfo: str, mm_stats: Iterable[str]) -> tuple[int, int]:
    """Return the size of the swapped pages that zswap and zram keep in memory: compressed, and uncompressed.

    `mm_stats` has the text of each zram device's `mm_stat`, which is one line of numbers without labels.
    """
    compressed = meminfo_bytes(meminfo, "Zswap")
    uncompressed = meminfo_bytes(meminfo, "Zswapped")
    for mm_stat in mm_stats:
        uncompressed += labelled_number(mm_stat, label="", column=0)  # orig_data_size
        compressed += labelled_number(mm_stat, label="", column=2)  # mem_used_total, with all overhead
    return compressed, uncompressed


def zram_swaps(swaps: str) -> list[str]:
    """Return the names of the zram devices in /proc/swaps.

    A zram device that is not listed there holds files instead of swapped pages, and is ignored.
    """
    return _ZRAM.findall(swaps)


def group_usage(used: int, stat: str, in_swap: int = 0) -> MemoryUsage:
    """Return how much memory a control group holds, apart from the caches that the kernel can drop.

    `used` is the group's whole use in bytes, and `stat` the text of its memory.stat. `in_swap` is its
    memory.swap.current, which only cgroup v2 has.
    """
    # In cgroup v1, only the keys with this prefix include the subgroups. In v2, all keys do.
    prefix = "total_" if "\ntotal_" in stat else ""

    def size(name: str) -> int:
        return labelled_number(stat, f"{prefix}{name} ")

    def v2_size(name: str) -> int:
        return labelled_number(stat, f"{name} ")  # 0 in cgroup v1, which lacks the key

    active_cache = size("active_file") + v2_size("slab_reclaimable")
    inactive_cache = size("inactive_file")
    swapped_in_v1 = size("swap")
    swapped_in_v2 = max(in_swap - size("swapcached"), 0)  # without the pages that are also still in memory
    return MemoryUsage(
        unreclaimable_bytes=max(used - active_cache - inactive_cache, 0),
        swapped=swapped_in_v1 or swapped_in_v2,
        active=active_cache,
        shared=size("shmem"),
        # The pool of compressed swap has only zswap's pages here: the kernel charges no group for zram.
        compressed_pool_bytes=v2_size("zswap"),
        in_pool=v2_size("zswapped"),
    )


def labelled_number(text: str, label: str, column: int = 0) -> int:
    """Return a number from the first line of `text`, a kernel's file, that begins with `label`; else 0.

    `column` counts the words after the label, from 0. An empty label selects the first line.
    """
    _, _, after_label = f"\n{text}".partition(f"\n{label}")
    rest_of_line, _, _ = after_label.partition("\n")
    words = rest_of_line.split()
    return int(words[column]) if len(words) > column and words[column].isdecimal() else 0


def _is_marked(limit: int) -> bool:
    return limit % MIB == _OWN_LIMIT_MARK_BYTES
