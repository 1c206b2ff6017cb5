"""Which pods are a Node's own, and how the unit finds their control groups."""

from fivespot.core.agent.resources.own_pods import (
    ListSchedule,
    OwnPods,
    has_pod_groups,
    own_pods_in,
    own_uids,
    uid_of_group,
)

UID = "0b1c2d3e-0000-4000-8000-00000000000f"


def test_only_daemonsets_and_static_pods_are_own() -> None:
    pods = [
        {"uid": "daemon", "ownerReferences": [{"kind": "DaemonSet", "controller": True}]},
        {"uid": "mirror", "annotations": {"kubernetes.io/config.mirror": "static"}},
        {"uid": "job", "ownerReferences": [{"kind": "Job", "controller": True}, {"kind": "DaemonSet"}]},
        {"uid": "forged", "annotations": {"kubernetes.io/config.mirror": "bare"}},
        {"uid": "bare", "labels": {"cluster.x-k8s.io/drain": "skip"}},
    ]
    assert own_uids({"items": [{"metadata": pod} for pod in pods]}) == {"daemon", "static"}


def test_groups_of_both_drivers_name_their_pods() -> None:
    slice_ = f"pod{UID.replace('-', '_')}.slice"
    pods = [f"pod{UID}", f"kubepods-{slice_}", f"cluster-kubepods-burstable-{slice_}"]
    classes = ["burstable", "besteffort", "kubepods-burstable.slice", "cluster-kubepods-besteffort.slice"]
    assert {uid_of_group(name) for name in pods} == {UID}
    assert [name for name in pods + classes if has_pod_groups(name)] == classes


def test_broken_file_spares_no_pod() -> None:
    own = OwnPods(frozenset({UID}), closed=True)
    assert own_pods_in(own.encoded().decode()) == own
    assert {own_pods_in(text) for text in ("", "[]", '{"uids": 1, "closed": true}', "{}")} == {OwnPods()}


def test_lists_become_rare_unless_one_fails() -> None:
    schedule = ListSchedule()
    waits = []
    for succeeded in (False, *[True] * 9, False):
        schedule = schedule.after_list(1000, succeeded=succeeded)
        waits.append(schedule.due_at - 1000)
    assert waits == [2, 4, 8, 16, 32, 64, 128, 256, 300, 300, 30]


def test_shortage_brings_a_list_forward_but_never_delays_it() -> None:
    assert [ListSchedule(it).after_shortage(100).due_at for it in (101, 400)] == [101, 102]
