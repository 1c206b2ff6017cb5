"""Writes to child clusters that go on after the reconcile has stopped waiting for them.

The API server does not apply a cancelled request. So behind a slow webhook, no write with a short time-out
would ever succeed. Each write ends at the client's own limits (`client/http.py`).
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from typing import Final

import attrs

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.control.machine.secrets import ChildKey
from fivespot.core.decision.actions import Action
from fivespot.core.errors import FivespotError, Outdated
from fivespot.core.reconcile.outcome import Outcome, step_of

_LOG: Final = logging.getLogger(__name__)
type Send = Callable[[Action, Outcome], Awaitable[None]]


@attrs.define(eq=False)
class _Write:
    task: asyncio.Task[Outcome]
    waiters: int = 0


@attrs.define(eq=False, repr=False)
class RunningWrites:
    """The writes in progress, at most one for each action and child cluster."""

    _writes: dict[tuple[ChildKey, Action], _Write] = attrs.field(init=False, factory=dict)

    async def perform(self, child: ChildKey, action: Action, send: Send) -> Outcome:
        """Start a write unless it is in progress, and await it. Cancelling this call does not cancel it."""
        if (write := self._writes.get((child, action))) is None:
            _kind, description = step_of(action)
            task = asyncio.create_task(_outcome_of(action, send), name=description)
            write = self._writes[child, action] = _Write(task)
            task.add_done_callback(lambda _: self._forget(child, action))
        write.waiters += 1
        try:
            await asyncio.wait([write.task])
        finally:
            write.waiters -= 1
        return write.task.result()

    async def finished(self, child: ChildKey) -> None:
        """Wait for the end of the present writes to a child cluster."""
        if tasks := [write.task for (key, _), write in self._writes.items() if key == child]:
            await asyncio.wait(tasks)

    async def cancel(self) -> None:
        """End all writes now."""
        await cancel_and_wait(*(write.task for write in self._writes.values()))

    def _forget(self, child: ChildKey, action: Action) -> None:
        write = self._writes.pop((child, action))
        error = None if write.task.cancelled() else write.task.exception()
        # A reconcile that waits reports the error itself.
        if error is not None and not write.waiters and not isinstance(error, Outdated):
            unexpected_error = None if isinstance(error, FivespotError) else error
            _kind, description = step_of(action)
            _LOG.warning("could not %s: %s", description, error, exc_info=unexpected_error)


async def _outcome_of(action: Action, send: Send) -> Outcome:
    """Send one action, and return its own Outcome, which several waiting reconciles can share."""
    outcome = Outcome()
    await send(action, outcome)
    return outcome
