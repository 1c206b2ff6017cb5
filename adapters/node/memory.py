"""Reads this host's memory, and writes the limit of the pods. `core.agent.memory` has the rules."""

import contextlib
import errno
import os
import signal
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from fivespot.adapters.node.originals import Originals, kernel_text
from fivespot.adapters.node.weights import NO_LIMIT, has_processes
from fivespot.core.agent import memory
from fivespot.core.agent.memory import MIB, Room, Usage
from fivespot.core.agent.weights import Party, Setting, Values, parse_weight
from fivespot.core.errors import FivespotError

_PROBE: Final = 24 * MIB
"""More than `limit_above` leaves free."""
_TURN: Final = 0.06
"""Seconds of processor time for the child that allocates `_PROBE`, and then for the pod that ends."""


class MemoryLimits:
    """The memory limits of the groups that have all pods.

    Args:
        groups: paths from the top of the hierarchy, such as `kubepods.slice`. They need not exist.
        state: the folder for the original values.
        mount: where the control groups are mounted.
        meminfo: the file with the host's memory.
    """

    def __init__(
        self,
        groups: Iterable[str],
        state: Path,
        mount: Path = Path("/sys/fs/cgroup"),
        meminfo: Path = Path("/proc/meminfo"),
    ) -> None:
        is_v2 = (mount / "cgroup.controllers").exists()
        self._top, cpu = (mount, mount) if is_v2 else (mount / "memory", mount / "cpu")
        self._limit, self._used = (
            ("memory.max", "memory.current") if is_v2 else ("memory.limit_in_bytes", "memory.usage_in_bytes")
        )
        self._meminfo = meminfo
        self._no_limit = state / NO_LIMIT
        self._originals = Originals(state / "memory.json")
        settings = [*self._originals.values, *(Setting(Party.PODS, group, self._limit) for group in groups)]
        self._cpu_folders = {setting: cpu / setting.group for setting in settings}
        self._rooms: dict[str, Room] = {}
        self.pause = float("inf")
        """The seconds after which `is_outdated` must be called again."""

    def is_outdated(self) -> bool:
        """Whether the use of memory has changed since `hold`. This costs a fraction of that call."""
        return any(
            memory.has_moved(room, self._room(group, room.size)) for group, room in self._rooms.items()
        )

    def hold(self) -> Values:
        """Set the limits to what the rest of the host leaves now, and return those that have changed.

        Raises:
            FivespotError: a group of pods has no such limit.
        """
        current, wanted = self._read_limits(), {}
        self._rooms, self.pause = {}, float("inf")
        for setting, value in current.items():
            rooms, pods = self._measure(setting.group)
            wanted[setting] = memory.pods_limit(rooms.values(), pods, value)
            self.pause = min(self.pause, memory.pause(rooms.values(), pods))
            self._rooms |= rooms
        try:
            written = self._apply(current, wanted)
            self._require_controller(current)
        except FivespotError:
            self._no_limit.touch()
            raise
        self._no_limit.unlink(missing_ok=True)
        return written

    def restore(self) -> Values:
        """Restore the kubelet's last limits, and return them. Raise FivespotError if one is refused."""
        self._no_limit.unlink(missing_ok=True)
        return self._apply(self._read_limits(), {})

    def _apply(self, current: Values, wanted: Values) -> Values:
        planned = memory.limit_changes(current, self._originals.values, wanted)
        return self._originals.apply(planned, self._write)

    def _require_controller(self, current: Values) -> None:
        for setting, folder in self._cpu_folders.items():
            if setting not in current and folder.is_dir():
                raise FivespotError(
                    f"the control group {setting.group} has no {setting.name}, so the memory of the pods is "
                    "not limited; enable the memory controller for it"
                )

    def _read(self, group: str, name: str) -> str:
        return kernel_text(f"{self._top}/{group}/{name}")

    def _read_limits(self) -> Values:
        texts = {setting: self._read(setting.group, setting.name) for setting in self._cpu_folders}
        return {setting: parse_weight(text) for setting, text in texts.items() if text}

    def _charged(self, group: str) -> int:
        return int(self._read(group, self._used) or 0)

    def _usage(self, group: str) -> Usage:
        return memory.group_usage(self._charged(group), self._read(group, "memory.stat"))

    def _room(self, group: str, size: int = 0) -> Room:
        return Room(size, self._usage(group)) if group else memory.host_room(kernel_text(self._meminfo))

    def _measure(self, group: str) -> tuple[dict[str, Room], Usage]:
        """Return the rooms of a group of pods by their groups, of which "" is the host, and its usage."""
        before = self._usage(group)
        rooms, parent = {"": self._room("")}, group
        while parent := parent.rpartition("/")[0]:
            size = parse_weight(self._read(parent, self._limit))
            if size is not None and size < rooms[""].size:
                rooms[parent] = self._room(parent, size)
        # Pods may grow or end between the readings. Their memory must not count as the owner's.
        return rooms, max(before, self._usage(group), key=lambda usage: usage.held)

    def _write(self, setting: Setting, limit: int | None) -> None:
        file = self._top / setting.group / setting.name
        try:
            file.write_text("max" if limit is None else str(limit))
        except OSError as error:
            if error.errno != errno.EBUSY or limit is None:
                raise
            # cgroup v2 ends pods until the rest fits. cgroup v1 refuses the limit, and ends a pod only when
            # the group needs memory at its limit. So lower the limit as far as possible, and need some.
            lowest = memory.limit_above(self._charged(setting.group))
            if lowest < int(kernel_text(file)):
                file.write_text(str(lowest))
            if self._usage(setting.group).held > limit and has_processes(file.parent):
                _allocate_in(file.parent)
            file.write_text(str(limit))


def _allocate_in(group: Path) -> None:
    """Use some memory in a group of cgroup v1, in a child process. The unit makes the kernel spare it."""
    if child := os.fork():
        if os.waitpid(child, 0)[1]:
            time.sleep(_TURN)
        return
    try:
        # The allocation keeps a core busy until a pod has freed memory, and that pod needs the core for it.
        # If the kernel can end no pod, the allocation would wait forever.
        for number in (signal.SIGPROF, signal.SIGALRM):
            signal.signal(number, signal.SIG_DFL)
        signal.setitimer(signal.ITIMER_PROF, _TURN)
        signal.alarm(2)
        with contextlib.suppress(OSError, MemoryError):
            (group / "tasks").write_text("0")
            _ = b"\1" * _PROBE
    finally:
        os._exit(0)
