"""Run the real controllers on the sandbox's cluster."""

import asyncio
import contextlib
import os
import tempfile
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Final

import attrs
import click

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.manager import Controller, no_election
from fivespot.cli.sandbox.apiserver.errors import Refused
from fivespot.cli.sandbox.local_cluster.cluster import Cluster, cluster, run_stand_ins
from fivespot.cli.sandbox.local_cluster.virtual_time import VirtualClock
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.policy import Policy
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.delays import Delays
from fivespot.core.library.simulation.plain_nodes import by_node, owner_from_status
from fivespot.core.library.simulation.prerequisites import missing_objects
from fivespot.core.names import SYSTEM_NAMESPACE
from fivespot.core.provider.kinds import PROVIDER_KINDS

_BEGIN: Final = datetime.min.replace(tzinfo=UTC)
_POLICY: Final = Policy(agent_silent_after=None)
"""The stand-in for node agents renews no heartbeat."""
_SYSTEM_NAMESPACE_MANIFEST: Final = {
    "apiVersion": "v1",
    "kind": "Namespace",
    "metadata": {"name": SYSTEM_NAMESPACE},
}


@attrs.frozen(kw_only=True)
class Manifests:
    """The objects that are applied to a new sandbox.

    Attributes:
        documents: all objects of the files.
        allowed: the API groups of the objects that machines may embed.
    """

    fleet: Fleet
    documents: Sequence[Mapping[str, Any]]
    allowed: AllowedGroups


@attrs.frozen(kw_only=True)
class Sandbox:
    """A cluster with running controllers.

    Attributes:
        gateway: an API client for all but the controllers, such as the live table.
        created: the objects that the sandbox has added, because the manifests need them but lack them.
        skipped: objects whose kind the server does not serve.
        failed: a future that raises the exception of a controller that fails.
    """

    cluster: Cluster
    gateway: Gateway
    kubeconfig: Path
    created: Sequence[Mapping[str, Any]]
    skipped: Sequence[Mapping[str, Any]]
    failed: asyncio.Future[None]


@contextlib.asynccontextmanager
async def sandbox(
    clock: VirtualClock, manifests: Manifests, kubeconfig: Path | None, delays: Delays
) -> AsyncIterator[Sandbox]:
    """Apply the manifests to a new cluster, and run the controllers during the block.

    `kubeconfig` is the file to write; None for a temporary one. It is deleted at the end.
    """
    async with cluster(clock) as api_cluster:
        api_cluster.serve_kinds(manifests.documents, manifests.allowed)
        created = missing_objects(manifests.fleet, manifests.documents, api_cluster.kubeconfig)
        api_cluster.apply([_SYSTEM_NAMESPACE_MANIFEST, *created])
        try:
            skipped = api_cluster.apply(manifests.documents)
        except Refused as refused:
            raise click.ClickException(refused.status["message"]) from refused
        with _private_file(kubeconfig, api_cluster.kubeconfig) as file:
            async with (
                await Gateway.connect(kubeconfig=file) as gateway,
                await Gateway.connect(kubeconfig=file) as other_client,
            ):
                controllers_task = asyncio.ensure_future(
                    _run_controllers(api_cluster, gateway, other_client, clock, manifests, delays)
                )
                try:
                    yield Sandbox(
                        cluster=api_cluster,
                        gateway=other_client,
                        kubeconfig=file,
                        created=created,
                        skipped=skipped,
                        failed=controllers_task,
                    )
                finally:
                    controllers_task.cancel()
                    await asyncio.gather(controllers_task, return_exceptions=True)


async def _run_controllers(
    api_cluster: Cluster,
    gateway: Gateway,
    other_client: Gateway,
    clock: VirtualClock,
    manifests: Manifests,
    delays: Delays,
) -> None:
    # No periodic resync: a virtual week would have a thousand resyncs, and spend most of its time on them.
    controllers: list[Controller] = [
        MachineController(
            gateway, clock, policy=_POLICY, allowed=manifests.allowed, allow_local_child=True, resync=None
        ),
        # The user chooses the sandbox's time, so the providers must trust the clock at any date.
        *(
            ProviderController(gateway, clock, kind, clock_trusted_from=_BEGIN, resync=None)
            for kind in PROVIDER_KINDS
        ),
    ]
    # Each plain Node gets a simulated owner, who starts as the status of the Node's machine says. If several
    # machines name one Node, take the first machine, because only that one gets the Node.
    first_machines = (first.view for first, *_ in by_node(manifests.fleet.machines))
    owners = {machine.intent.node_name: owner_from_status(machine, clock.now()) for machine in first_machines}
    async with asyncio.TaskGroup() as group:
        for controller in controllers:
            group.create_task(controller.run(no_election))
        group.create_task(run_stand_ins(other_client, clock, delays, owners, api_cluster.server.real_agents))


@contextlib.contextmanager
def _private_file(file: Path | None, text: str) -> Iterator[Path]:
    """An existing file is refused, so that no real kubeconfig is lost."""
    with contextlib.ExitStack() as stack:
        if file is None:
            file = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="5spot-"))) / "kubeconfig"
        try:
            handle = os.open(file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        except FileExistsError as error:
            raise click.ClickException(
                f"{file} exists; name a new file with --write-kubeconfig, "
                "or delete it if a killed sandbox left it"
            ) from error
        except OSError as error:
            raise click.FileError(str(file), error.strerror or str(error)) from error
        stack.callback(file.unlink, missing_ok=True)
        with os.fdopen(handle, "w", encoding="utf-8") as opened:
            opened.write(text)
        yield file
