"""The memory limits in imitations of cgroup v1 and v2. `tests/live/test_memory_limit.py` uses real groups."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from fivespot.adapters.node.memory import MemoryLimits
from fivespot.adapters.node.weights import SHORTAGE_REPORT_FILE, Weights, is_owner_first_in_force
from fivespot.core.agent.resources.own_pods import OwnPods
from fivespot.core.errors import FivespotError
from tests.adapters.node.cgroup_weights import GROUPS, V1, V2, mounted
from tests.adapters.node.hanging import hang

GIB = 2**30
JOB, PLUGIN = "kubepods/podjob", "kubepods/burstable/podplugin"
BUSY_V2 = V2 | {
    name: (str(text), "")
    for name, text in {
        "kubepods/memory.max": "max",
        "kubepods/memory.current": 5 * GIB,
        "owner/memory.swap.max": "max",
        **{f"{pod}/memory.max": "max" for pod in (JOB, PLUGIN)},
        **{f"{pod}/cgroup.procs": 7 for pod in (JOB, PLUGIN)},
        f"{JOB}/memory.current": 2 * GIB,
        f"{PLUGIN}/memory.current": 3 * GIB,
    }.items()
}


def host(folder: Path, available: float, *, closed: bool = False) -> MemoryLimits:
    """Return the limits of a host of 20 GiB with swap, as after a start of the unit."""
    leave(folder, available)
    (folder / "own").write_bytes(OwnPods(frozenset({"plugin"}), closed).encoded())
    return MemoryLimits(GROUPS, folder, folder / "own", folder / "cgroup", folder, block=folder / "block")


def leave(folder: Path, available: float, **more: float) -> None:
    sizes = {"MemTotal": 20, "MemAvailable": available, "SwapTotal": 1, "SwapFree": 1} | more
    (folder / "meminfo").write_text(
        "".join(f"{name}: {int(gib * 2**20)} kB\n" for name, gib in sizes.items())
    )


def changed(mount: Path, files: dict[str, tuple[str, str]]) -> list[str]:
    return sorted(name for name, (before, _) in files.items() if (mount / name).read_text() != before)


@pytest.mark.parametrize(
    ("files", "name", "kubelets"),
    [(V1, "memory/kubepods/memory.limit_in_bytes", str(19 * GIB)), (V2, "kubepods/memory.max", "max")],
    ids=["v1", "v2"],
)
def test_limit_follows_the_owner_and_is_restored(
    tmp_path: Path, files: dict[str, tuple[str, str]], name: str, kubelets: str
) -> None:
    limit = mounted(tmp_path, files | {name: (str(18 * GIB), "")}) / name
    limits = host(tmp_path, 16)
    limits.enforce()
    assert (int(limit.read_text()) // GIB, limits.enforce()) == (14, {})
    limit.write_text(kubelets)
    for available in (10, 6, 12):
        leave(tmp_path, available)
        assert limits.is_outdated()
        limits.enforce()
        assert (int(limit.read_text()) // GIB, limits.is_outdated()) == (available - 2, False)
    MemoryLimits({}, tmp_path, tmp_path / "own", tmp_path / "cgroup").restore()
    assert (limit.read_text(), list(tmp_path.glob("*.json"))) == (kubelets, [])


def test_shortage_is_reported_again_after_a_restore(tmp_path: Path) -> None:
    mount = mounted(tmp_path, BUSY_V2)
    limits = host(tmp_path, 1.5)
    for _ in range(2):
        limits.enforce()
        assert "end=job" in (tmp_path / SHORTAGE_REPORT_FILE).read_text()
        limits.restore()
        assert (changed(mount, BUSY_V2), (tmp_path / SHORTAGE_REPORT_FILE).exists()) == ([], False)


def test_borrower_is_limited_until_the_next_process_restores(tmp_path: Path) -> None:
    mount = mounted(tmp_path, BUSY_V2)
    limits = host(tmp_path, 1.5)
    limits.enforce()
    assert changed(mount, BUSY_V2) == ["kubepods/memory.max", f"{JOB}/memory.max", "owner/memory.swap.max"]
    assert (tmp_path / SHORTAGE_REPORT_FILE).read_text() == "memory-short end=job"
    assert (limits.is_outdated(), limits.enforce()) == (True, {}), "it is written again, but logged once"
    host(tmp_path, 1.5).restore()
    assert (changed(mount, BUSY_V2), (tmp_path / SHORTAGE_REPORT_FILE).exists()) == ([], False)


def test_reload_of_systemd_raises_no_limit(tmp_path: Path) -> None:
    pods = mounted(tmp_path, BUSY_V2) / "kubepods"
    limits = host(tmp_path, 4)
    for available in (4, 1, 0.5):
        leave(tmp_path, available)
        (pods / "memory.current").write_text(str(int((9 - available) * GIB)))
        limits.enforce()
    capped = (pods / "memory.max").read_text()
    (pods / "memory.max").write_text("max")
    limits.enforce()
    assert (pods / "memory.max").read_text() == capped


def test_readings_go_on_while_the_limit_has_room_for_a_peak(tmp_path: Path) -> None:
    pods = mounted(tmp_path, BUSY_V2) / "kubepods"
    after_peak = host(tmp_path, 4)
    after_peak.enforce()
    shutil.rmtree(pods.parent / JOB)
    for group in (pods, pods.parent / PLUGIN):
        (group / "memory.current").write_text(str(GIB // 10))
    without_peak = host(tmp_path, 1.5)
    for limits in (after_peak, without_peak):
        limits.enforce()
    assert after_peak.poll_seconds < without_peak.poll_seconds == float("inf")


def test_growth_during_a_reading_raises_no_limit(tmp_path: Path) -> None:
    pods, meminfo = mounted(tmp_path, BUSY_V2) / "kubepods", tmp_path / "meminfo"
    limits = host(tmp_path, 10)
    limits.enforce()
    before, stale = (pods / "memory.max").read_text(), meminfo.read_text()
    hang(meminfo)
    with ThreadPoolExecutor() as pool:
        enforced = pool.submit(limits.enforce)
        with meminfo.open("w") as late:
            meminfo.unlink()
            leave(tmp_path, 7)
            (pods / "memory.current").write_text(str(8 * GIB))
            late.write(stale)
        enforced.result()
    assert (pods / "memory.max").read_text() == before


def test_pod_that_has_gone_is_forgotten(tmp_path: Path) -> None:
    mount = mounted(tmp_path, BUSY_V2)
    limits = host(tmp_path, 1.5)
    limits.enforce()
    shutil.rmtree(mount / JOB)
    leave(tmp_path, 3.5)
    limits.enforce()
    assert (limits.is_outdated(), JOB in (tmp_path / "memory.json").read_text()) == (False, False)


def test_closed_node_is_limited_only_while_a_borrower_runs(tmp_path: Path) -> None:
    mount = mounted(tmp_path, BUSY_V2)
    limits = host(tmp_path, 1.5, closed=True)
    limits.enforce()
    assert len(changed(mount, BUSY_V2)) == 3
    (mount / JOB / "cgroup.procs").write_text("")
    limits.enforce()
    assert (changed(mount, BUSY_V2), (tmp_path / SHORTAGE_REPORT_FILE).exists()) == (
        [f"{JOB}/cgroup.procs"],
        False,
    )


@pytest.mark.parametrize(
    ("files", "top", "swap", "limit", "none"),
    [
        (V1, "memory", "memory.swappiness", "memory.limit_in_bytes", str(2**63 - 4096)),
        (V2, ".", "memory.swap.max", "memory.max", "max"),
    ],
    ids=["v1", "v2"],
)
def test_only_innermost_groups_without_a_limit_lose_swap(
    tmp_path: Path, files: dict[str, tuple[str, str]], top: str, swap: str, limit: str, none: str
) -> None:
    groups = ["owner", "owner/session", "owner/limited", "owner/limited/program", "services", "kubepods"]
    swaps = {f"{top}/{group}/{swap}": ("60", "") for group in groups}
    limits = {
        f"{top}/{group}/{limit}": (str(GIB) if group == "owner/limited" else none, "") for group in groups
    }
    mount = mounted(tmp_path, files | swaps | limits | {f"{top}/kubepods/cgroup.procs": ("7", "")})
    (mount / top / "owner/session/without-controller").mkdir()
    host(tmp_path, 16).enforce()
    assert changed(mount, swaps) == [f"{top}/owner/session/{swap}"]
    host(tmp_path, 16).restore()
    assert changed(mount, swaps) == []


SWAPPED = {"SwapTotal": 8, "SwapFree": 2}


@pytest.mark.parametrize(
    ("sizes", "swap", "enough"),
    [
        ({"GPUReclaim": 2, "GPUActive": 4}, "/dev/sda2", 1),
        (SWAPPED | {"Zswap": 2, "Zswapped": 6}, "/dev/sda2", 7),
        (SWAPPED, "/dev/zram0", 7),
        (SWAPPED, "/dev/sda2", 9),
        (SWAPPED, "/dev/zram1", 9),
    ],
    ids=["gpu", "zswap", "zram", "zram-with-files", "zram-without-figures"],
)
def test_pod_ends_only_in_a_real_shortage(
    tmp_path: Path, sizes: dict[str, int], swap: str, enough: int
) -> None:
    limit = mounted(tmp_path, BUSY_V2) / JOB / "memory.max"
    (tmp_path / "block/zram0").mkdir(parents=True)
    (tmp_path / "block/zram0/mm_stat").write_text(f"{6 * GIB} {GIB} {2 * GIB} 0 {3 * GIB} 0 0 0 0\n")
    limits = host(tmp_path, 16)
    limits.enforce()
    (tmp_path / "swaps").write_text(f"Filename Type Size Used Priority\n{swap} partition 8 6 100\n")
    leave(tmp_path, enough, **sizes)
    limits.enforce()
    assert (limits.shortage_report, limit.read_text(), limits.is_outdated()) == ("", "max", False)
    leave(tmp_path, enough - 0.5, **sizes)
    assert limits.is_outdated()
    limits.enforce()
    assert (limits.shortage_report, limit.read_text()) == ("memory-short end=job", "max")
    leave(tmp_path, enough - 0.5, **sizes | {"SwapTotal": sizes.get("SwapTotal", 1) + 1})
    limits.enforce()
    assert int(limit.read_text()) < 2 * GIB


def desktop(folder: Path) -> tuple[MemoryLimits, dict[str, list[Path]]]:
    """Return limits that ban swap, and the files of the bans by the service manager that writes them."""
    parents = {"system": "owner", "user": "owner/user@1000.service/app.slice"}
    groups = ["owner/user@1000.service", *parents.values()]
    groups += [f"{parent}/{name}.scope" for parent in parents.values() for name in "abc"]
    files = {f"{it}/{name}": ("max", "") for it in groups for name in ("memory.max", "memory.swap.max")}
    mount = mounted(folder, BUSY_V2 | files)
    limits = host(folder, 16)
    limits.enforce()
    return limits, {name: list((mount / it).glob("*.scope/memory.swap.max")) for name, it in parents.items()}


@pytest.mark.parametrize("manager", ["system", "user"])
def test_ban_is_back_at_the_next_reading_after_a_reload(tmp_path: Path, manager: str) -> None:
    limits, bans = desktop(tmp_path)
    for file in bans[manager]:
        file.write_text("max")
    limits.enforce()
    assert [file.read_text() for file in bans[manager]] == ["0"] * 3
    limits.restore()
    assert [file.read_text() for file in bans[manager]] == ["max"] * 3


@pytest.mark.parametrize("first", range(3))
def test_ban_is_back_after_a_reading_during_a_reload(tmp_path: Path, first: int) -> None:
    limits, bans = desktop(tmp_path)
    bans["user"][first].write_text("max")
    limits.enforce()
    for file in set(bans["user"]) - {bans["user"][first]}:
        file.write_text("max")
    limits.enforce()
    assert [file.read_text() for file in bans["user"]] == ["0"] * 3


def test_reading_at_rest_searches_for_no_group(tmp_path: Path) -> None:
    limits, bans = desktop(tmp_path)
    for file in bans["user"]:
        file.write_text("max")
    assert (len(limits.enforce()), limits.enforce()) == (3, {})
    new = shutil.copytree(bans["user"][0].parent, bans["user"][0].parent.with_name("new.scope"))
    (new / "memory.swap.max").write_text("max")
    assert limits.enforce() == {}


def test_tmpfs_of_an_ended_pod_shields_no_other(tmp_path: Path) -> None:
    ended = {"memory.max": "max", "memory.current": 4 * GIB, "memory.stat": f"shmem {4 * GIB}"}
    mounted(tmp_path, BUSY_V2 | {f"kubepods/podended/{name}": (str(it), "") for name, it in ended.items()})
    limits = host(tmp_path, 1.5)
    limits.enforce()
    assert limits.shortage_report == "memory-short end=job"


def test_weights_without_a_limit_are_not_in_force(tmp_path: Path) -> None:
    mount = mounted(tmp_path, V2)
    limits = host(tmp_path, 16)
    Weights(GROUPS, tmp_path, mount).enforce()
    with pytest.raises(FivespotError, match=r"kubepods has no memory\.max"):
        limits.enforce()
    assert not is_owner_first_in_force(tmp_path)
    (mount / "kubepods/memory.max").write_text("max")
    limits.enforce()
    assert is_owner_first_in_force(tmp_path)
