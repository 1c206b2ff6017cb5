"""The guess at a misspelt provider compares only a few names, and still finds the right one."""

from fivespot.core.library.provider_names import provider_hints

KIND = "TimeBasedSpotSchedule"


def test_typo_at_either_end_is_found_among_thousands():
    hint = provider_hints((KIND, "lab", f"room-{number}-timetable") for number in range(5000))
    for number in range(0, 5000, 37):
        for typed in (f"rom-{number}-timetable", f"room-{number}-timetables"):
            assert hint((KIND, "lab", typed)) == f"did you mean room-{number}-timetable?"


def test_similar_name_of_another_namespace_is_no_guess():
    assert provider_hints([(KIND, "lab", "nights")])((KIND, "office", "night")) == ""
