"""When the agent reads the processes, and what ends an absence between two checks."""

import attrs
import pytest

from fivespot.core.agent.actions import BeginScan, StoreList
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.events import (
    ConfigRead,
    Desktop,
    ExecsLost,
    HostChecked,
    NodeMissing,
    ScanFinished,
    Unlocked,
)
from fivespot.core.agent.owner.presence import Sign
from fivespot.core.agent.rules.scans import scan_result
from fivespot.core.agent.view import status_of
from fivespot.core.protocol.duties import UNLOCK
from tests.core.agent.owner.test_presence import ASKED, CLOSED
from tests.core.agent.rules.steps import LENT, STEAM, Steps

JAVA = 'match_commands = ["java"]'


def test_each_arming_needs_a_whole_scan(subtests: pytest.Subtests) -> None:
    for name, between in (
        ("a request", attrs.evolve(LENT, requested=True)),
        ("no Node", NodeMissing("desk-7")),
    ):
        with subtests.test(name):
            agent = Steps().answer(LENT).scan().answer(between, LENT).send(HostChecked(), HostChecked())
            assert agent.take(BeginScan) == [BeginScan(STEAM, whole=True, again=True)] * 2
            assert scan_result(agent.state, agent.clock()) is None, "that scan has not ended"


def test_lost_events_need_a_whole_scan() -> None:
    assert Steps().send(ExecsLost()).take(BeginScan) == [BeginScan(STEAM, whole=True)]


@pytest.mark.parametrize(
    ("event", "is_away"),
    [
        (ScanFinished(hidden="hidepid"), False),
        (Unlocked("unlock"), False),
        (ConfigRead(AgentConfig(triggers=(UNLOCK,))), True),
    ],
)
def test_event_between_checks_ends_the_absence(event, is_away: bool) -> None:
    locked = Desktop("", None)
    agent = Steps(AgentConfig(triggers=(UNLOCK,))).scan(desktop=locked).wait(1).scan(desktop=locked)
    assert (agent.send(event).loan.away > 0) is is_away


@pytest.mark.parametrize("sign", [None, Sign.UNKNOWN])
def test_desktop_that_is_not_in_use_ends_no_loan(sign) -> None:
    agent = Steps(AgentConfig(triggers=(UNLOCK,))).answer(attrs.evolve(LENT, away_for=ASKED.away_for))
    assert not agent.scan(desktop=Desktop("", sign)).loan.undelivered


def test_list_is_stored_only_when_it_changes() -> None:
    listed = attrs.evolve(CLOSED, config=JAVA)
    assert Steps(JAVA).answer(listed).take(StoreList) == []
    assert Steps(JAVA).answer(CLOSED, CLOSED).take(StoreList) == [StoreList("")]


def test_stored_list_has_the_keys_that_older_agents_skip() -> None:
    listed = attrs.evolve(CLOSED, config="# For agents that know this key: on_unlock = true")
    assert Steps("").answer(listed).take(StoreList) == [StoreList("on_unlock = true")]


def test_agent_without_a_list_is_not_ready() -> None:
    assert "no list yet" in Steps("").problems("configuration")[0]


@pytest.mark.parametrize(("listed", "source"), [(STEAM, "a file"), (JAVA, "the ScheduledMachine")])
def test_status_names_the_source_and_the_nodes_trigger(listed, source: str) -> None:
    agent = Steps(listed).answer(attrs.evolve(CLOSED, config=JAVA, load_limit=1)).scan(processor_times={})
    text = " ".join(status_of(agent.state, agent.clock(), agent.loan))
    assert (f"its list from {source}" in text, "A high load of your programs gives" in text) == (True, True)


def test_scan_and_load_from_before_a_suspend_do_not_count() -> None:
    agent = Steps().answer(attrs.evolve(CLOSED, load_limit=1))
    for _ in range(5):
        agent.wait(9).scan(processor_times={})
    agent.clock.advance(60, asleep=True)
    assert scan_result(agent.state, agent.clock()) is None
    assert agent.scan(processor_times={}).loan.signs == {Sign.UNKNOWN}


def test_failed_reading_starts_a_new_window_of_the_load() -> None:
    agent = Steps().answer(attrs.evolve(CLOSED, load_limit=1))
    for _ in range(5):
        agent.wait(9).scan(processor_times={})
    assert agent.scan(load_problem="no group").scan(processor_times={}).loan.signs == {Sign.UNKNOWN}


def test_problem_of_a_reading_comes_and_goes() -> None:
    agent = Steps().scan().send(ScanFinished(hidden="hidepid")).scan()
    assert agent.problems("processes") == ["", "hidepid", ""]
    assert agent.scan(unread_arguments="NFS").scan().problems("arguments") == ["NFS", ""]
    assert agent.scan(desktop=Desktop("no bus")).problems("logind") == [""], "the list has no onUnlock"
