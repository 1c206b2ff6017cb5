"""Leader election: acquires, renews and releases a Lease. `election_state` decides each step.

The Lease is also watched, so that a released Lease is acquired at once. It is written by PUT, not by patch:
the API server refuses a PUT of a Lease without a resourceVersion, but would apply such a patch.
"""

import asyncio
import contextlib
import logging

from fivespot.adapters.clock import cancel_and_wait, wait_for_event_or_time
from fivespot.adapters.kube.client.errors import (
    AlreadyExists,
    ApiError,
    Conflict,
    Forbidden,
    LeadershipLost,
    NotFound,
    Unauthorized,
    Unavailable,
)
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import LEASES, Object
from fivespot.adapters.kube.runtime.election.election_state import Electing, Read, Timing, Wait, Write
from fivespot.adapters.kube.runtime.election.lease import Record, lease_body, read_lease
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import Key, older, version_of, whole
from fivespot.core.errors import FivespotError
from fivespot.core.ports import Clock

_LOG = logging.getLogger(__name__)
_RELEASE_SECONDS = 2.0
"""Seconds for releasing the Lease. If that fails, the Lease expires, and the next leader starts later."""


class LeaseNamespaceMissing(FivespotError):  # noqa: N818 - a fact about the cluster
    """The namespace of the Lease does not exist."""


class Elector:
    """One candidate for one Lease. After it has lost leadership, it cannot be used again.

    Args:
        gateway: operations that do not wait for other requests (`Gateway.unfenced`).
        clock: its `monotonic` should advance during a suspend, because others take over meanwhile.
        identity: the holder's name in the Lease; unique to this process.
    """

    def __init__(
        self,
        gateway: Operations,
        clock: Clock,
        *,
        identity: str,
        namespace: str,
        name: str,
        timing: Timing,
    ) -> None:
        self._gateway = gateway
        self._clock = clock
        self._namespace = namespace
        self._name = name
        self._full_name = f"{namespace}/{name}"
        self._log = logging.LoggerAdapter(_LOG, {"lease": self._full_name})
        self._electing = Electing(identity, timing)
        self._wants_to_lead = asyncio.Event()
        self._became_leader = asyncio.Event()
        self._lease_changed = asyncio.Event()
        self._last_holder = ""
        self._last_error_text = ""
        self._predecessor: Record | None = None
        self._has_tried_write = False
        self._reflector: Reflector[Object] = Reflector(
            gateway,
            LEASES,
            clock=clock,
            read=whole,
            namespace=namespace,
            field_selector=f"metadata.name={name}",
            on_change=self._on_watch_event,
        )

    def leads(self) -> bool:
        """Whether this process is the leader now."""
        return self._electing.leads(self._clock.monotonic())

    def seconds_left(self) -> float:
        """Return the seconds of leadership that are left. This is the fence for writes (`http.Fence`).

        Raises:
            LeadershipLost: this process does not lead.
        """
        seconds_left = self._electing.leads_until - self._clock.monotonic()
        if seconds_left <= 0:
            raise self._leadership_lost_error()
        return seconds_left

    async def wait_to_lead(self) -> Record | None:
        """Join the election, and wait until this process leads. `run` does nothing before this call.

        Return the Lease as the previous leader has left it; None if it is new.
        """
        self._wants_to_lead.set()
        await self._became_leader.wait()
        return self._predecessor

    async def run(self) -> None:
        """Acquire the Lease, and renew it until cancelled.

        If a permission is missing or the server does not answer, log that and retry.

        Raises:
            LeadershipLost: this process led, and no longer does.
            LeaseNamespaceMissing: the namespace does not exist.
        """
        await self._wants_to_lead.wait()
        self._log.info("trying to acquire the Lease as %s", self._electing.identity)
        watch_task = asyncio.create_task(self._reflector.run(), name=f"follow Lease {self._full_name}")
        try:
            while True:
                self._lease_changed.clear()
                next_step_at = await self._step()
                if self.leads():
                    next_step_at = min(next_step_at, self._electing.leads_until)
                elif self._electing.led:
                    raise self._leadership_lost_error()
                if next_step_at > self._clock.monotonic():
                    await wait_for_event_or_time(self._lease_changed, self._clock, next_step_at)
        finally:
            await cancel_and_wait(watch_task)

    async def release(self) -> None:
        """Release the Lease, so that the next leader starts at once. `run` and all writes must have ended."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(_RELEASE_SECONDS):
                while (write := self._electing.resign(self._clock.monotonic())) is not None:
                    try:
                        await self._create_or_update(write)
                    except Conflict:
                        # A cancelled renewal was applied after all: read the new version and try again.
                        await self._read()
                    except ApiError as error:
                        self._log.info("the Lease could not be released, and expires by itself: %s", error)
                        return
                    else:
                        self._log.info("leadership is released")
                        return

    def _on_watch_event(self, _key: Key, old: Object | None, new: Object | None) -> None:
        self._observe(read_lease(new) if new is not None else None)
        if old is not None and new is not None and older(version_of(new), version_of(old)):
            self._electing.require_read()  # the version went back, as after a restore of etcd
        self._lease_changed.set()

    def _observe(self, record: Record | None) -> None:
        self._electing.on_lease_seen(record, self._clock.monotonic())
        self._announce_leader()

    async def _step(self) -> float:
        """Do the next step of the election. Return when the following one is due, on the monotonic clock."""
        match step := self._electing.step(self._clock.monotonic(), self._clock.now()):
            case Wait():
                return step.until
            case Read():
                await self._read()
            case Write():
                await self._write(step)
        return self._clock.monotonic()

    async def _read(self) -> None:
        try:
            async with asyncio.timeout(self._request_timeout()):
                body = await self._gateway.get(LEASES, self._namespace, self._name)
        except (ApiError, TimeoutError) as error:
            if isinstance(error, NotFound) and not error.kind_not_served:
                self._observe(None)  # the Lease does not exist
                return
            self._electing.on_read_failed(self._clock.monotonic())
            self._log_failure(error)
        else:
            self._electing.on_response(read_lease(body), self._clock.monotonic())
            self._announce_leader()

    async def _write(self, write: Write) -> None:
        self._remember_predecessor()
        self._has_tried_write = True
        try:
            async with asyncio.timeout(self._request_timeout()):
                answer = await self._create_or_update(write)
        except Conflict, AlreadyExists:
            self._electing.require_read()
        except NotFound as error:
            # NotFound has three causes: the server serves no Leases, the namespace of a new Lease is missing,
            # or the Lease was deleted before this update.
            is_creation = not write.record.version  # only a stored Lease has a resourceVersion
            if error.kind_not_served:
                self._log_failure(error)
            elif is_creation:
                raise LeaseNamespaceMissing(
                    f"Lease {self._full_name} cannot be created: {error.message}; create the namespace, "
                    "or name another one with --lease-namespace"
                ) from error
            self._electing.require_read()
        except (Unavailable, TimeoutError) as error:
            self._electing.require_read()
            self._log_failure(error)
        except ApiError as error:
            self._log_failure(error)
        else:
            self._last_error_text = ""
            self._electing.on_write_succeeded(write, read_lease(answer), self._clock.monotonic())
            self._announce_leader()

    def _remember_predecessor(self) -> None:
        record = self._electing.record
        if record is None:
            return
        # The Lease may show an earlier write of this process, even if the response to that write was lost.
        is_own_write = self._has_tried_write and record.holder == self._electing.identity
        if not is_own_write:
            self._predecessor = record

    async def _create_or_update(self, write: Write) -> Object:
        body = lease_body(write.record, self._namespace, self._name)
        if write.record.version:
            return await self._gateway.update(LEASES, self._namespace, body)
        return await self._gateway.create(LEASES, self._namespace, body)

    def _request_timeout(self) -> float:
        """Return the timeout for a request, in seconds.

        It is at most half of `renew_deadline`, so that a second try fits in after a dead connection. A
        leader's request also ends when its leadership expires.
        """
        half_deadline = self._electing.timing.renew_deadline / 2
        seconds_left = self._electing.leads_until - self._clock.monotonic()
        return min(half_deadline, seconds_left) if seconds_left > 0 else half_deadline

    def _announce_leader(self) -> None:
        """Log a change of leader, and wake `wait_to_lead` if this process leads."""
        if self.leads():
            if not self._became_leader.is_set():
                self._log.info("leading")
            self._became_leader.set()
        holder = self._electing.record.holder if self._electing.record is not None else ""
        if holder not in ("", self._last_holder, self._electing.identity):
            self._log.info("standby: %s is the leader", holder)
        self._last_holder = holder

    def _log_failure(self, error: ApiError | TimeoutError) -> None:
        text = str(error) or "the API server did not respond in time"
        # A person has to fix missing permissions, so warn about them. A standby retries every few seconds, so
        # log a repeated error only at DEBUG.
        if text == self._last_error_text:
            level = logging.DEBUG
        elif isinstance(error, Forbidden | Unauthorized):
            level = logging.WARNING
        else:
            level = logging.INFO
        self._log.log(level, "%s", text)
        self._last_error_text = text

    def _leadership_lost_error(self) -> LeadershipLost:
        record = self._electing.record
        deadline = self._electing.timing.renew_deadline
        if not self._electing.led:
            why = "it was never acquired"
        elif record is not None and record.holder not in ("", self._electing.identity):
            why = f"{record.holder} is the leader now"
        elif record is not None and not record.holder:
            why = "it was released"
        else:
            why = f"it could not be renewed within {deadline:g} s"
            why += f": {self._last_error_text}" if self._last_error_text else ""
        return LeadershipLost(f"leadership is lost (Lease {self._full_name}): {why}")
