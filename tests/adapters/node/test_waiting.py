"""The files with the owner's requests, as the next agent reads them."""

import json
from datetime import UTC, datetime
from pathlib import Path

import attrs

from fivespot.adapters.node.waiting import WaitingFile, read_keep, write_keep
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import KEEP_RECORD_FILE_NAME, Keep

NOW = datetime(2027, 3, 23, 19, tzinfo=UTC)


def test_matches_count_only_for_their_boot_and_node(tmp_path: Path) -> None:
    matches = tuple(Match(reason="a", executable="/a", at=NOW, uptime=7.5, uid=it) for it in ("u", "", None))
    file = WaitingFile(tmp_path / "waiting", "boot desk-7")
    file.write(matches)
    assert (file.read(), attrs.evolve(file, scope="next desk-7").read()) == (matches, ())
    assert file.path.stat().st_mode & 0o777 == 0o600
    file.write(())
    assert not file.path.exists()


def test_uptime_of_a_keep_counts_only_in_its_boot(tmp_path: Path) -> None:
    keep = Keep(NOW, 3600, 1000.5, authors=((7, 0), (8, 60)))
    write_keep(tmp_path, keep)
    assert read_keep(tmp_path) == keep
    record = tmp_path / KEEP_RECORD_FILE_NAME
    assert record.stat().st_mode & 0o777 == 0o600, "it names users"
    record.write_text(json.dumps(json.loads(record.read_text()) | {"boot_id": "earlier"}))
    assert read_keep(tmp_path) == attrs.evolve(keep, uptime=None)


def test_delivered_keep_is_read_back_and_deleted(tmp_path: Path) -> None:
    for keep in (Keep(NOW, 1, 1), Keep(NOW, node_uid="u"), Keep(NOW, 1, 1), None):
        write_keep(tmp_path, keep)
        assert read_keep(tmp_path) == keep
    assert list(tmp_path.iterdir()) == []
