"""Resets that fail without a sign. `tests/k0s/` has the same mishaps with the real programs."""

from functools import partial
from typing import Final

from fivespot.adapters.kube.client.resources import NODES, Object
from fivespot.core.names import RECLAIM_REQUESTED
from tests.bench.fleets import SM
from tests.live.k0smotron.floor import NAMESPACE
from tests.live.k0smotron.workstation import Case, Workstation, infrastructure, named
from tests.support.k0smotron.hosts import DOMAIN, Ssh
from tests.support.node import pods
from tests.support.resources import BUDGETS
from tests.support.standins.cache import condition_of


def kill_switch(at: Workstation) -> None:
    at.describe(at.changes | {"killSwitch": True})
    at.wait_until_out("Terminated")


def drain_timeout(at: Workstation) -> None:
    spec = {"minAvailable": 1, "selector": {"matchLabels": {"host": at.name}}}
    at.floor.call(at.floor.child.create(BUDGETS, "default", {"metadata": {"name": at.name}, "spec": spec}))
    at.close_window()
    at.wait_until_out()


def reclaim(at: Workstation) -> None:
    request = {"metadata": {"annotations": {RECLAIM_REQUESTED: "true"}}}
    at.floor.call(at.floor.child.merge_patch(NODES, None, at.name, request))
    at.wait_until_out("Disabled")


def refused_ssh(end: Case, at: Workstation) -> None:
    _lend(at)
    at.host.ssh = Ssh.REFUSES
    end(at)
    # The kubelet runs on, so a later look would pass: Kubernetes deletes the pods of a missing Node.
    assert (at.host.containers_at_login, at.host.containers, at.host.running) == (0, 0, True)


def failed_reset(end: Case, at: Workstation) -> None:
    _lend(at, infrastructure(cleanUpCommands=["systemctl stop k0sworker", "k0s reset"]))
    at.host.finds_k0s = False
    end(at)
    assert (at.host.containers, at.host.running, at.host.is_reset) == (0, False, False)


def sudo_that_does_not_find_k0s_misses_no_reset(at: Workstation) -> None:
    at.host.finds_k0s = False
    at.join()
    kill_switch(at)
    assert at.host.is_reset


def reclaimed_host_is_reset_and_stays_reserved(at: Workstation) -> None:
    floor = at.floor
    host = {"address": at.name + DOMAIN, "user": "ops", "useSudo": True, "sshKeyRef": {"name": "ssh"}}
    floor.put(floor.release.pooled_machines, at.name, {"pool": at.name, "machine": host})
    at.host.finds_k0s = False
    _lend(at, infrastructure(pool=at.name, address=None, sshKeyRef=None))
    reclaim(at)
    pooled = floor.call(floor.gateway.get(floor.release.pooled_machines, NAMESPACE, at.name))
    assert (at.host.is_reset, pooled["status"]["reserved"]) == (True, True)


def node_that_registers_again_is_reported(at: Workstation) -> None:
    at.join()
    at.host.ssh = Ssh.REFUSES
    at.close_window()
    at.wait_until_out()
    assert condition_of(at.get(SM), "HostReset") == {}
    at.host.switch_off()
    at.boot_with_old_kubelet()
    at.wait("reports the missed reset", lambda: condition_of(at.get(SM), "HostReset"))
    at.wait_until_out()
    condition = condition_of(at.get(SM), "HostReset")
    assert (condition["status"], condition["reason"]) == ("False", "NodeRegisteredAgain")


def _lend(at: Workstation, changes: Object | None = None) -> None:
    at.join({"killIfCommands": ["java"], **(changes or {})})
    spec = {"containers": [pods.main(pods.NEVER_ENDS)], "terminationGracePeriodSeconds": 600}
    at.run_pod({"metadata": {"labels": {"host": at.name}}, "spec": spec})
    assert at.host.containers == 1


CASES: Final = named(
    node_that_registers_again_is_reported,
    sudo_that_does_not_find_k0s_misses_no_reset,
    reclaimed_host_is_reset_and_stays_reserved,
) | {
    f"{end.__name__}_with_{mishap.__name__}": partial(mishap, end)
    for end in (kill_switch, drain_timeout, reclaim)
    for mishap in (refused_ssh, failed_reset)
}
