"""The controller's loop with a server that responds late, or has other writers."""

import asyncio
import json
from collections.abc import AsyncIterator, Coroutine
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from typing import Any

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.names import FINALIZER
from tests.adapters.kube.scripted import Reply, Request, connected, scripted
from tests.support import builders
from tests.support.clock import FakeClock

OWN_GROUPS = AllowedGroups(infrastructure=("infra.example.com",))
NOON = datetime(2026, 3, 2, 12, tzinfo=UTC)
KINDS = (
    "ScheduledMachine",
    "TimeBasedSpotSchedule",
    "Cluster",
    "Machine",
    "K0sWorkerConfig",
    "RemoteMachine",
)
DISCOVERY = {"resources": [{"name": f"{kind.lower()}s", "kind": kind, "namespaced": True} for kind in KINDS]}


def run(scenario: Coroutine[Any, Any, None]) -> None:
    asyncio.run(asyncio.wait_for(scenario, 240))


class Server:
    """Serves one machine. Its watches send no events.

    Attributes:
        silent: the kind whose list is never answered.
        refused: how many reads fail before the objects are reported missing.
        edits: how many status writes return an object that a user has edited.
    """

    def __init__(
        self, clock: FakeClock, *finalizers: str, silent: str = "", refused: int = 0, edits: int = 0
    ) -> None:
        self.clock = clock
        self.silent = silent
        self.refused = refused
        self.edits = edits
        self.machine = builders.scheduled_machine("desk-1")
        self.machine["metadata"] |= {
            "namespace": "ns",
            "uid": "u1",
            "generation": 1,
            "resourceVersion": "5",
            "finalizers": list(finalizers),
        }
        self.read = asyncio.Event()
        self.patches: asyncio.Queue[tuple[float, str]] = asyncio.Queue()

    async def __call__(self, request: Request, reply: Reply) -> None:
        last = request.path.rpartition("/")[2]
        if last == self.silent or "watch" in request.query:
            self.read.set()
            await asyncio.Event().wait()
        elif request.path.startswith("/apis/") and request.path.count("/") == 3:
            await reply.json(DISCOVERY)
        elif request.method == "PATCH":
            await self._patch(json.loads(request.body), reply)
        elif last == "desk-1" and "scheduledmachines" in request.path:
            await reply.json(self.machine)
        elif last.endswith("s") and "namespaces" not in request.path:
            items = [self.machine] if last == "scheduledmachines" else []
            await reply.json({"metadata": {"resourceVersion": "10"}, "items": items})
        elif last == "desk-1" and self.refused:
            self.refused -= 1
            await reply.status(403, "Forbidden")
        else:
            await reply.status(404, "NotFound")

    async def _patch(self, patch: dict[str, Any], reply: Reply) -> None:
        version = patch["metadata"]["resourceVersion"]
        self.patches.put_nowait((self.clock.monotonic(), version))
        if version != self.machine["metadata"]["resourceVersion"]:
            await reply.status(409, "Conflict")
            return
        self.touch()
        self.machine["metadata"] |= {
            "finalizers": patch["metadata"].get("finalizers", self.machine["metadata"]["finalizers"])
        }
        self.machine |= {"status": patch["status"]} if "status" in patch else {}
        if self.edits:
            self.edits -= 1
            self.machine["metadata"] |= {"generation": self.machine["metadata"]["generation"] + 1}
        await reply.json(self.machine)

    def touch(self) -> None:
        """Change the machine without an event."""
        metadata = self.machine["metadata"]
        self.machine = {
            **self.machine,
            "metadata": {**metadata, "resourceVersion": str(int(metadata["resourceVersion"]) + 20)},
        }


@asynccontextmanager
async def controlling(serving: Server, **options: Any) -> AsyncIterator[None]:
    async with scripted(serving) as server, connected(server) as gateway:
        tasks = [
            asyncio.ensure_future(MachineController(gateway, serving.clock, **options).run(no_election)),
            asyncio.ensure_future(_let_time_pass(serving.clock)),
        ]
        try:
            yield
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)


async def _let_time_pass(clock: FakeClock) -> None:
    while True:
        await asyncio.sleep(0.002)
        clock.advance(0.1)


@pytest.mark.quick(0)
def test_first_reads_delay_a_machine_by_five_seconds_once() -> None:
    async def scenario() -> None:
        serving = Server(FakeClock(NOON), silent="clusters")
        async with controlling(serving):
            finalizer, _ = await serving.patches.get()
            status, _ = await serving.patches.get()
            assert finalizer >= 5
            assert status - finalizer < 3

    run(scenario())


@pytest.mark.quick(0)
def test_outdated_status_write_is_decided_again() -> None:
    """The watch has not reported the other write yet."""

    async def scenario() -> None:
        serving = Server(FakeClock(NOON), FINALIZER, silent="clusters")
        async with controlling(serving):
            await serving.read.wait()
            serving.touch()
            versions = [(await serving.patches.get())[1] for _ in range(2)]
            assert versions == ["5", "25"]

    run(scenario())


@pytest.mark.quick(0)
def test_machine_that_changes_at_every_step_is_not_forgotten() -> None:
    """There are more edits than steps that a worker takes in a row for one machine."""

    async def scenario() -> None:
        serving = Server(FakeClock(NOON), FINALIZER, edits=20)
        async with controlling(serving):
            for _ in range(21):
                await serving.patches.get()
        assert serving.machine["status"]["observedGeneration"] == 21

    run(scenario())


@pytest.mark.slow
def test_failed_live_read_is_repeated_without_an_event() -> None:
    """The removal waits for a live read that shows that the objects are gone.

    No event reports when that read will succeed.
    """

    async def scenario() -> None:
        serving = Server(FakeClock(NOON), FINALIZER, refused=30)
        serving.machine["metadata"]["deletionTimestamp"] = "2026-03-02T11:59:00Z"
        async with controlling(serving):
            while serving.machine["metadata"]["finalizers"]:
                await serving.patches.get()
            assert serving.refused == 0

    run(scenario())


@pytest.mark.parametrize(("allowed", "refused"), [(DEFAULT_GROUPS, True), (OWN_GROUPS, False)])
def test_machine_is_created_only_from_allowed_api_groups(allowed: AllowedGroups, refused: bool) -> None:
    """The schema accepts every group. The status shows whether the spec counts as valid."""

    async def scenario() -> None:
        server = Server(FakeClock(NOON), FINALIZER)
        server.machine["spec"]["infrastructureSpec"]["apiVersion"] = "infra.example.com/v1"
        async with controlling(server, allowed=allowed):
            await server.patches.get()
            while "status" not in server.machine:
                await server.patches.get()
        conditions = {entry["type"]: entry for entry in server.machine["status"]["conditions"]}
        message = conditions["ReferencesValid"]["message"]
        assert ("spec.infrastructureSpec.apiVersion" in message) is refused, message

    run(scenario())
