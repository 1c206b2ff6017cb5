"""Reads how much processor time control groups have used, with cgroup v1 or v2."""

from contextlib import suppress
from pathlib import Path
from typing import Final

from fivespot.core.errors import FivespotError

MOUNT: Final = Path("/sys/fs/cgroup")
_COUNTERS: Final = (
    # The hierarchy, the file, the label of the counter's line, and its units per second.
    ("", "cpu.stat", "usage_usec ", 1e6),
    ("unified", "cpu.stat", "usage_usec ", 1e6),
    ("cpuacct", "cpuacct.usage", "", 1e9),
)
"""cgroup v2 counts in each group, also beside v1. v1 has a group only if systemd counts for it."""


def processor_times(patterns: str, mount: Path = MOUNT) -> dict[str, float]:
    """Return the processor time in seconds of each control group that matches `patterns`.

    The groups of pods are left out, and so are groups inside another matching group.

    `patterns` has paths from the top of the hierarchy, with commas between them. `*` is a wildcard.

    Raises:
        FivespotError: neither a group nor its parent exists, or a group has no counter.
    """
    found: dict[Path, float] = {}
    named = [pattern for it in patterns.split(",") if (pattern := it.strip("/ "))]
    for pattern in named:
        times = _counted(mount, pattern)
        if not times and _groups(mount / "systemd", pattern):
            raise FivespotError(
                f"the kernel counts no processor time for {pattern}; "
                f"run `systemctl set-property {Path(pattern).name} CPUAccounting=yes`"
            )
        found |= times
    # The group of a login or a container exists only while it is used.
    parents = (parent for it in named if (parent := it.rpartition("/")[0]))
    if not (found or any(_counted(mount, it) for it in parents)):
        raise FivespotError(
            f"there is no control group {patterns} in {mount}; correct --load-cgroups, "
            "or install the agent as a service: a pod does not see the groups of its host"
        )
    return {str(group): it for group, it in found.items() if found.keys().isdisjoint(group.parents)}


def _counted(mount: Path, pattern: str) -> dict[Path, float]:
    """Return the processor seconds of the matching groups, from the first hierarchy that counts them."""
    each = (_times(mount / top, pattern, name, before, units) for top, name, before, units in _COUNTERS)
    return next(filter(None, each), {})


def _times(top: Path, pattern: str, name: str, before: str, units: float) -> dict[Path, float]:
    """Return the processor seconds of each cgroup below `top` that matches a glob pattern.

    The counter is in the group's file `name`, on the line that begins with `before`. It has `units` per
    second.
    """
    found = {}
    for group in _groups(top, pattern):
        # A group may end while it is read.
        with suppress(OSError, ValueError, StopIteration):
            line = next(it for it in (top / group / name).read_text().splitlines() if it.startswith(before))
            found[group] = int(line.removeprefix(before)) / units
    return found


def _groups(top: Path, pattern: str) -> list[Path]:
    """Return the groups below `top` that match a glob pattern, except those of pods."""
    try:
        groups = [it.relative_to(top) for it in top.glob(pattern)]
    except (OSError, ValueError, LookupError):
        return []
    return [it for it in groups if not any(part.startswith(("kubepods", "..")) for part in it.parts)]
