"""A host that is lent for longer than it should be is reported, whatever the cause."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import Observation, Slot
from fivespot.core.instant import format_instant
from tests.core.decision.observations import (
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
    told,
    up,
    warnings,
    with_meta,
)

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
    "kill switch": (told(up(), killSwitch=True), 5),
    "reclaim": (up(machine(reclaim={}), node=node(annotations=requested())), 5),
    "returned Node": (_RETURNED, 10),
    "returned Node, killed": (told(_RETURNED, killSwitch=True), 5),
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
    killed = told(obs, gracefulShutdownTimeout="8h", killSwitch=True)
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
