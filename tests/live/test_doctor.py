"""`5spot doctor` on real clusters: it finds nothing on a healthy site, and names each problem and its fix."""

import base64
import contextlib
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.cli.sandbox.local_cluster.crds import CLUSTER_API
from fivespot.core.api.common import condition
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.plain_node.messages import left_closed
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL
from tests.cli.running import run
from tests.core.decision.machine_gauges import gauges
from tests.live import product
from tests.live.product import ADMINS, IN_CHILD, ROOT, World, machine
from tests.support import provider_crds
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.standins import crds

SITE, BROKEN = "site", "broken"
ACCOUNT = "system:serviceaccount:5spot-system:5spot-controller"
Finding = dict[str, str]


def doctor(kubeconfig: Path, *options: str) -> tuple[int, list[Finding]]:
    """Return the exit status and all findings."""
    line = [
        sys.executable,
        "-m",
        "fivespot",
        "doctor",
        "--kubeconfig",
        str(kubeconfig),
        "-o",
        "json",
        *options,
    ]
    done = subprocess.run(line, capture_output=True, text=True, check=False, timeout=240)
    assert done.returncode in (0, 1), done.stderr
    return done.returncode, json.loads(done.stdout)


def troubles(findings: list[Finding]) -> dict[str, str]:
    """Return the message of each problem by its subject, and check that each has a fix."""
    found = [finding for finding in findings if finding["level"] != "ok"]
    assert all(finding["fix"] for finding in found)
    return {finding["subject"]: finding["message"] for finding in found}


@pytest.fixture(scope="module")
def world(
    start_control_plane: StartControlPlane, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[World]:
    """A healthy site with the RBAC manifests of deploy/."""
    plane = start_control_plane()
    with product.world(plane, tmp_path_factory.mktemp("product")) as running:
        plane.kubectl("apply", "-k", str(ROOT / "deploy" / "controller"))
        product.grant_roles_in_child(plane)
        for group, version, _, plural in crds.KINDS:
            plane.kubectl(
                "label", "--overwrite", "crd", f"{plural}.{group}", f"cluster.x-k8s.io/v1beta2={version}"
            )
        product.namespace_with_cluster(running, SITE, "grid", child_groups=())
        running.apply(product.open_now(SITE), machine(SITE, "box-1"))
        running.wait_for_phases(SITE, {"box-1": "Active"})
        product.grant_kubeconfigs(plane)
        yield running
    plane.stop()


@pytest.fixture(scope="module")
def admin(world: World) -> Path:
    """The kubeconfig of a user who may impersonate the controller's account."""
    return world.plane.kubeconfig("test:admin", ADMINS)


def examined(admin: Path, *options: str) -> tuple[int, list[Finding]]:
    return doctor(admin, "--as", ACCOUNT, "--allow-local-child", *options)


def test_healthy_site_has_no_findings(world: World, admin: Path) -> None:
    status, findings = examined(admin)
    assert troubles(findings) == {}
    assert status == 0
    sections = list(dict.fromkeys(finding["section"] for finding in findings))
    assert sections == [
        *("management cluster", "machines", "Cluster API", "permissions", "schedules", "child clusters"),
    ]
    said = " ".join(f"{finding['subject']}: {finding['message']}" for finding in findings)
    assert f"is Kubernetes v1.37.3, and answers {ACCOUNT}" in said
    assert f"answers {IN_CHILD}" in said
    assert "TimeBasedSpotSchedule: 1 in use, with an answer" in said


def test_text_output_ends_with_a_summary(world: World, admin: Path) -> None:
    line = [*(sys.executable, "-m", "fivespot", "doctor", "--as", ACCOUNT, "--allow-local-child")]
    done = subprocess.run(
        [*line, "--kubeconfig", str(admin)], capture_output=True, text=True, check=True, timeout=240
    )
    assert done.stderr == ""
    lines = done.stdout.splitlines()
    assert lines[0] == "management cluster"
    assert lines[1].startswith("  ok    API server: https://127.0.0.1:")
    assert lines[-1].endswith("checks, nothing to do")


def test_doctor_sends_no_read_twice(world: World) -> None:
    doctor(world.plane.kubeconfig("test:reader", ADMINS), "--allow-local-child")
    events = (each for each in world.plane.audit_events() if each["user"].get("username") == "test:reader")
    reads = [each["requestURI"] for each in events if each["verb"] in ("get", "list")]
    assert sorted(reads) == sorted(set(reads)) != []


def test_doctor_writes_nothing(world: World, admin: Path) -> None:
    examined(admin)
    assert [
        event["objectRef"]
        for event in world.plane.audit_events()
        if event["user"].get("username") == "test:admin"
        and event["verb"] in ("create", "update", "patch", "delete")
        and "dryRun=All" not in event["requestURI"]
        and event["objectRef"]["resource"]
        not in ("selfsubjectreviews", "selfsubjectaccessreviews", "subjectaccessreviews")
    ] == []


@pytest.mark.ci(0)
def test_missing_right_is_named_until_it_is_granted(world: World, admin: Path) -> None:
    role = world.get("5spot-system", "clusterrole", "5spot-controller")
    less: dict[str, Any] = {
        "rules": [
            {**rule, "verbs": [verb for verb in rule["verbs"] if verb != "delete"]}
            for rule in role["rules"]
            if "scheduledmachines/status" not in rule["resources"]
        ]
    }
    world.patch("5spot-system", "clusterrole", "5spot-controller", less)

    def denied() -> bool:
        return "permissions" in troubles(examined(admin)[1])

    wait_until(denied, seconds=30, what="the authorizer has seen it")
    status, findings = examined(admin)
    missing = {finding["message"] for finding in findings if finding["level"] == "failed"}
    assert missing == {
        "may not patch scheduledmachines.5spot.finos.org/status",
        "may not delete machines.cluster.x-k8s.io",
        "may not delete k0sworkerconfigs.bootstrap.cluster.x-k8s.io",
        "may not delete remotemachines.infrastructure.cluster.x-k8s.io",
    }
    assert status == 1
    world.plane.kubectl("apply", "-k", str(ROOT / "deploy" / "controller"))
    wait_until(lambda: not denied(), seconds=30, what="it has been given back")


@pytest.mark.ci(0)
def test_missing_optional_rights_are_only_warnings(world: World, admin: Path) -> None:
    role = ("5spot-system", "clusterrole", "5spot-controller-in-child")
    rules = [
        rule for rule in world.get(*role)["rules"] if rule["resources"][0] not in ("pods/status", "events")
    ]
    world.patch(*role, {"rules": rules})
    try:
        wait_until(lambda: troubles(examined(admin)[1]), seconds=30, what="the authorizer has seen it")
        status, findings = examined(admin)
    finally:
        world.plane.kubectl("apply", "-f", str(ROOT / "deploy" / "child-cluster" / "rbac.yaml"))
        product.wait_until_allowed(world.plane, IN_CHILD, "create", "events.events.k8s.io")
    marks, events = (finding for finding in findings if finding["level"] != "ok")
    assert (status, marks["level"], events["level"]) == (0, "warning", "warning")
    assert marks["message"] == "may not patch pods/status, so a Job counts a reclaim as its own failure"
    assert marks["fix"].endswith("resources: [pods/status], verbs: [patch]")
    assert events["fix"].endswith("[events.k8s.io], resources: [events], verbs: [create]")


@pytest.mark.ci(0)
def test_default_checks_the_controller_not_the_caller(world: World, admin: Path) -> None:
    def found() -> dict[str, str]:
        return troubles(doctor(admin, "--allow-local-child")[1])

    # This cluster has no kubelet.
    assert found() == {
        "Deployment 5spot-system/5spot-controller": "0 of 2 replicas available",
        "Deployment 5spot-system/5spot-provider": "does not exist",
    }
    world.plane.kubectl("delete", "rolebinding", "5spot-kubeconfigs", "-n", SITE)
    denied = f"{ACCOUNT} may not list, watch secrets grid-kubeconfig in namespace {SITE}"
    wait_until(lambda: found().get("permissions") == denied, seconds=60, what="the Secret is named")
    to_group = ("--role=5spot-kubeconfigs", "--group=system:serviceaccounts:5spot-system")
    world.plane.kubectl("create", "rolebinding", "to-group", "-n", SITE, *to_group)
    wait_until(lambda: "permissions" not in found(), seconds=60, what="the role of the group counts")


@pytest.mark.ci(0)
def test_policy_without_its_binding_is_named(world: World, admin: Path) -> None:
    def found() -> str:
        return troubles(doctor(admin, "--allow-local-child")[1]).get("admission policies", "")

    world.plane.kubectl("delete", "validatingadmissionpolicybinding", "5spot-drain-first")
    assert "5spot-drain-first refuses nothing: it has no ValidatingAdmissionPolicyBinding" in found()
    world.plane.kubectl("apply", "-f", str(ROOT / "deploy" / "controller" / "admission.yaml"))
    assert found() == ""


def test_caller_without_rights_gets_no_all_clear(world: World) -> None:
    found = troubles(doctor(world.plane.kubeconfig("test:stranger"))[1])
    assert found["Deployments"].startswith("could not be checked")
    assert "subjectaccessreviews" in found["permissions"]


def secret(name: str, text: str) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name, "namespace": BROKEN},
        "data": {"value": base64.b64encode(text.encode()).decode()},
    }


@pytest.mark.ci(0)
def test_every_problem_of_a_fleet_has_a_fix(world: World, admin: Path) -> None:
    product.namespace_with_cluster(world, BROKEN, "grid", child_groups=())
    config = yaml.safe_load(world.plane.kubeconfig_text(IN_CHILD))
    (port,) = free_ports(1)
    down = {
        **config,
        "clusters": [{**config["clusters"][0], "cluster": {**config["clusters"][0]["cluster"]}}],
    }
    down["clusters"][0]["cluster"]["server"] = f"https://127.0.0.1:{port}"
    runs = {**config, "users": [{"name": config["users"][0]["name"], "user": {"exec": {"command": "true"}}}]}
    stranger = world.plane.kubeconfig_text("test:stranger")
    odd = yaml.safe_dump(down).replace(f"127.0.0.1:{port}", "a..b:1")
    names = {"down": yaml.safe_dump(down), "runs": yaml.safe_dump(runs), "stranger": stranger, "odd": odd}
    world.apply(
        product.open_now(BROKEN),
        *(secret(f"{name}-kubeconfig", text) for name, text in names.items()),
        *(
            {
                "apiVersion": "cluster.x-k8s.io/v1beta2",
                "kind": "Cluster",
                "metadata": {"name": name, "namespace": BROKEN},
                "spec": {"paused": True} if name == "runs" else {},
            }
            for name in (*names, "bare")
        ),
        *(machine(BROKEN, f"m-{name}", clusterName=name) for name in (*names, "bare", "nowhere")),
        machine(
            BROKEN,
            "m-provider",
            schedule={
                "apiVersion": "spotschedules.5spot.finos.org/v1alpha1",
                "kind": "ManualSpotSchedule",
                "name": "nobody",
            },
        ),
        machine(
            BROKEN,
            "m-kind",
            infrastructureSpec={
                "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1",
                "kind": "UnheardOfMachine",
                "spec": {},
            },
        ),
        machine(
            BROKEN,
            "m-version",
            infrastructureSpec={
                "apiVersion": "infrastructure.cluster.x-k8s.io/v1alpha9",
                "kind": "RemoteMachine",
                "spec": {},
            },
        ),
    )
    product.grant_kubeconfigs(world.plane)
    wait_until(
        lambda: f"ManualSpotSchedule {BROKEN}/nobody" in troubles(examined(admin)[1]),
        seconds=60,
        what="the missing schedule is reported",
    )
    status, findings = examined(admin)
    # The warnings about optional rights have the subject of the required ones.
    required = [one for one in findings if one["level"] == "failed" or "may not" not in one["message"]]
    found = troubles([finding for finding in required if finding["section"] != "machines"])
    assert status == 1
    assert [each["machines"] for each in findings if each["code"] == "Paused"] == [[f"{BROKEN}/m-runs"]]
    expected = {
        f"Cluster {BROKEN}/nowhere": "does not exist, but 1 machine refers to it",
        f"dry run of {BROKEN}/m-kind": "UnheardOfMachine",
        f"dry run of {BROKEN}/m-version": "v1alpha9",
        "UnheardOfMachine of infrastructure.cluster.x-k8s.io": "the cluster serves no kind UnheardOfMachine",
        "RemoteMachine of infrastructure.cluster.x-k8s.io": (
            "1 machine asks for v1alpha9, which is not served"
        ),
        f"ManualSpotSchedule {BROKEN}/nobody": "does not exist in this namespace",
        f"Secret {BROKEN}/bare-kubeconfig": "KubeconfigMissing: it does not exist",
        f"Secret {BROKEN}/nowhere-kubeconfig": "KubeconfigMissing: it does not exist",
        f"Secret {BROKEN}/runs-kubeconfig": "users[0].user.exec",
        f"Secret {BROKEN}/down-kubeconfig": f"TCP: 127.0.0.1 port {port}",
        f"Secret {BROKEN}/odd-kubeconfig": "DNS: the name a..b does not resolve",
        f"permissions by Secret {BROKEN}/stranger-kubeconfig": "may not list volumeattachments",
    }
    assert found.keys() == expected.keys()
    assert {subject: words for subject, words in expected.items() if words not in found[subject]} == {}
    world.plane.kubectl("delete", "namespace", BROKEN, "--wait=false")


def test_local_child_is_refused_without_the_option(world: World, admin: Path) -> None:
    _, findings = doctor(admin, "--as", ACCOUNT)
    assert "KubeconfigRejected" in troubles(findings)[f"Secret {SITE}/grid-kubeconfig"]


# Errors on the way to the API server


def changed(world: World, tmp_path: Path, **cluster: str) -> Path:
    config = yaml.safe_load(world.plane.kubeconfig_text("test:admin", ADMINS))
    config["clusters"][0]["cluster"].update(cluster)
    path = tmp_path / "kubeconfig"
    path.write_text(yaml.safe_dump(config))
    return path


def only(path: Path) -> str:
    status, findings = doctor(path)
    assert status == 1
    (finding,) = findings
    assert (finding["level"], finding["subject"]) == ("failed", "API server")
    assert finding["fix"]
    return finding["message"]


def test_unknown_host_name_is_a_dns_failure(world: World, tmp_path: Path) -> None:
    path = changed(world, tmp_path, server="https://nowhere.invalid:6443")
    assert only(path) == "DNS: the name nowhere.invalid does not resolve"


def test_closed_port_is_a_tcp_failure(world: World, tmp_path: Path) -> None:
    (port,) = free_ports(1)
    path = changed(world, tmp_path, server=f"https://127.0.0.1:{port}")
    assert only(path).startswith(f"TCP: 127.0.0.1 port {port}")


def test_certificate_of_another_authority_is_a_tls_failure(
    world: World, start_control_plane: StartControlPlane, bare: ControlPlane, tmp_path: Path
) -> None:
    other = yaml.safe_load(bare.kubeconfig_text("x"))["clusters"][0]["cluster"]
    path = changed(world, tmp_path, **{"certificate-authority-data": other["certificate-authority-data"]})
    assert only(path).startswith("TLS: ")


def test_unknown_token_is_reported(world: World, tmp_path: Path) -> None:
    path = changed(world, tmp_path)
    config = yaml.safe_load(path.read_text())
    config["users"][0]["user"] = {"token": "nobody's"}
    path.write_text(yaml.safe_dump(config))
    assert "refuses the credentials" in only(path)


# A cluster without 5-Spot


@pytest.fixture(scope="module")
def bare(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    """A cluster without 5-Spot and Cluster API."""
    plane = start_control_plane()
    yield plane
    plane.stop()


def test_missing_installation_is_reported_with_the_command(bare: ControlPlane) -> None:
    kubeconfig = bare.kubeconfig("test:admin", ADMINS)
    status, findings = doctor(kubeconfig)
    found = troubles(findings)
    assert status == 1
    assert found["ScheduledMachine"] == "5spot.finos.org/v1beta1 is not served"
    assert found["TimeBasedSpotSchedule"] == "spotschedules.5spot.finos.org/v1alpha1 is not served"
    assert "serves no kind Machine" in found["Cluster API"]
    on_leader = [each for each in findings if each["code"].startswith(("Lease", "Controller"))]
    assert [(each["code"], each["level"]) for each in on_leader] == [("ControllerNotFound", "failed")]
    assert any("5spot crds | kubectl apply" in finding["fix"] for finding in findings)


def test_older_crd_is_reported_with_its_missing_fields(bare: ControlPlane) -> None:
    path = ROOT / "deploy" / "crds" / "scheduledmachines.5spot.finos.org.yaml"
    definition = yaml.safe_load(path.read_text())
    schema = definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    del schema["properties"]["status"]["properties"]["lastNode"]
    bare.kubectl("apply", "-f", "-", input=json.dumps(definition))
    bare.wait_for_definitions(f"crd/{definition['metadata']['name']}")
    kubeconfig = bare.kubeconfig("test:admin", ADMINS)
    wait_until(
        lambda: "lacks status.lastNode," in troubles(doctor(kubeconfig)[1]).get("ScheduledMachine", ""),
        seconds=20,
        what="the missing field is named",
    )


@pytest.mark.ci(0)
@pytest.mark.usefixtures("real_crds")
def test_dry_run_finds_a_typo_without_a_controller(bare: ControlPlane) -> None:
    product.install(bare)
    crds.install(bare, CLUSTER_API)
    provider_crds.install(bare, provider_crds.K0SMOTRON_2)
    typo = machine("default", "typo")
    typo["spec"]["infrastructureSpec"]["spec"]["usesudo"] = True
    bare.kubectl("apply", "-f", "-", input=yaml.safe_dump_all([typo, machine("default", "right")]))
    bare.kubectl("create", "clusterrole", "reader", "--verb=get,list", "--resource=*.*")
    bare.kubectl("create", "clusterrolebinding", "reader", "--clusterrole=reader", "--user=test:reader")

    def dry_runs(kubeconfig: Path) -> list[Finding]:
        return [finding for finding in doctor(kubeconfig)[1] if finding["subject"].startswith("dry run")]

    (found,) = dry_runs(bare.kubeconfig("test:admin", ADMINS))
    assert (found["level"], found["subject"]) == ("failed", "dry run of default/typo")
    assert "spec.infrastructureSpec.spec.usesudo" in found["message"]
    (found,) = dry_runs(bare.kubeconfig("test:reader"))
    assert (found["level"], found["subject"]) == ("warning", "dry run")


# Plain Nodes, in a cluster without Cluster API

DESK = {
    "apiVersion": "v1",
    "kind": "Node",
    "metadata": {"name": "desk-7", "labels": {CONSENT_LABEL: "default", "host": "desk-7"}},
    "status": {"conditions": [{"type": "Ready", "status": "Unknown"}]},
}
NETWORK = {
    "apiVersion": "apps/v1",
    "kind": "DaemonSet",
    "metadata": {"name": "network"},
    "spec": {
        "selector": {"matchLabels": {"app": "network"}},
        "template": {
            "metadata": {"labels": {"app": "network"}},
            "spec": {"containers": [{"name": "network", "image": "network"}]},
        },
    },
}
PHOTOS = yaml.safe_load("""
apiVersion: v1
kind: PersistentVolume
metadata: {name: photos}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  local: {path: /photos}
  claimRef: {namespace: default, name: photos}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: host, operator: In, values: [desk-7]}]}]}
""")


@pytest.mark.ci(0)
def test_plain_node_from_trial_to_installation(
    start_control_plane: StartControlPlane, control_plane_programs: Path, tmp_path: Path
) -> None:
    def apply(*documents: Any, kubeconfig: Path | None = None) -> None:
        plane.kubectl("apply", "-f", "-", input=yaml.safe_dump_all(documents), kubeconfig=kubeconfig)

    def install(*options: str) -> None:
        plane.kubectl("apply", "-f", "-", input=run("manifests", *options).out)
        plane.wait_for_definitions()

    def examined(*options: str) -> tuple[int, list[Finding]]:
        done = run("doctor", "--kubeconfig", admin, "-o", "json", *options)
        return done.status, json.loads(done.out)

    def wait_for(reason: str) -> set[str]:
        """Wait for a reason of the condition Ready, and return the gauges that then count the machine."""

        def stored() -> MachineView | None:
            view = read_machine(plane.get("sm", "desk-7"))
            ready = condition(view.status.conditions, "Ready")
            return view if ready is not None and ready.reason == reason else None

        view = wait_until(stored, seconds=120, what=f"desk-7 has the reason {reason}")
        counts = gauges(view, datetime.now(UTC))
        return {name for name, count in counts.items() if count} - {"machines_by_phase"}

    @contextlib.contextmanager
    def controller(kubeconfig: Path, *options: str) -> Iterator[None]:
        line = [sys.executable, "-m", "fivespot", "controller", "run", "--kubeconfig", str(kubeconfig)]
        process = product.Process([*line, *options], tmp_path / "controller.log")
        process.start()
        try:
            yield
        finally:
            process.stop()

    # Without the controller of Nodes, which would find that no kubelet runs.
    with start_control_plane(controllers=["daemonset-controller"]) as plane:
        admin = plane.kubeconfig("test:admin", ADMINS)
        install("--trial")
        assert [each["level"] for each in examined()[1] if each["section"] == "Cluster API"] == ["warning"]

        # An author needs no permission on Cluster API or on the Node.
        plane.kubectl("create", "role", "author", "--verb=get,create", "--resource=scheduledmachines")
        plane.kubectl("create", "rolebinding", "author", "--role=author", "--user=author")
        product.wait_until_allowed(plane, "author", "create", "scheduledmachines")
        author, joining = plane.kubeconfig("author"), machine("default", "desk-7")
        wait_until(
            lambda: (
                not plane.kubectl(
                    *("create", "--dry-run=server", "-f", "-"),
                    input=json.dumps(joining),
                    kubeconfig=author,
                    check=False,
                )
            ),
            seconds=30,
            what="the policy refuses a machine of Cluster API",
        )
        spec = {"schedule": joining["spec"]["schedule"], "node": {"name": "desk-7"}}
        apply({**joining, "spec": spec | {"killIfCommands": ["steam"]}}, kubeconfig=author)
        apply(DESK, NETWORK, PHOTOS, product.closed_now("default"))

        with controller(admin, "--with-providers"):
            assert wait_for("ScheduleInactive") == set()
            wait_until(lambda: examined()[0] == 0, seconds=60, what="doctor passes")
            findings = examined()[1]
        found = troubles(findings)
        assert "not checked on desk-7: it reports only while lent" in str(findings)
        assert found.pop("DaemonSets").endswith("misscheduled: default/network")
        assert "of the claim default/photos is tied to desk-7" in found.pop("volumes")
        assert found == {}
        status, findings = examined()
        assert (status, "controller" in troubles(findings)) == (1, True)
        assert not re.search("Deployment|see its pods|reclaim-annotations", str(findings))
        assert run("doctor", "--kubeconfig", admin, "--print-roles").out == ""

        # A service has no Deployment either, but an account, which still lacks the permissions for Nodes.
        install("--systemd")
        assert troubles(examined()[1])["permissions"].startswith(f"{ACCOUNT} may not")

        install("--image", "5spot")
        found = troubles(examined()[1])
        assert "5spot-reclaim-annotations does not exist" in found["admission policies"]
        assert found["pods of 5spot-system/5spot-controller"] == "no Node may take them (desk-7: for lending)"
        plane.kubectl("apply", "-f", str(ROOT / "deploy" / "node-agent" / "admission.yaml"))
        denied = {each["message"]: each["fix"] for each in examined()[1] if each["subject"] == "permissions"}
        assert "deploy/own-cluster" in denied[f"{ACCOUNT} may not get, list, watch, patch nodes"]
        install("--image", "5spot", "--lend-nodes")
        wait_until(lambda: "permissions" not in troubles(examined()[1]), seconds=60, what="all is granted")
        unread = troubles(examined("--as", ACCOUNT)[1])
        assert all(unread[each].startswith("could not be checked") for each in ("DaemonSets", "volumes"))

        with controller(plane.kubeconfig(ACCOUNT)):
            assert run("override", "sm/desk-7", "on", "--until", "1h", "--kubeconfig", admin).status == 0
            assert wait_for("NodeNotReady") == {"machines_not_joining"}
            # The Node would wait for the scan of an agent.
            plane.kubectl("patch", "sm", "desk-7", "--type=merge", "-p", '{"spec":{"killIfCommands":null}}')
            awake = json.dumps({"status": {"conditions": [{"type": "Ready", "status": "True"}]}})
            plane.kubectl("patch", "node", "desk-7", "--subresource=status", "-p", awake)
            assert wait_for("ReconcileSucceeded") == {"machines_active"}
            plane.kubectl("label", "node", "desk-7", f"{CONSENT_LABEL}-")
            assert "machines_out_of_reach" not in wait_for("NoConsent")
            plane.kubectl("label", "node", "desk-7", f"{CONSENT_LABEL}=default")
            wait_for("ReconcileSucceeded")
            kubectl = (control_plane_programs / "kubectl", f"--kubeconfig={admin}", f"--cache-dir={tmp_path}")
            done = subprocess.run(
                [*kubectl, "delete", "sm", "desk-7"], capture_output=True, text=True, check=True, timeout=120
            )
        assert left_closed("desk-7") in done.stderr
        assert CLOSED_TAINT in plane.kubectl("get", "node", "desk-7", "-o", "jsonpath={.spec.taints}")
