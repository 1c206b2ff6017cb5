"""Sets the CPU and I/O weights of control groups, so that the owner's programs come before pods.

`core.agent.resources.weights` has the rules.
"""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from fivespot.adapters.node.files import exists
from fivespot.adapters.node.originals import Originals, kernel_text
from fivespot.adapters.node.state_files import set_flag_file
from fivespot.adapters.node.systemd import systemctl
from fivespot.core.agent.resources.weights import (
    IDLE,
    PROPERTIES,
    WANTED,
    Party,
    Setting,
    Values,
    changes,
    parse_weight,
    pods_yield,
)

OWNER_FIRST_STATE_FOLDER: Final = Path("/run/5spot-owner-first")
"""A boot empties it, and also resets the weights."""
_IN_FORCE_FLAG_FILE: Final = "in-force"
NO_MEMORY_LIMIT_FLAG_FILE: Final = "no-memory-limit"
"""This file exists while a group of pods lacks its memory limit."""
SHORTAGE_REPORT_FILE: Final = "memory-shortage"
"""This file has words for the agent's heartbeat."""


def is_owner_first_in_force(state: Path = OWNER_FIRST_STATE_FOLDER) -> bool:
    """Whether the pods of this host have the low weight and the memory limit now. In a pod, this is False."""
    return os.path.isfile(state / _IN_FORCE_FLAG_FILE) and not os.path.isfile(
        state / NO_MEMORY_LIMIT_FLAG_FILE
    )


def has_processes(group: Path) -> bool:
    """Whether a process runs in the control group with this folder, or in one below it."""
    return any(kernel_text(f"{folder}/cgroup.procs") for folder, _, _ in os.walk(group))


class Weights:
    """The weights of some control groups.

    Args:
        groups: paths from the top of the hierarchy, such as `user.slice`. They need not exist.
        state: the folder for the original values.
        mount: where the control groups are mounted.
    """

    def __init__(
        self, groups: Mapping[str, Party], state: Path, mount: Path = Path("/sys/fs/cgroup")
    ) -> None:
        self._state = state
        self._mount = mount
        self._is_v2 = exists(mount / "cgroup.controllers")
        self._originals = Originals(state / "originals.json")
        # Add the groups that an earlier process has changed, so that they can be restored.
        self._groups = {setting.group: setting.party for setting in self._originals.values} | dict(groups)
        self._files = self._weight_files()
        self._inputs_without_changes: object = None
        """The inputs of the last `_apply` if that had nothing to write; else None."""

    def _weight_files(self) -> dict[Setting, Path]:
        """Return the path of each weight that is a file of a cgroup, and no property of systemd."""
        files = {}
        for group, party in self._groups.items():
            for name in (*WANTED[party], IDLE):
                if name not in PROPERTIES:
                    controller = name.partition(".")[0]
                    files[Setting(party, group, name)] = self._folder(controller, group) / name
        return files

    def enforce(self) -> Values:
        """Give the pods' cgroups a low weight and the owner's a high one, and return the changed values.

        The owner's weight is raised only while a pod runs. The service calls this periodically, because
        systemd and the kubelet rewrite the weights.

        Raises:
            FivespotError: a weight is refused. The others are set.
        """
        parties = frozenset(Party) if self.pods_run() else frozenset({Party.PODS})
        return self._apply(parties)

    def restore(self) -> Values:
        """Restore the original weights, also those that a killed process has changed, and return them.

        Raises:
            FivespotError: a weight is refused. The others are restored.
        """
        set_flag_file(self._state / _IN_FORCE_FLAG_FILE, on=False)
        return self._apply(parties=frozenset())

    def _apply(self, parties: frozenset[Party]) -> Values:
        """Set the weights of `parties`, restore those of any other party, and return the written values."""
        files = self._read_files()
        slices = self._slices()
        inputs = (files, slices, parties)
        if inputs == self._inputs_without_changes:
            # The last call had the same inputs and wrote no weight. Skip the rest, even the flag file:
            # `_read_properties` runs systemctl, which costs ten times as much as reading all files.
            return {}
        current_weights = {**files, **self._read_properties(slices)}
        planned = changes(current_weights, self._originals.values, parties)
        self._inputs_without_changes = None if planned.writes else inputs
        try:
            return self._originals.apply(planned, self._write)
        finally:
            pods_have_low_weight = bool(parties) and pods_yield(self._read_files())
            set_flag_file(self._state / _IN_FORCE_FLAG_FILE, on=pods_have_low_weight)

    def _folder(self, controller: str, group: str) -> Path:
        return self._mount / group if self._is_v2 else self._mount / controller / group

    def pods_run(self) -> bool:
        """Whether a process runs in a group of the pods."""
        pods = (group for group, party in self._groups.items() if party is Party.PODS)
        return any(has_processes(self._folder("cpu", group)) for group in pods)

    def _slices(self) -> list[str]:
        """Return the groups that are systemd slices.

        Their weights have to be read from systemd, because a weight's file is missing until systemd enables
        that cgroup controller for some slice.
        """
        return [
            group
            for group in self._groups
            if group.endswith(".slice") and exists(self._folder("systemd", group))
        ]

    def _read_files(self) -> Values:
        values = {setting: parse_weight(kernel_text(path)) for setting, path in self._files.items()}
        return {setting: value for setting, value in values.items() if value is not None}

    def _read_properties(self, slices: list[str]) -> Values:
        """Return the CPUWeight and IOWeight that systemd has for each of these slices; None if unset."""
        values = {}
        for group in slices:
            output = systemctl("show", f"--property={','.join(PROPERTIES)}", Path(group).name)
            for line in output.splitlines():
                name, _, text = line.partition("=")
                values[Setting(self._groups[group], group, name)] = parse_weight(text)
        return values

    def _write(self, setting: Setting, value: int | None) -> None:
        """Set one weight: in the cgroup's file, or else as a property of its systemd slice until a reboot.

        The value None unsets such a property.
        """
        if setting in self._files:
            self._files[setting].write_text(str(value))
        else:
            systemctl("set-property", "--runtime", Path(setting.group).name, f"{setting.name}={value or ''}")
