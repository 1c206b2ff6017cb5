"""A schedule from files lends only on the days that it knows, and asks for them unless they are plain."""

import re
from datetime import timedelta
from pathlib import Path

import pytest

from fivespot.cli.shared.calendars.rules.arguments import OptionMissing
from tests.cli.calendars.terms import classes, day, is_lent, known_days, schedule_of, vevent, whole_days

TERM = classes(-20, 40)


@pytest.mark.parametrize("during", ["closed", "open"])
@pytest.mark.parametrize("body", [TERM, whole_days(3, 5)], ids=["term", "freeze"])
def test_each_schedule_knows_only_its_days(tmp_path: Path, body: str, during: str) -> None:
    made = schedule_of(tmp_path, body, during=during, years=(day(2), day(50)))
    assert (known_days(made), made.manifest["spec"]["otherDaysUnknown"]) == ((2, 50), True)
    assert [is_lent(made, number, 22) for number in (1, 50, 51)] == [False, during == "closed", False]


def test_plain_days_go_from_the_first_event_to_the_last(tmp_path: Path, subtests: pytest.Subtests) -> None:
    for case, bodies, days in (
        ("a running term", [TERM], (-20, 40)),
        ("a term in two weeks", [classes(14, 80)], (14, 80)),
        ("a vacation of 60 days", [TERM + classes(101, 110)], (-20, 110)),
        ("a long gap that is over", [classes(-200, -190) + TERM], (-200, 40)),
        ("a class and a whole day", [TERM + whole_days(41, 42)], (-20, 42)),
        ("two terms", [TERM, classes(70, 130)], (-20, 130)),
        ("files that end two weeks apart", [TERM, classes(0, 54)], (-20, 54)),
    ):
        with subtests.test(case):
            assert known_days(schedule_of(tmp_path, *bodies)) == days


def test_margin_does_not_make_a_deadline_a_known_day(tmp_path: Path) -> None:
    deadline = vevent(f"DTSTART:{day(60):%Y%m%d}T120000Z")
    assert known_days(schedule_of(tmp_path, TERM + deadline, before=timedelta(minutes=15))) == (-20, 40)


def test_other_days_need_years(tmp_path: Path, subtests: pytest.Subtests) -> None:
    weekend = vevent("DTSTART:20270115T180000Z", "DTEND:20270118T060000Z")
    for case, bodies, reason, advised in (
        ("a freeze", [whole_days(-1, 5)], "only whole days", []),
        ("a long weekend", [weekend], "only whole days", []),
        ("a freeze with a gap", [whole_days(0, 5) + whole_days(200, 205)], "only whole days", []),
        ("exams after a term", [TERM, whole_days(80, 90)], "1.ics has only whole days", []),
        ("a holiday of next term", [TERM + whole_days(75, 75)], f"after {day(40)}", []),
        ("next term", [classes(15, 80)], f"from today until {day(15)}", []),
        (
            "a resit",
            [TERM + classes(102, 102)],
            f"between {day(40)} and {day(102)}",
            [f"{day(-20)}/{day(40)}"],
        ),
        ("a missing term", [TERM, classes(150, 200)], f"and {day(150)}", [f"{day(-20)}/{day(40)}"]),
        ("today in a gap", [classes(-90, -30) + classes(50, 50)], f"between {day(-30)}", []),
        ("a freeze, and an evening", [whole_days(0, 5) + classes(99, 99)], f"between {day(5)}", []),
        ("a yearly file", [TERM, classes(0, 55)], "make a schedule of each file", []),
        ("no end", [vevent("DTSTART:20270111T090000Z", "DURATION:PT1H", "RRULE:FREQ=WEEKLY")], "go on", []),
    ):
        with subtests.test(case):
            with pytest.raises(OptionMissing, match=f"^--years is missing.*{reason}") as refused:
                schedule_of(tmp_path, *bodies)
            assert re.findall(r"--years ([0-9][0-9/-]*)", str(refused.value)) == advised
            assert known_days(schedule_of(tmp_path, *bodies, years=(day(0), day(300)))) == (0, 300)


def test_day_of_23_hours_is_a_whole_day(tmp_path: Path) -> None:
    with pytest.raises(OptionMissing, match="only whole days"):
        schedule_of(tmp_path, vevent("DTSTART:20270328"), timezone="Europe/Berlin")


def test_margins_add_no_known_day(tmp_path: Path) -> None:
    margin = timedelta(hours=20)
    assert known_days(schedule_of(tmp_path, TERM, before=margin, after=margin)) == (-20, 40)


def test_next_term_needs_years_also_after_a_faulty_past(tmp_path: Path) -> None:
    faulty = whole_days(-30, -20, "EXRULE:FREQ=WEEKLY")
    with pytest.raises(OptionMissing, match=f"from today until {day(30)}"):
        schedule_of(tmp_path, faulty + classes(30, 80))


@pytest.mark.parametrize("years", [None, (day(3), day(80))], ids=["default", "chosen"])
def test_later_first_day_is_named_with_years_from_today(tmp_path: Path, years: object) -> None:
    made = schedule_of(tmp_path, classes(7, 80), years=years)
    (remark,) = made.remarks[:-1]
    assert (remark.code, is_lent(made, 1, 22)) == ("CalendarBeginsLater", False)
    advised = schedule_of(tmp_path, classes(7, 80), years=remark.remedy.split()[-1])
    assert (known_days(advised), advised.warnings) == ((0, 80), ())


def test_today_is_that_of_the_hosts(tmp_path: Path) -> None:
    made = schedule_of(tmp_path, classes(0, 80), timezone="America/Chicago")
    assert f"--years {day(-1)}/" in made.warnings[0]
