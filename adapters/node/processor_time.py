"""Reads how much processor time control groups have used, with cgroup v1 or v2."""

import os
from contextlib import suppress
from pathlib import Path
from typing import Final

from fivespot.core.agent.resources.weights import PODS_GROUPS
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

    Left out are the groups of pods, a group that has their top group, and groups inside another match.

    `patterns` has paths from the top of the hierarchy, with commas between them. `*` is a wildcard.

    Raises:
        FivespotError: neither a group nor its parent exists, or a group has no counter.
    """
    seconds: dict[Path, float] = {}
    stripped = (pattern.strip("/ ") for pattern in patterns.split(","))
    group_patterns = [pattern for pattern in stripped if pattern]
    for pattern in group_patterns:
        times = _seconds_by_group(mount, pattern)
        # In cgroup v1, the hierarchy `systemd` has every group, also those without a counter.
        if not times and _matching_groups(mount / "systemd", pattern):
            raise FivespotError(
                f"the kernel counts no processor time for {pattern}; "
                f"run `systemctl set-property {Path(pattern).name} CPUAccounting=yes`"
            )
        seconds |= times
    # The group of a login or a container exists only while in use. So a missing group is no error, as long as
    # its parent exists.
    if not seconds and not any(_has_counted_parent(mount, pattern) for pattern in group_patterns):
        raise FivespotError(
            f"there is no control group {patterns} in {mount}; correct --load-cgroups, "
            "or install the agent as a service: a pod does not see the groups of its host"
        )
    outermost = [group for group in seconds if seconds.keys().isdisjoint(group.parents)]
    return {str(group): seconds[group] for group in outermost}


def _has_counted_parent(mount: Path, pattern: str) -> bool:
    parent = pattern.rpartition("/")[0]
    return bool(parent and _seconds_by_group(mount, parent))


def _seconds_by_group(mount: Path, pattern: str) -> dict[Path, float]:
    """Return the processor seconds of the matching groups, from the first hierarchy that counts them."""
    for hierarchy, file_name, line_prefix, units_per_second in _COUNTERS:
        if seconds := _read_counters(mount / hierarchy, pattern, file_name, line_prefix, units_per_second):
            return seconds
    return {}


def _read_counters(
    top: Path, pattern: str, file_name: str, line_prefix: str, units_per_second: float
) -> dict[Path, float]:
    seconds = {}
    for group in _matching_groups(top, pattern):
        # A group may end while it is read.
        with suppress(OSError, ValueError, StopIteration):
            lines = (top / group / file_name).read_text().splitlines()
            counter = next(line for line in lines if line.startswith(line_prefix))
            seconds[group] = int(counter.removeprefix(line_prefix)) / units_per_second
    return seconds


def _matching_groups(top: Path, pattern: str) -> list[Path]:
    """Return paths relative to `top`. Paths with `..` are left out, because they could lead out of it."""
    try:
        groups = [path.relative_to(top) for path in top.glob(pattern) if _is_group_without_pods(path)]
    except (OSError, ValueError, LookupError):
        return []
    return [path for path in groups if not any(part.startswith(("kubepods", "..")) for part in path.parts)]


def _is_group_without_pods(path: Path) -> bool:
    # A Node may itself be a container, whose counter includes its pods and its kubelet.
    return os.path.isdir(path) and not any(os.path.isdir(path / name) for name in PODS_GROUPS)
