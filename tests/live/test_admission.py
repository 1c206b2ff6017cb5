"""The admission policies of deploy/ on a real API server: what they refuse. They never block an emergency."""

import json
import random
import re
import ssl
from base64 import b64decode
from collections.abc import Iterator, Mapping
from contextlib import nullcontext
from copy import deepcopy
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import pytest
import yaml

from fivespot.core.agent.config.dead_entries import never_matches
from fivespot.core.names import (
    AGENT_CONFIG_ANNOTATION,
    AGENT_HEARTBEAT,
    CLOSED_TAINT,
    CONTROLLER_ACCOUNT,
    MACHINE_API_VERSION,
    MACHINE_KIND,
    RECLAIM_HOLD,
    RECLAIM_REQUESTED,
    SYSTEM_NAMESPACE,
)
from fivespot.core.protocol.keys import KEPT_UNTIL, TABLE, Key, KeyLocation, Writer
from tests.core.agent.entry_shapes import ACCEPTED, DEAD
from tests.core.protocol.guarded_keys import GUARDED, OF_CLOSING, OF_KUBELET
from tests.live import product
from tests.live.node_patches import agent_on, refused
from tests.live.product import ROOT
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.standins import crds

pytestmark = pytest.mark.oldest


@pytest.fixture(scope="module")
def plane(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    """A cluster with all policies in force. Its ScheduledMachine CRD accepts schedules of any API group."""
    with start_control_plane() as started:
        crds.install(started)
        product.install(started)
        started.kubectl("replace", "-f", "-", input=json.dumps(_lax_crd()))
        wait_until(lambda: _created(started, foreign("old")), seconds=30, what="the lax CRD counts")
        assert _created(started, builders.scheduled_machine("listed", killIfCommands=["java*", "idea"]))
        started.kubectl("apply", "-k", str(ROOT / "deploy" / "controller"))
        product.install_node_agent(started, "node-agent-pod")
        for name in ("desk-7", "desk-8"):
            node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
            started.kubectl("create", "-f", "-", input=json.dumps(node))
        yield started


def _created(plane: ControlPlane, body: Mapping[str, Any]) -> bool:
    try:
        plane.kubectl("create", "-f", "-", input=json.dumps(body))
    except KubectlFailed:
        return False
    return True


def _lax_crd() -> dict[str, Any]:
    made = deepcopy(crds.finos_machines())
    schema = made["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
    schema["schedule"]["properties"]["apiVersion"] = {"type": "string"}
    return made


def foreign(name: str) -> dict[str, Any]:
    """Return a machine whose schedule belongs to an API group that is not trusted."""
    return builders.changed(builders.scheduled_machine(name), {"spec.schedule.apiVersion": "example.com/v1"})


def setting(key: Key[Any], value: str | None) -> dict[str, Any]:
    """Return the patch that gives a key of the table this value. None removes the key."""
    if key.place is KeyLocation.TAINT:
        return {"spec": {"taints": value and [{"key": key.name, "value": value, "effect": "NoSchedule"}]}}
    return {"metadata": {f"{key.place.value}s": {key.name: value}}}


class Account:
    """A user of the API server. One kubectl for each of some hundred requests would take a minute."""

    def __init__(self, plane: ControlPlane, kubeconfig: Path) -> None:
        self.url, self.context = plane.url, ssl.create_default_context()
        config = yaml.safe_load(kubeconfig.read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        self.context.load_verify_locations(cadata=b64decode(cluster["certificate-authority-data"]).decode())
        self.headers = {"Content-Type": "application/merge-patch+json"}
        if "token" in user:
            self.headers["Authorization"] = f"Bearer {user['token']}"
        else:
            pem = kubeconfig.with_suffix(".pem")
            pem.write_bytes(b64decode(user["client-certificate-data"]) + b64decode(user["client-key-data"]))
            self.context.load_cert_chain(pem)

    def may(self, patch: Mapping[str, Any], path: str = "desk-7?dryRun=All") -> bool:
        """Patch a Node, and return whether the policy accepts it. Each other refusal is an error."""
        url, body = f"{self.url}/api/v1/nodes/{path}", json.dumps(patch).encode()
        try:
            urlopen(Request(url, body, self.headers, method="PATCH"), context=self.context).close()
        except HTTPError as error:
            with error:
                said = error.read().decode()
            if error.code != 403 or "5spot-reclaim-annotations" not in said:
                raise AssertionError(said) from None
            return False
        return True


CONTROLLERS = {"own cluster", "child cluster", "deletes pods", "evicts pods", "writes lists", "administrator"}
HOST = {"its kubelet", "its agent"}


@pytest.fixture(scope="module")
def accounts(plane: ControlPlane, tmp_path_factory: pytest.TempPathFactory) -> dict[str, Account]:
    """Accounts that may patch the Node desk-7. Those of controllers have the shipped roles, or a part."""
    plane.kubectl("apply", "-k", str(ROOT / "deploy/own-cluster"))
    plane.kubectl("apply", "-f", str(ROOT / "deploy/child-cluster/rbac.yaml"))
    for name, verbs, resources in (
        ("patch", "create,get,patch", "nodes,nodes/status"),
        ("delete", "delete", "pods"),
        ("evict", "create", "pods/eviction"),
    ):
        plane.kubectl("create", "clusterrole", name, f"--verb={verbs}", f"--resource={resources}")
        plane.kubectl("create", "clusterrolebinding", name, f"--clusterrole={name}", f"--group={name}")
    role = "5spot-controller-in-child"
    plane.kubectl("create", "clusterrolebinding", "child", f"--clusterrole={role}", "--group=child")
    plane.kubectl("create", "rolebinding", "team", "--clusterrole=cluster-admin", "--group=team")
    plane.kubectl("create", "rolebinding", "lists", f"--role={role}", "--group=lists", "-n", SYSTEM_NAMESPACE)
    # RBAC has one cache for each kind, so each last object shows that the earlier ones count.
    product.wait_until_allowed(plane, "ann", "patch", "nodes", "--as-group=child")
    product.wait_until_allowed(plane, "ann", "create", "pods", "--subresource=eviction", "--as-group=evict")
    product.wait_until_allowed(
        plane, "ann", "patch", "configmaps", "--as-group=lists", "-n", SYSTEM_NAMESPACE
    )
    folder = tmp_path_factory.mktemp("agents")
    kubeconfigs = {
        "own cluster": plane.kubeconfig(f"system:serviceaccount:{SYSTEM_NAMESPACE}:{CONTROLLER_ACCOUNT}"),
        "child cluster": plane.kubeconfig("ann", ["child"]),
        "deletes pods": plane.kubeconfig("ann", ["patch", "delete"]),
        "evicts pods": plane.kubeconfig("ann", ["patch", "evict"]),
        "writes lists": plane.kubeconfig("ann", ["patch", "lists"]),
        "administrator": plane.kubeconfig("ann", product.ADMINS),
        "its kubelet": plane.kubeconfig("system:node:desk-7", ["system:nodes"]),
        "its agent": agent_on(plane, "desk-7", folder),
        "another agent": agent_on(plane, "desk-8", folder),
        "reclaimer": plane.kubeconfig("ann", ["patch", "5spot:reclaimers"]),
        "tenant": plane.kubeconfig("ann", ["patch", "team"]),
        "tenant with a kubelet's name": plane.kubeconfig("system:node:desk-7", ["patch"]),
    }
    return {name: Account(plane, path) for name, path in kubeconfigs.items()}


def writers_of(key: Key[Any]) -> set[str]:
    if key.name == AGENT_CONFIG_ANNOTATION:
        return {"own cluster", "writes lists", "administrator"}
    if key.writer is Writer.CONTROLLER:
        return CONTROLLERS | ({"its kubelet"} if key.name in OF_KUBELET else set())
    return {Writer.AGENT: HOST, Writer.REQUESTER: HOST | {"reclaimer"}}[key.writer]


@pytest.mark.parametrize("key", GUARDED, ids=lambda key: key.name.partition("/")[2])
def test_only_its_writer_gives_a_key_a_value(accounts: dict[str, Account], key: Key[Any]) -> None:
    tenant, writers = accounts["tenant"], writers_of(key)
    assert {name for name, each in accounts.items() if each.may(setting(key, "1"))} == writers
    assert not tenant.may(setting(key, "1"), "desk-7/status?dryRun=All")
    for closing in ({"unschedulable": True}, {"taints": [{"key": CLOSED_TAINT, "effect": "NoSchedule"}]}):
        assert tenant.may({**setting(key, "1"), "spec": closing}) == (key.name in OF_CLOSING)
    assert accounts[min(writers)].may(setting(key, "1"), "desk-7")
    assert not tenant.may(setting(key, "2"))
    assert tenant.may({"metadata": {"labels": {"team": "a"}}}), "it may stay"
    assert tenant.may(setting(key, None), "desk-7"), "it may be removed"


def test_closed_node_has_no_exception_for_closing(accounts: dict[str, Account]) -> None:
    tenant, closed = accounts["tenant"], [{"key": CLOSED_TAINT, "effect": "NoSchedule"}]
    assert tenant.may({"spec": {"unschedulable": True, "taints": closed}}, "desk-8")
    for name in OF_CLOSING:
        assert not tenant.may({"metadata": {"annotations": {name: "1"}}}, "desk-8")


def test_each_account_sets_the_unguarded_keys(accounts: dict[str, Account]) -> None:
    for key in (each for each in TABLE if each not in GUARDED):
        assert accounts["tenant"].may(setting(key, "1")), key.name


@pytest.mark.usefixtures("accounts")
def test_new_node_may_have_the_keys_of_the_controller(plane: ControlPlane) -> None:
    keys = [key for key in TABLE if key.writer is Writer.CONTROLLER and key.name != AGENT_CONFIG_ANNOTATION]
    marks = {place: {key.name: "1" for key in keys if key.place is place} for place in KeyLocation}
    meta = {
        "name": "desk-9",
        "labels": marks[KeyLocation.LABEL],
        "annotations": marks[KeyLocation.ANNOTATION],
    }
    taints = [{"key": name, "effect": "NoSchedule"} for name in marks[KeyLocation.TAINT]]
    node = json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": meta, "spec": {"taints": taints}})
    for user in (("system:node:desk-9", ["system:nodes"]), ("restore", ["patch"])):
        plane.kubectl("create", "--dry-run=server", "-f", "-", input=node, kubeconfig=plane.kubeconfig(*user))


@pytest.mark.usefixtures("accounts")
def test_refusal_names_the_writer(plane: ControlPlane) -> None:
    tenant = plane.kubeconfig("ann", ["patch"])
    for name, words in (
        (RECLAIM_REQUESTED, "members of the group 5spot:reclaimers"),
        (AGENT_HEARTBEAT, "may write the heartbeat"),
        (AGENT_CONFIG_ANNOTATION, "may write its list"),
        (RECLAIM_HOLD, f"only the controller of 5-Spot may set {RECLAIM_HOLD}; if ann is its account"),
    ):
        assert words in refused(plane, "desk-7", {"metadata": {"annotations": {name: "1"}}}, tenant)


def test_node_agent_may_change_nothing_else(plane: ControlPlane, tmp_path: Path) -> None:
    agent = agent_on(plane, "desk-7", tmp_path)
    for patch in (
        {"metadata": {"labels": {"team": "a"}}},
        {"metadata": {"annotations": {"other": "a"}}},
        {"metadata": {"finalizers": ["example.com/a"]}},
        {"spec": {"unschedulable": True}},
    ):
        assert "nothing but the reclaim annotations" in refused(plane, "desk-7", patch, agent), patch


def test_schedule_of_another_group_is_refused(plane: ControlPlane) -> None:
    with pytest.raises(KubectlFailed, match=r"example\.com/v1 is refused: write spotschedules"):
        plane.kubectl("create", "-f", "-", input=json.dumps(foreign("new")))
    plane.kubectl("create", "-f", "-", input=json.dumps(builders.scheduled_machine("trusted")))


def refuses_list(plane: ControlPlane, *entries: str) -> str:
    """Give the machine `listed` these entries in a dry run, and return the refusal; empty without one."""
    patch = json.dumps({"spec": {"killIfCommands": entries}})
    try:
        plane.kubectl("patch", "sm", "listed", "--dry-run=server", "--type=merge", "-p", patch)
    except KubectlFailed as error:
        return str(error)
    return ""


def test_cluster_refuses_the_entries_that_lint_does(plane: ControlPlane) -> None:
    wait_until(lambda: refuses_list(plane, "x*"), seconds=30, what="the policy counts")
    parts = [*"*,;|?^!~$=-/\\:.'\" \n\u00a0éA", "x", "java", "exe:", "exact:", "argv:", "Run", ".exe", " -b"]
    chance = random.Random(1)
    mixed = ("".join(chance.choices(parts, k=chance.randint(1, 6))) for _ in range(300))
    entries = [*DEAD, *ACCEPTED, *filter(str.strip, mixed)]
    machines = [
        builders.scheduled_machine(f"entry-{number}", killIfCommands=["steam", entry])
        for number, entry in enumerate(entries)
    ]
    body = json.dumps({"apiVersion": "v1", "kind": "List", "items": machines})
    created = plane.kubectl("create", "--dry-run=server", "-o=name", "-f", "-", input=body, check=False)
    accepted = [entries[int(number)] for number in re.findall(r"/entry-(\d+)", created)]
    assert accepted == [entry for entry in entries if not never_matches(entry)]


def test_only_a_new_dead_entry_is_refused(plane: ControlPlane) -> None:
    refusal = wait_until(lambda: refuses_list(plane, "java*", "a\nb"), seconds=30, what="the policy counts")
    assert 'spec.killIfCommands has "a\\nb", which never matches' in refusal
    assert refuses_list(plane, "steam", "java*") == ""
    for patch in ({"killSwitch": True}, {"killIfCommands": None}):
        plane.kubectl("patch", "sm", "listed", "--type=merge", "-p", json.dumps({"spec": patch}))
    assert '"java*", which never matches' in refuses_list(plane, "java*")


def test_longest_list_is_within_the_cost_limit(plane: ControlPlane) -> None:
    entries = [f"program {number} ".ljust(256, "x") for number in range(100)]
    assert refuses_list(plane, *entries) == ""
    assert "which never matches" in refuses_list(plane, *entries[1:], "x*")


def test_machine_needs_the_permission_to_create_its_objects(plane: ControlPlane) -> None:
    """Without it, everything else about a machine can still be changed."""
    rules = {
        "machines": "scheduledmachines",
        "hosts": "k0sworkerconfigs,remotemachines",
        "clusters": "machines.cluster.x-k8s.io",
        "kubeconfigs": "secrets",
    }
    for name, rule in rules.items():
        plane.kubectl("create", "clusterrole", name, "--verb=create,get,patch", f"--resource={rule}")
        plane.kubectl("create", "clusterrolebinding", name, f"--clusterrole={name}", f"--group={name}")
        product.wait_until_allowed(plane, "ann", "create", rule.partition(",")[0], f"--as-group={name}")
    tenant, lender, owner, admin = (plane.kubeconfig("ann", list(rules)[:count]) for count in (1, 2, 3, 4))
    body = json.dumps(builders.scheduled_machine("rented", kubeconfigSecretRef={"name": "own"}))
    for user, needs in (
        (tenant, "embed or create for k0sworkerconfigs.bootstrap.cluster.x-k8s.io"),
        (lender, "embed or create for machines.cluster.x-k8s.io"),
        (owner, "get for Secret own"),
    ):
        with pytest.raises(KubectlFailed, match=re.escape(f"ann needs the verb {needs}")):
            plane.kubectl("create", "-f", "-", input=body, kubeconfig=user)
    plane.kubectl("create", "-f", "-", input=body, kubeconfig=admin)
    for user, patch, needs in (
        (tenant, {"killSwitch": True}, ""),
        (tenant, {"infrastructureSpec": {"spec": {"address": "192.0.2.9"}}}, "embed or create for k0s"),
        (lender, {"clusterName": "other"}, "embed or create for machines"),
        (lender, {"machineTemplate": {"labels": {"a": "b"}}}, "embed or create for machines"),
        (lender, {"kubeconfigSecretRef": None}, "embed or create for machines"),
        (owner, {"kubeconfigSecretRef": {"name": "other"}}, "get for Secret other"),
        (owner, {"clusterName": "other"}, ""),
    ):
        command = ("patch", "sm", "rented", "--type=merge", "-p", json.dumps({"spec": patch}))
        with pytest.raises(KubectlFailed, match=f"needs the verb {needs}") if needs else nullcontext():
            plane.kubectl(*command, kubeconfig=user)


def test_machine_with_such_a_schedule_can_be_killed(plane: ControlPlane) -> None:
    for patch in (
        {"spec": {"killSwitch": True}},
        {"spec": {"enabled": False}},
        {"metadata": {"finalizers": ["5spot.finos.org/scheduledmachine"]}},
    ):
        plane.kubectl("patch", "sm", "old", "--type=merge", "-p", json.dumps(patch))
    plane.kubectl("delete", "sm", "old", "--wait=false")
    plane.kubectl("patch", "sm", "old", "--type=merge", "-p", '{"metadata": {"finalizers": null}}')
    assert plane.kubectl("get", "sm", "old", "--ignore-not-found") == ""


@pytest.mark.parametrize(
    ("owner", "cascade", "allowed"),
    [(True, "foreground", False), (True, "background", True), (False, "foreground", True)],
)
def test_only_our_machines_refuse_a_foreground_deletion(
    plane: ControlPlane, owner: bool, cascade: str, allowed: bool
) -> None:
    uid = plane.kubectl(
        "apply",
        "-f",
        "-",
        "-o=jsonpath={.metadata.uid}",
        input=json.dumps(builders.scheduled_machine("lent")),
    )
    ours = {"apiVersion": MACHINE_API_VERSION, "kind": MACHINE_KIND, "name": "lent", "uid": uid}
    meta = {"generateName": "lent-", "ownerReferences": [ours] if owner else []}
    body = {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "metadata": meta}
    name = plane.kubectl("create", "-f", "-", "-o=name", input=json.dumps(body)).strip()
    with nullcontext() if allowed else pytest.raises(KubectlFailed, match="use --cascade=background"):
        plane.kubectl("delete", name, f"--cascade={cascade}", "--wait=false")


def test_end_of_a_keep_may_be_lowered_but_not_raised(accounts: dict[str, Account]) -> None:
    controller = accounts["own cluster"]
    assert accounts["its kubelet"].may(setting(KEPT_UNTIL, "2027-03-02T18:00:00Z"), "desk-7")
    ends = {"2026-03-09T18:00:00Z": True, "2028-03-02T18:00:00Z": False, "1": False}
    assert {end: controller.may(setting(KEPT_UNTIL, end)) for end in ends} == ends
    assert controller.may(setting(KEPT_UNTIL, None), "desk-7")
