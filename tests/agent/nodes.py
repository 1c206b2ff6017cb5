"""An API server with the Node of this host, and a reporter for it."""

import asyncio
import functools
import io
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractContextManager, asynccontextmanager, closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import attrs

from fivespot.adapters.sandbox.virtual_time import VirtualClock
from fivespot.agent.daemon.effects.node import Reporter
from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import HostIdentity
from fivespot.core.instant import format_instant
from fivespot.core.names import RECLAIM_REASON, RECLAIM_REQUESTED, RECLAIM_REQUESTED_AT
from tests.agent.running import AGENT, RunningAgent, agent
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.faultyapi.faults import Answer

HOST = HostIdentity(machine_id="m1", system_uuid="ABC", boot_id="b1")
NO_UNIT = Path("/nonexistent")
"""In place of the folder of `owner-first`, which this computer may run."""
NO_NODE = Answer(404, "NotFound", details={"name": "desk-7", "kind": "nodes"})
ANNOTATIONS = (RECLAIM_REQUESTED, RECLAIM_REASON, RECLAIM_REQUESTED_AT)


def node(name: str = "desk-7", host: HostIdentity = HOST, **annotations: str) -> dict[str, Any]:
    """The Node of a host, as its kubelet writes it."""
    info = {"machineID": host.machine_id, "systemUUID": host.system_uuid, "bootID": host.boot_id}
    return {"metadata": {"name": name, "annotations": annotations}, "status": {"nodeInfo": info}}


@attrs.define
class Scene:
    """A fake API server, and the reporter under test."""

    api: FakeApi
    kubeconfig: Path
    status: Telemetry
    reporter: Reporter
    clock: VirtualClock

    def agent(
        self, config: str, *options: str, program: Path = AGENT
    ) -> AbstractContextManager[RunningAgent]:
        """Run a whole agent for the Node, with this text as its configuration."""
        path = self.kubeconfig.with_name("reclaim.toml")
        path.write_text(config)
        access = ("--kubeconfig", self.kubeconfig, "--node-name=desk-7", "--skip-host-id-check")
        return agent(path, *access, *options, program=(program,), dry=False)

    def follower(self, *options: str) -> AbstractContextManager[RunningAgent]:
        """Run a whole agent without a list of its own. Its copy of the list is `list_copy`."""
        access = ("--kubeconfig", self.kubeconfig, "--node-name=desk-7", "--skip-host-id-check")
        return agent(None, *access, "--list-copy", self.list_copy, *options, dry=False)

    @property
    def list_copy(self) -> Path:
        """Where an agent keeps the list of its Node."""
        return self.kubeconfig.parent / "state/reclaim.toml"

    def set_age(self, seconds: float, **metadata: Any) -> None:
        """Let the Node be that old."""
        self.change(
            creationTimestamp=format_instant(datetime.now(UTC) - timedelta(seconds=seconds)), **metadata
        )

    async def look(self) -> bool:
        """One pass of the reporter."""
        return await asyncio.to_thread(self.reporter.look)

    def annotations(self, name: str = "desk-7") -> dict[str, str]:
        """The annotations of a Node."""
        found: dict[str, str] = self.stored(name)["metadata"].get("annotations") or {}
        return found

    def stored(self, name: str = "desk-7") -> dict[str, Any]:
        """A Node in the server's store."""
        found = self.api.world.store.get("nodes", ("", name))
        assert found is not None
        return dict(found)

    def change(self, **metadata: Any) -> None:
        """Change the Node, as another client does."""
        found = self.stored()["metadata"]
        found.update(metadata, resourceVersion=f"{found['resourceVersion']}0")

    def patches(self) -> int:
        """How many patches the server got."""
        return len(self.api.writes)


@asynccontextmanager
async def scene(folder: Path, host: HostIdentity | None = HOST) -> AsyncIterator[Scene]:
    """A server with the Node desk-7, and a reporter that has not asked yet."""
    async with fake_api(tls=True) as api:
        api.create("v1", "nodes", node())
        kubeconfig = folder / "kubeconfig"
        kubeconfig.write_text(api.kubeconfig())
        status = Telemetry(as_json=False, stream=io.StringIO())
        client = NodeClient("desk-7", functools.partial(find_access, str(kubeconfig)))
        clock = VirtualClock(datetime.now(UTC))
        with closing(client):
            reporter = Reporter(client, host, status, clock.monotonic, unit=NO_UNIT)
            yield Scene(api, kubeconfig, status, reporter, clock)


def run(story: Callable[[Scene], Awaitable[None]], folder: Path, **options: Any) -> None:
    """Run a story in a scene of its own."""

    async def main() -> None:
        async with scene(folder, **options) as made:
            await story(made)

    asyncio.run(main())
