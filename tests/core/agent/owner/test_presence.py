"""When the owner counts as away, and what the cluster learns of that."""

import itertools
import random

import attrs
import pytest

from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.presence import LEAST_ABSENCE, Presence, PresenceSign
from fivespot.core.agent.owner.sessions import is_at_desk, presence_sign_of
from fivespot.core.api.duration import Duration
from tests.core.agent.owner.states import ASKED, DESKTOP, NOW
from tests.support.sizes import seeds

AWAY, LOCK_UNREPORTED = "owner-away", "lock-unreported"


def watched(*spans: tuple[int, PresenceSign | None]) -> Presence:
    """Return the state after a check in each second of these spans."""
    state, clock = Presence(), itertools.count(1)
    for seconds, sign in spans:
        for _ in range(seconds):
            state = state.after_check(next(clock), [sign] if sign else [])
    return state


def said(state: Presence, node: NodeState = ASKED, late: float = 0) -> tuple[str, ...]:
    return tuple(state.heartbeat_part(state.checked + late, node, NOW).words.split())


@pytest.mark.parametrize("sign", PresenceSign)
def test_absence_counts_from_the_first_check_without_a_sign(sign: PresenceSign) -> None:
    assert AWAY not in said(watched((100, None), (1, sign), (60, None)))
    assert AWAY in said(watched((100, None), (1, sign), (61, None)))


def test_new_agent_does_not_count_the_time_before_it() -> None:
    assert AWAY not in said(Presence().after_check(10**6, []))


def test_suspend_and_a_hung_watcher_are_no_absence() -> None:
    away = watched((100, None))
    assert (AWAY in said(away, late=2), AWAY in said(away, late=40)) == (True, False)
    assert AWAY not in said(away.after_check(away.checked + 3600, []))


@pytest.mark.parametrize("state", [watched((100, None)), watched((1, PresenceSign.LOCK_UNREPORTED))])
def test_agent_that_is_not_asked_says_nothing_of_the_owner(state: Presence) -> None:
    assert {AWAY, LOCK_UNREPORTED} & set(said(state))
    assert said(state, attrs.evolve(ASKED, wanted_until=None)) == ()
    assert said(state, attrs.evolve(ASKED, wanted_until=NOW)) == ("away-for",)


@pytest.mark.parametrize("seed", seeds(2, 10))
@pytest.mark.parametrize("away_for", ["0s", "1m"])
def test_restless_program_changes_the_answer_rarely(seed: int, away_for: str) -> None:
    chance, state, answers = random.Random(seed), Presence(), []
    node, often = attrs.evolve(ASKED, away_for=Duration.parse(away_for)), chance.choice([0.02, 0.5])
    for second in range(600):
        state = state.after_check(second, [PresenceSign.PROGRAM] * (chance.random() < often))
        answers.append(said(state, node))
    changes = sum(before != after for before, after in itertools.pairwise(answers))
    assert changes <= 2 * 600 / max(node.away_for.seconds, LEAST_ABSENCE)


def test_only_locked_or_ended_desktops_are_no_sign() -> None:
    locked = attrs.evolve(DESKTOP, locked=True).with_history_from(None)
    unlocked = DESKTOP.with_history_from(locked)
    others = [
        attrs.evolve(DESKTOP, **it)
        for it in ({"type": "tty", "seat": ""}, {"role": "greeter"}, {"state": "closing"})
    ]
    assert presence_sign_of([locked, *others]) is None
    assert presence_sign_of([locked, unlocked]) is PresenceSign.UNLOCKED
    for in_doubt in (DESKTOP, attrs.evolve(DESKTOP, type="tty")):
        assert presence_sign_of([in_doubt.with_history_from(None), unlocked]) is PresenceSign.UNLOCKED
    assert (
        presence_sign_of([attrs.evolve(DESKTOP, started=2).with_history_from(locked)])
        is PresenceSign.LOCK_UNREPORTED
    )


def test_local_session_counts_only_with_its_seat(subtests: pytest.Subtests) -> None:
    behind, console = attrs.evolve(DESKTOP, active=False), attrs.evolve(DESKTOP, type="tty")
    greeter = attrs.evolve(DESKTOP, role="greeter")
    for name, sessions, sign in (
        ("behind a greeter", [behind, greeter], None),
        ("behind a locked desktop", [behind, attrs.evolve(DESKTOP, locked=True)], None),
        ("behind a console", [behind, console], PresenceSign.CONSOLE),
        ("greeter of another seat", [behind, attrs.evolve(greeter, seat="seat1")], PresenceSign.UNKNOWN),
        ("nothing has the seat", [behind], PresenceSign.UNKNOWN),
        ("remote", [attrs.evolve(behind, remote=True), greeter], PresenceSign.LOCK_UNREPORTED),
        ("without a seat", [attrs.evolve(behind, seat=""), greeter], PresenceSign.LOCK_UNREPORTED),
        ("console in the background", [attrs.evolve(console, active=False), greeter], None),
        ("X on another terminal than its login", [attrs.evolve(console, active=False)], PresenceSign.UNKNOWN),
    ):
        with subtests.test(name):
            assert presence_sign_of(sessions) is sign


@pytest.mark.parametrize(
    "other",
    [
        {"uid": 1001},
        {"active": False},
        {"remote": True},
        {"seat": ""},
        {"role": "greeter"},
        {"state": "closing"},
    ],
)
def test_only_the_active_local_user_is_at_the_desk(other: dict) -> None:
    assert is_at_desk(1000, [attrs.evolve(DESKTOP, **other), attrs.evolve(DESKTOP, type="tty")])
    assert not is_at_desk(1000, [attrs.evolve(DESKTOP, **other)])


def test_short_away_for_counts_as_ten_seconds() -> None:
    node = attrs.evolve(ASKED, away_for=Duration.parse("1s"))
    assert [AWAY in said(watched((it, None)), node) for it in (10, 11)] == [False, True]


def test_console_counts_as_a_lock_that_is_not_reported() -> None:
    assert [
        LOCK_UNREPORTED in said(watched((1, it))) for it in (PresenceSign.CONSOLE, PresenceSign.UNLOCKED)
    ] == [
        True,
        False,
    ]


def test_gap_keeps_the_known_signs() -> None:
    assert watched((1, PresenceSign.PROGRAM)).with_absence_reset().signs == {
        PresenceSign.PROGRAM,
        PresenceSign.UNKNOWN,
    }


@pytest.mark.parametrize("other", [{}, {"type": "tty"}, {"remote": True}])
def test_only_a_local_desktop_is_displaced(other: dict) -> None:
    behind = attrs.evolve(DESKTOP, active=False, **other)
    assert behind.marked_if_displaced([behind, attrs.evolve(DESKTOP, role="greeter")]).displaced is (
        not other
    )


def test_lock_of_a_remote_terminal_makes_it_no_desktop() -> None:
    assert not attrs.evolve(DESKTOP, type="tty", remote=True, has_locked=True).is_desktop
