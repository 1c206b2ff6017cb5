"""Limits the pods to the memory that the rest of the host leaves, so that the owner's programs have enough.

In a shortage, single pods get lower limits, and the agent gets a report for its heartbeat. On a host with
swap, those pods and the owner's programs are also kept out of swap, as far as needed. The Node's own pods,
such as those of DaemonSets, are the last to be ended. A closed Node gets no limit while only these pods run.

Limits are in bytes, and None means no limit. `core.agent.resources.memory` has the rules.
"""

import time
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Final, NamedTuple

import attrs

from fivespot.adapters.node.files import exists
from fivespot.adapters.node.memory_groups import MemoryGroups
from fivespot.adapters.node.originals import Originals, kernel_text
from fivespot.adapters.node.shared_state import read_own_pods
from fivespot.adapters.node.state_files import set_flag_file, write_state
from fivespot.adapters.node.swap import SwapBans
from fivespot.adapters.node.weights import NO_MEMORY_LIMIT_FLAG_FILE, SHORTAGE_REPORT_FILE
from fivespot.core.agent.resources import memory
from fivespot.core.agent.resources.memory import MemoryUsage, RecentUse, Room
from fivespot.core.agent.resources.own_pods import OwnPods
from fivespot.core.agent.resources.shortage import Shortage, choose_pods_to_limit, is_tight
from fivespot.core.agent.resources.weights import Changes, Party, Setting, Values, parse_weight
from fivespot.core.errors import FivespotError
from fivespot.core.protocol.heartbeat import Heartbeat

_ARCSTATS: Final = "spl/kstat/zfs/arcstats"
_MAX_MEASUREMENTS: Final = 3
_HOST: Final = ""
"""The value that means the whole host, in place of the path of a control group."""


class _GroupPlan(NamedTuple):
    """What to set for one cgroup that has all pods."""

    group_limit: int
    limit_by_pod_group: dict[str, int]
    """The limits of the single pods that must free memory for the owner, by the path of their cgroup."""
    bans_owner_swap: bool


class MemoryLimits:
    """The memory limits of the groups that have all pods, and of single pods, and the ban on swap.

    Args:
        groups: paths from the top of the hierarchy, such as `kubepods.slice`. They need not exist.
        state: the folder for the original values, and for what the agent reports.
        own_pods: the file in which the agent names the Node's own pods.
        mount: where the control groups are mounted.
        proc: where the proc file system is mounted.
        block: the folder of the block devices in sysfs.
    """

    def __init__(
        self,
        groups: Mapping[str, Party],
        state: Path,
        own_pods: Path,
        mount: Path = Path("/sys/fs/cgroup"),
        proc: Path = Path("/proc"),
        *,
        block: Path = Path("/sys/block"),
    ) -> None:
        self._groups = MemoryGroups(mount)
        self._cpu_hierarchy = mount if self._groups.is_v2 else mount / "cpu"
        self._state = state
        self._own_pods = own_pods
        self._proc = proc
        self._block_devices_folder = block
        self._zram_stat_paths: list[str] = []
        self._originals = Originals(state / "memory.json")
        self._shortage_by_group = {
            group: Shortage() for group, party in groups.items() if party is Party.PODS
        }
        self._recent_use_by_group = dict.fromkeys(self._shortage_by_group, RecentUse())
        self._last_limits: Values = {}
        """The last planned limits. The kubelet or systemd may have overwritten them since."""
        self._owner_groups = {group: party for group, party in groups.items() if party is Party.OWNER}
        self._swap_bans = SwapBans(self._groups, state)
        self._rooms: dict[str, Room] = {}
        """The last measured size and usage of the host (`_HOST`), and of the pods' limited parent groups."""
        self._exceeded: dict[Setting, int] = {}
        """The written limits that their cgroups still exceed."""
        self.shortage_report = ""
        """The words about a memory shortage for the agent's heartbeat; empty with nothing to report."""
        self.poll_seconds = float("inf")
        """The seconds after which `is_outdated` must be called again."""

    def is_outdated(self) -> bool:
        """Whether the pods' limits must be set again: memory use has moved, or a group exceeds its limit.

        The service polls this, because it costs a fraction of a call of `enforce`.
        """
        return bool(self._exceeded) or any(
            memory.has_moved(room, self._room(group, room.size)) for group, room in self._rooms.items()
        )

    def enforce(self) -> Values:
        """Set the limits and the bans on swap for the present memory use, and return the changed values.

        Raises:
            FivespotError: a value is refused, or a group of pods has no limit.
        """
        own_pods = read_own_pods(self._own_pods)
        current_limits = self._read_limits(self._shortage_by_group)
        self._rooms = {}
        self.poll_seconds = float("inf")
        self._zram_stat_paths = self._find_zram_stat_paths()
        wanted_limits, banned_from_swap = self._plan_limits_and_bans(own_pods, current_limits)
        self._last_limits = wanted_limits
        # Report before a limit ends a pod: the controller has to mark that pod before its Job counts it as
        # failed.
        self._report_shortage()
        try:
            written = self._apply_bans_and_limits(banned_from_swap, wanted_limits)
            self._require_memory_controller(current_limits)
        except FivespotError:
            set_flag_file(self._state / NO_MEMORY_LIMIT_FLAG_FILE, on=True)
            raise
        set_flag_file(self._state / NO_MEMORY_LIMIT_FLAG_FILE, on=False)
        return written

    def restore(self) -> Values:
        """Restore the limits and swap settings that other programs have last set, and return them.

        Raise FivespotError if one is refused.
        """
        set_flag_file(self._state / NO_MEMORY_LIMIT_FLAG_FILE, on=False)
        write_state(self._state / SHORTAGE_REPORT_FILE, None)
        # A later `enforce` begins anew.
        self.shortage_report = ""
        self._shortage_by_group = dict.fromkeys(self._shortage_by_group, Shortage())
        self._last_limits = {}
        return self._apply_bans_and_limits(banned={}, wanted={})

    def _apply_bans_and_limits(self, banned: Mapping[str, Party], wanted: dict[Setting, int]) -> Values:
        """Return the written values. Groups that are not named get their original values back.

        The bans come first, because setting a limit takes time, and lifting a ban must not wait for that.
        """
        try:
            bans = self._swap_bans.enforce(banned)
        finally:
            limits = self._apply_limits(wanted)
        return {**bans, **limits}

    def _find_zram_stat_paths(self) -> list[str]:
        swaps = kernel_text(f"{self._proc}/swaps")
        return [f"{self._block_devices_folder}/{name}/mm_stat" for name in memory.zram_swaps(swaps)]

    def _plan_limits_and_bans(
        self, own_pods: OwnPods, current_limits: Values
    ) -> tuple[dict[Setting, int], dict[str, Party]]:
        """`current_limits` has an entry for each group that can be limited."""
        limits: dict[Setting, int] = {}
        banned_from_swap: dict[str, Party] = {}
        for group in self._shortage_by_group:
            setting = self._limit_setting(group)
            if setting not in current_limits or not self._needs_limit(group, own_pods):
                self._shortage_by_group[group] = Shortage()  # a group without a limit has no shortage
                continue
            plan = self._plan_group(group, own_pods, self._last_limits.get(setting, current_limits[setting]))
            for pod_group, limit in plan.limit_by_pod_group.items():
                limits[self._limit_setting(pod_group)] = limit
            limits[setting] = plan.group_limit
            if self._rooms[_HOST].has_swap:  # `_plan_group` has just measured the host
                banned_from_swap |= dict.fromkeys(plan.limit_by_pod_group, Party.PODS)
                if plan.bans_owner_swap and self._groups.has_process(group):
                    banned_from_swap |= self._owner_groups
        return limits, banned_from_swap

    def _plan_group(self, group: str, own_pods: OwnPods, current_limit: int | None) -> _GroupPlan:
        """Measure and plan one group. This also updates its shortage and recent use, and `poll_seconds`."""
        last_shortage = self._shortage_by_group[group]
        freeable_bytes = {}
        group_by_uid = {}
        room, usage = self._measure(group)
        if is_tight(room, usage, last_shortage):
            group_by_uid = self._groups.pods_in(group)
            freeable_bytes = {
                uid: self._groups.bytes_freed_by_ending(pod_group) for uid, pod_group in group_by_uid.items()
            }
            # Measure again: a pod may have ended meanwhile. The first reading still counts its memory as
            # used, so another pod would be ended without need.
            room, usage = self._measure(group)
        now = time.monotonic()
        limit_by_uid, self._shortage_by_group[group] = choose_pods_to_limit(
            room, usage, freeable_bytes, own_pods.uids, last_shortage, now
        )
        recent_use = self._recent_use_by_group[group].after(usage, now)
        self._recent_use_by_group[group] = recent_use
        self.poll_seconds = min(
            self.poll_seconds, memory.seconds_to_next_reading(room, usage, recent_use.peak)
        )
        return _GroupPlan(
            limit_by_pod_group={group_by_uid[uid]: limit for uid, limit in limit_by_uid.items()},
            group_limit=memory.pods_limit(room, usage, current_limit, recent_use.peak),
            bans_owner_swap=memory.bans_swap(room, usage),
        )

    def _measure(self, group: str) -> tuple[Room, MemoryUsage]:
        """Return the Room in which a cgroup of pods may grow least, and the pods' own memory usage.

        A Room is the size and usage of memory that the pods share with other programs. The host is one Room,
        and each parent cgroup with a lower limit is another. All Rooms are stored for `is_outdated`.
        """
        for _ in range(_MAX_MEASUREMENTS):
            before = self._groups.usage(group)
            rooms = self._rooms_around(group)
            after = self._groups.usage(group)
            if memory.is_steady(before, after):
                break
        self._rooms |= rooms
        # Pods may grow or end while the Rooms are read. Take the larger of the usages before and after, so
        # that none of the pods' memory counts as the owner's.
        pods_usage = max(before, after, key=lambda usage: usage.unreclaimable_bytes)
        tightest_room = min(rooms.values(), key=lambda room: room.bytes_pods_may_grow(pods_usage))
        return tightest_room, pods_usage

    def _rooms_around(self, group: str) -> dict[str, Room]:
        rooms = {_HOST: self._room(_HOST)}
        for parent in _parent_groups(group):
            size = parse_weight(self._groups.read(parent, self._groups.limit_file))
            if size is not None and size < rooms[_HOST].size:
                rooms[parent] = self._room(parent, size)
        return rooms

    def _room(self, group: str, size: int = 0) -> Room:
        """Return the size and usage of a cgroup with the memory limit `size`, or of the host for `_HOST`."""
        if group != _HOST:
            return Room(size, self._groups.usage(group))
        meminfo = kernel_text(f"{self._proc}/meminfo")
        arcstats = kernel_text(f"{self._proc}/{_ARCSTATS}")
        return memory.host_room(meminfo, arcstats, map(kernel_text, self._zram_stat_paths))

    def _needs_limit(self, group: str, own: OwnPods) -> bool:
        if not own.closed:
            return True
        pods = self._groups.pods_in(group)
        return any(
            uid not in own.uids and self._groups.has_process(pod_group) for uid, pod_group in pods.items()
        )

    def _report_shortage(self) -> None:
        pods_to_end: set[str] = set()
        for shortage in self._shortage_by_group.values():
            pods_to_end.update(shortage.named)
        is_short = any(shortage.needed for shortage in self._shortage_by_group.values())
        words = Heartbeat(memory_short=is_short, pods_to_end=frozenset(pods_to_end)).words
        if not words:
            write_state(self._state / SHORTAGE_REPORT_FILE, None)
        elif words != self.shortage_report:
            write_state(self._state / SHORTAGE_REPORT_FILE, words.encode())
        self.shortage_report = words

    def _apply_limits(self, wanted: dict[Setting, int]) -> Values:
        """Return the limits that have changed. A retry of an exceeded limit does not count as a change."""
        changed_earlier = self._originals.values
        current = self._read_limits(setting.group for setting in (*wanted, *changed_earlier))
        planned = memory.limit_changes(current, changed_earlier, wanted)
        exceeded_before = self._exceeded
        written = self._write_limits(self._with_retries(planned, wanted))
        return {
            setting: limit
            for setting, limit in written.items()
            if (setting, limit) not in exceeded_before.items()
        }

    def _with_retries(self, planned: Changes, wanted: dict[Setting, int]) -> Changes:
        """Return the planned changes, plus another write of each wanted limit that its cgroup still exceeds.

        With cgroup v2, a limit reads as set at once, but the usage may need further writes to fall below it.
        """
        # The plan saves an original value only for the settings in which our limit applies.
        has_our_limit = planned.originals.keys()
        retries = {
            setting: wanted[setting]
            for setting in self._exceeded
            if setting in wanted and setting in has_our_limit
        }
        return attrs.evolve(planned, writes={**retries, **planned.writes})

    def _write_limits(self, planned: Changes) -> Values:
        self._exceeded = {}

        def write_and_check(setting: Setting, limit: int | None) -> None:
            self._groups.set_limit(setting.group, limit)
            if limit is not None and self._groups.exceeds(setting.group, limit):
                self._exceeded[setting] = limit

        written = self._originals.apply(planned, write_and_check)
        if self._exceeded:
            self.poll_seconds = memory.SHORTEST_PAUSE
        return written

    def _require_memory_controller(self, readable_limits: Values) -> None:
        """Raise FivespotError if a group of pods exists, but lacks the cgroup memory controller.

        `readable_limits` has each group with that controller. The CPU hierarchy shows which groups exist.
        """
        for setting in map(self._limit_setting, self._shortage_by_group):
            if setting not in readable_limits and exists(self._cpu_hierarchy / setting.group):
                raise FivespotError(
                    f"the control group {setting.group} has no {setting.name}, so the memory of the pods is "
                    "not limited; enable the memory controller for it"
                )

    def _limit_setting(self, group: str) -> Setting:
        return Setting(Party.PODS, group, self._groups.limit_file)

    def _read_limits(self, groups: Iterable[str]) -> Values:
        texts = {group: self._groups.read(group, self._groups.limit_file) for group in dict.fromkeys(groups)}
        return {self._limit_setting(group): parse_weight(text) for group, text in texts.items() if text}


def _parent_groups(group: str) -> Iterator[str]:
    """Yield the paths of the cgroups above this one, the nearest first, without the top."""
    while group := group.rpartition("/")[0]:
        yield group
