"""Moves that reach the laws of `rules.py`: hosts in use, faults that end, failed joins, outages."""

from datetime import timedelta

import attrs

from fivespot.core.decision.observation import DependentView, FoundTaint, NodeView
from fivespot.core.names import K0SMOTRON_MACHINE, RECLAIM_HOLD
from tests.model import model, moves, neighbours
from tests.model.life import DAEMON, POD, Life
from tests.model.moves import Move

# Hosts that belong to others


def permanent_worker_has_the_host(life: Life) -> bool:
    """Create a plain RemoteMachine that has installed the machine's address. No installation of ours can."""
    for each in life.machines:
        capi = each.fake.capi
        if each.permanent or each.nodes or (capi is not None and capi.provider_id):
            return False
    meta = attrs.evolve(model.CAPI["foreign"].value.metadata, name="worker-1", uid="uid-foreign-worker")
    host = life.fake.machine.host
    life.permanent = DependentView(
        metadata=meta, api_version="v1", kind="RemoteMachine", done=True, host=host
    )
    if life.twin is not None:
        life.twin.permanent = life.permanent
    return True


def permanent_worker_leaves(life: Life) -> bool:
    found = life.permanent is not None
    for each in life.machines:
        each.permanent = None
    return found


def toggle_kill_of_second(life: Life) -> bool:
    if life.other is None:
        return False
    life.other.now = life.now
    return moves.toggle_kill(life.other)


def _copy_manifest(life: Life, add_second: Move) -> bool:
    """Copy the manifest of a held machine, with its annotations, to a second name."""
    text = life.fake.machine.metadata.annotations.get(RECLAIM_HOLD)
    if text is None or not add_second(life):
        return False
    moves.annotate(life.other, RECLAIM_HOLD, text)
    life.other.history.reclaimed = life.other.history.restored_hold = life.twin is not None
    return True


def manifest_is_copied_to_another_host(life: Life) -> bool:
    return _copy_manifest(life, neighbours.second_on_another_host)


def manifest_is_copied_to_another_name(life: Life) -> bool:
    return _copy_manifest(life, neighbours.second_on_same_host)


# Faults that end


def _registers_with(life: Life, value: str) -> bool:
    if life.fake.node is not None or not moves.provision(life):
        return False
    taint = FoundTaint(key="lent", value=value, effect="NoSchedule")
    life.fake.node = attrs.evolve(life.fake.node, taints=(taint,))
    return True


def kubelet_registers_with_our_taint(life: Life) -> bool:
    return _registers_with(life, "yes")


def kubelet_registers_with_another_value(life: Life) -> bool:
    return _registers_with(life, "no")


def user_removes_the_other_taint(life: Life) -> bool:
    node = life.fake.node
    if node is None or all(taint.value == "yes" for taint in node.taints):
        return False
    life.fake.node = attrs.evolve(node, taints=())
    return True


def toggle_refusal(life: Life) -> bool:
    """Remove the CRD of the provider, so that each dry run is refused, or install it."""
    life.refuses = not life.refuses
    return True


def toggle_quota(life: Life) -> bool:
    """Set a quota that the objects of the machine just fit, or remove it."""
    life.quota = not life.quota
    return True


def provider_learns_the_field(life: Life) -> bool:
    """Upgrade the provider to a version that has the unknown field."""
    if life.knows_typo or "misspelt" not in life.edits:
        return False
    life.knows_typo = True
    return True


# Joins that fail


def node_takes_work_early(life: Life) -> bool:
    """Register the Node before its installation has ended. It has no provider id yet, and gets pods."""
    fake = life.fake
    if not moves.can_install(life) or fake.node is not None:
        return False
    life.serial += 1
    fake.node = NodeView(
        name=fake.machine.metadata.name,
        uid=f"early-{life.serial}",
        resource_version="1",
        system_uuid=f"system-{fake.machine.metadata.name}",
        ready=True,
        labels={K0SMOTRON_MACHINE: fake.machine.metadata.name},
    )
    fake.pods, life.theirs, life.unrecorded = (POD, DAEMON), False, True
    return True


def health_check_condemns(life: Life) -> bool:
    capi = life.fake.capi
    if capi is None or capi.unhealthy or capi.metadata.deleting:
        return False
    life.fake.capi = attrs.evolve(capi, unhealthy="NodeStartupTimeout")
    if capi.phase != "Running" and (life.fake.node is None or not life.fake.node.ready):
        life.history.failed_at = life.history.failed_at or life.now
    return True


# Outages of the controller


def _unnoticed(move: Move, outage: timedelta) -> Move:
    def unnoticed(life: Life) -> bool:
        if not move(life):
            return False
        life.restart()
        life.wait_until(life.now + outage)
        return True

    unnoticed.__name__ = f"{move.__name__}, and the controller is down for {outage}"
    return unnoticed


def nothing_happens(_life: Life) -> bool:
    return True


_HOURS = timedelta(hours=3)
OUTAGE = _unnoticed(nothing_happens, _HOURS)
OUTAGES = {
    "the window ends": _unnoticed(moves.INACTIVE, _HOURS),
    "an override says off": _unnoticed(moves.override_off, _HOURS),
    "disabled": _unnoticed(moves.toggle_enabled, _HOURS),
    "killed": _unnoticed(moves.toggle_kill, _HOURS),
    "deleted": _unnoticed(moves.delete_object, _HOURS),
    "reclaimed": _unnoticed(moves.request_reclaim, _HOURS),
    "just reclaimed": _unnoticed(moves.request_reclaim, timedelta(seconds=50)),
}
"""Each makes a lent host due back while no controller runs."""
