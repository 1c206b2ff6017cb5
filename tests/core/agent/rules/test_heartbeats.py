"""What a heartbeat waits for, and what it says."""

import attrs
import pytest

from fivespot.core.agent.actions import ReadNode, WriteHeartbeat, WriteRequest
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.events import (
    Desktop,
    HostChecked,
    KeepRequested,
    LockAnswered,
    Matched,
    NodeMissing,
    PowerRead,
    ScanFinished,
    ShortageRead,
)
from fivespot.core.agent.owner.keeping import CANCELLED_KEEP_END
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sessions import UNLOCKED
from fivespot.core.protocol.features import UNLOCK
from fivespot.core.protocol.heartbeat import Heartbeat
from fivespot.core.protocol.pods import ClosedPods
from tests.agent.stepped import ROOT
from tests.core.agent.owner.states import ASKED, CLOSED, NOW, requested
from tests.core.agent.rules.steps import CONFLICT, HOUR, JOINED, LENT, OUTAGE, REFUSED, Steps, away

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


@pytest.mark.parametrize("marks", [{"has_agent_label": False}, {"has_reclaim_request": True}])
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


def test_node_that_lacks_a_cancel_gets_none() -> None:
    kept = attrs.evolve(LENT, kept_until=NOW - HOUR)
    agent = Steps().answer(kept).scan().send(KeepRequested(CANCELLED_KEEP_END, ROOT))
    assert agent.answer(kept, REFUSED).take(WriteHeartbeat) == []


def test_match_during_a_read_stops_the_heartbeat_of_a_loan() -> None:
    agent = Steps().answer(LENT).scan().send(Matched("java"))
    assert agent.answer(LENT).take(WriteHeartbeat) == []


def test_single_run_writes_none() -> None:
    assert words(Steps(once=True).answer(LENT).scan()) is None


def test_closed_node_with_pods_is_treated_as_closed() -> None:
    busy = attrs.evolve(CLOSED, pods=ClosedPods.STOPPABLE)
    agent = Steps().answer(busy).scan().send(ShortageRead("memory-short"))
    assert words(agent, busy) is None
    assert words(agent, attrs.evolve(ASKED, pods=ClosedPods.STOPPABLE)) == ["away-for"]


def test_unchanged_heartbeat_is_renewed_after_two_minutes() -> None:
    agent = Steps().answer(LENT).scan().answer(LENT)
    node = attrs.evolve(LENT, heartbeat=agent.call.heartbeat)
    agent.answer(node)
    assert [words(agent.wait(70).scan(), node) for _ in range(2)] == [None, []]


def test_away_is_withdrawn_without_a_scan() -> None:
    agent = away().answer(ASKED)
    said = agent.call.heartbeat
    node = attrs.evolve(ASKED, heartbeat=said)
    assert Steps().answer(node).call.heartbeat == attrs.evolve(said, owner_report=None)
    assert Steps().answer(attrs.evolve(ASKED, heartbeat=Heartbeat(digest="old"))).call is None
    agent.answer(node)
    for _ in range(4):
        agent.clock.advance(9)
        agent.send(HostChecked())
    assert agent.answer(node).call is None, "the scan is old, but the owner is still away"


def test_only_a_new_away_makes_the_agent_expect_a_loan() -> None:
    def wait_after_write(agent: Steps, node) -> float:
        written = attrs.evolve(node, heartbeat=agent.answer(node).call.heartbeat)
        return agent.answer(written).next_sync_in

    waiting = attrs.evolve(ASKED, heartbeat=Heartbeat(digest="old"), pods=ClosedPods.STOPPABLE)
    lent = attrs.evolve(ASKED, closed=False, lent_since="x")
    assert wait_after_write(away(lent), lent) == 10
    agent = away(waiting)
    assert wait_after_write(agent, waiting) == 0.5
    node = agent.state.node
    assert [agent.wait(it).answer(node).next_sync_in for it in (4, 2)] == [0.5, 10]
    assert wait_after_write(away(), attrs.evolve(ASKED, heartbeat=node.heartbeat)) == 10


@pytest.mark.parametrize("sign", [None, *PresenceSign])
def test_new_node_is_requested_only_if_known_unlocked(sign: PresenceSign | None) -> None:
    """The request comes instead of the heartbeat, which would let pods onto the Node."""
    desktop = Desktop("", sign)
    agent = Steps(ON_UNLOCK).answer(NodeMissing("desk-7")).scan(desktop=desktop)
    agent.answer(JOINED).scan(desktop=desktop)
    if sign is PresenceSign.UNLOCKED:
        assert agent.call.match.reason == UNLOCKED
        agent.answer(requested(JOINED, 0)).scan(desktop=desktop)
        assert agent.take(WriteHeartbeat) == []
    else:
        assert words(agent, JOINED) == ["logind"]
        assert agent.take(WriteRequest) == []
