"""Which pods give way when the owner needs the memory (ADR/0056).

Near the reserve, a borrower's pod is named in the heartbeat, and the controller ends it. In the reserve, it
gets a limit at which the kernel ends it. Sizes are in bytes, and times in seconds of a monotonic clock.
"""

from collections.abc import Collection, Mapping
from typing import Final

import attrs

from fivespot.core.agent.resources.memory import MemoryUsage, Room, limit_below

_SHORTAGE_SECONDS: Final = 300.0
"""Seconds for which a limited pod is reported, and its successor kept away, as by the kubelet's pressure."""
_CALM_SECONDS: Final = 30.0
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

    That is so if the pods can grow by less than `room.min_borrower_bytes` before a pod must end. `before` is
    the previous shortage. While it lasts, `before.needed` is the threshold if that is higher.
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

    The reserve is the memory that is kept free for the owner. If the pods come within `room.margin` bytes of
    the reserve, a borrower's pod is listed in `Shortage.named`, and the controller ends that pod. If the pods
    take memory from the reserve, the chosen pod also gets a limit at which the kernel ends it.

    Args:
        room: the memory of the host, or of a limited group above the pods: whichever has the least to spare.
        pods: the usage of all pods together.
        sizes: what each pod holds, by its uid.
        own: the uids of the Node's own pods; all other pods are borrowers' pods. The own pods are limited
            last, and together may always keep `room.reserve` bytes.
        before: the shortage that the last call has returned.
        now: seconds of a monotonic clock.
    """
    # The bytes that the pods may still take before the reserve; negative if they have taken part of it.
    spare = room.bytes_pods_may_grow(pods)
    borrowed = {uid: size for uid, size in sizes.items() if uid not in own}
    named_until = {uid: until for uid, until in before.named.items() if now < until and uid not in own}
    to_name = _choose_pods_to_shrink(
        borrowed, missing=room.margin - spare, min_total=room.min_borrower_bytes, chosen_before=named_until
    )
    to_limit = _choose_pods_to_shrink(
        borrowed, missing=-spare, min_total=room.min_borrower_bytes, chosen_before=named_until
    )
    for uid in to_name | to_limit:
        seconds = _SHORTAGE_SECONDS if uid in to_limit else _CALM_SECONDS
        named_until[uid] = max(named_until.get(uid, 0), now + seconds)

    # The Node's own pods may stay while the host has free memory. So `free` is used here, and not `spare`,
    # which also subtracts what the owner's programs have in swap.
    own_sizes = {uid: size for uid, size in sizes.items() if uid in own}
    free = room.size - room.usage.unreclaimable_bytes
    freed_by_borrowers = sum(borrowed[uid] for uid in to_limit)
    still_missing = room.reserve - free - freed_by_borrowers
    to_limit |= _choose_pods_to_shrink(
        own_sizes, missing=still_missing, min_total=room.reserve, chosen_before=()
    )
    limits = {uid: limit_below(size) for uid, size in to_limit.items()}

    shortage = attrs.evolve(before, named=named_until)
    borrowed_bytes = sum(borrowed.values())
    return limits, _extend_or_end(
        shortage, room, now, borrowed_bytes=borrowed_bytes, spare=spare, pods_must_end=bool(to_name)
    )


def _extend_or_end(
    shortage: Shortage, room: Room, now: float, *, borrowed_bytes: int, spare: int, pods_must_end: bool
) -> Shortage:
    """Return the shortage with a new end time, `until`, and a new threshold for an early end, `needed`.

    A shortage lasts `_SHORTAGE_SECONDS` after memory was last short, so that no new pod takes the freed
    memory. Once `needed` bytes are available to borrowers, it ends within `_CALM_SECONDS`. The borrowers'
    pods use `borrowed_bytes`, and may grow by `spare` bytes before they reach the owner's reserve.
    """
    left_for_borrowers = borrowed_bytes + spare - room.margin
    if pods_must_end or left_for_borrowers < room.min_borrower_bytes:
        # Memory is short. For an early end, pods of the present size must fit, plus half of `room.margin`.
        needed = max(borrowed_bytes, room.min_borrower_bytes) + room.margin // 2
        return attrs.evolve(shortage, needed=max(shortage.needed, needed), until=now + _SHORTAGE_SECONDS)
    if now >= shortage.until:
        return attrs.evolve(shortage, needed=0, until=0.0)
    if left_for_borrowers >= shortage.needed:
        return attrs.evolve(shortage, until=min(shortage.until, now + _CALM_SECONDS))
    return shortage


def _choose_pods_to_shrink(
    sizes: Mapping[str, int], missing: int, min_total: int, chosen_before: Collection[str]
) -> dict[str, int]:
    """Choose pods, largest first, whose end frees `missing` bytes. Return the bytes that each could keep.

    `sizes` and the result are by uid. `missing` is reduced so that all pods together keep `min_total` bytes.
    The pods in `chosen_before` come first. Such a pod shrinks while it ends, so by size alone a second pod
    would be ended for the same memory.
    """
    new_sizes = {}
    missing = min(missing, sum(sizes.values()) - min_total)
    largest_first = sorted(sizes, key=lambda uid: (uid not in chosen_before, -sizes[uid], uid))
    for uid in largest_first:
        if missing > 0 and sizes[uid] > 0:
            new_sizes[uid] = max(sizes[uid] - missing, 0)
            missing -= sizes[uid]
    return new_sizes
