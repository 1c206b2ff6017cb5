"""Times and durations as people type them."""

import contextlib
import time
from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.cli.shared.printing.output import format_duration
from fivespot.core.errors import InvalidSpec
from fivespot.core.times.instant import format_instant
from fivespot.core.times.local_time import format_local_time
from fivespot.core.times.typed_time import parse_seconds, parse_span, parse_time
from fivespot.core.times.zones import names, zone

NOW = datetime(2026, 3, 27, 10, tzinfo=UTC)
"""A Friday. On Sunday, the clocks in Paris go forward."""
PARIS = ["Europe/Paris"]

MEANS = {
    "now": "2026-03-27T10:00",
    "1h30m": "2026-03-27T11:30",
    "+1.5h": "2026-03-27T11:30",
    "-1d 2h": "2026-03-26T08:00",
    "90min": "2026-03-27T11:30",
    "1 day 2 hours": "2026-03-28T12:00",
    "7pm": "2026-03-27T18:00",
    "tomorrow 12:30 AM": "2026-03-27T23:30",
    "thurs 12pm America/Chicago": "2026-04-02T17:00",
    "19:00": "2026-03-27T18:00",
    "8:00": "2026-03-28T07:00",
    "11:00": "2026-03-28T10:00",
    "24:00": "2026-03-27T23:00",
    "today": "2026-03-26T23:00",
    " Tomorrow  08:00 ": "2026-03-28T07:00",
    "friday": "2026-04-02T22:00",
    "Fri 19:00": "2026-03-27T18:00",
    "monday 08:00": "2026-03-30T06:00",
    "08:00 Asia/Tokyo": "2026-03-27T23:00",
    "08:00Z": "2026-03-28T08:00",
    "2026-03-02": "2026-03-01T23:00",
    "2026-03-02 utc": "2026-03-02T00:00",
    "2026-07-04 19:00": "2026-07-04T17:00",
    "2026-03-04T19:00+01:00": "2026-03-04T18:00",
    "2026-03-04T19:00-0330": "2026-03-04T22:30",
    "2016-12-31t23:59:60z": "2017-01-01T00:00",
    "2026-09-06 America/Santiago": "2026-09-06T04:00",
}
REFUSED = {
    **dict.fromkeys(
        (
            "",
            "8",
            "1M",
            "1ms",
            "1 month",
            "13pm",
            "8 UTC",
            "1h30",
            "02/03/2026",
            "08:00 CET",
            "08:00-17:00",
            "Z",
        ),
        "write a time such as",
    ),
    "25:00": "from 00:00 to 24:00",
    "2026-02-30": "does not exist",
    "friday 2026-03-02": "is a Monday",
    "08:00 europe/paris": "write Europe/Paris",
    "sunday 02:30": "the clock skips it",
    "2026-10-25 02:30": "twice; write 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00",
    "0001-01-01": "outside the years",
    "999999w": "outside the years",
}


def test_text_means_an_instant(subtests: pytest.Subtests) -> None:
    for text, instant in MEANS.items():
        with subtests.test(text):
            assert format_instant(parse_time(text).resolve(NOW, PARIS)) == f"{instant}:00Z"


def test_unclear_text_is_refused_with_a_remedy(subtests: pytest.Subtests) -> None:
    for text, remedy in REFUSED.items():
        with subtests.test(text):
            with pytest.raises(InvalidSpec) as refusal:
                parse_time(text).resolve(NOW, PARIS)
            assert remedy in refusal.value.remedy


def test_zones_are_ambiguous_only_if_they_disagree() -> None:
    assert parse_time("19:00").resolve(NOW, [*PARIS, "Europe/Berlin"]).hour == 18
    with pytest.raises(InvalidSpec, match="write '19:00 Europe/London' or '19:00 Europe/Paris'"):
        parse_time("19:00").resolve(NOW, [*PARIS, "Europe/London"])


def test_ambiguous_time_offers_the_time_of_each_zone() -> None:
    with pytest.raises(InvalidSpec) as refusal:
        parse_time("19:00").resolve(NOW, names())
    offered = {parse_time(text).resolve(NOW) for text in refusal.value.remedy.split("'")[1::2]}
    assert offered == {parse_time("19:00").resolve(NOW, [name]) for name in names()}


def test_end_counts_from_the_start_but_now_is_now() -> None:
    start = datetime(2026, 3, 2, tzinfo=UTC)
    days = [parse_time(text).resolve(NOW, after=start).day for text in ("2d", "friday", "now", "tomorrow")]
    assert days == [4, 6, 27, 28]


def test_seconds_need_no_unit() -> None:
    assert [parse_seconds(text) for text in ("2.5", "1m30s")] == [2.5, 90]


ZONES = st.sampled_from(sorted(names()))
INSTANTS = st.integers(10**8, 10**10).map(lambda second: datetime.fromtimestamp(second, UTC))
WORDS = st.sampled_from([*MEANS, *REFUSED, *" T:+-.", "9999-12-31"]) | ZONES | st.text(max_size=3)


@given(INSTANTS, ZONES, st.integers(0, 10**9))
def test_what_commands_print_can_be_typed(at: datetime, name: str, seconds: int) -> None:
    for text in (format_instant(at), format_local_time(at, zone(name))):
        assert parse_time(text).resolve(NOW, PARIS) == at
    assert parse_span(format_duration(timedelta(seconds=seconds))).total_seconds() == seconds


@given(
    st.lists(WORDS, max_size=4).map("".join), st.datetimes(timezones=st.just(UTC)), st.sets(ZONES, max_size=2)
)
def test_any_text_is_an_instant_or_is_refused(text: str, now: datetime, zones: set[str]) -> None:
    with contextlib.suppress(InvalidSpec):
        typed = parse_time(text)
        at = typed.resolve(now, zones)
        assert at.tzinfo is UTC
        if typed.span is None and typed.day is None:
            assert timedelta() < at - now <= timedelta(days=8)


def test_host_zone_follows_its_change_of_the_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    try:
        with monkeypatch.context() as changed:
            changed.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
            time.tzset()
            ends = [format_instant(parse_time(it).resolve_on_host(NOW)) for it in ("08:00", "monday 08:00")]
            with pytest.raises(InvalidSpec, match="the clock skips it"):
                parse_time("sunday 02:30").resolve_on_host(NOW)
    finally:
        time.tzset()
    assert ends == ["2026-03-28T07:00:00Z", "2026-03-30T06:00:00Z"]
