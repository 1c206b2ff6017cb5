"""Long grace periods on a real API server: what the optional policy refuses, and what `doctor` names."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.adapters.files.installation import shipped_objects
from fivespot.core.names import CONSENT_LABEL, MIRROR_POD
from fivespot.core.names import LENT_LABEL_AND_TAINT as LENT
from tests.cli.running import run
from tests.docs import sections
from tests.live import product
from tests.live.shipped_jobs import FOLDER
from tests.support.builders import Manifest, changed
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.desks import plain_desk
from tests.support.node.pods import pod

HOUR = 3600
TOLERATES = {"tolerations": [{"key": LENT, "operator": "Exists", "effect": "NoSchedule"}]}
TOO_LONG = "spec.terminationGracePeriodSeconds is"


@pytest.fixture(scope="module")
def plane(start_control_plane: StartControlPlane) -> ControlPlane:
    """A cluster whose Nodes stay Ready without kubelets."""
    controllers = [name for name in DEFAULT_CONTROLLERS if name != "node-lifecycle-controller"]
    started = start_control_plane(controllers=[*controllers, "replicaset-controller"])
    wait_until(lambda: started.get("sa", "default"), seconds=60, what="pods have an account")
    return started


@pytest.fixture
def limited(plane: ControlPlane) -> Iterator[ControlPlane]:
    """The cluster with the policy, and the pod `older` from before it. The manual's command removes it."""
    create(plane, runner("older", **TOLERATES))
    plane.kubectl("apply", "-k", str(product.ROOT / "deploy" / "grace-limit"))
    wait_until(lambda: refusal(plane, runner(**TOLERATES)), seconds=60, what="the policy is in force")
    yield plane
    plane.kubectl(*sections.command("reclaim.md", "Long grace periods", "5spot-grace-limit").split()[1:])
    wait_until(lambda: not refusal(plane, runner(**TOLERATES)), seconds=60, what="the policy is gone")
    plane.kubectl("delete", "daemonsets,replicasets,pods", "--all", "--force", "--wait=false")


def runner(name: str = "runner", grace: int = HOUR, **spec: Any) -> Manifest:
    return pod("default", name, grace=grace, **spec)


def create(plane: ControlPlane, body: Manifest, *options: str) -> None:
    plane.kubectl("create", "-f", "-", *options, input=json.dumps(body))


def refusal(plane: ControlPlane, body: Manifest) -> str:
    """Return why the server would refuse to create an object; empty if it would not."""
    try:
        create(plane, body, "--dry-run=server")
    except KubectlFailed as error:
        return str(error)
    return ""


def affinity(operator: str, *values: str, key: str = LENT, preferred: bool = False) -> dict[str, Any]:
    term = {"matchExpressions": [{"key": key, "operator": operator, "values": list(values)}]}
    by_name = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]}
    if preferred:
        rule: Any = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "preference": term}]}
    else:
        rule = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [by_name, term]}}
    return {"affinity": {"nodeAffinity": rule}}


def owned_by(kind: str, *, controller: bool = True) -> Manifest:
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": "a", "uid": "1", "controller": controller}
    return changed(runner(**TOLERATES), {"metadata.ownerReferences": [owner]})


@pytest.mark.oldest
def test_policy_refuses_only_pods_for_lent_hosts(limited: ControlPlane, subtests: pytest.Subtests) -> None:
    refused = {
        "a second too long": runner(grace=301, **TOLERATES),
        "toleration of the value": runner(tolerations=[{"key": LENT, "value": "true"}]),
        "nodeSelector": runner(nodeSelector={LENT: "true"}),
        "required affinity": runner(**affinity("In", "true")),
        "preferred affinity": runner(**affinity("Exists", preferred=True)),
        "a ReplicaSet's": owned_by("ReplicaSet"),
        "a DaemonSet that is not its controller": owned_by("DaemonSet", controller=False),
    }
    mirror = {"metadata.annotations": {MIRROR_POD: "a"}}
    spared = {
        "at the limit": runner(grace=300, **TOLERATES),
        "the default period": runner(**TOLERATES, terminationGracePeriodSeconds=None),
        "ordinary, also for a lent Node without a taint": runner(),
        "other keys": runner(
            tolerations=[{"key": "a"}], nodeSelector={"a": "b"}, **affinity("Exists", key="a")
        ),
        "empty affinity": runner(affinity={"nodeAffinity": {}}),
        "stays away": runner(**affinity("DoesNotExist")),
        "prefers to stay away": runner(**affinity("NotIn", "true", preferred=True)),
        "tolerates every taint": runner(tolerations=[{"operator": "Exists"}]),
        "nodeName": runner(nodeName="desk-7"),
        "names a DaemonSet, even falsely": owned_by("DaemonSet"),
        "mirror pod": changed(runner(nodeName="desk-7", **TOLERATES), mirror),
    }
    for name, body in refused.items():
        with subtests.test(name):
            said = refusal(limited, body)
            assert f"{TOO_LONG} {body['spec']['terminationGracePeriodSeconds']}," in said
            assert "set it to at most 300" in said
    for name, body in spared.items():
        with subtests.test(name):
            assert refusal(limited, body) == ""


@pytest.mark.oldest
def test_policy_limits_the_periods_of_probes(limited: ControlPlane, subtests: pytest.Subtests) -> None:
    def probed(probe: str, seconds: int, *, in_sidecar: bool) -> Manifest:
        probes = {probe: {"exec": {"command": ["a"]}, "terminationGracePeriodSeconds": seconds}}
        sidecar = {"name": "side", "image": "a", "restartPolicy": "Always"} | probes
        where = {"initContainers": [sidecar]} if in_sidecar else {"container": probes}
        return runner(grace=30, **TOLERATES, **where)

    for probe in ("livenessProbe", "startupProbe"):
        for name in ("main", "side"):
            with subtests.test(probe, container=name):
                said = refusal(limited, probed(probe, 301, in_sidecar=name == "side"))
                assert f"{probe}.terminationGracePeriodSeconds of container {name} is 301," in said
                assert refusal(limited, probed(probe, 300, in_sidecar=name == "side")) == ""


@pytest.mark.oldest
def test_policy_checks_no_update_and_no_deletion(limited: ControlPlane) -> None:
    limited.kubectl("label", "pod", "older", "a=b")
    create(limited, runner("later"))
    added = [{"op": "add", "path": "/spec/tolerations/-", "value": TOLERATES["tolerations"][0]}]
    limited.kubectl("patch", "pod", "later", "--type=json", "-p", json.dumps(added))
    for name in ("deleted", "evicted"):
        create(limited, runner(name, grace=30, nodeName="desk-7", **TOLERATES))
    limited.kubectl("delete", "pod", "deleted", f"--grace-period={HOUR}", "--wait=false")
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "evicted"}}
    body = json.dumps(eviction | {"deleteOptions": {"gracePeriodSeconds": HOUR}})
    limited.kubectl(
        "create", "--raw", "/api/v1/namespaces/default/pods/evicted/eviction", "-f", "-", input=body
    )
    for name in ("deleted", "evicted"):
        assert limited.get("pod", name)["metadata"]["deletionGracePeriodSeconds"] == HOUR


def test_workload_gets_the_refusal_and_a_daemon_its_pod(limited: ControlPlane) -> None:
    create(limited, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "any"}})
    tolerations = [*TOLERATES["tolerations"], {"operator": "Exists"}]
    for kind in ("ReplicaSet", "DaemonSet"):
        labels = {"app": kind}
        template = {"metadata": {"labels": labels}, "spec": runner(tolerations=tolerations)["spec"]}
        spec = {"selector": {"matchLabels": labels}, "template": template}
        create(limited, {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "set"}, "spec": spec})
    events = wait_until(
        lambda: limited.get("events", fields="reason=FailedCreate"), seconds=60, what="an Event"
    )
    assert (events[0]["involvedObject"]["kind"], TOO_LONG in events[0]["message"]) == ("ReplicaSet", True)
    wait_until(lambda: "DaemonSet" in str(limited.get("pods")), seconds=60, what="the DaemonSet has a pod")
    limited.kubectl("delete", "node", "any")


def pod_specs(value: Any) -> Iterator[Manifest]:
    """Yield each pod spec in a manifest, also in a file of a ConfigMap, as Spark has it."""
    if isinstance(value, list):
        for each in value:
            yield from pod_specs(each)
    elif isinstance(value, dict):
        if "containers" in value:
            yield value
        for key, each in value.items():
            yield from pod_specs(yaml.safe_load(each) if key.endswith(".yaml") else each)


def test_examples_and_our_own_pods_pass(limited: ControlPlane) -> None:
    manifests = [list(yaml.safe_load_all(file.read_text())) for file in FOLDER.glob("*.yaml")]
    manifests += map(shipped_objects, ("controller", "providers", "node-agent", "node-agent-pod"))
    specs = list(pod_specs(manifests))
    assert len(specs) >= 12
    for spec in specs:
        # Use only the period: the rest needs accounts and classes. The toleration makes the policy check it.
        assert (
            refusal(limited, runner(grace=spec.get("terminationGracePeriodSeconds", 30), **TOLERATES)) == ""
        )


def test_limit_is_changed_and_uninstall_names_it(limited: ControlPlane) -> None:
    limited.kubectl("apply", "-f", "-", input=run("manifests", "--grace-limit", "10m").out)
    wait_until(
        lambda: "at most 600" in refusal(limited, runner(**TOLERATES)), seconds=60, what="the new limit"
    )
    assert refusal(limited, runner(grace=600, **TOLERATES)) == ""

    product.install(limited)
    uninstall = ("uninstall", "--kubeconfig", limited.admin_kubeconfig)
    assert "grace" not in run(*uninstall, "-n", "default").err
    limited.kubectl(*run(*uninstall).err.partition("to remove it: kubectl")[2].splitlines()[0].split())
    assert (
        limited.get("validatingadmissionpolicies") == limited.get("validatingadmissionpolicybindings") == []
    )
    assert "grace" not in run(*uninstall).err


@pytest.mark.ci(0)
def test_doctor_names_pods_in_both_ways_of_lending(plane: ControlPlane, tmp_path: Path) -> None:
    def examined(*options: str) -> tuple[int, list[str]]:
        admin = ("--kubeconfig", plane.admin_kubeconfig, "--allow-local-child")
        done = run("doctor", *admin, "-o", "json", *options)
        found = [each for each in json.loads(done.out) if each["subject"].startswith("grace periods")]
        assert all(each["level"] == "warning" and each["fix"] for each in found)
        return done.status, [f"{each['subject']}: {each['message']}" for each in found]

    with product.world(plane, tmp_path) as world:
        product.namespace_with_cluster(world, "site", "grid")
        node = {"name": "pc-7", "labels": {CONSENT_LABEL: "site"}}
        plain = changed(plain_desk("desk-7"), {"metadata.namespace": "site"})
        # On a closed Node, the controller would end the pod before `doctor` sees it.
        ready = {"conditions": [{"type": "Ready", "status": "True"}]}
        create(plane, {"apiVersion": "v1", "kind": "Node", "metadata": node, "status": ready})
        world.apply(product.open_now("site"))
        world.apply(plain, product.machine("site", "box-1", nodeDrainTimeout="1m"))
        world.wait_for_phases("site", {"box-1": "Active", "desk-7": "Active"})
        status, before = examined()
        for name in ("pc-7", "box-1", "server"):
            create(plane, runner(f"on-{name}", nodeName=name))
        status_with_pods, (own, child) = examined()
        assert (status_with_pods, before) == (status, [])
        assert own.startswith("grace periods: pod default/on-pc-7 on Node pc-7 has a grace period of 3600 s")
        assert child.startswith("grace periods by Secret site/grid-kubeconfig: pod default/on-box-1 ")
        assert "a drain ends after 60 s" in child

        plane.kubectl("create", "clusterrole", "reader", "--verb=list", "--resource=scheduledmachines")
        plane.kubectl("create", "clusterrolebinding", "reader", "--clusterrole=reader", "--user=reader")
        product.wait_until_allowed(plane, "reader", "list", "scheduledmachines")
        (unread,) = examined("--as", "reader")[1]
        assert unread.startswith("grace periods: could not be checked")

        policy, _binding = shipped_objects("grace-limit")
        world.apply(policy)
        assert sum("5spot-grace-limit refuses nothing" in each for each in examined()[1]) == 2
