"""Reads and writes the files of the memory controller, in cgroup v1 and v2."""

import contextlib
import errno
import os
import signal
import time
from pathlib import Path
from typing import Final

from fivespot.adapters.node.files import exists
from fivespot.adapters.node.originals import kernel_text
from fivespot.adapters.node.weights import has_processes
from fivespot.core.agent.resources import memory
from fivespot.core.agent.resources.memory import MIB, MemoryUsage
from fivespot.core.agent.resources.own_pods import has_pod_groups, uid_of_group
from fivespot.core.agent.resources.weights import parse_weight

_UNLIMITED: Final = 2**62
"""cgroup v1 shows no limit as a number above this."""
_HEADROOM_BYTES: Final = (0, 2 * MIB, 4 * MIB, 8 * MIB, 16 * MIB)
"""How far above a group's usage each try sets its limit in cgroup v1."""
_OOM_PROBE_BYTES: Final = 24 * MIB
"""More than `_HEADROOM_BYTES` leaves free, also if the group shrinks meanwhile."""
_CPU_TURN_SECONDS: Final = 0.06
"""The processor time for the child that allocates `_OOM_PROBE_BYTES`, and then for the pod that ends."""
_MIN_WRITE_SECONDS: Final = 0.01
_MAX_WRITE_SECONDS: Final = 0.32
"""Seconds for one write of memory.max."""


class MemoryGroups:
    """The control groups below a mount, by their paths from the top of the hierarchy."""

    def __init__(self, mount: Path) -> None:
        self.is_v2 = exists(mount / "cgroup.controllers")
        self.top = mount if self.is_v2 else mount / "memory"
        self.limit_file = "memory.max" if self.is_v2 else "memory.limit_in_bytes"
        # The time after which `_force_limit_v2` interrupts its next write.
        self._write_seconds = _MIN_WRITE_SECONDS

    def read(self, group: str, name: str) -> str:
        """Return the text of a file; empty if there is none."""
        return kernel_text(f"{self.top}/{group}/{name}")

    def usage(self, group: str) -> MemoryUsage:
        """Return the memory usage of a cgroup, including that of the cgroups below it."""
        in_swap = int(self.read(group, "memory.swap.current") or 0) if self.is_v2 else 0
        return memory.group_usage(self._charged_bytes(group), self.read(group, "memory.stat"), in_swap)

    def bytes_freed_by_ending(self, group: str) -> int:
        """Return the bytes that ending the pod in this group would free.

        If the pod's last process has ended, its tmpfs (`usage.shared`) does not count: only the deletion of
        the pod frees that memory.
        """
        usage = self.usage(group)
        if usage.shared and not self.has_process(group):
            return max(usage.unreclaimable_bytes - usage.shared, 0)
        return usage.unreclaimable_bytes

    def has_limit(self, group: str) -> bool:
        """Whether a group has a hard limit or a `memory.high`, at which the kernel reclaims its memory."""
        # `parse_weight` returns the number in any cgroup file, and None for `max`.
        limits = (parse_weight(self.read(group, name)) for name in (self.limit_file, "memory.high"))
        return any(limit is not None and limit < _UNLIMITED for limit in limits)

    def groups_in(self, group: str) -> list[str]:
        """Return the groups that are directly in a group."""
        try:
            with os.scandir(f"{self.top}/{group}") as entries:
                return [f"{group}/{entry.name}" for entry in entries if entry.is_dir()]
        except OSError:
            return []

    def pods_in(self, group: str) -> dict[str, str]:
        """Return the cgroup of each pod below `group`, by the pod's uid."""
        group_by_uid: dict[str, str] = {}
        for child in self.groups_in(group):
            name = child.rpartition("/")[2]
            is_qos_class = has_pod_groups(name)
            if is_qos_class:
                group_by_uid |= self.pods_in(child)
            else:
                group_by_uid[uid_of_group(name)] = child
        return group_by_uid

    def has_process(self, group: str) -> bool:
        """Whether a process runs in a group, or below it."""
        return has_processes(self.top / group)

    def exceeds(self, group: str, limit: int) -> bool:
        """Whether a group uses more memory than `limit`, and still has a process that could be killed."""
        return self._charged_bytes(group) > limit and self.has_process(group)

    def set_limit(self, group: str, limit: int | None) -> None:
        """Set a cgroup's memory limit in bytes; None lifts the limit.

        A limit below the usage makes the kernel drop cache, and then kill a process of the group. One call
        may not be enough for that, so call again for as long as `exceeds` returns True.
        """
        file = self.top / group / self.limit_file
        try:
            if limit is None or self._charged_bytes(group) <= limit:
                file.write_text("max" if limit is None else str(limit))
            elif self.is_v2:
                self._force_limit_v2(group, file, limit)
            else:
                self._force_limit_v1(group, file, limit)
        except OSError as error:
            # EBUSY: cgroup v1 refuses a limit below the usage. ENOENT, ENODEV: the group's pod has gone.
            if error.errno not in {errno.EBUSY, errno.ENOENT, errno.ENODEV}:
                raise

    def _charged_bytes(self, group: str) -> int:
        """Return the bytes that the kernel counts against a cgroup's limit, including page cache."""
        return int(self.read(group, "memory.current" if self.is_v2 else "memory.usage_in_bytes") or 0)

    def _force_limit_v2(self, group: str, file: Path, limit: int) -> None:
        """Write a limit below the group's usage in cgroup v2, and interrupt the write after a short time.

        During the write, the kernel drops cache, kills a process of the group, and then spins on the core
        that the killed process needs to exit. SIGALRM ends the write, and the limit stays. If the time was
        too short for a kill, the next call gets twice as long.
        """
        oom_events_before = self._oom_events(group)
        signal.signal(signal.SIGALRM, lambda *_: None)
        # Use real time: the signal of a timer of processor time may arrive only after the write has ended.
        signal.setitimer(signal.ITIMER_REAL, self._write_seconds)
        try:
            file.write_text(str(limit))
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
        has_reached_oom = self._oom_events(group) > oom_events_before
        if has_reached_oom or self._charged_bytes(group) <= limit:
            self._write_seconds = _MIN_WRITE_SECONDS
        else:
            self._write_seconds = min(2 * self._write_seconds, _MAX_WRITE_SECONDS)

    def _oom_events(self, group: str) -> int:
        return memory.labelled_number(self.read(group, "memory.events"), "oom ")

    def _force_limit_v1(self, group: str, file: Path, limit: int) -> None:
        """Write a limit below the group's usage in cgroup v1, and provoke an OOM kill if that is refused.

        The write only drops cache, and fails with EBUSY if the usage stays above `limit`. The kernel kills a
        process only when the group needs memory at its limit. So after EBUSY, this lowers the limit to just
        above the usage, allocates memory in the group, and then tries `limit` again.
        """
        if _try_limit(file, limit):
            return
        if not self._stop_growth_v1(group, file):
            return
        if self.usage(group).unreclaimable_bytes > limit and self.has_process(group):
            _allocate_in(file.parent)
        file.write_text(str(limit))

    def _stop_growth_v1(self, group: str, file: Path) -> bool:
        """Lower the limit to just above the group's usage, and return whether that has worked.

        A growing pod can pass that value before it is written, so each further try leaves more headroom. The
        next reading would be too late: the limit of all pods rises with their use, into the owner's reserve.
        """
        present_limit = int(kernel_text(file) or 0)
        for headroom in _HEADROOM_BYTES:
            lowest_accepted = memory.limit_above(self._charged_bytes(group) + headroom)
            if lowest_accepted >= present_limit or _try_limit(file, lowest_accepted):
                return True
        return False


def _try_limit(file: Path, limit: int) -> bool:
    """Write a limit of cgroup v1, and return False if the group's usage stays above it."""
    try:
        file.write_text(str(limit))
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        return False
    return True


def _allocate_in(group: Path) -> None:
    """Allocate memory in a group of cgroup v1, in a child process, to provoke an OOM kill there.

    The kernel spares the child itself, because of OOMScoreAdjust in the systemd unit of `owner-first`.
    """
    child_pid = os.fork()
    if child_pid != 0:
        _pid, wait_status = os.waitpid(child_pid, 0)
        was_ended_by_signal = wait_status != 0  # usually the signal of one of the child's timers
        if was_ended_by_signal:
            # Sleep, so that the pod that the kernel has killed gets the processor and can free its memory.
            time.sleep(_CPU_TURN_SECONDS)
        return
    # Only the child gets here.
    try:
        # Two timers end this child. SIGPROF limits its processor time: the allocation spins until the killed
        # pod has freed memory, and that pod needs the core for it. SIGALRM limits its real time: if the
        # kernel can kill no pod, the allocation would wait forever.
        for number in (signal.SIGPROF, signal.SIGALRM):
            signal.signal(number, signal.SIG_DFL)
        signal.setitimer(signal.ITIMER_PROF, _CPU_TURN_SECONDS)
        signal.alarm(2)
        with contextlib.suppress(OSError, MemoryError):
            (group / "tasks").write_text("0")  # moves this process into the group
            _ = b"\1" * _OOM_PROBE_BYTES  # the allocation
    finally:
        os._exit(0)
