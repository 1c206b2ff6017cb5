"""What the author of a pod learns about its end."""

import pytest

from fivespot.core.api.common import OwnerReference
from fivespot.core.decision.actions import DeletePod, EvictPod, PodEndCause
from fivespot.core.decision.knowledge import Present
from tests.model.observations import (
    HOUR,
    NOW,
    actions,
    at_rest,
    capi,
    cluster,
    leaving,
    leaving_now,
    look,
    machine,
    node,
    pod,
    requested,
    shutdown,
    up,
)

_JOB = OwnerReference(api_version="batch/v1", kind="Job", name="render", uid="uid-job", controller=True)
_PODS = (pod("bare"), pod("render-0", controller=_JOB), pod("agent", daemon=True))


def _ends(made):
    return [each for each in actions(made) if isinstance(each, EvictPod | DeletePod)]


def _reclaimed():
    return at_rest(up(machine(reclaim={}), node=node(annotations=requested()), pods=Present(_PODS)))


@pytest.mark.parametrize(
    ("made", "cause"),
    [
        (lambda: look(leaving(*_PODS)), PodEndCause.SCHEDULE),
        (lambda: look(leaving(*_PODS, removal=shutdown(cause="Override"))), PodEndCause.OPERATOR),
        (lambda: look(leaving(*_PODS), NOW + HOUR), PodEndCause.DRAIN_TIMEOUT),
        (
            lambda: look(leaving(*_PODS, capi_machine=capi(deleting=True)), NOW + HOUR),
            PodEndCause.DRAIN_TIMEOUT,
        ),
        (lambda: look(_reclaimed()), PodEndCause.RECLAIM),
        (lambda: look(leaving_now(*_PODS, cluster=cluster(paused=True))), PodEndCause.KILL_SWITCH),
    ],
)
def test_owner_or_pod_is_told_node_and_cause(made, cause):
    bare, of_job = (each.why for each in _ends(made()))
    assert [(why.cause, why.about.kind, why.about.uid) for why in (bare, of_job)] == [
        (cause, "Pod", "uid-bare"),
        (cause, "Job", "uid-job"),
    ]
    assert "Node node-1" in of_job.message
    assert "java" not in of_job.message


def test_timeout_forces_no_pod_and_spares_those_that_a_drain_leaves():
    spared = (pod("skipped", skips_drain=True), pod("ending", deleting=True), pod("agent", daemon=True))
    made = look(leaving(pod("blocked"), *spared), NOW + HOUR)
    assert [(each.name, each.grace_seconds) for each in _ends(made)] == [("blocked", 1)]
