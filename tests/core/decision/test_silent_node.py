"""When the pods of a silent Node are deleted, and which of them are given up."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core import names
from fivespot.core.api.machine_status import UnreadyTaint
from fivespot.core.decision.actions import DeletePod, EvictPod, GiveUpPod, Part
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.reading.child_cluster import read_pod
from fivespot.core.decision.reading.volumes import attached_claims
from fivespot.core.times.instant import format_instant
from tests.model.observations import (
    NOW,
    SECOND,
    UNREADABLE,
    actions,
    cordoned,
    leaving,
    look,
    node,
    pod,
    taint,
    up,
    with_status,
)

NOT_READY, UNREACHABLE = names.NOT_READY_TAINT, names.UNREACHABLE_TAINT
DISK = "kubernetes.io/csi/disks^a"


def ago(seconds):
    return NOW - timedelta(seconds=seconds)


def silent(seconds, *pods, effect="NoExecute", stored=(), attached=(), changed=9000, **parts):
    """A Node that got its taint so many seconds ago. `stored` has the keys and ages of earlier taints."""
    found = taint(UNREACHABLE, effect=effect, time_added=format_instant(ago(seconds)))
    lost = node(
        ready=False,
        reachable=False,
        ready_changed_at=ago(changed),
        taints=(found,),
        volumes_attached=attached,
    )
    taints = tuple(UnreadyTaint(key=key, added_at=ago(age)) for key, age in stored)
    return with_status(up(node=lost, pods=Present(pods), **parts), unready_taints=taints)


def work(**fields):
    usual = {"running": True, "unreachable_seconds": 300, "not_ready_seconds": 300, "arrived_at": ago(9000)}
    return pod(**usual | fields)


def deleted_in(obs):
    """Return the seconds until the pod is deleted; None for never."""
    made = look(obs)
    if any(isinstance(it, DeletePod) for it in actions(made)):
        return 0
    return made.wake_at and (made.wake_at - NOW).total_seconds()


DELETIONS = {
    "just before Kubernetes": (silent(100, work()), 190),
    "Kubernetes may be late": (silent(301, work()), 0),
    "a NoSchedule taint starts no timer": (silent(295, work(), effect="NoSchedule"), None),
    "tolerated for ever": (silent(9000, work(unreachable_seconds=None)), None),
    "Kubernetes has lost its timer": (silent(400, work()), 290),
    "and has set no new one": (silent(690, work(), pod_ages={"uid-web-1": 290 * SECOND}), 0),
    "the API server was down for long": (silent(1000, work(), pod_ages={"uid-web-1": 999 * SECOND}), 190),
    "not ready before": (silent(100, work(), stored=[(NOT_READY, 250)]), 40),
    "the first toleration counts": (silent(9, work(not_ready_seconds=900), stored=[(NOT_READY, 90)]), 800),
    "but holds no Job that opts in": (
        silent(9, work(not_ready_seconds=900, may_be_given_up=True), stored=[(NOT_READY, 90)]),
        281,
    ),
    "no timer while not ready": (silent(9, work(not_ready_seconds=None), stored=[(NOT_READY, 90)]), 281),
    "arrived while not ready": (silent(9, work(arrived_at=ago(50)), stored=[(NOT_READY, 90)]), 240),
    "silent twice": (silent(9, work(), stored=[(UNREACHABLE, 200), (NOT_READY, 90)]), 90),
    "a new controller manager": (silent(9, work(), stored=[(NOT_READY, 200), (UNREACHABLE, 90)]), 281),
    "a taint that is added again and again": (
        silent(9, work(), stored=[(UNREACHABLE, 200), (UNREACHABLE, 190)]),
        90,
    ),
    "repetitions of an earlier silence": (
        silent(9, work(), stored=[(UNREACHABLE, 200), (UNREACHABLE, 190), (UNREACHABLE, 180)], changed=10),
        281,
    ),
    "a taint that is about to be swapped": (
        silent(90, work(), stored=[(NOT_READY, 200), (UNREACHABLE, 90)], changed=1),
        90,
    ),
    "two restarts": (silent(100, work(), stored=[(UNREACHABLE, 500), (UNREACHABLE, 300)]), 190),
    "Ready in between, unseen": (silent(9, work(), stored=[(NOT_READY, 5000)]), 281),
}


@pytest.mark.parametrize("case", DELETIONS)
def test_pod_is_deleted_just_before_kubernetes_would(case):
    obs, seconds = DELETIONS[case]
    assert deleted_in(obs) == seconds


def test_repeated_taint_causes_no_more_writes():
    obs = silent(9, work(), stored=[(UNREACHABLE, 200), (UNREACHABLE, 190), (UNREACHABLE, 180)])
    assert look(obs).status.unready_taints == obs.machine.status.unready_taints


def job_pod(**fields):
    return work(**{"may_be_given_up": True, "deleting": True, "forced": True} | fields)


def given_up(obs):
    return any(isinstance(it, GiveUpPod) for it in actions(look(obs)))


def test_deleted_pod_is_given_up_when_its_toleration_ends():
    early = silent(299, job_pod())
    assert (given_up(early), look(early).wake_at, given_up(silent(300, job_pod()))) == (
        False,
        NOW + SECOND,
        True,
    )


@pytest.mark.parametrize(
    "fields",
    [
        {"may_be_given_up": False},
        {"deleting": False, "forced": False},
        {"forced": False},
        {"given_up": True},
        {"finished": True},
        {"unreachable_seconds": None},
        {"running": False, "unacknowledged": True, "arrived_at": ago(300)},
    ],
    ids=str,
)
def test_no_other_pod_is_given_up(fields):
    assert not given_up(silent(301, job_pod(**fields)))


def test_long_grace_is_cut_before_the_pod_is_given_up():
    (cut,) = actions(look(silent(300, job_pod(forced=False))))
    assert (cut.grace_seconds, actions(look(silent(299, job_pod(forced=False))))) == (2, ())
    assert given_up(silent(300, job_pod(forced=False, shortened=True)))


def test_pod_is_given_up_only_without_an_attached_claim():
    obs = silent(300, job_pod(claims=("work",)), attached=(DISK,))
    assert look(obs).confirm == (Part.ATTACHED_CLAIMS,)
    reads = (Present(("apps/other",)), Present(("apps/work",)), UNREADABLE)
    assert [given_up(attrs.evolve(obs, attached_claims=it)) for it in reads] == [True, False, False]
    assert given_up(silent(300, job_pod(claims=("work",))))


@pytest.mark.parametrize(
    ("opts_in", "claims", "attached", "is_told"),
    [
        (True, ("work",), (DISK,), True),
        (False, ("work",), (DISK,), False),
        (True, (), (DISK,), False),
        (True, ("work",), (), False),
    ],
)
def test_author_learns_that_an_attached_claim_holds_a_job(opts_in, claims, attached, is_told):
    (deletion,) = actions(look(silent(295, work(may_be_given_up=opts_in, claims=claims), attached=attached)))
    assert ("attached volume" in deletion.why.message) == is_told


@pytest.mark.parametrize(
    ("pods", "words"),
    [
        ([job_pod(given_up=True)], "may still run"),
        ([work(deleting=True, forced=True)], "may still run"),
        ([work(finished=True, running=False)], "is drained"),
    ],
)
def test_silent_node_is_called_drained_only_without_pods(pods, words):
    assert words in look(leaving(*pods, node=cordoned(ready=False, reachable=False))).status.message


def test_read_of_the_claims_delays_no_deletion():
    made = look(silent(300, job_pod(claims=("work",)), work(name="web-2"), attached=(DISK,)))
    assert [type(it) for it in actions(made)] == [DeletePod]


def test_volume_of_an_unknown_claim_may_be_any_pods():
    volume = {
        "spec": {
            "csi": {"driver": "disks", "volumeHandle": "a"},
            "claimRef": {"namespace": "apps", "name": "db"},
        }
    }
    pods = [pod(claims=("db", "work"))]
    assert attached_claims(node(volumes_attached=(DISK,)).value, pods, {"a": volume}) == ("apps/db",)
    iscsi = node(volumes_attached=(DISK, "kubernetes.io/iscsi/b")).value
    assert attached_claims(iscsi, pods, {"a": volume}) == ("apps/db", "apps/work")


def read(label="true", owner="batch/v1 Job", volume="nfs", status=None, **meta):
    api_version, kind = owner.split()
    owners = [{"apiVersion": api_version, "kind": kind, "name": "sums", "uid": "u", "controller": True}]
    meta |= {"name": "sums-0", "labels": {names.GIVE_UP_LABEL: label}, "ownerReferences": owners}
    return read_pod(
        {"metadata": meta, "spec": {"volumes": [{"name": "work", volume: {}}]}, "status": status or {}}
    )


def test_only_a_jobs_pod_without_a_disk_can_opt_in():
    others = [
        read(label="false"),
        read(owner="apps/v1 StatefulSet"),
        read(owner="a.org/v1 Job"),
        read(volume="iscsi"),
    ]
    assert read().may_be_given_up
    assert not any(it.may_be_given_up for it in others)


@pytest.mark.parametrize(
    ("reason", "grace", "finished"),
    [(names.GIVEN_UP_REASON, 1, False), (names.GIVEN_UP_REASON, 0, True), ("Evicted", 1, True)],
)
def test_given_up_pod_is_finished_only_by_its_kubelet(reason, grace, finished):
    deleted = {"deletionTimestamp": format_instant(NOW), "deletionGracePeriodSeconds": grace}
    assert read(status={"phase": "Failed", "reason": reason}, **deleted).finished == finished


def test_given_up_pod_runs_on_when_its_kubelet_drops_our_reason():
    deleted = {"deletionTimestamp": format_instant(NOW), "deletionGracePeriodSeconds": 2}
    statuses = [
        {"phase": "Failed", "containerStatuses": [{"state": {it: {}}}]} for it in ("running", "terminated")
    ]
    assert [read(status=it, **deleted).finished for it in statuses] == [False, True]


def test_drain_keeps_an_unacknowledged_pod_listed():
    obs = leaving(pod(unacknowledged=True, grace_seconds=0), node=cordoned(ready=False, reachable=False))
    assert [it.grace_seconds for it in actions(look(obs)) if isinstance(it, EvictPod)] == [1]


def test_pod_in_its_init_containers_is_acknowledged():
    pending = {"phase": "Pending"}
    assert read(status=pending).unacknowledged
    assert not read(status=pending | {"startTime": format_instant(NOW)}).unacknowledged
