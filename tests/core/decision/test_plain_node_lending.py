"""Single decisions about a plain Node: its opening, its hold, its faults, and its machine's deletion."""

from datetime import timedelta
from typing import Any

import attrs

from fivespot.core import names
from fivespot.core.api.machine_status import LastNode, Reclaim, ReclaimState
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import Failure, Observation, StepKind
from fivespot.core.times.instant import format_instant
from tests.model import model
from tests.model import observations as o
from tests.model.observations import GONE, HOUR, NOW, SECOND, UNREACHABLE, UNREADABLE, look
from tests.model.plain_node import states

CLAIMED = {names.CLAIMED_BY_ANNOTATION: model.MARK}
LENT = {**CLAIMED, names.LENT_SINCE: format_instant(NOW)}
PAUSED = {names.CAPI_PAUSED_ANNOTATION: ""}
TAINTS = [{"key": "example.com/lent", "effect": "NoSchedule"}]
INACTIVE = o.provider(active=False)
REFUSED = Failure(step="patch", reason="Forbidden", message="403", since=NOW, kind=StepKind.OTHER)
TEN_MINUTES = timedelta(minutes=10)


def node(annotations: dict[str, str] = CLAIMED, **fields: Any) -> Present:
    return Present(attrs.evolve(states.registered(), annotations=annotations, **fields))


def closed(spec: dict[str, Any] | None = None, **parts: Any) -> Observation:
    """Return a wanted machine without an agent. Its status knows its closed Node."""
    machine = model.machine(node={"name": states.NODE}, killIfCommands=[], **(spec or {}))
    known = o.at_rest(Observation(machine=machine, provider=INACTIVE, node=node(), pods=Present(())))
    return attrs.evolve(known, **{"provider": o.provider(), **parts})


def opens(obs: Observation) -> bool:
    return any(states.opens(obs.node.value, action) for action in o.actions(look(obs)))


def conditions(obs: Observation, after: timedelta = timedelta()) -> dict[str, str]:
    return {entry.type: entry.reason for entry in look(obs, NOW + after).status.conditions}


# Opening


def test_node_without_an_agent_waits_only_for_its_taints(subtests):
    for state, annotations in {"closed": CLAIMED, "about to open": LENT}.items():
        with subtests.test(state):
            assert opens(closed(node=node(annotations)))
            assert not opens(closed({"nodeTaints": TAINTS}, node=node(annotations)))


def test_status_names_the_node_before_its_first_opening():
    decision = look(o.with_status(closed(), last_node=None))
    assert (decision.intent, decision.status.last_node.name) == (True, states.NODE)


def test_refused_opening_is_an_error():
    decision = look(closed(failure=REFUSED))
    assert (decision.status.phase, o.reason(decision)) == ("Error", "PermissionDenied")


def test_obstructed_opening_stalls_after_ten_minutes(subtests):
    rows = {
        "kubeconfig is lost": closed(access_lost=UNREADABLE),
        "not Ready, with a pod": closed(node=node(ready=False), pods=Present((o.pod(),))),
    }
    for name, obs in rows.items():
        with subtests.test(name):
            assert conditions(o.follow(obs)[0], TEN_MINUTES)["Progressing"] == "Stalled"


def test_upkeep_of_a_shared_node_waits_for_the_claim(subtests):
    for marks, rival, is_tended in [({}, "", True), ({}, states.RIVAL, False), (CLAIMED, states.RIVAL, True)]:
        with subtests.test(claimed=bool(marks), rival=rival):
            obs = closed({"nodeTaints": TAINTS}, node=node(marks), same_host=rival, provider=INACTIVE)
            assert ("NodeTainted" in conditions(o.with_status(obs, conditions=()))) is is_tended


# A hold


def test_only_a_hold_lists_the_pods_that_survive(subtests):
    hold = Reclaim(state=ReclaimState.HELD, reason="java", observed_at=NOW, running_pods=("apps/old",))
    daemon = Present((o.pod("cni", daemon=True),))
    rows = {
        "listed": (hold, daemon, ("apps/cni",)),
        "none is left": (hold, Present(()), None),
        "unreadable": (hold, UNREADABLE, ("apps/old",)),
        "released": (Reclaim(), daemon, None),
    }
    for name, (record, pods, running) in rows.items():
        with subtests.test(name):
            obs = o.with_status(closed(provider=INACTIVE, pods=pods), reclaim=record)
            assert look(obs).status.reclaim.running_pods == running


# A Node that is missing, refused or unreadable


def test_missing_node_is_an_error_unless_switched_off(subtests):
    kept_by_others = {"deleting_since": NOW, "finalizers": (names.FINALIZER, "example.com/backup")}
    rows = [
        (closed(node=GONE), "Error", "NodeNotFound"),
        (o.with_meta(closed(node=GONE), **kept_by_others), "Error", "NodeNotFound"),
        (closed({"enabled": False}, node=GONE), "Disabled", "ScheduleDisabled"),
        (closed({"killSwitch": True}, node=GONE), "Terminated", "KillSwitchActivated"),
    ]
    for row, (obs, phase, reason) in enumerate(rows):
        with subtests.test(row=row):
            assert (look(obs).status.phase, o.reason(look(obs))) == (phase, reason)


def test_new_machine_is_pending_only_for_a_slow_cluster(subtests):
    for fault, phase in [(UNREACHABLE, "Pending"), (UNREADABLE, "Error")]:
        with subtests.test(fault.reason):
            assert look(o.with_status(closed(node=fault), phase=None)).status.phase == phase


def test_unreadable_node_reports_only_a_removal_that_is_due(subtests):
    for since, active, is_due in [(NOW, False, True), (NOW, True, False), (None, False, False)]:
        with subtests.test(lent=bool(since), active=active):
            obs = closed(node=UNREACHABLE, provider=o.provider(active))
            status = look(o.with_status(obs, lent_since=since, shutdown=o.shutdown())).status
            assert (status.shutdown is not None, "kubectl drain" in status.message) == (is_due, is_due)


# Deletion


def test_finalizer_stays_if_a_used_node_cannot_be_checked(subtests):
    used = LastNode(cluster="", name=states.NODE, uid="uid-node")
    rows = {
        "no access any more": (closed(node=UNREADABLE), used, False),
        "cluster is unreachable": (closed(node=UNREACHABLE), None, False),
        "pods are unreadable": (closed(pods=UNREADABLE), used, False),
        "pods were never readable": (closed(pods=UNREADABLE), None, True),
    }
    for name, (obs, last_node, goes) in rows.items():
        with subtests.test(name):
            decision = look(o.deleted(o.with_status(obs, last_node=last_node)))
            assert ("RemoveFinalizer" in o.kinds(decision)) is goes


def test_finalizer_is_forced_only_late_and_unpaused(subtests):
    obs = o.deleted(closed({"gracefulShutdownTimeout": "1h"}, pods=Present((o.pod(),))))
    limit = NOW + HOUR + TEN_MINUTES
    for annotations, now, goes in [({}, limit - SECOND, False), ({}, limit, True), (PAUSED, limit, False)]:
        with subtests.test(paused=bool(annotations), now=str(now)):
            decision = look(o.with_meta(obs, annotations=annotations), now, force_finalizer_on_timeout=True)
            assert ("RemoveFinalizer" in o.kinds(decision)) is goes


def test_late_deletion_times_out_only_if_it_fails():
    assert conditions(o.deleted(closed()), HOUR)["Ready"] == "NodeLeftClosed"
    conflict = attrs.evolve(REFUSED, reason="Conflict", since=NOW + HOUR)
    assert conditions(o.deleted(closed(failure=conflict)), HOUR)["Ready"] == "FinalizerCleanupTimedOut"


def test_closed_node_without_consent_is_not_called_open():
    decision = look(o.deleted(closed(node=node(labels={}))))
    assert (o.kinds(decision), o.warnings(decision)) == (["RemoveFinalizer"], [])
