"""The port `StatusWriter`. It also reports the changes of a status as metrics, Events and log lines."""

import logging
from collections.abc import Iterable, Mapping
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.errors import Conflict, Invalid, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.control.machine.watch_router import WatchRouter
from fivespot.adapters.kube.control.streams import MACHINES
from fivespot.adapters.kube.runtime.recorder import EventRecorder
from fivespot.adapters.kube.runtime.watch_state import version_of
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.api.codec import encode
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.decision.actions import Decision, Event
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_status
from fivespot.core.decision.status.metrics import tally
from fivespot.core.decision.status.pruned import Pruned, pruned_of, status_refused
from fivespot.core.ports import Clock
from fivespot.core.reconcile.memory import Memory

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

        If the server drops fields or refuses the status, keep the sent status in `memory`. The next reconcile
        restores the lost fields from there, because a removal cannot proceed without them.

        Return False if the machine is gone, or has changed since `view` was read; else True.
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
            body = await gateway.merge_patch(resource, meta.namespace, meta.name, patch, subresource="status")
            memory.pruned = pruned_of(decision.status, patch["status"], body.get("status"))
        except Conflict:
            # Another writer has changed the machine. Read it into the cache now, as the watch may be late.
            self._router.watches.feed(MACHINES, await gateway.get(resource, meta.namespace, meta.name))
            return False
        except (Invalid, NotFound) as error:
            if isinstance(error, NotFound) and error.kind_not_served:
                raise
            # Invalid means that the installed CRD is stricter than ours. NotFound means that the machine is
            # gone, or that the CRD lacks the status subresource. Read the machine to tell these two apart.
            try:
                body = await gateway.get(resource, meta.namespace, meta.name)
            except NotFound:
                return False
            if version_of(body) != meta.resource_version:
                # The machine has changed, too. Treat that as a conflict: the refused status is out of date.
                self._router.watches.feed(MACHINES, body)
                return False
            _LOG.warning("%s", error, extra={"machine": meta.key})
            # Empty `fields` means that the server has refused the whole status.
            memory.pruned = Pruned(fields=(), sent=decision.status, stored=read_status(body.get("status")))
            events += (status_refused(str(error)),)
        memory.status_written_at = self._clock.now()
        self._router.watches.feed(MACHINES, body)
        if memory.pruned is not None:
            # The watch may have cached the incomplete status before `memory.pruned` was set. Rebuild the
            # cached view, so that it gets the lost fields back.
            self._router.reread(meta.namespace, meta.name)
        # Record the write, to detect another program that keeps replacing our status.
        self._router.rewrites[meta.key].wrote(meta.key, view.status, decision.status, self._clock.monotonic())
        self._report(view, decision, events)
        return True

    def _report(self, view: MachineView, decision: Decision, events: Iterable[Event]) -> None:
        """Report a written status as metrics and Events, and log a change of phase.

        `view` still has the status from before the write. `events` are the Events of `decision`, and one more
        if the server has refused the status.
        """
        meta = view.metadata
        self._metrics.status_written(view, tally(view.status, decision.status, decision.events))
        for event in events:
            self._events.record(meta, SCHEDULED_MACHINE.api_version, SCHEDULED_MACHINE.name, event)
        before = view.status.phase
        after = decision.status.phase
        if before != after:
            fields = {"machine": meta.key, "phase": after, "decided_by": decision.status.decided_by}
            _LOG.info("%s -> %s: %s", before, after, decision.status.message, extra=fields)
