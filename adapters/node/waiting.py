"""The files with the owner's matches and `request --until`. They outlast a restart of the agent."""

import json
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path

import attrs

from fivespot.adapters.node.files import read_file, remove_file, replace_file
from fivespot.adapters.node.host import host_identity
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import RECORD_NAME, WAITING_NAME, Keep
from fivespot.core.instant import format_instant, instant_or_none, parse_instant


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


def read_keep(folder: Path) -> Keep | None:
    """Return the stored keep, or raise OSError. If 0.4.0 has changed the waiting end, that end counts."""
    path = folder / WAITING_NAME
    waiting = instant_or_none((read_file(path) or b"").decode(errors="replace").strip())
    with suppress(ValueError, LookupError, TypeError):
        it = json.loads(read_file(folder / RECORD_NAME) or b"")
        uptime = it["uptime"] if it["boot_id"] == host_identity().boot_id != "" else None
        if waiting == (None if it["node_uid"] else parse_instant(it["until"])):
            return Keep(parse_instant(it["until"]), float(it["seconds"]), uptime, it["node_uid"])
    # 0.4.0 stores `--cancel` as the time of the write.
    return Keep(waiting, max(round(waiting.timestamp() - path.stat().st_mtime), 0)) if waiting else None


def write_keep(folder: Path, keep: Keep | None) -> None:
    """Store the keep, or delete its files. Raise OSError if that fails."""
    if keep is None:
        remove_file(folder / RECORD_NAME)
    else:
        folder.mkdir(exist_ok=True)
        record = {**attrs.asdict(keep), "boot_id": host_identity().boot_id}
        replace_file(folder / RECORD_NAME, json.dumps(record, default=format_instant).encode())
    if keep is None or keep.node_uid:
        remove_file(folder / WAITING_NAME)
    else:
        replace_file(folder / WAITING_NAME, f"{format_instant(keep.until)}\n".encode())
