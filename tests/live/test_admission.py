"""The admission policies of deploy/ on a real API server: what they refuse. They never block an emergency."""

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import nullcontext
from copy import deepcopy
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.core.names import (
    AGENT_CONFIG,
    AGENT_HEARTBEAT,
    CONTROLLER_ACCOUNT,
    KEPT_UNTIL,
    MACHINE_API_VERSION,
    MACHINE_KIND,
    RECLAIM_REASON,
    RECLAIM_REQUESTED,
    SYSTEM_NAMESPACE,
)
from tests.live import product
from tests.live.product import ROOT
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.standins import crds

pytestmark = pytest.mark.oldest

AGENT = "5spot-reclaim-agent"
AGENTS = "5spot-node-agent"
REQUEST = {"metadata": {"annotations": {RECLAIM_REQUESTED: "true", RECLAIM_REASON: "java"}}}


@pytest.fixture(scope="module")
def plane(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    """A cluster with all policies in force. Its ScheduledMachine CRD accepts schedules of any API group."""
    with start_control_plane() as started:
        crds.install(started)
        product.install(started)
        started.kubectl("replace", "-f", "-", input=json.dumps(_lax_crd()))
        wait_until(lambda: _created(started, foreign("old")), seconds=30, what="the lax CRD counts")
        started.kubectl("apply", "-k", str(ROOT / "deploy" / "controller"))
        product.install_node_agent(started, "node-agent-pod")
        started.kubectl(
            "create", "clusterrolebinding", "nodes", "--clusterrole=cluster-admin", "--group=tenants"
        )
        product.wait_until_allowed(started, "tenant", "patch", "nodes", "--as-group=tenants")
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


def refused(plane: ControlPlane, node: str, patch: Mapping[str, Any], user: Path, *more: str) -> str:
    """Patch a Node as this user. Return the reason of a refusal, or an empty text if it was accepted."""
    try:
        plane.kubectl(
            *("patch", "node", node, "--type=merge", "-p", json.dumps(patch), *more), kubeconfig=user
        )
    except KubectlFailed as error:
        return str(error)
    return ""


def agent_on(plane: ControlPlane, node: str, folder: Path) -> Path:
    """Return a kubeconfig with the token of an agent's pod on this Node."""
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": f"agent-{node}", "namespace": AGENTS},
        "spec": {
            "nodeName": node,
            "serviceAccountName": AGENT,
            "containers": [{"name": "agent", "image": "agent"}],
        },
    }
    plane.kubectl("apply", "-f", "-", input=json.dumps(pod))
    bound = ("--bound-object-kind=Pod", f"--bound-object-name=agent-{node}")
    token = plane.kubectl("create", "token", AGENT, "-n", AGENTS, *bound).strip()
    config = yaml.safe_load(plane.kubeconfig_text("replaced"))
    config["users"][0]["user"] = {"token": token}
    path = folder / node
    path.write_text(yaml.safe_dump(config))
    return path


@pytest.mark.parametrize(
    "wish", [REQUEST["metadata"]["annotations"], {KEPT_UNTIL: "2030-01-01T08:00:00Z"}], ids=["now", "until"]
)
def test_only_owners_and_reclaimers_may_request_a_node_back(
    plane: ControlPlane, tmp_path: Path, wish: dict[str, str]
) -> None:
    request, clear = ({"metadata": {"annotations": it}} for it in (wish, dict.fromkeys(wish)))
    tenant = plane.kubeconfig("tenant", ["tenants"])
    allowed = {
        "its kubelet": plane.kubeconfig("system:node:desk-7", ["system:nodes"]),
        "its agent": agent_on(plane, "desk-7", tmp_path),
        "a reclaimer": plane.kubeconfig("operator", ["tenants", "5spot:reclaimers"]),
    }
    forbidden = {
        "another agent": agent_on(plane, "desk-8", tmp_path),
        "a tenant": tenant,
        "an administrator": plane.admin_kubeconfig,
        "a tenant with a kubelet's name": plane.kubeconfig("system:node:desk-7", ["tenants"]),
    }
    for who, user in forbidden.items():
        for part in ((), ("--subresource=status",)):
            said = refused(plane, "desk-7", request, user, *part)
            assert said, f"{who} {part}"
            assert who == "another agent" or "members of the group 5spot:reclaimers" in said
    for who, user in allowed.items():
        assert refused(plane, "desk-7", request, user) == "", who
        assert refused(plane, "desk-7", {"metadata": {"labels": {"team": str(len(who))}}}, tenant) == "", (
            "it may stay"
        )
        assert refused(plane, "desk-7", clear, tenant) == "", "it may be removed"


def test_only_the_host_of_a_node_may_write_its_heartbeat(plane: ControlPlane, tmp_path: Path) -> None:
    for user, allowed in (
        (plane.kubeconfig("system:node:desk-7", ["system:nodes"]), True),
        (agent_on(plane, "desk-7", tmp_path), True),
        (agent_on(plane, "desk-8", tmp_path), False),
        (plane.kubeconfig("operator", ["tenants", "5spot:reclaimers"]), False),
    ):
        said = refused(plane, "desk-7", {"metadata": {"annotations": {AGENT_HEARTBEAT: str(user)}}}, user)
        assert said == "" if allowed else "heartbeat" in said


def test_only_a_writer_of_the_config_map_may_write_the_list(plane: ControlPlane) -> None:
    def listing(text: str | None) -> dict[str, Any]:
        return {"metadata": {"annotations": {AGENT_CONFIG: text}}}

    plane.kubectl("apply", "-k", str(ROOT / "deploy/own-cluster"))
    account = f"system:serviceaccount:{SYSTEM_NAMESPACE}:{CONTROLLER_ACCOUNT}"
    product.wait_until_allowed(plane, account, "patch", "configmaps", f"--namespace={SYSTEM_NAMESPACE}")
    product.wait_until_allowed(plane, account, "patch", "nodes")
    assert refused(plane, "desk-8", listing("a"), plane.admin_kubeconfig, f"--as={account}") == ""
    kubelet = plane.kubeconfig("system:node:desk-8", ["system:nodes"])
    assert "may write its list" in refused(plane, "desk-8", listing("b"), kubelet)
    assert refused(plane, "desk-8", {"metadata": {"annotations": {"other": "a"}}}, kubelet) == "", (
        "it may stay"
    )
    assert refused(plane, "desk-8", listing(None), kubelet) == "", "it may be removed"
    assert "may write its list" in refused(plane, "desk-8", listing("b"), kubelet)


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
        (tenant, "create for k0sworkerconfigs.bootstrap.cluster.x-k8s.io and remotemachines.infrastructure"),
        (lender, "create for machines.cluster.x-k8s.io"),
        (owner, "get for Secret own"),
    ):
        with pytest.raises(KubectlFailed, match=re.escape(f"ann needs the verb {needs}")):
            plane.kubectl("create", "-f", "-", input=body, kubeconfig=user)
    plane.kubectl("create", "-f", "-", input=body, kubeconfig=admin)
    for user, patch, needs in (
        (tenant, {"killSwitch": True}, ""),
        (tenant, {"infrastructureSpec": {"spec": {"address": "192.0.2.9"}}}, "create for k0s"),
        (lender, {"clusterName": "other"}, "create for machines"),
        (lender, {"machineTemplate": {"labels": {"a": "b"}}}, "create for machines"),
        (lender, {"kubeconfigSecretRef": None}, "create for machines"),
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
