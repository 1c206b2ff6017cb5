"""What a heartbeat waits for, and what it says."""

import attrs
import pytest

from fivespot.core.agent.actions import ReadNode, WriteHeartbeat
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.events import (
    Desktop,
    HostChecked,
    LockAnswered,
    PowerRead,
    ScanFinished,
    ShortageRead,
)
from fivespot.core.protocol.duties import UNLOCK
from tests.core.agent.owner.test_presence import ASKED, CLOSED, NOW
from tests.core.agent.rules.steps import CONFLICT, HOUR, LENT, OUTAGE, REFUSED, Steps

ON_UNLOCK = AgentConfig(triggers=(UNLOCK,))


def words(agent: Steps, node=LENT) -> list[str] | None:
    """Return the words of the heartbeat after the next read; None without a heartbeat."""
    call = agent.answer(node).call
    if not isinstance(call, WriteHeartbeat):
        return None
    agent.answer(attrs.evolve(node, heartbeat=call.heartbeat))
    return call.heartbeat.words.split()[1:]


def test_heartbeat_waits_for_each_trigger_and_names_it() -> None:
    agent = Steps(ON_UNLOCK).answer(LENT)
    found = [words(agent.scan(desktop=Desktop(it, None))) for it in (None, "no bus", "", "")]
    assert found == [None, ["no-logind"], ["logind"], ["logind"]]
    assert agent.logged() == ["watching logind for an unlock or a login"]
    limited = attrs.evolve(LENT, load_limit=1)
    assert words(agent, limited) is None
    assert words(agent.scan(desktop=Desktop(""), load_problem="no group"), limited) == ["logind", "no-load"]
    assert agent.problems("load") == ["", "no group"]


def test_heartbeat_waits_for_the_sleep_lock() -> None:
    awake = attrs.evolve(LENT, awake_until=NOW + HOUR, wake_at=NOW - HOUR)
    agent = Steps().answer(awake).scan()
    assert words(agent, awake) is None
    assert words(agent.send(PowerRead(), LockAnswered()), awake) == ["keep-awake", "wake-up"]


def test_only_a_lent_node_learns_of_a_shortage() -> None:
    agent = (
        Steps().answer(LENT).send(HostChecked(), ScanFinished(owner_first=True), ShortageRead("memory-short"))
    )
    assert words(agent) == ["owner-first", "memory-short"]
    assert words(agent, ASKED) == ["owner-first", "away-for"]


@pytest.mark.parametrize("marks", [{"labelled": False}, {"requested": True}])
def test_unlabelled_or_requested_node_gets_none(marks: dict) -> None:
    assert words(Steps().answer(LENT).scan(), attrs.evolve(LENT, **marks)) is None


def test_next_loan_gets_the_same_heartbeat_at_once() -> None:
    agent = Steps().answer(LENT).scan()
    words(agent)
    assert agent.answer(CLOSED, LENT).scan().call == ReadNode()


@pytest.mark.parametrize(
    ("results", "wait"), [((OUTAGE,), 10), ((LENT, REFUSED), 10), ((LENT, CONFLICT), 0.1)]
)
def test_only_a_conflict_is_retried_soon(results: tuple, wait: float) -> None:
    agent = Steps().answer(LENT).scan().answer(*results)
    assert (agent.call, agent.next_sync_in) == (None, wait)
    agent.answer(LENT, LENT)
    assert agent.problems("heartbeat")[-1] == ""


def test_waiting_for_the_owner_costs_no_extra_reads() -> None:
    agent = Steps().answer(ASKED).scan()
    assert (words(agent, ASKED), agent.next_sync_in) == (["away-for"], 10)
