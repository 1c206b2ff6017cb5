"""When the agent reads the processes, and what ends an absence between two checks."""

import attrs
import pytest

from fivespot.core.agent.actions import BeginScan, SetProblem, StoreList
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
from fivespot.core.agent.node import HostIdentity
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.rules.scans import scan_result
from fivespot.core.agent.view import status_of
from fivespot.core.protocol.features import UNLOCK
from fivespot.core.protocol.pods import ClosedPods
from tests.core.agent.owner.states import ASKED, CLOSED
from tests.core.agent.rules.steps import LENT, STEAM, Steps

JAVA = 'match_commands = ["java"]'


def test_each_arming_needs_a_whole_scan(subtests: pytest.Subtests) -> None:
    for name, between in (
        ("a request", attrs.evolve(LENT, has_reclaim_request=True)),
        ("no Node", NodeMissing("desk-7")),
    ):
        with subtests.test(name):
            agent = Steps().answer(LENT).scan().answer(between, LENT).send(HostChecked(), HostChecked())
            assert (
                agent.take(BeginScan)
                == [BeginScan(STEAM, reads_all_processes=True, reports_known_matches=True)] * 2
            )
            assert scan_result(agent.state, agent.clock()) is None, "that scan has not ended"


def test_lost_events_need_a_whole_scan() -> None:
    assert Steps().send(ExecsLost()).take(BeginScan) == [BeginScan(STEAM, reads_all_processes=True)]


@pytest.mark.parametrize(
    ("event", "is_away"),
    [
        (ScanFinished(why_incomplete="hidepid"), False),
        (Unlocked("unlock"), False),
        (ConfigRead(AgentConfig(triggers=(UNLOCK,))), True),
    ],
)
def test_event_between_checks_ends_the_absence(event, is_away: bool) -> None:
    locked = Desktop("", None)
    agent = Steps(AgentConfig(triggers=(UNLOCK,))).scan(desktop=locked).wait(1).scan(desktop=locked)
    assert (agent.send(event).loan.owner_away_seconds > 0) is is_away


@pytest.mark.parametrize("sign", [None, PresenceSign.UNKNOWN])
def test_desktop_that_is_not_in_use_ends_no_loan(sign) -> None:
    agent = Steps(AgentConfig(triggers=(UNLOCK,))).answer(attrs.evolve(LENT, away_for=ASKED.away_for))
    assert not agent.scan(desktop=Desktop("", sign)).loan.has_undelivered_request


def test_list_is_stored_only_when_it_changes() -> None:
    listed = attrs.evolve(CLOSED, config_text=JAVA)
    assert Steps(JAVA).answer(listed).take(StoreList) == []
    assert Steps(JAVA).answer(CLOSED, CLOSED).take(StoreList) == [StoreList("")]


def test_stored_list_has_the_keys_that_older_agents_skip() -> None:
    listed = attrs.evolve(CLOSED, config_text="# For agents that know this key: on_unlock = true")
    assert Steps("").answer(listed).take(StoreList) == [StoreList("on_unlock = true")]


def test_agent_without_a_list_is_not_ready() -> None:
    assert "no list yet" in Steps("").problems("configuration")[0]


@pytest.mark.parametrize(
    ("listed", "joins", "level"), [(JAVA, True, "info"), (JAVA, False, "error"), (STEAM, True, "error")]
)
def test_missing_list_is_an_error_unless_a_join_brings_it(listed, joins: bool, level: str) -> None:
    files = frozenset({"kubelet.conf"} if joins else ())
    agent = Steps(listed).send(HostChecked(kubelet_files=frozenset()), HostChecked(kubelet_files=files))
    assert agent.send(ConfigRead(AgentConfig(), "no list")).take(SetProblem)[-1] == SetProblem(
        "configuration", "no list", level
    )


@pytest.mark.parametrize(("listed", "source"), [(STEAM, "a file"), (JAVA, "the ScheduledMachine")])
def test_status_names_the_source_and_the_nodes_trigger(listed, source: str) -> None:
    agent = (
        Steps(listed).answer(attrs.evolve(CLOSED, config_text=JAVA, load_limit=1)).scan(processor_times={})
    )
    text = " ".join(status_of(agent.state, agent.clock(), agent.loan))
    assert (f"its list from {source}" in text, "A high load of your programs gives" in text) == (True, True)


def test_scan_and_load_from_before_a_suspend_do_not_count() -> None:
    agent = Steps().answer(attrs.evolve(CLOSED, load_limit=1))
    for _ in range(5):
        agent.wait(9).scan(processor_times={})
    agent.clock.advance(60, asleep=True)
    assert scan_result(agent.state, agent.clock()) is None
    assert agent.scan(processor_times={}).loan.presence_signs == {PresenceSign.UNKNOWN}


def test_failed_reading_starts_a_new_window_of_the_load() -> None:
    agent = Steps().answer(attrs.evolve(CLOSED, load_limit=1))
    for _ in range(5):
        agent.wait(9).scan(processor_times={})
    assert agent.scan(load_problem="no group").scan(processor_times={}).loan.presence_signs == {
        PresenceSign.UNKNOWN
    }


def test_problem_of_a_reading_comes_and_goes() -> None:
    agent = Steps().scan().send(ScanFinished(why_incomplete="hidepid")).scan()
    assert agent.problems("processes") == ["", "hidepid", ""]
    assert agent.scan(why_arguments_unread="NFS").scan().problems("arguments") == ["NFS", ""]
    assert agent.scan(desktop=Desktop("no bus")).problems("logind") == [""], "the list has no onUnlock"


def test_list_without_a_program_is_not_stored() -> None:
    empty = attrs.evolve(CLOSED, config_text="match_commands = []")
    assert Steps(JAVA).answer(empty).take(StoreList) == [StoreList("")]


def test_other_hosts_node_changes_no_list_and_no_trigger() -> None:
    node = attrs.evolve(CLOSED, config_text=JAVA, pods=ClosedPods.STOPPABLE)
    agent = Steps("on_load = true", expected_identity=HostIdentity(boot_id="other")).answer(node).scan()
    assert (agent.take(StoreList), agent.loan.presence_signs) == ([], {PresenceSign.UNKNOWN})


def test_closed_node_needs_a_whole_scan_only_for_its_pods() -> None:
    agent = Steps().answer(LENT).scan().answer(CLOSED).scan()
    assert len(agent.take(BeginScan)) == 1
    assert agent.answer(attrs.evolve(CLOSED, pods=ClosedPods.STOPPABLE)).state.request_would_end_pods


def test_scan_counts_until_the_next_is_overdue() -> None:
    agent = Steps().scan()
    assert [scan_result(agent.wait(it).state, agent.clock()) is None for it in (29, 2)] == [False, True]


@pytest.mark.parametrize(
    ("seconds", "asleep", "is_away"),
    [(0.5, True, True), (2, True, False), (9, False, True), (11, False, False)],
)
def test_suspend_or_hang_ends_the_absence_at_once(seconds: float, asleep: bool, is_away: bool) -> None:
    agent = Steps().scan().wait(1).scan()
    agent.clock.advance(seconds, asleep=asleep)
    assert (agent.loan.owner_away_seconds > 0) is is_away


def test_new_agent_does_not_hang_on_an_old_host() -> None:
    agent = Steps(started_after=3600)
    assert "hangs" not in " ".join(status_of(agent.state, agent.clock(), agent.loan))


def test_working_logind_is_logged_once() -> None:
    agent = Steps(AgentConfig(triggers=(UNLOCK,)))
    found = [len(agent.scan(desktop=Desktop(it)).logged()) for it in ("no bus", "", "")]
    assert (found, Steps().scan(desktop=Desktop("")).logged()) == ([0, 1, 0], [])
