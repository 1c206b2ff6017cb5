"""The quick start's desk really sleeps, wakes by its clock, and reboots, while the manual's Job runs."""

# ruff: noqa: F811 - the arguments have the name of the fixture

from datetime import UTC, datetime

from fivespot.adapters.node.service import NETWORK_HOOK
from fivespot.core.names import AGENT_HEARTBEAT
from fivespot.core.times.instant import format_instant
from tests.live import product
from tests.live.guest_desk import MARKS, MINUTE, GuestDesk, cgroup_driver, desk, until  # noqa: F401 - fixtures
from tests.live.office import annotations, is_closed
from tests.support.guest.system import NAME

pytestmark = MARKS


def wake_for_the_window(desk: GuestDesk) -> datetime:
    until("the desk has a timer", lambda: "wakes itself" in desk.guest.run("5spot-agent status", check=False))
    opens = product.next_full_minute(at_least=90)
    desk.set_windows((opens, opens + 480 * MINUTE))
    desk.await_timer(opens)
    desk.suspend()
    desk.await_own_wake(opens)
    desk.start_job()
    return opens


def suspend_and_wake_by_the_owner(desk: GuestDesk) -> None:
    before = datetime.now(UTC)
    desk.suspend()
    after = datetime.now(UTC)
    desk.assert_pods_are_back()
    until(
        "the Job has new pods", lambda: any(not it["spec"].get("nodeName") for it in desk.plane.get("pods"))
    )
    desk.guest.press_a_key()
    assert not desk.runs_the_job()
    desk.guest.set_locked(to=False)
    assert any(before + 14 * MINUTE < it < after + 16 * MINUTE for it in desk.timers())
    until(
        "the agent reports the unlock",
        lambda: "is unlocked" in desk.guest.run("5spot-agent status", check=False),
    )
    desk.guest.set_locked(to=True)
    desk.await_work()


def reboot(desk: GuestDesk) -> None:
    before = desk.guest.boot_id()
    desk.guest.run("systemd-run --on-active=1 systemctl reboot")
    until("the pods have ended", lambda: is_closed(desk.node) and not desk.pods_on_it())
    desk.assert_pods_are_back()
    assert desk.guest.boot_id() in {"", before}
    until("the desk has booted", lambda: desk.guest.boot_id() not in {"", before})
    booted = format_instant(datetime.now(UTC))
    until("a pod has arrived", desk.pods_on_it)
    assert annotations(desk.node)[AGENT_HEARTBEAT].split()[-1] >= booted
    desk.await_work()


def next_window(desk: GuestDesk, opened: datetime) -> None:
    """The desk sleeps to the end of its window, and learns the next start then."""
    closes = product.next_full_minute(at_least=90)
    opens = closes + 2 * MINUTE
    desk.set_windows((opened, closes), (opens, opens + 240 * MINUTE))
    desk.await_timer(closes)
    desk.suspend()
    desk.assert_pods_are_back()
    desk.await_own_wake(closes)
    until("the desk has learnt the next window", lambda: desk.timers()[-1] > closes + MINUTE)


def test_desk_loses_neither_its_nights_nor_its_job(desk: GuestDesk) -> None:
    opened = wake_for_the_window(desk)
    suspend_and_wake_by_the_owner(desk)
    reboot(desk)
    next_window(desk, opened)
    assert desk.finish_job() == 0
    checked = desk.type(f"ssh -t {NAME} sudo 5spot-agent check")
    # The slow guest has a longer delay.
    assert (checked.count("Warning"), "Warning: FIVESPOT_STOP_DELAY" in checked) == (1, True), checked
    desk.type(f"ssh -t {NAME} sudo 5spot-agent uninstall")
    assert (
        desk.guest.run(f"ls {NETWORK_HOOK.parent}; systemd-inhibit --list | grep 5-Spot", check=False) == ""
    )
