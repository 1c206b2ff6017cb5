"""The controller gives the kubelet of a new K0sWorkerConfig the start-up taint."""

import pytest

from fivespot.core.decision.cluster_api.manifest import creations
from fivespot.core.decision.digests import changed_spec_fields
from tests.model.observations import machine

TAINT = "5spot.finos.org/agent-not-ready:NoSchedule"
FLAG = f"--taints={TAINT}"
LIST = {"killIfCommands": ["java"]}


def view(fields, kind="K0sWorkerConfig", **spec):
    bootstrap = {"apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": kind, "spec": fields}
    return machine(bootstrapSpec=bootstrap, **spec)


def created(it):
    return [each.manifest for each in creations(it.metadata, it.spec, it.made_of, "v1beta2")]


@pytest.mark.parametrize("owner", [LIST, {"reclaim": {"onUnlock": True}}])
@pytest.mark.parametrize("arguments", [None, ["--taints=a=b:NoSchedule"], ["--debug"] * 500])
def test_kubelet_gets_the_taint_before_the_users_arguments(owner, arguments):
    assert created(view({"args": arguments}, **owner))[0]["spec"] == {"args": [FLAG, *(arguments or ())]}


@pytest.mark.parametrize(
    ("fields", "kind", "spec"),
    [
        ({}, "K0sWorkerConfig", {}),
        ({}, "K0sWorkerConfig", LIST | {"reclaim": {"requireAgent": False}}),
        ({"args": [f"--taints=a=b:NoSchedule,{TAINT}"]}, "K0sWorkerConfig", LIST),
        ({"args": ["--kubelet-extra-args=--register-with-taints=a:NoSchedule"]}, "K0sWorkerConfig", LIST),
        ({"args": "--debug"}, "K0sWorkerConfig", LIST),
        ({}, "KubeadmConfig", LIST),
    ],
)
def test_other_bootstrap_objects_are_created_unchanged(fields, kind, spec):
    assert created(view(fields, kind, **spec))[0]["spec"] == fields


def test_taint_outdates_no_object():
    for manifest in created(view({})):
        assert changed_spec_fields(view({}, **LIST).made_of, manifest["metadata"]["annotations"]) == ()
