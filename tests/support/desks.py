"""Desks that are lent at night: as manifests, and as a cluster stores them."""

import contextlib
import json
from collections.abc import Iterable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from fivespot.core.api.codec import encode
from fivespot.core.api.kinds import KINDS, crd, kind_of
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.announcements import read_by
from fivespot.core.library.simulation.script.reading import read_script
from fivespot.core.library.simulation.world import World
from fivespot.core.names import LAST_APPLIED, LEADER_LEASE, SYSTEM_NAMESPACE
from tests.support import builders
from tests.support.builders import Manifest
from tests.support.command_server import command_server
from tests.support.faultyapi.server import FakeApi

MONDAY = datetime(2026, 3, 2, tzinfo=UTC)
EVENING = MONDAY + timedelta(hours=18, minutes=45)
WEEK = timedelta(days=7)
LEASES = ("coordination.k8s.io/v1", "leases")


def nights(
    start: str = "18:30", end: str = "06:30", timezone: str = "Europe/London", name: str = "nights"
) -> Manifest:
    """A schedule with one window on every day."""
    windows = [{"days": ["mon-sun"], "start": start, "end": end}]
    return builders.provider("TimeBasedSpotSchedule", name, timezone=timezone, windows=windows)


def desks(count: int, stem: str = "desk", **spec: Any) -> list[Manifest]:
    """The machines desk-01, desk-02 and so on."""
    return [builders.scheduled_machine(f"{stem}-{number:02}", **spec) for number in range(1, count + 1)]


def plain_desk(name: str, node: str = "", **spec: Any) -> Manifest:
    """A machine with `spec.node`. By default, desk-7 lends the Node pc-7."""
    named = {"node": {"name": node or name.replace("desk", "pc")}, "schedule": builders.reference()}
    return builders.scheduled_machine(name) | {"spec": named | spec}


def all_different(count: int) -> list[Manifest]:
    """Machines that each have a schedule of their own."""
    return [
        document
        for n in range(count)
        for document in (
            nights(f"{17 + n % 6}:{n % 60:02}", f"06:{n // 60 % 60:02}", name=f"nights-{n}"),
            builders.scheduled_machine(f"desk-{n}", schedule=builders.reference(f"nights-{n}")),
        )
    ]


def placed(namespace: str, documents: Iterable[Manifest]) -> list[Manifest]:
    return [builders.changed(each, {"metadata.namespace": namespace}) for each in documents]


def stored(
    documents: list[Manifest],
    now: datetime = EVENING,
    clusters: Iterable[Manifest] = (),
    script: Iterable[dict] = (),
) -> list[Manifest]:
    """Return the objects an hour after `kubectl apply`, with the statuses that the decisions wrote.

    `script` has the events of that hour.
    """
    fleet = Fleet.from_documents([*documents, *clusters])
    assert not fleet.problems
    world = World.of(read_by(fleet, now), now - timedelta(hours=1))
    world.run(now, read_script([*script], fleet, world.start))
    found = []
    for each in documents:
        meta = {"namespace": "default", "generation": 1, **each["metadata"]}
        key = f"{meta['namespace']}/{meta['name']}"
        meta |= {
            "uid": f"uid-{key}",
            "annotations": {**meta.get("annotations", {}), LAST_APPLIED: json.dumps(each)},
        }
        if each["kind"] == "ScheduledMachine":
            status = encode(world.places[key].fake.machine.status) | {"observedGeneration": 1}
        else:
            status = world.providers[each["kind"], meta["namespace"], meta["name"]].view.status
        found.append({**each, "metadata": meta, "status": status or {}})
    return found


def reclaimed(machine: Manifest, reason: str = "process-match: java") -> Manifest:
    """Return a machine that a reclaim has kept out since MONDAY."""
    at = "2026-03-02T00:00:00Z"
    hold = {
        "state": "Held",
        "reason": reason,
        "observedAt": at,
        "history": [{"observedAt": at, "heldAt": at}],
    }
    return builders.changed(
        machine, {"status.phase": "Disabled", "status.decidedBy": "Reclaim", "status.reclaim": hold}
    )


def lease(left: timedelta, holder: str = "pod-a", name: str = LEADER_LEASE) -> Manifest:
    """Return a Lease that was renewed a week ago, and expires after the time that is `left`."""
    renewed, seconds = f"{datetime.now(UTC) - WEEK:%Y-%m-%dT%H:%M:%S.%f}Z", int((WEEK + left).total_seconds())
    spec = {"holderIdentity": holder, "leaseDurationSeconds": seconds, "renewTime": renewed}
    return {"metadata": {"name": name}, "spec": spec}


def add_leader(server: FakeApi) -> None:
    """Create the Lease of a controller that leads, but does nothing."""
    server.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
    server.create(*LEASES, lease(timedelta(days=1)), SYSTEM_NAMESPACE)


@contextlib.contextmanager
def serving(objects: Iterable[Manifest], kubeconfig: Path) -> Iterator[FakeApi]:
    """Run an API server in a thread, with the objects of `stored`. Its leader does nothing."""
    with command_server(kubeconfig) as server:
        server.install(map(crd, KINDS))
        namespaces = {"default"}
        for each in objects:
            kind, namespace = kind_of(each["apiVersion"], each["kind"]), each["metadata"]["namespace"]
            if namespace not in namespaces:
                server.create("v1", "namespaces", {"metadata": {"name": namespace}})
                namespaces.add(namespace)
            server.create(kind.api_version, kind.plural, {**each, "status": {}}, namespace)
            # A create drops the status.
            key = (namespace, each["metadata"]["name"])
            server.world.store.get(f"{kind.plural}.{kind.group}", key)["status"] = each["status"]
        add_leader(server)
        yield server
