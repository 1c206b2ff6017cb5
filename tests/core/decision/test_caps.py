"""Which machines are admitted if there are caps."""

from datetime import UTC, datetime, timedelta

import attrs
import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.core.api.machine_spec import SecretKeyReference
from fivespot.core.api.machine_status import LastJoin, Manner, Provisioning, ScheduledMachineStatus, Shutdown
from fivespot.core.decision.decide import decide
from fivespot.core.decision.observation import Intent, Slot
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.reconcile.caps import (
    Caps,
    Claim,
    Stage,
    UnderWay,
    admit,
    claim_of,
    stage_begun_by,
    under_way,
)
from tests.model.observations import NOW, down, machine, provider, up

NOON = datetime(2026, 3, 2, 12, tzinfo=UTC)
A, B = ("ns", "a"), ("ns", "b")


def claim(key: str, priority: int = 50, age: int = 0, cluster: tuple[str, str] = A) -> Claim:
    return Claim(key=key, cluster=cluster, priority=priority, created_at=NOON - timedelta(hours=age))


def test_all_machines_are_admitted_without_caps() -> None:
    assert admit([claim("x"), claim("y")], [claim("z")], Caps()) == ("x", "y")


def test_higher_priority_then_older_machine_is_admitted_first() -> None:
    waiting = [claim("young"), claim("old", age=9), claim("urgent", 90), claim("idle", 10, age=99)]
    assert admit(waiting, [], Caps(overall=3)) == ("urgent", "old", "young")
    dead = attrs.evolve(claim("dead", 90), failed=True)
    assert admit([dead, *waiting], [], Caps(overall=5)) == ("urgent", "old", "young", "idle", "dead")


def test_machines_under_way_count_against_the_cap() -> None:
    assert admit([claim("x"), claim("y")], [claim("z")], Caps(overall=2)) == ("x",)
    assert admit([claim("x")], [claim("y"), claim("z")], Caps(overall=1)) == ()


def test_full_cluster_does_not_block_other_clusters() -> None:
    waiting = [claim("x", 90), claim("y", 50, cluster=B)]
    assert admit(waiting, [claim("z")], Caps(overall=9, per_cluster=1)) == ("y",)


claims = st.lists(
    st.builds(
        Claim,
        key=st.text("abcdefgh", min_size=1, max_size=4),
        cluster=st.sampled_from([A, B, ("ns", "c")]),
        priority=st.integers(0, 255),
        created_at=st.none() | st.datetimes(timezones=st.just(UTC)),
    ),
    unique_by=lambda made: made.key,
    max_size=12,
)
limits = st.none() | st.integers(1, 6)


@given(claims, claims, limits, limits)
def test_caps_are_filled_but_never_exceeded(
    waiting: list[Claim], busy: list[Claim], overall: int | None, per_cluster: int | None
) -> None:
    caps = Caps(overall=overall, per_cluster=per_cluster)
    granted = set(admit(waiting, busy, caps))
    after = [*busy, *(entry for entry in waiting if entry.key in granted)]

    def full(cluster: tuple[str, str], among: list[Claim]) -> bool:
        inside = sum(entry.cluster == cluster for entry in among)
        return (overall is not None and len(among) >= overall) or (
            per_cluster is not None and inside >= per_cluster
        )

    for entry in waiting:
        if entry.key not in granted:
            assert full(entry.cluster, after), "it waits only where there is no room"
        elif granted:
            assert len(after) <= (overall if overall is not None else len(after))
            inside = sum(other.cluster == entry.cluster for other in after)
            assert per_cluster is None or inside <= per_cluster


def test_creation_of_a_machine_needs_a_provisioning_slot() -> None:
    fresh = down(provider=provider(active=True))
    decision = decide(fresh, NOW, DEFAULT_POLICY)
    assert stage_begun_by(fresh.machine.status, decision) is Stage.PROVISIONING
    assert stage_begun_by(up().machine.status, decide(up(), NOW, DEFAULT_POLICY)) is None
    waiting = decide(attrs.evolve(fresh, slot=Slot.WAITING), NOW, DEFAULT_POLICY)
    assert stage_begun_by(fresh.machine.status, waiting) is None
    assert waiting.status.message == "waiting to be created: the limit --max-provisioning is reached"


def test_start_of_a_drain_needs_a_draining_slot() -> None:
    obs = attrs.evolve(up(), provider=provider(active=False))
    decision = decide(obs, NOW, DEFAULT_POLICY)
    assert stage_begun_by(obs.machine.status, decision) is Stage.DRAINING
    waiting = decide(attrs.evolve(obs, slot=Slot.WAITING), NOW, DEFAULT_POLICY)
    assert stage_begun_by(obs.machine.status, waiting) is None
    assert waiting.status.shutdown is not None
    assert waiting.status.shutdown.started_at is None


def test_kill_switch_needs_no_slot() -> None:
    obs = up(machine(killSwitch=True))
    assert stage_begun_by(obs.machine.status, decide(obs, NOW, DEFAULT_POLICY)) is None


def joined_in(seconds: int) -> LastJoin:
    return LastJoin(started_at=NOON - timedelta(seconds=seconds), joined_at=NOON)


COMING = ScheduledMachineStatus(phase="Pending", provisioning=Provisioning(started_at=NOON))
LEAVING = ScheduledMachineStatus(
    phase="ShuttingDown",
    shutdown=Shutdown(manner=Manner.GRACEFUL, started_at=NOON, drain_deadline=NOON + timedelta(minutes=5)),
)


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        (COMING, UnderWay(Stage.PROVISIONING, NOON + timedelta(minutes=5))),
        (
            attrs.evolve(COMING, last_join=joined_in(seconds=90)),
            UnderWay(Stage.PROVISIONING, NOON + timedelta(minutes=3)),
        ),
        (
            attrs.evolve(COMING, last_join=joined_in(seconds=800)),
            UnderWay(Stage.PROVISIONING, NOON + timedelta(minutes=15)),
        ),
        (attrs.evolve(COMING, phase="Active"), None),
        (ScheduledMachineStatus(phase="Pending"), None),
        (LEAVING, UnderWay(Stage.DRAINING, NOON + timedelta(minutes=5))),
        (ScheduledMachineStatus(shutdown=Shutdown()), None),
        (
            ScheduledMachineStatus(shutdown=Shutdown(started_at=NOON, drain_deadline=NOON, drained_at=NOON)),
            None,
        ),
        (ScheduledMachineStatus(), None),
    ],
)
def test_stage_is_derived_from_status(status: ScheduledMachineStatus, expected: UnderWay | None) -> None:
    assert under_way(status, DEFAULT_POLICY) == expected


def test_plain_nodes_count_by_their_cluster() -> None:
    def cluster(namespace: str, secret: str = "") -> tuple[str, str]:
        view = machine()
        intent = Intent(
            node_name="desk", kubeconfig_secret_ref=SecretKeyReference(name=secret) if secret else None
        )
        metadata = attrs.evolve(view.metadata, namespace=namespace)
        return claim_of(attrs.evolve(view, metadata=metadata, intent=intent)).cluster

    assert cluster("a") == cluster("b")
    assert len({cluster("a"), cluster("a", "lab"), cluster("a", "rack")}) == 3
