"""Which pods give way when the owner needs the memory (ADR/0056).

Within `Room.margin` of the owner's reserve, a borrower's pod is named in the heartbeat, and the controller
ends it. In the reserve, it also gets a limit at which the kernel ends it. Sizes are in bytes, and times in
seconds of a monotonic clock.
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
    """Whether memory is so short that pods may have to end. The caller then reads the size of each pod."""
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

    Args:
        room: the memory of the host, or of a limited group above the pods: whichever has the least to spare.
        pods: the usage of all pods together.
        sizes: what each pod holds, by its uid.
        own: the uids of the Node's own pods; all other pods are borrowers' pods. The own pods are limited
            last, and together may always keep `room.reserve` bytes.
        before: the shortage that the last call has returned.
        now: seconds of a monotonic clock.
    """
    spare = room.bytes_pods_may_grow(pods)
    borrowed = {uid: size for uid, size in sizes.items() if uid not in own}
    named_until = {uid: until for uid, until in before.named.items() if now < until and uid not in own}
    to_end = _choose_pods_to_shrink(
        borrowed, missing=room.margin - spare, min_total=room.min_borrower_bytes, chosen_before=named_until
    )
    to_limit = _choose_pods_to_shrink(
        borrowed, missing=-spare, min_total=room.min_borrower_bytes, chosen_before=named_until
    )
    for uid in to_end | to_limit:
        seconds_listed = _SHORTAGE_SECONDS if uid in to_limit else _CALM_SECONDS
        named_until[uid] = max(named_until.get(uid, 0), now + seconds_listed)

    own_sizes = {uid: size for uid, size in sizes.items() if uid in own}
    freed_by_borrowers = sum(borrowed[uid] for uid in to_limit)
    to_limit |= _choose_own_pods_to_shrink(room, own_sizes, freed_by_borrowers)
    limits = {uid: limit_below(size) for uid, size in to_limit.items()}

    shortage = attrs.evolve(before, named=named_until)
    return limits, _extend_or_end(
        shortage, room, now, borrowed_bytes=sum(borrowed.values()), spare=spare, pods_must_end=bool(to_end)
    )


def _choose_own_pods_to_shrink(
    room: Room, sizes: Mapping[str, int], freed_by_borrowers: int
) -> dict[str, int]:
    """Choose among the Node's own pods, if the borrowers' pods free too little for the owner's reserve."""
    # Own pods may stay while the host has free memory, so the owner's pages in swap are not subtracted.
    still_missing = room.reserve - room.free - freed_by_borrowers
    return _choose_pods_to_shrink(sizes, missing=still_missing, min_total=room.reserve, chosen_before=())


def _extend_or_end(
    shortage: Shortage, room: Room, now: float, *, borrowed_bytes: int, spare: int, pods_must_end: bool
) -> Shortage:
    """Return the shortage after a reading of the memory: extended, ended, shortened or unchanged.

    A shortage lasts `_SHORTAGE_SECONDS` after memory was last short, so that no new pod takes the freed
    memory. It ends sooner, within `_CALM_SECONDS`, once `shortage.needed` bytes are left for borrowers.
    """
    left_for_borrowers = borrowed_bytes + spare - room.margin
    is_memory_short = pods_must_end or left_for_borrowers < room.min_borrower_bytes
    if is_memory_short:
        # For an early end, pods of the present size must fit again, with half a margin to spare.
        needed = max(borrowed_bytes, room.min_borrower_bytes) + room.margin // 2
        return attrs.evolve(shortage, needed=max(shortage.needed, needed), until=now + _SHORTAGE_SECONDS)
    if now >= shortage.until:
        return attrs.evolve(shortage, needed=0, until=0.0)  # the shortage is over
    if left_for_borrowers >= shortage.needed:
        return attrs.evolve(shortage, until=min(shortage.until, now + _CALM_SECONDS))
    return shortage


def _choose_pods_to_shrink(
    sizes: Mapping[str, int], missing: int, min_total: int, chosen_before: Collection[str]
) -> dict[str, int]:
    """Choose pods, largest first, whose end frees `missing` bytes. Return the bytes that each could keep.

    `sizes` and the result are by uid. `missing` is reduced so that all pods together keep `min_total` bytes.

    The pods in `chosen_before` are already ending, and are chosen first. They shrink while they end, so an
    order by size alone would pass over them and end a second pod for the same missing memory.
    """
    new_sizes = {}
    missing = min(missing, sum(sizes.values()) - min_total)
    candidates = sorted(sizes, key=lambda uid: (uid not in chosen_before, -sizes[uid], uid))
    for uid in candidates:
        if missing > 0 and sizes[uid] > 0:
            new_sizes[uid] = max(sizes[uid] - missing, 0)
            missing -= sizes[uid]
    return new_sizes
