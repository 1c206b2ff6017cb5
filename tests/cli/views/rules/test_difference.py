"""The difference of two fleets, and what outlasts `kubectl apply`."""

from collections.abc import Callable

import pytest

from fivespot.cli.diff.rules.applying import applied, in_namespace
from fivespot.cli.diff.rules.difference import Difference, compare
from fivespot.core.library.fleet import Document, Fleet
from fivespot.core.names import OVERRIDE
from tests.support.builders import Manifest, changed, prometheus, reference
from tests.support.desks import EVENING, WEEK, desks, nights, reclaimed, stored


def difference(old: list[Manifest], new: list[Manifest], *, prune: bool = False) -> Difference:
    before = Fleet.from_documents(old)
    after = applied((in_namespace(Document(each), "default") for each in new), before, prune=prune)
    assert not (*before.problems, *after.problems)
    return compare(before, after, EVENING, EVENING + WEEK)


@pytest.mark.quick(0)
def test_moved_window_gains_and_loses_equal_hours() -> None:
    found = difference(stored([nights(), *desks(3)]), [nights("19:30", "07:30")])
    assert (found.hours_gained, found.hours_lost, found.hours_before, found.hours_after) == (21, 21, 252, 252)
    assert [day.hours_lost for day in found.days] == [2.25, *[3] * 6, 0.75]
    assert (len(found.leaving), found.joining, found.removed) == (3, {}, ())


def test_renamed_machine_leaves_and_joins() -> None:
    found = difference([nights(), *desks(1)], [nights(), *desks(1, "new")], prune=True)
    assert tuple(found.leaving) == found.removed == ("default/desk-01",)
    assert tuple(found.joining) == found.added == ("default/new-01",)


@pytest.mark.quick(0)
def test_edit_without_an_effect_is_a_difference() -> None:
    found = difference(stored([nights(), *desks(2)]), [nights(), *desks(1, priority=7)])
    assert (found.differs, found.edited) == (True, ("ScheduledMachine default/desk-01",))


@pytest.mark.parametrize("form", [stored, list])
def test_machine_of_a_missing_schedule_stays_lent(form: Callable[[list[Manifest]], list[Manifest]]) -> None:
    found = difference(form([nights(), *desks(1)]), desks(1, schedule=reference("typo")))
    assert (found.leaving, found.hours_after) == ({}, 168)
    assert [(it.code, it.subject) for it in found.remarks] == [
        ("ProviderNotFound", "TimeBasedSpotSchedule default/typo")
    ]


def test_unchanged_query_keeps_its_stored_answer() -> None:
    documents = [prometheus(), *desks(1, schedule=reference("idle", "PrometheusSpotSchedule"))]
    found = difference(stored([changed(documents[0], {"status.active": True}), documents[1]]), documents)
    assert (found.differs, found.hours_after) == (False, 168)


@pytest.mark.quick(0)
def test_apply_undoes_only_what_a_manifest_has_set(subtests: pytest.Subtests) -> None:
    (desk,) = desks(1)
    killed, off = {"spec.killSwitch": True}, {"metadata.annotations": {OVERRIDE: "off"}}
    for case, before, by_hand, after, joins in (
        ("kill switch by hand", desk, killed, desk, False),
        ("the same, without a last manifest", desk, killed | {"metadata.annotations": {}}, desk, False),
        ("the manifest turns it off", desk, killed, changed(desk, {"spec.killSwitch": False}), True),
        ("the manifest drops it", changed(desk, killed), {}, desk, True),
        ("override by hand", desk, off, desk, False),
        ("the manifest drops an override", changed(desk, off), {}, desk, True),
        ("reclaim", reclaimed(desk), {}, desk, False),
    ):
        with subtests.test(case):
            schedule, machine = stored([nights(), before])
            found = difference([schedule, changed(machine, by_hand)], [after])
            assert (bool(found.joining), found.differs) == (joins, joins)


def test_machine_with_an_unknown_answer_may_leave() -> None:
    idle = reference("idle", "PrometheusSpotSchedule")
    found = difference([prometheus(), *desks(2, schedule=idle)], desks(1, schedule=idle, killSwitch=True))
    assert found.leaving == {"default/desk-01": "if it is lent: spec.killSwitch is true"}


def test_other_cluster_is_refused_only_while_lent() -> None:
    moved = [in_namespace(Document(each), "default") for each in desks(1, clusterName="other")]
    for opens, fields in (("18:30", ["spec.clusterName"]), ("19:00", [])):
        old = Fleet.from_documents(stored([nights(opens), *desks(1)]))
        assert [each.field for each in applied(moved, old, prune=False).problems] == fields
