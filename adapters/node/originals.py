"""The original values of the settings that `owner-first` changes. A file keeps them for the next process."""

import json
import os
from collections.abc import Callable
from pathlib import Path

from fivespot.adapters.node.files import read_file, remove_file, replace_file
from fivespot.core.agent.resources.weights import Changes, Party, Setting, Values
from fivespot.core.errors import FivespotError


class Originals:
    """The values to restore. The file exists only while there are some."""

    def __init__(self, file: Path) -> None:
        self._file = file
        self.values: Values = {
            Setting(Party(party), group, name): value
            for party, group, name, value in json.loads(read_file(file) or b"[]")
        }
        if not self.values:
            remove_file(file)

    def apply(self, planned: Changes, write: Callable[[Setting, int | None], object]) -> Values:
        """Write the planned values, and return them.

        Raises:
            FivespotError: a value is refused. The others are written, and all originals are kept.
        """
        # Store the original values first: this process may be killed after any write.
        self._store({**self.values, **planned.originals})
        problems = []
        for setting, value in planned.writes.items():
            try:
                write(setting, value)
            except (OSError, FivespotError) as error:
                problems.append(f"{setting.name} of {setting.group} cannot be set to {value}: {error}")
        if problems:
            raise FivespotError("; ".join(problems))
        self._store(planned.originals)
        return planned.writes

    def _store(self, values: Values) -> None:
        if values == self.values:
            return
        if values:
            replace_file(self._file, json.dumps([[*key, value] for key, value in values.items()]).encode())
        else:
            remove_file(self._file)
        self.values = values


def kernel_text(path: str | Path) -> str:
    """Return the text of a file; empty if the kernel has no such file, or is removing its group."""
    # Python's file objects would double the cost of a reading.
    try:
        file = os.open(path, os.O_RDONLY)
        try:
            return b"".join(iter(lambda: os.read(file, 16384), b"")).decode(errors="replace")
        finally:
            os.close(file)
    except OSError:
        return ""
