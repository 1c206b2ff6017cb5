"""Records of machines, as a controller would have kept them."""

from datetime import datetime, timedelta
from random import Random

from fivespot.core.api.codec import encode
from fivespot.core.api.machine_record import MachineRecord, Use
from fivespot.core.decision.record.sums import Stretch, UseAndReason, with_stretches

HOUR = timedelta(hours=1)
LENT, OWNER, OUT = UseAndReason(Use.LENT), UseAndReason(Use.OWNER), UseAndReason(Use.NOT_OFFERED)
ASLEEP = UseAndReason(Use.FAULT, "NodeNotReady")
Night = list[tuple[float, UseAndReason]]
"""The hours of each state in a window."""
WHOLE: Night = [(0.05, UseAndReason(Use.JOINING)), (11.95, LENT)]
LATE: Night = [(5, OWNER), (7, LENT)]
LOST: Night = [(12, ASLEEP)]
_NIGHTS = (
    *[WHOLE] * 14,
    *[LATE] * 3,
    LOST,
    [(12, UseAndReason(Use.ADMINISTRATOR))],
    [(8, LENT), (4, UseAndReason(Use.FAULT, "DiskPressure"))],
)


def record_of(nights: list[Night], until: datetime) -> dict:
    """Return `status.record` after a window on each day. The last one has ended at `until`."""
    record = MachineRecord(counted_until=until - len(nights) * 24 * HOUR, use=Use.NOT_OFFERED.value)
    at, stretches = record.counted_until, []
    for night in nights:
        for hours, state in [(24 - sum(hours for hours, _ in night), OUT), *night]:
            at += timedelta(seconds=round(hours * 3600))
            stretches.append(Stretch(at, state))
    return encode(with_stretches(record, stretches))


def usual_record(seed: int, until: datetime) -> dict:
    """Return a full record: seven windows and two months."""
    return record_of(Random(seed).choices(_NIGHTS, k=45), until)
