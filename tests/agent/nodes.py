"""An API server with the Node of this host, and an agent for it."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractContextManager, asynccontextmanager
from datetime import UTC, datetime, timedelta
from itertools import groupby
from pathlib import Path
from typing import Any

import attrs

from fivespot.core.agent.node import HostIdentity
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    AGENT_LABEL,
    CLAIMED_BY_ANNOTATION,
    CLOSED_TAINT,
    CONSENT_LABEL,
    LENT_SINCE,
    RECLAIM_REASON,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
)
from fivespot.core.times.instant import format_instant
from tests.agent.running import AGENT, RunningAgent, agent
from tests.agent.stepped import HostClocks, SteppedAgent
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.faultyapi.faults import Answer
from tests.support.faultyapi.server import WRITES

HOST = HostIdentity(machine_id="m1", system_uuid="ABC", boot_id="b1")
NO_NODE = Answer(404, "NotFound", details={"name": "desk-7", "kind": "nodes"})
ANNOTATIONS = (RECLAIM_REQUESTED, RECLAIM_REASON, RECLAIM_REQUESTED_AT)


def node(name: str = "desk-7", host: HostIdentity = HOST, **annotations: str) -> dict[str, Any]:
    """The Node of a host, as its kubelet writes it."""
    info = {"machineID": host.machine_id, "systemUUID": host.system_uuid, "bootID": host.boot_id}
    return {"metadata": {"name": name, "annotations": annotations}, "status": {"nodeInfo": info}}


@attrs.define
class Scene:
    """A fake API server, and the agent under test."""

    api: FakeApi
    kubeconfig: Path
    stepped: SteppedAgent
    clock: HostClocks

    def restart(self, **settings: Any) -> SteppedAgent:
        """Replace the agent in this process by a new one."""
        self.stepped.close()
        self.stepped = SteppedAgent(
            self.kubeconfig.parent, self.clock, **{"expected_identity": HOST, **settings}
        )
        return self.stepped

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

    async def sync(self) -> bool:
        """Let the agent sync with the Node. Return whether that needs no retry."""
        return await asyncio.to_thread(self.stepped.sync)

    async def ask(self, question: str, *ids: int) -> tuple[bool, str]:
        """Return the agent's answer to a user with this uid and these groups."""
        return await asyncio.to_thread(self.stepped.ask, question, *ids)

    def annotations(self, name: str = "desk-7") -> dict[str, str]:
        """The annotations of a Node, without its claim."""
        found: dict[str, str] = self.stored(name)["metadata"].get("annotations") or {}
        return {key: text for key, text in found.items() if key != CLAIMED_BY_ANNOTATION}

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
        """How many patches the server got, without immediate repeats.

        On a busy machine, a response can take over a second. The agent then sends the same patch again.
        """
        requests = groupby((entry.asked.verb, entry.body_hash) for entry in self.api.audit)
        return sum(verb in WRITES for (verb, _), _ in requests)


@asynccontextmanager
async def scene(folder: Path, **settings: Any) -> AsyncIterator[Scene]:
    """A server with the Node desk-7, and an agent that has not asked yet."""
    async with fake_api(tls=True) as api:
        api.create("v1", "nodes", node())
        kubeconfig = folder / "kubeconfig"
        kubeconfig.write_text(api.kubeconfig())
        stepped = SteppedAgent(folder, **{"expected_identity": HOST, **settings})
        made = Scene(api, kubeconfig, stepped, stepped.clock)
        try:
            yield made
        finally:
            made.stepped.close()


def run(story: Callable[[Scene], Awaitable[None]], folder: Path, **options: Any) -> None:
    """Run a story in a scene of its own."""

    async def main() -> None:
        async with scene(folder, **options) as made:
            await story(made)

    asyncio.run(main())


def words(scene: Scene) -> list[str]:
    return scene.annotations().get(AGENT_HEARTBEAT, "").split()[1:-1]


def close(scene: Scene, **annotations: str) -> None:
    """Let the Node be old and claimed, have the taint and the agent's label, and only these annotations."""
    stored = scene.api.world.store.get("nodes", ("", "desk-7"))
    assert isinstance(stored, dict)
    stored["spec"] = {"taints": [{"key": CLOSED_TAINT, "effect": "NoSchedule"}]}
    labels = {AGENT_LABEL: "enabled", CONSENT_LABEL: "default"}
    scene.set_age(10**6, labels=labels, annotations={CLAIMED_BY_ANNOTATION: "default/desk-7", **annotations})


def lend(scene: Scene, ago: float = 0, **annotations: str) -> None:
    """Begin a loan. Before the opening and during a drain, the Node looks like this."""
    close(scene, **{LENT_SINCE: format_instant(datetime.now(UTC) - timedelta(seconds=ago))}, **annotations)


def delete_node(scene: Scene) -> None:
    scene.api.world.store.remove("nodes", ("", "desk-7"))


def register(scene: Scene) -> None:
    scene.api.create("v1", "nodes", node())
    scene.set_age(0)
