"""The shortest ways to the laws of `rules.py`. Each step checks every law, and so does the recovery."""

from collections.abc import Sequence

import pytest

from tests.model import mishaps, moves, neighbours
from tests.model.life import Life
from tests.model.moves import ACTIVE, INACTIVE, NOT_FOUND, an_hour_passes, time_passes
from tests.model.recovery import behave
from tests.model.scenarios import Step, Told, at_once, goes_on, happens
from tests.model.worlds import life_at


def replaced(told: Told) -> None:
    """Go on until there is another Machine."""
    life = told.life
    old = life.fake.capi.metadata.uid
    while life.fake.capi is None or life.fake.capi.metadata.uid == old:
        assert moves.pods_end(life) or moves.removal_step(life) or time_passes(life)
        told.settle()


def the_second_may_join(life: Life) -> bool:
    neighbours.toggle_second(life)
    neighbours.second_settles(life)
    return True


def killed_in_a_conflict(life: Life) -> bool:
    life.fault, life.fault_after = "status: Conflict", 0
    return moves.toggle_kill(life)


def leaves_and_is_condemned(life: Life) -> bool:
    """Store a removal, and cancel it before the Machine is deleted."""
    return INACTIVE(life) and life.step() and mishaps.health_check_condemns(life) and ACTIVE(life)


def killed_and_deleted_for_a_moment(told: Told) -> None:
    """The removal is stored with the cause Deleted. The pods still run when the kill switch is off again."""
    life = told.life
    for move in (moves.delete_object, moves.toggle_kill, Life.step, moves.toggle_kill):
        assert move(life)
    life.stop_work()
    told.settle()


def requeued_in_time(told: Told) -> None:
    happens(time_passes)(told)
    told.life.keeps_still()


_WORKER, _CONDEMNED = mishaps.permanent_worker_has_the_host, mishaps.health_check_condemns
CASES: dict[str, tuple[str, Sequence[Step]]] = {
    "1 no access at noon": ("out", [happens(moves.toggle_child)]),
    "1 no Cluster at noon": ("out", [happens(moves.cluster_goes)]),
    "1 no access at the join": (
        "new",
        [happens(moves.toggle_enabled, moves.toggle_child, ACTIVE, moves.toggle_enabled)],
    ),
    "1 deleted while off": ("off", [happens(moves.delete_object)]),
    "1 deleted after a missed reset": ("off", [happens(INACTIVE), goes_on, happens(moves.delete_object)]),
    "1 killed while off, in a conflict": (
        "off",
        [
            happens(
                moves.pods_appear, moves.toggle_budget, INACTIVE, killed_in_a_conflict, moves.delete_object
            )
        ],
    ),
    "2 address of a worker": ("new", [happens(_WORKER, ACTIVE, an_hour_passes)]),
    "2 failure on a worker": ("joining", [happens(moves.fail, _WORKER, an_hour_passes)]),
    "2 morning on a worker": ("wrong address", [happens(INACTIVE), goes_on]),
    "2 kill on a worker": ("wrong address", [happens(moves.toggle_kill), goes_on]),
    "2 kill of the lent machine": ("one has the host", [happens(moves.toggle_kill), goes_on]),
    "2 kill of the other machine": ("one has the host", [happens(mishaps.toggle_kill_of_second), goes_on]),
    "2 hold on another host": (
        "held",
        [happens(mishaps.manifest_is_copied_to_another_host, the_second_may_join)],
    ),
    "2 hold under another name": (
        "held",
        [happens(mishaps.manifest_is_copied_to_another_name, the_second_may_join)],
    ),
    "2 hold after a restore": ("held", [happens(moves.restore)]),
    "2 override removed": (
        "out",
        [happens(an_hour_passes, moves.override_off, ACTIVE, moves.clear_override)],
    ),
    "2 override removed while disabled": (
        "out",
        [happens(moves.override_off, moves.toggle_enabled, moves.clear_override)],
    ),
    "3 equal taint": ("joining", [happens(mishaps.kubelet_registers_with_our_taint)]),
    "3 taint removed": (
        "joining",
        [happens(mishaps.kubelet_registers_with_another_value, mishaps.user_removes_the_other_taint)],
    ),
    "3 provider's CRD arrives": ("new", [happens(mishaps.toggle_refusal, mishaps.toggle_refusal)]),
    "3 provider learns a field": ("out", [happens(moves.toggle_typo, mishaps.provider_learns_the_field)]),
    "3 quota just fits": ("up", [happens(mishaps.toggle_quota, moves.toggle_typo, moves.toggle_typo)]),
    "3 our CRD is updated": (
        "joining",
        [happens(moves.toggle_crd, moves.provision, moves.join, moves.toggle_crd)],
    ),
    "3 disabled without a provider": ("out", [happens(moves.toggle_enabled, NOT_FOUND)]),
    "3 killed without a cluster": ("killed", [happens(moves.toggle_child, moves.cluster_goes)]),
    "4 failure after work began": ("working early", [happens(moves.fail), replaced]),
    "4 failure with a protected pod": ("working early", [happens(moves.toggle_budget, moves.fail), goes_on]),
    "4 unhealthy with work": ("busy", [happens(_CONDEMNED), replaced]),
    "4 protected pod without a Machine": (
        "busy",
        [happens(moves.toggle_budget, moves.vanish, an_hour_passes)],
    ),
    "4 killed again while the pods end": (
        "busy",
        [happens(moves.toggle_kill), at_once(moves.toggle_kill, Life.step, moves.toggle_kill)],
    ),
    "4 reclaimed while killed pods end": (
        "busy",
        [happens(moves.toggle_kill), at_once(moves.toggle_kill, moves.request_reclaim)],
    ),
    "4 restart after a drain was killed": (
        "draining",
        [at_once(moves.toggle_kill, Life.step, moves.controller_restarts)],
    ),
    **{f"5 outage: {name}": ("busy", [happens(move)]) for name, move in mishaps.OUTAGES.items()},
    "5 outage: an override ends": ("up", [happens(moves.override_on_for_an_hour, INACTIVE, mishaps.OUTAGE)]),
    "5 override ends long after the window": (
        "up",
        [happens(moves.override_on_for_an_hour, INACTIVE, time_passes)],
    ),
    "5 disabled long after an edit": ("up", [happens(an_hour_passes, moves.toggle_enabled)]),
    "5 wait for a host": ("two on one host", [happens(the_second_may_join, ACTIVE, an_hour_passes)]),
    "5 stray Node during that wait": ("host in use", [happens(an_hour_passes, neighbours.stray_registers)]),
    "5 condemned again and again": ("joining", [happens(_CONDEMNED), replaced] * 3),
    "5 condemned after a change of mind": ("joining", [happens(leaves_and_is_condemned), replaced]),
    "5 condemned with a Node": ("joining", [happens(moves.provision, _CONDEMNED), replaced] * 3),
    "cause: a reclaim": ("busy", [happens(moves.request_reclaim)]),
    "cause: a time-out": ("draining", [happens(time_passes)]),
    "cause: the kill switch is taken back": ("busy", [killed_and_deleted_for_a_moment]),
    "hours: one fewer": ("with notice", [requeued_in_time] * 3),
    "hours: in a pause": ("with notice", [happens(moves.toggle_pause, time_passes, moves.ENDS_SOON)]),
    "hours: due in a pause": ("with notice", [happens(moves.toggle_pause, INACTIVE)]),
    "hours: no Machine in a pause": ("with notice", [happens(moves.toggle_pause, moves.vanish)]),
    "hours: deleted in a pause": (
        "with notice",
        [happens(moves.toggle_pause, moves.somebody_deletes_machine)],
    ),
    "volumes: a reclaim": ("with a volume", [happens(moves.request_reclaim, time_passes, time_passes)]),
    "volumes: a time-out": ("protecting a volume", [happens(time_passes, time_passes)]),
    "volumes: wanted again": (
        "with a volume",
        [happens(moves.toggle_kill, time_passes, moves.toggle_kill, time_passes)],
    ),
    "volumes: the Cluster goes": ("with a volume", [happens(moves.delete_cluster, time_passes)]),
}
"""By the number of the rule, or the subject in `borrower_laws.py`: the start, and the steps from there."""


@pytest.mark.parametrize("case", CASES)
def test_case_keeps_the_rules_and_ends_well(case):
    start, steps = CASES[case]
    told = Told()
    told.life = life_at(start).copy()
    for step in steps:
        step(told)
    behave(told.life)
