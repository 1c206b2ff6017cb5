"""`5spot uninstall`: its output, and the objects that it leaves in the cluster."""

import json
from pathlib import Path
from typing import Any

import pytest

from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.decision.cluster_api.messages import host_unreachable
from fivespot.core.names import FINALIZER, MACHINE_API_VERSION
from tests.cli.running import one_line, run
from tests.support import builders
from tests.support.command_server import command_server
from tests.support.desks import desks, nights, serving, stored
from tests.support.faultyapi import FakeApi
from tests.support.site.scenario import NAMESPACE, install
from tests.support.site.site import BOOTSTRAPS, CAPI, HOSTS, MACHINES

KEEP = ("uninstall", "--yes", "--keep-machines")
_OTHER_OWNER = {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "name": "other", "uid": "other"}


def _machine(server: FakeApi, name: str) -> None:
    """Create a machine that is in the cluster."""
    body = builders.scheduled_machine(name)
    body["metadata"]["finalizers"] = [FINALIZER]
    made = server.create(MACHINE_API_VERSION, SCHEDULED_MACHINE.plural, body, NAMESPACE)
    status = {"phase": "Active", "machineRef": {"name": name}, "nodeRef": {"name": f"node-{name}"}}
    server.world.store.put(MACHINES, (NAMESPACE, name), {**made, "status": status})
    owner = {"apiVersion": MACHINE_API_VERSION, "kind": "ScheduledMachine", "name": name}
    meta: dict[str, Any] = {"name": name, "ownerReferences": [{**owner, "uid": made["metadata"]["uid"]}]}
    server.create("cluster.x-k8s.io/v1beta2", "machines", {"metadata": meta, "spec": {}}, NAMESPACE)
    meta = meta | {"ownerReferences": [*meta["ownerReferences"], _OTHER_OWNER]}
    for label in (BOOTSTRAPS, HOSTS):
        plural, _, group = label.partition(".")
        server.create(f"{group}/v1beta1", plural, {"metadata": meta, "spec": {}}, NAMESPACE)


def test_uninstall_keeps_machines_and_asks_first(tmp_path: Path) -> None:
    kubeconfig = tmp_path / "kubeconfig"
    with command_server(kubeconfig) as server:
        install(server)
        for name in ("desk-1", "desk-2"):
            _machine(server, name)
        shown = run("uninstall", "--keep-machines", "--kubeconfig", kubeconfig)
        assert (shown.status, len(server.writes)) == (0, 0)
        assert f"{NAMESPACE}/desk-1  Active  Machine desk-1 with Node node-desk-1" in shown.out
        done = run(*KEEP, "--kubeconfig", kubeconfig)
        assert (done.status, "2 ScheduledMachines deleted" in done.out) == (0, True)
        assert "kubectl delete -k" in done.out
        assert server.world.store.items(MACHINES) == []
        left = server.world.store.items(CAPI)
        assert [item["metadata"]["ownerReferences"] for _, item in left] == [[], []]


@pytest.mark.parametrize(
    ("tenant", "said"), [(False, "1 ScheduledMachine is left in lab"), (True, "could not be checked")]
)
def test_crds_must_stay_for_other_namespaces(tmp_path: Path, tenant: bool, said: str) -> None:
    kubeconfig = tmp_path / "kubeconfig"
    with command_server(kubeconfig) as server:
        install(server)
        _machine(server, "desk-1")
        server.create("v1", "namespaces", {"metadata": {"name": "lab"}})
        server.create(MACHINE_API_VERSION, SCHEDULED_MACHINE.plural, builders.scheduled_machine(), "lab")
        if tenant:
            server.authorizer = lambda _, asked: asked.is_document or asked.namespace == NAMESPACE
        done = run(*KEEP, "-n", NAMESPACE, "--kubeconfig", kubeconfig)
        assert done.status == 0, done.err
        assert said in done.out
        assert "kubectl delete" not in done.out
        assert [key for key, _ in server.world.store.items(MACHINES)] == [("lab", "desk-042")]


def test_missed_reset_is_printed_on_standard_error(tmp_path: Path) -> None:
    message = host_unreachable("desk-01", "K0sWorkerConfig")
    warning = f"{message}; no next join follows"
    missed = {"type": "HostReset", "status": "False", "reason": "HostUnreachable", "message": message}
    schedule, first, second = stored([nights(), *desks(2)])
    kubeconfig = tmp_path / "kubeconfig"
    out = builders.changed(first, {"status.conditions": [missed], "status.machineRef": None})
    with serving([schedule, out, second], kubeconfig):
        listed = json.loads(run("uninstall", "-o", "json", "--kubeconfig", kubeconfig).out)
        assert [each["warning"] for each in listed["machines"]] == [warning, ""]
        for options in ((), ("--yes",)):
            done = run("uninstall", "--keep-machines", *options, "--kubeconfig", kubeconfig)
            assert (done.status, "k0s" in done.out) == (0, False)
            assert one_line(done.err, "Warning") == f"Warning: default/desk-01: {warning}"


def _owners(server: FakeApi) -> list[Any]:
    left = [item for kind in (CAPI, BOOTSTRAPS, HOSTS) for _, item in server.world.store.items(kind)]
    return [item["metadata"].get("ownerReferences") or [] for item in left]


def test_refused_deletion_orphans_nothing(tmp_path: Path) -> None:
    kubeconfig = tmp_path / "kubeconfig"
    with command_server(kubeconfig) as server:
        install(server)
        _machine(server, "desk-1")
        before = _owners(server)
        server.authorizer = lambda _, asked: asked.verb != "delete"
        assert run(*KEEP, "--kubeconfig", kubeconfig).status == 1
        assert _owners(server) == before


def test_user_who_may_not_read_machines_needs_the_collector(tmp_path: Path) -> None:
    kubeconfig = tmp_path / "kubeconfig"
    with command_server(kubeconfig) as server:
        install(server)
        _machine(server, "desk-1")
        server.authorizer = lambda _, asked: asked.is_document or asked.resource == SCHEDULED_MACHINE.plural
        done = run(*KEEP, "--kubeconfig", kubeconfig)
        assert (done.status, done.codes().count("NotOrphaned")) == (0, 3)
        assert server.world.store.items(MACHINES) == []
        assert _owners(server) == [[], [_OTHER_OWNER], [_OTHER_OWNER]]
