"""If a sheet says "not this host", by a column or a comment mark, `5spot init` says what is lent anyway."""

import shlex

import pytest

from tests.cli.floors import Floors
from tests.cli.init_runs import (
    codes,
    floors_with_nodes,
    live,
    of_sheet,
    printed,
    remarks,
    retired,
    says,
    store,
    warned,
)
from tests.cli.running import Ended, written

CAPI = "--cluster=night"
TAKING_PART = (
    *("lend", "Lend?", "Lend (y/n)", "LEND Y/N", "Do not lend", "Don't lend", "DoNotLend", "OK to lend?"),
    *("Owner agrees to lending", "Opt out", "Opt-in", "OptedOut", "Opt-out reason", "Participates"),
    *("Takes part", "Include", "Include in 5-Spot", "Excluded?", "Exclude from pool", "In pool", "Share"),
    *("Share [yes/no]", "Enabled", "Is active", "Inactive", "Skip this host", "Kill switch", "5-Spot"),
)
ORDINARY = (
    *("Active Directory OU", "Calendar", "Blender version", "Last active", "Shared folder", "Network share"),
    *("Pool", "DHCP pool", "Optical drive", "OptiPlex", "Part number", "Participants", "Lent to Kim on"),
    *("Includes monitor", "Available memory", "BitLocker enabled", "Owner", "In use", "Notes", "Lender"),
    *("Shared with", "Lent to"),
)


@pytest.fixture
def floors(tmp_path):
    with floors_with_nodes(tmp_path, "d1", "d2", "d3", "old-d4") as cluster:
        yield cluster


def with_column(folder, heading, cells, *flags) -> Ended:
    rows = "".join(f"d{number},{cell}\n" for number, cell in enumerate(cells.split()))
    return of_sheet(folder, f"node,{heading}\n{rows}", "--on-unlock", *flags)


def beside(floors: Floors, sheet: str, *flags: str) -> Ended:
    (path := floors.kubeconfig.with_name("desks.csv")).write_text(sheet, encoding="utf-8")
    ended = floors.run("init", str(path), *flags)
    assert ended.status == 0, ended.err
    return ended


def test_only_a_heading_on_taking_part_gets_a_warning(tmp_path, subtests):
    for heading in (*TAKING_PART, *ORDINARY):
        with subtests.test(heading):
            ended = with_column(tmp_path, heading, "yes NO")
            assert len(printed(ended)) == 3
            assert says(
                ended, "ColumnChoosesNoRows" if heading in TAKING_PART else "ColumnsIgnored", "--only"
            )
            assert len(remarks(ended, "ColumnChoosesNoRows", "ColumnsIgnored")) == 1


def test_ignored_columns_share_one_note(tmp_path):
    ended = with_column(tmp_path, "GPU,Emprestar?", "y,sim n,não")
    assert ended.remark("ColumnsIgnored").subject == "emprestar?, gpu"


def test_heading_on_lending_keeps_the_better_advice(tmp_path):
    assert says(with_column(tmp_path, "Lending priority", "1 2"), "ColumnHasNoEffect", "--column priority=")


def test_commented_node_is_named_in_each_form(floors, subtests):
    store(floors, beside(floors, "node\nd1\nd2\nd3\n"))
    for sheet in (
        *(
            f"node,room\nd1,a\n{row}\n"
            for row in ("#d2,a", "# d2", "## D2,a", "//d2,a", "-- d2", '#"d2","a"')
        ),
        *(f"node{mark}room\nd1{mark}a\n#d2{mark}a\n" for mark in ";\t|"),
        *(f"owner,node\nKim,d1\n{row}\n" for row in ("#Lee,d2", "Lee,#d2", '#"Lee, Ada",d2', "#,Lee,d2")),
        'owner;node\nKim;d1\n;"#d2"\n',
        *(f"node\nd1\n{row}\n" for row in ("#d2 (opted out)", "# d2 is Ada's", "# D2: no")),
        "out,node\n,d1\n#,d2\n",
        "node\troom\nd1\ta\n#\td2\ta\n",
        "node,priority\nd1,1\n#d2,TBD\n#d2,high\n",
    ):
        with subtests.test(sheet):
            assert retired(beside(floors, sheet)) == ["d2 -n default"]


def test_warning_has_a_command_for_the_same_cluster(floors):
    store(floors, beside(floors, "node\nd1\nd2\nOld_D4\n"))
    floors.kubeconfig = floors.kubeconfig.rename(floors.kubeconfig.with_name("my config"))
    ended = beside(floors, "node\nd1\n#d2\n#Old_D4\n")
    assert ended.remark("LeftOutStaysLent").message == (
        "d2, old-d4 are commented out, but stay lent; to retire them, run: "
        f"kubectl delete sm d2 old-d4 -n default --kubeconfig {shlex.quote(str(floors.kubeconfig))}"
    )
    assert ended.out == beside(floors, "node\nd1\n").out


def test_prose_live_rows_and_new_hosts_are_spared(floors, subtests):
    store(floors, beside(floors, "node\nd1\nd2\n"))
    for row in ("# upstairs is d2", "# see,d2", "#", "####", '#"', "#d1,old", "#D1", "#d3,a", "#desk-1", ""):
        with subtests.test(row):
            assert retired(beside(floors, f"node,room\nd1,a\n{row}\n")) == []
    assert retired(beside(floors, 'node,room\nd1,a\n#"' + "a long remark," * 11_000)) == []


def test_machine_of_a_node_is_found_by_its_node(floors):
    _, first, second, third = printed(beside(floors, "node\nd1\nd2\nd3\n"))
    second["metadata"] = {"name": "d1"}
    third["spec"]["kubeconfigSecretRef"] = {"name": "another-cluster"}
    for namespace, machine in (("default", first), ("tokyo", second), ("default", third)):
        floors.add(namespace, machine)
    assert retired(beside(floors, "node\nd1\n#d2\n#d3\n")) == ["d1 -n tokyo"]


def test_cluster_api_row_is_found_by_name_or_address(floors, subtests):
    header = "name,address,namespace\nd1,192.0.2.201,default\n"
    first = beside(floors, f"{header}d2,192.0.2.202,default\nd2,192.0.2.203,tokyo\n", CAPI)
    store(floors, first)
    like = written(floors.kubeconfig.parent, printed(first)[0], printed(first)[3])
    for rows, expected in {
        "#d2,192.0.2.202,default": ["d2 -n default"],
        "#D2,DHCP,Tokyo": ["d2 -n tokyo"],
        "#d2": ["d2 -n default"],
        "#renamed,192.0.2.203,default": ["d2 -n tokyo"],
        "#d2,,tokyo\n#d2,,default": ["d2 -n default", "d2 -n tokyo"],
        "#d2,192.0.2.209,delhi": [],
        "#d2,192.0.2.202,default\nd2,192.0.2.209,default": [],
        "#d2,192.0.2.202,default\nrenamed,192.0.2.202,default": [],
        "# the east wing": [],
    }.items():
        with subtests.test(rows):
            assert sorted(retired(beside(floors, f"{header}{rows}\n", CAPI))) == expected
    assert retired(beside(floors, f"{header}# the east wing\n", "--like", str(like))) == []


def test_machine_that_is_not_lent_gets_no_warning(floors, subtests):
    store(floors, beside(floors, "node\nd1\nd2\n"))
    machine = live(floors, "d2")
    for switch in ({"enabled": False, "killSwitch": False}, {"enabled": True, "killSwitch": True}):
        with subtests.test(**switch):
            machine["spec"] |= switch
            ended = beside(floors, "node\nd1\n#d2\n")
            assert (retired(ended), "LeftOutStaysLent" in codes(ended)) == (["d2 -n default"], False)
            assert ended.remark("LeftOutStaysStored").level == "note"
    machine["metadata"]["deletionTimestamp"] = "2026-03-02T06:30:00Z"
    assert retired(beside(floors, "node\nd1\n#d2\n")) == []


def test_tenant_learns_that_other_namespaces_are_unknown(floors):
    sheet = "name,address,namespace\nd1,192.0.2.201,default\nd2,192.0.2.202,default\nd3,192.0.2.203,tokyo\n"
    store(floors, beside(floors, sheet, CAPI))
    floors.server.authorizer = lambda _, asked: asked.namespace == "default"
    ended = beside(floors, sheet.replace("d2", "#d2").replace("d3", "#d3"), CAPI)
    assert retired(ended) == ["d2 -n default"]
    assert "NamespacesUnlisted" in warned(ended)
