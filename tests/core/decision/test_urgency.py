"""The order of waiting machines, and the status writes that may wait."""

from typing import Any

import attrs
import pytest

from fivespot.core.api.common import ObjectReference
from fivespot.core.api.machine_status import Manner, Reclaim, ReclaimState, ScheduledMachineStatus, Shutdown
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import (
    Failure,
    FoundTaint,
    MachineView,
    NodeView,
    Observation,
    ProviderView,
    StepKind,
)
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    CLOSED_TAINT,
    CONSENT_LABEL,
    EXCLUDE_NODE_DRAINING,
    OVERRIDE,
    RECLAIM_RELEASE,
    RECLAIM_REQUESTED,
)
from fivespot.core.protocol.heartbeat import Heartbeat
from fivespot.core.reconcile.urgency import (
    Urgency,
    leaves_without_drain,
    only_reports_creation,
    seconds_for_report,
    sync_timeout,
    urgency_of,
)
from fivespot.core.times.instant import format_instant
from tests.model import observations as given
from tests.model.observations import GONE, HOUR, KUBELET_WAIT, NOW, follow, look
from tests.support import builders
from tests.support.desks import plain_desk

LENT = ScheduledMachineStatus(machine_ref=ObjectReference(name="desk"))
TIMED_OUT = Failure(step="write", kind=StepKind.CREATE, reason="Timeout", message="no answer", since=NOW)
FORBIDDEN = attrs.evolve(TIMED_OUT, reason="Forbidden", message="403")


def _machine(**spec: Any) -> MachineView:
    body = builders.scheduled_machine(**spec)
    return read_machine({**body, "metadata": {**body["metadata"], "namespace": "ns", "uid": "u"}})


def test_killed_machine_is_urgent_until_its_capi_machine_goes() -> None:
    leaving = ScheduledMachineStatus(shutdown=Shutdown(manner=Manner.NOW))
    machine = attrs.evolve(_machine(killSwitch=True), status=leaving)
    assert urgency_of(machine) is Urgency.NOW
    assert urgency_of(machine, released=True) is Urgency.REMOVAL


def test_new_machine_that_only_lacks_its_report_waits_for_the_others_unless_it_is_killed() -> None:
    machine = _machine()
    assert urgency_of(machine) is Urgency.CHANGE
    assert urgency_of(machine, created=True) is Urgency.ROUTINE
    assert urgency_of(_machine(killSwitch=True), created=True) is Urgency.NOW


def test_removal_is_preferred_as_soon_as_it_is_due() -> None:
    machine, closed = _machine(), ProviderView(status={"active": False})
    assert urgency_of(machine, provider=closed) is Urgency.CHANGE
    assert urgency_of(machine, provider=closed, created=True) is Urgency.REMOVAL
    assert urgency_of(_machine(enabled=False), created=True) is Urgency.REMOVAL
    for text in ("off", "off until monday"):
        off = attrs.evolve(machine, metadata=attrs.evolve(machine.metadata, annotations={OVERRIDE: text}))
        assert urgency_of(off, created=True) is Urgency.REMOVAL


def test_reclaim_request_is_urgent_if_the_machine_exists() -> None:
    machine = _machine(reclaim={})
    node = NodeView(name="desk", uid="n", annotations={RECLAIM_REQUESTED: "true"})
    assert urgency_of(machine, node) is Urgency.CHANGE
    assert urgency_of(machine, node, created=True) is Urgency.NOW
    machine = attrs.evolve(machine, status=LENT)
    assert urgency_of(machine, node) is Urgency.NOW


def test_large_fleet_waits_longer_for_its_first_lists() -> None:
    assert [sync_timeout(machines) for machines in (1, 500, 10_000)] == [5, 5, 100]


def test_request_on_a_lent_plain_node_is_urgent_without_status() -> None:
    machine = read_machine(builders.changed(plain_desk("desk-7", reclaim={}), {"metadata.namespace": "ns"}))
    node = NodeView(
        name="pc-7", uid="u", labels={CONSENT_LABEL: "ns"}, annotations={RECLAIM_REQUESTED: "true"}
    )
    closed = attrs.evolve(node, taints=(FoundTaint(key=CLOSED_TAINT, effect="NoSchedule"),))
    found = [urgency_of(machine, each) for each in (node, closed, attrs.evolve(node, labels={}))]
    assert found == [Urgency.NOW, Urgency.CHANGE, Urgency.CHANGE]


def test_known_change_goes_before_routine_work() -> None:
    lent = given.machine(LENT)
    assert urgency_of(lent, created=True) is Urgency.CHANGE
    assert urgency_of(lent, created=True, changed=False) is Urgency.ROUTINE


def test_deleted_machine_goes_before_other_changes() -> None:
    assert urgency_of(given.machine(LENT, deleting=True)) is Urgency.REMOVAL


def test_kill_switch_makes_the_rest_of_a_removal_urgent() -> None:
    """The Machine has left status, but its infrastructure object may still have to reset the host."""
    status = ScheduledMachineStatus(shutdown=given.shutdown())
    assert urgency_of(given.machine(status)) is Urgency.REMOVAL
    assert urgency_of(given.machine(status, killSwitch=True)) is Urgency.NOW


def test_host_that_stays_does_not_compete_with_removals(subtests: pytest.Subtests) -> None:
    for name, annotations, provider in (
        ("override on", {OVERRIDE: "on"}, None),
        ("active provider", {}, given.provider().value),
        ("provider without a status", {}, ProviderView(status=None)),
    ):
        with subtests.test(name):
            machine = given.machine(LENT, annotations=annotations)
            assert urgency_of(machine, given.node().value, provider=provider) is Urgency.CHANGE


def test_stopping_host_is_preferred_while_it_is_ready() -> None:
    stops = {AGENT_HEARTBEAT: Heartbeat(digest="d", host_stops=True).text(NOW)}
    awake, asleep = (given.node(annotations=stops, ready=ready).value for ready in (True, False))
    assert urgency_of(given.machine(LENT), awake) is Urgency.REMOVAL
    assert urgency_of(given.machine(LENT), asleep) is Urgency.CHANGE


def test_only_a_deletion_without_drain_releases_the_host() -> None:
    """While Cluster API drains the Node, a kill switch or a reclaim has to stay urgent."""
    skips_drain = {EXCLUDE_NODE_DRAINING: "true"}
    assert leaves_without_drain(given.capi(deleting=True, annotations=skips_drain).value)
    assert not leaves_without_drain(given.capi(deleting=True).value)
    assert not leaves_without_drain(given.capi(annotations=skips_drain).value)


def _created(view: MachineView | None = None, **parts: Any) -> Observation:
    """Return a machine whose objects were just created. Status lacks them, and the host has not joined."""
    return given.standing(view, **{"capi_machine": given.young_capi(created_at=NOW), "node": GONE, **parts})


def test_report_of_a_new_machine_may_wait() -> None:
    obs = _created()
    assert only_reports_creation(obs.machine.status, look(obs))


def test_more_than_a_report_of_creation_does_not_wait(subtests: pytest.Subtests) -> None:
    hold = Reclaim(state=ReclaimState.HELD, observed_at=NOW - HOUR, reason="manual")
    released = given.machine(annotations={RECLAIM_RELEASE: format_instant(NOW - HOUR)})
    refused, _ = follow(given.down(provider=given.provider(), failure=FORBIDDEN))
    deleting = _created(capi_machine=given.young_capi(deleting=True))
    for name, obs in {
        "an action": _created(given.machine(finalizer=False), failure=TIMED_OUT),
        "a Warning": _created(given.machine(annotations={OVERRIDE: "maybe"})),
        "a removal": given.with_status(deleting, shutdown=given.shutdown()),
        "a Node": _created(capi_machine=given.capi(created_at=NOW), node=given.node(ready=False)),
        "a released hold": given.with_status(_created(released), reclaim=hold),
        "the phase Error": _created(refused.machine, failure=FORBIDDEN),
        "no Machine": given.down(provider=given.provider(), cluster=given.cluster(paused=True)),
        "a reported Machine": given.with_spec(follow(_created())[0], priority=60),
    }.items():
        with subtests.test(name):
            assert not only_reports_creation(obs.machine.status, look(obs))


def test_report_may_not_outlast_the_wait_for_the_kubelet() -> None:
    decision = look(given.leaving_now(given.pod()))
    assert seconds_for_report(decision, NOW) == KUBELET_WAIT.total_seconds()


def test_other_status_writes_are_not_cut_short(subtests: pytest.Subtests) -> None:
    asked = given.node(annotations=given.requested())
    reclaimed, _ = follow(given.up(given.machine(reclaim={}), node=asked, pods=Present((given.pod(),))))
    draining, _ = follow(given.leaving(given.pod(), given.pod("web-2")))
    refusal = attrs.evolve(FORBIDDEN, kind=StepKind.DELETE_MACHINE)
    stuck, _ = follow(given.leaving_now(pods_stopped_at=NOW, stopping_for=HOUR, failure=refusal))
    for name, obs, now in (
        ("the actions need the status", attrs.evolve(reclaimed, failure=TIMED_OUT), NOW),
        ("a drain", attrs.evolve(draining, pods=Present((given.pod(),))), NOW),
        ("each deadline has passed", stuck, NOW + HOUR),
    ):
        with subtests.test(name):
            assert seconds_for_report(look(obs, now), now) is None
