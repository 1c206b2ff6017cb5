"""`5spot init`: sheets as people save them."""

import json

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.cli.running import EXAMPLES, run, written
from tests.support import builders

PLAIN = "name,address\ndesk-1,10.0.0.1\ndesk-2,desk-2.example.com\n"


def init(folder, text, *flags, encoding="utf-8"):
    (folder / "hosts.csv").write_bytes(text.encode(encoding))
    return run("init", folder / "hosts.csv", "--cluster", "night", *flags)


def assert_passes_lint(folder, done):
    assert done.status == 0, done.err
    (folder / "out.yaml").write_text(done.out)
    linted = run("lint", "--strict", folder / "out.yaml")
    assert linted.status == 0, linted.out


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        (PLAIN.replace(",", ";").replace("\n", "\r\n"), "utf-8-sig"),
        (PLAIN.replace(",", "\t").upper(), "utf-16"),
        ('name,"Owner\n(team)",address\n"desk-1" ,x,"10.0.0.1" \ndesk-2,y,desk-2.example.com', "utf-8"),
        (f'Büro, "Etage 2\n\n{PLAIN},\n\n'.replace("\n", "\r"), "cp1252"),
        (
            'sep=;\n;"Address"; Name ;Owner\n;10.0.0.1;Desk-1;"a;\nb"\n;;;\n;desk-2.example.com ;desk-2',
            "utf-8",
        ),
    ],
)
def test_every_form_of_a_sheet_gives_the_same_fleet(tmp_path, text, encoding):
    wanted = init(tmp_path, PLAIN).out
    assert wanted.count("kind: ScheduledMachine") == 2
    assert init(tmp_path, text, encoding=encoding).out == wanted


def test_optional_columns_set_their_fields(tmp_path):
    sheet = (
        "name,address,namespace,labels,programs,priority,port,SSH user,ssh-secret,Floor,owner\n"
        'a,10.0.0.1,east,team=rates,"java, blender",80,2222,ops,a-key,2,Kim\nb,10.0.0.2\n'
    )
    done = init(tmp_path, sheet, "-n", "west", "--label", "floor", "--timezone", "US/Eastern")
    assert_passes_lint(tmp_path, done)
    assert "ignored columns: owner;" in done.err
    east, west, first, _ = yaml.safe_load_all(done.out)
    assert (east["spec"]["timezone"], west["metadata"]["namespace"]) == ("America/New_York", "west")
    assert first["metadata"] == {"name": "a", "namespace": "east", "labels": {"floor": "2", "team": "rates"}}
    assert (first["spec"]["killIfCommands"], first["spec"]["priority"]) == (["java", "blender"], 80)
    host = {
        "address": "10.0.0.1",
        "port": 2222,
        "user": "ops",
        "useSudo": True,
        "sshKeyRef": {"name": "a-key"},
    }
    assert first["spec"]["infrastructureSpec"]["spec"] == host


@pytest.mark.parametrize(
    ("row", "words"),
    [
        ("Desk-1,10.0.0.9", "line 3 has the same name"),
        ("desk-9,10.0.0.1", "line 3 has the same address"),
        ("desk 9,10.0.0.9", "name: 'desk 9' is refused"),
        ("desk-9,10.0.0.300", "address: '10.0.0.300' is refused"),
        ("desk-9,", "address: it is empty"),
        ("desk-9,10.0.0.9,java", "more cells than the header"),
        ('desk-9,"10.0.0.9\ndesk-10,10.0.0.10', "check the quotes"),
    ],
)
def test_bad_row_is_named_and_nothing_is_printed(tmp_path, row, words):
    done = init(tmp_path, f"Title\n{PLAIN}\n{row}\n")
    assert (done.status, done.out) == (1, "")
    assert "hosts.csv:6: " in done.err
    assert words in done.err


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("", "no row has the headings"),
        ("name,address\n", "no row below"),
        ("PK\x03\x04", "workbook"),
        ("name,address,Name\n", "two columns"),
    ],
)
def test_file_without_hosts_is_refused(tmp_path, text, words):
    assert words in init(tmp_path, text).err


def test_like_copies_the_machine_and_its_schedule(tmp_path):
    done = init(tmp_path, PLAIN, "--like", EXAMPLES / "trading-floor.yaml")
    assert_passes_lint(tmp_path, done)
    schedule, pattern, _ = yaml.safe_load_all((EXAMPLES / "trading-floor.yaml").read_text())
    changes = {
        "metadata.name": "desk-1",
        "spec.clusterName": "night",
        "spec.infrastructureSpec.spec.address": "10.0.0.1",
    }
    assert list(yaml.safe_load_all(done.out))[:2] == [schedule, builders.changed(pattern, changes)]


def test_like_leaves_out_the_kubeconfig_of_another_cluster(tmp_path):
    for cluster in ("night", "day"):
        fields = {"spec.clusterName": cluster, "spec.kubeconfigSecretRef": {"name": "way-in"}}
        pattern = written(tmp_path, builders.changed(builders.scheduled_machine(), fields))
        done = init(tmp_path, PLAIN, "--like", pattern)
        assert (done.status, "way-in" in done.out) == (0, cluster == "night")


def test_notes_name_the_agent_and_cells_without_a_heading(tmp_path):
    done = init(tmp_path, "name;address;programs;;\na;3d-box;java;blender;\n")
    assert "ignored columns: column_4;" in done.err
    assert "node agent" in done.err


def test_like_copies_no_state_of_an_export(tmp_path):
    state = {
        "metadata.annotations": {"5spot.finos.org/override": "on"},
        "metadata.uid": "1",
        "status": {"phase": "Active"},
    }
    exported = written(tmp_path, builders.changed(builders.scheduled_machine(), state))
    first, _ = json.loads(init(tmp_path, PLAIN, "--like", exported, "-o", "json").out)["items"]
    assert ("status" in first, set(first["metadata"])) == (False, {"name"})


@settings(derandomize=True, max_examples=40)
@given(
    st.lists(
        st.sampled_from(["", "a", "7", "default", "a=b", "a b=c", "java*", '"', "\0", "é"]),
        min_size=4,
        max_size=4,
    )
)
def test_output_passes_lint_or_is_empty(tmp_path_factory, cells):
    folder = tmp_path_factory.mktemp("sheet")
    done = init(folder, f"name,address,namespace,labels,programs,priority\na,a\nb,b,{','.join(cells)}\n")
    if (done.status, done.out) != (1, ""):
        assert_passes_lint(folder, done)
