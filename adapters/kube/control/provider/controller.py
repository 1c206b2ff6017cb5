"""The controller of a provider kind: publish each object's answer, and sleep until that changes.

The code is the same for every kind. A provider's key is `namespace/name`, and its logic is its parsed spec.
"""

import contextlib
import logging
from collections.abc import Awaitable, Callable, Iterable
from datetime import datetime
from typing import Final

import attrs

from fivespot.adapters.clock import ClockRollback, close_despite_cancellation
from fivespot.adapters.kube.client.errors import Conflict, NotFound, Unavailable
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.control.provider.members import MemberWatches
from fivespot.adapters.kube.control.provider.query_poller import QueryPoller, RunQuery
from fivespot.adapters.kube.runtime.controller import RESYNC_SECONDS, WorkerLoop
from fivespot.adapters.kube.runtime.rewrites import Rewrites
from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.adapters.telemetry.health import Check
from fivespot.adapters.telemetry.metrics import Metrics, Sample, State
from fivespot.core.api.codec import encode
from fivespot.core.api.common import Metadata
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import PROVIDER_FIELD_MANAGER
from fivespot.core.ports import Clock
from fivespot.core.provider.answer import Logic
from fivespot.core.provider.kinds import ProviderKind
from fivespot.core.provider.publish import Publication, compute_publication, is_transition, stored_status
from fivespot.core.provider.query import Query
from fivespot.core.provider.timed import Timed
from fivespot.core.reconcile.result import Progress, Result
from fivespot.core.reconcile.urgency import Urgency
from fivespot.core.schedule.calendar_end import CalendarEnd, calendar_end

_LOG: Final = logging.getLogger(__name__)
_MEMBER_CHECK_INTERVAL: Final = 5.0
"""Seconds between checks whether the first answer about a member has arrived."""


@attrs.frozen(kw_only=True)
class _Known:
    """What the cache keeps of a provider. Its spec is parsed once for each generation."""

    metadata: Metadata
    logic: Logic | InvalidSpec
    status: ProviderStatus
    end: CalendarEnd | None

    @property
    def references(self) -> tuple[ScheduleReference, ...]:
        return () if isinstance(self.logic, InvalidSpec) else self.logic.references

    @property
    def query(self) -> Query | None:
        return None if isinstance(self.logic, InvalidSpec) else self.logic.query


class ProviderController:
    """Publishes the `status` of every object of one provider kind. It never writes a spec.

    Args:
        clock_trusted_from: if the clock shows an earlier instant than this, it is taken to be wrong.
        run_query: sends a query to Prometheus; None if no server is configured.
        workers: number of statuses that are written in parallel.
        resync: see `WorkerLoop`.
    """

    def __init__(
        self,
        gateway: Gateway,
        clock: Clock,
        of: ProviderKind,
        *,
        clock_trusted_from: datetime,
        run_query: RunQuery | None = None,
        workers: int = 8,
        metrics: Metrics | None = None,
        resync: float | None = RESYNC_SECONDS,
    ) -> None:
        kind = of.kind
        self._gateway = gateway
        self._metrics = metrics or Metrics()
        self._clock = clock
        self._rollback = ClockRollback(clock)
        self._kind = kind
        self._logic_of = of.read
        self._trusted_from = clock_trusted_from
        self._leading_since: datetime | None = None
        self._known: dict[str, _Known] = {}
        self._loop = WorkerLoop(
            gateway,
            clock,
            self._metrics,
            name=kind.name,
            reporter=PROVIDER_FIELD_MANAGER,
            keys=self._known,
            workers={Urgency.ROUTINE: workers},
            resync=resync,
            log_fields=lambda key: {"kind": kind.name, "schedule": key},
        )
        # Writes whose response was lost, each with the status before it.
        self._unconfirmed: dict[str, tuple[ProviderStatus, Publication]] = {}
        self._rewrites: dict[str, Rewrites] = {}
        self._stream = WatchSpec(group=kind.group, kind=kind.name, version=kind.version, read=self._read)
        self._watches = Watches(
            gateway,
            clock,
            on_change=self._changed,
            on_state=lambda _stream, _users: None,
            metrics=self._metrics,
        )
        self._members = MemberWatches(
            gateway,
            clock,
            own=self._stream,
            on_news=self._loop.enqueue,
            logic_of=self._logic_of_known,
            metrics=self._metrics,
        )
        self._queries = QueryPoller(clock, run_query, on_result=self._loop.enqueue, metrics=self._metrics)
        name = of.name.replace("-", "_")
        self._transitions = self._metrics.counter(
            f"{name}_transitions", "Changes of the provider's answer.", "namespace", "name"
        )
        self._metrics.add_gauges(
            State(
                f"{name}_active", "1 if the provider is active.", ("namespace", "name"), self._active_samples
            ),
        )
        self._metrics.watch_calendars(kind.name, self._calendar_end_samples)

    async def run(self, wait_to_lead: Callable[[], Awaitable[object]]) -> None:
        """Start the watches, await `wait_to_lead()`, then publish until `stop` is called.

        Raises:
            LeadershipLost: this process may not write any more.
            KindNotServed: the CRD is not installed.
        """
        resource = await self._gateway.resolve(self._stream.group, self._stream.kind, self._stream.version)
        self._watches.want("controller", [self._stream])
        try:
            await wait_to_lead()
            self._leading_since = self._clock.now().replace(microsecond=0)
            # Now leader: requeue all cached objects.
            self._loop.enqueue(self._known, Urgency.ROUTINE)
            self._queries.start()
            await self._loop.run(
                lambda key, **_: self._publish(resource, key), self._requeue_after_clock_changes
            )
        finally:
            await close_despite_cancellation(self._watches.close, self._members.close, self._queries.close)

    def checks(self) -> list[Check]:
        """Return the readiness checks."""
        return self._watches.checks(required=[self._stream])

    def _active_samples(self) -> Iterable[Sample]:
        return [
            Sample((known.metadata.namespace, known.metadata.name), known.status.active is True)
            for known in self._known.values()
        ]

    def _calendar_end_samples(self) -> Iterable[Sample]:
        return [
            Sample((self._kind.name, known.metadata.namespace, known.metadata.name), known.end.timestamp)
            for known in self._known.values()
            if known.end is not None
        ]

    def stop(self) -> None:
        """Start no new reconcile. `run` returns when those in progress have ended."""
        self._loop.stop()

    async def _requeue_after_clock_changes(self) -> None:
        while True:
            await self._rollback.wait_until_set_back()
            _LOG.warning(
                "the clock was set back; computing all schedules again", extra={"kind": self._kind.name}
            )
            self._loop.enqueue(self._known, Urgency.ROUTINE)

    def _logic_of_known(self, namespace: str, reference: ScheduleReference) -> Logic | None:
        """Return a member's logic from our own cache: the members' watch may lag behind."""
        known = self._known.get(f"{namespace}/{reference.name}")
        return known.logic if known is not None and not isinstance(known.logic, InvalidSpec) else None

    def _changed(self, _stream: WatchSpec[_Known], of: Key, old: _Known | None, new: _Known | None) -> None:
        namespace, name = of
        key = f"{namespace}/{name}"
        self._members.want(key, namespace, new.references if new is not None else ())
        self._queries.want(key, new.query if new is not None else None)
        if new is None:
            self._forget(namespace, name)
        else:
            self._known[key] = new
            # Create the counter at 0. Prometheus' `rate` would miss the first transition if it began at 1.
            self._transitions.labels(namespace, name)
            self._loop.enqueue([key])
        # `_read` reuses the logic while the spec is unchanged.
        if old is None or new is None or old.logic is not new.logic:
            self._members.spec_changed(namespace, name)

    def _forget(self, namespace: str, name: str) -> None:
        key = f"{namespace}/{name}"
        self._known.pop(key, None)
        self._unconfirmed.pop(key, None)
        self._rewrites.pop(key, None)
        self._loop.reset_backoff(key)
        with contextlib.suppress(KeyError):
            self._transitions.remove(namespace, name)

    def _read(self, body: Object, before: _Known | None) -> _Known:
        found = body["metadata"]
        metadata = Metadata(
            name=str(found["name"]),
            namespace=str(found.get("namespace")),
            uid=str(found.get("uid") or ""),
            resource_version=str(found.get("resourceVersion") or ""),
            generation=int(found.get("generation") or 0),
        )
        # Compare the uid, too: a provider that is deleted and created again may have the same generation.
        same = before is not None and (before.metadata.uid, before.metadata.generation) == (
            metadata.uid,
            metadata.generation,
        )
        logic = before.logic if before is not None and same else self._logic(body)
        return _Known(
            metadata=metadata,
            logic=logic,
            end=calendar_end(body) if isinstance(logic, Timed) else None,
            status=stored_status(body.get("status")),
        )

    def _logic(self, body: Object) -> Logic | InvalidSpec:
        """Return an error instead of raising it, so that the provider's status can report it."""
        spec = body.get("spec")
        try:
            return self._logic_of(spec if isinstance(spec, dict) else {})
        except InvalidSpec as error:
            return error.below("spec")
        except Exception as error:  # noqa: BLE001 - one object's unexpected error must not stop the others
            _LOG.exception("unexpected error while reading a spec", extra={"kind": self._kind.name})
            return InvalidSpec("spec", spec, f"it cannot be read; the log has the {type(error).__name__}")

    async def _publish(self, resource: Resource, key: str) -> Result:
        """Reconcile one provider: write its status if that has changed, and return when to run again."""
        known = self._known[key]
        # A successful list of the members requeues this provider, but a failed list does not. So poll.
        waiting = Result(Progress.WAITING, requeue_times=(self._clock.monotonic() + _MEMBER_CHECK_INTERVAL,))
        if self._members.pending(key):
            return waiting
        self._report_lost_write_if_applied(key, known)
        publication = compute_publication(
            known.logic,
            self._members.members_in(known.metadata.namespace, self._leading_since),
            known.metadata.generation,
            known.status,
            self._rollback.now(),
            query_history=self._queries.history(key),
            clock_trusted_from=self._trusted_from,
        )
        if not is_transition(known.status, publication.status) and self._members.pending_below(key):
            return waiting  # a leaf that is not listed yet is no fault
        done = Result(requeue_times=() if publication.wake_at is None else (publication.wake_at,))
        if publication.status == known.status:
            return done
        # If another program keeps replacing our status, `rewrites` delays our next write.
        rewrites = self._rewrites.setdefault(key, Rewrites())
        now = self._clock.monotonic()
        if (may_write_at := rewrites.next_write(known.status, now)) > now:
            return Result(Progress.WAITING, requeue_times=(may_write_at,))
        if not await self._write_status(resource, key, known, publication):
            return Result(Progress.OUTDATED)
        rewrites.wrote(key, known.status, publication.status, self._clock.monotonic())
        self._report(key, known.metadata, known.status, publication)
        return done

    async def _write_status(
        self, resource: Resource, key: str, known: _Known, publication: Publication
    ) -> bool:
        """Return False if the provider has changed or was deleted since it was cached."""
        meta = known.metadata
        patch = {
            "metadata": {"resourceVersion": meta.resource_version},
            "status": encode(publication.status, nulls=True),
        }
        try:
            body = await self._gateway.merge_patch(
                resource,
                meta.namespace,
                meta.name,
                patch,
                subresource="status",
                field_manager=PROVIDER_FIELD_MANAGER,
            )
        except (NotFound, Conflict) as error:
            if isinstance(error, NotFound) and error.kind_not_served:  # the CRD itself is missing
                raise
            return False
        except Unavailable as error:
            if error.outcome_unknown:  # remember the write, to send its Events if it proves to be applied
                self._unconfirmed[key] = (known.status, publication)
            raise
        self._unconfirmed.pop(key, None)
        self._watches.feed(self._stream, body)  # update the cache without waiting for the watch event
        return True

    def _report_lost_write_if_applied(self, key: str, known: _Known) -> None:
        if key not in self._unconfirmed:
            return
        status_before, sent = self._unconfirmed[key]
        if sent.status == known.status:
            del self._unconfirmed[key]
            self._report(key, known.metadata, status_before, sent)

    def _report(self, key: str, meta: Metadata, stored: ProviderStatus, publication: Publication) -> None:
        """Report a written status as Events, metrics and a log line; `stored` is the status before it."""
        for event in publication.events:
            self._loop.events.record(meta, self._kind.api_version, self._kind.name, event)
        if publication.status.active is not stored.active:
            if is_transition(stored, publication.status):
                self._transitions.labels(meta.namespace, meta.name).inc()
            answer = "active" if publication.status.active else "inactive"
            _LOG.info("%s", answer, extra={"kind": self._kind.name, "schedule": key})
