"""If `--only` or `#` leaves a row out, `5spot init` switches its stored machine off, and no other."""

import shlex

import pytest

from fivespot.core.names import LAST_APPLIED, ONLY_ANNOTATION, OVERRIDE
from tests.cli.init_runs import (
    apply,
    beside,
    codes,
    floors_with_nodes,
    live,
    names,
    of_sheet,
    printed,
    refusal,
    says,
    switched_off,
    warned,
)
from tests.cli.running import run, written
from tests.support.desks import nights

CAPI = "--cluster=night"
YES = "--only=Lend?=yes"
ALL = "node,Site,Lend?\nd1,East,yes\nd2,East,yes\nd3,West,yes\n"
NO = ALL.replace("d2,East,yes", "d2,East,no")
D2 = ["default/d2"]


@pytest.fixture
def floors(tmp_path):
    with floors_with_nodes(tmp_path, "d1", "d2", "d3", "old-d4") as cluster:
        yield cluster


def test_no_switches_off_and_yes_lends_again(floors):
    apply(floors, first := beside(floors, ALL, YES, "--on-unlock"))
    before = live(floors, "d2")["spec"]
    for _ in range(2):
        apply(floors, ended := beside(floors, NO, YES, "--on-unlock"))
        assert (switched_off(ended), live(floors, "d2")["spec"]) == (D2, before | {"enabled": False})
        assert says(ended, "SwitchedOff", "d2")
    apply(floors, again := beside(floors, ALL, YES, "--on-unlock"))
    assert (again.out, live(floors, "d2")["spec"].get("enabled", True)) == (first.out, True)


def test_row_without_a_machine_gets_none(floors):
    assert names(beside(floors, f"{NO}printer,,no\n#old-d4\n", YES))[1:] == ["d1", "d3"]


def test_patched_fields_survive_a_no_and_a_yes(floors):
    apply(floors, beside(floors, ALL, YES))
    patched = {"enabled": False, "killSwitch": True, "priority": 7}
    live(floors, "d2")["spec"] |= patched
    live(floors, "d2")["metadata"]["annotations"][OVERRIDE] = "off"
    for sheet in (NO, NO, ALL):
        apply(floors, ended := beside(floors, sheet, YES))
        assert "d2" in names(ended)
        assert live(floors, "d2")["spec"].items() >= patched.items()
        assert OVERRIDE in live(floors, "d2")["metadata"]["annotations"]
    assert says(ended, "DisabledByHand", "d2")


def test_machine_of_flux_loses_only_state_and_marks(floors):
    apply(floors, beside(floors, ALL, YES))
    stored = live(floors, "d2")
    guard = {"kustomize.toolkit.fluxcd.io/prune": "disabled"}
    del stored["metadata"]["annotations"][LAST_APPLIED]
    stored["metadata"]["annotations"] |= guard | {OVERRIDE: "on"}
    stored["metadata"]["labels"] = {
        "kustomize.toolkit.fluxcd.io/name": "a",
        "applyset.kubernetes.io/part-of": "b",
    }
    stored["metadata"]["managedFields"] = [
        {"manager": "kustomize-controller", "operation": "Apply", "fieldsV1": {"f:spec": {"f:enabled": {}}}}
    ]
    stored["spec"] |= {"enabled": False, "killSwitch": False}
    machine = printed(beside(floors, NO, YES))[-1]
    assert (machine["spec"]["enabled"], "killSwitch" in machine["spec"]) == (False, False)
    assert ("labels" in machine["metadata"], {*machine["metadata"]["annotations"]}) == (
        False,
        {*guard, ONLY_ANNOTATION},
    )


def test_switched_off_machine_keeps_its_schedule(floors):
    sheet = "node,Working hours\nd1,9-17\nd2,8-16\n"
    apply(floors, first := beside(floors, sheet, "--timezone=UTC"))
    ended = beside(floors, sheet.replace("d2", "#d2"), "--timezone=UTC")
    assert (names(ended), "DeleteSchedules" in codes(ended)) == (names(first), False)
    assert run("lint", "--strict", written(floors.kubeconfig.parent, *printed(ended))).status == 0


def test_two_runs_leave_each_others_machines_alone(floors, subtests):
    east, west = ((YES, f"--only=Site={site}", "--on-unlock") for site in ("East", "West"))
    for flags in (east, west):
        apply(floors, beside(floors, ALL, *flags))
    assert beside(floors, ALL, *west).codes() == ["LentByOtherRun"]
    for row, of_east, of_west in (
        ("d2,East,no", D2, ["d3"]),
        ("#d2,East,yes", D2, ["d3"]),
        ("d2,West,yes", [], ["d2", "d3"]),
        ("d2,West,no", D2, ["d3"]),
    ):
        with subtests.test(row):
            sheet = ALL.replace("d2,East,yes", row)
            assert switched_off(beside(floors, sheet, *east)) == of_east
            assert names(beside(floors, sheet, *west))[1:] == of_west


def test_no_counts_although_the_values_of_only_change(floors):
    apply(floors, beside(floors, ALL, YES))
    assert switched_off(beside(floors, NO, YES, "--only=Lend?=Yes (trial)")) == D2


def test_yes_and_no_may_split_a_sheet(floors):
    sheet = "node,GPU\nd1,yes\nd2,no\n"
    for value, name in (("yes", "d1"), ("no", "d2"), ("yes", "d1")):
        apply(floors, ended := beside(floors, sheet, f"--only=GPU={value}"))
        assert names(ended)[1:] == [name]


def test_own_record_switches_off_for_any_value(floors):
    apply(floors, beside(floors, "node,Status\nd1,Live\nd2,Live\n", "--only=Status=Live"))
    assert switched_off(beside(floors, "node,STATUS\nd1,Live\nd2,Sold\n", "--only= status = live")) == D2


def test_machine_without_this_record_needs_a_plain_no(floors, subtests):
    for first in ([], ["--only=node=d1", "--only=node=d2", "--only=node=d3"]):
        apply(floors, beside(floors, ALL, *first))
        for sheet, flags, expected in (
            (NO, [YES], D2),
            (NO.replace(",no", ",ask Kim"), [YES], D2),
            ("node,Opt out\nd1,\nd2,x\n", ["--only=Opt out="], D2),
            ("node,Floor\nd1,1\nd2,0\n", ["--only=Floor=1"], []),
            ("node,Team\nd1,\nd2,fx\n", ["--only=Team="], []),
            (NO, [YES, "--only=Site=West"], []),
            ("node\nd1\n#d2\n", [], [] if first else D2),
        ):
            with subtests.test(sheet, first=first, flags=flags):
                ended = beside(floors, sheet, *flags)
                assert switched_off(ended) == expected
                assert says(ended, "LeftOutStaysLent", "d2") == (not expected)


def test_forgotten_only_does_not_lend_again(floors):
    sheet = "node,Status\nd1,Live\nd2,Live\n"
    apply(floors, beside(floors, sheet, "--only=Status=Live"))
    assert printed(beside(floors, sheet))
    sold = sheet.replace("d2,Live", "d2,Sold")
    assert "add --only=Status=live" in refusal(beside(floors, sold))
    assert "add --only=Status=live" in refusal(beside(floors, f"{sheet}d3,Declined\n"))
    assert switched_off(beside(floors, sold, "--ignore=Status")) == []


def test_last_host_is_switched_off_but_not_by_a_typo(floors):
    apply(floors, beside(floors, "node,Lend?\nd2,yes\n", YES))
    for sheet in ("node,Lend?\nd2,no\n", "node,Lend?\n#d2,yes\n"):
        assert switched_off(beside(floors, sheet, YES, "--label=floor", "--keep-awake")) == D2
    assert "no row has 'yse'" in refusal(beside(floors, "node,Lend?\nd2,yes\n", "--only=Lend?=yse"))


def test_unread_cluster_switches_nothing_off(floors):
    folder = floors.kubeconfig.parent
    assert "NothingSwitchedOff" in warned(of_sheet(folder, NO, YES))
    assert "NothingSwitchedOff" not in warned(of_sheet(folder, ALL, YES)) + warned(beside(floors, NO, YES))


def test_commented_node_is_switched_off_in_each_form(floors, subtests):
    apply(floors, beside(floors, "node\nd1\nd2\nd3\n"))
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
            assert switched_off(beside(floors, sheet)) == D2


def test_machine_that_stays_lent_gets_a_command(floors):
    apply(floors, beside(floors, ALL))
    floors.kubeconfig = floors.kubeconfig.rename(floors.kubeconfig.with_name("my config"))
    live(floors, "d1")["spec"]["killSwitch"] = True
    remedy = beside(floors, ALL, "--only=Site=West").remark("LeftOutStaysLent").remedy
    assert shlex.split(remedy.partition("run: ")[2]) == [
        *(
            "kubectl",
            "patch",
            "sm",
            "d2",
            "-n",
            "default",
            "--type=merge",
            "-p",
            '{"spec":{"enabled":false}}',
        ),
        *("--kubeconfig", str(floors.kubeconfig)),
    ]


def test_prose_live_rows_and_new_hosts_are_spared(floors, subtests):
    apply(floors, beside(floors, "node\nd1\nd2\n"))
    for row in ("# upstairs is d2", "# see,d2", "#", "####", '#"', "#d1,old", "#D1", "#d3,a", "#desk-1", ""):
        with subtests.test(row):
            assert switched_off(beside(floors, f"node,room\nd1,a\n{row}\n")) == []
    assert switched_off(beside(floors, 'node,room\nd1,a\n#"' + "a long remark," * 11_000)) == []


def test_machine_of_a_node_is_found_by_its_node(floors):
    _, first, second, third = printed(beside(floors, "node\nd1\nd2\nd3\n"))
    second["metadata"] = {"name": "other-name"}
    third["spec"]["kubeconfigSecretRef"] = {"name": "another-cluster"}
    for namespace, machine in (
        ("default", first),
        ("default", second),
        ("tokyo", second),
        ("default", third),
    ):
        floors.add(namespace, machine)
    ended = beside(floors, "node\nd1\n#d2\n#d3\n")
    assert (switched_off(ended), says(ended, "LeftOutStaysLent", "other-name -n tokyo")) == (
        ["default/other-name"],
        True,
    )


def test_cluster_api_row_is_found_by_name_or_address(floors, subtests):
    header = "name,address,namespace\nd1,192.0.2.201,default\n"
    first = beside(floors, f"{header}d2,192.0.2.202,default\nd2,192.0.2.203,tokyo\n", CAPI)
    apply(floors, first)
    like = written(floors.kubeconfig.parent, printed(first)[0], printed(first)[3])
    for rows, expected in {
        "#d2,192.0.2.202,default": ["default/d2"],
        "#D2,DHCP,Tokyo": ["tokyo/d2"],
        "#d2": ["default/d2"],
        "#renamed,192.0.2.203,default": [],
        "#renamed,192.0.2.203,tokyo": ["tokyo/d2"],
        "#d2,,tokyo\n#d2,,default": ["default/d2", "tokyo/d2"],
        "#d2,192.0.2.209,delhi": [],
        "#d2,192.0.2.202,default\nd2,192.0.2.209,default": [],
        "#d2,192.0.2.202,default\nrenamed,192.0.2.202,default": ["default/d2"],
        "# the east wing": [],
    }.items():
        with subtests.test(rows):
            assert (switched_off(beside(floors, f"{header}{rows}\n", CAPI))) == expected
    assert switched_off(beside(floors, f"{header}# the east wing\n", "--like", str(like))) == []


def test_machine_that_is_being_deleted_is_not_printed(floors):
    apply(floors, beside(floors, "node\nd1\nd2\n"))
    live(floors, "d2")["metadata"]["deletionTimestamp"] = "2026-03-02T06:30:00Z"
    assert names(beside(floors, "node\nd1\n#d2\n"))[1:] == ["d1"]


def test_tenant_learns_that_other_namespaces_are_unknown(floors):
    sheet = "name,address,namespace\nd1,192.0.2.201,default\nd2,192.0.2.202,default\nd3,192.0.2.203,tokyo\n"
    apply(floors, beside(floors, sheet, CAPI))
    floors.server.authorizer = lambda _, asked: asked.namespace == "default"
    ended = beside(floors, sheet.replace("d2", "#d2").replace("d3", "#d3"), CAPI)
    assert switched_off(ended) == ["default/d2"]
    assert "NamespacesUnlisted" in warned(ended)


def test_longer_name_of_a_left_out_row_is_another_host(floors):
    apply(floors, beside(floors, ALL, YES))
    assert switched_off(beside(floors, "node,Lend?\nd1,yes\nd2 old,no\n", YES)) == []
    assert switched_off(beside(floors, "node,Lend?\nd1,yes\nd2 (RMA),no\n", YES)) == D2


def test_last_host_keeps_the_members_of_its_schedule(floors):
    flags = ("--timezone=UTC", "--schedule", written(floors.kubeconfig.parent, nights()))
    apply(floors, first := beside(floors, "node,Working hours\nd1,9-17\n", *flags))
    assert sorted(names(beside(floors, "node,Working hours\n#d1,9-17\n", *flags))) == sorted(names(first))
