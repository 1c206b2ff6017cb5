"""What a host leaves to its pods, the limit of all pods, the ban on swap, and the restoring of both."""

import itertools
import math
import random
from collections.abc import Iterator

from fivespot.core.agent.resources.memory import (
    MIB,
    MemoryUsage,
    RecentUse,
    Room,
    bans_swap,
    group_usage,
    has_moved,
    host_room,
    limit_above,
    limit_changes,
    pods_limit,
    seconds_to_next_reading,
    swap_changes,
    zram_swaps,
)
from fivespot.core.agent.resources.weights import Changes, Party, Setting

LIMIT = Setting(Party.PODS, "kubepods", "memory.max")
KUBELETS = 15_000 * MIB
OURS, LOWER = limit_above(8000 * MIB), limit_above(4000 * MIB)


def desk(owner: int, pods: int, active: int = 0) -> tuple[Room, MemoryUsage]:
    """Return a host of 16,000 MiB, whose reserve is 1,600 MiB, and its pods."""
    return Room(16_000 * MIB, MemoryUsage((owner + pods) * MIB)), MemoryUsage(pods * MIB, active=active * MIB)


def meminfo(**mib: int) -> str:
    return "".join(f"{name}:    {size * 1024} kB\n" for name, size in mib.items())


def test_all_pods_stop_a_margin_inside_the_reserve(subtests) -> None:
    for host, left in [(desk(4000, 0), 10_933), (desk(4000, 9000), 10_933), (desk(9000, 3000), 5933)]:
        with subtests.test(left=left):
            assert left - 16 <= pods_limit(*host, None) / MIB <= left + 1


def test_growing_owner_causes_no_pressure_in_the_kubelet() -> None:
    """With less than 100 MiB between the limit and what it counts as used, it evicts DaemonSets, too."""
    for size in (1024, 2979, 16_000):
        limit = None
        for owner in range(0, size - 120, 7):
            room = Room(size * MIB, MemoryUsage((owner + 120) * MIB))
            # The cache stops growing where the kubelet's 100 MiB above it would use up the reserve.
            most_cache = max(room.free - room.reserve // 8 - (100 + 32) * MIB, 0)
            pods = MemoryUsage(120 * MIB, active=min(owner % 90 * MIB, most_cache))
            limit = pods_limit(room, pods, limit)
            assert limit - pods.unreclaimable_bytes - pods.active > 100 * MIB


def late_readings(seed: int, *, with_cache: bool) -> Iterator[tuple[Room, MemoryUsage, int, int]]:
    """Yield the host, its pods, and their limit before and after each reading.

    Between two readings, the pods may grow up to their limit, or end. The owner's program mostly rests.
    """
    rng = random.Random(seed)
    size = rng.choice([768, 1024, 2979, 8000, 16_000, 64_000, 512_000]) * MIB
    owner, recent, now = rng.randrange(size), RecentUse(), 0.0
    limit = pods_limit(Room(size, MemoryUsage(owner)), MemoryUsage(0), None)
    for _ in range(40):
        if rng.random() < 0.1:
            owner = rng.randrange(size)
        most = min(limit, size - owner)
        used = rng.choice([most, most, rng.randint(0, most)])
        active = rng.choice([0, used, rng.randint(0, used)]) if with_cache else 0
        pods = MemoryUsage(used - active, active=active)
        usage = MemoryUsage(owner + pods.unreclaimable_bytes, swapped=rng.choice([0, rng.randrange(size)]))
        room = Room(size, usage)
        now += rng.choice([0.02, 0.4, 2, 11])
        recent = recent.after(pods, now)
        before, limit = limit, pods_limit(room, pods, limit, recent.peak)
        yield room, pods, before, limit


def test_pods_never_lift_their_limit_through_the_reserve() -> None:
    for seed in range(100):
        for room, pods, before, limit in late_readings(seed, with_cache=True):
            left_by_owner = room.free + pods.unreclaimable_bytes
            assert limit <= max(before, left_by_owner - room.reserve // 8), seed


def test_borrowers_data_lifts_the_limit_by_one_headroom() -> None:
    for seed in range(100):
        for room, pods, before, limit in late_readings(seed, with_cache=False):
            usual = room.free + pods.unreclaimable_bytes - room.reserve + room.margin
            assert limit <= max(before, max(usual, room.reserve) + max(room.reserve // 4, 160 * MIB)), seed


def test_limit_is_never_lowered_close_to_the_use() -> None:
    """The kernel would end a DaemonSet's pod first. A borrower's pod gets a limit of its own instead."""
    for seed in range(100):
        for _, pods, before, limit in late_readings(seed, with_cache=True):
            assert limit >= min(before, pods.unreclaimable_bytes + pods.active + 144 * MIB), seed


def test_headroom_stays_while_memory_is_free(subtests) -> None:
    """On a host of 16,000 MiB, the headroom is 400 MiB, and the last eighth of the reserve is 200 MiB."""
    for case, owner, swapped, data, cache in [
        ("data beside the owner's swap", 8000, 7000, range(0, 7000, 100), [0]),
        ("the Node's own pods beside a large owner", 14_000, 0, range(0, 1400, 100), [0]),
        ("active cache", 8000, 0, [1000], range(0, 6400, 100)),
    ]:
        with subtests.test(case):
            limit = None
            for used, active in itertools.product(data, cache):
                room = Room(16_000 * MIB, MemoryUsage((owner + used) * MIB, swapped=swapped * MIB))
                limit = pods_limit(room, MemoryUsage(used * MIB, active=active * MIB), limit)
                assert limit > (used + active + 380) * MIB


def test_limit_stays_above_the_use_of_an_ended_pod() -> None:
    """A kubelet may compare the use before a pod's end with the limit after it, and then evict other pods."""
    room, rest, limits = Room(1400 * MIB, MemoryUsage(850 * MIB)), MemoryUsage(33 * MIB), {}
    recent = RecentUse().after(MemoryUsage(560 * MIB), 0).after(MemoryUsage(553 * MIB), 9)
    for now in (9.1, 12, 18, 20):
        recent = recent.after(rest, now)
        limits[now] = pods_limit(room, rest, None, recent.peak)
    assert min(limits[9.1], limits[12], limits[18]) > (553 + 100) * MIB
    assert limits[20] == pods_limit(room, rest, None) < 553 * MIB


def test_mapped_file_takes_nothing_from_the_pods() -> None:
    room = host_room(meminfo(MemTotal=2979, MemAvailable=1490, Mapped=1400))
    assert round(room.bytes_pods_may_grow(MemoryUsage(120 * MIB)) / MIB) == 1490 - 298


def test_owners_swap_is_the_owners_but_that_of_pods_is_not() -> None:
    before = host_room(meminfo(MemTotal=2000, MemAvailable=1264, SwapTotal=1024, SwapFree=1024))
    after = host_room(meminfo(MemTotal=2000, MemAvailable=1584, SwapTotal=1024, SwapFree=700, SwapCached=4))
    assert (
        before.bytes_pods_may_grow(MemoryUsage(0)) == after.bytes_pods_may_grow(MemoryUsage(0)) == 1008 * MIB
    )
    assert after.bytes_pods_may_grow(MemoryUsage(0, swapped=320 * MIB)) == 1328 * MIB


def test_cache_of_zfs_is_free_down_to_its_minimum() -> None:
    rows = {"c_min": 500, "c_max": 8000, "size": 6500, "compressed_size": 1, "l2_size": 2}
    arcstats = "name   type data\n" + "".join(
        f"{name:<31} 4    {size * MIB}\n" for name, size in rows.items()
    )
    room = host_room(meminfo(MemTotal=16_000, MemAvailable=700), arcstats)
    assert room.bytes_pods_may_grow(MemoryUsage(0)) == (700 + 6000 - 1600) * MIB
    assert not bans_swap(room, MemoryUsage(0)), "it may not shrink in time"
    assert seconds_to_next_reading(room, MemoryUsage(0)) < 0.1


def test_free_pages_of_the_gpu_are_free_but_not_at_once() -> None:
    room = host_room(meminfo(MemTotal=16_000, MemAvailable=700, GPUActive=2000, GPUReclaim=6000))
    assert (room.bytes_pods_may_grow(MemoryUsage(0)), room.available) == (
        (700 + 6000 - 1600) * MIB,
        700 * MIB,
    )


def compressed(pool: int, in_pool: int, swapped: int = 6000) -> dict[str, Room]:
    """Return hosts of 16,000 MiB, of which 7,600 are available."""
    sizes = {"MemTotal": 16_000, "MemAvailable": 7600, "SwapTotal": 8000, "SwapFree": 8000 - swapped}
    half = f"{in_pool * MIB // 2:8} {MIB:8} {pool * MIB // 2:8} 0 {9000 * MIB} 7 0 0 0\n"
    return {
        "zswap": host_room(meminfo(**sizes, Zswap=pool, Zswapped=in_pool)),
        "two of zram": host_room(meminfo(**sizes), zram=[half, half]),
        "both": host_room(meminfo(**sizes, Zswap=pool // 2, Zswapped=in_pool // 2), zram=[half]),
    }


def test_only_the_owners_share_of_a_pool_is_given_back(subtests) -> None:
    for case, pool, in_pool, of_pods, spare in [
        ("all is the owner's", 2000, 6000, 0, 2000),
        ("a half is on the disk", 1000, 3000, 0, 1000),
        ("a half is the pods'", 2000, 6000, 3000, 3000 + 1000),
        ("all is the pods'", 2000, 6000, 6000, 6000),
        ("the pool may have only the pods'", 1000, 3000, 4000, 4000),
        ("the pool is larger than its pages", 6500, 6000, 0, 6000),
    ]:
        for kind, room in compressed(pool, in_pool).items():
            with subtests.test(case=case, kind=kind):
                found = room.bytes_pods_may_grow(MemoryUsage(0, swapped=of_pods * MIB))
                assert (found, room.available) == (spare * MIB, 7600 * MIB)


def test_limited_group_counts_its_zswap_once() -> None:
    usage = group_usage(5000 * MIB, f"zswap {1000 * MIB}\nzswapped {3000 * MIB}\n", 3000 * MIB)
    assert (
        Room(10_000 * MIB, usage).bytes_pods_may_grow(MemoryUsage(0)) == (10_000 - 4000 - 3000 - 1000) * MIB
    )


def test_growth_into_a_shrinking_pool_is_a_move() -> None:
    before, after = compressed(2000, 6000)["zswap"], compressed(1000, 3000)["zswap"]
    assert (has_moved(before, before), has_moved(before, after)) == (False, True)


def test_only_devices_of_zram_are_its_swaps() -> None:
    swaps = (
        "Filename\t\tType\t\tSize\tUsed\tPriority\n"
        "/dev/zram0      partition\t8388604\t0\t100\n"
        "/zram12         partition\t8388604\t0\t100\n"
        "/dev/nvme0n1p3  partition\t8388604\t0\t-2\n"
        "/swap/zram1     file\t\t8388604\t0\t-3\n"
    )
    assert (zram_swaps(swaps), zram_swaps("")) == (["zram0", "zram12"], [])


def test_malformed_line_counts_as_missing(subtests) -> None:
    plain = meminfo(MemTotal=16_000, MemAvailable=700, SwapTotal=900, SwapFree=100)
    for value in ("", " kB", " -5 kB", " 1.5 kB", " \u00b2", " \ufffd"):
        with subtests.test(value=value):
            lines = "".join(f"{name}:{value}\n7 7 7\n" for name in ("GPUReclaim", "Zswap", "Zswapped"))
            assert host_room(lines + plain, f"size 4{value}", [value]) == host_room(plain)
    assert host_room(plain + meminfo(GPUReclaim=99_000)).available == 700 * MIB


def test_swap_is_allowed_again_before_the_memory_ends() -> None:
    hosts = [desk(4000, 0), desk(9000, 6000), desk(9300, 6000), desk(14_500, 100)]
    assert [bans_swap(*host) for host in hosts] == [True, True, False, False]


def test_small_change_keeps_only_our_own_limit() -> None:
    limit = pods_limit(*desk(4000, 0), None)
    assert pods_limit(*desk(4100, 0), limit) == limit
    assert pods_limit(*desk(4300, 0), limit) < limit < pods_limit(*desk(3700, 0), limit)
    assert pods_limit(*desk(4000, 0), 11_000 * MIB) == limit


def test_pause_shrinks_with_the_free_memory() -> None:
    assert (
        0
        < seconds_to_next_reading(*desk(4000, 12_000))
        < seconds_to_next_reading(*desk(4000, 10_000))
        < 1
        < seconds_to_next_reading(*desk(4000, 0))
    )
    assert seconds_to_next_reading(*desk(15_800, 100)) == math.inf, "the pods have nothing to give"


def test_readings_stay_frequent_while_the_peak_lasts() -> None:
    """The limit of all pods has room for that peak, which the owner has taken since."""
    room, pods = desk(15_000, 100, active=500)
    assert seconds_to_next_reading(room, pods, peak=6000 * MIB) < 0.2
    assert seconds_to_next_reading(room, pods, peak=600 * MIB) == math.inf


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


def test_ban_on_swap_ends_with_the_last_value_of_another() -> None:
    ban = Setting(Party.OWNER, "user.slice", "memory.swap.max")
    assert swap_changes({ban: None}, {}, {ban: 0}) == Changes({ban: 0}, {ban: None})
    assert swap_changes({ban: 0}, {ban: None}, {}) == Changes({ban: None}, {})
    assert swap_changes({ban: MIB}, {ban: None}, {ban: 0}) == Changes({ban: 0}, {ban: MIB})
    assert swap_changes({ban: 0}, {}, {ban: 0}) == swap_changes({ban: 0}, {}, {}) == Changes({}, {})


def test_page_cache_is_not_held_but_tmpfs_is() -> None:
    v2 = "anon 100\nshmem 50\nswapcached 5\ninactive_file 300\nactive_file 200\nslab_reclaimable 10\n"
    v1 = (
        "shmem 0\nswap 0\ninactive_file 0\nactive_file 0\n"
        "total_shmem 50\ntotal_swap 70\ntotal_inactive_file 300\ntotal_active_file 200\n"
    )
    assert group_usage(650, v1) == MemoryUsage(150, swapped=70, active=200, shared=50)
    assert group_usage(660, v2, 75) == MemoryUsage(150, swapped=70, active=210, shared=50)
