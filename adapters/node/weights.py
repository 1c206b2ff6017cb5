"""Reads and writes the weights of this host's control groups. `core.agent.weights` has the rules."""

import json
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from fivespot.adapters.node.files import read_file, remove_file, replace_file
from fivespot.adapters.node.systemd import systemctl
from fivespot.core.agent.weights import (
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
from fivespot.core.errors import FivespotError

STATE: Final = Path("/run/5spot-owner-first")
"""A boot empties it, and also resets the weights."""
_IN_FORCE: Final = "in-force"


def in_force(state: Path = STATE) -> bool:
    """Whether the pods of this host have the low weight now. In a pod, this is always False."""
    return (state / _IN_FORCE).exists()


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
        self._is_v2 = (mount / "cgroup.controllers").exists()
        self._record = state / "originals.json"
        self._originals: Values = {
            Setting(Party(party), group, name): value
            for party, group, name, value in json.loads(read_file(self._record) or b"[]")
        }
        self._groups = {setting.group: setting.party for setting in self._originals} | dict(groups)
        self._files = {
            Setting(party, group, name): self._folder(name.partition(".")[0], group) / name
            for group, party in self._groups.items()
            for name in (*WANTED[party], IDLE)
            if name not in PROPERTIES
        }
        self._settled: object = None

    def hold(self) -> Values:
        """Set the weights that differ, and return them. The owner's weight is raised only while a pod runs.

        Raises:
            FivespotError: a weight is refused. The others are set.
        """
        return self._apply(frozenset(Party if self._pods_run() else {Party.PODS}))

    def restore(self) -> Values:
        """Restore the original weights, also those that a killed process has changed, and return them.

        Raises:
            FivespotError: a weight is refused. The others are restored.
        """
        (self._state / _IN_FORCE).unlink(missing_ok=True)
        restored = self._apply(frozenset())
        remove_file(self._record)
        return restored

    def _apply(self, parties: frozenset[Party]) -> Values:
        files, slices = self._read_files(), self._slices()
        # A call of systemctl costs ten times as much as reading all files.
        if self._settled == (files, slices, parties):
            return {}
        planned = changes({**files, **self._read_properties(slices)}, self._originals, parties)
        self._settled = None if planned.writes else (files, slices, parties)
        # Store the original values first: this process may be killed after any write.
        self._store({**self._originals, **planned.originals})
        problems = [self._write(setting, value) for setting, value in planned.writes.items()]
        if parties and pods_yield(self._read_files()):
            (self._state / _IN_FORCE).touch()
        else:
            (self._state / _IN_FORCE).unlink(missing_ok=True)
        if any(problems):
            raise FivespotError("; ".join(filter(None, problems)))
        self._store(planned.originals)
        return planned.writes

    def _folder(self, controller: str, group: str) -> Path:
        return self._mount / group if self._is_v2 else self._mount / controller / group

    def _pods_run(self) -> bool:
        return any(
            _text(Path(folder, "cgroup.procs"))
            for group, party in self._groups.items()
            if party is Party.PODS
            for folder, _, _ in os.walk(self._folder("cpu", group))
        )

    def _slices(self) -> list[str]:
        """Return the groups that systemd manages. They have no file for a weight until a slice needs its controller."""
        return [
            group
            for group in self._groups
            if group.endswith(".slice") and self._folder("systemd", group).is_dir()
        ]

    def _read_files(self) -> Values:
        found = {setting: parse_weight(_text(path)) for setting, path in self._files.items()}
        return {setting: value for setting, value in found.items() if value is not None}

    def _read_properties(self, slices: list[str]) -> Values:
        found = {}
        for group in slices:
            for line in systemctl(
                "show", f"--property={','.join(PROPERTIES)}", Path(group).name
            ).splitlines():
                name, _, text = line.partition("=")
                found[Setting(self._groups[group], group, name)] = parse_weight(text)
        return found

    def _write(self, setting: Setting, value: int | None) -> str:
        """Write a value. Return why it is refused, or an empty text."""
        try:
            if setting in self._files:
                self._files[setting].write_text(str(value))
            else:
                systemctl(
                    "set-property", "--runtime", Path(setting.group).name, f"{setting.name}={value or ''}"
                )
        except (OSError, FivespotError) as error:
            return f"{setting.name} of {setting.group} cannot be set to {value}: {error}"
        return ""

    def _store(self, originals: Values) -> None:
        if originals != self._originals:
            rows = [[*setting, value] for setting, value in originals.items()]
            replace_file(self._record, json.dumps(rows).encode())
            self._originals = originals


def _text(path: Path) -> str:
    """Return the text of a group's file; empty if the kernel has no such file, or is removing the group."""
    try:
        return path.read_bytes().decode()
    except OSError:
        return ""
