"""The file with the matches that the cluster does not have yet. They outlast a restart of the agent."""

import json
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path

import attrs

from fivespot.adapters.node.files import remove_file, replace_file
from fivespot.core.agent.owner.delivery import Match


@attrs.frozen
class WaitingFile:
    """Stores matches. `scope` is the boot id and the Node's name: a match is valid only for these."""

    path: Path
    scope: str

    def read(self) -> tuple[Match, ...]:
        """Return the matches; none if the file is missing, damaged, or of another boot or Node."""
        with suppress(OSError, ValueError, LookupError, TypeError):
            stored = json.loads(self.path.read_bytes())
            if stored["scope"] == self.scope:
                return tuple(
                    Match(**{**it, "at": datetime.fromisoformat(it["at"])}) for it in stored["matches"]
                )
        return ()

    def write(self, matches: Sequence[Match]) -> None:
        """Store the matches, or delete the file if there are none. Raise OSError if that fails."""
        if not matches:
            remove_file(self.path)
            return
        stored = {"scope": self.scope, "matches": [attrs.asdict(match) for match in matches]}
        replace_file(self.path, json.dumps(stored, default=datetime.isoformat).encode(), 0o600)
