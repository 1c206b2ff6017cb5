"""The commands of the quick start in a cluster made by kubeadm, and a day and a night of a desk with GNOME.

`gnome_office.py` says how they differ from a user's. Besides:

* GNOME's idle times and `awayFor` are a tenth of the stock values and of the quick start's.
* The evening is an edit of the schedule. The desk is awake when its timer elapses: the suspend has ended.
"""

import re
import time
from datetime import UTC, datetime, timedelta

import psutil
import pytest

from fivespot.adapters.node.wake_timer import TIMER
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.names import WAKE_AT_ANNOTATION
from tests.docs import sections
from tests.live.gnome_office import gnome_office, run_first_pod, trial  # noqa: F401 - a fixture
from tests.live.office import NAME, Office, annotations, is_open
from tests.support.controlplane.waiting import until
from tests.support.desktop import SLEEP_LOCK
from tests.support.gnome import LOCK_AFTER, LOCK_ENABLED, SUSPEND_AFTER

# Run it after the others, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0)]

_FASTER = 10
_AWAY_FOR = timedelta(minutes=5) / _FASTER
_WAKES_BEFORE = _AWAY_FOR + timedelta(minutes=2)


def warnings_of_check(office: Office) -> list[str]:
    """Return the warnings of `5spot-agent check`, but for that about this machine's clock."""
    done = office.type(f"ssh -t {NAME} sudo 5spot-agent check")
    print(done.stdout, done.stderr, sep="")
    return [line for line in done.stderr.splitlines() if "Warning" in line and "alarm clock" not in line]


def check_desk(office: Office) -> None:
    """The check finds no obstacle on a stock desktop, and finds a lock that is turned off."""
    office.reach("Inactive")
    until("the desk has a timer", lambda: _timers(office))
    assert warnings_of_check(office) == []
    office.desktop.set(LOCK_ENABLED, False)
    (warning,) = warnings_of_check(office)
    assert "does not lock by itself" in warning
    office.desktop.reset(LOCK_ENABLED)


def shorten_timers(office: Office) -> None:
    stock = {setting: office.desktop.duration(setting) for setting in (LOCK_AFTER, SUSPEND_AFTER)}
    assert list(stock.values()) == [timedelta(minutes=5), timedelta(minutes=15)]
    assert office.plane.get("sm", NAME)["spec"]["reclaim"].keys() == {"onUnlock", "keepAwake", "wakeUp"}
    office.change(reclaim={"awayFor": f"{_AWAY_FOR.seconds}s"})
    office.desktop.press("shift")
    for setting, duration in stock.items():
        office.desktop.set(setting, (duration / _FASTER).seconds)


def owner_leaves_early(office: Office) -> None:
    """By day, GNOME locks and suspends as it always does. The timer is set for the next window."""
    assert not office.desktop.is_locked()
    until("the screen locks", office.desktop.is_locked)
    until("GNOME has suspended the desk", office.desktop.suspends)
    assert office.desktop.refused_suspends() == []
    assert SLEEP_LOCK not in office.desktop.inhibitors()
    office.reach("Inactive")
    assert warnings_of_check(office) == []


def evening(office: Office) -> None:
    """The timer elapses before the window. The desk stays awake from then on, and is lent in the window."""
    opens = (datetime.now(UTC) + _WAKES_BEFORE + timedelta(seconds=90)).replace(second=0, microsecond=0)
    office.set_window(opens)
    await_timer(office, opens)
    until("the timer has elapsed", lambda: office.host.run("journalctl", "-q", "--unit=5spot-wake.service"))
    office.agent_says(Sleep.AWAITS_LOAN.value)
    assert SLEEP_LOCK in office.desktop.inhibitors()
    office.reach("Active")
    assert datetime.now(UTC) >= opens


def await_timer(office: Office, opens: datetime) -> None:
    due = (opens - _WAKES_BEFORE).timestamp()
    # The agent corrects the time by the clock of the API server, which counts whole seconds.
    until("the timer is set for the window", lambda: _timers(office) == [pytest.approx(due, abs=5)])
    assert office.host.run("systemctl", "show", "--property=WakeSystem", TIMER) == "WakeSystem=yes\n"
    assert datetime.fromisoformat(annotations(office.plane.get("node", NAME))[WAKE_AT_ANNOTATION]) == opens


def _timers(office: Office) -> list[float]:
    """Return when each timer of the agent elapses, as `time.time` gives it."""
    # `list-timers` of systemd 257 can show the time of the boot: it reads a monotonic time of 2 us as set.
    shown = office.host.run("systemctl", "show", "--timestamp=unix", "--property=TimersCalendar", TIMER)
    return [float(at or 0) for at in re.findall(r"next_elapse=@?(\d*)", shown)]


def password_ends(office: Office, container: psutil.Process) -> None:
    def may_sleep() -> bool:
        # The owner works, so the screen does not lock again yet.
        office.desktop.press("shift")
        return SLEEP_LOCK not in office.desktop.inhibitors()

    assert container.is_running()
    office.desktop.unlock()
    until("the container has ended", lambda: not container.is_running())
    assert not office.desktop.is_locked()
    office.reach("Disabled")
    until("the desk may sleep", may_sleep)


def idle_lock_lends(office: Office) -> None:
    until("the screen locks", office.desktop.is_locked)
    office.reach("Active")
    office.agent_says(Sleep.BLOCKED.value)


def idle_suspend_is_refused(office: Office, refused: int, suspends: int) -> None:
    until("GNOME has tried to suspend", lambda: office.desktop.refused_suspends()[refused:])
    assert set(office.desktop.refused_suspends()) == {"gsd-power"}
    assert office.desktop.suspends() == suspends


def logind_restarts(office: Office) -> None:
    """logind forgets that the screen is locked, and GNOME does not repeat it. The agent does.

    GDM takes the seat for a new one, and shows its greeter. The owner's next password is typed there.
    """
    office.host.run("systemctl", "restart", "systemd-logind")
    until("GDM shows its greeter", office.desktop.shows_greeter)
    until("logind knows of the lock again", office.desktop.is_locked)
    office.agent_says(Sleep.BLOCKED.value)
    until("the agent has its sleep lock", lambda: SLEEP_LOCK in office.desktop.inhibitors())


def root_suspends(office: Office, container: psutil.Process) -> None:
    """The pod ends, although it ignores SIGTERM. The desk is lent again without a person."""
    before = office.desktop.suspends()
    office.type(f"ssh -t {NAME} sudo systemctl suspend")
    until("the desk has slept", lambda: office.desktop.suspends() > before)
    until("the container has ended", lambda: not container.is_running())
    until("the pod is gone", lambda: not office.plane.get("pods"))
    office.agent_says("is not lent")
    office.reach("Active")


def night(office: Office) -> None:
    """The idle timer begins a loan. Its pods outlast all but a suspend and the password."""
    refused, suspends = len(office.desktop.refused_suspends()), office.desktop.suspends()
    idle_lock_lends(office)
    container, begun = run_first_pod(office), len(office.versions()) - 1
    idle_suspend_is_refused(office, refused, suspends)
    logind_restarts(office)
    # A reclaim for one of these would take less time.
    time.sleep(15)
    assert warnings_of_check(office) == []
    assert all(map(is_open, office.versions()[begun:]))
    root_suspends(office, container)
    password_ends(office, run_first_pod(office))


def morning(office: Office) -> None:
    """The loan ends, and the timer is set for the next evening."""
    opens = (datetime.now(UTC) + timedelta(hours=12)).replace(second=0, microsecond=0)
    office.set_window(opens)
    office.reach("Inactive")
    await_timer(office, opens)


@pytest.mark.timeout(2400)
def test_quick_start_lends_a_stock_gnome_desk(gnome_office: Office) -> None:  # noqa: F811
    office = gnome_office
    *leave, delete = sections.commands("trial.md", "End the trial")
    with trial(office):
        check_desk(office)
        shorten_timers(office)
        owner_leaves_early(office)
        evening(office)
        password_ends(office, run_first_pod(office))
        night(office)
        idle_lock_lends(office)
        morning(office)
        for command in leave:
            office.type(command)
    office.type(delete)
    assert not _timers(office)
    assert SLEEP_LOCK not in office.desktop.inhibitors()
    assert office.host.left_of_agent() == []
    assert "5spot" not in str(annotations(office.plane.get("node", NAME)))
