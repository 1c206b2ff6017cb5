"""The port `StatusWriter`. It also reports the changes of a status as metrics, Events and log lines."""

import asyncio
import logging
from collections.abc import Iterable, Mapping
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.errors import Conflict, Invalid, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.control.machine.watch_router import WatchRouter
from fivespot.adapters.kube.control.streams import MACHINES
from fivespot.adapters.kube.runtime.recorder import EventRecorder
from fivespot.adapters.kube.runtime.watch_state import version_of
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.api import reasons
from fivespot.core.api.codec import encode
from fivespot.core.api.common import condition
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.decision.actions import Decision, Event
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_status
from fivespot.core.decision.status.metrics import tally
from fivespot.core.decision.status.pruned import Pruned, pruned_of, status_refused
from fivespot.core.ports import Clock
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.urgency import seconds_for_report

_LOG: Final = logging.getLogger(__name__)


@attrs.define(eq=False, repr=False)
class KubeStatusWriter:
    """Writes the status of any machine. An urgent writer has reserved request slots.

    `resource` is that of ScheduledMachines.
    """

    _gateway: Gateway
    _clock: Clock
    _metrics: Metrics
    _resource: Resource
    _router: WatchRouter
    _events: EventRecorder
    _urgent: bool

    def earliest_status_write_at(self, view: MachineView, now: float) -> float:
        """Return the earliest monotonic time at which to write a status that is only informational.

        That is later than `now` while another program keeps replacing the status (`Rewrites`).
        """
        return self._router.rewrites[view.metadata.key].next_write(view.status, now)

    async def write(self, view: MachineView, decision: Decision, memory: Memory) -> bool:
        """Write the status, then report the changes as metrics, Events and logs.

        If the server drops fields or refuses the status, keep the sent status in `memory.pruned`. The next
        reconcile restores the lost fields from there, because a removal cannot proceed without them.

        Return False if the machine is gone or has changed since `view` was read, or if its next step is due.
        """
        meta = view.metadata
        patch: Mapping[str, Any] = {
            "metadata": {"resourceVersion": meta.resource_version},
            "status": encode(decision.status, nulls=True),
        }
        gateway = self._gateway.operations(urgent=self._urgent)
        resource = self._resource
        events = decision.events
        try:
            async with asyncio.timeout(seconds_for_report(decision, self._clock.now())):
                body = await gateway.merge_patch(
                    resource, meta.namespace, meta.name, patch, subresource="status"
                )
            memory.pruned = pruned_of(decision.status, patch["status"], body.get("status"))
        except TimeoutError:
            return False
        except Conflict:
            # Another writer has changed the machine. Read it into the cache now, as the watch may be late.
            self._router.watches.feed(MACHINES, await gateway.get(resource, meta.namespace, meta.name))
            return False
        except (Invalid, NotFound) as error:
            if isinstance(error, NotFound) and error.kind_not_served:
                raise
            # The installed CRD may have refused the status: it is stricter than ours (Invalid), or lacks the
            # status subresource (NotFound). But first rule out that the machine is gone or has changed.
            unchanged_body = await self._read_if_unchanged(gateway, view)
            if unchanged_body is None:
                return False
            body = unchanged_body
            _LOG.warning("%s", error, extra={"machine": meta.key})
            # Empty `fields` means that the server has refused the whole status.
            memory.pruned = Pruned(fields=(), sent=decision.status, stored=read_status(body.get("status")))
            events += (status_refused(str(error)),)
        memory.status_written_at = self._clock.now()
        self._update_cache(view, body, has_lost_fields=memory.pruned is not None)
        self._router.rewrites[meta.key].wrote(meta.key, view.status, decision.status, self._clock.monotonic())
        self._report(view, decision, events)
        return True

    async def _read_if_unchanged(self, gateway: Operations, view: MachineView) -> Object | None:
        """Read the machine from the server. Return None if it is gone, or has changed since `view`."""
        meta = view.metadata
        try:
            body = await gateway.get(self._resource, meta.namespace, meta.name)
        except NotFound:
            return None
        if version_of(body) != meta.resource_version:
            self._router.watches.feed(MACHINES, body)
            return None
        return body

    def _update_cache(self, view: MachineView, body: Object, *, has_lost_fields: bool) -> None:
        self._router.watches.feed(MACHINES, body)
        if has_lost_fields:
            # `feed` is not enough: the watch may have cached this version before `Memory` had the fields.
            self._router.reread(view.metadata.namespace, view.metadata.name)

    def _report(self, view: MachineView, decision: Decision, events: Iterable[Event]) -> None:
        """`view` still has the status from before the write."""
        meta = view.metadata
        self._metrics.status_written(view, tally(view.status, decision.status, decision.events))
        for event in events:
            self._events.record(meta, SCHEDULED_MACHINE.api_version, SCHEDULED_MACHINE.name, event)
        _log_provider_trouble(view, decision)
        before = view.status.phase
        after = decision.status.phase
        if before != after:
            fields = {"machine": meta.key, "phase": after, "decided_by": decision.status.decided_by}
            change = f"{before} -> {after}" if before else f"first phase {after}"
            _LOG.info("%s: %s", change, decision.log_message, extra=fields)


def _log_provider_trouble(view: MachineView, decision: Decision) -> None:
    """Log when the provider becomes unresolved or stale. The phase often does not change then."""
    before = condition(view.status.conditions, reasons.SPOT_SCHEDULE_RESOLVED)
    after = condition(decision.status.conditions, reasons.SPOT_SCHEDULE_RESOLVED)
    if after is None or after.reason == reasons.RESOLVED or (before and before.reason == after.reason):
        return
    # A provider that is created together with its machine needs a moment for its first answer.
    level = logging.WARNING if before and before.status == "True" else logging.INFO
    _LOG.log(level, "%s: %s", after.reason, after.message, extra={"machine": view.metadata.key})
