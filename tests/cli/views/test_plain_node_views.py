"""`status`, `explain` and `diff` for machines with `spec.node`, on a cluster without Cluster API."""

import json
import re
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import pytest

from fivespot.core.names import CAPI_PAUSED_ANNOTATION
from tests.cli.running import one_line, run, written
from tests.support import builders
from tests.support.desks import plain_desk, reclaimed, serving, stored
from tests.support.faultyapi.server import FakeApi

ALWAYS = builders.reference("toggle", "ManualSpotSchedule")
DESKS = [plain_desk(f"desk-{n}", schedule=ALWAYS, reclaim={}) for n in (1, 2, 3)]
OF_CLUSTER_API = re.compile(r"\b(Machine(?!-hours)|Cluster|ClusterDeleting|reset)s?\b")


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeApi]:
    """Two lent desks and a reclaimed one."""
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    objects = stored([builders.manual(), *DESKS[:2], reclaimed(DESKS[2])], datetime.now(UTC))
    with serving(objects, tmp_path / "kubeconfig") as found:
        yield found


@pytest.mark.quick(0)
def test_views_say_nothing_of_cluster_api(server: FakeApi, tmp_path: Path) -> None:
    off = written(tmp_path, builders.manual(active=False))
    for command, status, said in (
        (["status"], 0, "336.0 machine-hours"),
        (["explain", "desk-1"], 0, "Node pc-1 is Ready"),
        (["explain", "desk-3"], 0, "kept closed"),
        (["diff", str(off)], 1, "2 machines would leave right now"),
    ):
        done = run(*command)
        assert (done.status, said in done.out) == (status, True), done
        assert not OF_CLUSTER_API.search(done.out + done.err), done
    found = json.loads(run("status", "-o", "json").out)
    assert ([it["subject"] for it in found["attention"]], found["unchecked"]) == (["Reclaimed"], [])
    assert found["totals"]["waitingForOwner"] == 0
    assert "desk-1 should be lent (Node pc-1)." in run("status", "-o", "html").out


@pytest.mark.quick(0)
@pytest.mark.parametrize("reason", ["PodsWaitForHost", "NodeOutOfService"])
def test_views_repeat_the_report_on_a_closed_node(
    reason: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    toggle, held = stored([builders.manual(), reclaimed(DESKS[0])], datetime.now(UTC))
    report = {"type": "NodeUndisturbed", "status": "False", "reason": reason, "message": "as-reported"}
    held["status"]["conditions"].append(held["status"]["conditions"][0] | report)
    held["status"]["reclaim"]["runningPods"] = ["kube-system/cni"]
    with serving([toggle, held], tmp_path / "kubeconfig"):
        for line in ("status", "status -o html", "explain desk-1", "reclaim status", "uninstall"):
            done = run(*line.split())
            text = done.out + done.err
            assert "as-reported" in text, done
            assert "kube-system/cni" in text or line.startswith(("status", "uninstall")), done
            assert "html" in line or not re.search(r"\breset\b", text), done


def test_diff_refuses_an_edit_of_the_node(server: FakeApi, tmp_path: Path) -> None:
    new = written(tmp_path, builders.changed(DESKS[0], {"spec.node.name": "other"}))
    for done in (run("diff", new), run("diff", written(tmp_path, DESKS[0], name="old.yaml"), new)):
        assert done.status == 2
        assert one_line(done.err, "spec.node", "is refused: delete the machine")


def test_diff_lends_no_node_twice(server: FakeApi, tmp_path: Path) -> None:
    new = written(tmp_path, plain_desk("a", "pc-1", schedule=ALWAYS), plain_desk("b", schedule=ALWAYS))
    found = json.loads(run("diff", new, "-o", "json").out)
    assert ([it["machine"] for it in found["joinNow"]], found["leaveNow"]) == (["default/b"], [])
    assert one_line("\n".join(found["warnings"]), "default/a, default/desk-1 name the same Node pc-1")


def test_kill_switch_closes_a_paused_node(tmp_path: Path) -> None:
    toggle, lent = stored([builders.manual(), DESKS[0]], datetime.now(UTC))
    lent["metadata"]["annotations"][CAPI_PAUSED_ANNOTATION] = ""
    old = written(tmp_path, toggle, lent, name="old.yaml")
    out = run("diff", old, written(tmp_path, toggle, builders.changed(lent, {"spec.killSwitch": True}))).out
    assert "would leave right now" in out
    assert "pause" not in out
