"""What the role 5spot-team may do with k0smotron, for each way of installing the role and the policy."""

import json
from collections.abc import Mapping
from typing import Any

import pytest

from fivespot.core.api.reasons import HARMFUL_RESET
from fivespot.core.names import SYSTEM_NAMESPACE
from tests.live import product
from tests.live.product import TIMEOUT, World
from tests.support.builders import changed
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.waiting import wait_until

_JOB = {"provisionJob": {"jobSpecTemplate": {"metadata": {"namespace": SYSTEM_NAMESPACE}}}}


def assert_team_lends_only_in(world: World, namespace: str) -> None:
    """Bind the role, and try it. The controller must run, and the namespace needs an active schedule."""
    plane = world.plane
    plane.kubectl("create", "rolebinding", "tess", "-n", namespace, "--clusterrole=5spot-team", "--user=tess")
    product.wait_until_allowed(plane, "tess", "create", "scheduledmachines", "-n", namespace)
    team = plane.kubeconfig("tess")

    def create(body: Mapping[str, Any]) -> None:
        plane.kubectl("create", "-n", namespace, "-f", "-", input=json.dumps(body), kubeconfig=team)

    def edit(kind: str, spec: Mapping[str, Any]) -> None:
        patch = json.dumps({"spec": spec})
        plane.kubectl("patch", kind, "edited", "-n", namespace, "--type=merge", "-p", patch, kubeconfig=team)

    def assert_gets_no_host(name: str) -> None:
        wait_until(
            lambda: world.condition(namespace, name, "Ready").get("reason") == HARMFUL_RESET,
            seconds=TIMEOUT,
            what=f"the controller refuses {name}",
        )
        assert world.get(namespace, "remotemachine", name) is None

    machine = product.machine(namespace, "job")
    host = machine["spec"]["infrastructureSpec"]
    with pytest.raises(KubectlFailed, match='cannot create resource "remotemachines"'):
        create(host | {"metadata": {"name": "job"}, "spec": _JOB})
    for path, value, resource in (
        ("infrastructureSpec.kind", "RemoteMachineTemplate", "remotemachinetemplates.infrastructure"),
        ("infrastructureSpec.apiVersion", "k0smotron.io/v1beta1", "remotemachines.k0smotron.io"),
        ("bootstrapSpec.apiVersion", "k0smotron.io/v1beta1", "k0sworkerconfigs.k0smotron.io"),
    ):
        with pytest.raises(KubectlFailed, match=f"tess needs the verb .*create for {resource}"):
            create(changed(machine, {f"spec.{path}": value}))
    create(changed(machine, {"spec.infrastructureSpec.spec": host["spec"] | _JOB}))
    assert_gets_no_host("job")

    create(product.machine(namespace, "edited"))
    world.wait_for_phases(namespace, {"edited": "Active"})
    with pytest.raises(KubectlFailed, match='cannot patch resource "remotemachines"'):
        edit("remotemachine", _JOB)
    edit("sm", {"infrastructureSpec": {"spec": _JOB}, "enabled": False})
    world.wait_for_phases(namespace, {"edited": "Disabled"})
    edit("sm", {"enabled": True})
    assert_gets_no_host("edited")
    plane.kubectl("delete", "sm", "job", "edited", "-n", namespace, kubeconfig=team)
