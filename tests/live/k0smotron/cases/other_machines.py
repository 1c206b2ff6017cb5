"""A wrong address names the host of a permanent worker, which a RemoteMachine may or may not show."""

from typing import Final

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from fivespot.core.names import HOST_IN_USE, MACHINE_LABEL
from tests.live.k0smotron.floor import NAMESPACE
from tests.live.k0smotron.workstation import Workstation, infrastructure, named
from tests.support.k0smotron.hosts import COMMAND_FAILED, DOMAIN


def _permanent_worker(at: Workstation) -> Workstation:
    """Return a host that has joined, and whose three objects no ScheduledMachine has."""
    worker = Workstation(at.floor, f"{at.name}-worker")
    worker.join()
    at.floor.world.plane.kubectl("delete", "sm", worker.name, "-n", NAMESPACE, "--cascade=orphan")
    _patch_host(worker, {"metadata": {"labels": {MACHINE_LABEL: None}}})
    return worker


def _patch_host(worker: Workstation, patch: Object) -> None:
    worker.floor.world.patch(NAMESPACE, "remotemachine", worker.name, patch)


def host_of_a_worker_is_in_use(at: Workstation) -> None:
    worker = _permanent_worker(at)
    at.describe(infrastructure(address=worker.name + DOMAIN))
    at.wait_for_message(f"RemoteMachine {worker.name} has the host")
    at.open_window()
    at.wait_until_kept_out(f"RemoteMachine {worker.name} still has it")
    assert at.all_so_far(MACHINES) == []
    at.join()


def failed_join_resets_no_worker(at: Workstation) -> None:
    """Our Machine exists before the controller learns of the worker, as after an upgrade."""
    worker = _permanent_worker(at)
    _patch_host(worker, {"spec": {"address": f"hidden{DOMAIN}"}})
    at.describe(infrastructure(address=worker.name + DOMAIN))
    at.open_window()
    at.wait_for_message(COMMAND_FAILED)
    _patch_host(worker, {"spec": {"address": worker.name + DOMAIN}})
    at.wait_until_kept_out(f"RemoteMachine {worker.name} still has it")
    # Each kind has its own watch.
    at.wait("has no Machine", lambda: not at.get(MACHINES) and not at.get(at.floor.release.remote_machines))
    (ours,) = at.all_so_far(at.floor.release.remote_machines)
    assert ours["metadata"]["annotations"][HOST_IN_USE] == worker.name
    assert (worker.host.running, worker.host.is_reset) == (True, False)


def failed_join_resets_no_unknown_host(at: Workstation) -> None:
    """The machine has joined before, and then its address is mistyped. No object shows the other host."""
    worker = _permanent_worker(at)
    _patch_host(worker, {"spec": {"address": f"hidden{DOMAIN}"}})
    at.join()
    at.leave()
    at.describe(infrastructure(address=worker.name + DOMAIN))
    at.open_window()
    at.wait_for_message(COMMAND_FAILED)
    at.join()
    at.wait_for_warning(f"HostNotReset: the installation on {worker.name}{DOMAIN}:22 has failed")
    assert (worker.host.running, worker.host.is_reset) == (True, False)


CASES: Final = named(
    host_of_a_worker_is_in_use, failed_join_resets_no_worker, failed_join_resets_no_unknown_host
)
