"""`request --until` on its way to the Node."""

import attrs
import pytest

from fivespot.core.agent.actions import ReadNode, StoreKeep, StoreMatches, WriteKeep, WriteRequest
from fivespot.core.agent.events import KeepRequested, NodeMissing
from fivespot.core.agent.node import HostIdentity
from fivespot.core.agent.owner.authors import Asker
from fivespot.core.agent.owner.keeping import CANCELLED_KEEP_END, Keep
from tests.agent.stepped import ROOT
from tests.core.agent.owner.states import CLOSED, NOW
from tests.core.agent.rules.steps import CONFLICT, HOUR, JOINED, LENT, OUTAGE, REFUSED, Steps

END = NOW + 3 * HOUR
KEEP = KeepRequested(END, ROOT)
KEPT = attrs.evolve(CLOSED, kept_until=END)


def test_failed_write_is_retried_soon_unless_it_is_refused() -> None:
    agent = Steps().send(KEEP).answer(CLOSED, OUTAGE)
    assert [agent.answer(CLOSED, it).next_sync_in for it in (REFUSED, OUTAGE, REFUSED, REFUSED)] == [
        0.2,
        0.4,
        0.8,
        10,
    ]
    assert agent.loan.keep_was_refused
    agent.answer(CLOSED, KEPT, KEPT)
    assert (agent.loan.keep_was_refused, agent.problems("keep").count("")) == (False, 1)


def test_conflict_is_no_failure_of_the_keep() -> None:
    agent = Steps().send(KEEP).answer(LENT, CONFLICT)
    assert (agent.call, agent.problems("keep")) == (None, [])


def test_end_is_written_before_the_request() -> None:
    assert isinstance(Steps().answer(LENT).send(KEEP).answer(LENT).call, WriteKeep)


def test_node_of_cluster_api_is_given_back_without_an_end() -> None:
    agent = Steps().answer(JOINED).send(KEEP).answer(JOINED)
    assert (type(agent.call), agent.state.keep_state.keep, agent.loan.is_unmanaged) == (
        WriteRequest,
        None,
        False,
    )
    assert Steps(keep=Keep(END)).answer(JOINED).state.keep_state.keep is None


def test_keep_waits_on_a_new_node_of_a_plain_host(subtests: pytest.Subtests) -> None:
    for name, agent, node in (
        ("read before", Steps().answer(CLOSED), JOINED),
        ("kept before a restart", Steps(keep=Keep(END, node_uid="u")), JOINED),
        ("without its taint", Steps(), attrs.evolve(JOINED, claimed=True)),
        ("without a machine", Steps(), attrs.evolve(JOINED, managed=False)),
    ):
        with subtests.test(name):
            assert agent.send(KEEP).answer(node, node).loan.undelivered_keep_end == END
            assert agent.loan.is_unmanaged is not node.claimed
            assert (
                agent.send(KeepRequested(CANCELLED_KEEP_END, ROOT)).answer(node).state.keep_state.keep is None
            )


def test_undelivered_cancel_is_shown() -> None:
    agent = Steps().answer(CLOSED).send(KeepRequested(CANCELLED_KEEP_END, ROOT)).answer(OUTAGE)
    assert agent.loan.undelivered_keep_end <= agent.clock.now


def test_overruled_user_changes_only_the_own_end() -> None:
    first = Asker(1)
    second = Asker(2)
    agent = Steps().send(
        KeepRequested(END, first), KeepRequested(END + HOUR, second), KeepRequested(CANCELLED_KEEP_END, first)
    )
    assert agent.logged()[-1].startswith("changed only the user's own end by `request --cancel`")
    assert agent.send(KeepRequested(CANCELLED_KEEP_END, second)).state.keep_state.overruled_by_uid is None


def test_other_hosts_node_gets_and_gives_no_end() -> None:
    agent = Steps(expected_identity=HostIdentity(boot_id="other")).answer(KEPT)
    assert agent.state.keep_state.keep is None
    assert agent.send(KEEP).answer(CLOSED).call is None


def test_author_outlasts_the_rounding_of_the_end() -> None:
    agent = Steps().send(KeepRequested(END.replace(microsecond=5), Asker(1))).answer(CLOSED, KEPT)
    assert agent.send(KeepRequested(CANCELLED_KEEP_END, Asker(2))).state.keep_state.overruled_by_uid == 1


def test_authors_are_those_of_the_end_that_the_node_has(subtests: pytest.Subtests) -> None:
    for name, node, author in (
        ("the same", KEPT, 1),
        ("the same by another clock", attrs.evolve(CLOSED, kept_until=END - HOUR, clock_skew=HOUR), 1),
        ("an administrator's", attrs.evolve(CLOSED, kept_until=END + HOUR), None),
    ):
        with subtests.test(name):
            agent = Steps().send(KeepRequested(END, Asker(1))).answer(CLOSED, KEPT, node, node)
            assert (
                agent.send(KeepRequested(CANCELLED_KEEP_END, Asker(2))).state.keep_state.overruled_by_uid
                == author
            )


def test_latest_end_of_two_users_is_written() -> None:
    agent = Steps().send(KeepRequested(END, Asker(1)), KeepRequested(END + HOUR, Asker(2)))
    assert agent.answer(CLOSED).call.until == END + HOUR
    assert agent.logged()[0] == "accepted `request --until 2027-03-23T22:00:00Z`"


def test_waiting_end_of_another_user_outlasts_a_set_clock() -> None:
    agent = Steps().send(KeepRequested(END, Asker(1))).wait(3600)
    agent.clock.now += 24 * HOUR
    earlier, later = (KeepRequested(agent.clock.now + HOUR * it, Asker(2)) for it in (1.9, 2.1))
    assert [agent.send(it).state.keep_state.overruled_by_uid for it in (earlier, later)] == [1, None]


def test_cancel_is_sent_at_once_and_requests_nothing() -> None:
    agent = Steps().answer(LENT).send(KeepRequested(CANCELLED_KEEP_END, ROOT))
    assert (agent.call, agent.loan.has_undelivered_request) == (ReadNode(), False)


def test_failed_write_is_reported() -> None:
    agent = Steps().send(KEEP).answer(CLOSED, REFUSED)
    assert agent.problems("keep") == ["`request --until` was not written: REFUSED"]


def test_keep_without_a_node_is_shown_as_it_was_left() -> None:
    missing = NodeMissing("desk-7")
    waiting = Steps().send(KEEP).answer(missing).loan
    delivered = Steps().answer(KEPT, missing).loan
    assert [(it.undelivered_keep_end, it.keep_was_delivered) for it in (waiting, delivered)] == [
        (END, False),
        (END, True),
    ]


def test_files_are_written_only_at_a_change() -> None:
    assert Steps().answer(CLOSED, LENT).scan().take(StoreKeep | StoreMatches) == []


def test_claimed_or_plain_node_of_a_plain_host_stays_managed() -> None:
    for node in (LENT, attrs.evolve(JOINED, claimed=True)):
        assert not Steps().answer(CLOSED, node).loan.is_unmanaged
