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

    That is so if less than `room.floor` bytes are left before pods must end. While the last shortage,
    `before`, lasts, the threshold is at least the bytes that it `needed`.
    """
    growth_until_pods_must_end = room.bytes_pods_may_grow(pods) - room.margin
    return growth_until_pods_must_end < max(before.needed, room.min_borrower_bytes)


def choose_pods_to_limit(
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
    spare = room.bytes_pods_may_grow(pods)
    borrowed = {uid: size for uid, size in sizes.items() if uid not in own}
    named = {uid: until for uid, until in before.named.items() if now < until and uid not in own}
    # `spare` is what the pods may still take before the reserve. Naming begins `room.margin` bytes earlier.
    to_name = _choose_pods_to_shrink(
        borrowed, missing=room.margin - spare, keep=room.min_borrower_bytes, first=named
    )
    to_limit = _choose_pods_to_shrink(borrowed, missing=-spare, keep=room.min_borrower_bytes, first=named)
    for uid in to_name | to_limit:
        seconds = _LASTS if uid in to_limit else _CALM
        named[uid] = max(named.get(uid, 0), now + seconds)

    # The Node's own pods may stay while the host has free memory. So `free` is used here, and not `spare`,
    # which also subtracts what the owner's programs have in swap.
    own_sizes = {uid: size for uid, size in sizes.items() if uid in own}
    free = room.size - room.usage.unreclaimable_bytes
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
    """Return the shortage with its new end time, and the bytes for borrowers that end it early (`needed`).

    A shortage lasts `_LASTS` seconds after memory was last short, so that no new pod takes the freed memory.
    Once the `needed` bytes are there, it ends within `_CALM`. The borrowers' pods hold `held` bytes, and may
    grow by `spare`. `room.floor` is what they may always keep.
    """
    left_for_borrowers = held + spare - room.margin
    if pods_must_end or left_for_borrowers < room.min_borrower_bytes:
        # The same pods have to fit again, with half a margin to spare.
        needed = max(held, room.min_borrower_bytes) + room.margin // 2
        return attrs.evolve(shortage, needed=max(shortage.needed, needed), until=now + _LASTS)
    if now >= shortage.until:
        return attrs.evolve(shortage, needed=0, until=0.0)
    if left_for_borrowers >= shortage.needed:
        return attrs.evolve(shortage, until=min(shortage.until, now + _CALM))
    return shortage


def _choose_pods_to_shrink(
    sizes: Mapping[str, int], missing: int, keep: int, first: Collection[str]
) -> dict[str, int]:
    """Choose pods, largest first, whose end frees `missing` bytes. Return the bytes that each could keep.

    `sizes` and the result are by uid. `missing` is reduced so that all pods together may keep `keep` bytes.
    The pods in `first` were chosen earlier, and come before the others. Such a pod shrinks as it ends, so by
    size alone a second pod would be ended for the same memory.
    """
    new_sizes = {}
    missing = min(missing, sum(sizes.values()) - keep)
    largest_first = sorted(sizes, key=lambda uid: (uid not in first, -sizes[uid], uid))
    for uid in largest_first:
        if missing > 0 and sizes[uid] > 0:
            new_sizes[uid] = max(sizes[uid] - missing, 0)
            missing -= sizes[uid]
    return new_sizes
