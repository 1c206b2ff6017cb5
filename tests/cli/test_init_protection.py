"""Without --overwrite, a forgotten option or column takes no protection from the people at a host."""

from datetime import UTC, datetime, timedelta

import pytest

from tests.cli.floors import provider, reference
from tests.cli.init_runs import apply, beside, floors_with_nodes, live, of_sheet, printed, refusal
from tests.cli.running import one_line, run, written
from tests.cli.terms import freeze, timetable
from tests.support.desks import nights

DESK = "node,Working hours,programs\nd1,9-17,\nd2,9-17,maya\n"
ZONE = "--timezone=UTC"


@pytest.fixture
def floors(tmp_path):
    with floors_with_nodes(tmp_path, "d1", "d2") as cluster:
        yield cluster


def test_lost_trigger_or_last_program_is_refused(floors, subtests):
    given = ("--on-unlock", "--on-load=1", "--program=java")
    apply(floors, beside(floors, DESK, ZONE, "--away-for=10m", *given))
    losses = ("onUnlock from d1, d2 (", "onLoad from d1, d2 (", "killIfCommands from d1 (")
    for forgotten, loss in zip(given, losses, strict=True):
        with subtests.test(forgotten):
            flags = (ZONE, "--away-for=10m", *(it for it in given if it != forgotten))
            assert one_line(refusal(beside(floors, DESK, *flags)), loss, forgotten.partition("=")[0])
            assert printed(beside(floors, DESK, *flags, "--overwrite"))


def test_trigger_is_kept_with_cluster_api(floors):
    sheet = "name,address\nd1,192.0.2.1\n"
    apply(floors, beside(floors, sheet, "--cluster=night", "--on-unlock"))
    assert "onUnlock from d1" in refusal(beside(floors, sheet, "--cluster=night"))


def test_other_programs_and_patched_triggers_pass(floors):
    apply(floors, beside(floors, DESK, ZONE, "--program=java"))
    live(floors, "d1")["spec"]["reclaim"]["onUnlock"] = True
    assert printed(beside(floors, DESK, ZONE, "--program=code"))


def test_row_that_becomes_a_server_passes_but_not_a_room(floors, tmp_path):
    apply(floors, beside(floors, DESK, ZONE, "--on-unlock"))
    servers = DESK.replace("9-17", "no owner")
    assert printed(beside(floors, servers, ZONE))
    room = timetable(tmp_path, "g12", "2027-03-01")
    assert "onUnlock from d1, d2" in refusal(beside(floors, servers, ZONE, "--schedule", room))


def test_room_keeps_its_trigger_if_its_timetable_becomes_a_freeze(floors, tmp_path):
    sheet = "node,Working hours\nd1,no owner\nd2,9-17\n"
    flags = (ZONE, "--on-unlock", "--schedule")
    apply(floors, beside(floors, sheet, *flags, timetable(tmp_path, "g12", "2027-03-01")))
    err = refusal(beside(floors, sheet, *flags, freeze(tmp_path, "2027-03-01", name="g12")))
    assert one_line(err, "onUnlock from d1 (", "closes parts of days")


def test_freeze_alone_is_refused_in_both_ways(tmp_path):
    alone = ("--schedule", freeze(tmp_path, "2027-12-20/2027-12-31"))
    for sheet, flags in {
        "node\nd1\n": ["--program=java"],
        "name,address\nd1,a\n": ["--cluster=c", "--on-unlock"],
    }.items():
        assert one_line(
            refusal(of_sheet(tmp_path, sheet, *alone, *flags)), "no-freeze closes only whole", "d1"
        )
        assert printed(of_sheet(tmp_path, sheet, *alone, *flags, "--overwrite"))


def test_freeze_below_not_is_a_freeze(tmp_path):
    frozen = nights("00:00", "24:00", name="frozen")
    frozen["spec"] |= {"validFrom": "2027-12-20", "validThrough": "2027-12-31"}
    inverted = provider("CompositeSpotSchedule", "thaw", **{"not": [reference(frozen["kind"], "frozen")]})
    file = written(tmp_path, inverted, frozen)
    assert "thaw closes only whole" in refusal(of_sheet(tmp_path, "node\nd1\n", "--schedule", file))


def test_freeze_passes_beside_hours_or_without_people(tmp_path):
    alone = ("--schedule", freeze(tmp_path, "2027-12-20/2027-12-31"))
    assert printed(of_sheet(tmp_path, "node,Working hours\nd1,no owner\nd2,Mon 0-24\n", ZONE, *alone))
    assert printed(of_sheet(tmp_path, "node\nd1\n", *alone, "--schedule", written(tmp_path, nights())))
    assert printed(of_sheet(tmp_path, "node\nd1\n", "--schedule", freeze(tmp_path, name="always")))


def test_host_that_waits_for_its_owner_may_lose_no_hours(floors, tmp_path):
    alone = ("--schedule", freeze(tmp_path, "2027-12-20/2027-12-31"), "--on-unlock")
    for _ in range(2):
        apply(floors, beside(floors, "node\nd1\n", *alone))
    apply(floors, beside(floors, "node\nd2\n", ZONE, "--on-unlock"))
    assert one_line(refusal(beside(floors, "node\nd1\nd2\n", *alone)), "too: d2.")


def test_stored_freeze_is_refused_for_a_new_node(floors, tmp_path):
    apply(floors, beside(floors, "node\nd1\n", "--schedule", freeze(tmp_path, "2027-12-20"), "--on-unlock"))
    assert "too: d2." in refusal(floors.run("init --nodes d1,d2 --schedule no-freeze"))


def test_next_term_alone_does_not_erase_this_one(floors, tmp_path):
    today = datetime.now(UTC).date()

    def with_classes(*days):
        events = (f"DTSTART:{today + timedelta(it):%Y%m%d}T090000Z\nDURATION:PT2H\nUID:{it}" for it in days)
        text = "".join(f"BEGIN:VEVENT\n{it}\nEND:VEVENT\n" for it in events)
        (tmp_path / "a.ics").write_text(f"BEGIN:VCALENDAR\n{text}END:VCALENDAR\n")
        years = f"--years={today - timedelta(7)}/{today + timedelta(70)}"
        made = run("calendar", "--ics", tmp_path / "a.ics", "--name=g12", ZONE, years)
        return made, beside(floors, "node\nd1\n", "--schedule", written(tmp_path, *printed(made)))

    apply(floors, with_classes(-5, 2, 9)[1])
    made, ended = with_classes(60, 67)
    assert "DaysBeforeFirstEvent" in made.codes()
    assert f"from {today + timedelta(2)} to {today + timedelta(9)}" in refusal(ended)
    for spared in ((-5, 60, 67), (9, 60, 67)):
        made, ended = with_classes(*spared)
        assert ("DaysBeforeFirstEvent" in made.codes(), ended.status) == (False, 0)
