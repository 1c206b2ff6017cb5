"""The sums of a record, and the time that no controller has seen. Whole nights are in tests/faults."""

from datetime import UTC, datetime, timedelta
from itertools import accumulate

import attrs
import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.core.api.common import Condition
from fivespot.core.api.machine_record import MachineRecord, Period, Use
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Absent
from fivespot.core.decision.observation import Unseen
from fivespot.core.decision.record.stretches import SeenNow, stretches_since
from fivespot.core.decision.record.sums import Stretch, UseAndReason, is_sound, total, with_stretches
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.record_memory import Recording, Takeover
from fivespot.core.times.zones import zone
from tests.model.observations import (
    NOW,
    at_rest,
    capi,
    down,
    look,
    machine,
    node,
    provider,
    standing,
    up,
    with_status,
)
from tests.support.builders import reference
from tests.support.records import ASLEEP, HOUR, LENT, OUT, OWNER

EVENING = datetime(2026, 3, 2, 19, tzinfo=UTC)
UNWATCHED = UseAndReason(Use.UNWATCHED)


def at(hours: float) -> datetime:
    return EVENING + hours * HOUR


def record(state: UseAndReason, *, due: float | None = None, since: datetime = EVENING) -> MachineRecord:
    changes = at(due) if due is not None else None
    return MachineRecord(
        counted_until=since, use=state.use.value, reason=state.reason, offer_changes_at=changes
    )


def hours(period: Period) -> dict[str, float]:
    uses = ("lent", "joining", "owner", "administrator", "fault", "unknown", "unwatched")
    return {use: getattr(period, use) / 3600 for use in uses if getattr(period, use)}


def windows(stored, now, outage=None, present=None, conditions=()) -> list[dict[str, float]]:
    return [
        *map(
            hours,
            with_stretches(stored, stretches_since(stored, conditions, at(now), outage, present)).windows,
        )
    ]


@given(st.lists(st.tuples(st.integers(1, 200_000), st.sampled_from([LENT, OWNER, OUT, ASLEEP])), max_size=12))
def test_each_offered_second_has_one_use(steps):
    ends = accumulate((timedelta(seconds=seconds) for seconds, _ in steps), initial=at(24 * 20))
    stretches = [Stretch(end, state) for end, (_, state) in zip([*ends][1:], steps, strict=True)]
    stepwise = first = record(OUT, since=at(24 * 20))
    for stretch in stretches:
        stepwise = with_stretches(stepwise, [stretch])
    assert stepwise == with_stretches(first, stretches)
    assert all(each.offered == (each.end - each.start).total_seconds() for each in stepwise.windows)
    for use, states in (("lent", [LENT]), ("fault", [ASLEEP]), ("offered", [LENT, OWNER, ASLEEP])):
        expected = sum(seconds for seconds, state in steps if state in states)
        assert sum(getattr(each, use) for each in stepwise.months) == expected


def test_each_fault_of_a_window_keeps_its_seconds():
    disk_full = UseAndReason(Use.FAULT, "DiskPressure")
    night = [Stretch(at(1), ASLEEP), Stretch(at(3), disk_full), Stretch(at(4), LENT), Stretch(at(8), ASLEEP)]
    found = with_stretches(record(OUT), night)
    (window,), (month,) = found.windows, found.months
    for period in (window, month):
        by_reason = sorted((each.reason, each.seconds / 3600) for each in period.faults)
        assert by_reason == [("DiskPressure", 2), ("NodeNotReady", 5)]


def test_only_seven_windows_stay_and_the_month_has_all():
    nights = (Stretch(at(12 * n), LENT if n % 2 else OUT) for n in range(1, 21))
    found = with_stretches(record(OUT), nights)
    assert (len(found.windows), found.windows[-1].start, total(found.months).lent) == (7, at(216), 120 * 3600)


def test_window_that_never_ends_is_split_into_two_months():
    now = datetime(2027, 3, 2, 12, tzinfo=UTC)
    found = with_stretches(record(LENT), stretches_since(record(LENT), (), now, None))
    assert [(each.start, each.end) for each in found.windows] == [(EVENING, now)]
    assert [(each.start.month, hours(each)) for each in found.months] == [
        (2, {"lent": 28 * 24}),
        (3, {"lent": 36}),
    ]


def test_night_of_a_change_of_the_clocks_has_its_real_hours():
    start, end = (
        datetime(2026, 3, day, hour, tzinfo=zone("Europe/Berlin")) for day, hour in ((28, 19), (29, 7))
    )
    found = with_stretches(record(LENT, since=start.astimezone(UTC)), [Stretch(end.astimezone(UTC), LENT)])
    assert hours(found.windows[0]) == {"lent": 11}


OPEN = SeenNow(LENT, has_stayed_open=True)
OUTAGES = {
    "a new leader": (OWNER, 12, 2, Unseen(at(2) - timedelta(seconds=20)), SeenNow(LENT), [{"owner": 2}]),
    "open before and after": (LENT, 12, 5, Unseen(at(1)), OPEN, [{"lent": 5}]),
    "asleep afterwards": (LENT, 12, 5, Unseen(at(1)), SeenNow(ASLEEP), [{"lent": 1, "unknown": 4}]),
    "asleep in between": (
        LENT, 12, 5, Unseen(at(1)), OPEN._replace(ready_changed_at=at(2)), [{"lent": 1, "unknown": 4}]
    ),
    "found awake again": (LENT, 12, 5, Unseen(at(1), at(3), at(2)), OPEN, [{"lent": 3, "unknown": 2}]),
    "no election": (OWNER, 12, 5, Unseen(None), SeenNow(LENT), [{"unknown": 5}]),
    "still asleep": (ASLEEP, 12, 5, Unseen(at(1), at(3)), SeenNow(LENT), [{"fault": 3, "unknown": 2}]),
    "found open": (LENT, 12, 5, Unseen(at(1), at(3)), SeenNow(OWNER), [{"lent": 5}]),
    "found closed, and opened": (
        LENT, 12, 5, Unseen(at(1), at(3), was_unusable=True), OPEN, [{"lent": 3, "unknown": 2}]
    ),
    "asleep in an earlier outage": (
        LENT, 12, 5, Unseen(at(3), at(3), at(2)), OPEN, [{"lent": 3, "unknown": 2}]
    ),
    "closed after a brief leader": (
        LENT, 12, 5, Unseen(at(5), was_unusable=True, may_be_longer=True), SeenNow(OWNER), [{"unknown": 5}]
    ),
    "ended before a brief leader": (
        OWNER, 12, 12.08, Unseen(at(12.05), may_be_longer=True), SeenNow(OUT, at(12)), [{"unknown": 12}]
    ),
    "open after a brief leader": (LENT, 12, 5, Unseen(at(4), may_be_longer=True), OPEN, [{"lent": 5}]),
    "an unannounced window": (OUT, None, 5, Unseen(at(1), at(4)), SeenNow(OUT, at(3)), [{"unwatched": 2}]),
    "past the end": (LENT, 12, 14, Unseen(at(1)), SeenNow(OUT, at(12), has_stayed_open=True), [{"lent": 12}]),
    "past the start": (OUT, 2, 5, Unseen(at(1)), SeenNow(LENT, at(2)), [{"unknown": 3}]),
    # The new leader's cache still has the provider's previous answer.
    "found right after the end": (
        ASLEEP, 12, 12.07, Unseen(at(1), at(12.05)), SeenNow(OUT, at(12)), [{"fault": 1, "unknown": 11}]
    ),
    "found right after the start": (
        OUT, 2, 2.05, Unseen(at(1), at(2.04)), SeenNow(LENT, at(2)), [{"unknown": 0.05}]
    ),
    "between two windows": (OUT, 12, 5, Unseen(at(1)), SeenNow(OUT, at(-1)), []),
    "a whole window": (OUT, 2, 20, Unseen(at(1)), SeenNow(OUT, at(14)), [{"unwatched": 12}]),
    "also the provider": (OUT, 2, 20, Unseen(at(1)), SeenNow(OUT, at(-10)), [{"unwatched": 18}]),
    "until the next night": (
        LENT, 12, 25, Unseen(at(1)), SeenNow(LENT, at(24), has_stayed_open=True),
        [{"lent": 12}, {"unwatched": 12}, {"lent": 1}],
    ),
    "an edited schedule": (LENT, 12, 5, Unseen(at(1)), SeenNow(OUT, at(3)), [{"lent": 1}, {"unwatched": 2}]),
    "an override": (OUT, None, 5, Unseen(at(1)), SeenNow(LENT), [{"unwatched": 4}]),
    "a frozen process": (OWNER, 12, 20, None, SeenNow(OUT, at(12)), [{"owner": 12}]),
    "read without a leader": (
        LENT, 12, 20, Unseen(at(1)), None, [{"lent": 1, "unknown": 11}, {"unwatched": 8}]
    ),
    "read before the next window": (OUT, 12, 5, Unseen(at(1)), None, []),
    "read after a missed end": (LENT, 12, 20, None, None, [{"lent": 12}, {"unwatched": 8}]),
}  # fmt: skip


@pytest.mark.parametrize("case", OUTAGES)
def test_time_without_a_controller_is_neither_lent_nor_lost(case):
    state, due, now, outage, present, expected = OUTAGES[case]
    assert windows(record(state, due=due), now, outage, present) == expected


@pytest.mark.parametrize(("is_same_loan", "expected"), [(True, {"lent": 5}), (False, {"unknown": 5})])
def test_outage_counts_as_lent_only_in_the_same_loan(is_same_loan, expected):
    obs = up(keeps_record=True, unseen=Unseen(None))
    began_at = obs.machine.status.last_scheduled_time
    # Without its conditions, the status has to be written, and the record with it.
    obs = with_status(
        obs,
        record=record(LENT, since=NOW - 5 * HOUR),
        last_scheduled_time=began_at if is_same_loan else began_at - 24 * HOUR,
        conditions=(),
    )
    assert [*map(hours, decide(obs, NOW).status.record.windows)] == [expected]


def test_sleep_during_an_outage_counts_if_a_stale_cache_shows_it_late():
    memory = Memory()

    def transition_in_outage(seen: float, now: float) -> datetime | None:
        obs = attrs.evolve(up(), node=node(ready_changed_at=at(seen)))
        return memory.update_and_fill_in(
            obs, at(now), now * 3600, Recording(True, Takeover(at(3), at(0), at(1), timedelta(seconds=15)))
        ).unseen.ready_changed_at

    assert transition_in_outage(seen=0, now=3) == at(0)
    memory.record.found_status_correct(at(3))
    assert transition_in_outage(seen=2, now=3.01) == at(2)
    assert transition_in_outage(seen=4, now=4) == at(2), "a later transition was watched"


@pytest.mark.parametrize(
    ("kind", "active", "answered", "use"),
    [
        ("TimeBasedSpotSchedule", True, -2, Use.UNWATCHED),
        ("FreezeSpotSchedule", True, -2, Use.LENT),
        ("FreezeSpotSchedule", False, -2, Use.UNWATCHED),
        ("FreezeSpotSchedule", False, -0.5, Use.NOT_OFFERED),
    ],
)
def test_overdue_answer_leaves_a_gap_unless_it_still_lends(kind, active, answered, use):
    """In the last case, the provider has answered since, and has left its old time in place."""
    answer = provider(active, nextTransitionTime=(NOW - HOUR).isoformat())
    obs = (standing if active else down)(machine(schedule=reference(kind=kind)), provider=answer)
    obs = with_status(at_rest(obs, NOW + answered * HOUR), conditions=())
    assert decide(attrs.evolve(obs, keeps_record=True), NOW).status.record.use == use.value


OLD_CRD = {"pruned_fields": ("status.unreadyTaints",)}


@pytest.mark.parametrize("other_fault", [OLD_CRD, {"provider": Absent()}], ids=["old CRD", "no provider"])
def test_host_that_is_off_is_blamed_before_other_faults(other_fault):
    obs = attrs.evolve(up(), node=node(ready=False, reachable=False), keeps_record=True, **other_fault)
    assert decide(obs, NOW).status.record.reason == "NodeNotReady"


def test_old_crd_makes_no_fault_of_a_join():
    obs = standing(
        capi_machine=capi(node_name="", created_at=NOW), node=Absent(live=True), keeps_record=True, **OLD_CRD
    )
    assert look(obs).status.record.use == Use.JOINING.value


def test_window_follows_the_provider_and_not_the_write():
    late = 2 + 1 / 60
    (opening,) = with_stretches(
        record(OUT), stretches_since(record(OUT), (), at(late), None, SeenNow(LENT, at(2)))
    ).windows
    assert (opening.start, opening.joining) == (at(2), 60)
    assert windows(record(LENT), late, None, SeenNow(OUT, at(2))) == [{"lent": 2}]


def test_status_of_an_earlier_release_makes_its_time_unknown():
    changed = Condition(type="Ready", status="True", reason="x", message="", last_transition_time=at(3))
    assert windows(record(OWNER, due=12), 5, None, SeenNow(LENT), (changed,)) == [{"unknown": 5}]
    of_another = attrs.evolve(changed, type="example.com/Checked")
    assert windows(record(OWNER, due=12), 5, None, SeenNow(LENT), (of_another,)) == [{"owner": 5}]


@pytest.mark.parametrize(
    "damage",
    [
        {"use": "Busy"},
        {"counted_until": datetime.min.replace(tzinfo=UTC)},
        {"windows": (Period(start=EVENING, end=datetime.max.replace(tzinfo=UTC)),)},
        {"windows": (Period(start=EVENING, end=EVENING),) * 8},
        {"months": (Period(start=EVENING, end=EVENING, lent=-1),)},
        {"months": (Period(start=EVENING, end=EVENING, owner=2**63 - 1),)},
    ],
)
def test_damaged_record_is_not_sound(damage):
    assert (is_sound(record(LENT)), is_sound(attrs.evolve(record(LENT), **damage))) == (True, False)
