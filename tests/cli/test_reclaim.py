"""`5spot reclaim`: the request on the Node, the release, and the list of reclaimed machines."""

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import attrs
import pytest

from fivespot.core.api.kinds import SCHEDULED_MACHINE, crd
from fivespot.core.names import (
    MACHINE_API_VERSION,
    RECLAIM_REASON,
    RECLAIM_RELEASE,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
)
from tests.cli.running import Ended, run
from tests.support import builders
from tests.support.command_server import command_server
from tests.support.desks import add_leader

SHOWN = "sm/desk-7 in namespace default"
HELD = {
    "reclaim": {"state": "Held", "reason": "process-match: java", "observedAt": "2026-03-02T06:30:00.250000Z"}
}
LEAVING = {"reclaim": {**HELD["reclaim"], "state": "InProgress"}}
MACHINES = f"{SCHEDULED_MACHINE.plural}.{SCHEDULED_MACHINE.group}"


@attrs.frozen
class Result:
    """The result of a command, and the annotations of the machine and its Node."""

    ended: Ended
    machine: dict[str, str]
    node: dict[str, str]


def reclaim(line: str, folder: Path, status: Mapping[str, Any], **spec: Any) -> Result:
    """Run `5spot reclaim` on a server with one machine. In `status`, `NODE` means the uid of its Node."""

    kubeconfig = folder / "kubeconfig"
    with command_server(kubeconfig) as server, command_server(folder / "child") as child:
        server.install([crd(SCHEDULED_MACHINE)])
        add_leader(server)
        node = child.create("v1", "nodes", {"metadata": {"name": "desk-7"}})
        machine = builders.scheduled_machine("desk-7", **spec)
        stored = server.create(MACHINE_API_VERSION, SCHEDULED_MACHINE.plural, machine, "default")
        written = json.loads(json.dumps(status).replace("NODE", node["metadata"]["uid"]))
        store = server.world.store
        store.put(MACHINES, ("default", "desk-7"), {**stored, "status": written})
        to_child = ("--child-kubeconfig", folder / "child") if line.startswith("request") else ()
        ended = run("reclaim", *line.split(), "--kubeconfig", kubeconfig, *to_child)
        found = store.get(MACHINES, ("default", "desk-7")), child.world.store.get("nodes", ("", "desk-7"))
        return Result(
            ended.without_contexts(), *((body or {})["metadata"].get("annotations", {}) for body in found)
        )


def test_request_is_written_to_the_node(tmp_path: Path) -> None:
    joined = {"nodeRef": {"name": "desk-7", "uid": "NODE"}}
    done = reclaim("request sm/desk-7 --reason trading", tmp_path, joined, reclaim={})
    assert done.ended == Ended(0, f"{SHOWN} will leave its cluster: trading\n", "")
    assert done.node.pop(RECLAIM_REQUESTED_AT).endswith("Z")
    assert done.node == {RECLAIM_REQUESTED: "true", RECLAIM_REASON: "trading"}


@pytest.mark.parametrize(
    ("status", "spec", "said"),
    [
        ({"nodeRef": {"name": "desk-7", "uid": "NODE"}}, {},
            "kubectl patch sm desk-7 -n default --type=merge"),
        ({}, {"reclaim": {}}, "has no Node: it is not in a cluster"),
        ({"nodeRef": {"name": "desk-7"}}, {"reclaim": {}}, "has no Node: it is not in a cluster"),
        (HELD, {"reclaim": {}}, "has left the cluster already: process-match: java"),
        ({"reclaim": {**HELD["reclaim"], "reason": ""}}, {"reclaim": {}}, "already: no reason given"),
        ({"nodeRef": {"name": "desk-7", "uid": "other"}}, {"reclaim": {}}, "has joined with --child-context"),
        ({"nodeRef": {"name": "desk-8", "uid": "NODE"}}, {"reclaim": {}}, "has joined with --child-context"),
    ],
)  # fmt: skip
def test_request_without_effect_is_refused(
    status: dict[str, Any], spec: dict[str, Any], said: str, tmp_path: Path
) -> None:
    done = reclaim("request sm/desk-7", tmp_path, status, **spec)
    assert (done.ended.status, done.ended.out, done.node) == (1, "", {})
    assert said in done.ended.err


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("status", "spec", "said"),
    [
        (HELD, {}, "is released: it joins its cluster when its schedule is active"),
        (HELD, {"killSwitch": True}, "Another rule keeps it out of the cluster now: spec.killSwitch is true"),
        (LEAVING, {}, "is still leaving its cluster; the release takes effect after that"),
    ],
)
def test_release_names_the_hold(
    status: dict[str, Any], spec: dict[str, Any], said: str, tmp_path: Path
) -> None:
    done = reclaim("release sm/desk-7", tmp_path, status, **spec)
    note = "Note: sm/desk-7 in namespace default was reclaimed: process-match: java\n"
    assert (done.ended.status, done.ended.err) == (0, note)
    assert said in done.ended.out
    assert done.machine == {RECLAIM_RELEASE: "2026-03-02T06:30:00.250000Z"}


def test_release_of_a_machine_without_reclaim_changes_nothing(tmp_path: Path) -> None:
    done = reclaim("release sm/desk-7", tmp_path, {})
    assert done.ended == Ended(0, f"{SHOWN} has no reclaim: nothing to release\n", "")
    assert done.machine == {}


def test_status_lists_the_reclaimed_machines(tmp_path: Path) -> None:
    held = {"reclaim": {**HELD["reclaim"], "history": [{"heldAt": "2026-03-02T06:30:05Z"}]}}
    done = reclaim("status", tmp_path, held, reclaim={"rejoinAfter": "2h"})
    head, row = done.ended.out.splitlines()
    assert head.split() == ["MACHINE", "STATE", "REASON", "SINCE", "UNTIL", "RELEASE", "WITH"]
    assert re.split(" {2,}", row) == [
        *("default/desk-7", "out", "process-match: java", "2026-03-02T06:30:00Z", "2026-03-02T08:30:05Z"),
        "5spot reclaim release sm/desk-7 -n default",
    ]
    assert "  next window  " in reclaim("status", tmp_path, held, reclaim={"rejoin": "NextWindow"}).ended.out
    assert reclaim("status", tmp_path, {}).ended.out == "No machine is reclaimed.\n"
