"""The manual's emergency commands beside Flux's own library, Helm and `kubectl apply`.

The API server and our controller are real. The Node has no kubelet.
"""

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import attrs
import pytest

from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL, OVERRIDE
from tests.cli.running import one_line, run, written
from tests.docs import sections
from tests.live import product
from tests.live.product import World
from tests.support import builders
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.shipped import output_of

pytestmark = pytest.mark.ci(0)

NAME = "desk-7"
NODE = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": NAME, "labels": {CONSENT_LABEL: "default"}}}
PATCH = f"""kubectl patch sm {NAME} --type merge -p '{{"spec": {{"killSwitch": true}}}}'"""
KILL, KILL_FLOOR, CLEAR_FLOOR = sections.commands("keeping-out.md", "Kill switch")
OVERRIDE_FLOOR = sections.command("keeping-out.md", "Override the schedule", "-l floor=2 off")
ANNOTATE = sections.command("keeping-out.md", "Override the schedule", "kubectl annotate")
(DISABLE,) = sections.commands("keeping-out.md", "GitOps with Flux or Argo CD")
(LABEL,) = re.findall("`(kubectl label .*?)`", sections.section("keeping-out.md", "Override the schedule"))


def manifest(**spec: Any) -> dict[str, Any]:
    spec |= {"node": {"name": NAME}, "schedule": builders.reference()}
    return product.machine("default", NAME) | {"spec": spec}


@attrs.frozen
class Operator:
    world: World
    flux: Path
    kubeconfig: Path

    def reconcile(self, body: dict[str, Any]) -> None:
        output_of(self.flux, self.kubeconfig, input=json.dumps(body))

    def type(self, command: str) -> str:
        """Run a command with an end that never comes during a test. Return the standard error of `5spot`."""
        command = re.sub(r"until [\dTZ:-]+", "until 2999-03-02T06:00:00Z", command)
        program, *words = shlex.split(command, comments=True)
        if program == "kubectl":
            return self.world.plane.kubectl(*words)
        done = run(*words, "--kubeconfig", self.kubeconfig)
        assert done.status == 0, done
        return done.err

    def machine(self) -> Any:
        return self.world.get("default", "sm", NAME)

    def is_closed(self, node: str = NAME) -> bool:
        return CLOSED_TAINT in [
            it["key"] for it in self.world.plane.get("node", node)["spec"].get("taints", [])
        ]

    def sees(self, decider: str) -> None:
        """Wait until this rule decides about the present spec. Only the provider opens the Node."""

        def decides() -> bool:
            machine = self.machine()
            status = machine.get("status", {})
            found = status.get("decidedBy"), status.get("observedGeneration"), self.is_closed()
            return found == (decider, machine["metadata"]["generation"], decider != "Provider")

        wait_until(decides, seconds=240, what=f"{decider} decides", every=0.2)


@pytest.fixture(scope="module")
def world(
    start_control_plane: StartControlPlane, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[World]:
    """A cluster of its own, because the manual's commands have -A."""
    # The node lifecycle controller would report the Node as not Ready.
    with (
        start_control_plane(controllers=("garbage-collector-controller",)) as plane,
        product.world(plane, tmp_path_factory.mktemp("flux")) as running,
    ):
        ready = {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
        running.apply(NODE | ready, product.open_now("default"))
        yield running


@pytest.fixture
def operator(world: World, flux_program: Path) -> Iterator[Operator]:
    yield Operator(world, flux_program, world.plane.kubeconfig("test:operator", product.ADMINS))
    world.plane.kubectl("delete", "sm", "--all")


@pytest.mark.parametrize(
    ("command", "decider"),
    [
        (KILL, "KillSwitch"),
        (KILL_FLOOR, "KillSwitch"),
        (OVERRIDE_FLOOR, "Override"),
        (ANNOTATE, "Override"),
        (DISABLE, "Disabled"),
    ],
    ids=["kill", "kill a floor", "override", "annotate", "disable"],
)
def test_manuals_command_outlasts_flux(operator: Operator, command: str, decider: str) -> None:
    operator.reconcile(manifest())
    operator.sees("Provider")
    operator.type(LABEL)
    operator.reconcile(manifest())
    assert "Warning" not in operator.type(command)
    operator.reconcile(manifest())
    # A new commit makes Flux apply, and the controller decide again.
    operator.reconcile(manifest(notice="1m"))
    operator.sees(decider)


def test_runbooks_taint_outlasts_flux_on_a_node_in_git(operator: Operator) -> None:
    node = NODE | {"metadata": {"name": "in-git"}}
    operator.reconcile(node)
    taint = sections.command("runbook.md", "FiveSpotLentHostOutOfReach", "taint node")
    taint = taint.replace("--context grid ", "").replace(NAME, "in-git")
    for command, lasts in ((taint.replace("--field-manager=5spot", ""), False), (taint, True)):
        operator.type(command)
        operator.reconcile(node)
        assert operator.is_closed("in-git") == lasts


def test_hold_of_a_reclaim_outlasts_flux(operator: Operator) -> None:
    operator.reconcile(manifest(reclaim={}))
    operator.world.wait_for_phases("default", {NAME: "Active"})
    operator.type(f"5spot reclaim request {NAME}")
    operator.world.wait_for_phases("default", {NAME: "Disabled"})
    operator.reconcile(manifest(reclaim={}, notice="1m"))
    operator.sees("Reclaim")
    assert "Warning" not in operator.type(f"5spot reclaim release {NAME}")
    operator.sees("Provider")


@pytest.mark.parametrize(
    ("by_hand", "ours", "decider"),
    [
        (PATCH, KILL, "KillSwitch"),
        (f"kubectl annotate sm {NAME} {OVERRIDE}=off", f"5spot override {NAME} off", "Override"),
    ],
    ids=["kill", "override"],
)
def test_kubectls_value_lasts_only_after_our_command(
    operator: Operator, by_hand: str, ours: str, decider: str
) -> None:
    operator.reconcile(manifest())
    operator.type(by_hand)
    operator.sees(decider)
    operator.reconcile(manifest())
    operator.sees("Provider")

    operator.type(by_hand)
    assert "hides whether its manifest has the field" in operator.type(ours)
    operator.reconcile(manifest(notice="1m"))
    operator.sees(decider)
    assert "Warning" not in operator.type(f"{ours.removesuffix(' off')} --clear")
    operator.sees("Provider")


def test_false_in_git_warns_and_the_advice_lasts(operator: Operator) -> None:
    operator.reconcile(manifest(killSwitch=False))
    said = [operator.type(command) for command in (f"{KILL} --dry-run", KILL, KILL)]
    # After --clear, Flux finds nothing to apply, and so does not take its field back.
    assert "Warning" not in operator.type(f"{KILL} --clear")
    operator.reconcile(manifest(killSwitch=False))
    (warning,) = {one_line(text, "Warning", "from Flux") for text in (*said, operator.type(KILL))}
    assert "Warning" not in operator.type(*re.findall("`(5spot .*?)`", warning))
    operator.reconcile(manifest(killSwitch=False))
    operator.sees("Override")

    operator.type(KILL)
    operator.reconcile(manifest(notice="1m"))
    operator.sees("KillSwitch")


def test_printed_patch_names_the_field_manager(operator: Operator) -> None:
    operator.reconcile(manifest())
    assert "--field-manager=5spot" in operator.type(f"5spot override {NAME} off --dry-run")


def test_clear_warns_of_true_in_git(operator: Operator) -> None:
    operator.reconcile(manifest(killSwitch=True))
    operator.type(LABEL)
    assert "Warning" not in operator.type(KILL)
    assert "`spec.killSwitch: true` in the last manifest from Flux" in operator.type(CLEAR_FLOOR)
    operator.sees("Provider")
    operator.reconcile(manifest(killSwitch=True))
    operator.sees("KillSwitch")


@pytest.mark.parametrize("spec", [{}, {"killSwitch": False}], ids=["absent", "false"])
@pytest.mark.parametrize("tool", ["kubectl", "server-side", "helm3", "helm4"])
def test_warning_foretells_what_other_tools_do(
    operator: Operator, tools: Path, tmp_path: Path, tool: str, spec: dict[str, Any]
) -> None:
    written(tmp_path, {"apiVersion": "v2", "name": "fleet", "version": "1.0.0"}, name="Chart.yaml")
    (tmp_path / "templates").mkdir()

    def apply(**more: Any) -> None:
        file = written(tmp_path / "templates", manifest(**spec, **more))
        upgrade = (
            "upgrade",
            "--install",
            f"{tool}-{len(spec)}",
            tmp_path,
            "--kubeconfig",
            operator.kubeconfig,
        )
        if tool == "helm3":
            output_of(tools.parents[1] / "helm3/bin/helm", *upgrade)
        elif tool == "helm4":
            output_of(tools / "helm", *upgrade, "--force-conflicts")
        else:
            operator.type(
                f"kubectl apply -f {file}" + " --server-side --force-conflicts" * (tool != "kubectl")
            )

    apply()
    warned = {"Warning" in operator.type(KILL) for _ in range(2)}
    apply(notice="1m")
    assert warned == {not operator.machine()["spec"]["killSwitch"]} == {bool(spec) and tool != "helm3"}
