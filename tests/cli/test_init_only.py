"""`5spot init --only` lends the chosen rows."""

from tests.cli.init_runs import names, of_sheet, printed, refusal
from tests.cli.running import one_line, run, written

SITES = "node,Site,Lend?,Opt out\nd1,London,yes,\nd2,London,no,x\nd3,Tokyo, YES ,\nd4,Delhi,Não sei,\n"
IGNORED = ("--ignore=Site", "--ignore=Lend?", "--ignore=Opt out")
YES = "--only=Lend?=yes"
CAPI = "--cluster=night"


def test_any_value_of_a_column_and_all_columns_choose(tmp_path, subtests):
    for conditions, expected in {
        ("Lend?=yes",): "d1 d3",
        (" LEND? = Yes ",): "d1 d3",
        ("Lend?=NA\u0303O SEI",): "d4",
        ("opt-out=",): "d1 d3 d4",
        ("site=london", "Site=delhi", "site=Paris"): "d1 d2 d4",
        ("site=london", "Lend?=yes"): "d1",
        ("name=d2", "node=d3"): "d2 d3",
    }.items():
        with subtests.test(conditions):
            ended = of_sheet(tmp_path, SITES, *IGNORED, *(f"--only={each}" for each in conditions))
            assert names(ended)[1:] == expected.split()
            assert ended.err.splitlines()[-1].startswith(f"kubectl label node {expected} --overwrite")


def test_output_is_that_of_a_sheet_of_the_chosen_rows(tmp_path, subtests):
    header, chosen = "name,address,namespace,floor,Lend?\n", "a,192.0.2.1,,2,yes\n"
    no_hosts = "TBD,DHCP,bad ns!,Зал,no\n,,,,printer\nb,192.0.2.2,east,3,no\nb,192.0.2.2,east,3,\n"
    like = written(tmp_path, *printed(of_sheet(tmp_path, header + chosen, CAPI)))
    for flags in ([CAPI], ["--like", like], ["--column=node=name"]):
        with subtests.test(flags[0]):
            wanted = printed(of_sheet(tmp_path, header + chosen, "--label=floor", YES, *flags))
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
        (SITES, ["--only=Lend?=yse"], "no row has 'yse' in the column Lend?; it has 'yes', 'no', 'Não sei'"),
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
    assert said.endswith("): line 3, d38, d37, d36, d35, d34, d33, d32, d31, d30 and 29 more")
    assert (f"Status has '{long}', 'state 38'" in said, "'state 30' and 29 more" in said) == (
        True,
        True,
    )
    assert long in of_sheet(tmp_path, sheet, "--only=Status=fine").err


def test_only_chosen_rows_give_the_machines_an_agent(tmp_path):
    ended = of_sheet(tmp_path, "node,programs,Lend?\nd1,,yes\nd2,java,no\n", YES, "--keep-awake")
    assert (ended.status, "--keep-awake needs the node agent" in ended.err) == (2, True)


def test_short_row_is_not_chosen_by_an_empty_cell(tmp_path):
    sheet = "node,room,Opt out\nd1,a101,\nd2,x\n"
    assert one_line(refusal(of_sheet(tmp_path, sheet, "--only=Opt out=")), "desks.csv:3: ", "fewer cells")
    assert names(of_sheet(tmp_path, "node,Lend?,room\nd1,yes\nd2\n", YES))[1:] == ["d1"]


def test_other_word_for_the_same_answer_is_refused(tmp_path):
    sheet = "node,Lend?\nd1,yes\nd2,Y\nd3,no\nd4,N\n"
    assert one_line(refusal(of_sheet(tmp_path, sheet, YES)), "desks.csv:", "3: Lend?: 'Y' is refused")
    assert one_line(refusal(of_sheet(tmp_path, sheet, "--only=Lend?=no")), "desks.csv:5: ")
    assert names(of_sheet(tmp_path, sheet, YES, "--only=Lend?=y"))[1:] == ["d1", "d2"]
    assert names(of_sheet(tmp_path, "node,Block\nd1,X\nd2,Y\n", "--only=Block=X"))[1:] == ["d1"]
