"""`5spot init` refuses an unused column that says who, when, where or which programs; and spares others."""

import shlex

from tests.cli.init_runs import names, of_sheet, printed, refusal, says
from tests.cli.running import Ended, lines, one_line

TAKING_PART = (
    *("lend", "Lend?", "Lend (y/n)", "LEND Y/N", "Do not lend", "Don't lend", "DoNotLend", "OK to lend?"),
    *("Owner agrees to lending", "Opt out", "Opt-in", "OptedOut", "Opt-out reason", "Participates"),
    *("Takes part", "Include", "Include in 5-Spot", "Excluded?", "Exclude from pool", "In pool", "Share"),
    *(
        "Share [yes/no]",
        "Enabled",
        "Is active",
        "Inactive",
        "Skip this host",
        "Kill switch",
        "5-Spot",
        "Farm?",
    ),
)
ORDINARY = (
    *("Active Directory OU", "Calendar", "Blender version", "Last active", "Shared folder", "Network share"),
    *("Pool", "DHCP pool", "Optical drive", "OptiPlex", "Part number", "Participants", "Lent to Kim on"),
    *("Includes monitor", "Available memory", "BitLocker enabled", "Owner", "In use", "Notes", "Lender"),
    *("Shared with", "Lent to", "User", "Cluster", "Label", "Processor", "Support", "Windows"),
)


def with_column(folder, heading, cells, *flags) -> Ended:
    rows = "".join(f'd{number},"{cell}"\n' for number, cell in enumerate(cells.split("|")))
    return of_sheet(folder, f"node,{heading}\n{rows}", *flags)


def test_heading_on_who_is_lent_is_refused(tmp_path, subtests):
    for heading in TAKING_PART:
        with subtests.test(heading):
            assert one_line(refusal(with_column(tmp_path, heading, "red|blue")), "desks.csv:1: ", "--only")


def test_ordinary_headings_pass_with_one_note(tmp_path):
    ended = of_sheet(tmp_path, f"node,{','.join(ORDINARY)}\nd1{',red' * len(ORDINARY)}\n")
    assert says(ended, "ColumnsIgnored", ", ".join(ORDINARY))


def test_column_is_refused_until_it_is_ignored(tmp_path, subtests):
    for heading, cells, advice in (
        ("Farm", "yes|No", "--only Farm=VALUE"),
        ("Emprestar", "sim|não", "--only"),
        ("Farm", "x|", "--only"),
        ("Farm", "TRUE|FALSE", "--only"),
        ("Farm", "no|no", "--only"),
        ("Farm", "yes|no|ask first|nights only|later", "--only"),
        ("Days off", "Sat, Sun|Fri-Sun", "write the owner's own into a column working-days"),
        ("Site", "Vancouver|Remote", "write America/Vancouver into"),
        ("Farm", "Yes (email 3/9)|No - refused", "--only"),
        ("Owner agreed", "1|0", "--only"),
        ("Farm", "1|0|", "--only Farm=VALUE"),
        ("Status", "1|0", "--only Status=VALUE"),
        ("Status", "Deployed|Retired", "not to lend line 3 ('Retired'); if so, write #"),
        ("Status", "Active|In repair", "line 3"),
        ("Notes", "Kim opted out in May|", "line 2"),
        ("Notes", "new disk|DO NOT LEND - thesis", "line 3"),
        ("Notes", "don\u2019t borrow|", "line 2"),
        ("Lend?", "no|no", "--only"),
        ("Opt out", "yes|yes", "--only"),
        ("Disabled", "True|True", "--only"),
        ("Hours", "weekends only|nights", "--schedule-by Hours"),
        ("Zeit", "9-17|8h-18h|frei", "--column working-hours=Zeit"),
        ("Shift", "9-5|10-6", "--column working-hours=Shift"),
        ("Arrives", "9:00|8am", "both times"),
        ("Arrives", "2:00:00 PM|14:00:00", "both times"),
        ("Start", "14.00|9", "both times"),
        ("Days", "Di-Sa|Mo-Fr", "--column working-days=Days"),
        ("Tage", "Mon-Fri|Mon, Wed", "--column working-days=Tage"),
        ("TZ", "CET|CET", "--column timezone=TZ"),
        ("WorkingHoursTimeZone", "GMT Standard Time|CET", "--column timezone=WorkingHoursTimeZone"),
        ("TZName", "CET|CET", "--column timezone=TZName"),
        ("ExclusiveApps", "blender|", "--column programs=ExclusiveApps"),
        ("TimeTable", "a|b", "--schedule-by TimeTable"),
        ("HasPermission", "1|0", "--only"),
        ("Region", "Europe/Oslo|Asia/Tokyo", "--column timezone=Region"),
        ("Site", "Warsaw|Montréal|Munich", "write America/Toronto, Europe/Warsaw into"),
        ("Site", "New York|New York", "write America/New_York into"),
        ("Software", "blender|", "--column programs=Software"),
        ("progams", "blender|", "--column programs=progams"),
        ("On unlock", "always|never", "only an option"),
    ):
        with subtests.test(f"{heading}: {cells}"):
            ignore = f"--ignore {shlex.quote(heading)}"
            for flags in ([], ["--label", heading]):
                assert one_line(refusal(with_column(tmp_path, heading, cells, *flags)), advice, ignore)
            assert names(with_column(tmp_path, heading, cells, *shlex.split(ignore)))[1:3] == ["d0", "d1"]


def test_innocent_cells_pass(tmp_path, subtests):
    for heading, cells in (
        ("Enabled", "True|True"),
        ("Lend?", "yes|Y"),
        ("LockedOut", "False|False"),
        ("BYOD", "No|No"),
        ("Notes", "No GPU|no monitor"),
        ("Start date", "2024-09-17|2025-01-02"),
        ("Days since boot", "3|12"),
        ("Vendor", "Dell|HP|Sun"),
        ("Owner", "Sofia|Kim|Lee"),
        ("Seat", "2-14|3-15|10-12"),
        ("Wing", "North|West"),
        ("GPUs", "0|1"),
        ("Floor", "0|1"),
        ("GPU count", "0|1"),
        ("Rack", "0|1|2"),
        ("Status", "Deployed|Ready to Deploy"),
        ("Secure boot", "Enabled|Disabled"),
        ("Notes", "from a retired colleague|cannot run Blender|a student borrowed the mouse"),
        ("Power-on hours", "1200|80"),
        ("Bought", "2024-09-17|Sep-17"),
        ("Purchased", "2024-03|2023-11"),
        ("Warranty", "08-2027|11-2028"),
        ("NumGPUs", "0|1"),
        ("City", "Reykjavik|Accra"),
    ):
        with subtests.test(heading):
            assert says(with_column(tmp_path, heading, cells), "ColumnsIgnored", heading)


def test_room_is_never_doubted(tmp_path, subtests):
    for heading, cells, *flags in (
        ("Room", "8-12|8-14"),
        ("Room", "Oslo|Tokyo"),
        ("Salle", "8-12|8-14", "--column=room=Salle"),
    ):
        with subtests.test(f"{heading}: {cells}"):
            machine = printed(with_column(tmp_path, heading, cells, *flags))[1]
            assert machine["metadata"]["labels"] == {"room": cells.partition("|")[0]}


def test_cell_that_forbids_lending_passes_once_its_row_is_left_out(tmp_path):
    assert names(of_sheet(tmp_path, "node,Status\nd1,Active\n#d2,Retired\n"))[1:] == ["d1"]


def test_places_pass_beside_zones_or_as_one_site(tmp_path):
    assert printed(of_sheet(tmp_path, "node,Site,Timezone\na,Oslo,Europe/Oslo\nb,Tokyo,Asia/Tokyo\n"))
    assert printed(with_column(tmp_path, "Site", "Oslo|Warsaw", "--timezone=Europe/Oslo"))
    sheet = "node,Site,Timezone\na,Oslo,Europe/Oslo\nb,Tokyo,\n"
    assert "write Asia/Tokyo into" in refusal(of_sheet(tmp_path, sheet, "--timezone=Europe/Oslo"))


def test_one_run_names_all_columns_and_cells(tmp_path):
    err = refusal(of_sheet(tmp_path, "node,programs,,Apps,Lend?,Hours\nd1,same,blender,gimp,no,9-17\n"))
    assert [len(lines(err, f"desks.csv:{line}: ")) for line in (1, 2)] == [4, 1]
    assert one_line(err, "column_3", "no heading")
    assert one_line(err, "Apps", "move its values into the column programs")
    assert all(line.count("--ignore") == 1 for line in lines(err, "desks.csv:1: "))


def test_ignored_known_column_has_no_effect(tmp_path):
    sheet = "node,Working hours,programs,room,Time zone\nd1,all day,Word 2019,a1,CET\n"
    flags = [f"--ignore={heading}" for heading in ("working-hours", "Programs", "room", "time zone")]
    assert of_sheet(tmp_path, sheet, *flags).out == of_sheet(tmp_path, "node\nd1\n").out
    _, machine = printed(of_sheet(tmp_path, sheet, *flags, "--label=Time zone"))
    assert machine["metadata"]["labels"] == {"time-zone": "CET"}


def test_ignore_needs_a_column_that_may_be_missing(tmp_path):
    assert "--ignore: no column is called 'Hour'" in refusal(
        with_column(tmp_path, "Hours", "9-17", "--ignore=Hour")
    )
    assert of_sheet(tmp_path, "node\nd1\n", "--ignore=node").status == 2


def test_advised_column_comes_with_its_bad_cells(tmp_path):
    err = refusal(of_sheet(tmp_path, "node,Apps,Hours\nd1,Nuke,9-17\nd2,VS Code,9-5\nd3,-,\n"))
    assert one_line(err, "programs=Apps, and correct 'VS Code', '-' (")
    assert one_line(err, "working-hours=Hours, and correct '9-5' (", "9am-5pm")
