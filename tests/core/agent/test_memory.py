"""The memory limit of the pods: its size, its updates, and the restoring of the kubelet's limit."""

import math

from fivespot.core.agent.memory import (
    MIB,
    Room,
    Usage,
    group_usage,
    host_room,
    limit_above,
    limit_changes,
    pause,
    pods_limit,
)
from fivespot.core.agent.weights import Changes, Party, Setting

LIMIT = Setting(Party.PODS, "kubepods", "memory.max")
KUBELETS = 15_000 * MIB
OURS, LOWER = limit_above(8000 * MIB), limit_above(4000 * MIB)


def desk(owner: int, pods: int, code: int = 0) -> tuple[list[Room], Usage]:
    """Return a host of 16,000 MiB, whose reserve is 1,600 MiB, and its pods."""
    return [Room(16_000 * MIB, Usage((owner + pods) * MIB, code * MIB))], Usage(pods * MIB, 0)


def test_pods_get_what_the_owner_and_the_reserve_leave(subtests) -> None:
    for host, left in [
        (desk(4000, 0), 10_400),
        (desk(4000, 9000), 10_400),
        (desk(9000, 6000), 5400),
        (desk(4000, 0, code=1000), 9400),
        (desk(15_000, 100), 400),
    ]:
        with subtests.test(left=left):
            assert left - 16 <= pods_limit(*host, None) / MIB <= left


def test_tightest_room_sets_the_limit() -> None:
    rooms, pods = desk(4000, 100)
    assert 448 - 16 <= pods_limit([*rooms, Room(1024 * MIB, Usage(420 * MIB, 0))], pods, None) / MIB <= 448


def test_small_change_keeps_only_our_own_limit() -> None:
    limit = pods_limit(*desk(4000, 0), None)
    assert pods_limit(*desk(4100, 0), limit) == limit
    assert pods_limit(*desk(4300, 0), limit) < limit < pods_limit(*desk(3700, 0), limit)
    assert pods_limit(*desk(4000, 0), 10_500 * MIB) == limit


def test_pause_shrinks_with_the_free_memory() -> None:
    assert 0 < pause(*desk(4000, 12_000)) < pause(*desk(4000, 10_000)) < 1 < pause(*desk(4000, 0))
    assert pause(*desk(15_800, 100)) == math.inf, "a lower limit is not possible"


def test_kubelets_limit_outlasts_our_changes() -> None:
    kept = {LIMIT: KUBELETS}
    assert limit_changes(kept, {}, {LIMIT: OURS}) == Changes({LIMIT: OURS}, kept)
    assert limit_changes({LIMIT: OURS}, kept, {LIMIT: OURS}) == Changes({}, kept)
    assert limit_changes({LIMIT: OURS}, kept, {LIMIT: LOWER}) == Changes({LIMIT: LOWER}, kept)
    assert limit_changes({LIMIT: LOWER}, kept, {}) == Changes(kept, {})


def test_newer_limit_of_the_kubelet_is_the_original() -> None:
    newer = {LIMIT: 12_000 * MIB}
    assert limit_changes(newer, {LIMIT: KUBELETS}, {LIMIT: OURS}) == Changes({LIMIT: OURS}, newer)
    assert limit_changes(newer, {LIMIT: KUBELETS}, {}) == Changes({}, {})


def test_limit_is_never_above_the_kubelets() -> None:
    low = {LIMIT: 6000 * MIB}
    assert limit_changes(low, {}, {LIMIT: OURS}) == Changes({}, {})
    assert limit_changes({LIMIT: LOWER}, low, {LIMIT: OURS}) == Changes(low, {})


def test_page_cache_is_not_held_but_tmpfs_is() -> None:
    v2 = "anon 100\nfile_mapped 70\nshmem 50\ninactive_file 300\nactive_file 200\nslab_reclaimable 10\n"
    v1 = (
        "shmem 0\nmapped_file 0\ninactive_file 0\nactive_file 0\n"
        "total_shmem 50\ntotal_mapped_file 70\ntotal_inactive_file 300\ntotal_active_file 200\n"
    )
    assert group_usage(660, v2) == group_usage(650, v1) == Usage(150, 20)
    meminfo = "MemTotal: 1000 kB\nMemFree: 1 kB\nMemAvailable: 850 kB\nMapped: 70 kB\nShmem: 50 kB\n"
    assert host_room(meminfo) == Room(1000 * 1024, Usage(150 * 1024, 20 * 1024))
