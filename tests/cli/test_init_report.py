"""The notes of `5spot init` come in three groups, so that a line which needs action is not buried."""

import shlex

from fivespot.core.names import CONSENT_LABEL
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node, of_sheet, says
from tests.cli.running import one_line, run, written
from tests.support.desks import nights

HEADINGS = ["How the sheet was read:", "What needs attention:", "What to do next:"]


def groups(err: str) -> dict[str, list[str]]:
    return {heading: rest for heading, *rest in map(str.splitlines, err.split("\n\n"))}


def test_groups_have_a_fixed_order(tmp_path):
    (sheet := tmp_path / "desks.csv").write_text("node,programs,owner\nDesk 1,Rscript,Kim\ndesk-2,,Lee\n")
    said = groups(run("init", sheet).err)
    assert [*said] == HEADINGS
    read, attention, steps = said.values()
    assert all(line.startswith("  ") and line.endswith(".") for line in read)
    prefixes = [line.split()[0] for line in attention if not line.startswith(" ")]
    assert (set(prefixes), prefixes) == ({"Warning:", "Note:"}, sorted(prefixes, reverse=True))
    assert steps[-1].startswith("kubectl label node desk-1 desk-2 ")


@on_floors
def test_right_sheet_needs_no_attention(floors: Floors) -> None:
    add_node(floors, "desk-1")
    (sheet := floors.kubeconfig.with_name("desks.csv")).write_text("node,programs\ndesk-1,java\n")
    assert [*groups(floors.run("init", str(sheet)).err)] == [HEADINGS[0], HEADINGS[2]]


def test_commands_of_all_namespaces_are_the_last_lines(tmp_path):
    ended = of_sheet(tmp_path, "node,namespace\nd1,east\nd2,west\nd3,east\n")
    assert ended.err.splitlines()[-2:] == [
        f"kubectl label node d1 d3 --overwrite {CONSENT_LABEL}=east",
        f"kubectl label node d2 --overwrite {CONSENT_LABEL}=west",
    ]


def test_remarks_of_a_reader_join_the_groups(tmp_path):
    file = written(tmp_path, nights(), {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}})
    ended = of_sheet(tmp_path, "node\nd1\n", "--schedule", file)
    assert [*groups(ended.err)] == HEADINGS
    assert says(ended, "KindsSkipped", "1 ConfigMap")
    assert ended.err.splitlines()[-1].startswith("kubectl label node d1 ")


def test_each_finding_of_lint_is_passed_on_once(tmp_path):
    rows = "".join(f"d{n},192.0.2.{n},ops,google chrome; Rscript; p{n}\n" for n in (1, 2))
    ended = of_sheet(tmp_path, f"name,address,ssh_user,programs\n{rows}", "--cluster=night")
    for code in ("ProductName", "RscriptWithoutR"):
        assert ended.err.count(ended.remark(code).text) == 1


def test_unknown_heading_gets_a_command_for_each_way(tmp_path):
    (sheet := tmp_path / "my desks.csv").write_text("Rechner,IP\ndesk-1,192.0.2.1\n")
    err = run("init", sheet).err
    for way in ("For Nodes", "through Cluster API"):
        command = one_line(err, way).partition("run: 5spot ")[2]
        ended = run(*shlex.split(command.replace("HEADING", "Rechner").replace("NAME", "night")))
        assert (ended.status, "RemoteMachine" in ended.out) == (0, way != "For Nodes")
