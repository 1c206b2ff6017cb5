"""`5spot init`: sheets as people save them."""

import json

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from tests.cli.init_runs import PLAIN, codes, init, says
from tests.cli.running import EXAMPLES, run, written
from tests.support import builders
from tests.support.sizes import examples

TAINT = "node.5spot.finos.org/lent=true:NoSchedule"
LENT = {"key": "node.5spot.finos.org/lent", "value": "true", "effect": "NoSchedule"}
GPU = {"key": "gpu", "effect": "NoSchedule"}


def assert_passes_lint(folder, done):
    assert done.status == 0, done.err
    (folder / "out.yaml").write_text(done.out)
    linted = run("lint", "--strict", folder / "out.yaml")
    assert linted.status == 0, linted.out


@pytest.mark.quick(0)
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
    assert says(done, "ColumnsIgnored", ": owner")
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
        ("机 9,10.0.0.9", "name: '机 9' is refused"),
        ("<b>desk</b> 9,10.0.0.9", "name: '<b>desk</b> 9' is refused"),
        ("desk_1,10.0.0.9", "line 3 has the same name"),
        ("#N/A,10.0.0.9", "'#N/A' is refused: it is a spreadsheet's error"),
        ("desk-9,DHCP", "'DHCP' is refused: it is a placeholder"),
        ("desk-9,tbd", "'tbd' is refused: it is a placeholder"),
        ("desk-9,10.0.0.1/24", "line 3 has the same address"),
        ("desk-9,10.0.0.0/24", "it is a network"),
        ("desk-9,10.0.0.255/24", "it is the broadcast address"),
        ("desk-9,127.0.1.1", "it is a loopback address"),
        ("desk-9,02:00:5e:10:00:00:00:0a", "it is a MAC address"),
        ("Total,10.0.0.9", "a row of totals"),
        ("!desk-9,10.0.0.9", "it begins with a mark"),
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


@pytest.mark.quick(0)
def test_like_copies_the_machine_and_its_schedule(tmp_path):
    schedule, pattern, _ = yaml.safe_load_all((EXAMPLES / "trading-floor.yaml").read_text())
    done = init(tmp_path, PLAIN, "--like", written(tmp_path, schedule, pattern))
    assert_passes_lint(tmp_path, done)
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


def test_only_a_missing_k0s_version_gets_a_step(tmp_path):
    assert "SetK0sVersion" in codes(init(tmp_path, PLAIN))
    for flags in (
        ["--k0s-version=v1.37.2+k0s.0"],
        ["--like", written(tmp_path, builders.scheduled_machine())],
    ):
        done = init(tmp_path, PLAIN, *flags)
        assert (done.status, "SetK0sVersion" in codes(done)) == (0, False)


def test_k0s_version_is_that_of_the_machine(tmp_path):
    done = init(tmp_path, PLAIN, "--k0s-version=v1.37.2+k0s.0")
    assert_passes_lint(tmp_path, done)
    *_, machine = yaml.safe_load_all(done.out)
    assert machine["spec"]["version"] == "v1.37.2+k0s.0"
    assert "version" not in machine["spec"]["bootstrapSpec"]["spec"]


def test_taint_is_the_only_change_of_its_option(tmp_path):
    plain, tainted = init(tmp_path, PLAIN), init(tmp_path, PLAIN, "--taint")
    assert_passes_lint(tmp_path, tainted)
    schedule, *machines = yaml.safe_load_all(plain.out)
    taints = {"spec.nodeTaints": [LENT], "spec.bootstrapSpec.spec.args": [f"--taints={TAINT}"]}
    expected = [schedule, *(builders.changed(machine, taints) for machine in machines)]
    assert list(yaml.safe_load_all(tainted.out)) == expected
    assert ("AddTaint" in codes(plain), "TolerateTaint" in codes(plain)) == (True, False)
    assert ("AddTaint" in codes(tainted), "TolerateTaint" in codes(tainted)) == (False, True)


def tainted_like(folder, kind, spec, taints=(GPU,)):
    fields = {"spec.bootstrapSpec.kind": kind, "spec.bootstrapSpec.spec": spec, "spec.nodeTaints": [*taints]}
    pattern = written(folder, builders.changed(builders.scheduled_machine(), fields))
    return init(folder, PLAIN, "--like", pattern, "--taint")


@pytest.mark.quick(0)
def test_taint_joins_those_of_the_pattern_once(tmp_path, subtests):
    def kubeadm(*taints):
        return {"joinConfiguration": {"nodeRegistration": {"taints": [*taints]}}}

    def args(*words):
        return {"args": [*words]}

    extra = '--kubelet-extra-args="--v=2 --register-with-taints={}a:NoExecute"'
    for kind, before, after in (
        ("K0sWorkerConfig", args("--debug"), args("--debug", f"--taints={TAINT}")),
        ("K0sWorkerConfig", args("--taints=a:NoExecute"), args(f"--taints={TAINT},a:NoExecute")),
        (
            "K0sWorkerConfig",
            args("--taints", "a:NoExecute"),
            args("--taints", "a:NoExecute", f"--taints={TAINT}"),
        ),
        ("K0sWorkerConfig", args(extra.format("")), args(extra.format(f"{TAINT},"))),
        ("KubeadmConfig", kubeadm(GPU), kubeadm(GPU, LENT)),
        ("RKE2Config", {"agentConfig": None}, {"agentConfig": {"nodeTaints": [TAINT]}}),
        ("KThreesConfig", {}, {"agentConfig": {"nodeTaints": [TAINT]}}),
        # Without a known place, the spec stays, and a note names the flag.
        ("TalosConfig", {}, None),
        ("K0sWorkerConfig", {"args": "--debug"}, None),
        (
            "RKE2Config",
            {"agentConfig": {"kubelet": {"extraArgs": ["register-with-taints=a:NoExecute"]}}},
            None,
        ),
    ):
        with subtests.test(f"{kind} {before}"):
            done = tainted_like(tmp_path, kind, before)
            spec = next(yaml.safe_load_all(done.out))["spec"]
            assert (spec["nodeTaints"], spec["bootstrapSpec"]["spec"]) == ([GPU, LENT], after or before)
            assert says(done, "KubeletLacksTaint", "--register-with-taints") == (after is None)
            assert says(done, "KubeletLacksTaint", f"add {TAINT}") == (kind == "RKE2Config" and after is None)
            assert (
                init(
                    tmp_path, PLAIN, "--like", written(tmp_path, *yaml.safe_load_all(done.out)), "--taint"
                ).out
                == done.out
            )


def test_taint_with_another_value_is_refused(tmp_path):
    for done in (
        tainted_like(tmp_path, "K0sWorkerConfig", {}, [LENT | {"value": "yes"}]),
        tainted_like(tmp_path, "K0sWorkerConfig", {"args": [f"--taints={TAINT.replace('=true', '')}"]}),
    ):
        assert (done.status, done.out, "with another value" in done.err) == (1, "", True)


@pytest.mark.quick(0)
def test_reservation_is_the_only_change_of_its_options(tmp_path):
    plain = init(tmp_path, PLAIN, "--taint")
    reserved = init(tmp_path, PLAIN, "--taint", "--reserve-memory", "8Gi", "--reserve-disk", "0.5Ti")
    assert_passes_lint(tmp_path, reserved)
    schedule, *machines = yaml.safe_load_all(plain.out)
    flag = "--kubelet-extra-args=--system-reserved=memory=8Gi,ephemeral-storage=0.5Ti"
    args = {"spec.bootstrapSpec.spec.args": [f"--taints={TAINT}", flag]}
    assert list(yaml.safe_load_all(reserved.out)) == [
        schedule,
        *(builders.changed(it, args) for it in machines),
    ]
    assert ("ReserveMemory" in codes(plain), "ReserveMemory" in codes(reserved)) == (True, False)
    for size in ("8", "8m", "8GB", "0.0Gi", "-1Gi", "", "8Gi; ls"):
        done = init(tmp_path, PLAIN, f"--reserve-disk={size}")
        assert (done.status, done.out, "such as 8Gi" in done.err) == (2, "", True)


def test_reservation_joins_that_of_the_pattern(tmp_path, subtests):
    def kubeadm(flags):
        return {"joinConfiguration": {"nodeRegistration": {"kubeletExtraArgs": flags}}}

    name, flag = "system-reserved", "system-reserved=memory=8Gi"
    extra = '--kubelet-extra-args="--system-reserved={} --v=2"'
    for kind, version, before, after in (
        (
            "K0sWorkerConfig",
            "v1beta2",
            {"args": [extra.format("memory=1Gi,cpu=1")]},
            {"args": [extra.format("cpu=1,memory=8Gi")]},
        ),
        ("KubeadmConfig", "v1beta1", kubeadm({name: "cpu=1"}), kubeadm({name: "cpu=1,memory=8Gi"})),
        ("KubeadmConfig", "v1beta2", {}, kubeadm([{"name": name, "value": "memory=8Gi"}])),
        (
            "KubeadmConfig",
            "v1beta2",
            kubeadm([{"name": name, "value": "pid=99"}]),
            kubeadm([{"name": name, "value": "pid=99,memory=8Gi"}]),
        ),
        ("RKE2Config", "v1beta1", {}, {"agentConfig": {"kubelet": {"extraArgs": [flag]}}}),
        ("KThreesConfig", "v1beta2", {}, {"agentConfig": {"kubeletArgs": [flag]}}),
        ("TalosConfig", "v1beta1", {}, None),
        ("K0sWorkerConfig", "v1beta2", {"args": "--debug"}, None),
        ("KubeadmConfig", "v1beta2", {"files": [{"content": "systemReserved:\n  cpu: 1"}]}, None),
    ):
        with subtests.test(f"{kind} {before}"):
            bootstrap = {"apiVersion": f"bootstrap.cluster.x-k8s.io/{version}", "kind": kind, "spec": before}
            pattern = written(tmp_path, builders.scheduled_machine(bootstrapSpec=bootstrap))
            done = init(tmp_path, PLAIN, "--like", pattern, "--reserve-memory", "8Gi")
            if after is None:
                assert (done.status, done.out, flag in done.err) == (1, "", True)
            else:
                assert next(yaml.safe_load_all(done.out))["spec"]["bootstrapSpec"]["spec"] == after
                assert "ReserveMemory" not in codes(done)


def test_like_copies_no_state_of_an_export(tmp_path):
    state = {
        "metadata.annotations": {"5spot.finos.org/override": "on"},
        "metadata.uid": "1",
        "status": {"phase": "Active"},
    }
    exported = written(tmp_path, builders.changed(builders.scheduled_machine(), state))
    first, _ = json.loads(init(tmp_path, PLAIN, "--like", exported, "-o", "json").out)["items"]
    assert ("status" in first, set(first["metadata"])) == (False, {"name"})


@pytest.mark.quick(0)
@examples(40)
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
