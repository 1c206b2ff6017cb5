"""`5spot diff` names the drain that a new machine causes on a Node that works now."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from fivespot.core.names import (
    CAPI_PAUSED_ANNOTATION,
    CLAIMED_BY_ANNOTATION,
    CLOSED_TAINT,
    CONSENT_LABEL,
    LENT_SINCE,
)
from tests.cli.running import one_line, run, written
from tests.support import builders
from tests.support.desks import nights, plain_desk, serving
from tests.support.faultyapi.server import FakeApi

NOON, NIGHT = ("--from", "2026-03-02T12:00Z", "--to", "1d"), ("--from", "2026-03-02T22:00Z", "--to", "1d")
MISSPELT = builders.reference("nihgts")
NODES: dict[str, Any] = {
    "open": {},
    "cordoned": {"spec": {"unschedulable": True}},
    "closed": {"spec.taints": [{"key": CLOSED_TAINT, "effect": "NoSchedule"}]},
    "silent": {"metadata.labels": {}},
    "master": {"metadata.labels": {CONSENT_LABEL: "default", "node-role.kubernetes.io/master": ""}},
    "taken": {"metadata.annotations": {CLAIMED_BY_ANNOTATION: "default/first"}},
    "opened": {"metadata.annotations": {LENT_SINCE: "2026-03-01T20:00:00Z"}},
}


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeApi]:
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    with serving([], tmp_path / "kubeconfig") as found:
        for name, changes in NODES.items():
            node = {"metadata": {"name": name, "labels": {CONSENT_LABEL: "default"}}, "spec": {}}
            found.create("v1", "nodes", builders.changed(node, changes))
        yield found


def effects(*arguments: object) -> dict[str, str]:
    """Return the list of `-o json` that has each machine, and its reason."""
    done = run("diff", *arguments, "-o", "json")
    assert done.status == 1, done
    found = json.loads(done.out)
    lists = ("leaveNow", "mayDrain", "joinNow")
    pairs = [
        (it["machine"].removeprefix("default/"), f"{key}: {it['why']}") for key in lists for it in found[key]
    ]
    assert len(pairs) == len(dict(pairs))
    return dict(pairs)


@pytest.mark.quick(0)
def test_drain_depends_on_the_state_of_the_node(server: FakeApi, tmp_path: Path) -> None:
    new = written(tmp_path, nights(), *(plain_desk(name) for name in (*NODES, "missing")))
    why = "the Node is drained, because TimeBasedSpotSchedule/nights is inactive"
    assert effects(new, *NOON) == {
        **dict.fromkeys(("open", "cordoned", "opened"), f"leaveNow: {why}"),
        "silent": f"mayDrain: as soon as its Node consents: {why}",
    }
    at_night = effects(new, *NIGHT)
    assert "if its Node registers" in at_night.pop("missing")
    assert at_night == dict.fromkeys(
        ("open", "cordoned", "closed", "opened"), "joinNow: TimeBasedSpotSchedule/nights is active"
    )
    for output in ("text", "markdown"):
        out = run("diff", new, *NOON, "-o", output).out
        assert "3 machines would leave right now" in out
        assert "1 machine may drain a Node that works now" in out
    assert one_line(out, "default/silent lends nothing", "kubectl label node silent")


@pytest.mark.quick(0)
def test_each_cause_of_a_first_drain_is_named(
    server: FakeApi, tmp_path: Path, subtests: pytest.Subtests
) -> None:
    foreign = builders.provider("PrometheusSpotSchedule", "load", url="http://prometheus.example", query="up")
    for node, changes, said in (
        ("open", {"spec.enabled": False}, "leaveNow: Node open is drained, because spec.enabled"),
        ("open", {"spec.killSwitch": True}, "leaveNow: Node open is drained by deleting its pods"),
        ("open", {"spec.schedule": MISSPELT}, "leaveNow: Node open is drained, because"),
        ("opened", {"spec.schedule": MISSPELT}, None),
        ("closed", {"spec.killSwitch": True}, None),
        (
            "open",
            {"spec.enabled": False, "metadata.annotations": {CAPI_PAUSED_ANNOTATION: ""}},
            "mayDrain: after its pause",
        ),
        ("open", {"spec.schedule": builders.reference("load", foreign["kind"])}, "mayDrain: unless"),
        ("closed", {"spec.enabled": False, "spec.kubeconfigSecretRef": {"name": "far"}}, "mayDrain: if its"),
    ):
        with subtests.test(f"{node} {changes}"):
            new = written(tmp_path, nights(), foreign, builders.changed(plain_desk("new", node), changes))
            found = effects(new, *NIGHT)
            assert found["new"].startswith(said) if said else not found


def test_away_for_drains_an_open_node_in_its_hours(server: FakeApi, tmp_path: Path) -> None:
    waits = {"killIfCommands": ["steam"], "reclaim": {"awayFor": "10m"}}
    new = written(tmp_path, nights(), *(plain_desk(name, **waits) for name in NODES))
    why = "the Node is drained, because awayFor opens it only after its agent has reported"
    assert effects(new, *NIGHT) == {
        **dict.fromkeys(("open", "cordoned"), f"leaveNow: {why}"),
        "silent": f"mayDrain: as soon as its Node consents: {why}",
    }
    out = run("diff", new, *NIGHT).out
    assert one_line(out, "default/closed, default/opened: if its owner has been away for 10m: joins")
    assert one_line(out, "(Europe/London), if the owners are away")


@pytest.mark.quick(0)
def test_unread_node_may_be_drained(server: FakeApi, tmp_path: Path) -> None:
    server.authorizer = lambda _, asked: asked.resource != "nodes"
    old = written(tmp_path, nights(), plain_desk("before", "same"), name="old.yaml")
    new = written(tmp_path, nights(), plain_desk("closed"))
    for paths in ((new,), (old, new)):
        assert effects(*paths, *NOON)["closed"].startswith("mayDrain: if its Node is open and has consented")
        assert "No machine is certain to leave" in run("diff", *paths, *NOON).out
    assert run("diff", new).remark("CouldNotCheck").subject == "Nodes of new machines"
    renamed = written(tmp_path, nights(), plain_desk("after", "same"), builders.scheduled_machine("joins"))
    assert effects(old, renamed, *NOON) == {}
