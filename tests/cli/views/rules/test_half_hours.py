"""The cells of the calendar."""

from datetime import UTC, datetime, timedelta

import pytest

from fivespot.cli.shared.views.rules.activity import Activity
from fivespot.cli.shared.views.rules.days import local_days
from fivespot.cli.shared.views.rules.half_hours import Mark, rows
from fivespot.cli.shared.views.rules.timelines import ActivitySpan, Timeline, timelines
from fivespot.core import Fleet, InvalidSpec, simulate
from tests.support.desks import MONDAY, WEEK, desks, nights

LETTERS = {Activity.LENT: "#", Activity.NOT_LENT: ".", Mark.PARTLY_LENT: "p", None: " "}


@pytest.mark.quick(0)
def test_cells_follow_the_wall_clock(subtests: pytest.Subtests) -> None:
    for timezone, day, window, cells, hours, minutes in (
        ("Europe/London", "2026-03-03", ("01:00", "03:00"), "..####..", 2, 0),
        ("Europe/London", "2026-03-03", ("01:15", "02:05"), "..p#p...", 0.83, 0),
        ("Asia/Kathmandu", "2026-03-03", ("01:00", "03:00"), "..####..", 2, 0),
        ("Europe/London", "2026-03-29", ("22:00", "03:00"), "##  ##..", 4, 60),
        ("Europe/London", "2026-10-25", ("22:00", "03:00"), "######..", 6, -60),
        ("America/Havana", "2026-03-08", ("22:00", "03:00"), "  ####..", 4, 60),
        ("Australia/Lord_Howe", "2026-10-04", ("22:00", "03:00"), "#### #..", 4.5, 30),
    ):
        with subtests.test(f"{timezone} {day} {window}"):
            start = datetime.fromisoformat(f"{day}T00:00:00Z") - timedelta(days=1)
            fleet = Fleet.from_documents([nights(*window, timezone), *desks(1)])
            run = simulate(fleet, start=start, end=start + timedelta(days=3))
            days = {str(row.day.date): row for row in rows(timelines(run)[0], run.start, run.end, timezone)}
            assert "".join(LETTERS[cell] for cell in days[day].cells[:8]) == cells
            assert days[day].hours == pytest.approx(hours, abs=0.03)
            assert days[day].day.clock_change == timedelta(minutes=minutes)
            assert sum(row.hours for row in days.values()) == pytest.approx(run.machines[0].hours_active)


def test_outage_of_a_schedule_shows_only_while_the_machine_has_it() -> None:
    old, desk = nights(), desks(1)[0]
    new = {**old, "metadata": {**old["metadata"], "name": "other"}}
    at = [MONDAY + timedelta(hours=hours) for hours in (10, 12, 20, 24)]
    script = [
        {"at": at[0].isoformat(), "unreadable": f"tbss/{old['metadata']['name']}"},
        {"at": at[1].isoformat(), "edit": desk["metadata"]["name"], "spec": {"schedule": {"name": "other"}}},
        {"at": at[2].isoformat(), "unreadable": "tbss/other"},
    ]
    run = simulate(Fleet.from_documents([old, new, desk]), start=MONDAY, end=at[3], script=script)
    assert timelines(run)[0].unanswered == ((at[0], at[1]), (at[2], at[3]))


def test_short_reclaim_and_outage_are_not_overlooked() -> None:
    at = [MONDAY + timedelta(minutes=minutes) for minutes in (0, 29, 31, 59, 60, 90)]
    periods = (
        ActivitySpan(at[0], at[3], Activity.LENT),
        ActivitySpan(at[3], at[4], Activity.RECLAIMED),
        ActivitySpan(at[4], at[5], Activity.NOT_LENT),
    )
    group = Timeline(
        namespace="a",
        names=("b",),
        provider=None,
        timezone="UTC",
        periods=periods,
        unanswered=((at[1], at[5]),),
    )
    (row,) = rows(group, at[0], at[5], "UTC")
    assert row.cells[:4] == (Mark.HELD_IN, Activity.RECLAIMED, Mark.HELD_OUT, None)


def test_day_beyond_the_year_9999_is_refused() -> None:
    end = datetime.max.replace(tzinfo=UTC)
    with pytest.raises(InvalidSpec, match="9998"):
        local_days(end - WEEK, end, "Asia/Tokyo")
