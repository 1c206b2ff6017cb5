"""`5spot init --only` lends the chosen rows, and says what becomes of the hosts of the others."""

import pytest

from tests.cli.init_runs import (
    beside,
    codes,
    floors_with_nodes,
    names,
    of_sheet,
    printed,
    remarks,
    retired,
    says,
    store,
    warned,
)
from tests.cli.running import one_line, run, written

SITES = "node,Site,Lend?,Opt out\nd1,London,yes,\nd2,London,no,x\nd3,Tokyo, YES ,\nd4,Delhi,Não,\n"
YES = "--only=Lend?=yes"
CAPI = "--cluster=night"


@pytest.fixture
def floors(tmp_path):
    with floors_with_nodes(tmp_path, "d1", "d2", "d3", "d4") as cluster:
        store(cluster, beside(cluster, SITES))
        yield cluster


def test_any_value_of_a_column_and_all_columns_choose(tmp_path, subtests):
    for conditions, expected in {
        ("Lend?=yes",): "d1 d3",
        (" LEND? = Yes ",): "d1 d3",
        ("Lend?=NA\u0303O",): "d4",
        ("opt-out=",): "d1 d3 d4",
        ("site=london", "Site=delhi", "site=Paris"): "d1 d2 d4",
        ("site=london", "Lend?=yes"): "d1",
        ("name=d2", "node=d3"): "d2 d3",
    }.items():
        with subtests.test(conditions):
            ended = of_sheet(tmp_path, SITES, *(f"--only={each}" for each in conditions))
            assert names(ended)[1:] == expected.split()
            assert ended.err.splitlines()[-1].startswith(f"kubectl label node {expected} --overwrite")


def test_output_is_that_of_a_sheet_of_the_chosen_rows(tmp_path, subtests):
    header, chosen = "name,address,namespace,floor,Lend?\n", "a,192.0.2.1,,2,yes\n"
    no_hosts = "TBD,DHCP,bad ns!,Зал,no\n,,,,printer\nb,192.0.2.2,east,3,no\nb,192.0.2.2,east,3,\n"
    like = written(tmp_path, *printed(of_sheet(tmp_path, header + chosen, CAPI)))
    for flags in ([CAPI], ["--like", like], ["--column=node=name"]):
        with subtests.test(flags[0]):
            wanted = printed(of_sheet(tmp_path, header + chosen, "--label=floor", *flags))
            assert (
                printed(of_sheet(tmp_path, header + no_hosts + chosen, "--label=floor", YES, *flags))
                == wanted
            )


def test_wrong_condition_is_a_usage_error(tmp_path, subtests):
    for condition, said in {
        "Lend?!=no": "no !=",
        "Lend? != no": "no !=",
        "yes": "=VALUE",
        "=x": "=VALUE",
    }.items():
        with subtests.test(condition):
            ended = of_sheet(tmp_path, SITES, "--only", condition)
            assert (ended.status, said in ended.err) == (2, True)
    ended = run("init", "--nodes=d1", YES)
    assert (ended.status, "--only does not work with --nodes" in ended.err) == (2, True)


def test_refusal_says_what_the_sheet_has(tmp_path, subtests):
    for sheet, flags, said in (
        (SITES, ["--only=lend=yes"], "no column is called 'lend'; the sheet has node, Site, Lend?, Opt out"),
        (SITES, ["--only=Lend?=y"], "no row has 'y' in the column Lend?; it has 'yes', 'no', 'Não'"),
        (SITES, ["--only=opt out=y"], "it has empty cells, 'x'"),
        (SITES, [YES, "--only=site=Delhi"], "no row has the values of Lend? and Site together"),
        ("node,Lend?,lend?\nd1,yes,no\n", [YES], "two columns are called 'Lend?'"),
        ("node,Lend?\n", [YES], "there is no row below the header;"),
    ):
        with subtests.test(said):
            ended = of_sheet(tmp_path, sheet, *flags)
            assert (ended.status, ended.out) == (1, "")
            assert one_line(ended.err, "desks.csv:1: ", said)


def test_host_that_is_chosen_and_left_out_is_refused(tmp_path, subtests):
    for sheet, flags in (
        ("node,Lend?\nDesk 1,no\ndesk-1,yes\n", []),
        ("node,Lend?,priority\ndesk-1,no,high\ndesk-1,yes,1\n", []),
        ("name,address,Lend?\na,DHCP,no\na,192.0.2.1,yes\n", [CAPI]),
        ("name,address,Lend?\n,192.0.2.1,no\na,192.0.2.1,yes\n", [CAPI]),
    ):
        with subtests.test(sheet):
            ended = of_sheet(tmp_path, sheet, YES, *flags)
            assert ended.status == 1
            assert one_line(ended.err, "desks.csv:2: ", "leaves this row out, but chooses line 3")


def test_row_with_a_shifted_cell_is_refused(tmp_path):
    sheet = "node,Owner,Desk,Opt out,Notes\nd1,Kim,,,\nd2,Lee, Ada,,x,\nd3,Roe, Al,7,,new\n"
    ended = of_sheet(tmp_path, sheet, "--only=Opt out=")
    assert ended.status == 1
    assert one_line(ended.err, "desks.csv:3: ", "lines 3-4", "more cells than the header")
    assert names(of_sheet(tmp_path, "node,Owner\nd1,Kim,\n"))[1:] == ["d1"]


def test_left_out_rows_take_one_line_with_whole_values(tmp_path):
    long = "Awaiting disposal " * 9 + "x"
    rows = "".join(f"d{number},state {number}\n" for number in range(38, 0, -1))
    sheet = f"node,Status\nlent,ok\n,{long}\n{rows}"
    said = of_sheet(tmp_path, sheet, "--only=Status=ok").remark("RowsNotChosen").text
    assert "39 rows: line 3, d38, d37, d36, d35, d34, d33, d32, d31, d30 and 29 more." in said
    assert (f"Status has '{long}', 'state 38'" in said, said.endswith("'state 30' and 29 more")) == (
        True,
        True,
    )
    assert long in of_sheet(tmp_path, sheet, "--only=Status=fine").err


def test_ignored_columns_leave_no_row_out(tmp_path):
    ended = of_sheet(tmp_path, SITES, YES)
    assert says(ended, "ColumnsIgnored", "site", "no row out")
    assert ended.remark("ColumnChoosesNoRows").remedy.endswith("add --only 'Opt out=VALUE'")


def test_label_leaves_no_row_out(tmp_path):
    ended = of_sheet(tmp_path, SITES, "--label=Lend?", "--only=Opt out=")
    assert says(ended, "ColumnChoosesNoRows", "lend?", "label")
    ended = of_sheet(tmp_path, SITES, "--column=lend=Lend?", YES)
    assert ended.remark("ColumnChoosesNoRows").subject == "opt_out"


def test_only_chosen_rows_give_the_machines_an_agent(tmp_path):
    ended = of_sheet(tmp_path, "node,programs,Lend?\nd1,,yes\nd2,java,no\n", YES, "--keep-awake")
    assert (ended.status, "--keep-awake needs the node agent" in ended.err) == (2, True)


def test_warning_quotes_the_cell_of_a_host_that_stays_lent(floors):
    ended = beside(floors, "node,Lend?\nd1,yes\nd2,no\nd3,no\nd4,y\nd9,no\n", YES)
    assert warned(ended)[0] == "LeftOutStaysLent"
    assert says(ended, "LeftOutStaysLent", "d4 (Lend? is 'y'), d2, d3 (Lend? is 'no')", "delete sm d2 d3 d4 ")


def test_hosts_of_another_run_get_their_own_command(floors):
    ended = beside(floors, SITES, YES, "--only=Site=London")
    assert retired(ended) == ["d2 -n default", "d3 -n default", "d4 -n default"]


def test_longer_name_of_a_left_out_row_is_another_host(floors):
    assert retired(beside(floors, "node,Lend?\nd1,yes\nd2 old,no\n", YES)) == []


def test_last_host_is_retired_although_nothing_is_printed(floors, subtests):
    for sheet, flags, error in (
        ("node,Lend?\nd2,no\n", [YES], "no row has 'yes'"),
        ("node\n#d2\n", ["--label=floor", "--keep-awake"], "that is not commented out"),
    ):
        with subtests.test(error):
            ended = beside(floors, sheet, *flags)
            assert (ended.status, ended.out, retired(ended)) == (1, "", ["d2 -n default"])
            assert error in ended.err.splitlines()[0]


def test_unread_cluster_is_no_all_clear(floors):
    folder = floors.kubeconfig.parent
    assert "MachinesUnread" in codes(of_sheet(folder, SITES, YES))
    assert not remarks(beside(floors, SITES, YES), "MachinesUnread", "NamespacesUnlisted")
    floors.server.authorizer = lambda *_: False
    ended = beside(floors, "node,Lend?\nd2,no\n", YES)
    assert (ended.status, "no row has 'yes'" in ended.err) == (1, True)
    assert "MachinesUnread" in codes(ended)
