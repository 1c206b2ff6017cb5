"""`5spot init SHEET` without `--cluster`: the rows are plain Nodes."""

from pathlib import Path

import pytest

from fivespot.core.names import CONSENT_LABEL
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node, apply, beside, codes, of_sheet, printed, warned
from tests.cli.running import lines, one_line, written

SHEET = "node,room,programs\ndesk-1,a101,matlab; blender\ndesk-2,b202,matlab\n"
FORMS = {
    "with the heading name": SHEET.replace("node", "Name").encode(),
    "with the heading Host name": SHEET.replace("node", "Host name").encode(),
    "with the heading Computer Name": SHEET.replace("node", "Computer Name").encode(),
    "by Excel in UTF-8": b"\xef\xbb\xbf" + SHEET.replace("\n", "\r\n").encode(),
    "by a German Excel": (
        'sep=;\r\nNode;Room;Programs;Büro\r\ndesk-1;a101;"matlab; blender";ä\r\n'
        "desk-2;b202;matlab;\r\n;;;\r\n"
    ).encode("cp1252"),
    "as Unicode text": SHEET.replace(",", "\t").replace("\n", "\r\n").encode("utf-16"),
    "by an old Mac": SHEET.replace("\n", "\r").encode(),
    "by PowerShell": (
        b'#TYPE Desk\r\n"Node","Room","Programs"\r\n"DESK-1","a101","matlab, blender"\r\n'
        b'"DESK-2","b202","matlab"'
    ),
    "with bars": b"node   | room | programs\ndesk-1 | a101 | matlab; blender\ndesk-2 | b202 | matlab\n",
    "with a title, a comment and a second page": (
        b"The lab,,\n\nnode,room,programs\ndesk-1,a101,matlab; blender\n# desk-9,a101,\n"
        b"node,room,programs\ndesk-2,b202,matlab\n"
    ),
    "with a line break in a cell": b'node,programs,room\ndesk-1,"matlab\nblender",a101\ndesk-2,matlab,b202\n',
    "with a comma in a heading": (
        b'Name, first;Node;Room;Programs\nL, Ada;desk-1;a101;"matlab; blender"\nM, Bo;desk-2;b202;matlab\n'
    ),
    "with persons, addresses and roles": (
        b"Name,IP address,Role,Room,Node,Programs\nAda,DHCP,Node,a101,desk-1,matlab; blender\n"
        b"Bo,,Node,b202,Desk 2,matlab\n"
    ),
}


@pytest.mark.parametrize("form", FORMS)
def test_each_form_gives_the_same_machines(tmp_path: Path, form: str) -> None:
    assert printed(of_sheet(tmp_path, FORMS[form])) == printed(of_sheet(tmp_path, SHEET))


def test_sheet_needs_no_cluster(tmp_path: Path) -> None:
    _, first, _ = printed(ended := of_sheet(tmp_path, SHEET, "--program=steam", "-n", "lab"))
    assert first["metadata"] == {"name": "desk-1", "namespace": "lab", "labels": {"room": "a101"}}
    assert first["spec"]["node"] == {"name": "desk-1"}
    assert first["spec"]["killIfCommands"] == ["steam", "matlab", "blender"]
    assert "ClusterUnread" in ended.codes()
    assert ended.err.endswith(f"kubectl label node desk-1 desk-2 --overwrite {CONSENT_LABEL}=lab\n")


def test_sheet_with_addresses_must_name_its_way(tmp_path: Path) -> None:
    sheet = "Name,IP Address\ndesk-1,192.0.2.1\n"
    unclear = of_sheet(tmp_path, sheet)
    assert (unclear.status, unclear.out, "add --column node=Name" in unclear.err) == (1, "", True)
    assert of_sheet(tmp_path, "name,host,ssh_user\ndesk-1,192.0.2.1,bo\n").status == 1
    assert printed(of_sheet(tmp_path, sheet, "--column", "node=name"))[1]["spec"]["node"] == {
        "name": "desk-1"
    }


@pytest.mark.parametrize(
    ("row", "said"),
    [
        (",a101,java", "node: it is empty"),
        ("desk-3;a101;java", "it has a separator"),
        ("TBD,a101,java", "it is a placeholder"),
        ("DESK-1,a101,java", "line 2 has the same name"),
        ("-desk-3,a101,java", "it begins with a mark"),
        ("стол,a101,java", "node: 'стол' is refused"),
        ("desk-3,a101,java,blender", "more cells than the header"),
        ("desk-3,a101,java / blender", "programs: "),
        ('desk-3,a101,"java', "check the quotes"),
        ('desk-3,",java\ndesk-4,",java', "a quote makes one cell of the rows up to line 5"),
        ("room,node,programs", "this header differs"),
    ],
)
def test_bad_row_is_named_by_its_number(tmp_path: Path, row: str, said: str) -> None:
    ended = of_sheet(tmp_path, f"{SHEET}{row}\n")
    assert (ended.status, ended.out) == (1, "")
    assert lines(ended.err, "desks.csv:4: ", said), ended.err


@on_floors
def test_sheet_has_all_options_of_nodes(floors: Floors) -> None:
    add_node(floors, "desk-1", ("room", "a101"))
    add_node(floors, "desk-2", ("room", "b202"))
    options = (
        "--program=java --on-unlock --on-load=1 --away-for=5m --wake-up --taint --rejoin=2h --label=room"
    )
    of_nodes = floors.run(f"init --nodes role=desk {options}")
    of_sheet = beside(floors, "name\ndesk-1\ndesk-2\n", *options.split())
    assert printed(of_sheet) == printed(of_nodes)
    assert printed(of_sheet)[2]["metadata"]["labels"] == {"room": "b202"}
    assert set(of_sheet.err.splitlines()) >= set(of_nodes.err.splitlines()[2:])
    like = written(floors.kubeconfig.parent, *printed(of_sheet))
    copies = beside(floors, "name\ndesk-1\ndesk-2\n", "--like", str(like), "--label=room")
    assert (printed(copies), "HostMetadataNotCopied" in codes(copies)) == (printed(of_sheet), False)


@on_floors
def test_row_needs_a_node_that_may_be_lent(floors: Floors) -> None:
    add_node(floors, "desk-1")
    add_node(floors, "desk-2.example.com")
    add_node(floors, "master", ("node-role.kubernetes.io/control-plane", ""))
    ended = beside(floors, f"{SHEET}master,,\n")
    assert (ended.status, ended.out) == (1, "")
    assert one_line(ended.err, "desks.csv:3: ", "did you mean desk-2.example.com?")
    assert one_line(ended.err, "desks.csv:4: ", "control plane")


@on_floors
def test_update_speaks_only_of_what_is_new(floors: Floors) -> None:
    for name in ("desk-1", "desk-3"):
        add_node(floors, name, (CONSENT_LABEL, "default"))
    apply(floors, of_sheet(floors.kubeconfig.parent, SHEET))
    ended = beside(floors, f"{SHEET}desk-3,b202,matlab\n")
    assert len(printed(ended)) == 4
    assert warned(ended) == ["NodesUnregistered", "ConsentGiven"]
    assert ended.remark("NodesUnregistered").text.endswith(": desk-2")
    assert ended.remark("ConsentGiven").text.endswith(": desk-3")
