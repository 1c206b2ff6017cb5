"""A host that is lent for longer than it should be is reported, whatever the cause."""

from datetime import datetime, timedelta

import attrs
import pytest

from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import MachineView, Observation, ProviderView, Slot
from fivespot.core.names import OVERRIDE
from fivespot.core.times.instant import format_instant
from tests.model.observations import (
    GONE,
    HOUR,
    NOW,
    SECOND,
    UNREADABLE,
    at_rest,
    capi,
    cluster,
    condition,
    cordoned,
    down,
    follow,
    leaving,
    look,
    machine,
    node,
    pod,
    provider,
    requested,
    standing,
    up,
    warnings,
    with_meta,
    with_spec,
)
from tests.support.builders import reference

MINUTE = timedelta(minutes=1)
_ENDS = provider(nextTransitionTime=format_instant(NOW + HOUR))
_CLOSED = provider(False)
_RETURNED = down(last_node=cordoned(), pods=Present((pod(),)))
_CAUSES = {
    "silent provider": (up(provider=_ENDS), 65),
    "lost provider": (attrs.evolve(at_rest(up(provider=_ENDS)), provider=GONE), 65),
    "held drain": (leaving(pod(), view=machine(onDrainTimeout="Hold", gracefulShutdownTimeout="1h")), 65),
    "pause": (up(provider=_CLOSED, cluster=cluster(paused=True)), 10),
    "no slot": (up(provider=_CLOSED, slot=Slot.WAITING), 10),
    "stuck Machine": (leaving(capi_machine=capi(deleting=True)), 10),
    "stuck infrastructure": (leaving(capi_machine=GONE), 10),
    "unreadable": (up(provider=_CLOSED, capi_machine=UNREADABLE, infrastructure=UNREADABLE), 10),
    "kill switch": (with_spec(up(), killSwitch=True), 5),
    "reclaim": (up(machine(reclaim={}), node=node(annotations=requested())), 5),
    "returned Node": (_RETURNED, 10),
    "returned Node, killed": (with_spec(_RETURNED, killSwitch=True), 5),
}


@pytest.mark.parametrize(("obs", "minutes"), _CAUSES.values(), ids=_CAUSES)
def test_late_host_is_reported_once_until_it_is_back(obs: Observation, minutes: int) -> None:
    due = NOW + minutes * MINUTE
    obs, made = follow(at_rest(at_rest(obs), due - SECOND), due - SECOND)
    assert made.wake_at == made.late_at == due
    obs, made = follow(obs, due)
    said = condition(made.status, "ReturnedOnTime")
    assert (said.status, said.reason, said.last_transition_time) == ("False", "LentTooLong", due)
    assert "LentTooLong" in warnings(made)
    assert "LentTooLong" not in warnings(look(obs, due + HOUR))
    back = look(at_rest(down(obs.machine), due + HOUR), due + HOUR)
    assert (back.late_at, back.status.return_deadline) == (None, None)
    assert "ReturnedOnTime" not in {entry.type for entry in back.status.conditions}


def test_kill_during_a_long_drain_gets_five_minutes() -> None:
    obs = at_rest(leaving(pod(), view=machine(gracefulShutdownTimeout="8h")))
    killed = with_spec(obs, gracefulShutdownTimeout="8h", killSwitch=True)
    assert look(killed, NOW + HOUR).late_at == NOW + 65 * MINUTE


@pytest.mark.parametrize(("closes", "late"), [(60, 70), (180, 65)])
def test_only_a_punctual_end_gets_time_for_the_drain(closes: int, late: int) -> None:
    obs = attrs.evolve(at_rest(up(provider=_ENDS), NOW + closes * MINUTE), provider=_CLOSED)
    assert look(obs, NOW + closes * MINUTE).late_at == NOW + late * MINUTE


def test_wanted_host_is_not_late() -> None:
    overridden = with_meta(up(provider=_ENDS), annotations={"5spot.finos.org/override": "on"})
    wanted_again = attrs.evolve(at_rest(leaving(pod())), provider=provider())
    for obs in (overridden, wanted_again, up(provider=GONE)):
        assert look(obs, NOW + 3 * HOUR).late_at is None


_CAUSE, _BACK = NOW + HOUR, NOW + 4 * HOUR
_CLOSED_THEN = provider(False, lastTransitionTime=format_instant(_CAUSE))
_ON = machine(annotations={OVERRIDE: "on"})
_ON_UNTIL = machine(annotations={OVERRIDE: f"on until {format_instant(_CAUSE)}"})
_THEIRS = machine(schedule={**reference("nights"), "kind": "TheirSchedule"})


def _edited(obs: Observation, at: datetime = _CAUSE, **spec: object) -> Observation:
    obs = with_meta(with_spec(obs, **spec), generation=4)
    return attrs.evolve(obs, machine=attrs.evolve(obs.machine, edited_at=at))


def _kept_in(view: MachineView) -> Observation:
    return at_rest(standing(view, provider=_CLOSED))


def _after_announcement(view: MachineView, answer: Present[ProviderView]) -> Observation:
    return attrs.evolve(at_rest(standing(view, provider=_ENDS)), provider=answer)


def _closes_at(at: datetime, generation: int = 1) -> Present[ProviderView]:
    return provider(False, generation=generation, lastTransitionTime=format_instant(at))


_ASKED = node(annotations=requested(), requested_at=_CAUSE)
_PROVEN = {
    "provider": (up(provider=_CLOSED_THEN), 10),
    "announced end": (_after_announcement(machine(), _CLOSED), 10),
    "our provider, after its outage": (_after_announcement(machine(), _closes_at(_BACK)), 10),
    "our provider, switched off": (up(provider=_closes_at(_CAUSE, generation=2)), 10),
    "end of an override": (_kept_in(_ON_UNTIL), 10),
    "end of an override, after the provider": (up(_ON_UNTIL, provider=_closes_at(NOW + MINUTE)), 10),
    "deletion": (with_meta(up(), deleting_since=_CAUSE), 10),
    "disabled": (_edited(up(), enabled=False), 10),
    "kill switch": (_edited(up(), killSwitch=True), 5),
    "kill switch, after the provider": (_edited(up(provider=_CLOSED_THEN), _BACK, killSwitch=True), 10),
    "kill switch of another machine": (up(host_killed_by="twin", host_killed_at=_CAUSE), 5),
    "deletion of the Cluster": (up(cluster=cluster(deleting=True, deleting_since=_CAUSE)), 10),
    "reclaim": (up(machine(reclaim={}), node=_ASKED), 5),
}
_UNPROVEN = {
    "removed override": (with_meta(up(_ON, provider=_CLOSED_THEN), annotations={}), 10),
    "backdated override": (with_meta(_kept_in(_ON), annotations=_ON_UNTIL.metadata.annotations), 10),
    "exchanged provider": (_edited(up(provider=_CLOSED_THEN), schedule=reference("other")), 10),
    "edited provider": (up(_THEIRS, provider=_closes_at(_CAUSE, generation=2)), 10),
    "estimated end": (_after_announcement(_THEIRS, _closes_at(_BACK)), 10),
    "extended end": (_after_announcement(machine(), _closes_at(_BACK, generation=2)), 10),
    "before the window": (up(provider=_closes_at(NOW - MINUTE)), 10),
    "future": (up(provider=_closes_at(_BACK + HOUR)), 10),
    "adopted": (standing(provider=_CLOSED_THEN), 10),
    "restored": (with_meta(up(provider=_CLOSED_THEN), created_at=_BACK), 10),
    "reclaims just enabled": (_edited(up(node=_ASKED), _BACK, reclaim={}), 5),
}


@pytest.mark.parametrize(("obs", "minutes"), _PROVEN.values(), ids=_PROVEN)
def test_deadline_counts_from_the_cause(obs: Observation, minutes: int) -> None:
    status = follow(obs, _BACK)[1].status
    assert status.return_deadline == _CAUSE + minutes * MINUTE
    assert condition(status, "ReturnedOnTime").reason == "LentTooLong"
    assert status.shutdown.deadline == _BACK + 5 * MINUTE


@pytest.mark.parametrize(("obs", "minutes"), _UNPROVEN.values(), ids=_UNPROVEN)
def test_unproven_cause_counts_from_now(obs: Observation, minutes: int) -> None:
    assert at_rest(obs, _BACK).machine.status.return_deadline == _BACK + minutes * MINUTE
