"""The RBAC manifests grant exactly what the product needs. It reports a missing verb, and goes on.

The rights are read from deploy/, so new rules are tested, too. Each right is removed before a story that
needs it, while another machine is already in the cluster. It is granted again after the product has reported
it.
"""

import asyncio
import logging
import re
from typing import Any

import pytest

from fivespot.core.names import CAPI_GROUP, SYSTEM_NAMESPACE
from tests.crashes.stories import ONLY_MACHINES, PROVIDERS, STORIES
from tests.faults.roles import Right, authorizer, rights
from tests.support import builders
from tests.support.site.lab import LEASE, Lab, lab
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually
from tests.support.site.way import Way

pytestmark = pytest.mark.usefixtures("way")

CALM = "calm"
MOST_ROUNDS = 200
"""The number of checks for the report, with 5 seconds between them."""
OPENS, ENDS = "a machine that opens", "an object that is deleted while its machine opens"
NEEDS = {
    ("scheduledmachines", "get"): "an owner who edits all the time",
    ("machines", "get"): "a Machine that vanishes",
    ("machines", "patch"): ENDS,
    ("machines", "delete"): ENDS,
    ("bootstrap.cluster.x-k8s.io", "get"): "an orphan",
    ("bootstrap.cluster.x-k8s.io", "patch"): "an orphan",
    ("bootstrap.cluster.x-k8s.io", "delete"): "a Machine that vanishes",
    ("events", "patch"): "an orphan",
    ("nodes", "get"): "a Cluster that is deleted",
    ("nodes", "patch"): "taints that change",
    ("nodes", "delete"): "a host that comes back after it was removed",
    **{
        ("configmaps", verb): "programs that change"
        for verb in ("list", "watch", "create", "patch", "delete")
    },
    ("pods", "list"): "no time at all",
    ("pods", "watch"): "a machine that closes, a budget in its way",
    ("pods", "delete"): "a reclaim in the drain",
    ("pods/status", "patch"): "a reclaim in the drain",
    ("child events", "create"): "a reclaim in the drain",
    ("daemonsets", "get"): "a machine that closes, a budget in its way",
    ("pods/eviction", "create"): "a machine that closes, a budget in its way",
}
"""The story for each right that not every machine needs. The other rights are tested with OPENS."""
FOR_OTHERS = {
    ("scheduledmachines/finalizers", "update"): "OwnerReferencesPermissionEnforcement, where that is on",
    ("customresourcedefinitions", "get"): "the command, which compares the CRD at its start",
    ("persistentvolumes", "get"): "a drain of pods with volumes",
    ("volumeattachments", "list"): "a drain of pods with volumes",
    ("clusters", "get"): "a controller that starts after the Cluster of a machine was deleted",
}
"""Rights that these tests do not need, and what they are for."""
UNSAID = {
    *(("scheduledmachines", verb) for verb in ("get", "list", "watch")),
    ("scheduledmachines/status", "patch"),
    *(
        (resource, verb)
        for resource in ("events", "leases")
        for verb in ("create", "get", "list", "watch", "update", "patch")
    ),
    ("secrets", "watch"),
    ("pods/status", "patch"),
    ("child events", "create"),
    ("daemonsets", "get"),
}
"""Rights whose absence is only logged.

Without them no status can be written, or no machine is affected: the old kubeconfig remains in use.
"""


def _word(right: Right) -> tuple[str, str]:
    resource = right.resources[0]
    if (right.cluster, resource) == ("child", "events"):
        return "child events", right.verb
    return (right.groups[0] if resource == "*" else resource), right.verb


def _why_only_machines(right: Right) -> str:
    """Return why only Cluster API has a story for a right; empty if both ways have one."""
    if right.groups[0].endswith(CAPI_GROUP):
        return "a plain Node has no objects of Cluster API"
    return ONLY_MACHINES.get(NEEDS.get(_word(right), OPENS), "")


def _case(right: Right) -> Any:
    why = _why_only_machines(right)
    return pytest.param(right, marks=[pytest.mark.one_way(why)] if why else [])


@pytest.mark.slow
def test_shipped_roles_are_sufficient_and_fully_used(way: type[Way]) -> None:
    used: set[Right] = set()
    for name in {OPENS, *NEEDS.values()}.difference(() if way.resets else ONLY_MACHINES):
        used |= run_virtually(lambda clock, name=name: _told_with_all_rights(clock, name))
    unused = {right for right in rights() if right not in used and _word(right) not in FOR_OTHERS}
    assert {right for right in unused if way.resets or not _why_only_machines(right)} == set()


async def _told_with_all_rights(clock: VirtualClock, name: str) -> set[Right]:
    async with lab(clock) as here:
        await _begin(here)
        async with here.restarted():
            await STORIES[name](here)
        refused = [
            entry.asked
            for server in (here.management, here.child)
            for entry in server.audit
            if entry.code == 403
        ]
        assert not refused
        return {
            right
            for cluster, server in (("management", here.management), ("child", here.child))
            for right in rights()
            if right.cluster == cluster and any(right.allows(entry.asked) for entry in server.audit)
        }


async def _begin(here: Lab) -> None:
    here.elected = True
    here.management.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
    here.add_agent_namespace()  # The child's manifest creates it, for its Role.
    here.management.create(PROVIDERS, "timebasedspotschedules", builders.time_based(CALM), NAMESPACE)
    here.schedule(active=True, name=CALM)
    here.management.create(
        "cluster.x-k8s.io/v1beta2", "clusters", {"metadata": {"name": CALM}, "spec": {}}, NAMESPACE
    )
    here.give_kubeconfig(name=f"{CALM}-kubeconfig")
    here.children[CALM] = here.child
    for cluster, server in (("management", here.management), ("child", here.child)):
        server.authorizer = authorizer(cluster)


@pytest.mark.ci(20)
@pytest.mark.slow
@pytest.mark.parametrize("right", [_case(r) for r in rights() if _word(r) not in FOR_OTHERS], ids=str)
def test_missing_right_is_named_and_works_after_the_grant(
    right: Right, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.WARNING)

    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await _begin(here)
            async with here.restarted():
                secret = {"kubeconfigSecretRef": {"name": f"{CALM}-kubeconfig"}}
                cluster = {"clusterName": CALM} if here.way.resets else secret
                here.add_machine(CALM, schedule=builders.reference(CALM), **cluster)
                await here.until_phase("Active", name=CALM)
            here.management.world.store.remove("leases.coordination.k8s.io", (SYSTEM_NAMESPACE, LEASE))
            server = here.management if right.cluster == "management" else here.child
            server.authorizer = authorizer(right.cluster, right)
            async with here.restarted():
                telling = asyncio.ensure_future(STORIES[NEEDS.get(_word(right), OPENS)](here))
                try:
                    for _ in range(MOST_ROUNDS):
                        if _said(here, right, caplog.text):
                            break
                        await here.rest(5)
                    else:
                        raise AssertionError("nobody misses it")
                    await here.rest(120)
                    server.authorizer = authorizer(right.cluster)
                    await telling
                    await here.rest()
                finally:
                    telling.cancel()
            _is_calm(here)

    run_virtually(story)


def _said(here: Lab, right: Right, log: str) -> bool:
    """Whether the missing right is reported: in a machine's status, or in the log for UNSAID rights."""
    said = rf'grant verb "{right.verb}" on resource "({_named(right)})"'
    if _word(right) in UNSAID:
        return re.search(said, log) is not None
    statuses = [(c.new.get("status") or {}) for c in here.changes if c.resource == MACHINES and c.new]
    parts = [part for status in statuses for part in (status, *(status.get("conditions") or []))]
    return any(re.search(said, part.get("message") or "") for part in parts)


def _named(right: Right) -> str:
    return "[a-z0-9]+" if "*" in right.resources else "|".join(right.resources)


def _is_calm(here: Lab) -> None:
    """Check that the other machine has stayed in the cluster, and reports no lasting problem."""
    assert here.status(CALM)["phase"] == "Active"
    assert here.status(CALM)["ready"] is True
    assert CALM not in here.way.returns()
    assert set(here.phases(CALM)) <= {"Pending", "Active"}
