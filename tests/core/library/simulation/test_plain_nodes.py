"""Simulations of machines with `spec.node`."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core import Fleet, InvalidSpec, explain, simulate
from fivespot.core.api import reasons
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.fleet import Machine
from fivespot.core.library.simulation.prerequisites import missing_objects
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, FINALIZER
from tests.core.library.simulation.checked_runs import checked, groups_of
from tests.support.builders import changed, scheduled_machine
from tests.support.desks import EVENING, MONDAY, nights, placed, plain_desk, reclaimed, stored
from tests.support.sizes import sized

NOON = MONDAY + timedelta(hours=12)


def fleet_of(*machines):
    fleet = Fleet.from_documents([nights(), *machines])
    assert fleet.problems == ()
    return fleet


def phases(story):
    return [(f"{it.start:%H:%M:%S}", it.phase.value) for it in story.intervals]


def refused(machine, reason):
    ready = {"type": "Ready", "status": "False", "reason": reason}
    return machine | {"status": {"phase": "Error", "message": "as reported", "conditions": [ready]}}


@pytest.mark.quick(0)
def test_node_opens_and_closes_without_a_delay():
    plain, joining = checked(fleet_of(plain_desk("desk-1"), scheduled_machine("other")), NOON).machines
    assert phases(plain)[:3] == [("12:00:00", "Inactive"), ("18:30:00", "Active"), ("06:30:00", "Inactive")]
    assert phases(joining)[2] == ("18:31:15", "Active")
    assert checked(fleet_of(plain_desk("desk-1")), NOON.replace(hour=18, minute=30)).changes[1].at.hour == 6


def test_equal_machines_are_one_group_with_their_own_nodes():
    machines = [plain_desk(f"desk-{n}", notice="1h") for n in range(sized(100, 1000))]
    (group,) = simulate(fleet_of(*machines), start=EVENING, end=EVENING + timedelta(hours=1)).groups
    assert all(it.changes[0].summary == f"Node pc-{it.name[5:]} is Ready" for it in group)


def test_stored_loans_of_different_ages_are_one_group():
    _, *machines = stored([nights(), plain_desk("desk-1"), plain_desk("desk-2")])
    older = changed(machines[1], {"status.lentSince": "2026-03-02T18:31:07Z"})
    (group,) = checked(fleet_of(machines[0], older), EVENING).groups
    assert [change.at.hour for change in group[1].changes[:2]] == [18, 6]


def test_node_that_is_out_of_service_stays_closed():
    _, *machines = stored([nights(), *(plain_desk(f"desk-{n}") for n in range(3))], NOON)
    for machine in machines[:2]:
        report = {"type": "NodeUndisturbed", "status": "False", "reason": reasons.NODE_OUT_OF_SERVICE}
        machine["status"]["conditions"].append(report)
    run = checked(fleet_of(*machines), NOON)
    assert ([it.hours_active for it in run.machines], len(run.groups)) == ([0, 0, 24], 2)


@pytest.mark.quick(0)
def test_script_acts_on_each_machine_of_a_group():
    names = ["desk-1", "desk-2"]
    script = [
        {"at": "13:00", "reclaim": names},
        {"at": "20:00", "reclaim": names},
        {"at": "21:00", "release": names},
        {"at": "22:00", "edit": names, "spec": {"killSwitch": True}},
        {"at": "23:00", "edit": names, "spec": {"killSwitch": False}},
    ]
    run = checked(fleet_of(*(plain_desk(it, killIfCommands=["steam"]) for it in names)), NOON, script)
    assert {it.ignored for it in run.script[:2]} == {"its Node is not lent at this time"}
    assert [phase for _, phase in phases(run.groups[0][1])[:6]] == [
        "Inactive", "Active", "Disabled", "Active", "Terminated", "Active",
    ]  # fmt: skip


@pytest.mark.parametrize("spec", [{"node": {"name": "pc-1"}}, {"node": None}, {"clusterName": "grid"}])
def test_edit_of_the_node_or_the_way_is_refused(spec):
    script = [{"at": "1h", "edit": ["desk-1", "desk-2"], "spec": spec}]
    with pytest.raises(InvalidSpec, match=r"script\[0\]\.spec"):
        checked(fleet_of(plain_desk("desk-1"), plain_desk("desk-2")), NOON, script)


@pytest.mark.quick(0)
def test_first_machine_of_a_node_stays():
    machines = [plain_desk(f"{name}{n}", f"pc-{n}") for name in "ab" for n in (1, 2)]
    elsewhere = placed("lab", [plain_desk("c", "pc-3"), plain_desk("d", "pc-4"), nights()])
    remote = plain_desk("remote", "pc-1", kubeconfigSecretRef={"name": "edge"})
    fleet = fleet_of(*machines, plain_desk("a3", "pc-3"), remote, *elsewhere)
    assert ["b1", "b2"] in groups_of(fleet, EVENING)
    first = {it.name: it.changes[0] for it in checked(fleet, EVENING).machines}
    assert {name: it.reason for name, it in first.items() if it.after.value != "Active"} == {
        "b1": reasons.NODE_REFUSED,
        "b2": reasons.NODE_REFUSED,
        "c": reasons.NO_CONSENT,
    }
    assert "default/a2 lends Node pc-2" in first["b2"].cause
    assert explain(fleet, "b2", EVENING).waiting in first["b2"].cause


def test_stored_machine_keeps_its_node_until_it_is_deleted():
    _, old = stored([nights(), plain_desk("old", "pc")])
    going = changed(
        old, {"metadata.deletionTimestamp": "2026-03-02T18:44:00Z", "metadata.finalizers": [FINALIZER]}
    )
    for machine, hours in ((old, [0, 24]), (going, [24, 0])):
        run = checked(fleet_of(plain_desk("new", "pc"), machine), EVENING)
        assert [story.hours_active for story in run.machines] == hours


@pytest.mark.quick(0)
def test_stored_refusal_and_hold_last():
    kinds = (reasons.NO_CONSENT, reasons.NODE_REFUSED, reasons.NODE_NOT_FOUND, reasons.PATCH_FAILED)
    machines = [refused(plain_desk(f"desk-{n}"), reason) for n, reason in enumerate(kinds * 2)]
    fleet = fleet_of(*machines, reclaimed(plain_desk("held", reclaim={})))
    assert [story.hours_active for story in checked(fleet, EVENING).machines] == [0, 0, 0, 24] * 2 + [0]
    assert explain(fleet, "desk-1", EVENING).waiting == "as reported"


@pytest.mark.parametrize(("uid", "cause"), [("real", "no longer consents"), ("new", "has registered again")])
def test_stored_drain_without_consent_ends_for_good(uid, cause):
    _, *machines = stored([nights(), plain_desk("desk-1"), plain_desk("desk-2")])
    draining = {
        "status.phase": "ShuttingDown",
        "status.decidedBy": "NoConsent",
        "status.lastNode.uid": "real",
        "status.lastNode.systemUUID": "board",
        "status.nodeRef.uid": uid,
    }
    fleet = fleet_of(*(changed(it, draining) for it in machines))
    for story in checked(fleet, EVENING).machines:
        last = story.changes[-1]
        assert (story.hours_active, last.reason, "still lent" in last.cause) == (0, reasons.NO_CONSENT, False)
    target = explain(fleet, "desk-1", EVENING).target
    assert (target.decider.value, cause in target.why) == ("NoConsent", True)


def test_lent_machines_with_invalid_specs_close_their_own_nodes():
    _, *machines = stored([nights(), plain_desk("desk-1"), plain_desk("desk-2")])
    invalid = tuple(Machine(view=read_machine(changed(it, {"spec.priority": 900}))) for it in machines)
    run = checked(attrs.evolve(fleet_of(), machines=invalid), EVENING)
    assert [story.hours_active for story in run.machines] == [11.75, 11.75]


def test_no_cluster_pauses_a_node_that_stays():
    _, paused = stored(
        [nights(), changed(plain_desk("desk-1"), {"metadata.annotations": {CAPI_PAUSED_ANNOTATION: ""}})]
    )
    assert fleet_of(paused).machines[0].paused_by
    del paused["metadata"]["annotations"][CAPI_PAUSED_ANNOTATION]
    assert not fleet_of(paused).machines[0].paused_by


def test_sandbox_lacks_only_nodes_and_named_secrets():
    given = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "pc-1"}}
    documents = [plain_desk("desk-1"), plain_desk("desk-2", kubeconfigSecretRef={"name": "edge"}), given]
    missing = missing_objects(Fleet.from_documents(documents), documents, "ours")
    assert [(it["kind"], it["metadata"]["name"]) for it in missing] == [("Secret", "edge"), ("Node", "pc-2")]
