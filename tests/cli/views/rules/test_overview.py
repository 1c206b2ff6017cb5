"""The groups, the forecast and the findings of a fleet from a cluster."""

from datetime import timedelta

import pytest

from fivespot.cli.shared.views.rules.activity import Activity, activity_of
from fivespot.cli.shared.views.rules.overview import Overview
from fivespot.core import Fleet
from fivespot.core.decision.phase import Phase
from tests.cli.findings import checked_overview
from tests.support import builders
from tests.support.desks import EVENING, desks, nights, reclaimed, stored


def overview_of(*documents: builders.Manifest) -> Overview:
    return checked_overview(Fleet.from_documents(stored([nights(), *documents])), EVENING)


def test_each_phase_has_an_activity() -> None:
    assert Activity.UNKNOWN not in {activity_of(phase.value, None) for phase in Phase}


def test_reclaims_for_different_reasons_are_not_merged() -> None:
    found = overview_of(*map(reclaimed, desks(3), ("java", "excel", "java"), strict=False))
    assert [group.names for group in found.groups] == [("desk-01", "desk-03"), ("desk-02",)]


def test_totals_are_those_of_the_statuses_not_of_the_forecast() -> None:
    fleet = Fleet.from_documents([*stored([nights(), *desks(2)]), *desks(1, "new")])
    noon = checked_overview(fleet, EVENING + timedelta(hours=17))
    assert noon.totals == {Activity.LENT: 2, Activity.UNKNOWN: 1}
    assert (noon.attention[0].code, "2026-03-03T06:30:00Z" in noon.attention[0].text) == (
        "ProviderOverdue",
        True,
    )


@pytest.mark.quick(0)
def test_next_changes_include_the_end_of_a_hold() -> None:
    found = overview_of(*desks(2), reclaimed(desks(1, "held", reclaim={"rejoinAfter": "20h"})[0]))
    changes = [(f"{each.at:%a %H:%M}", each.joins, len(each.machines)) for each in found.next_changes()]
    assert changes[:3] == [("Mon 20:00", True, 1), ("Tue 06:30", False, 3), ("Tue 18:30", True, 3)]
    assert [count for _, count in found.capacity()[:4]] == [2, 3, 0, 3]
    assert not found.attention


def test_each_cause_is_one_finding_with_its_remedy() -> None:
    found = overview_of(*map(reclaimed, desks(2)), *desks(2, "lost", schedule=builders.reference("missing")))
    assert [(each.subject, each.remedy.partition(";")[0]) for each in found.attention] == [
        ("TimeBasedSpotSchedule default/missing", "create it, or correct spec.schedule"),
        ("Reclaimed", "5spot reclaim release sm/desk-01 sm/desk-02 -n default"),
    ]
