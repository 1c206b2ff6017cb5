"""The write of `status.record` alone, which runs beside the reconciles of its machine."""

import attrs

from fivespot.core.api.machine_record import Use
from fivespot.core.api.machine_status import Reclaim, ReclaimState
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.library.simulation.fake_ports import FakePorts, run_without_event_loop
from fivespot.core.names import RECLAIM_HOLD
from fivespot.core.reconcile.hosts import Hosts
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.reconciler import Reconciler
from fivespot.core.reconcile.record_memory import Recording
from tests.model.observations import HOUR, NOW, at_rest, down, provider, with_status


def _held_after_upgrade() -> tuple[FakeCluster, Reconciler, Memory]:
    """Return a held machine without a record or a copy of its hold, and a controller that keeps records."""
    hold = Reclaim(state=ReclaimState.HELD, observed_at=NOW - HOUR, reason="manual")
    obs = at_rest(with_status(down(provider=provider()), reclaim=hold))
    fake = FakeCluster(machine=obs.machine, cluster=obs.cluster)
    hosts = Hosts({}, exists=lambda _: False, enqueue=lambda _: None)
    ports = FakePorts(fake=fake, provider=obs.provider, at=NOW, hosts=hosts)
    return fake, attrs.evolve(ports.reconciler(DEFAULT_POLICY), recording=Recording(is_on=True)), Memory()


def test_record_waits_for_the_copy_of_a_hold() -> None:
    """Both writes have the same resourceVersion, so the record would make the copy fail with a conflict."""
    fake, reconciler, memory = _held_after_upgrade()
    run_without_event_loop(reconciler.write_record(fake.machine, memory))
    assert fake.machine.status.record is None

    run_without_event_loop(reconciler.reconcile(fake.machine.metadata.key, fake.machine, memory))
    assert RECLAIM_HOLD in fake.machine.metadata.annotations
    run_without_event_loop(reconciler.write_record(fake.machine, memory))
    assert fake.machine.status.record.use == Use.OWNER.value


def test_record_that_is_no_longer_due_is_kept() -> None:
    fake, reconciler, memory = _held_after_upgrade()
    run_without_event_loop(reconciler.reconcile(fake.machine.metadata.key, fake.machine, memory))
    for _ in range(2):
        run_without_event_loop(reconciler.write_record(fake.machine, memory))
        assert fake.machine.status.record is not None
