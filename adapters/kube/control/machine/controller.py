"""Builds the queues, watches and reconcilers of the controller, and runs them."""

import logging
from collections.abc import Awaitable, Callable, Mapping
from datetime import timedelta
from typing import Final

from fivespot.adapters.clock import close_despite_cancellation
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.control.machine.deletions_first import DeletionsFirst
from fivespot.adapters.kube.control.machine.idle_work import IdleWork
from fivespot.adapters.kube.control.machine.later_reports import LaterReports
from fivespot.adapters.kube.control.machine.live_reads import LiveReads
from fivespot.adapters.kube.control.machine.observe import CacheObserver
from fivespot.adapters.kube.control.machine.perform import KubePerformer
from fivespot.adapters.kube.control.machine.pool_publisher import PoolPublisher
from fivespot.adapters.kube.control.machine.slots import Slots
from fivespot.adapters.kube.control.machine.status import KubeStatusWriter
from fivespot.adapters.kube.control.machine.watch_router import WatchRouter
from fivespot.adapters.kube.control.streams import CAPI_MACHINES, CLUSTERS, MACHINES, machines_stream
from fivespot.adapters.kube.runtime.controller import RESYNC_SECONDS, WorkerLoop
from fivespot.adapters.kube.runtime.election.lease import Record
from fivespot.adapters.telemetry.fleet import FleetGauges
from fivespot.adapters.telemetry.health import Check
from fivespot.adapters.telemetry.metrics import ERROR, OK, OUTDATED, Metrics
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.decision.actions import Event
from fivespot.core.decision.lending import must_leave_now, owner_waits
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.names import FIELD_MANAGER
from fivespot.core.ports import Clock
from fivespot.core.reconcile.caps import Caps, Stage
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.outcome import StepFailed
from fivespot.core.reconcile.reconciler import Reconciler
from fivespot.core.reconcile.record_memory import Recording, Takeover
from fivespot.core.reconcile.result import Progress, Result
from fivespot.core.reconcile.urgency import Urgency

_LOG: Final = logging.getLogger(__name__)
_URGENT_WORKERS: Final = 128
"""Workers for urgent machines only. A slow cluster holds each for 7 s, and a floor may leave at once."""
_STOP_WORKERS: Final = 8
_RESULT_LABELS: Final = {
    Progress.DONE: OK,
    Progress.WAITING: OUTDATED,
    Progress.OUTDATED: OUTDATED,
    Progress.FAILED: ERROR,
}


class MachineController:
    """Reconciles every ScheduledMachine of a management cluster. Nothing runs before `run`.

    Args:
        allowed: the API groups of the objects that a spec may embed.
        allow_local_child: whether a child cluster may have a local address.
        workers: the number of ordinary workers. Urgent machines have more of their own.
        caps: the limits on machines that join, or drain, at the same time.
        resync: see `WorkerLoop`.
        keeps_records: whether to keep `status.record`, the data of `5spot history`, and past reclaims.
    """

    def __init__(
        self,
        gateway: Gateway,
        clock: Clock,
        *,
        policy: Policy = DEFAULT_POLICY,
        allowed: AllowedGroups = DEFAULT_GROUPS,
        allow_local_child: bool = False,
        workers: int = 8,
        caps: Mapping[Stage, Caps] | None = None,
        metrics: Metrics | None = None,
        resync: float | None = RESYNC_SECONDS,
        keeps_records: bool = True,
    ) -> None:
        self._gateway = gateway
        self._metrics = metrics or Metrics()
        self._clock = clock
        self._policy = policy
        self._keeps_records = keeps_records
        self._machines = machines_stream(allowed)
        self._views: dict[str, MachineView] = {}
        self._memory: dict[str, Memory] = {}
        self._loop = WorkerLoop(
            gateway,
            clock,
            self._metrics,
            name="machines",
            reporter=FIELD_MANAGER,
            keys=self._views,
            workers={Urgency.NOW: _URGENT_WORKERS, Urgency.ROUTINE: workers},
            resync=resync,
            log_fields=lambda key: {"machine": key},
            urgency=self._urgency,
            on_change=self._changed,
            on_result=self._count,
        )
        # This loop ends pods at once for a waiting owner. It has its own workers, because all workers of
        # `_loop` may hang in requests to the management cluster.
        self._stop_work_loop = WorkerLoop(
            gateway,
            clock,
            self._metrics,
            name="stop-work",
            reporter=FIELD_MANAGER,
            keys=self._views,
            workers={Urgency.NOW: _STOP_WORKERS},
            resync=None,
            log_fields=lambda key: {"machine": key},
            urgency=lambda _: Urgency.NOW,
        )
        self._slots = Slots(caps or {}, policy, clock, lambda key: self._loop.enqueue([key]))
        self._dry_runs = IdleWork("dry run", clock, self._loop.wait_until_quiet)
        self._records = IdleWork("write of status.record", clock, self._loop.wait_until_quiet)
        self._reports = LaterReports(clock, self._loop.enqueue)
        self._deletions = DeletionsFirst(gateway.gate, self._loop.enqueue)
        self._router = WatchRouter(
            gateway,
            clock,
            self._metrics,
            loop=self._loop,
            slots=self._slots,
            views=self._views,
            memory=self._memory,
            allow_local_child=allow_local_child,
            wait_for_deletions=self._deletions.wait_for_turn,
        )
        self._watches = self._router.watches
        self._children = self._router.children
        self._gauges = FleetGauges(self._views, self._memory, clock)
        self._metrics.add_gauges(*self._gauges.states())

    async def run(self, wait_to_lead: Callable[[], Awaitable[object]]) -> None:
        """Start the watches, await `wait_to_lead()`, then reconcile until `stop` is called.

        `wait_to_lead` may return the Lease as the previous leader has left it. For each machine's
        `status.record`, the time since its last renewal is an outage.

        Raises:
            LeadershipLost: this process may not write any more.
            KindNotServed: the ScheduledMachine CRD is not installed.
        """
        resource = await self._gateway.resolve(MACHINES.group, MACHINES.kind, MACHINES.version)

        def reconcile(key: str, *, urgent: bool) -> Awaitable[Result]:
            reconciler = reserved if urgent else ordinary
            return reconciler.reconcile(key, self._views[key], self._memory.setdefault(key, Memory()))

        def stop_work(key: str, **_: bool) -> Awaitable[Result]:
            # The loop passes `urgent`, which is always true here: it has only urgent workers.
            return reserved.stop_work(self._views[key], self._memory.setdefault(key, Memory()))

        async def check_spec(key: str) -> bool:
            """Requeue the machine after the dry run, to report the result."""
            if key in self._views and key in self._memory:
                await ordinary.check_spec(self._views[key], self._memory[key])
                self._loop.enqueue([key], self._router.urgency(key, changed=False))
            return True

        async def write_record(key: str) -> bool:
            is_gone = key not in self._views or key not in self._memory
            return is_gone or await ordinary.write_record(self._views[key], self._memory[key])

        self._watches.want("controller", [self._machines])
        try:
            previous_lease = await wait_to_lead()
            recording = Recording(is_on=self._keeps_records, takeover=self._takeover_of(previous_lease))
            ordinary = self._reconciler(resource, recording, urgent=False)
            reserved = self._reconciler(resource, recording, urgent=True)
            self._gauges.leading = True
            # The previous leader may have recreated objects that our watches last saw deleted.
            self._watches.forget_deletions()
            # Now leader: requeue all cached machines, at a lower priority than machines that change now.
            for key in self._views:
                self._loop.enqueue([key], self._router.urgency(key, changed=False))
            await self._loop.run(
                reconcile,
                self._slots.run,
                self._reports.run,
                PoolPublisher(self._router, self._views, self._clock, self._gateway.gate).run,
                lambda: self._dry_runs.run(check_spec),
                lambda: self._records.run(write_record),
                lambda: self._stop_work_loop.run(stop_work),
            )
        finally:
            await close_despite_cancellation(self._deletions.close, self._watches.close, self._children.close)

    def stop(self) -> None:
        """Start no new reconcile. `run` returns when those in progress have ended."""
        self._loop.stop()
        self._stop_work_loop.stop()

    def checks(self) -> list[Check]:
        """Return the readiness checks: the watches of the management cluster. Child clusters do not count."""
        return self._watches.checks(required=(MACHINES, CLUSTERS, CAPI_MACHINES))

    def machines(self) -> list[MachineView]:
        """Return the cached machines. After `run`, these are the last ones seen."""
        return list(self._views.values())

    def _takeover_of(self, lease: object) -> Takeover | None:
        if not isinstance(lease, Record) or lease.renewed is None:
            return None
        return Takeover(self._clock.now(), lease.acquired, lease.renewed, timedelta(seconds=lease.duration))

    def _changed(self, key: str) -> None:
        """If a changed machine's pods may have to stop at once, expect that, and tell `_stop_work_loop`."""
        view = self._views[key]
        memory = self._memory.get(key)
        if memory is not None and memory.owner_waits_since is not None:
            # The request or kill switch is already known. The ordinary reconcile first has `HEAD_START`
            # seconds to end the pods. After that, a timer enqueues the key.
            must_stop_pods = memory.head_start_is_over
        else:
            must_stop_pods = self._may_have_to_leave_now(view)
            if must_stop_pods and self._urgency(key) is Urgency.NOW:
                self._deletions.expect(key)
        if must_stop_pods:
            self._stop_work_loop.enqueue([key])

    def _may_have_to_leave_now(self, view: MachineView) -> bool:
        """A false alarm is harmless, because `stop_work` checks again."""
        node = self._router.node_of(view) if view.intent.reclaim_enabled else None
        # The kill switch of another machine with the same host applies, too.
        view_with_host_kill_switch = self._router.hosts.with_kill_switch(view)
        return must_leave_now(view.status, asked=owner_waits(view_with_host_kill_switch, node))

    def _urgency(self, key: str) -> Urgency:
        """`_loop` gets this method instead of the router's, because it is built before `_router` exists."""
        return self._router.urgency(key)

    def _reconciler(self, resource: Resource, recording: Recording, *, urgent: bool) -> Reconciler:
        gateway = self._gateway
        clock = self._clock
        metrics = self._metrics
        return Reconciler(
            observer=CacheObserver(
                watches=self._watches,
                children=self._children,
                live=LiveReads(gateway, self._watches, self._children, clock, urgent=urgent),
                clock=clock,
                same_host=self._router.hosts.other_with_same_host,
            ),
            performer=KubePerformer(
                gateway,
                self._watches,
                self._children,
                resource,
                metrics,
                urgent=urgent,
                policy=self._policy,
                monotonic=clock.monotonic,
            ),
            writer=KubeStatusWriter(
                gateway,
                clock,
                metrics,
                resource=resource,
                router=self._router,
                events=self._loop.events,
                urgent=urgent,
            ),
            hosts=self._router.hosts,
            slots=self._slots,
            clock=clock,
            policy=self._policy,
            metrics=metrics,
            check_later=self._dry_runs.add,
            record_later=self._records.add,
            probe_cluster=self._children.probe,
            warn=self._warn,
            created=self._reports.created,
            postpones_status=self._reports.waits,
            finish_deletions=self._deletions.finish,
            yields_to_deletions=self._deletions.postpones,
            is_rerun_queued=self._loop.dirty,
            fleet_size=self._views.__len__,
            recording=recording,
            urgent=urgent,
        )

    def _warn(self, view: MachineView, event: Event) -> None:
        _LOG.warning("%s: %s", event.reason, event.message, extra={"machine": view.metadata.key})
        self._loop.events.record(view.metadata, SCHEDULED_MACHINE.api_version, SCHEDULED_MACHINE.name, event)

    def _count(self, key: str, result: Result, seconds: float) -> None:
        if (error := result.error) is not None:
            self._metrics.count_reconcile_error(
                error.reason if isinstance(error, StepFailed) else type(error).__name__
            )
        if (view := self._views.get(key)) is not None:
            self._metrics.record_reconcile(view.status.phase, _RESULT_LABELS[result.progress], seconds)
