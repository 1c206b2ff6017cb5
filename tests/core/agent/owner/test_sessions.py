"""Which changes of a session request the machine back, and how `on_unlock` reaches an agent."""

import math

import attrs
import pytest

from fivespot.core.agent.config.commands import config_from, entry_patterns, render
from fivespot.core.agent.config.config_map import config_map_data, config_text_in
from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.agent.config.file import AgentConfig, InvalidConfig, parse
from fivespot.core.agent.owner.sessions import (
    LOGIN,
    UNLOCK,
    Session,
    has_lost_lock,
    lock_has_lasted,
    request_reason,
)
from fivespot.core.protocol.features import TRIGGERS

OPEN = Session(started=1, type="wayland", role="user")
LOCKED = attrs.evolve(OPEN, locked=True)
BEHIND = attrs.evolve(OPEN, seat="seat0", displaced=True)
IN_FRONT = attrs.evolve(OPEN, seat="seat0", active=True)


def test_only_a_login_or_an_unlock_is_a_reason(subtests: pytest.Subtests) -> None:
    for name, before, after, announced, reason in (
        ("login", None, OPEN, True, LOGIN),
        ("login in an outage", None, LOCKED, False, LOGIN),
        ("login with an old id", OPEN, attrs.evolve(OPEN, started=2), False, LOGIN),
        ("sway from the console", attrs.evolve(OPEN, type="tty"), OPEN, True, LOGIN),
        ("root", None, attrs.evolve(OPEN, role="user-early"), True, LOGIN),
        ("unlock", LOCKED, OPEN, True, UNLOCK),
        ("forgotten lock", LOCKED, OPEN, False, ""),
        ("lock", OPEN, LOCKED, True, ""),
        ("announced again", OPEN, OPEN, True, ""),
        ("ssh", None, attrs.evolve(OPEN, type="tty"), True, ""),
        ("text console", None, attrs.evolve(IN_FRONT, type="tty"), True, ""),
        ("back from the greeter", BEHIND, IN_FRONT, True, UNLOCK),
        ("back, but locked", BEHIND, attrs.evolve(IN_FRONT, locked=True), True, ""),
        ("lock screen", None, attrs.evolve(OPEN, role="lock-screen"), True, ""),
    ):
        with subtests.test(name):
            assert request_reason(before, after, announced=announced) == reason


def test_lock_outlasts_only_a_short_outage() -> None:
    assert [lock_has_lasted(seconds) for seconds in (0.5, 60, math.inf)] == [True, False, False]


@pytest.mark.parametrize("entries", [[], ["java"], ["exact:code"], ["x\non_unlock = true\ny"]])
def test_config_map_hides_the_key_from_older_agents(entries: list[str]) -> None:
    found = entry_patterns(entries)
    without, text = (render(config_from(found, AgentConfig(triggers=on)), found) for on in ((), TRIGGERS))
    data = config_map_data(text)
    assert [parse(it.encode()) for it in data.values()] == [
        parse(it.encode()) for it in config_map_data(without).values()
    ]
    assert (config_text_in(data), config_text_in(config_map_data(without))) == (text, without)
    assert parse(text.encode()).triggers == TRIGGERS
    assert expected_heartbeat(text).digest == expected_heartbeat(without).digest


def test_key_alone_arms_the_agent() -> None:
    assert parse(b"on_unlock = true").has_program_or_trigger
    assert not parse(b"on_unlock = false").has_program_or_trigger
    with pytest.raises(InvalidConfig, match="write true or false"):
        parse(b'on_unlock = "yes"')


def test_only_the_same_session_loses_its_lock() -> None:
    locked = Session(started=1, locked=True)
    assert [has_lost_lock(locked, it) for it in (Session(started=1), Session(started=2), locked)] == [
        True,
        False,
        False,
    ]


def test_session_is_displaced_until_it_is_active_again() -> None:
    assert [
        Session(active=it).with_history_from(Session(displaced=True)).displaced for it in (False, True)
    ] == [
        True,
        False,
    ]
