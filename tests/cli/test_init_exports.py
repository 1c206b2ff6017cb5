"""`5spot init`: exports of other programs, cells that are renamed, and what `--like` leaves out."""

import yaml

from tests.cli.init_runs import PLAIN, codes, init, refusal, says
from tests.cli.running import written
from tests.support import builders

TYPE = "#TYPE Selected.Microsoft.ActiveDirectory.Management.ADComputer"
HOST = "spec.infrastructureSpec.spec"


def machines(done):
    assert done.status == 0, done.err
    return [body for body in yaml.safe_load_all(done.out) if body["kind"] == "ScheduledMachine"]


def labels(done):
    return [body["metadata"].get("labels") for body in machines(done)]


def test_exports_give_the_same_machine(tmp_path, subtests):
    for text, encoding, address in (
        ("Name,Status,Location,IP Address\nWS 01,Active,Büro 2,192.0.2.11/24\n", "utf-8", "192.0.2.11"),
        (
            f'{TYPE}\r\n"DNSHostName","Location","Name"\r\n"WS01.corp.invalid","Büro 2","WS 01"\r\n',
            "utf-16",
            "ws01.corp.invalid",
        ),
        (
            "DN,cn,location,dNSHostName\n\"CN=WS 01,DC=corp\",WS 01,X'42c3bc726f2032',ws01.corp.invalid\n",
            "ascii",
            "ws01.corp.invalid",
        ),
        (
            "Asset Name,Location,Address,Address,IP Address\nWS 01,Büro 2,1 Mill Lane,,2001:db8::b/64\n",
            "utf-8-sig",
            "2001:db8::b",
        ),
    ):
        with subtests.test(text):
            done = init(tmp_path, text, "--column", "floor=Location", encoding=encoding)
            [machine] = machines(done)
            assert machine["metadata"] == {"name": "ws-01", "labels": {"floor": "Buro-2"}}
            assert machine["spec"]["infrastructureSpec"]["spec"]["address"] == address
            assert says(done, "NamesChanged", "'WS 01' to ws-01")
            assert says(done, "LabelValuesChanged", "'Büro 2' to Buro-2")


def test_column_option_wins_over_a_heading(tmp_path):
    sheet = "Name,Tag,Where\nKim,a-7,192.0.2.1\n"
    assert "found Name, Tag, Where; name the right one with --column" in init(tmp_path, sheet).err
    [machine] = machines(init(tmp_path, sheet, "--column", "name=Tag", "--column", "address=Where"))
    assert machine["metadata"] == {"name": "a-7"}
    assert init(tmp_path, sheet, "--column", "name").status == 2


def test_misspelt_column_is_reported_as_a_label(tmp_path):
    sheet = "name,address,Login,Ssh\na,192.0.2.1,kim,22\n"
    done = init(tmp_path, sheet, "--column", "ssh_usr=Login", "--column", "port=Ssh")
    assert labels(done) == [{"ssh-usr": "kim"}]
    assert says(done, "ColumnRenamed", "Login", "as the label ssh_usr")
    assert says(done, "ColumnRenamed", "Ssh", "as port")


def test_doubtful_cells_are_reported(tmp_path):
    sheet = "name,address,floor\na,a,\nb,b,n/a\nc,c,TBD\nd,d,East\ne,wifi,east\n"
    done = init(tmp_path, sheet, "--label", "floor")
    assert labels(done) == [None, None, {"floor": "TBD"}, {"floor": "East"}, {"floor": "east"}]
    assert says(done, "RowsLackLabel", "line 2")
    assert says(done, "PlaceholderSetsNoLabel", "'n/a' in line 3")
    assert says(done, "PlaceholderAsLabel", "'TBD' in line 4")
    assert says(done, "LabelsDifferInCase", "East and east")
    assert says(done, "DoubtfulAddress", "'wifi' in line 6")


def test_different_cells_never_become_one(tmp_path, subtests):
    for column, first, second in (
        ("team", "C++", "C#"),
        ("team", "Floor 2", "Floor-2"),
        ("team", "2", "-1"),
        ("namespace", "a b", "a_b"),
        ("labels", "a=1", "a=1;a=2"),
        ("programs", "java", "N/A"),
    ):
        with subtests.test(second):
            flags = ("--label", column) if column == "team" else ()
            done = init(tmp_path, f"name,address,{column}\na,a,{first}\nb,b,{second}\n", *flags)
            assert (done.status, done.out, "hosts.csv:3: " in done.err) == (1, "", True)


def test_like_copies_only_what_all_hosts_share(tmp_path):
    def desk(name, team, **more):
        own = {"floor": "1", "team": team, "pool": "night"}
        fields = {"metadata.name": name, "metadata.labels": own, "spec.machineTemplate": {"labels": own}}
        return builders.changed(builders.scheduled_machine(), fields | more)

    state = {"spec.killSwitch": True, "spec.enabled": False, f"{HOST}.providerID": "remote://a"}
    pattern = written(tmp_path, desk("a", "fx", **state), desk("b", "rates"))
    done = init(tmp_path, PLAIN, "--like", pattern)
    assert labels(done) == [{"pool": "night"}] * 2
    assert machines(done)[0]["spec"]["machineTemplate"] == {"labels": {"pool": "night"}}
    for word in ("killSwitch", "enabled", "providerID", "floor", "team"):
        assert (word in done.out, word in done.err) == (False, True)
    done = init(tmp_path, "name,address,Floor\nc,c,2\nd,d,\n", "--like", pattern)
    assert labels(done) == [{"pool": "night", "floor": "2"}, {"pool": "night"}]


def test_like_names_what_only_a_later_machine_has(tmp_path):
    later = builders.scheduled_machine("b", enabled=False, reclaim={"onUnlock": True}, priority=50)
    done = init(tmp_path, PLAIN, "--like", written(tmp_path, builders.scheduled_machine("a"), later))
    assert says(done, "PatternMachinesDiffer", "spec.reclaim;", "follow a")


def test_like_names_a_floor_in_the_kubelets_arguments(tmp_path):
    fields = {"metadata.labels": {"floor": "1"}, "spec.bootstrapSpec.spec": {"args": ["--labels=floor=1"]}}
    pattern = written(tmp_path, builders.changed(builders.scheduled_machine(), fields))
    done = init(tmp_path, PLAIN, "--like", pattern)
    assert labels(done) == [None, None]
    assert says(done, "HostLabelInSpec", "floor=1")


def test_list_of_programs_is_split_refused_or_named(tmp_path):
    def programs(cell):
        return init(tmp_path, f'name,address,programs\na,a,"{cell}"\n')

    done = programs("java\tg++\uff0c/usr/bin/gimp; train --gpus=0,1,7z")
    assert machines(done)[0]["spec"]["killIfCommands"] == [
        "java",
        "g++",
        "/usr/bin/gimp",
        "train --gpus=0,1",
        "7z",
    ]
    assert "ProgramMayBeList" not in codes(done)
    done = programs("java / blender")
    assert (done.status, 'write "java" and "blender"' in done.err) == (1, True)
    doubtful = ("java blender", "java/blender", "java+blender", "java und blender", "/bin/java /bin/gimp")
    doubtful += ("java -jar a.jar|blender", "java -jar a.jar / 7z")
    assert says(programs(";".join(doubtful)), "ProgramMayBeList", f": {', '.join(map(repr, doubtful))};")


def test_cells_that_may_be_mistyped_are_reported(tmp_path):
    sheet = "name,address,floor,ssh_user\na,00005e00530a,2.0,Root\nb,b,NaN,ops.\nc,c,22.10,kim.lee\n"
    done = init(tmp_path, sheet, "--label", "floor")
    assert says(done, "DoubtfulAddress", "'00005e00530a' in line 2")
    assert says(done, "LabelHasDecimals", "'2.0' in line 2")
    assert says(done, "UnusualUserName", "'Root' in line 2, 'ops.' in line 3")
    assert says(done, "PlaceholderAsLabel", "'NaN' in line 3")
    assert "line 4" not in done.err


def test_like_keeps_only_the_programs_of_all_machines(tmp_path):
    first, second = (builders.scheduled_machine(it, killIfCommands=["java", f"{it}-tool"]) for it in "ab")
    like = written(tmp_path, first, second)
    assert "differ in their programs" in refusal(init(tmp_path, PLAIN, "--like", like))
    done = init(tmp_path, "name,address,programs\na,a,\nb,b,java; gimp\n", "--like", like)
    assert [it["spec"]["killIfCommands"] for it in machines(done)] == [["java"], ["java", "gimp"]]


def test_like_keeps_the_annotations_of_a_person(tmp_path):
    guard = {"argocd.argoproj.io/sync-options": "Prune=false"}
    marks = {"argocd.argoproj.io/tracking-id": "a", "5spot.finos.org/reclaim-hold": "{}"}
    first, second = (
        builders.changed(
            builders.scheduled_machine(it), {"metadata.annotations": guard | marks | {"ticket": it}}
        )
        for it in ("one", "two")
    )
    done = init(tmp_path, PLAIN, "--like", written(tmp_path, first, second))
    assert [it["metadata"]["annotations"] for it in machines(done)] == [guard] * 2


def test_label_with_two_values_is_refused(tmp_path):
    sheet = "name,address,floor,labels\na,a,1,floor=1\nb,b,1,floor=2\n"
    assert "hosts.csv:3: labels: " in refusal(init(tmp_path, sheet, "--label=floor"))
