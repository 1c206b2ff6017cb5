"""The state of a leader election: a pure state machine over one Lease. The time is an argument.

Clocks of two machines are never compared. Each candidate measures with its own monotonic clock, and assumes
the worst case for itself:

    holder       leads from before it SENT its last successful write, for renew_deadline
    contender    may take over lease_duration after it SAW the Lease change last

The server applies the holder's write after it was sent and before a contender sees it, and renew_deadline is
shorter than lease_duration. So the holder has always stopped before a contender leads, however slow the
network is and however long either process was paused. A write replaces only the version that its author has
seen. So a take-over fails if the contender has missed a renewal, and a late renewal fails after a take-over.

    unknown --seen--> free ------write------> ours --write--> ours, longer
       ^               ^ time, or released
       |             theirs <--seen-- any
       +-- conflict, or outcome unknown: read again; `leads_until` stays as it is

No two processes ever have the same identity. So a Lease with our identity was written by this process.
"""

import math
from datetime import datetime

import attrs

from fivespot.adapters.kube.runtime.election.lease import Record
from fivespot.adapters.kube.runtime.watch_state import older
from fivespot.core.errors import InvalidSpec

_LONG_AGO = float("-inf")
_JITTER = 1.2
"""A renewal may be late by this factor of retry_period, and still has to be in time for renew_deadline."""


@attrs.frozen(kw_only=True)
class Timing:
    """How long leadership lasts without a renewal; all in seconds. The defaults are Kubernetes' own.

    Attributes:
        lease_duration: others take over when the Lease has not changed for so long.
        renew_deadline: the leader stops so long after it sent its last successful renewal.
        retry_period: the time between two renewals, and between two tries to become leader.
    """

    lease_duration: float = 15.0
    renew_deadline: float = 10.0
    retry_period: float = 2.0

    def __attrs_post_init__(self) -> None:
        """Raise InvalidSpec with field, value and remedy unless the durations fit together."""
        for name, value in attrs.asdict(self).items():
            if not 0 < value < math.inf:
                raise InvalidSpec(name, value, "write a positive number of seconds")
        if self.lease_duration <= self.renew_deadline:
            remedy = (
                f"it has to be longer than renew_deadline ({self.renew_deadline:g} s), "
                "so that a leader has stopped before another one begins"
            )
            raise InvalidSpec("lease_duration", self.lease_duration, remedy)
        if self.renew_deadline <= _JITTER * self.retry_period:
            remedy = (
                f"it has to be longer than {_JITTER:g} times retry_period ({self.retry_period:g} s), "
                "so that a leader can renew in time"
            )
            raise InvalidSpec("renew_deadline", self.renew_deadline, remedy)


@attrs.frozen
class Read:
    """The Lease has to be read."""


@attrs.frozen
class Write:
    """The Lease has to be written, now.

    Attributes:
        record: what to write. The write replaces the record's version; without one, it creates the Lease.
        sent: the reading of the monotonic clock before the write is sent.
    """

    record: Record
    sent: float


@attrs.frozen
class Wait:
    """There is nothing to do until this reading of the monotonic clock, unless the Lease changes."""

    until: float


type Step = Read | Write | Wait


class Electing:
    """One candidate. At most one write is in flight at a time.

    Attributes:
        record: the Lease as last seen; None if it does not exist or was never seen.
        led: whether this candidate has ever led.
        leads_until: the reading of the monotonic clock at which leadership ends without a renewal.
    """

    def __init__(self, identity: str, timing: Timing) -> None:
        self.identity = identity
        self.timing = timing
        self.record: Record | None = None
        self.led = False
        self.leads_until = _LONG_AGO
        # The latest resource version of the Lease so far, by which stale copies are ignored. It is kept when
        # the Lease is deleted, since a candidate may create the Lease again.
        self._newest_version = ""
        # `_newest_version` when the last request was sent. A response with an older version reveals a restore
        # of etcd.
        self._newest_version_at_request = ""
        # False while `record` is unread or known to be stale. The next step is then a read.
        self._record_may_be_current = False
        # From when this candidate may acquire or renew the Lease, by the monotonic clock.
        self._free_at = _LONG_AGO
        self._next_read_at = _LONG_AGO
        self._next_write_at = _LONG_AGO
        # Whether the Lease was seen without us as its holder since the last write was sent.
        self._overtaken = False

    def leads(self, now: float) -> bool:
        """Whether this candidate leads at this reading of its monotonic clock."""
        return now < self.leads_until

    def step(self, now: float, at: datetime) -> Step:
        """Return what this candidate has to do next: read the Lease, write it, or wait.

        The caller has to send a Write, and report its result, before the next call.

        Args:
            now: the monotonic clock.
            at: the wall clock, for the timestamps in the Lease. The election does not depend on them.
        """
        self._newest_version_at_request = self._newest_version
        if not self._record_may_be_current:
            return Read() if now >= self._next_read_at else Wait(self._next_read_at)
        write_at = max(self._free_at, self._next_write_at)
        if now < write_at:
            return Wait(write_at)
        self._next_write_at = now + self.timing.retry_period
        self._overtaken = False
        return Write(self._claiming_record(at), sent=now)

    def on_lease_seen(self, record: Record | None, now: float) -> None:
        """Report the Lease as a read, a watch or the response to a write has returned it.

        Args:
            record: the Lease; None if it does not exist. A version older than the latest one seen is ignored.
            now: the monotonic clock *after* the Lease was received.
        """
        before = self.record
        if record is not None:
            if older(record.version, self._newest_version):
                return
            self._newest_version = record.version
        self._record_may_be_current = True
        if record is None:
            if before is not None:
                self._on_deleted(before, now)
        elif before is None or record.version != before.version:
            self._on_changed(record, now)

    def on_response(self, record: Record, now: float) -> None:
        """Report the Lease from the response to our own request.

        Unlike a watch event, it is accepted even if resource versions went back, as after a restore of etcd.
        """
        went_back = older(record.version, self._newest_version_at_request)
        if went_back:
            self._newest_version = ""  # otherwise `on_lease_seen` would ignore the older version
        self.on_lease_seen(record, now)
        if went_back and record.holder != self.identity:
            # Wait even if the restored Lease is free: a candidate that acquired it after the backup may lead.
            self._free_at = now + self._takeover_delay(record)

    def on_write_succeeded(self, write: Write, record: Record, now: float) -> None:
        """Report a successful write of the Lease; `record` is the Lease in the response."""
        overtaken = self._overtaken
        self.on_response(record, now)
        if overtaken:
            # Another candidate updated the Lease before our response arrived.
            self._record_may_be_current = False
            return
        self.leads_until = write.sent + self.timing.renew_deadline
        self.led = True

    def require_read(self) -> None:
        """Report a write that had a conflict or an unknown outcome. The next step is then a read."""
        self._record_may_be_current = False

    def on_read_failed(self, now: float) -> None:
        """Report a failed read: it is retried after `retry_period`."""
        self._next_read_at = now + self.timing.retry_period

    def resign(self, now: float) -> Write | None:
        """Stop leading. Return the write that releases the Lease; None if this process does not hold it."""
        self.leads_until = _LONG_AGO
        if self.record is None or self.record.holder != self.identity:
            return None
        return Write(attrs.evolve(self.record, holder=""), sent=now)

    def _claiming_record(self, at: datetime) -> Record:
        """Return the record that acquires or renews the Lease for this candidate."""
        before = self.record or Record()
        is_renewal = before.holder == self.identity
        is_takeover = self.record is not None and not is_renewal
        return attrs.evolve(
            before,
            holder=self.identity,
            duration=math.ceil(self.timing.lease_duration),
            transitions=before.transitions + 1 if is_takeover else before.transitions,
            acquired=before.acquired if is_renewal and before.acquired is not None else at,
            renewed=at,
        )

    def _on_changed(self, record: Record, now: float) -> None:
        self.record = record
        if record.holder == self.identity:
            self._free_at = _LONG_AGO  # our own Lease needs no take-over delay
            return
        self.leads_until = _LONG_AGO
        self._overtaken = True
        self._free_at = now + self._takeover_delay(record) if record.holder else _LONG_AGO

    def _on_deleted(self, before: Record, now: float) -> None:
        """Forget the deleted Lease. Only its holder may create it again at once.

        Other candidates wait as for a take-over: a holder that does not know of the deletion still leads.
        """
        self.record = None
        # Wait also if the Lease was free when last seen: another candidate may have acquired it since.
        was_not_ours = before.holder != self.identity
        self._free_at = now + self._takeover_delay(before) if was_not_ours else _LONG_AGO

    def _takeover_delay(self, record: Record) -> float:
        # The holder may have another lease_duration than this process; the longer one counts.
        return max(float(record.duration), self.timing.lease_duration)
