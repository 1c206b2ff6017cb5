"""What `5spot-agent check` warns of, and what it spares."""

import attrs
import pytest

from fivespot.core.agent.owner.obstacles import GNOME, Desk, IdleTimes, idle_times, obstacles, session_count
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.api.duration import Duration
from fivespot.core.protocol.request import RequestCause
from tests.core.agent.owner.sleep_states import LENT, MINUTE, WANTED
from tests.core.agent.owner.states import DESKTOP, JOINED, NOW

STOCK = {
    "org.gnome.desktop.session idle-delay": "uint32 300",
    "org.gnome.desktop.screensaver lock-enabled": "true",
    "org.gnome.desktop.screensaver lock-delay": "uint32 0",
    "org.gnome.desktop.lockdown disable-lock-screen": "false",
    "org.gnome.settings-daemon.plugins.power sleep-inactive-ac-type": "'suspend'",
    "org.gnome.settings-daemon.plugins.power sleep-inactive-ac-timeout": "900",
}
"""As `gsettings` of GNOME 48 prints them."""
QUICK_START = Desk(
    now=NOW,
    node=WANTED,
    on_unlock=True,
    sessions=[DESKTOP],
    programs={GNOME},
    gnome_idle_times={1000: idle_times(STOCK)},
)
GREETER = attrs.evolve(DESKTOP, role="greeter", uid=100)


@pytest.mark.parametrize(
    ("key", "value", "lock", "suspend"),
    [
        ("lock-delay", "uint32 60", 360, 900),
        ("idle-delay", "uint32 0", None, 900),
        ("lock-enabled", "false", None, 900),
        ("disable-lock-screen", "true", None, 900),
        ("ac-type", "'nothing'", 300, None),
        ("ac-type", "'hibernate'", 300, 900),
        ("ac-timeout", "0", 300, None),
    ],
)
def test_idle_times_follow_each_setting(key: str, value: str, lock: int | None, suspend: int | None) -> None:
    settings = {name: value if name.endswith(key) else it for name, it in STOCK.items()}
    assert idle_times(settings) == IdleTimes(lock=lock, suspend=suspend)


def test_each_obstacle_gets_one_warning(subtests: pytest.Subtests) -> None:
    def node(**changes: object) -> dict:
        return {"node": attrs.evolve(WANTED, **changes)}

    def desktop(*programs: str) -> dict:
        return {"programs": set(programs), "gnome_idle_times": {}}

    late = node(wake_at=None, away_for=Duration.parse("10m"))
    no_lock = {"gnome_idle_times": {1000: IdleTimes(lock=None, suspend=900)}}
    vnc = {"remote_desktops": [("Xtigervnc", 1000)]}
    ended_xrdp = attrs.evolve(DESKTOP, seat="", remote=True, state="closing")
    console = {"sessions": [attrs.evolve(DESKTOP, type="tty")]}
    for name, changes, words in (
        ("the quick start's desk", {}, []),
        ("no timer asked for", node(wake_at=None), ["set spec.reclaim.wakeUp"]),
        ("asleep first", late, ["wakeUp", "after 15 minutes without input, but it is lent only after 15"]),
        ("the greeter has no time to the lock", late | {"sessions": [GREETER]}, ["wakeUp"]),
        ("a loan of Cluster API", {"node": attrs.evolve(LENT, lent_since="")}, ["spec.reclaim.keepAwake"]),
        ("no lock", no_lock, ["does not lock by itself"]),
        ("unknown settings", {"gnome_idle_times": {1000: None}}, ["cannot be read"]),
        ("console", console, ["text console, so the host is not lent before"]),
        ("SSH", {"sessions": [attrs.evolve(DESKTOP, type="tty", seat="")]}, []),
        ("xfce4-screensaver", desktop("xfce4-screensav"), ["xfce4-screensaver does not tell"]),
        ("the same without onUnlock", desktop("xfce4-screensav") | {"on_unlock": False}, []),
        ("TigerVNC beside a desktop", vnc, ["TigerVNC, which logind does not show"]),
        ("X2Go", {"remote_desktops": [("x2goagent", 1001)] * 2}, ["add x2goagent to the machine's programs"]),
        ("VNC for xrdp", vnc | {"sessions": [attrs.evolve(DESKTOP, seat="", remote=True)]}, []),
        ("VNC after a logout from xrdp", vnc | {"sessions": [ended_xrdp]}, ["logind does not show"]),
        ("VNC without onUnlock", vnc | {"on_unlock": False}, []),
        ("light-locker", desktop("light-locker"), []),
        ("i3lock", desktop("i3"), ["i3lock does not tell"]),
        ("i3lock through xss-lock", desktop("i3", "xss-lock"), []),
        ("another desktop", desktop("cinnamon"), ["reports no lock now"]),
        ("another, locked", desktop() | {"sessions": [attrs.evolve(DESKTOP, locked=True)]}, []),
        ("idle client", {"running_entries": ["steam", "steam"]}, ["while steam runs"]),
        ("kept", node(kept_until=NOW + MINUTE), ["request --cancel"]),
        ("held by hand", node(hold_cause=RequestCause.BY_HAND), ["was taken back"]),
        ("held until the absence", node(hold_cause=RequestCause.PRESENCE), []),
        ("battery", {"why_sleep_is_needed": Sleep.ON_BATTERY}, ["on battery"]),
        ("lid", {"why_sleep_is_needed": Sleep.LID_CLOSED}, ["lid is closed"]),
        (
            "battery in a loan",
            {
                "why_sleep_is_needed": Sleep.ON_BATTERY,
                "node": attrs.evolve(LENT, awake_until=NOW),
                "gnome_idle_times": {},
            },
            ["on battery"],
        ),
        (
            "battery by day",
            {"why_sleep_is_needed": Sleep.ON_BATTERY, "gnome_idle_times": {}} | node(wake_at=None),
            [],
        ),
        ("held without awayFor", node(hold_cause=RequestCause.PRESENCE, away_for=None), ["was taken back"]),
        ("a program without awayFor", node(away_for=None) | {"running_entries": ["steam"]}, []),
        ("no unlock without awayFor", node(away_for=None) | desktop("sway"), ["an unlock does not give"]),
        ("Cluster API", {"node": JOINED} | desktop("sway"), ["a loan can begin while the desktop is in use"]),
        ("no Node", {"node": None} | desktop("sway"), ["back, and a plain Node is lent only after a logout"]),
        ("no loan with awayFor", desktop("sway"), ["only after a logout"]),
        ("console without awayFor", node(away_for=None) | console, ["stays lent while that user works"]),
        ("no lock, and logged out", no_lock | {"sessions": [attrs.evolve(DESKTOP, state="closing")]}, []),
        ("no lock, over SSH", no_lock | {"sessions": [attrs.evolve(DESKTOP, type="tty", seat="")]}, []),
        ("the lock does not count without onUnlock", late | {"on_unlock": False}, ["wakeUp"]),
        (
            "a greeter beside the desktop",
            late | {"sessions": [DESKTOP, GREETER]},
            ["wakeUp", "only after 15"],
        ),
        ("autosuspend", {"autosuspend_ignores_lock": True}, ["class = ExternalCommand"]),
        (
            "autosuspend without a lock",
            {"autosuspend_ignores_lock": True, "gnome_idle_times": {}} | node(wake_at=None),
            [],
        ),
        ("NetworkManager", {"lacks_network_hook": True}, ["install` again"]),
        ("a timer only to ask", node(wake_at=None, recheck_at=NOW), []),
        ("no alarm clock", {"has_alarm_clock": False}, ["no alarm clock"]),
        ("no timer", {"has_timer": False}, ["systemd has no timer"]),
    ):
        with subtests.test(name):
            found = obstacles(attrs.evolve(QUICK_START, **changes))
            assert len(found) == len(words), found
            assert all(word in it for word, it in zip(words, found, strict=True)), found


def test_count_is_that_of_the_running_agent() -> None:
    behind, ended = attrs.evolve(DESKTOP, active=False), attrs.evolve(DESKTOP, state="closing", active=False)
    assert session_count([behind, ended, GREETER]) == "1 desktop session, 1 locked"
    assert session_count([DESKTOP]) == "1 desktop session, 0 locked"
