"""A freeze closes only whole days, and a timetable parts of days. Today's date does not matter."""

from fivespot.core.schedule import TIME_BASED, read_spec
from fivespot.core.schedule.closures import Closes, closures_of


def daily(start, end, days="mon-sun"):
    return {"windows": [{"days": [days], "start": start, "end": end}]}


ALWAYS = daily("00:00", "24:00")
EVENING_OFF = {"dates": ["2019-05-06"], "close": "18:00"}
EVENING_ON = {"dates": ["2019-05-06"], "windows": [{"start": "18:00", "end": "20:00"}]}
FROM_EVENING = {"holidays": ["2027-12-20"], "overrides": [{"dates": ["2027-12-19"], "close": "18:00"}]}
CASES = {
    "always": (ALWAYS, Closes.NOTHING, Closes.MOST_DAYS),
    "nights": (daily("19:00", "07:00"), Closes.HOURS, Closes.HOURS),
    "disabled nights": (daily("19:00", "07:00") | {"enabled": False}, Closes.HOURS, Closes.HOURS),
    "a past class": (ALWAYS | {"overrides": [EVENING_OFF]}, Closes.HOURS, Closes.MOST_DAYS),
    "open for a class": ({"windows": [], "overrides": [EVENING_ON]}, Closes.MOST_DAYS, Closes.HOURS),
    "a day": (ALWAYS | {"holidays": ["2027-03-28"]}, Closes.SOME_DAYS, Closes.MOST_DAYS),
    "a day from its eve": (ALWAYS | FROM_EVENING, Closes.SOME_DAYS, Closes.MOST_DAYS),
    "until a day": (ALWAYS | {"validThrough": "9999-12-31"}, Closes.SOME_DAYS, Closes.SOME_DAYS),
    "weekends": (daily("00:00", "24:00", "sat-sun"), Closes.MOST_DAYS, Closes.SOME_DAYS),
    "never on Fridays": (daily("00:00", "24:00", "sat-thu"), Closes.SOME_DAYS, Closes.MOST_DAYS),
}


def test_closures_of_a_schedule_and_of_its_opposite(subtests):
    for name, (written, *expected) in CASES.items():
        with subtests.test(name):
            spec = read_spec(TIME_BASED, {"timezone": "Europe/Berlin", **written})
            assert [closures_of(spec), closures_of(spec, is_inverted=True)] == expected
