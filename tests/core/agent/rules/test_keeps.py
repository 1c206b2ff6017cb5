"""`request --until` on its way to the Node."""

import attrs
import pytest

from fivespot.core.agent.actions import WriteKeep, WriteRequest
from fivespot.core.agent.events import KeepRequested
from fivespot.core.agent.node import HostIdentity
from fivespot.core.agent.owner.authors import Asker
from fivespot.core.agent.owner.keeping import CANCELLED, Keep
from tests.agent.stepped import ROOT
from tests.core.agent.owner.test_presence import CLOSED, NOW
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
    assert agent.loan.refused
    agent.answer(CLOSED, KEPT, KEPT)
    assert (agent.loan.refused, agent.problems("keep").count("")) == (False, 1)


def test_conflict_is_no_failure_of_the_keep() -> None:
    agent = Steps().send(KEEP).answer(LENT, CONFLICT)
    assert (agent.call, agent.problems("keep")) == (None, [])


def test_end_is_written_before_the_request() -> None:
    assert isinstance(Steps().answer(LENT).send(KEEP).answer(LENT).call, WriteKeep)


def test_node_of_cluster_api_is_given_back_without_an_end() -> None:
    agent = Steps().answer(JOINED).send(KEEP).answer(JOINED)
    assert (type(agent.call), agent.state.keeping.keep, agent.loan.is_unmanaged) == (
        WriteRequest,
        None,
        False,
    )
    assert Steps(keep=Keep(END)).answer(JOINED).state.keeping.keep is None


def test_keep_waits_on_a_new_node_of_a_plain_host(subtests: pytest.Subtests) -> None:
    for name, agent, node in (
        ("read before", Steps().answer(CLOSED), JOINED),
        ("kept before a restart", Steps(keep=Keep(END, node_uid="u")), JOINED),
        ("without its taint", Steps(), attrs.evolve(JOINED, claimed=True)),
        ("without a machine", Steps(), attrs.evolve(JOINED, managed=False)),
    ):
        with subtests.test(name):
            assert agent.send(KEEP).answer(node, node).loan.waiting_until == END
            assert agent.loan.is_unmanaged is not node.claimed
            assert agent.send(KeepRequested(CANCELLED, ROOT)).answer(node).state.keeping.keep is None


def test_undelivered_cancel_is_shown() -> None:
    agent = Steps().answer(CLOSED).send(KeepRequested(CANCELLED, ROOT)).answer(OUTAGE)
    assert agent.loan.waiting_until <= agent.clock.now


def test_overruled_user_changes_only_the_own_end() -> None:
    first = Asker(1)
    second = Asker(2)
    agent = Steps().send(
        KeepRequested(END, first), KeepRequested(END + HOUR, second), KeepRequested(CANCELLED, first)
    )
    assert agent.logged()[-1].startswith("changed only the user's own end by `request --cancel`")
    assert agent.send(KeepRequested(CANCELLED, second)).state.keeping.overruled_by is None


def test_other_hosts_node_gets_and_gives_no_end() -> None:
    agent = Steps(host=HostIdentity(boot_id="other")).answer(KEPT)
    assert agent.state.keeping.keep is None
    assert agent.send(KEEP).answer(CLOSED).call is None


def test_author_outlasts_the_rounding_of_the_end() -> None:
    agent = Steps().send(KeepRequested(END.replace(microsecond=5), Asker(1))).answer(CLOSED, KEPT)
    assert agent.send(KeepRequested(CANCELLED, Asker(2))).state.keeping.overruled_by == 1
