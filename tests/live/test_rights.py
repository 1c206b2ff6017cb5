"""The product needs no more rights than the ServiceAccounts and roles in deploy/ have."""

import json
import sys
from collections.abc import Iterator
from pathlib import Path

import attrs
import pytest
import yaml

from tests.cli.running import Ended, run, written
from tests.live import product
from tests.live.product import IN_CHILD, ROOT, Process, World, machine
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until

NAMESPACE = "rights"
DEPLOY = ROOT / "deploy"
ACCOUNTS = {
    "5spot-controller": ("controller", "run", "--allow-local-child"),
    "5spot-provider": ("provider", "run"),
}


def _kubeconfig(plane: ControlPlane, account: str, folder: Path) -> Path:
    """Return a kubeconfig with a token of a ServiceAccount."""
    config = yaml.safe_load(plane.kubeconfig_text(account))
    token = plane.kubectl("create", "token", account, "-n", "5spot-system").strip()
    config["users"][0]["user"] = {"token": token}
    path = folder / f"{account}.yaml"
    path.write_text(yaml.safe_dump(config))
    return path


@pytest.fixture(scope="module")
def world(
    start_control_plane: StartControlPlane, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[World]:
    """Controller and providers with the rights in deploy/, also in the child cluster."""
    plane, folder = start_control_plane(), tmp_path_factory.mktemp("product")
    with product.world(plane, folder) as running:
        running.controller.stop()
        running.provider.stop()
        for part in ("controller", "providers"):
            plane.kubectl("apply", "-k", str(DEPLOY / part))
        # In most other tests, the user of the child's kubeconfig is an administrator.
        # Here it gets only our roles.
        product.grant_roles_in_child(plane)
        for account in ACCOUNTS:
            user = f"system:serviceaccount:5spot-system:{account}"
            product.wait_until_allowed(plane, user, "create", "leases", "-n", "5spot-system")
        product.wait_until_allowed(plane, IN_CHILD, "list", "nodes")
        processes = {
            account: Process(
                [
                    *(sys.executable, "-m", "fivespot", *command),
                    *("--kubeconfig", str(_kubeconfig(plane, account, folder))),
                ],
                folder / f"{account}.log",
            )
            for account, command in ACCOUNTS.items()
        }
        for process in processes.values():
            process.start()
        product.namespace_with_cluster(running, NAMESPACE, "grid", child_groups=())
        try:
            yield attrs.evolve(
                running, controller=processes["5spot-controller"], provider=processes["5spot-provider"]
            )
        finally:
            for process in processes.values():
                process.stop()
    plane.stop()


def test_shipped_roles_are_sufficient_for_a_machine(world: World) -> None:
    taint = {"key": "example.com/lent", "value": "true", "effect": "NoSchedule"}
    world.apply(
        product.closed_now(NAMESPACE),
        machine(NAMESPACE, "box-1", nodeTaints=[taint]),
        machine(NAMESPACE, "box-2"),
    )
    wait_until(
        lambda: (
            "--print-roles" in world.condition(NAMESPACE, "box-1", "ChildClusterReachable").get("message", "")
        ),
        seconds=30,
        what="the condition names the command that grants the kubeconfig",
    )
    assert world.condition(NAMESPACE, "box-1", "AsWanted")["status"] == "False"
    world.apply(product.open_now(NAMESPACE))
    wait_until(
        lambda: "not joining without access" in world.condition(NAMESPACE, "box-1", "Ready")["message"],
        seconds=30,
        what="the machine with taints waits",
    )
    assert not world.get(NAMESPACE, "machines.cluster.x-k8s.io", "box-1")
    product.grant_kubeconfigs(world.plane)
    world.wait_for_phases(NAMESPACE, {"box-1": "Active", "box-2": "Active"})
    node = world.get(NAMESPACE, "sm", "box-1")["status"]["nodeRef"]["name"]
    wait_until(
        lambda: any(
            t["key"] == taint["key"] for t in world.get("default", "node", node)["spec"].get("taints", [])
        ),
        seconds=20,
        what="the Node is tainted",
    )
    world.plane.kubectl(
        "run", "work", "--image=x", "-n", NAMESPACE, f'--overrides={{"spec":{{"nodeName":"{node}"}}}}'
    )
    wait_until(
        lambda: world.get(NAMESPACE, "pod", "work")["status"]["phase"] == "Running",
        seconds=20,
        what="a pod runs",
    )
    world.patch(NAMESPACE, "sm", "box-2", {"spec": {"killSwitch": True}})
    world.apply(product.closed_now(NAMESPACE))
    world.wait_for_phases(NAMESPACE, {"box-1": "Inactive", "box-2": "Terminated"})
    assert world.get(NAMESPACE, "pod", "work") is None
    world.plane.kubectl("delete", "sm", "--all", "-n", NAMESPACE, "--timeout=300s")
    users = (*(f"system:serviceaccount:5spot-system:{account}" for account in ACCOUNTS), IN_CHILD)
    refused = [
        (event["user"]["username"], event["verb"], event.get("objectRef"))
        for event in world.plane.audit_events()
        if event["user"].get("username") in users
        and event.get("responseStatus", {}).get("code") in (401, 403)
        and event["objectRef"]["resource"] != "secrets"
    ]
    assert refused == []
    events = ("get", "events.events.k8s.io", "-n", NAMESPACE, "-o", "name")
    wait_until(lambda: "box-1" in world.plane.kubectl(*events), seconds=20, what="an Event about box-1")


def test_tenant_sees_and_steers_only_its_namespace(world: World, tmp_path: Path) -> None:
    def tenant(*command: str | Path) -> Ended:
        return run(*command, "-n", NAMESPACE, "--kubeconfig", kubeconfig)

    def grant(verb: str, resource: str) -> None:
        name = f"{verb}-{resource}"
        world.plane.kubectl(
            "create", "role", name, f"--verb={verb}", f"--resource={resource}", "-n", NAMESPACE
        )
        world.plane.kubectl("create", "rolebinding", name, f"--role={name}", "--user=tenant", "-n", NAMESPACE)
        product.wait_until_allowed(world.plane, "tenant", verb, resource, "-n", NAMESPACE)

    kubeconfig = world.plane.kubeconfig("tenant")
    fleet = [
        product.open_now(NAMESPACE),
        machine(NAMESPACE, "desk-1", reclaim={}),
        machine(NAMESPACE, "desk-2"),
    ]
    fleet[1]["metadata"]["labels"] = {"floor": "1"}
    world.apply(*fleet)
    product.grant_kubeconfigs(world.plane)
    for verb in ("get", "list", "patch"):
        grant(verb, "scheduledmachines")
    world.wait_for_phases(NAMESPACE, {"desk-1": "Active", "desk-2": "Active"})
    assert 'grant verb "list" on resource "timebasedspotschedules"' in tenant("status").out
    grant("list", "timebasedspotschedules")
    assert "2 lent" in tenant("status").out
    assert "in a ClusterRole" in tenant("status", "-A").err

    assert tenant("override", "-l", "floor=1", "off", "--until", "2h").status == 0
    world.wait_for_phases(NAMESPACE, {"desk-1": "Inactive", "desk-2": "Active"})
    assert "should be down: the override says off" in tenant("explain", "desk-1").out

    # Neither the defaults of the server nor the override are an edit.
    same = tenant("diff", written(tmp_path, *fleet), "-o", "json")
    assert (same.status, json.loads(same.out)["edited"]) == (0, [])
    closed = tenant("diff", written(tmp_path, product.closed_now(NAMESPACE)))
    assert f"\n1 machine would leave right now:\n  {NAMESPACE}/desk-2" in closed.out
    moved = tenant("diff", written(tmp_path, machine(NAMESPACE, "desk-2", clusterName="other")))
    assert (moved.status, "spec.clusterName" in moved.err) == (2, True)
