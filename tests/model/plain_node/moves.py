"""What can happen to a plain Node, beside the moves of `moves.py`."""

from collections.abc import Mapping
from datetime import timedelta
from typing import Any, Final

import attrs

from fivespot.core import names
from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.api.machine_status import Manner, ReclaimState
from fivespot.core.decision.actions import Part
from fivespot.core.decision.observation import PodView
from tests.model import moves
from tests.model.life import DAEMON, POD, Life, start
from tests.model.moves import Move
from tests.model.plain_node import states

REPLICA: Final = PodView(namespace="storage", name="replica-1", uid="", placed=True)


def _change(life: Life, **changes: Any) -> bool:
    """Change the Node. Its changes leave no time from which a deadline could count."""
    before = life.fake.node
    life.fake.node = attrs.evolve(before, **changes)
    life.history.untimed = True
    if life.lent and names.RECLAIM_REQUESTED in before.annotations:
        life.history.reclaimed = True
    return True


def _toggled(found: Mapping[str, str], key: str, value: str) -> dict[str, str]:
    return (
        {name: text for name, text in found.items() if name != key} if key in found else {**found, key: value}
    )


def _edit(name: str) -> Move:
    def move(life: Life) -> bool:
        # An invalid spec names no host, so it would have no twin.
        return (name != "invalid" or life.other is None) and moves.toggle(life, name)

    move.__name__ = f"the spec: {name}, or not"
    return move


INVALID, HOLD, NO_AGENT, AGENT_REQUIRED = map(_edit, ("invalid", "hold", "no agent", "agent required"))
AGENT_OPTIONAL = _edit("agent optional")


# Who may touch the Node


def toggle_consent(life: Life) -> bool:
    node = life.fake.node
    return node is not None and _change(
        life, labels=_toggled(node.labels, names.CONSENT_LABEL, states.NAMESPACE)
    )


def consent_moves_away(life: Life) -> bool:
    node = life.fake.node
    return states.may_lend(node) and _change(life, labels={**node.labels, names.CONSENT_LABEL: states.OTHERS})


def _begin_again(life: Life) -> bool:
    """Replace the machine by a new one with the same spec. Only the Node knows the past."""
    machine, record = life.fake.machine, life.view.status.reclaim
    held = record is not None and record.state is ReclaimState.HELD and life.wanted != "Active"
    held &= names.RECLAIM_RELEASE not in machine.metadata.annotations and "disabled" not in life.edits
    life.history = life.history.restored(life, released=True)
    life.history.restored_hold = held and life.history.held_on == life.fake.node.uid
    fresh = start(edits=life.edits).fake.machine
    meta = attrs.evolve(fresh.metadata, uid=f"{machine.metadata.uid}'")
    life.fake.machine, life.fake.gone = attrs.evolve(fresh, metadata=meta, edited_at=life.server_time), False
    life.restart()
    return True


def consent_moves_here(life: Life) -> bool:
    """Turn the past into that of another namespace's machine, from which the consent moves to a new one."""
    node = life.fake.node
    if not states.may_lend(node) or not node.annotations.get(names.CLAIMED_BY_ANNOTATION, "").startswith(
        states.NAMESPACE
    ):
        return False
    ours, theirs = f"{states.NAMESPACE}/", f"{states.OTHERS}/"
    _change(life, annotations={key: text.replace(ours, theirs) for key, text in node.annotations.items()})
    return _begin_again(life)


def machine_is_created_again(life: Life) -> bool:
    return life.is_let_go and states.may_lend(life.fake.node) and _begin_again(life)


def toggle_control_plane(life: Life) -> bool:
    node = life.fake.node
    return node is not None and _change(life, labels=_toggled(node.labels, states.CONTROL_PLANE, ""))


def toggle_rival(life: Life) -> bool:
    """Let another machine claim a Node without a claim, or give it up."""
    node = life.fake.node
    if node is None or node.annotations.get(names.CLAIMED_BY_ANNOTATION, states.RIVAL) != states.RIVAL:
        return False
    return _change(life, annotations=_toggled(node.annotations, names.CLAIMED_BY_ANNOTATION, states.RIVAL))


def node_is_deleted(life: Life) -> bool:
    found = life.fake.node is not None
    life.fake.node, life.fake.pods, life.fake.agent_config, life.foreign_cordon = None, (), None, False
    life.history.needs_cordon = life.history.stripped = False
    life.history.restored_hold &= names.RECLAIM_HOLD in life.fake.machine.metadata.annotations
    return found


def _registers(life: Life, *, closed: bool, computer: str = states.COMPUTER) -> bool:
    """Replace the Node by a new object, which has no consent."""
    node_is_deleted(life)
    life.serial += 1
    life.fake.node = states.registered(
        f"uid-node-{life.serial}", closed=closed, consent=False, computer=computer
    )
    life.scanned = False
    return True


def node_registers_closed(life: Life) -> bool:
    return _registers(life, closed=True)


def node_registers_open(life: Life) -> bool:
    return _registers(life, closed=False)


def another_computer_registers(life: Life) -> bool:
    return _registers(life, closed=False, computer="uuid-server")


def _returns_with_its_pods(life: Life, *, closed: bool) -> bool:
    """Replace the Node so soon that Kubernetes keeps its pods."""
    pods = life.fake.pods
    _registers(life, closed=closed)
    life.fake.pods = pods
    life.history.untimed = True
    life.history.outlasted_node = frozenset(pod.uid for pod in pods)
    return True


def node_returns_open(life: Life) -> bool:
    return _returns_with_its_pods(life, closed=False)


def node_returns_closed(life: Life) -> bool:
    return _returns_with_its_pods(life, closed=True)


# An administrator


def toggle_cordon(life: Life) -> bool:
    """Run `kubectl cordon` or `uncordon`. Beside our mark, no controller could tell a cordon from ours."""
    node = life.fake.node
    if node is None or (not node.unschedulable and names.CORDONED_BY in node.annotations):
        return False
    life.foreign_cordon, life.history.needs_cordon = not node.unschedulable, False
    return _change(life, unschedulable=life.foreign_cordon)


def taint_is_removed(life: Life) -> bool:
    """Strip our taint. If status has missed the whole removal, no controller could tell that from a loan."""
    node, status = life.fake.node, life.view.status
    if (
        node is None
        or states.is_open(node)
        or (states.is_closed(node) and status.lent_since and not status.shutdown)
    ):
        return False
    graceful = status.shutdown is not None and status.shutdown.manner is Manner.GRACEFUL
    drained = graceful and node.unschedulable and not life.foreign_cordon and life.wanted != "Active"
    life.history.stripped = (
        names.CLAIMED_BY_ANNOTATION in node.annotations if states.is_closed(node) else drained
    )
    # A Warning that still stands is not repeated.
    life.history.stripped &= all(each.reason != "ClosedTaintRemoved" for each in status.conditions)
    return _change(life, taints=tuple(taint for taint in node.taints if taint != states.CLOSED))


def toggle_out_of_service(life: Life) -> bool:
    """Run the command that we advise for a host that stays off, or undo it. Kubernetes removes the pods."""
    node = life.fake.node
    if node is not None and states.OUT_OF_SERVICE in node.taints:
        return _change(life, taints=tuple(taint for taint in node.taints if taint != states.OUT_OF_SERVICE))
    if node is None or node.reachable:
        return False
    life.fake.pods = ()
    return _change(life, taints=(*node.taints, states.OUT_OF_SERVICE))


# The host


def host_wakes(life: Life) -> bool:
    node = life.fake.node
    return node is not None and not node.ready and _change(life, ready=True, reachable=True)


def wanted_host_wakes(life: Life) -> bool:
    return life.wanted == "Active" and host_wakes(life)


def agent_scans(life: Life) -> bool:
    """Write the first heartbeat of a loan. The agent rests while its Node is closed."""
    node, config = life.fake.node, life.fake.agent_config
    if node is None or config is None or life.silent or states.is_closed(node):
        return False
    if not node.reachable or names.AGENT_HEARTBEAT in node.annotations or life.desk is not None:
        return False
    beat = expected_heartbeat(config.text).words
    life.fake.node = attrs.evolve(node, annotations={**node.annotations, names.AGENT_HEARTBEAT: beat})
    life.scanned = True
    return True


def owner_asks(life: Life) -> bool:
    """Write a request. On a closed Node that is no reclaim, and only ends pods."""
    before, record = life.history.reclaimed, life.view.status.reclaim
    if record is not None and record.state is ReclaimState.IN_PROGRESS:
        return False  # on a Node that has registered again; the reclaim still counts from the first request
    asked = moves.request_reclaim(life)
    life.history.reclaimed = before or (asked and life.lent)
    return asked


def _pod_arrives(life: Life, pod: PodView) -> bool:
    """Start a pod that no taint keeps out. If the kubelet is awake, it replaces one that terminates."""
    fake, history = life.fake, life.history
    if fake.node is None or any(
        it.name == pod.name and not (it.deleting and fake.node.reachable) for it in fake.pods
    ):
        return False
    life.serial += 1
    new = attrs.evolve(pod, uid=f"uid-pod-{life.serial}", arrived_at=life.server_time)
    others = (it for it in fake.pods if it.name != pod.name and not it.daemon)
    fake.pods = (*sorted((*others, new), key=lambda it: it.name), DAEMON)
    if not (life.lent and states.is_open(fake.node)):
        history.arrivals = {**history.arrivals, new.uid: life.now}
    if not life.lent:
        history.refused_since = None
    return True


def pod_arrives(life: Life) -> bool:
    return _pod_arrives(life, POD)


def pod_that_skips_drains_arrives(life: Life) -> bool:
    return _pod_arrives(life, attrs.evolve(POD, skips_drain=True))


def pod_is_placed(life: Life) -> bool:
    """Let a program such as Longhorn write the Node's name into a pod. It knows only the cordon."""
    node = life.fake.node
    return node is not None and not node.unschedulable and _pod_arrives(life, REPLICA)


def a_minute_passes(life: Life) -> bool:
    """Use up half the time of a pod on the closed Node."""
    if life.lent or life.now not in life.history.arrivals.values():
        return False
    life.wait_until(life.now + timedelta(minutes=1))
    return True


NODE_LAGS: Final = moves.lags(Part.NODE)
GOES_ON: Final = (agent_scans, wanted_host_wakes)
"""The moves that happen without a user."""


def mend(life: Life) -> None:
    """Give the machine a valid spec, and a Node that it may touch. Its host may go on sleeping."""
    if life.fake.node is None:
        node_registers_closed(life)
    node = life.fake.node
    for applies, move in (
        ("invalid" in life.edits, INVALID),
        (node.labels.get(names.CONSENT_LABEL) == states.OTHERS, toggle_consent),
        (node.labels.get(names.CONSENT_LABEL) != states.NAMESPACE, toggle_consent),
        (states.OUT_OF_SERVICE in node.taints, toggle_out_of_service),
        (states.CONTROL_PLANE in node.labels, toggle_control_plane),
        (node.annotations.get(names.CLAIMED_BY_ANNOTATION) == states.RIVAL, toggle_rival),
    ):
        if applies:
            move(life)
