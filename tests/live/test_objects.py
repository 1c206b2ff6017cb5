"""How a real API server stores our objects, and how kubectl prints them."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from uuid import uuid4

import pytest
import yaml

from fivespot.core.api.codec import decode, encode
from fivespot.core.api.kinds import KINDS, Kind
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.api.scheduled_machine import ScheduledMachine
from tests.support import builders
from tests.support.builders import Manifest, changed
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.parity.server import CRDS, NAMESPACE, Server, server

__all__ = ["server"]  # a fixture

INSTANT = "2026-03-02T09:00:00Z"

FULL_STATUS: Manifest = {
    "phase": "ShuttingDown",
    "ready": False,
    "inSchedule": False,
    "message": "two pods are left",
    "observedGeneration": 3,
    "decidedBy": "Provider",
    "conditions": [
        {
            "type": "Ready",
            "status": "False",
            "reason": "NodeDraining",
            "message": "two pods are left",
            "lastTransitionTime": INSTANT,
            "observedGeneration": 3,
        }
    ],
    "machineRef": {
        "apiVersion": "cluster.x-k8s.io/v1beta1",
        "kind": "Machine",
        "name": "desk-042",
        "uid": "u1",
    },
    "bootstrapRef": {
        "apiVersion": "k0smotron.io/v1beta1",
        "kind": "K0sWorkerConfig",
        "name": "desk-042",
        "uid": "u2",
    },
    "infrastructureRef": {"apiVersion": "k0smotron.io/v1beta1", "kind": "RemoteMachine", "name": "desk-042"},
    "nodeRef": {"apiVersion": "v1", "kind": "Node", "name": "desk-042", "uid": "u4", "cluster": "grid"},
    "lastNode": {"cluster": "grid", "name": "desk-042", "uid": "u4", "systemUUID": "s"},
    "providerID": "remote-machine://192.0.2.42",
    "appliedNodeTaints": [{"key": "example.com/spot", "effect": "NoSchedule"}],
    "lastScheduledTime": INSTANT,
    "lastJoin": {"startedAt": INSTANT, "joinedAt": INSTANT},
    "failedJoins": 1,
    "nextActivation": INSTANT,
    "nextCleanup": INSTANT,
    "nextTransition": INSTANT,
    "returnDeadline": INSTANT,
    "spotSchedule": {
        "resolved": False,
        "active": False,
        "reason": "ProviderNotFound",
        "message": "no such object",
        "heldFrom": "TimeBasedSpotSchedule/nights",
        "lastTransitionTime": INSTANT,
        "ignoredAnswer": True,
        "changedAt": [INSTANT],
        "generation": 2,
    },
    "shutdown": {
        "startedAt": INSTANT,
        "cause": "Provider",
        "manner": "Graceful",
        "drainDeadline": INSTANT,
        "deadline": INSTANT,
        "drainedAt": INSTANT,
        "cordoned": True,
        "remainingPods": 2,
        "blockedBy": ["default/web (web-budget)"],
    },
    "reclaim": {
        "state": "Held",
        "reason": "process-match: java",
        "requestedAt": "whenever",
        "observedAt": INSTANT,
        "receivedAt": INSTANT,
        "podsDeletedAt": INSTANT,
        "node": {"name": "desk-042", "uid": "u4"},
        "history": [
            {"observedAt": INSTANT, "heldAt": INSTANT, "repeats": 1, "reason": "process-match: java"}
        ],
        "holdUntil": INSTANT,
        "inactiveSince": INSTANT,
        "windowOpenedAt": INSTANT,
        "staleClearedFor": "u0",
    },
    "provisioning": {"startedAt": INSTANT, "attempt": 2, "replacing": "u0", "notBefore": INSTANT},
}
"""A status with a value for every field."""

PROVIDERS = {
    "TimeBasedSpotSchedule": builders.time_based,
    "CapitalMarketsSchedule": builders.capital_markets,
    "ManualSpotSchedule": builders.manual,
    "CompositeSpotSchedule": builders.composite,
    "PrometheusSpotSchedule": builders.prometheus,
}


@pytest.fixture
def machine(server: Server) -> Iterator[Manifest]:
    manifest = builders.scheduled_machine(f"desk-{uuid4().hex[:8]}")
    assert server.create(manifest, dry_run=False).accepted
    yield manifest
    server.delete(manifest)


def stored(server: Server, manifest: Manifest) -> dict[str, Any]:
    return dict(server.read(manifest).document)


@pytest.mark.parametrize("written", [None, [], ["java"]], ids=["absent", "empty", "set"])
def test_kill_if_commands_absent_empty_and_set_differ(server: Server, written: list[str] | None) -> None:
    manifest = builders.scheduled_machine(f"desk-{uuid4().hex[:8]}", killIfCommands=written)
    try:
        assert server.create(manifest, dry_run=False).accepted
        spec = decode(stored(server, manifest), ScheduledMachine).spec
    finally:
        server.delete(manifest)
    assert spec.kill_if_commands == (None if written is None else tuple(written))


def test_every_status_field_is_stored_as_encoded(server: Server, machine: Manifest) -> None:
    status = decode(FULL_STATUS, ScheduledMachineStatus)
    assert encode(status) == changed(FULL_STATUS, {}), "the example is not in the form that we write"
    answer = server.merge_status(machine, encode(status, nulls=True))
    assert answer.accepted, answer.message
    assert not answer.warning
    assert stored(server, machine)["status"] == FULL_STATUS
    assert decode(stored(server, machine), ScheduledMachine).status == status


def test_empty_status_clears_the_stored_fields(server: Server, machine: Manifest) -> None:
    assert server.merge_status(
        machine, encode(decode(FULL_STATUS, ScheduledMachineStatus), nulls=True)
    ).accepted
    answer = server.merge_status(machine, encode(ScheduledMachineStatus(), nulls=True))
    assert answer.accepted, answer.message
    assert stored(server, machine)["status"] == {"conditions": [], "appliedNodeTaints": []}


def test_equal_status_is_not_written_again(server: Server, machine: Manifest) -> None:
    written = encode(decode(FULL_STATUS, ScheduledMachineStatus), nulls=True)
    first = server.merge_status(machine, written).document
    again = server.merge_status(machine, written).document
    assert first["metadata"]["resourceVersion"] == again["metadata"]["resourceVersion"]


def test_server_defaults_match_the_models(server: Server, machine: Manifest) -> None:
    assert (
        decode(stored(server, machine)["spec"], type(decode(machine, ScheduledMachine).spec))
        == decode(machine, ScheduledMachine).spec
    )


def table(control_plane: ControlPlane, kind: Kind, name: str, *flags: str) -> dict[str, str]:
    """Return the row that `kubectl get` prints for an object, as values by column."""
    lines = control_plane.kubectl("get", kind.short, name, "-n", NAMESPACE, *flags).splitlines()
    header, row = lines
    starts = [word.start() for word in re.finditer(r"\S+", header)]
    ends = [*starts[1:], None]
    return {
        header[start:end].strip(): row[start:end].strip() for start, end in zip(starts, ends, strict=True)
    }


def test_kubectl_shows_a_machine(control_plane: ControlPlane, server: Server, machine: Manifest) -> None:
    (ready,) = FULL_STATUS["conditions"]
    conditions = [ready, {**ready, "type": "AsWanted", "status": "Unknown"}]
    assert server.merge_status(machine, {**FULL_STATUS, "conditions": conditions}).accepted
    row = table(control_plane, KINDS[0], machine["metadata"]["name"])
    age = row.pop("AGE")
    assert age.endswith("s")
    assert row == {
        "NAME": machine["metadata"]["name"],
        "PHASE": "ShuttingDown",
        "READY": "false",
        "INSCHEDULE": "false",
        "ENABLED": "true",
        "SCHEDULE": "TimeBasedSpotSchedule",
        "REASON": "Provider",
        "NEXT": INSTANT,
        "KILLSWITCH": "false",
        "ASWANTED": "Unknown",
    }
    wide = table(control_plane, KINDS[0], row["NAME"], "-o", "wide")
    assert list(wide)[8:] == ["KILLSWITCH", "AGE", "SCHEDULENAME", "NODE", "ASWANTED"]
    assert wide["SCHEDULENAME"] == machine["spec"]["schedule"]["name"]
    assert wide["NODE"] == FULL_STATUS["nodeRef"]["name"]


@pytest.mark.parametrize("kind", KINDS[1:], ids=lambda kind: kind.name)
def test_kubectl_shows_a_provider(control_plane: ControlPlane, server: Server, kind: Kind) -> None:
    manifest = PROVIDERS[kind.name](f"shown-{uuid4().hex[:8]}")
    status = {
        "active": True,
        "nextTransitionTime": INSTANT,
        "observedGeneration": 1,
        "effectiveTimezone": "UTC",
    }
    assert server.create(manifest, dry_run=False).accepted
    try:
        answer = server.merge_status(manifest, encode(decode(status, ProviderStatus), nulls=True))
        assert answer.accepted, answer.message
        row = table(control_plane, kind, manifest["metadata"]["name"])
    finally:
        server.delete(manifest)
    assert row.pop("AGE")
    expected = {"NAME": manifest["metadata"]["name"], "ACTIVE": "true", "NEXTTRANSITION": INSTANT}
    if kind.name == "TimeBasedSpotSchedule":
        expected["ENABLED"] = "true"
    if kind.name in {"TimeBasedSpotSchedule", "CapitalMarketsSchedule"}:
        expected["TIMEZONE"] = "UTC"
    assert row == expected


def test_kubectl_lists_all_kinds_by_category(
    control_plane: ControlPlane, server: Server, machine: Manifest
) -> None:
    found = control_plane.kubectl("get", "fivespot", "-n", NAMESPACE, "-o", "name")
    assert f"scheduledmachine.5spot.finos.org/{machine['metadata']['name']}" in found


def test_kubectl_explains_a_field(control_plane: ControlPlane, server: Server) -> None:
    wait_until(
        lambda: (
            "many machines wait to join" in control_plane.kubectl("explain", "sm.spec.priority", check=False)
        ),
        seconds=30,
        what="the server publishes the schema",
    )


@pytest.mark.parametrize("path", CRDS, ids=[path.stem for path in CRDS])
def test_kubectl_applies_the_committed_file(control_plane: ControlPlane, server: Server, path: Path) -> None:
    name = yaml.safe_load(path.read_text())["metadata"]["name"]
    control_plane.kubectl(
        "apply",
        "--server-side",
        "--force-conflicts",
        "--validate=strict",
        "--dry-run=server",
        "-f",
        str(path),
    )
    assert control_plane.kubectl("get", "crd", name, "-o", "name").strip().endswith(name)
