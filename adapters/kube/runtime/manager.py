"""Runs the controllers of a process: leader election, readiness, and the order of start and shutdown."""

import asyncio
import logging
import os
import secrets
import socket
from collections.abc import Awaitable, Callable, Sequence
from typing import Protocol

import attrs

from fivespot._version import VERSION
from fivespot.adapters.clock import BootClock, cancel_and_wait
from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.election.elector import Elector
from fivespot.adapters.kube.runtime.election.installations import OtherInstallations
from fivespot.adapters.telemetry.health import Check
from fivespot.adapters.telemetry.metrics import Metrics, Sample, State
from fivespot.core.ports import Clock
from fivespot.core.times.zones import tzdata_version

_LOG = logging.getLogger(__name__)
_REACHED_SECONDS = 30.0
"""Seconds after its last byte for which the server counts as reachable. Then /readyz sends it a request."""
_PROBE_SECONDS = 5.0
FINISH_SECONDS = 5.0
"""Seconds at shutdown for the reconciles that are in flight. After that, they are cancelled."""


class Controller(Protocol):
    """A controller that acts only while this process leads."""

    async def run(self, wait_to_lead: Callable[[], Awaitable[object]]) -> None:
        """Fill the caches, await `wait_to_lead()`, and reconcile until `stop` is called."""

    def stop(self) -> None:
        """Start no more reconciles. `run` returns when those in flight have finished."""

    def checks(self) -> list[Check]:
        """Return the checks that have to pass for the process to be ready; none before the watches start."""


@attrs.frozen(kw_only=True)
class Election:
    """How the replicas of a process choose their leader.

    Attributes:
        enabled: False if there is only one process.
        name: the name of the Lease; None for the command's default.
        namespace: the namespace of the Lease.
    """

    enabled: bool
    name: str | None
    namespace: str
    timing: Timing


def identity() -> str:
    """Return our identity: OPERATOR_INSTANCE_ID, else POD_NAME, else the host name; and a random suffix.

    Without the suffix it would not be unique: a restarted container keeps the name of its pod, and a
    Deployment may give all its pods the same OPERATOR_INSTANCE_ID.
    """
    named = os.environ.get("OPERATOR_INSTANCE_ID") or os.environ.get("POD_NAME") or socket.gethostname()
    return f"{named}_{secrets.token_hex(4)}"


@attrs.define
class Process:
    """The objects that the controllers of a process share.

    Attributes:
        gateway: the client for the management cluster.
        stop: set when the process gets a signal to end.
        clock: the clock for the election. It must advance while the machine is suspended.
        identity: the holder's name in the Lease. It stays when the process restarts its controllers.
        controllers: the controllers that `lead` runs.
        is_main: False for a second component in the process. The first adds the metrics of the whole process,
            such as `is_leader`.
    """

    gateway: Gateway
    stop: asyncio.Event
    metrics: Metrics
    clock: Clock = attrs.field(factory=BootClock)
    identity: str = attrs.field(factory=identity)
    controllers: list[Controller] = attrs.field(factory=list)
    is_main: bool = True


async def lead(
    process: Process,
    controllers: Sequence[Controller],
    *,
    election: Election,
    default_name: str,
    finish_timeout: float = FINISH_SECONDS,
    component: str = "controller",
) -> None:
    """Run controllers while this process leads, or at once without election, until `process.stop` is set.

    At shutdown, the reconciles in flight finish, and then the Lease is released. After `finish_timeout`
    seconds, or if a controller fails, the Lease is left to expire: a cancelled request may still apply.

    `default_name` names the Lease if `election` has no name. `component` is a label of the leader metric.

    Raises:
        LeadershipLost: this process led, and no longer does.
        LeaseNamespaceMissing: the Lease's namespace does not exist.
        ExceptionGroup: the errors of the controllers.
    """
    elector = _create_elector(process, election, default_name) if election.enabled else None
    _add_process_metrics(process, component, elector)
    process.controllers += controllers
    wait_to_lead, run_election = _election_steps(process, election, default_name, elector)
    controllers_task = asyncio.ensure_future(_run_all(controllers, wait_to_lead))
    election_task = asyncio.ensure_future(run_election())
    stop_signal = asyncio.ensure_future(process.stop.wait())
    try:
        await asyncio.wait(
            (controllers_task, election_task, stop_signal), return_when=asyncio.FIRST_COMPLETED
        )
        stop_requested = stop_signal.done() and not controllers_task.done()
        # A standby has no reconciles to finish, so its controllers are cancelled at once.
        if stop_requested and (elector is None or elector.leads()):
            for controller in controllers:
                controller.stop()
            await _wait_for_reconciles(controllers_task, election_task, finish_timeout)
    finally:
        controllers_finished = controllers_task.done()  # by themselves, before the cancellation below
        await cancel_and_wait(controllers_task, election_task, stop_signal)
    if not election_task.cancelled():
        election_task.result()  # raises the error that has ended the election
    if controllers_finished:
        controllers_task.result()  # raises if a controller has failed, so that the Lease is not released
        if elector is not None:
            await elector.release()


async def _wait_for_reconciles(
    controllers_task: asyncio.Task[None], election_task: asyncio.Task[object], seconds: float
) -> None:
    await asyncio.wait(
        (controllers_task, election_task), timeout=seconds, return_when=asyncio.FIRST_COMPLETED
    )
    if not controllers_task.done():
        _LOG.warning(
            "cancelled reconciles that did not finish in time; the Lease was not released, "
            "and a standby takes over when it expires"
        )


def _add_process_metrics(process: Process, component: str, elector: Elector | None) -> None:
    def leader_samples(*labels: str) -> list[Sample]:
        return [Sample(labels, elector is None or elector.leads())]

    text = "1 if this process leads its component."
    metrics = process.metrics
    metrics.add_to_shared_gauge(
        component, State("component_leader", text, ("component",), lambda: leader_samples(component))
    )
    if process.is_main:
        metrics.info("controller", "This process.", {"version": VERSION, "instance_id": process.identity})
        metrics.info("tzdata", "The time zone data in use.", {"version": tzdata_version()})
        metrics.add_gauges(State("is_leader", "1 if this process leads.", (), leader_samples))


def _create_elector(process: Process, election: Election, default_name: str) -> Elector:
    elector = Elector(
        process.gateway.unfenced,
        process.clock,
        identity=process.identity,
        namespace=election.namespace,
        name=election.name or default_name,
        timing=election.timing,
    )
    # Set the fence before the clients of child clusters are created, because they copy it from the gateway.
    process.gateway.fence = elector.seconds_left
    return elector


def _election_steps(
    process: Process, election: Election, default_name: str, elector: Elector | None
) -> tuple[Callable[[], Awaitable[object]], Callable[[], Awaitable[object]]]:
    """Return two functions: one waits until this process leads, the other runs the election.

    Both make sure that no other installation leads at the same time.
    """
    if elector is None:
        return no_election, asyncio.Event().wait
    others = OtherInstallations(
        process.gateway.unfenced,
        process.clock,
        namespace=election.namespace,
        name=election.name or default_name,
        timing=election.timing,
    )

    wants_to_lead = asyncio.Event()

    async def wait_to_lead() -> object:
        wants_to_lead.set()
        previous_lease = await elector.wait_to_lead()
        await others.refuse_second()
        return previous_lease

    async def run_election() -> None:
        # Start only when a controller asks to lead. A controller without its CRD fails before it asks, so
        # no log line of the election distracts from that error.
        await wants_to_lead.wait()
        await others.stand_by()
        await elector.run()

    return wait_to_lead, run_election


async def _run_all(controllers: Sequence[Controller], wait_to_lead: Callable[[], Awaitable[object]]) -> None:
    async with asyncio.TaskGroup() as group:
        for controller in controllers:
            group.create_task(controller.run(wait_to_lead))


async def no_election() -> None:
    """Return at once: without an election, this process always leads."""


async def readiness(process: Process) -> Sequence[Check]:
    """Return the checks of /readyz."""
    checks = [await _check_api_server(process.gateway)]
    by_controller = [controller.checks() for controller in process.controllers]
    # The port is served before the controllers exist, and they have no checks until they watch.
    if not by_controller or not all(by_controller):
        checks.append(Check("start", "the watches have not started yet"))
    return [*checks, *(check for each in by_controller for check in each)]


async def _check_api_server(gateway: Gateway) -> Check:
    """While no object changes, a watch gets data only once a minute. So a silence alone is no failure."""
    if gateway.seconds_since_last_data < _REACHED_SECONDS:
        return Check("api")
    try:
        async with asyncio.timeout(_PROBE_SECONDS):
            await gateway.unfenced.version()
    except (ApiError, TimeoutError) as error:
        return Check("api", str(error) or f"no answer within {_PROBE_SECONDS:g} s")
    return Check("api")
