"""Writes the status of the pods that we end, and publishes Events about their owners (ADR/0055)."""

import asyncio
import contextlib
import logging
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Final

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, LeadershipLost, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS
from fivespot.adapters.kube.runtime.recorder import EventRecorder
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.api.common import Metadata
from fivespot.core.decision.actions import DeletePod, Disruption, EvictPod, GiveUpPod
from fivespot.core.decision.node.disruption import author_event, given_up_status, pod_condition
from fivespot.core.names import FIELD_MANAGER
from fivespot.core.ports import Clock
from fivespot.core.reconcile.urgency import BORROWER_WRITE_TIMEOUT

_LOG: Final = logging.getLogger(__name__)
_PATCHES_IN_FLIGHT: Final = 32
"""How many patches of the condition DisruptionTarget may be in flight at once.

With a lower limit, many pods would get the condition long after their deletion, too late for their Jobs.
With a higher one, hanging patches would more often use up the concurrent requests that the API server allows
this controller, and the deletions would queue behind them.
"""
_EARLY_PATCHES: Final = 8
"""Of these, the patches for which deletions wait. More would compete with them for the server's processor."""
_YIELD_SECONDS: Final = 0.25
"""How long late patches wait for deletions. It is short: a Job needs the condition before its pod fails."""


class Authors:
    """Tells the authors of pods in one child cluster why their pods end, by conditions and Events.

    If that fails or is slow, the removal of the pods still goes on. Each Event first awaits
    `wait_for_deletions`: it would slow a busy API server.
    """

    def __init__(
        self,
        gateway: Gateway,
        clock: Clock,
        metrics: Metrics,
        wait_for_deletions: Callable[[], Awaitable[None]],
    ) -> None:
        self._gateway = gateway
        self._clock = clock
        self._metrics = metrics
        self._events = EventRecorder(
            gateway,
            clock,
            controller=FIELD_MANAGER,
            on_dropped=metrics.event_dropped,
            wait_for_turn=wait_for_deletions,
            repeats=False,
        )
        self._slots = asyncio.Semaphore(_PATCHES_IN_FLIGHT)
        self._early_slots = asyncio.Semaphore(_EARLY_PATCHES)
        self._event_task: asyncio.Task[None] | None = None
        self._condition_patch_tasks: set[asyncio.Task[None]] = set()
        self._last_patch_failed = False

    async def mark_disruption_target(self, pod: DeletePod) -> None:
        """Give a pod the condition DisruptionTarget before its deletion, if `pod.why` gives a reason.

        With that condition, a Job need not count the pod's end as a failure. A slow patch goes on in the
        background, so that the deletion need not wait for its response.
        """
        if pod.why is not None:
            task = asyncio.create_task(_while_leading(self._mark(pod, pod.why)), name="mark a pod")
            self._condition_patch_tasks.add(task)
            task.add_done_callback(self._condition_patch_tasks.discard)
            await asyncio.wait([task], timeout=BORROWER_WRITE_TIMEOUT)

    def count_ended(self, pod: DeletePod | EvictPod) -> None:
        """Count a pod that we have deleted or evicted, and tell its author why, if the action says why."""
        if pod.why is not None:
            self._metrics.pod_ended(pod.why.cause)
            self._queue_event(pod.namespace, pod.why)

    async def give_up(self, pod: GiveUpPod) -> None:
        """Mark a pod as Failed, and tell its author. The right to do so is optional: a refusal is logged."""
        status = given_up_status(pod.why, self._clock.now())
        try:
            await self._gateway.merge_status(PODS, pod.namespace, pod.name, pod.uid, status)
        except NotFound:
            pass  # the pod has ended, and no Job waits for it
        except Forbidden as error:
            _LOG.warning("a Job waits for its pod on a host that does not answer: %s", error)
        else:
            self._queue_event(pod.namespace, pod.why)

    def _queue_event(self, namespace: str, why: Disruption) -> None:
        about = Metadata(name=why.about.name, namespace=namespace, uid=why.about.uid or "")
        self._events.record(about, why.about.api_version, why.about.kind, author_event(why))
        if self._event_task is None:
            self._event_task = asyncio.create_task(_while_leading(self._events.run()), name="tell authors")

    async def close(self) -> None:
        """Publish the waiting Events for a moment, then end all requests."""
        tasks = [*self._condition_patch_tasks]
        if self._event_task is not None and not self._event_task.done():
            tasks.append(self._event_task)
            self._events.stop()
            await self._events.finish()
        await cancel_and_wait(*tasks)

    async def _mark(self, pod: DeletePod, why: Disruption) -> None:
        """Patch the pod early if a slot for that is free in time. Otherwise let the deletions go first."""
        try:
            async with asyncio.timeout(BORROWER_WRITE_TIMEOUT):
                await self._early_slots.acquire()
        except TimeoutError:
            if pod.stays_listed:
                await asyncio.sleep(_YIELD_SECONDS)
                await self._patch_condition(pod, why)
            return
        try:
            await self._patch_condition(pod, why)
        finally:
            self._early_slots.release()

    async def _patch_condition(self, pod: DeletePod, why: Disruption) -> None:
        status = {"conditions": [pod_condition(why, self._clock.now())]}
        try:
            async with self._slots:
                # `aside` bypasses the client's slots, so a hanging patch takes no slot from a deletion.
                await self._gateway.aside.merge_status(PODS, pod.namespace, pod.name, pod.uid, status)
            self._last_patch_failed = False
        except NotFound:
            pass  # the pod has ended, and no Job waits for it
        except ApiError as error:
            if not self._last_patch_failed:
                _LOG.warning("a Job may count the end of its pod as a failure: %s", error)
            self._last_patch_failed = True


async def _while_leading(work: Coroutine[Any, Any, None]) -> None:
    # The leader election itself ends the process.
    with contextlib.suppress(LeadershipLost):
        await work
