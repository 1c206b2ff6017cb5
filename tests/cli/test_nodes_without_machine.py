"""Plain Nodes that no machine names: `doctor` reports the open ones, and `uninstall` the closed ones."""

from pathlib import Path

import pytest

from fivespot.core import names
from fivespot.core.decision.plain_node.messages import close_command, open_command
from tests.cli.running import run
from tests.support.desks import nights, plain_desk, serving, stored
from tests.support.faultyapi import FakeApi

OPTED_IN = {names.CONSENT_LABEL: "default"}
CLOSED = {"key": names.CLOSED_TAINT, "effect": "NoSchedule"}


def add_node(server: FakeApi, name: str, labels: dict[str, str], *, closed: bool, claim: str = "") -> None:
    annotations = {names.CLAIMED_BY_ANNOTATION: claim} if claim else {}
    meta = {"name": name, "labels": labels, "annotations": annotations}
    server.create("v1", "nodes", {"metadata": meta, "spec": {"taints": [CLOSED] if closed else []}})


@pytest.mark.parametrize("has_machine", [True, False])
def test_doctor_names_an_open_node_without_a_machine(tmp_path: Path, has_machine: bool) -> None:
    objects = stored([nights(), plain_desk("desk-1")]) if has_machine else []
    with serving(objects, tmp_path / "kubeconfig") as server:
        add_node(server, "pc-1", OPTED_IN, closed=False)
        add_node(server, "forgotten", OPTED_IN, closed=False, claim="default/gone")
        add_node(server, "closed", OPTED_IN, closed=True)
        add_node(server, "server", {}, closed=False)
        add_node(server, "master", OPTED_IN | {"node-role.kubernetes.io/control-plane": ""}, closed=False)
        done = run("doctor", "--kubeconfig", tmp_path / "kubeconfig")
    left_open = ["forgotten"] if has_machine else ["forgotten", "pc-1"]
    assert close_command(left_open) in " ".join(done.out.split())


@pytest.mark.parametrize(
    ("scope", "named"),
    [((), ["earlier", "opted-out", "physics"]), (("-n", "default"), ["earlier", "opted-out"])],
)
def test_uninstall_names_nodes_of_an_earlier_run(
    tmp_path: Path, scope: tuple[str, ...], named: list[str]
) -> None:
    with serving([], tmp_path / "kubeconfig") as server:
        add_node(server, "earlier", OPTED_IN, closed=True)
        add_node(server, "opted-out", {}, closed=True, claim="default/gone")
        add_node(server, "physics", {names.CONSENT_LABEL: "physics"}, closed=True)
        add_node(server, "lent-elsewhere", OPTED_IN, closed=True, claim="default/of-another-cluster")
        add_node(server, "open", OPTED_IN, closed=False)
        done = run("uninstall", "--yes", *scope, "--kubeconfig", tmp_path / "kubeconfig")
    assert (done.status, f"{open_command(named)}\n" in done.out) == (0, True)
