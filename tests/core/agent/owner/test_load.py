"""When the load of the owner's control groups shows the owner."""

import pytest

from fivespot.core.agent.owner.load import WINDOW, ProcessorUsage
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.api.cores import cores_in


def signs(*spans: tuple[int, float], limit: float = 0.5) -> list[PresenceSign | None]:
    """Return the sign after each second of these spans, in which the owner uses so many cores."""
    usage, counter, found = ProcessorUsage().with_reading(0, {"user.slice": 1e6}), 1e6, []
    for cores in (cores for seconds, cores in spans for _ in range(seconds)):
        counter += cores
        usage = usage.with_reading(len(found) + 1, {"user.slice": counter})
        found.append(usage.presence_sign(limit))
    assert len(usage.totals) <= WINDOW + 1
    return found


def test_owner_is_away_only_after_a_whole_quiet_window() -> None:
    assert signs((31, 0.4)) == [PresenceSign.UNKNOWN] * 29 + [None] * 2


@pytest.mark.parametrize(("cores", "after"), [(8, 2), (1, 16), (0.55, 28)])
@pytest.mark.parametrize("quiet", [0, 100])
def test_busy_owner_is_there_within_a_window(cores: float, after: int, quiet: int) -> None:
    assert signs((quiet, 0), (60, cores)).index(PresenceSign.LOAD) + 1 == quiet + after


def test_short_burst_does_not_count_and_a_long_one_ends() -> None:
    assert PresenceSign.LOAD not in signs((40, 0), (7, 2), (40, 0))
    assert signs((60, 1), (15, 0))[-2:] == [PresenceSign.LOAD, None]


def test_window_begins_again_after_a_suspend() -> None:
    woken = ProcessorUsage().with_reading(0, {"a": 0}).with_reading(30, {"a": 0}).with_reading(3600, {"a": 0})
    assert (woken.presence_sign(0.5), woken.with_reading(3602, {"a": 16}).presence_sign(0.5)) == (
        PresenceSign.UNKNOWN,
        PresenceSign.LOAD,
    )


def test_load_is_averaged_over_all_of_a_longer_time() -> None:
    assert ProcessorUsage().cores == 0
    assert (
        ProcessorUsage()
        .with_reading(0, {"a": 0})
        .with_reading(20, {"a": 20})
        .with_reading(40, {"a": 40})
        .cores
        == 1
    )


def test_only_the_growth_of_a_known_group_counts() -> None:
    usage = (
        ProcessorUsage()
        .with_reading(0, {"a": 500, "gone": 900, "anew": 700})
        .with_reading(30, {"a": 503, "new": 800, "anew": 1})
    )
    assert usage.cores == pytest.approx(0.1)


def test_cores_are_read_as_kubernetes_writes_them() -> None:
    assert [cores_in(it) for it in ("500m", "2", "0.25", "0", "2\n", "nan")] == [
        0.5,
        2,
        0.25,
        None,
        None,
        None,
    ]
