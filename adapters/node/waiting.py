"""The files with the owner's matches and `request --until`. They outlast a restart of the agent.

A match is a cause to request the host back, such as a started program.

Two files store a keep. The record file has the whole keep. The pending file has only its end time, and exists
only until the keep is written to the Node. Stored format 5 has only the pending file, so that file
decides if the two differ.
"""

import json
from collections.abc import Sequence
from datetime import datetime
from pathlib import Path
from typing import Any, Final

import attrs

from fivespot.adapters.node.files import is_missing
from fivespot.adapters.node.host import host_identity
from fivespot.adapters.node.state_files import (
    read_state,
    require_type,
    stored_instant,
    stored_seconds,
    write_state,
)
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import KEEP_RECORD_FILE_NAME, PENDING_KEEP_FILE_NAME, Keep
from fivespot.core.times.instant import format_instant

_KEEP_LOST: Final = "a `request --until` may be lost; check `5spot-agent status`"


@attrs.frozen
class WaitingFile:
    """Stores matches. `scope` is the boot id and the Node's name: a match is valid only for these."""

    path: Path
    scope: str

    def read(self) -> tuple[Match, ...]:
        """Return the stored matches; none if the file is missing, damaged, or of another boot or Node."""
        return read_state(self.path, self._parse_matches, "a request that was waiting is lost") or ()

    def write(self, matches: Sequence[Match]) -> None:
        """Store the matches, or delete the file if there are none. Raise OSError if that fails."""
        stored = {"scope": self.scope, "matches": [attrs.asdict(match) for match in matches]}
        write_state(
            self.path, json.dumps(stored, default=datetime.isoformat).encode() if matches else None, 0o600
        )

    def _parse_matches(self, content: bytes) -> tuple[Match, ...]:
        stored = json.loads(content)
        return tuple(map(_parse_match, stored["matches"])) if stored["scope"] == self.scope else ()


def _parse_match(stored: Any) -> Match:
    return Match(
        reason=require_type(stored["reason"], str),
        executable=require_type(stored["executable"], str),
        at=stored_instant(stored["at"]),
        uptime=stored_seconds(stored["uptime"]),
        uid=None if stored["uid"] is None else require_type(stored["uid"], str),
    )


def read_keep(folder: Path) -> Keep | None:
    """Return the stored keep; None if there is none. Raise OSError if that fails."""
    pending_path = folder / PENDING_KEEP_FILE_NAME
    pending_until = read_state(
        pending_path, lambda content: stored_instant(content.decode().strip()), _KEEP_LOST
    )
    record = read_state(folder / KEEP_RECORD_FILE_NAME, _parse_keep, _KEEP_LOST)
    is_on_node = record is not None and bool(record.node_uid)
    if pending_until is None:  # the pending file is missing or damaged
        return record if record and _is_record_current(pending_path, is_on_node=is_on_node) else None
    if record and not is_on_node and record.until == pending_until:
        return record
    return _keep_from_pending_file(pending_path, pending_until)


def _is_record_current(pending_path: Path, *, is_on_node: bool) -> bool:
    """Whether the record of a keep still applies, although the pending file gives no end time.

    A keep that is on the Node (`is_on_node`) needs no pending file. Any other keep has one, even if damaged.
    If that file is gone, the keep has been written to the Node, and the record is stale.
    """
    return is_on_node or not is_missing(pending_path)


def _keep_from_pending_file(path: Path, until: datetime) -> Keep:
    """Return the keep that ends at `until`, and that was requested when the file at `path` was written.

    For `--cancel`, stored format 5 has the time of the write as the end, which gives the length 0.
    """
    seconds = round(until.timestamp() - path.stat().st_mtime)
    return Keep(until, max(seconds, 0))


def _parse_keep(content: bytes) -> Keep:
    stored = json.loads(content)
    is_same_boot = stored["boot_id"] != "" and stored["boot_id"] == host_identity().boot_id
    uptime = stored["uptime"] if is_same_boot else None
    return Keep(
        stored_instant(stored["until"]),
        stored_seconds(stored["seconds"]),
        None if uptime is None else stored_seconds(uptime),
        require_type(stored["node_uid"], str),
        tuple(
            (require_type(user_id, int), stored_seconds(seconds_before_end))
            for user_id, seconds_before_end in stored.get("authors", ())
        ),
    )


def write_keep(folder: Path, keep: Keep | None) -> None:
    """Store the keep, or delete its files. Raise OSError if that fails."""
    if keep is None:
        write_state(folder / KEEP_RECORD_FILE_NAME, None)
    else:
        folder.mkdir(exist_ok=True)
        record = {**attrs.asdict(keep), "boot_id": host_identity().boot_id}
        write_state(
            folder / KEEP_RECORD_FILE_NAME, json.dumps(record, default=format_instant).encode(), 0o600
        )
    if keep is None or keep.node_uid:  # `node_uid` is set once the Node has the keep
        write_state(folder / PENDING_KEEP_FILE_NAME, None)
    else:
        write_state(folder / PENDING_KEEP_FILE_NAME, f"{format_instant(keep.until)}\n".encode())
