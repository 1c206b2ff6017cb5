"""The text of a heartbeat, which agents and controllers of all releases share."""

from datetime import UTC, datetime

from fivespot.core.protocol.features import AWAY_FOR, KEEP_AWAKE, UNLOCK
from fivespot.core.protocol.heartbeat import Heartbeat, OwnerReport, heartbeat_for_feature, read_heartbeat

RELEASED = "1a2b3c4d logind owner-first away-for owner-away no-keep-awake memory-short end=a end=b"
AT = datetime(2026, 3, 2, 18, 0, 0, 500, tzinfo=UTC)


def test_parts_give_the_released_text_and_back():
    beat = (
        Heartbeat(memory_short=True, pods_to_end=frozenset("ba"))
        | heartbeat_for_feature(KEEP_AWAKE, works=False)
        | heartbeat_for_feature(AWAY_FOR, answer=OwnerReport.AWAY)
        | Heartbeat(digest="1a2b3c4d", fulfilled=frozenset({UNLOCK}), owner_first=True)
    )
    assert beat.text(AT) == f"{RELEASED} 2026-03-02T18:00:00Z"
    assert read_heartbeat(beat.text(AT)) == beat


def test_words_of_a_later_release_are_ignored():
    later = "1a2b3c4d gpu-memory-short no-webcam owner-away-soon 2026-03-02T18:00:00Z"
    assert read_heartbeat(later) == Heartbeat(digest="1a2b3c4d")


def test_feature_is_fulfilled_failed_or_ignored():
    beat = read_heartbeat("1a2b3c4d logind no-keep-awake")
    assert [beat.confirms(feature) for feature in (UNLOCK, KEEP_AWAKE, AWAY_FOR)] == [True, False, None]
