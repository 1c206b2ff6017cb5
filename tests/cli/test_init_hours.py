"""The columns working-hours, working-days and timezone lend each host outside its owner's hours."""

import random
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from fivespot.core.schedule import compile_schedule
from tests.cli.floors import provider, reference
from tests.cli.init_runs import apply, beside, floors_with_nodes, live, of_sheet, printed, refusal, says
from tests.cli.running import lines, one_line, run, written
from tests.cli.terms import followed, freeze, machines, random_shifts
from tests.docs import sections
from tests.support.desks import nights
from tests.support.sizes import seeds

HEADER = "node,Working hours,Working days,Timezone\n"
SHEET = f"{HEADER}d1,9-17,,Europe/Warsaw\nd2,9am-5pm,Mon-Fri,Europe/Warsaw\nd3,9-17,,America/Toronto\n"
WARSAW = "outside-mon-fri-0900-1700-europe-warsaw"
CLOCKS = "timebasedspotschedules.spotschedules.5spot.finos.org"
QUARTERS = 7 * 96
NEXT_YEAR = datetime.now(UTC).year + 1


@pytest.fixture
def floors(tmp_path):
    with floors_with_nodes(tmp_path, "d1", "d2", "d3") as cluster:
        yield cluster


def lent_quarters(shifts: list[range]) -> set[int]:
    """The plain model: a quarter is lent in a gap of more than eight, unless it is the gap's last."""
    working = {quarter % QUARTERS for shift in shifts for quarter in shift}

    def free_run(quarter, step):
        return next(count for count in range(QUARTERS) if (quarter + count * step) % QUARTERS in working)

    runs = {quarter: (free_run(quarter, -1), free_run(quarter, 1)) for quarter in range(QUARTERS)}
    return {quarter for quarter, (back, ahead) in runs.items() if back + ahead - 1 > 8 and ahead > 1}


def test_lent_hours_are_those_of_a_plain_model(tmp_path):
    weeks = {f"d{seed}": random_shifts(random.Random(seed)) for seed in seeds(12, 300)}
    weeks = {name: (cell, lent_quarters(shifts)) for name, (cell, shifts) in weeks.items()}
    rows = "".join(f"{name},{cell},,Asia/Kolkata\n" for name, (cell, lent) in weeks.items() if lent)
    ended = of_sheet(tmp_path, HEADER + rows)
    specs = {it["metadata"]["name"]: it["spec"] for it in printed(ended)}
    monday = datetime(2027, 3, 1, tzinfo=ZoneInfo("Asia/Kolkata"))
    assert len(followed(ended)) > len(weeks) / 2
    for name, schedule in followed(ended).items():
        is_active = compile_schedule("TimeBasedSpotSchedule", specs[schedule]).active
        lent = {it for it in range(QUARTERS) if is_active(monday + timedelta(minutes=15 * it + 7))}
        assert lent == weeks[name][1], weeks[name][0]


def test_sheet_of_the_manual_needs_few_words(tmp_path):
    (sheet,) = sections.blocks("fleet.md", "A host that says no", "csv")
    ended = of_sheet(tmp_path, sheet, "--only=On farm?=yes", "--on-unlock")
    assert followed(ended) == {"waw-1": "outside-mon-thu-0900-1800-europe-warsaw", "render-1": "no-owner"}
    assert sum(len(line.split()) for line in ended.err.splitlines() if not line.startswith("kubectl")) < 100
    assert run("lint", "--strict", written(tmp_path, *printed(ended))).status == 0


def test_equal_weeks_share_a_schedule_in_both_ways(tmp_path):
    rows = {
        "a": "9-17,",
        "b": "9am-5pm,Mon-Fri",
        "c": "Mon-Fri 9-12; 13-17,",
        "d": "9-17,Mon-Wed",
        "e": "9-17,Mon/Wed",
    }
    sheet = "name,address,Work hours,Work days,Time zone\n"
    sheet += "".join(f"{name},{name},{cells},Europe/Warsaw\n" for name, cells in rows.items())
    for way in ("--cluster=night", "--column=node=name"):
        ended = of_sheet(tmp_path, sheet, way)
        schedules = followed(ended)
        assert ([schedules[it] for it in "abc"], len(printed(ended))) == ([WARSAW] * 3, 3 + 5)
        assert says(ended, "HoursRead", "Mon-Fri 09:00-17:00 in Europe/Warsaw (days not given): a")


def test_other_headings_are_read_by_the_option(tmp_path):
    sheet = SHEET.replace(HEADER, "node,Zeit,Tage,Zone\n")
    flags = ("--column=working-hours=Zeit", "--column=working-days=Tage", "--column=timezone=Zone")
    assert of_sheet(tmp_path, sheet, *flags).out == of_sheet(tmp_path, SHEET).out != ""


def test_one_run_names_each_bad_cell(tmp_path):
    rows = (
        "d1,9-5,Mon-Wed-Fri,EST,high\nd2,,,,1\nTBD,Sep-17,,Cordoba,1\nd4,Sat 9-17,Mon,UTC,1\n"
        "d5,0-24,daily,UTC,1\nd6,no owner,n/a,n/a,1\n"
    )
    err = refusal(of_sheet(tmp_path, HEADER.replace("\n", ",priority\n") + rows))
    assert sorted(
        ": ".join(it.rpartition("/desks.csv:")[2].split(": ")[:2]) for it in lines(err, ".csv:")
    ) == [
        *("2: Timezone", "2: Working days", "2: Working hours", "2: priority"),
        *("3: Timezone", "3: Working hours", "4: Timezone", "4: Working hours", "4: node"),
        *("5: Working days", "6: Working hours"),
    ]


def test_hours_never_get_the_zone_of_this_computer(tmp_path):
    assert "hours need a time zone" in refusal(of_sheet(tmp_path, "node,Working hours\nd1,9-17\n"))
    ended = of_sheet(tmp_path, SHEET.replace("Europe/Warsaw", ""), "--timezone=Europe/Warsaw")
    assert ended.out == of_sheet(tmp_path, SHEET).out


def test_days_need_hours(tmp_path):
    assert "days alone" in refusal(of_sheet(tmp_path, "node,Working days\nd1,Sun-Thu\n", "--timezone=UTC"))


def test_host_without_an_owner_gets_no_trigger(tmp_path):
    sheet = "node,Working hours,programs\nd1,9-17,\nd2,no owner,\nd3,none,backup\n"
    flags = ("--timezone=UTC", "--on-unlock", "--wake-up", "--program=java")
    ended = of_sheet(tmp_path, sheet, *flags)
    triggers = [(it.get("killIfCommands"), it.get("reclaim")) for it in machines(ended).values()]
    assert triggers[1:] == [(None, None), (["backup"], {"rejoinAfter": "2h"})]
    assert (triggers[0][1]["onUnlock"], ended.codes()) == (True, ["ClusterUnread"])
    for rejoin, reclaim in {"never": None, "5m": {"rejoinAfter": "5m"}}.items():
        assert (
            machines(of_sheet(tmp_path, sheet, *flags, f"--rejoin={rejoin}"))["d3"].get("reclaim") == reclaim
        )


def test_file_is_a_further_condition(tmp_path):
    ended = of_sheet(
        tmp_path, f"{SHEET}d4,no owner,,\n", "--schedule", freeze(tmp_path, f"{NEXT_YEAR}-03-01")
    )
    fleet = written(tmp_path, *printed(ended))
    assert run("lint", "--strict", fleet).status == 0
    for day, is_lent in {"01": False, "02": True}.items():
        for name in machines(ended):
            said = run("explain", name, "-f", fleet, "--at", f"{NEXT_YEAR}-03-{day}T02:00Z").out
            assert (f"{followed(ended)[name]}: Active" in said) == is_lent


def test_schedule_that_may_be_hours_or_freeze_is_refused(tmp_path):
    zones = "node,Timezone\nd1,Asia/Tokyo\n"
    assert "--schedule NAME may be" in refusal(of_sheet(tmp_path, SHEET, "--schedule=nights"))
    file = written(tmp_path, nights())
    assert "--ignore Timezone" in refusal(of_sheet(tmp_path, zones, "--schedule", file))
    assert followed(of_sheet(tmp_path, zones, "--schedule", file, "--ignore=Timezone")) == {"d1": "nights"}


def test_column_of_schedule_by_keeps_its_meaning(tmp_path):
    flags = ("--schedule", written(tmp_path, nights()), "--schedule-by=Working hours")
    assert followed(of_sheet(tmp_path, "node,Working hours\nd1,Nights\n", *flags)) == {"d1": "nights"}


def test_like_gives_the_settings_of_the_first_owner(tmp_path):
    sheet = SHEET.replace("d1,9-17", "d1,no owner")
    first = of_sheet(tmp_path, sheet, "--on-unlock")
    like = written(tmp_path, *printed(first))
    ended = of_sheet(tmp_path, sheet, "--like", like)
    assert (printed(ended), says(ended, "ScheduleOfFile")) == (printed(first), False)
    alone = written(tmp_path, *printed(of_sheet(tmp_path, f"{HEADER}d1,9-17,,UTC\n")))
    assert "their own hours" in refusal(of_sheet(tmp_path, "node\nd1\nd2\n", "--like", alone))


def test_like_does_not_drop_its_freeze(tmp_path):
    flags = ("--schedule", freeze(tmp_path, f"{NEXT_YEAR}-03-01"))
    like = written(tmp_path, *printed(of_sheet(tmp_path, SHEET, *flags)))
    assert f"no-freeze ({NEXT_YEAR}-03-01)" in refusal(of_sheet(tmp_path, SHEET, "--like", like))
    assert printed(of_sheet(tmp_path, SHEET, "--like", like, *flags))


def test_changed_hours_move_only_that_desk(floors):
    apply(floors, first := beside(floors, SHEET))
    ended = beside(floors, SHEET.replace("d1,9-17", "d1,8-17"))
    assert followed(ended) == followed(first) | {"d1": WARSAW.replace("0900", "0800")}
    assert "DeleteSchedules" not in [it.code for it in ended.remarks]
    ended = beside(floors, SHEET.replace("America/Toronto", "Europe/Warsaw"))
    assert (
        f"delete timebasedspotschedule/{followed(first)['d3']} -n default"
        in ended.remark("DeleteSchedules").remedy
    )


def test_forgotten_freeze_is_refused(floors):
    folder = floors.kubeconfig.parent
    apply(floors, beside(floors, SHEET, "--schedule", freeze(folder, "2020-01-01", f"{NEXT_YEAR}-03-01")))
    assert one_line(refusal(beside(floors, SHEET)), f"no-freeze ({NEXT_YEAR}-03-01)", "--overwrite")
    assert followed(beside(floors, SHEET, "--overwrite"))["d1"] == WARSAW
    apply(floors, beside(floors, SHEET, "--schedule", freeze(folder, "2020-01-01")))
    assert "no-freeze (a further condition)" in refusal(beside(floors, SHEET))


def test_columns_replace_a_schedule_with_only_past_dates(floors):
    past = freeze(floors.kubeconfig.parent, "2020-01-01")
    apply(floors, beside(floors, "node\nd1\n", "--schedule", past, "--overwrite"))
    assert followed(beside(floors, SHEET))["d1"] == WARSAW


def test_holiday_in_a_generated_schedule_is_not_dropped(floors):
    apply(floors, beside(floors, SHEET))
    live(floors, WARSAW, CLOCKS)["spec"]["holidays"] = [f"{NEXT_YEAR}-03-01"]
    assert f"{WARSAW} ({NEXT_YEAR}-03-01)" in refusal(beside(floors, SHEET))
    assert printed(
        beside(floors, SHEET, "--schedule", freeze(floors.kubeconfig.parent, f"{NEXT_YEAR}-03-01"))
    )


def test_forgotten_switch_is_refused(floors):
    switch = provider("ManualSpotSchedule", "switch", active=False)
    apply(floors, beside(floors, SHEET, "--schedule", written(floors.kubeconfig.parent, switch)))
    assert "switch (a ManualSpotSchedule)" in refusal(beside(floors, SHEET))


def test_zone_alone_replaces_only_the_stock_hours(floors):
    zones = "node,Timezone\nd1,Asia/Tokyo\nd2,Europe/Oslo\n"
    apply(floors, first := beside(floors, "node\nd1\nd2\n"))
    tokyo, *_ = printed(ended := beside(floors, zones))
    assert followed(ended) == {"d1": "out-of-hours-asia-tokyo", "d2": "out-of-hours-europe-oslo"}
    assert tokyo["spec"] == printed(first)[0]["spec"] | {"timezone": "Asia/Tokyo"}
    live(floors, "out-of-hours", CLOCKS)["spec"]["windows"] = nights()["spec"]["windows"]
    assert "d1, d2 (out-of-hours)" in refusal(beside(floors, zones))
    assert machines(beside(floors, zones, "--ignore=Timezone"))["d1"]["schedule"] == reference(
        tokyo["kind"], "out-of-hours"
    )


def test_deleted_columns_give_no_other_hours(floors):
    apply(floors, beside(floors, SHEET))
    assert f"d1, d2 ({WARSAW})" in refusal(beside(floors, "node\nd1\nd2\n"))
    alone = ("--schedule", freeze(floors.kubeconfig.parent))
    assert "no-freeze would replace the hours" in refusal(beside(floors, "node\nd1\nd2\n", *alone))
    assert followed(beside(floors, "node\nd1\n", *alone, "--overwrite")) == {"d1": "no-freeze"}
