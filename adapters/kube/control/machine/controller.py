"""The controller of ScheduledMachines: for each machine observe, decide, write the status and act.

Several workers reconcile machines in parallel, but never the same machine twice at once. `core.decision` decides.
"""

import asyncio
import logging
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Mapping
from contextlib import nullcontext
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Conflict, Invalid, LeadershipLost, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.control.machine.children import Child, ChildKey, Children, child_key
from fivespot.adapters.kube.control.machine.observe import Memory, Observer
from fivespot.adapters.kube.control.machine.perform import URGENT_PATIENCE, Outcome, Performer
from fivespot.adapters.kube.control.machine.slots import Slots
from fivespot.adapters.kube.control.streams import (
    AGENT_CONFIGS,
    CAPI_MACHINES,
    CLUSTERS,
    MACHINES,
    NODES,
    machines_stream,
    provider_stream,
    streams_of,
)
from fivespot.adapters.kube.runtime.index import ReverseIndex, Sharing
from fivespot.adapters.kube.runtime.recorder import EventRecorder
from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.adapters.kube.runtime.workqueue import WorkQueue
from fivespot.adapters.telemetry.health import Check
from fivespot.adapters.telemetry.metrics import ERROR, OK, OUTDATED, Metrics, Sample, State
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.api.codec import encode
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.api.scheduled_machine import ScheduledMachineStatus
from fivespot.core.decision.actions import Decision
from fivespot.core.decision.caps import Caps, Stage, begins
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Known, Present, Unknown, value_of
from fivespot.core.decision.observation import (
    Failure,
    MachineView,
    Observation,
    Slot,
    machine_named_by,
    names_of,
)
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.decision.reading import read_status
from fivespot.core.decision.status.metrics import reclaim_times, tally
from fivespot.core.decision.status.pruned import Pruned, lost_fields, status_refused
from fivespot.core.decision.urgency import Urgency, urgency_of
from fivespot.core.names import AGENT_CONFIG_PREFIX, FIELD_MANAGER
from fivespot.core.ports import Clock

_LOG: Final = logging.getLogger(__name__)
_QUEUE: Final = "machines"
_CONFIRMATIONS: Final = 4
_URGENT_WORKERS: Final = 8
"""Workers that take only urgent machines, so that these do not wait for other work. With 1, twenty reclaims at once take half as long again."""
_STEPS: Final = 8
"""Steps that a machine takes in a row before other machines get their turn."""
_PATIENCE: Final = 5.0
"""Seconds to wait for the first answer of a watch or a child cluster, before deciding without it."""
_BLOCKED_AT_LEAST: Final = 0.5
_BLOCKED_AT_MOST: Final = 10.0
"""Seconds between retries of an eviction that a PodDisruptionBudget refuses. No event says when it would be allowed."""


class MachineController:
    """Reconciles every ScheduledMachine of a management cluster."""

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
    ) -> None:
        self._gateway = gateway
        self._metrics = metrics or Metrics()
        self._clock = clock
        self._policy = policy
        self._machines = machines_stream(allowed)
        self._workers = workers
        self._queue: WorkQueue[str] = WorkQueue(
            clock, urgency=self._urgency, waited=lambda seconds: self._metrics.waited(_QUEUE, seconds)
        )
        self._views: dict[str, MachineView] = {}
        self._memory: dict[str, Memory] = {}
        self._by_provider: ReverseIndex[str, tuple[WatchSpec[Any], str, str]] = ReverseIndex()
        self._by_cluster: ReverseIndex[str, tuple[str, str]] = ReverseIndex()
        self._hosts: Sharing[str] = Sharing()
        self._by_node: ReverseIndex[str, tuple[ChildKey, str]] = ReverseIndex()
        self._watches = Watches(
            gateway,
            clock,
            on_change=self._changed,
            on_state=lambda _stream, users: self._enqueue(users),
            metrics=self._metrics,
        )
        self._children = Children(
            gateway,
            clock,
            allow_local=allow_local_child,
            on_change=self._child_changed,
            on_state=lambda _key, users: self._enqueue(users),
            metrics=self._metrics,
        )
        self._slots = Slots(caps or {}, policy, clock, lambda key: self._enqueue((key,)))
        self._observers = {
            urgent: Observer(gateway, self._watches, self._children, clock, urgent=urgent)
            for urgent in (False, True)
        }
        self._events = EventRecorder(
            gateway, clock, FIELD_MANAGER, on_dropped=self._metrics.event_dropped, turn=self._queue.quiet
        )
        self._metrics.watch_queue(_QUEUE, self._queue.__len__)
        self._metrics.watch_state(
            State("machines_by_phase", "Number of machines, by phase.", ("phase",), self._by_phase),
            State("machines_active", "Number of machines that are ready.", (), self._active),
            State("held_verdicts", "Number of machines whose provider cannot be read now.", (), self._held),
        )

    async def run(self, won: Callable[[], Awaitable[object]]) -> None:
        """Start the watches, wait until `won()` returns, then reconcile until `stop` is called.

        Raises:
            LeadershipLost: this process may not write any more.
            KindNotServed: the ScheduledMachine CRD is not installed.
        """
        resource = await self._gateway.resolve(MACHINES.group, MACHINES.kind, MACHINES.version)
        performers = {
            urgent: Performer(
                self._gateway, self._watches, self._children, resource, self._metrics, urgent=urgent
            )
            for urgent in (False, True)
        }
        self._watches.want("controller", [self._machines])
        try:
            await won()
            self._watches.forget_deletions()
            # Now leader: requeue all cached machines, at a lower priority than machines that change now.
            for key in self._views:
                self._queue.add(key, self._urgency(key, changed=False))
            async with asyncio.TaskGroup() as group:
                telling = group.create_task(self._events.run(), name="events")
                dealing = group.create_task(self._slots.run(), name="slots")
                least = [*[Urgency.NOW] * _URGENT_WORKERS, *[Urgency.ROUTINE] * self._workers]
                workers = [
                    group.create_task(self._work(resource, performers, urgency), name=f"worker {number}")
                    for number, urgency in enumerate(least)
                ]
                await asyncio.wait(workers)
                await self._events.finish()
                telling.cancel()
                dealing.cancel()
        finally:
            await self._watches.close()
            await self._children.close()

    def stop(self) -> None:
        """Start no new reconcile. `run` returns when those in progress have ended."""
        self._queue.close()
        self._events.stop()

    def checks(self) -> list[Check]:
        """Return the readiness checks: the watches of the management cluster. Child clusters do not count."""
        return self._watches.checks(required=(MACHINES, CLUSTERS, CAPI_MACHINES))

    # Metrics

    def _by_phase(self) -> Iterable[Sample]:
        counted = Counter(view.status.phase for view in self._views.values())
        return [Sample((phase.value,), counted[phase.value]) for phase in Phase]

    def _active(self) -> Iterable[Sample]:
        return [Sample((), sum(view.status.ready is True for view in self._views.values()))]

    def _held(self) -> Iterable[Sample]:
        answers = (view.status.spot_schedule for view in self._views.values())
        return [Sample((), sum(answer is not None and answer.resolved is False for answer in answers))]

    # Changes that the watches report

    def _urgency(self, key: str, *, changed: bool = True) -> Urgency:
        if (view := self._views.get(key)) is None:
            return Urgency.ROUTINE
        child = self._children.get(child_key(view))
        node = child.node_of(view) if isinstance(child, Child) else None
        created, released = self._capi_machine(view)
        return urgency_of(view, node, changed=changed, created=created, released=released)

    def _capi_machine(self, view: MachineView) -> tuple[bool, bool]:
        """Return whether the CAPI Machine exists, and whether it is being deleted or was."""
        machines, meta = self._watches.reflector(CAPI_MACHINES), view.metadata
        if machines is None:
            return False, False
        capi = value_of(machines.get(meta.namespace, meta.name))
        if capi is None:
            return False, machines.is_gone(meta.namespace, meta.name)
        return not capi.metadata.deleting, capi.metadata.deleting

    def _enqueue(self, keys: Iterable[str]) -> None:
        for key in keys:
            if key in self._views:
                self._queue.add(key)

    def _changed(
        self, stream: WatchSpec[Any], of: Key, old: Known[Any] | None, new: Known[Any] | None
    ) -> None:
        namespace, name = of
        if stream == MACHINES:
            self._machine_changed(f"{namespace}/{name}", new)
        elif stream.label is not None:
            # If the label has changed, requeue both machines. An unreadable object has no label: use its name.
            views = [found.value for found in (old, new) if isinstance(found, Present)]
            names = {view.metadata.labels.get(stream.label) for view in views} | {name}
            keys = {f"{namespace}/{named}" for named in names if named}
            for key in keys & self._views.keys() if stream == CAPI_MACHINES else ():
                self._index_node(key, self._views[key])
            self._enqueue(keys)
        elif stream == CLUSTERS:
            self._enqueue(self._by_cluster.of((namespace, name)))
        else:
            self._enqueue(self._by_provider.of((stream, namespace, name)))

    def _machine_changed(self, key: str, new: Known[MachineView] | None) -> None:
        if new is None:
            self._forget(key)
            return
        view, before = value_of(new), self._views.get(key)
        if view is None:
            self._views.pop(key, None)
            return
        if before is not None and before.metadata.uid != view.metadata.uid:
            # Deleted and created again: the memory is about the previous object of this name.
            self._memory.pop(key, None)
        memory = self._memory.get(key)
        if memory is not None and memory.pruned is not None:
            view = attrs.evolve(view, status=memory.pruned.restore(view.status))
        self._views[key] = view
        self._slots.seen(view)
        self._index(key, view)
        # A machine that is new to this process but has a status gets a low priority. So a start does not delay changes.
        changed = before is not None or view.status.phase is None
        self._queue.add(key, self._urgency(key, changed=changed))

    def _index(self, key: str, view: MachineView) -> None:
        """Update the reverse indexes, and watch what this machine needs."""
        stream, schedule = provider_stream(view), view.intent.schedule
        namespace = view.metadata.namespace
        provider = [(stream, namespace, schedule.name)] if stream is not None and schedule is not None else []
        self._by_provider.put(key, provider)
        self._by_cluster.put(key, [(namespace, view.intent.cluster_name)])
        self._index_node(key, view)
        self._enqueue(self._hosts.put(key, view.host or None))
        self._watches.want(key, streams_of(view))
        self._children.want(key, child_key(view) if view.intent.cluster_name else None)

    def _index_node(self, key: str, view: MachineView) -> None:
        """Index the machine by the Nodes that it has, had, or will have: by their names and provider ids."""
        status = view.status
        reflector = self._watches.reflector(CAPI_MACHINES)
        found = reflector.get(view.metadata.namespace, view.metadata.name) if reflector is not None else None
        capi, memory = value_of(found), self._memory.get(key)
        tokens = {
            *names_of(view.metadata),
            memory.provider_id if memory is not None else "",
            status.node_ref.name if status.node_ref else "",
            status.last_node.name if status.last_node else "",
            status.provider_id or "",
            status.reclaim.node.name if status.reclaim and status.reclaim.node else "",
            capi.provider_id if capi is not None else "",
            capi.node_name if capi is not None else "",
        }
        child = child_key(view)
        self._by_node.put(key, [(child, token) for token in tokens if token])

    def _forget(self, key: str) -> None:
        self._views.pop(key, None)
        self._memory.pop(key, None)
        self._slots.settled(key, None)
        for index in (self._by_provider, self._by_cluster, self._by_node):
            index.put(key, ())
        self._enqueue(self._hosts.put(key, None))
        self._watches.want(key, ())
        self._children.want(key, None)
        self._queue.forget(key)

    def _child_changed(
        self, child: ChildKey, stream: WatchSpec[Any], of: Key, old: Known[Any] | None, new: Known[Any] | None
    ) -> None:
        """Requeue the machines that have, or had, the Node of a changed Node, pod or node agent's ConfigMap."""
        if stream == AGENT_CONFIGS:
            names = {of[1].removeprefix(AGENT_CONFIG_PREFIX)}
        elif stream != NODES:
            # The stream has the pods of one Node, which its field selector names.
            names = {(stream.fields or "").rpartition("=")[2]}
        else:
            views = [found.value for found in (old, new) if isinstance(found, Present)]
            names = {of[1]}.union(*((view.provider_id, machine_named_by(view)) for view in views))
        for name in names - {""}:
            self._enqueue(self._by_node.of((child, name)))

    # The reconcile loop

    async def _work(self, resource: Resource, performers: Mapping[bool, Performer], least: Urgency) -> None:
        """Reconcile machines until the queue is closed. A machine that is requeued meanwhile goes on at once."""
        while (key := await self._queue.get(least)) is not None:
            try:
                for step in range(_STEPS):
                    # `again` removes the key from the queue, so call it only if a step follows.
                    if step and not self._goes_on(key, least):
                        break
                    if not await self._pass(resource, performers, key, urgent=least is Urgency.NOW):
                        break
            finally:
                self._queue.done(key)

    def _goes_on(self, key: str, least: Urgency) -> bool:
        """Return whether a worker takes the next step of its machine at once. It leaves less than `least` to others."""
        # The last step may have done the urgent part.
        self._queue.lower(key, self._urgency(key))
        return self._queue.again(key, least)

    async def _pass(
        self, resource: Resource, performers: Mapping[bool, Performer], key: str, *, urgent: bool
    ) -> bool:
        """Reconcile one machine once. Return whether that succeeded."""
        begun, result = self._clock.monotonic(), ERROR
        urgent = urgent or self._urgency(key) is Urgency.NOW
        try:
            with self._gateway.precedence.urgent() if urgent else nullcontext():
                result = await self._reconcile(resource, performers[urgent], key, urgent=urgent)
        except LeadershipLost:
            raise
        except ApiError as error:
            self._metrics.failed(type(error).__name__)
            _LOG.warning("%s", error, extra={"machine": key})
            self._queue.retry(key, error.retry_after)
        except Exception as error:  # noqa: BLE001 - one machine's unexpected error must not stop the others
            self._metrics.failed(type(error).__name__)
            _LOG.exception("reconcile failed", extra={"machine": key})
            self._queue.retry(key)
        finally:
            if (view := self._views.get(key)) is not None:
                self._metrics.reconciled(view.status.phase, result, self._clock.monotonic() - begun)
        return result != ERROR

    async def _reconcile(self, resource: Resource, performer: Performer, key: str, *, urgent: bool) -> str:
        """Take the next step of a machine. Return the result for the metrics: OK, OUTDATED or ERROR."""
        view, observer = self._views.get(key), self._observers[urgent]
        if view is None:
            self._queue.forget(key)
            return OK
        memory = self._memory.setdefault(key, Memory())
        observer.follow(view, memory)
        patience = URGENT_PATIENCE if urgent else _PATIENCE
        if not observer.pending(view):
            memory.waiting_since = None
        elif (left := patience - memory.waited(self._clock.monotonic())) > 0:
            # The first answer requeues this machine. If none arrives in time, decide without it.
            self._queue.add_at(key, self._clock.monotonic() + left)
            return OUTDATED
        decided = await self._decide(view, memory, observer)
        if decided is None:
            # No slot yet; the slot allocator requeues this machine.
            return OUTDATED
        decision, now, unread = decided
        changed = decision.status != view.status
        reports_only = changed and not decision.groups and not urgent
        # Another installation may replace each of our statuses.
        begun = self._clock.monotonic()
        if reports_only and (due := memory.rewrites.next_write(view.status, begun)) > begun:
            self._queue.add_at(key, due)
            return OUTDATED
        first = changed and decision.intent
        if first and not await self._write(resource, view, decision, memory, urgent=urgent):
            return OUTDATED
        outcome = await performer.perform(view, decision.groups)
        outcome.outdated = outcome.outdated or unread
        self._remember(key, memory, outcome, now)
        # If the machine is already requeued, its next step replaces this report: save the write.
        if changed and not first and not self._queue.dirty(key):
            await self._write(resource, view, decision, memory, urgent=urgent)
        self._wake(key, decision, now)
        if outcome.failed is not None:
            self._metrics.failed(outcome.failed.reason)
            if begins(view.status, decision) is Stage.PROVISIONING:
                self._slots.refused(key)
            return ERROR
        if (times := reclaim_times(decision, self._clock.now())) is not None:
            self._metrics.reclaimed(times)
        return OUTDATED if outcome.outdated else OK

    def _wake(self, key: str, decision: Decision, now: datetime) -> None:
        """Requeue the machine at the time that the decision names."""
        if decision.wake_at is None:
            return
        # Setting the wall clock must not prolong a removal, or the wait for a steady answer.
        left = (decision.wake_at - now).total_seconds()
        spot = decision.status.spot_schedule
        measured = decision.status.shutdown is not None or (spot and spot.ignored_answer is not None)
        self._queue.add_at(key, self._clock.monotonic() + left if measured else decision.wake_at)

    async def _decide(
        self, view: MachineView, memory: Memory, observer: Observer
    ) -> tuple[Decision, datetime, bool] | None:
        """Return the decision, its instant, and whether a live read failed. The caller must retry after such a failure.

        Return None while the slot allocator has not answered whether the machine may begin.
        """
        obs, unread = observer.observe(view, memory), False
        if other := self._hosts.other(f"{view.metadata.namespace}/{view.metadata.name}"):
            obs = attrs.evolve(obs, same_host=other)
        for _ in range(_CONFIRMATIONS):
            now = self._clock.now()
            decision = decide(obs, now, self._policy)
            if not decision.confirm:
                capped = self._capped(view, obs, decision, now)
                return None if capped is None else (capped, now, unread)
            obs = await observer.confirm(obs, decision.confirm)
            unread = unread or any(isinstance(getattr(obs, part.value), Unknown) for part in decision.confirm)
        message = (
            f"decisions about {view.metadata.namespace}/{view.metadata.name} ask for live reads without end"
        )
        raise RuntimeError(message)

    def _capped(
        self, view: MachineView, obs: Observation, decision: Decision, now: datetime
    ) -> Decision | None:
        """Return the decision, or another one if the machine must wait for a slot. None: no answer about the slot yet."""
        stage = begins(view.status, decision)
        if stage is None:
            self._slots.settled(f"{view.metadata.namespace}/{view.metadata.name}", decision.status)
            return decision
        slot = self._slots.ask(stage, view, failed=obs.failure is not None)
        if slot is Slot.WAITING:
            return decide(attrs.evolve(obs, slot=slot), now, self._policy)
        return decision if slot is Slot.GRANTED else None

    async def _write(
        self, resource: Resource, view: MachineView, decision: Decision, memory: Memory, *, urgent: bool
    ) -> bool:
        """Write the status, then report the changes as metrics, Events and logs.

        If the server drops fields or refuses the status, this process remembers it: otherwise, no removal could begin.

        Return False if the machine is gone, or has changed and is requeued.
        """
        meta = view.metadata
        patch: Mapping[str, Any] = {
            "metadata": {"resourceVersion": meta.resource_version},
            "status": encode(decision.status, nulls=True),
        }
        gateway, events = self._gateway.operations(urgent=urgent), decision.events
        try:
            body = await gateway.merge_patch(
                resource, meta.namespace, meta.name, patch, subresource="status", field_manager=FIELD_MANAGER
            )
            memory.pruned = _pruned(decision.status, patch["status"], body.get("status"))
        except Conflict:
            # Read the machine now: the watch may report the other change late.
            self._queue.retry(f"{meta.namespace}/{meta.name}")
            self._watches.feed(MACHINES, await gateway.get(resource, meta.namespace, meta.name))
            return False
        except (Invalid, NotFound) as error:
            # The schema of the installed CRD is stricter, or lacks the subresource, which is a 404 as well.
            try:
                body = await gateway.get(resource, meta.namespace, meta.name)
            except NotFound:
                return False
            _LOG.warning("%s", error, extra={"machine": f"{meta.namespace}/{meta.name}"})
            memory.pruned = Pruned(fields=(), sent=decision.status, stored=read_status(body.get("status")))
            events += (status_refused(str(error)),)
        memory.status_written_at = self._clock.now()
        self._watches.feed(MACHINES, body)
        key = f"{meta.namespace}/{meta.name}"
        if memory.pruned is not None and (machines := self._watches.reflector(MACHINES)) is not None:
            # The watch may have reported this status before the response arrived: restore the lost fields now.
            self._machine_changed(key, machines.get(meta.namespace, meta.name))
        memory.rewrites.wrote(key, view.status, decision.status, self._clock.monotonic())
        kind = view.intent.schedule.kind if view.intent.schedule is not None else ""
        counted = tally(view.status, decision.status, decision.events)
        self._metrics.told(meta.namespace, meta.name, kind, counted)
        answer = decision.status.spot_schedule
        if answer is not None:
            self._metrics.resolved(meta.namespace, kind, None if answer.resolved else answer.reason)
        for event in events:
            self._events.record(meta, SCHEDULED_MACHINE.api_version, SCHEDULED_MACHINE.name, event)
        before, after = view.status.phase, decision.status.phase
        if before != after:
            _LOG.info(
                "%s -> %s: %s",
                before,
                after,
                decision.status.message,
                extra={
                    "machine": f"{meta.namespace}/{meta.name}",
                    "phase": after,
                    "decided_by": decision.status.decided_by,
                },
            )
        return True

    def _remember(self, key: str, memory: Memory, outcome: Outcome, now: datetime) -> None:
        failed, before = outcome.failed, memory.failure
        blocked = tuple(sorted(outcome.blocked, key=lambda entry: entry.uid))
        changed, memory.blocked = blocked != memory.blocked, blocked
        if outcome.evicted:
            memory.evicted |= outcome.evicted
        memory.tries = memory.tries + 1 if blocked else 0
        if blocked:
            # Retry sooner than after a failure: one blocked pod must not delay the others.
            wait = min(_BLOCKED_AT_MOST, _BLOCKED_AT_LEAST * 2 ** min(memory.tries - 1, 10))
            self._queue.add_at(key, self._clock.monotonic() + wait)
        if failed is not None:
            since = before.since if before is not None and before.step == failed.step else now
            memory.failure = Failure(
                step=failed.step, reason=failed.reason, message=failed.message, since=since
            )
            _LOG.warning("%s", failed, extra={"machine": key})
            self._queue.retry(key, failed.retry_after)
        elif outcome.outdated:
            # The watch may have reported the change already, or may be unable to. Then nothing else requeues the machine.
            self._queue.retry(key)
        else:
            memory.failure = None
            self._queue.forget(key)
        # The watch of the pods may begin later than the next step.
        if changed or outcome.evicted or (before is not None and memory.failure is None):
            self._queue.add(key)


def _pruned(status: ScheduledMachineStatus, sent: Any, stored: Any) -> Pruned | None:
    """Return what the server dropped of a status that it has just accepted; None if it stored every field."""
    lost = sorted(set(lost_fields(sent, stored or {}, "status")))
    if not lost:
        return None
    return Pruned(fields=tuple(lost), sent=status, stored=read_status(stored))
