"""Elections after a user has deleted the Lease."""

from datetime import UTC, datetime

import attrs

from fivespot.adapters.kube.runtime.election.election_state import Electing, Timing, Write
from fivespot.adapters.kube.runtime.election.lease import Record

AT = datetime(2026, 3, 2, 9, tzinfo=UTC)


def leading(version: int, now: float) -> Electing:
    one = Electing("holder", Timing())
    one.on_lease_seen(None, now)
    write = one.step(now, AT)
    assert isinstance(write, Write)
    one.on_write_succeeded(write, attrs.evolve(write.record, version=str(version)), now)
    return one


def takes_at_once(one: Electing, now: float) -> bool:
    step = one.step(now, AT)
    if isinstance(step, Write):
        one.on_write_succeeded(step, attrs.evolve(step.record, version="30"), now)
    return one.leads(now)


def test_standby_that_missed_a_takeover_does_not_lead() -> None:
    """Its write conflicted with the new holder's. Before it could read the Lease, a user deleted it."""
    standby = Electing("standby", Timing())
    standby.on_lease_seen(Record(holder="", version="9"), 97.0)
    assert isinstance(standby.step(97.0, AT), Write)
    holder = leading(10, now=97.0)
    standby.require_read()
    standby.on_lease_seen(None, 99.0)
    assert not (takes_at_once(standby, 99.0) and holder.leads(99.0))


def test_late_events_before_a_deletion_do_not_end_leadership() -> None:
    """The Lease was deleted, created by another candidate, and taken over.

    The leader's watch reports all of that late.
    """
    leader = Electing("leader", Timing())
    leader.on_lease_seen(Record(holder="other", version="20", duration=15), 80.0)
    write = leader.step(95.0, AT)
    assert isinstance(write, Write)
    leader.on_write_succeeded(write, attrs.evolve(write.record, version="25"), 95.0)
    assert leader.leads(95.0)
    leader.on_lease_seen(None, 96.0)
    leader.on_lease_seen(Record(holder="other", version="15", duration=15), 96.0)
    assert leader.leads(96.0)
