"""Which pods give way when the owner needs the memory (ADR/0056).

Near the reserve, a borrower's pod is named, and the controller ends it. In the reserve, it gets a limit at
which the kernel ends it. Sizes are in bytes, and times in seconds of a monotonic clock.
"""

from collections.abc import Collection, Mapping
from typing import Final

import attrs

from fivespot.core.agent.resources.memory import MemoryUsage, Room, limit_below

_LASTS: Final = 300.0
"""For how long a limited pod stays named, and its successor is kept away, as by the kubelet's pressure."""
_CALM: Final = 30.0
"""For how long a shortage, and the name of a pod that may live on, outlast the need. It may come back."""


@attrs.frozen
class Shortage:
    """What is remembered between two readings."""

    named: Mapping[str, float] = attrs.field(factory=dict)
    """The uids of the pods that have to end, and until when they are reported."""
    needed: int = 0
    """The memory for borrowers that ends the shortage; 0 if there is none."""
    until: float = 0.0
    """When it ends in any case."""


def is_tight(room: Room, pods: MemoryUsage, before: Shortage) -> bool:
    """Whether the size of each pod matters. If not, `give_way` needs none."""
    return room.spare(pods) - room.margin < max(before.needed, room.floor)


def give_way(
    room: Room,
    pods: MemoryUsage,
    sizes: Mapping[str, int],
    own: Collection[str],
    before: Shortage,
    now: float,
) -> tuple[dict[str, int], Shortage]:
    """Return the limits for single pods by their uids, and the new shortage.

    Args:
        room: the one with the least to spare.
        pods: the usage of all pods together.
        sizes: what each pod holds, by its uid.
        own: the uids of the Node's own pods. They give way last, and together keep as much as the reserve.
        before: the last shortage.
        now: the time.
    """
    spare = room.spare(pods)
    borrowed = {uid: size for uid, size in sizes.items() if uid not in own}
    named = {uid: until for uid, until in before.named.items() if now < until and uid not in own}
    leaving = _cuts(borrowed, room.margin - spare, room.floor, first=named)
    cuts = _cuts(borrowed, -spare, room.floor, first=named)
    for uid in leaving | cuts:
        named[uid] = max(named.get(uid, 0), now + (_LASTS if uid in cuts else _CALM))
    # The owner's swap does not count against these: they live while the host has memory.
    rest = room.reserve - (room.size - room.usage.held) - sum(borrowed[uid] for uid in cuts)
    cuts |= _cuts({uid: size for uid, size in sizes.items() if uid in own}, rest, room.reserve, first=())

    held = sum(borrowed.values())
    left = held + spare - room.margin
    needed = before.needed
    until = before.until
    if leaving or left < room.floor:
        needed = max(needed, max(held, room.floor) + room.margin // 2)
        until = now + _LASTS
    elif now >= until:
        needed = 0
        until = 0.0
    elif left >= needed:
        until = min(until, now + _CALM)
    return {uid: limit_below(size) for uid, size in cuts.items()}, Shortage(named, needed, until)


def _cuts(sizes: Mapping[str, int], missing: int, keep: int, first: Collection[str]) -> dict[str, int]:
    """Return the fewest pods whose end frees what is missing, and what each could keep.

    A pod that is ending has shrunk. It still comes `first`, or another one would end for the same memory.
    """
    cuts = {}
    missing = min(missing, sum(sizes.values()) - keep)
    for uid in sorted(sizes, key=lambda uid: (uid not in first, -sizes[uid], uid)):
        if missing > 0 and sizes[uid] > 0:
            cuts[uid], missing = max(sizes[uid] - missing, 0), missing - sizes[uid]
    return cuts
