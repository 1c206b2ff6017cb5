"""What would keep a desk from being lent or given back, as far as its host shows it."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Final

import attrs

from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.presence import needed_absence
from fivespot.core.agent.owner.sessions import Session, sign_of_use
from fivespot.core.agent.owner.sleep import NEEDED_BECAUSE, Sleep, lock_end
from fivespot.core.protocol.features import AWAY_FOR, KEEP_AWAKE, WAKE_UP
from fivespot.core.protocol.request import RequestCause
from fivespot.core.texts.phrases import count_with_noun

GNOME: Final = "gnome-shell"
_SILENT_LOCKERS: Final = (
    # The kernel's name of a process that shows the locker's use, the locker, and a process that reports its
    # lock to logind for it.
    ("xfce4-screensav", "xfce4-screensaver", None),
    ("sway", "swaylock", None),
    ("i3", "i3lock", "xss-lock"),
)
_LOCK_REPORTERS: Final = frozenset({GNOME, "plasmashell", "light-locker", "xss-lock"})
REMOTE_DESKTOPS: Final = {
    "Xtigervnc": "TigerVNC",
    "Xvnc": "VNC",
    "Xtightvnc": "TightVNC",
    "x2goagent": "X2Go",
}
"""Remote desktops by the process name of their X server. logind sees only the SSH login behind one."""
AUTOSUSPEND: Final = "autosuspend"
AUTOSUSPEND_CONFIG: Final = "/etc/autosuspend.conf"
_SHOWS_LOCK: Final = "systemd-inhibit --list | grep -q '^5-Spot.*block'"
_PAGE: Final = "see docs/reclaim.md#desktops-and-lockers"


@attrs.frozen(kw_only=True)
class IdleTimes:
    """The idle seconds after which a GNOME locks, and suspends on mains. None is never."""

    lock: int | None
    suspend: int | None


def idle_times(settings: Mapping[str, str]) -> IdleTimes:
    """Return after how many idle seconds GNOME locks the screen and suspends the host, for `check`.

    `settings` has the values as `gsettings` prints them, by "schema key".

    Raises:
        LookupError, ValueError: a setting is missing, or is no number.
    """

    def number(key: str) -> int:
        """`gsettings` may print a number with its type, as in `uint32 300`."""
        return int(settings[f"org.gnome.{key}"].split()[-1])

    blank_after = number("desktop.session idle-delay")
    sleep_key = "settings-daemon.plugins.power sleep-inactive-ac"
    locks = (
        settings["org.gnome.desktop.screensaver lock-enabled"] == "true"
        and settings["org.gnome.desktop.lockdown disable-lock-screen"] == "false"
    )
    suspends = settings[f"org.gnome.{sleep_key}-type"] in {"'suspend'", "'hibernate'"}
    lock_after = None
    if locks and blank_after:
        lock_after = blank_after + number("desktop.screensaver lock-delay")
    suspend_after = None
    if suspends:
        suspend_after = number(f"{sleep_key}-timeout") or None  # 0 is never
    return IdleTimes(lock=lock_after, suspend=suspend_after)


@attrs.frozen(kw_only=True)
class Desk:
    """The facts about a host from which `5spot-agent check` derives its warnings.

    Attributes:
        node: the Node of the host; None if it cannot be read.
        on_unlock: whether the agent follows the sessions.
        programs: the kernel's names of the processes.
        gnome_idle_times: the idle times of each user and greeter whose GNOME runs, by uid; None for one whose
            settings cannot be read.
        running_entries: the listed programs that run.
        remote_desktops: the name and the uid of each process of `REMOTE_DESKTOPS` that no entry matches.
        why_sleep_is_needed: why lid or battery allow no sleep lock now.
        has_alarm_clock: whether the kernel has a clock that ends a suspend.
        has_timer: False if the Node asks for a wake-up timer, and systemd does not have it.
        autosuspend_ignores_lock: whether autosuspend runs, and its configuration does not name 5-Spot.
        lacks_network_hook: whether the installed agent lacks its script for NetworkManager.
    """

    now: datetime
    node: NodeState | None = None
    on_unlock: bool = False
    sessions: Sequence[Session] = ()
    programs: Collection[str] = ()
    gnome_idle_times: Mapping[int, IdleTimes | None] = attrs.Factory(dict)
    running_entries: Collection[str] = ()
    remote_desktops: Collection[tuple[str, int]] = ()
    why_sleep_is_needed: Sleep | None = None
    has_alarm_clock: bool = True
    has_timer: bool = True
    autosuspend_ignores_lock: bool = False
    lacks_network_hook: bool = False

    @property
    def waits_for_absence(self) -> bool:
        """Whether the Node opens only when its owner is away."""
        return self.node is not None and self.node.away_for is not None


def session_count(sessions: Sequence[Session]) -> str:
    """Return a text with the numbers of all desktops and of the locked ones.

    A desktop counts as locked while a greeter has its screen.
    """
    desktops = [session for session in sessions if session.is_desktop and not session.has_ended]
    locked = sum(sign_of_use(session, sessions) is None for session in desktops)
    return f"{count_with_noun(len(desktops), 'desktop session')}, {locked} locked"


def obstacles(desk: Desk) -> list[str]:
    """Return the warnings of `5spot-agent check`. Each is a sentence with its remedy."""
    warnings = list(_owner_warnings(desk))
    if desk.on_unlock:
        warnings += _session_warnings(desk)
        warnings += _remote_desktop_warnings(desk)
    warnings += _sleep_warnings(desk)
    return list(dict.fromkeys(warnings))


def _owner_warnings(desk: Desk) -> Iterator[str]:
    node = desk.node
    if node is None:
        return
    # With `awayFor`, a hold that the owner's presence has caused ends by itself, so it needs no warning.
    absence_ends_hold = node.hold_cause is RequestCause.PRESENCE and desk.waits_for_absence
    if node.is_kept(desk.now):
        yield "the owner keeps this host, so it is not lent; `5spot-agent request --cancel` ends that"
    elif node.hold_cause is not None and not absence_ends_hold:
        yield "this host was taken back, so it is not lent; `5spot reclaim status` says until when"
    if desk.waits_for_absence:
        for entry in desk.running_entries:
            yield f"the host is not lent while {entry} runs; if that is all day, list a narrower entry"


def _session_warnings(desk: Desk) -> Iterator[str]:
    """Yield a warning for each session whose screen lock the agent may never see."""
    for session in desk.sessions:
        if session.is_console and sign_of_use(session, desk.sessions) is not None:
            yield _console_warning(desk, session.uid)
        else:
            yield from _screen_lock_warning(desk, session)


def _console_warning(desk: Desk, uid: int) -> str:
    effect = (
        "is not lent before that user logs out"
        if desk.waits_for_absence
        else "stays lent while that user works"
    )
    return (
        f"uid {uid} is logged in at the text console, so the host {effect}, "
        f"unless a desktop that was started there reports a lock; {_PAGE}"
    )


def _screen_lock_warning(desk: Desk, session: Session) -> Iterator[str]:
    consequence = _consequence_of_no_lock(desk)
    desktop = f"the desktop of uid {session.uid}"
    gnome_times = desk.gnome_idle_times.get(session.uid)
    never_locks_when_idle = gnome_times is not None and gnome_times.lock is None
    if session.is_desktop and not session.has_ended and never_locks_when_idle:
        yield (
            f"{desktop} does not lock by itself; unless its user locks it, {consequence}; "
            "turn on Blank Screen and Automatic Screen Lock in GNOME's settings"
        )
        return
    if sign_of_use(session, desk.sessions) is None:
        return  # the agent already sees that the session is not in use
    if locker := _silent_locker(desk.programs):
        yield f"{locker} does not tell logind of its lock, so {consequence}; {_PAGE}"
    elif not _LOCK_REPORTERS.intersection(desk.programs):
        yield (
            f"{desktop} reports no lock now; lock it, and repeat this command over SSH: "
            f"if this warning stays, {consequence}; {_PAGE}"
        )


def _consequence_of_no_lock(desk: Desk) -> str:
    if desk.waits_for_absence:
        return "the host is lent only after a logout"
    no_return = "an unlock does not give the host back"
    if desk.node is None or not desk.node.managed:  # the way of lending is unknown
        return f"{no_return}, and a plain Node is lent only after a logout"
    return f"a loan can begin while the desktop is in use, and {no_return}"


def _silent_locker(programs: Collection[str]) -> str | None:
    for process, locker, reporter in _SILENT_LOCKERS:
        if process in programs and reporter not in programs:
            return locker
    return None


def _remote_desktop_warnings(desk: Desk) -> Iterator[str]:
    # xrdp also starts a process of `REMOTE_DESKTOPS`, but logind shows its desktop, so it needs no warning.
    uids_shown_by_logind = {
        session.uid
        for session in desk.sessions
        if session.is_desktop and not session.is_local and not session.has_ended
    }
    for process, uid in desk.remote_desktops:
        if uid not in uids_shown_by_logind:
            yield (
                f"uid {uid} has a desktop of {REMOTE_DESKTOPS[process]}, which logind does not show, "
                f"so the host is lent while that user works; add {process} to the machine's programs, "
                f"and tell the user to end that desktop after work; {_PAGE}"
            )


def _sleep_warnings(desk: Desk) -> Iterator[str]:
    if desk.lacks_network_hook:
        yield (
            "NetworkManager ends the network at a suspend before the pods can end; "
            "run `5spot-agent install` again"
        )
    node = desk.node
    if node is None:
        return
    yield from _gnome_suspend_warnings(desk, node)
    wants_sleep_lock = lock_end(node) is not None
    if desk.why_sleep_is_needed is not None and (node.wants_timer or wants_sleep_lock):
        yield f"the host is not kept awake now, because {NEEDED_BECAUSE[desk.why_sleep_is_needed]}"
    if desk.autosuspend_ignores_lock and (node.wants_timer or node.awake_until is not None):
        yield (
            "autosuspend ignores the agent's sleep lock, and suspends this host under its pods; add to "
            f"{AUTOSUSPEND_CONFIG} a section [check.5-Spot] with `enabled = true`, `class = ExternalCommand` "
            f"and `command = {_SHOWS_LOCK}`, and restart autosuspend"
        )
    if node.wants_timer and not desk.has_alarm_clock:
        yield f"the kernel has no alarm clock in /sys/class/rtc, so {WAKE_UP.path} cannot end a suspend"
    elif not desk.has_timer:  # `has_timer` is also True if no timer is needed
        yield f"systemd has no timer for {WAKE_UP.path}; check that the agent runs, and read its log"


def _gnome_suspend_warnings(desk: Desk, node: NodeState) -> Iterator[str]:
    for uid, times in desk.gnome_idle_times.items():
        if times is None:
            yield f"GNOME's settings of uid {uid} cannot be read, so its idle times are unknown; use sudo"
        elif times.suspend is not None and not node.wants_timer:
            # A GNOME without the session of a person shows the login screen.
            is_of_person = any(session.uid == uid and session.is_of_person for session in desk.sessions)
            # With `onUnlock`, a person's absence begins at the screen lock. Otherwise, and at the login
            # screen, the absence begins 0 seconds after the last input.
            absent_after = times.lock if desk.on_unlock and is_of_person else 0
            yield from _idle_suspend_warnings(node, times.suspend, absent_after)


def _idle_suspend_warnings(node: NodeState, suspend_after: int, absent_after: int | None) -> Iterator[str]:
    """Yield the warnings about GNOME's idle suspend, for a host without a wake-up timer.

    Both times are seconds without input. After `suspend_after`, GNOME suspends the host. After
    `absent_after`, the agent begins to count the absence that `awayFor` demands; None means never.
    """
    it_suspends = f"GNOME suspends this host after {_duration_text(suspend_after)} without input"
    is_lent_without_keep_awake = not node.closed and node.awake_until is None
    if is_lent_without_keep_awake:
        yield f"{it_suspends}, also under its pods; set {KEEP_AWAKE.path}"
    if node.is_plain:  # `wakeUp` is for a Node that stays registered between loans
        yield f"{it_suspends}, and the Node names no time to wake it for a loan; set {WAKE_UP.path}"
    if node.away_for is not None and absent_after is not None:
        lent_after = absent_after + needed_absence(node.away_for.seconds)
        if lent_after >= suspend_after:
            duration = _duration_text(lent_after)
            yield f"{it_suspends}, but it is lent only after {duration}; set a shorter {AWAY_FOR.path}"


def _duration_text(seconds: int) -> str:
    return count_with_noun(seconds, "second") if seconds % 60 else count_with_noun(seconds // 60, "minute")
