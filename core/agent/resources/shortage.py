"""Which pods give way when the owner needs the memory (ADR/0056).

Near the reserve, a borrower's pod is named in the heartbeat, and the controller ends it. In the reserve, it
gets a limit at which the kernel ends it. Sizes are in bytes, and times in seconds of a monotonic clock.
"""

from collections.abc import Collection, Mapping
from typing import Final

import attrs

from fivespot.core.agent.resources.memory import MemoryUsage, Room, limit_below

_LASTS: Final = 300.0
"""Seconds for which a limited pod is reported, and its successor kept away, as by the kubelet's pressure."""
_CALM: Final = 30.0
"""Seconds for which a shortage, and a pod without a limit, are reported after the need: it may return."""


@attrs.frozen
class Shortage:
    """The state of a memory shortage, which is kept from one reading to the next."""

    named: Mapping[str, float] = attrs.field(factory=dict)
    """The uids of the pods that have to end, and until when they are reported."""
    needed: int = 0
    """The memory for borrowers that ends the shortage; 0 if there is none."""
    until: float = 0.0
    """When it ends in any case."""


def is_tight(room: Room, pods: MemoryUsage, before: Shortage) -> bool:
    """Whether memory is so short that pods may have to end, and the caller has to read the size of each pod.

    `before` is the last shortage. It counts until the memory that it `needed` is free.
    """
    return room.spare(pods) - room.margin < max(before.needed, room.floor)


def give_way(
    room: Room,
    pods: MemoryUsage,
    sizes: Mapping[str, int],
    own: Collection[str],
    before: Shortage,
    now: float,
) -> tuple[dict[str, int], Shortage]:
    """Choose the pods that have to free memory. Return their limits by uid, and the new shortage.

    Near the owner's reserve, a borrower's pod is only named in the shortage, so that the controller ends it.
    Inside the reserve, it also gets a limit at which the kernel ends it.

    Args:
        room: the memory of the host, or of a limited group above the pods: whichever has the least to spare.
        pods: the usage of all pods together.
        sizes: what each pod holds, by its uid.
        own: the uids of the Node's own pods. They give way last, and together keep as much as the reserve.
        before: the shortage that the last call has returned.
        now: seconds of a monotonic clock.
    """
    spare = room.spare(pods)
    borrowed = {uid: size for uid, size in sizes.items() if uid not in own}
    named = {uid: until for uid, until in before.named.items() if now < until and uid not in own}
    to_name = _choose_pods_to_shrink(borrowed, missing=room.margin - spare, keep=room.floor, first=named)
    to_limit = _choose_pods_to_shrink(borrowed, missing=-spare, keep=room.floor, first=named)
    for uid in to_name | to_limit:
        seconds = _LASTS if uid in to_limit else _CALM
        named[uid] = max(named.get(uid, 0), now + seconds)

    # The owner's swap does not count against the Node's own pods: they live while the host has memory.
    own_sizes = {uid: size for uid, size in sizes.items() if uid in own}
    free = room.size - room.usage.held
    freed_by_borrowers = sum(borrowed[uid] for uid in to_limit)
    still_missing = room.reserve - free - freed_by_borrowers
    to_limit |= _choose_pods_to_shrink(own_sizes, missing=still_missing, keep=room.reserve, first=())
    limits = {uid: limit_below(size) for uid, size in to_limit.items()}

    shortage = attrs.evolve(before, named=named)
    held = sum(borrowed.values())
    return limits, _extend_or_end(shortage, room, now, held=held, spare=spare, pods_must_end=bool(to_name))


def _extend_or_end(
    shortage: Shortage, room: Room, now: float, *, held: int, spare: int, pods_must_end: bool
) -> Shortage:
    """Return the shortage with its new end. It outlasts the need, so that no new pod takes the memory.

    The borrowers' pods hold `held` bytes, and may grow by `spare`.
    """
    left_for_borrowers = held + spare - room.margin
    if pods_must_end or left_for_borrowers < room.floor:
        needed = max(held, room.floor) + room.margin // 2
        return attrs.evolve(shortage, needed=max(shortage.needed, needed), until=now + _LASTS)
    if now >= shortage.until:
        return attrs.evolve(shortage, needed=0, until=0.0)
    if left_for_borrowers >= shortage.needed:
        return attrs.evolve(shortage, until=min(shortage.until, now + _CALM))
    return shortage


def _choose_pods_to_shrink(
    sizes: Mapping[str, int], missing: int, keep: int, first: Collection[str]
) -> dict[str, int]:
    """Choose the fewest pods whose end frees `missing` bytes. Return the bytes that each could keep, by uid.

    All pods together may keep `keep` bytes. The pods in `first` are chosen first: a pod that is ending has
    shrunk, and otherwise a second pod would be ended for the same memory.
    """
    new_sizes = {}
    missing = min(missing, sum(sizes.values()) - keep)
    largest_first = sorted(sizes, key=lambda uid: (uid not in first, -sizes[uid], uid))
    for uid in largest_first:
        if missing > 0 and sizes[uid] > 0:
            new_sizes[uid] = max(sizes[uid] - missing, 0)
            missing -= sizes[uid]
    return new_sizes
