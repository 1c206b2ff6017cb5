"""The order and the times of the agent's calls, and what it concludes from their results."""

import attrs
import pytest

from fivespot.core.agent.actions import (
    Exit,
    FindKubernetes,
    Log,
    ReadNode,
    ScheduleTick,
    SetProblem,
    SetTimer,
    SleepCall,
    WriteRequest,
)
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.events import (
    Desktop,
    HostChecked,
    KubernetesSearched,
    Matched,
    NodeMissing,
    NodeRead,
    Tick,
)
from fivespot.core.agent.node import HostIdentity
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.rules.requests import expects_request
from fivespot.core.agent.rules.triggers import load_limit
from fivespot.core.agent.view import has_synced_since, loan_of, was_requested
from fivespot.core.protocol.features import UNLOCK
from fivespot.core.protocol.pods import ClosedPods
from tests.core.agent.owner.states import CLOSED, NOW
from tests.core.agent.rules.steps import CONFLICT, HOUR, JOINED, LENT, OUTAGE, REFUSED, Steps

JAVA = Matched("java", "/bin/java")
REQUESTED = attrs.evolve(LENT, has_reclaim_request=True, request_reason="java")


def test_dry_run_calls_no_server() -> None:
    agent = Steps(dry_run=True).send(JAVA)
    assert (agent.call, agent.problems("node"), expects_request(agent.state)) == (None, [], True)


def test_unread_node_is_no_all_clear() -> None:
    assert Steps().problems("node") == [Steps().loan.problem] == ["Node desk-7 has not been read yet"]


def test_error_lasts_until_the_request_is_written() -> None:
    agent = Steps().answer(LENT).send(JAVA).answer(REFUSED).wait(1)
    assert agent.call == ReadNode()
    assert agent.answer(LENT).loan.problem == REFUSED.message
    assert agent.answer(REQUESTED).loan.problem == ""


@pytest.mark.parametrize(("failure", "fresh"), [(CONFLICT, False), (OUTAGE, True)])
def test_user_waits_for_the_retry_after_a_conflict(failure, fresh: bool) -> None:
    assert has_synced_since(Steps().send(JAVA).answer(LENT, failure).state, 0) is fresh


def test_match_during_a_read_gets_a_read_of_its_own() -> None:
    agent = Steps().send(Tick(), JAVA).answer(CLOSED, LENT)
    assert isinstance(agent.call, WriteRequest)


def test_match_after_a_boot_is_retried_soon() -> None:
    assert Steps(expected_identity=HostIdentity(boot_id="new")).send(JAVA).answer(LENT).next_sync_in == 0.1


@pytest.mark.parametrize(
    ("node", "own"), [(REQUESTED, True), (LENT, False), (attrs.evolve(REQUESTED, request_reason="x"), False)]
)
def test_request_with_a_lost_response_is_counted_once(node, own: bool) -> None:
    agent = Steps().answer(LENT).send(JAVA).answer(OUTAGE, node, node)
    assert sum(it.requests for it in agent.take(Log)) == own
    assert loan_of(agent.state, agent.clock(), agent.clock.uptime).just_requested is own
    assert not loan_of(agent.state, agent.clock(), agent.clock.uptime + 5).just_requested


def test_restarted_agent_shows_the_program_of_a_request() -> None:
    assert Steps().answer(REQUESTED).send(JAVA).loan.match.executable == "/bin/java"


def test_owner_sees_the_cause_of_the_request() -> None:
    agent = Steps().answer(LENT).send(JAVA, Matched("later"))
    assert agent.loan.match.executable == "/bin/java"
    assert Steps(waiting=agent.state.requests.waiting_matches).loan.match.reason == "java"
    assert agent.answer(REQUESTED, REQUESTED).send(Matched("later")).loan.match.reason == "java"
    assert agent.answer(CLOSED).send(Matched("by day")).loan.match.reason == "by day"
    agent.answer(OUTAGE).wait(7200).send(JAVA).answer(OUTAGE, LENT, REQUESTED)
    assert agent.loan.match.reason == "java", "the first match is older than the loan"


def test_host_outside_a_cluster_has_no_deleted_node() -> None:
    not_joined = NodeMissing("desk-7", "no kubeconfig")
    agent = Steps(while_labelled=True).answer(not_joined).scan()
    assert (agent.loan.why_no_node, agent.take(FindKubernetes)) == ("no kubeconfig", [])
    assert not expects_request(agent.state)
    agent.answer(NodeMissing("desk-7"), not_joined).scan().scan()
    assert len(agent.take(FindKubernetes)) == 1
    agent.answer(LENT).scan().send(KubernetesSearched())
    assert agent.take(Exit) == [], "the Node is back"


def test_single_run_leaves_no_lock_and_no_timer() -> None:
    agent = Steps(once=True).answer(attrs.evolve(LENT, awake_until=NOW + HOUR, wake_at=NOW + HOUR))
    assert agent.wait(60).wait(60).take(SleepCall | SetTimer | Exit) == []


def test_first_and_latest_match_wait() -> None:
    agent = Steps().send(*map(Matched, "abcd"))
    assert [it.reason for it in agent.state.requests.waiting_matches] == ["a", "d"]


def test_suspend_counts_for_the_age_of_a_match() -> None:
    agent = Steps().answer(CLOSED).send(JAVA).answer(OUTAGE)
    agent.clock.advance(7200, asleep=True)
    assert agent.send(Tick()).call == ReadNode()
    assert agent.answer(LENT).call is None


def test_name_follows_the_credentials() -> None:
    for result in (NodeRead("other", LENT), NodeMissing("other"), attrs.evolve(OUTAGE, name="other")):
        assert Steps().answer(result).loan.name == "other"


def test_other_hosts_node_counts_for_nothing() -> None:
    node = attrs.evolve(LENT, awake_until=NOW + HOUR, wake_at=NOW + HOUR, load_limit=1)
    agent = Steps(expected_identity=HostIdentity(boot_id="other")).answer(node).scan().answer(node)
    assert (agent.call, agent.take(SleepCall | SetTimer), load_limit(agent.state)) == (None, [], None)
    assert ("bootID" in agent.loan.problem, agent.loan.node) == (True, node)


def test_match_does_not_wait_for_another_hosts_kubelet() -> None:
    other = attrs.evolve(LENT, identity=HostIdentity(machine_id="other"))
    assert (
        not Steps(expected_identity=HostIdentity(machine_id="ours"))
        .send(JAVA)
        .answer(other)
        .loan.has_undelivered_request
    )


def test_match_counts_for_a_node_that_was_new_before_it() -> None:
    agent = Steps().answer(JOINED).send(JAVA).answer(CONFLICT, attrs.evolve(JOINED, uid="newer", age=5))
    assert isinstance(agent.call, WriteRequest)


def test_each_match_waits_ten_minutes_for_the_kubelet() -> None:
    agent = (
        Steps(expected_identity=HostIdentity(boot_id="new")).send(JAVA).answer(LENT).wait(500).answer(LENT)
    )
    agent.send(Matched("later")).answer(LENT)
    assert [agent.wait(it).answer(LENT, LENT).loan.has_undelivered_request for it in (500, 110)] == [
        True,
        False,
    ]


@pytest.mark.parametrize(("pods", "waits"), [(None, False), (ClosedPods.STOPPABLE, True)])
def test_match_waits_for_the_kubelet_only_beside_pods(pods, waits: bool) -> None:
    agent = (
        Steps(expected_identity=HostIdentity(boot_id="new"))
        .send(JAVA)
        .answer(attrs.evolve(CLOSED, pods=pods))
    )
    assert agent.loan.has_undelivered_request is waits


@pytest.mark.parametrize(
    ("node", "pause"),
    [(CLOSED, 1), (REQUESTED, 0.1), (attrs.evolve(REQUESTED, closed=True, pods=ClosedPods.STOPPABLE), 0.1)],
)
def test_match_without_a_request_delays_the_next(node, pause: float) -> None:
    assert Steps().send(JAVA).answer(node).send(JAVA).next_sync_in == pause


def test_written_request_delays_no_sync() -> None:
    assert Steps().answer(LENT).send(JAVA).answer(REQUESTED).send(JAVA).call == ReadNode()


def test_retries_for_the_owner_stay_frequent() -> None:
    assert Steps().send(JAVA).answer(*[OUTAGE] * 12).next_sync_in == 1.5


def test_tick_is_scheduled_once() -> None:
    assert len(Steps().answer(CLOSED).wait(1).wait(1).take(ScheduleTick)) == 1


def test_only_a_missing_node_of_a_joined_host_is_an_error() -> None:
    agent = Steps().answer(NodeMissing("desk-7", "no kubeconfig"), NodeMissing("desk-7"))
    assert [it.level for it in agent.take(SetProblem)[-2:]] == ["info", "error"]


def test_sync_with_a_heartbeat_ends_the_problem_of_the_node() -> None:
    assert Steps().answer(LENT).scan().answer(OUTAGE, LENT).problems("node")[-2:] == ["OTHER", ""]


def test_request_of_another_is_not_counted_later() -> None:
    agent = Steps().answer(LENT).send(JAVA).answer(CONFLICT, CLOSED, REQUESTED)
    assert sum(it.requests for it in agent.take(Log)) == 0
    assert was_requested(agent.state)


def test_match_belongs_to_the_loan_of_the_last_read() -> None:
    young = attrs.evolve(LENT, lent_seconds=0)
    agent = Steps().answer(young).send(JAVA).answer(OUTAGE).wait(60).answer(young)
    assert isinstance(agent.call, WriteRequest)


def test_unlocked_desktop_replaces_no_waiting_match() -> None:
    agent = Steps(AgentConfig(triggers=(UNLOCK,))).answer(attrs.evolve(CLOSED, pods=ClosedPods.STOPPABLE))
    agent.send(JAVA, HostChecked(desktop=Desktop("", PresenceSign.UNLOCKED)))
    assert [it.reason for it in agent.state.requests.waiting_matches] == ["java"]


def test_label_counts_before_the_kubelet_has_reported() -> None:
    agent = Steps(expected_identity=HostIdentity(boot_id="new"), while_labelled=True)
    agent.answer(NodeMissing("desk-7")).scan().answer(LENT).scan()
    assert agent.answer(attrs.evolve(LENT, has_agent_label=False)).scan().take(Exit) == [
        Exit(is_removed=True)
    ]


def test_agent_searches_for_kubernetes_every_five_seconds() -> None:
    agent = Steps(while_labelled=True).answer(NodeMissing("desk-7")).scan()
    assert agent.call == ReadNode(), "the Node may be back"
    agent.send(KubernetesSearched(7, "kubelet")).take(FindKubernetes | Log)
    assert [len(agent.wait(it).scan().take(FindKubernetes)) for it in (4, 2)] == [0, 1]
    agent.answer(LENT).scan().send(KubernetesSearched(8, "kubelet")).scan()
    assert agent.logged() == ["the host is in its cluster again; the agent stays installed"]


def test_dry_run_never_ends_for_a_hang() -> None:
    assert [bool(Steps(dry_run=it).wait(40).wait(6).take(Exit)) for it in (False, True)] == [True, False]


def test_log_names_the_next_step_without_a_node() -> None:
    assert "--dry-run" in Steps().answer(NodeMissing("desk-7", "no kubeconfig")).problems("node")[-1]
    assert "`kubectl get nodes`" in Steps().answer(NodeMissing("desk-7")).problems("node")[-1]
