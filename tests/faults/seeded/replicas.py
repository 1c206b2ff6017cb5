"""The replicas of the controller, as a Deployment keeps them running."""

import asyncio
import itertools
from collections.abc import Mapping

from fivespot.adapters.kube.client.errors import ApiError, KindNotServed, LeadershipLost
from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.election.elector import Elector
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.names import SYSTEM_NAMESPACE
from fivespot.core.reconcile.caps import Caps, Stage
from tests.faults.seeded.random_faults import Fault
from tests.support.site.lab import DOWN_FOR, LEASE, Lab


class Deployment:
    """Replicas that compete for one Lease."""

    def __init__(self, here: Lab, count: int) -> None:
        here.management.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
        names = itertools.count(1)
        self._replicas = [Replica(here, names) for _ in range(count)]
        self.faults = {"the leader is killed": self._kill, "the leader hands over": self._hand_over}

    @property
    def leaders(self) -> list[Replica]:
        """The replicas whose fence lets them write, and that are not shutting down."""
        return [replica for replica in self._replicas if replica.elector and replica.elector.leads()]

    async def _kill(self, _: Fault) -> None:
        for leader in self.leaders:
            leader.kill()

    async def _hand_over(self, _: Fault) -> None:
        for leader in self.leaders:
            leader.hand_over()

    async def stay_down(self, seconds: float) -> None:
        """Kill all replicas, and start none for so long."""
        for replica in self._replicas:
            replica.may_start.clear()
            replica.kill()
        try:
            await asyncio.sleep(seconds)
        finally:
            for replica in self._replicas:
                replica.may_start.set()

    async def aclose(self) -> None:
        await asyncio.gather(*(replica.end() for replica in self._replicas))


class Replica:
    """One replica of a Deployment. Whenever its process ends, a new one starts."""

    def __init__(self, here: Lab, names: itertools.count[int]) -> None:
        self._here = here
        self._names = names
        self.name = ""
        self.started = 0.0
        self.elector: Elector | None = None
        self._work: asyncio.Task[None] | None = None
        self._controller: MachineController | None = None
        self.may_start = asyncio.Event()
        self.may_start.set()
        self._task = asyncio.ensure_future(self._keep())

    async def _keep(self) -> None:
        while True:
            self._work = asyncio.ensure_future(self._live())
            await asyncio.wait([self._work])
            self.elector = None
            error = None if self._work.cancelled() else self._work.exception()
            if error is not None and not _ends_a_process(error):
                raise error
            await asyncio.sleep(DOWN_FOR)
            await self.may_start.wait()

    async def _live(self) -> None:
        self.name = f"replica-{next(self._names)}"
        here = self._here
        self.started, self.metrics = here.clock.monotonic(), Metrics()
        async with here.management.gateway(self.name) as gateway:
            elector = self.elector = Elector(
                gateway.unfenced,
                here.clock,
                identity=self.name,
                namespace=SYSTEM_NAMESPACE,
                name=LEASE,
                timing=Timing(retry_period=4),
            )
            gateway.fence = elector.seconds_left
            # A resync would hide a lost wake-up.
            self._controller = MachineController(
                gateway, here.clock, allow_local_child=True, metrics=self.metrics, resync=None
            )
            electing = asyncio.ensure_future(elector.run())
            working = asyncio.ensure_future(self._controller.run(elector.wait_to_lead))
            try:
                await asyncio.wait([electing, working], return_when=asyncio.FIRST_COMPLETED)
                orderly = working.done() and not working.exception()
            finally:
                for task in (electing, working):
                    task.cancel()
                await asyncio.gather(electing, working, return_exceptions=True)
            if orderly:
                await elector.release()
            for task in (electing, working):
                if not task.cancelled():
                    task.result()

    def kill(self) -> None:
        """End the process as SIGKILL does."""
        if self._work is not None:
            self._work.cancel()

    def hand_over(self) -> None:
        """End the process as SIGTERM does."""
        if self._controller is not None:
            self._controller.stop()
            self.elector = None

    async def end(self) -> None:
        await _end(self._task, self._work)


class SingleReplica:
    """A controller without an election: the renewals of a Lease would take most of the time of a long run.

    Attributes:
        metrics: those of the running process; None while there is none.
    """

    def __init__(self, here: Lab, caps: Mapping[Stage, Caps] | None = None) -> None:
        self._here, self._caps = here, caps
        self.metrics: Metrics | None = None
        self._work: asyncio.Task[None] | None = None
        self._down_until = 0.0
        self._task = asyncio.ensure_future(self._keep())

    async def _keep(self) -> None:
        while True:
            self._work = asyncio.ensure_future(self._live())
            await asyncio.wait([self._work])
            self.metrics = None
            error = None if self._work.cancelled() else self._work.exception()
            if error is not None and not _ends_a_process(error):
                raise error
            await asyncio.sleep(DOWN_FOR)
            while (left := self._down_until - self._here.clock.monotonic()) > 0:  # noqa: ASYNC110
                await asyncio.sleep(left)

    async def _live(self) -> None:
        async with self._here.management.gateway() as gateway:
            self.metrics = Metrics()
            clock, caps = self._here.clock, self._caps
            await MachineController(
                gateway, clock, allow_local_child=True, caps=caps, metrics=self.metrics, resync=None
            ).run(no_election)

    async def stay_down(self, fault: Fault) -> None:
        """End the process as SIGKILL does, and start none while the fault lasts."""
        self._down_until = max(self._down_until, self._here.clock.monotonic() + fault.seconds)
        if self._work is not None:
            self._work.cancel()
        await asyncio.sleep(fault.seconds + DOWN_FOR)

    async def aclose(self) -> None:
        await _end(self._task, self._work)


async def _end(keeping: asyncio.Task[None], work: asyncio.Task[None] | None) -> None:
    """Stop a replica. Fail if it has ended with an unexpected exception."""
    failed = keeping.done()
    keeping.cancel()
    if work is not None:
        work.cancel()
        await asyncio.gather(work, return_exceptions=True)
    await asyncio.gather(keeping, return_exceptions=True)
    assert not failed, keeping.exception()


def _ends_a_process(error: BaseException) -> bool:
    """Whether a process may end with this error: it lost its Lease, or the server refused it at first."""
    if isinstance(error, BaseExceptionGroup):
        return all(map(_ends_a_process, error.exceptions))
    return isinstance(error, LeadershipLost | ApiError | KindNotServed)
