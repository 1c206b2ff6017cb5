"""Hours, days and zones as people type them have one reading, or are refused."""

import pytest

from fivespot.core.schedule.typed_hours import TwoReadings, read_days, read_hours, read_zone

WEEKDAYS = {0, 1, 2, 3, 4}


def hours(text):
    return [(set(it.days), it.start / 3600, it.end / 3600) for it in read_hours(text)]


def test_hours_are_read(subtests):
    for text, (start, end) in {
        **dict.fromkeys(("9-17", "09:00 - 17:00", "0900-1700", "9am-5pm", "9-5pm", "9 to 17"), (9, 17)),
        **dict.fromkeys(("9 a.m. - 5 p.m.", "9:00\u202fAM\u20135:00\u202fPM", "9-17 Uhr"), (9, 17)),
        "9.00-17.30": (9, 17.5),
        "8h-18h": (8, 18),
        "8h30-11h": (8.5, 11),
        "8:30 AM \u2013 5:30 PM": (8.5, 17.5),
        "8-12": (8, 12),
        "00:00-08:00": (0, 8),
        "2h-10h": (2, 10),
        "noon-midnight": (12, 24),
        "12am-12:30pm": (0, 12.5),
        "0-24": (0, 24),
        **dict.fromkeys(("22:00-06:00", "22-6", "10pm-6am"), (22, 30)),
        "14:00-06:00": (14, 30),
    }.items():
        with subtests.test(text):
            assert hours(text) == [(set(), start, end)]


def test_cell_may_name_days_and_several_shifts():
    assert hours("Mon-Fri 9-18; Sat 10-14") == [(WEEKDAYS, 9, 18), ({5}, 10, 14)]
    assert hours("Mon, Wed: 9-11, 13-17\nSun 22-6") == [({0, 2}, 9, 11), ({0, 2}, 13, 17), ({6}, 22, 30)]
    assert hours("9am-5pm Mon-Fri") == hours("9-17 (M-F)") == [(WEEKDAYS, 9, 17)]


def test_hours_with_two_readings_are_refused(subtests):
    for text in (
        *("9-5", "09:00-05:00", "2-10", "7-11", "12-8", "14-6", "9-11pm", "9am-5", "9-9", "9am-9am"),
        *("24/7", "24x7", "Mon-Fri 9-18; Sat 2-10", "02:00-10:00", "08:00-12:00, 01:00-05:00"),
    ):
        with subtests.test(text), pytest.raises(TwoReadings):
            read_hours(text)


def test_date_of_a_spreadsheet_is_named(subtests):
    for text in ("Sep-17", "17-Sep", "17.09.2026", "2026-09-17", "9/17/26", "46282", "2024-03", "08-2024"):
        with subtests.test(text), pytest.raises(ValueError, match="into this date"):
            read_hours(text)


def test_other_text_is_refused_with_the_forms(subtests):
    for text in (
        *("", "n/a", "None", "NONE", "-", "nights", "9-25", "9:60-17", "13pm-5pm", "9-17 CET", "9-17 or so"),
        *("9-18; Sat 10-14", "not Fri 9-17", "9", "Mon-Fri"),
    ):
        with subtests.test(text), pytest.raises(ValueError, match="9am-6pm"):
            read_hours(text)


def test_only_two_forms_mean_no_owner():
    assert read_hours("No owner") == read_hours("none") == []


def test_days_are_read(subtests):
    for text, days in {
        **dict.fromkeys(("Mon-Fri", "Monday to Friday", "M-F", "weekdays", "Mo. - Fr."), WEEKDAYS),
        **dict.fromkeys(("Mon, Wed, Fri", "mon/wed/fri", "Mondays, Weds and Fri"), frozenset({0, 2, 4})),
        "Sun-Thu": {6, 0, 1, 2, 3},
        "Tues & Thurs": {1, 3},
    }.items():
        with subtests.test(text):
            assert read_days(text) == days


def test_other_days_are_refused(subtests):
    for text in ("Mon-Wed-Fri", "T", "S", "Ss", "Ts", "5", "Di-Do", "Mon-", "Mon-Fri except Wed", "n/a"):
        with subtests.test(text), pytest.raises(ValueError, match="Mon-Fri"):
            read_days(text)


def test_zone_is_a_place_or_utc(subtests):
    assert [*map(read_zone, ("Europe/Oslo", "America/Montreal", "UTC", "Etc/UTC"))] == [
        *("Europe/Oslo", "America/Toronto", "UTC", "UTC")
    ]
    for text, advice in {
        "Warsaw": "Europe/Warsaw",
        "Europe/Warszaw": "Europe/Warsaw",
        **dict.fromkeys(("EST", "GMT", "CET", "Etc/GMT+5"), "summer time"),
        "UTC+1": "offset",
    }.items():
        with subtests.test(text), pytest.raises(ValueError, match=advice):
            read_zone(text)
