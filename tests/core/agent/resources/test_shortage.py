"""Which pods give way on a host of 3,000 MiB. Its reserve is 300 MiB, and a pod is named below 400."""

from fivespot.core.agent.resources.memory import MIB, MemoryUsage, Room
from fivespot.core.agent.resources.shortage import Shortage, choose_pods_to_limit, is_tight

NONE, OWN = Shortage(), {"plugin", "storage"}


def read(
    available: int, before: Shortage = NONE, now: float = 0, **mib: int
) -> tuple[dict[str, int], Shortage]:
    """Return the limits in MiB, and the shortage."""
    room, pods = Room(3000 * MIB, MemoryUsage((3000 - available) * MIB)), MemoryUsage(sum(mib.values()) * MIB)
    sizes = {uid: size * MIB for uid, size in mib.items()}
    found = choose_pods_to_limit(room, pods, sizes, OWN, before, now)
    if not is_tight(room, pods, before):
        assert choose_pods_to_limit(room, pods, {}, OWN, before, now) == found
    return {uid: limit // MIB for uid, limit in found[0].items()}, found[1]


def test_pod_is_named_before_it_is_limited(subtests) -> None:
    for available, named, limits in [
        (2000, [], {}),
        (410, [], {}),
        (390, ["job"], {}),
        (296, ["job"], {"job": 880}),
    ]:
        with subtests.test(available=available):
            cuts, shortage = read(available, job=900, web=200, plugin=30)
            assert (list(shortage.named), cuts, bool(shortage.needed)) == (named, limits, bool(named))


def test_only_as_many_pods_end_as_the_owner_needs() -> None:
    assert read(12, a=160, b=150, c=140, d=130)[0] == {"a": 0, "b": 16}


def test_pod_that_is_ending_spares_the_next_largest() -> None:
    _, shortage = read(100, job=400, web=350)
    limits, shortage = read(250, shortage, job=250, web=350)
    assert (list(limits), list(shortage.named)) == (["job"], ["job"])


def test_nodes_own_pods_outlive_a_smaller_borrower() -> None:
    limits, shortage = read(0, job=100, plugin=120, storage=170)
    assert (list(limits), list(shortage.named)) == (["job"], ["job"])


def test_own_pods_give_way_last_and_keep_the_reserve() -> None:
    assert list(read(200, job=500, plugin=120, storage=900)[0]) == ["job"]
    limits, shortage = read(200, plugin=120, storage=900)
    assert (limits, shortage.named) == ({"storage": 784}, {})


def test_small_borrowers_stay_but_no_new_ones_come() -> None:
    limits, shortage = read(50, small=40, plugin=120)
    assert (limits, shortage.named, bool(shortage.needed)) == ({}, {}, True)
    ends = [read(available, shortage, 1, small=40, plugin=120)[1].until for available in (480, 600)]
    assert ends == [300, 31], "a small change does not end it"


def test_shortage_ends_when_the_pod_would_fit_again() -> None:
    _, shortage = read(100, job=900)
    _, shortage = read(1000, shortage, 5)
    _, shortage = read(1600, shortage, 10)
    assert read(1600, shortage, 39)[1].needed, "the owner may need the memory again"
    _, shortage = read(1600, shortage, 40)
    assert (shortage.needed, list(shortage.named)) == (0, ["job"]), "the controller may be late"


def test_shortage_and_name_end_after_five_minutes() -> None:
    _, shortage = read(100, job=900)
    assert (read(1000, shortage, 299)[1], read(1000, shortage, 300)[1]) == (shortage, NONE)


def test_name_is_taken_back_from_a_daemonsets_pod() -> None:
    assert read(1000, Shortage({"plugin": 300}), plugin=120)[1].named == {}


def test_pod_that_was_never_limited_is_soon_spared() -> None:
    _, shortage = read(390, job=900)
    assert [list(read(2000, shortage, now, job=900)[1].named) for now in (29, 30)] == [["job"], []]


def test_owners_swap_ends_borrowers_but_no_own_pod() -> None:
    room, sizes = (
        Room(3000 * MIB, MemoryUsage(1500 * MIB, swapped=2500 * MIB)),
        {"job": 200 * MIB, "plugin": 400 * MIB},
    )
    assert list(choose_pods_to_limit(room, MemoryUsage(600 * MIB), sizes, OWN, NONE, 0)[0]) == ["job"]
