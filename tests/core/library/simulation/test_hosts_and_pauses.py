"""A simulation runs the controller's reconcile, so it knows shared hosts and pauses."""

from datetime import timedelta

import pytest

from fivespot.cli.diff.rules.difference import compare
from fivespot.core import Fleet, simulate
from fivespot.core.names import CAPI_PAUSED_ANNOTATION
from tests.core.library.simulation.checked_runs import on_host
from tests.support import builders
from tests.support.desks import EVENING, desks, nights, placed, stored

NOON = EVENING.replace(hour=12, minute=0)
DAY = timedelta(days=1)


def hours(documents, start=NOON):
    run = simulate(Fleet.from_documents(documents), start=start, end=start + DAY)
    return [round(story.hours_active) for story in run.machines]


def cluster(name, **spec):
    return {
        "apiVersion": "cluster.x-k8s.io/v1beta2",
        "kind": "Cluster",
        "metadata": {"name": name},
        "spec": spec,
    }


def test_one_host_is_lent_to_one_machine_of_a_namespace():
    shared = [nights(), *(on_host(machine, "192.0.2.7") for machine in desks(2))]
    assert hours([*shared, *placed("other", shared[:2])]) == [12, 0, 12]


def test_host_passes_to_the_machine_of_the_day():
    day = builders.scheduled_machine("day", schedule=builders.reference("days"))
    machines = [on_host(machine, "192.0.2.7") for machine in (day, builders.scheduled_machine("night"))]
    fleet = Fleet.from_documents([nights(), nights("06:30", "18:30", name="days"), *machines])
    run = simulate(fleet, start=NOON, end=NOON + DAY)
    joined = next(it for it in run.timeline("default/night") if it.phase.value == "Active")
    assert f"{joined.start:%T}" == "18:31:45"


@pytest.mark.parametrize(("name", "lent"), [("grid", 0), ("another", 12)])
def test_paused_cluster_keeps_its_own_machines_out(name, lent):
    assert hours([nights(), builders.scheduled_machine(clusterName="grid"), cluster(name, paused=True)]) == [
        lent
    ]


@pytest.mark.parametrize(
    "annotations", [{}, {CAPI_PAUSED_ANNOTATION: ""}], ids=["by its Cluster", "by an annotation"]
)
def test_pause_that_status_reports_lasts(annotations):
    machine = builders.changed(
        builders.scheduled_machine(clusterName="grid"), {"metadata.annotations": annotations}
    )
    exported = stored([nights(), machine], clusters=[cluster("grid", paused=not annotations)])
    assert hours(exported, EVENING) == [0]


def test_machine_that_moves_to_another_cluster_leaves_the_pause():
    documents = [nights(), builders.scheduled_machine(clusterName="grid"), cluster("grid", paused=True)]
    script = [{"at": NOON, "edit": "desk-042", "spec": {"clusterName": "other"}}]
    run = simulate(Fleet.from_documents(documents), start=NOON, end=NOON + DAY, script=script)
    assert round(run.machines[0].hours_active) == 12
    assert "a pause keeps 1 machine of Cluster default/grid" in run.warnings[0]


@pytest.mark.quick(0)
def test_diff_counts_only_machines_that_really_join_or_leave():
    first, second = (on_host(machine, "192.0.2.7") for machine in desks(2, clusterName="grid"))
    one, two = (Fleet.from_documents([nights(), *machines]) for machines in ([first], [first, second]))
    paused = Fleet.from_documents([nights(), first, cluster("grid", paused=True)])
    assert not compare(one, two, EVENING, EVENING + DAY).joining
    assert not compare(two, one, EVENING, EVENING + DAY).leaving
    assert list(compare(paused, one, EVENING, EVENING + DAY).joining) == ["default/desk-01"]
