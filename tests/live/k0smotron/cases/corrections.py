"""A user makes a mistake, and k0smotron never removes its finalizer. A corrected manifest is enough."""

from collections.abc import Callable
from functools import partial
from typing import Final

from fivespot.adapters.kube.client.resources import SECRETS, Object
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from tests.live.k0smotron.admission import REFUSAL, REFUSED_LABEL
from tests.live.k0smotron.floor import NAMESPACE
from tests.live.k0smotron.mishaps import MISSING_FILE, WRONG_KEY
from tests.live.k0smotron.workstation import Case, Workstation, infrastructure, named
from tests.support.k0smotron.hosts import COMMAND_FAILED, DOMAIN, SSH_KEY, Ssh
from tests.support.k0smotron.releases import V1
from tests.support.k0smotron.remote_machines import FINALIZER

Mistake = Callable[[Workstation], Object]
"""Applies a wrong manifest, waits until the machine is stuck, and returns the changes that correct it."""


def wrong_key(at: Workstation) -> Object:
    at.describe(WRONG_KEY)
    _wait_for_failure(at, 'Secret "shh" not found')
    return {}


def missing_file(at: Workstation) -> Object:
    at.describe(MISSING_FILE)
    at.wait_for_message('Secret "porxy" not found')
    return {}


def empty_pool(at: Workstation) -> Object:
    host = {"address": at.name + DOMAIN, "sshKeyRef": {"name": "ssh"}}
    at.floor.put(at.floor.release.pooled_machines, at.name, {"pool": at.name, "machine": host})
    at.describe(infrastructure(pool="empty", address=None, sshKeyRef=None))
    _wait_for_failure(at, "free pooled machine not found")
    return infrastructure(pool=at.name, address=None, sshKeyRef=None)


def refused_machine(at: Workstation) -> Object:
    at.describe({"machineTemplate": {"labels": {REFUSED_LABEL: "true"}}})
    at.wait_for_message(REFUSAL)
    return {}


def _wait_for_failure(at: Workstation, text: str) -> None:
    at.wait(
        "has bootstrap data",
        lambda: "dataSecretName" in at.get(MACHINES).get("spec", {}).get("bootstrap", {}),
    )
    # 1.x only logs these errors.
    if at.floor.release is not V1:
        at.wait_for_message(text)


def _metadata(at: Workstation) -> Object:
    return at.get(at.floor.release.remote_machines).get("metadata", {})


def _make(mistake: Mistake, at: Workstation) -> Object:
    at.open_window()
    correction = mistake(at)
    at.wait("has k0smotron's finalizer", lambda: FINALIZER in _metadata(at).get("finalizers", ()))
    return correction


def corrected_in_the_window(mistake: Mistake, at: Workstation) -> None:
    at.describe(_make(mistake, at))
    at.wait_until_joined()
    at.leave()


def corrected_after_the_window(mistake: Mistake, at: Workstation) -> None:
    correction = _make(mistake, at)
    at.close_window()
    states = at.floor.history[at.floor.release.remote_machines, at.name]
    at.wait("is being deleted", lambda: "deletionTimestamp" in states[-1]["metadata"])
    at.describe(correction)
    at.wait_until_out()
    at.open_window()
    at.wait_until_joined()
    at.leave()


def half_installed_host_with_a_lost_key_is_reset(at: Workstation) -> None:
    """The RemoteMachine has no provider id. If its finalizer were removed, k0s would continue to run."""
    floor = at.floor
    key = {"metadata": {"name": "old-key"}, "stringData": {"value": SSH_KEY}}
    floor.call(floor.gateway.create(SECRETS, NAMESPACE, key))
    at.host.ssh = Ssh.DROPS_ONCE
    at.describe(infrastructure(sshKeyRef={"name": "old-key"}))
    at.open_window()
    at.wait_for_message(COMMAND_FAILED)
    floor.call(floor.gateway.delete(SECRETS, NAMESPACE, "old-key"))
    at.close_window()
    at.wait("is being deleted", lambda: "deletionTimestamp" in _metadata(at))
    assert at.host.running
    at.describe()
    at.leave()


CASES: Final[dict[str, Case]] = named(half_installed_host_with_a_lost_key_is_reset) | {
    f"{mistake.__name__}_{corrected.__name__}": partial(corrected, mistake)
    for mistake in (wrong_key, missing_file, empty_pool, refused_machine)
    for corrected in (corrected_in_the_window, corrected_after_the_window)
}
