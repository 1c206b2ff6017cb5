"""The whole controller with pods that name a DaemonSet: it ends those whose DaemonSet does not exist."""

import pytest

from tests.crashes.stories import ask_for_the_host
from tests.faults.memory_desk import beat, lend, news
from tests.support.faultyapi.faults import Answer, Delay, Effect, Silence
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PlainNode
from tests.support.site.site import MACHINES

pytestmark = pytest.mark.usefixtures("way")

ADD_ON = "apps.kruise.io"
FALSE = {"missing", "other-uid", "no-group", "no-kind", "no-name", "missing-add-on"}


def claim(here: Lab, pod: str, version: str = "apps/v1", name: str = "none", uid: str = "1") -> None:
    owner = {"apiVersion": version, "kind": "DaemonSet", "name": name, "uid": uid, "controller": True}
    here.add_pod(pod, ownerReferences=[owner])


def add_pods(here: Lab) -> None:
    """Add the pods of FALSE, and one of a real DaemonSet each of Kubernetes and of an add-on."""
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": {"type": "object"}},
    }
    kind = {"kind": "DaemonSet", "plural": "daemonsets"}
    spec = {"group": ADD_ON, "scope": "Namespaced", "names": kind, "versions": [version]}
    crd = {"metadata": {"name": f"daemonsets.{ADD_ON}"}, "spec": spec}
    here.child.create("apiextensions.k8s.io/v1", "customresourcedefinitions", crd)
    real = here.child.create(f"{ADD_ON}/v1", "daemonsets", {"metadata": {"name": "logs"}}, "default")
    claim(here, "add-on", f"{ADD_ON}/v1alpha1", "logs", real["metadata"]["uid"])
    here.add_pod("network", owner="network", kind="DaemonSet")
    claim(here, "missing")
    claim(here, "other-uid", name="network")
    claim(here, "no-group", "example.org/v1")
    claim(here, "no-kind", "policy/v1")
    claim(here, "no-name", name="..")
    claim(here, "missing-add-on", f"{ADD_ON}/v1")


def ended(here: Lab) -> set[str]:
    """Return the pods that the controller has deleted or evicted."""
    asked = (entry.asked for entry in here.child.audit if entry.asked.resource == "pods")
    return {it.name for it in asked if it.verb == "delete" or it.subresource == "eviction"}


def checks(here: Lab) -> int:
    return sum(entry.asked.resource == "daemonsets" for entry in here.child.audit)


@pytest.mark.quick(1)
@pytest.mark.parametrize("cause", ["drain", "reclaim", "kill switch", "memory"])
@story_of_a_lab
async def test_false_daemons_end_and_real_ones_stay(here: Lab, cause: str) -> None:
    await lend(here)
    add_pods(here)
    here.child.faults.add(Delay(0.05), resource="daemonsets", times=None)
    await here.rest(5)
    assert checks(here) == 0
    if cause == "drain":
        here.schedule(active=False)
    elif cause == "reclaim":
        ask_for_the_host(here)
    elif cause == "kill switch":
        here.edit(killSwitch=True)
    else:
        here.add_pod("unnamed")
        await beat(here, short=True)
    await here.rest(10)
    assert ended(here) == FALSE
    if cause == "reclaim":
        records = [it.get("status", {}).get("reclaim") or {} for it in news(here, MACHINES)]
        assert [it["runningPods"] for it in records if "runningPods" in it][-1] == [
            "default/add-on",
            "default/network",
        ]


@story_of_a_lab
async def test_check_that_hangs_delays_no_other_pod(here: Lab) -> None:
    await lend(here)
    here.child.faults.add(Silence(), resource="daemonsets", times=None)
    claim(here, "unchecked")
    here.add_pod("usual")
    await here.rest(5)
    ask_for_the_host(here)
    await here.rest(0.1)
    assert ended(here) == {"usual"}


@pytest.mark.one_way("with Cluster API, no closed Node stays in the cluster")
@pytest.mark.quick(1)
@pytest.mark.parametrize(
    "fault",
    [Answer(403), Answer(503), Answer(404, body=b"no route"), Answer(200, body=b"{}")],
    ids=["403", "503", "404", "another document"],
)
@story_of_a_lab
async def test_failed_check_spares_the_pod_and_is_repeated(here: Lab, fault: Effect) -> None:
    PlainNode(here, own=False).add_machine(enabled=False)
    await here.start_controller()
    await here.until_phase("Disabled")
    await here.rest(5)
    rule = here.child.faults.add(
        fault, when=lambda it: it.resource == "daemonsets" or it.is_document, times=None
    )
    add_pods(here)
    await here.rest(20)
    assert ended(here) == {"no-name"}
    rule.remove()
    await here.rest(60)
    assert ended(here) == FALSE
    before = checks(here)
    here.add_pod("network-2", owner="network", kind="DaemonSet")
    await here.rest(700)
    assert (checks(here), ended(here)) == (before, FALSE)


@pytest.mark.one_way("with Cluster API, no closed Node stays in the cluster")
@pytest.mark.quick(0)
@pytest.mark.parametrize(("grace", "is_told"), [(30, False), (86_400, True)])
@story_of_a_lab
async def test_pod_of_a_deleted_daemon_set_may_wait_for_a_sleeping_host(here: Lab, grace, is_told) -> None:
    PlainNode(here, own=False).add_machine(enabled=False)
    here.node_is_silent()
    claim(here, "logs")
    store = here.child.world.store
    pod = store.get("pods", ("default", "logs"))
    ending = {
        "deletionTimestamp": here.child.world.time_text_after(grace),
        "deletionGracePeriodSeconds": grace,
    }
    store.put("pods", ("default", "logs"), pod | {"metadata": pod["metadata"] | ending})
    await here.start_controller()
    await here.rest(600)
    assert (here.condition("NodeUndisturbed").get("reason") == "PodsWaitForHost") is is_told
