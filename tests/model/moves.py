"""What can happen to a machine and its world, as moves. `neighbours.py` and `mishaps.py` have more.

A move changes a `Life`, and returns whether it was possible.
"""

from collections.abc import Callable
from datetime import timedelta
from typing import Any, Final

import attrs

from fivespot.core.api.machine_status import ReclaimState
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import Absent, Present
from fivespot.core.decision.observation import ClusterView, HostAccess, NodeView
from fivespot.core.decision.want.override import Override
from fivespot.core.names import (
    CAPI_PAUSED_ANNOTATION,
    CORDONED_BY,
    K0SMOTRON_FINALIZER,
    K0SMOTRON_MACHINE,
    OVERRIDE,
    RECLAIM_REASON,
    RECLAIM_RELEASE,
    RECLAIM_REQUESTED,
)
from fivespot.core.reconcile.memory import Memory
from fivespot.core.times.instant import format_instant
from tests.model import model
from tests.model.life import DAEMON, OF_REMOVALS, POD, Life, edited, is_empty
from tests.model.plain_node import states

type Move = Callable[[Life], bool]
FOREIGN_FINALIZER: Final = "example.com/backup"


def _says(name: str) -> Move:
    def move(life: Life) -> bool:
        if life.says == name:
            return False
        life.says, life.ends_at, life.history.said_at = name, None, life.server_time
        return True

    move.__name__ = f"the provider: {name}"
    return move


def toggle(life: Life, edit: str) -> bool:
    life.edits ^= {edit}
    machine = life.fake.machine
    meta = attrs.evolve(machine.metadata, generation=machine.metadata.generation + 1)
    life.fake.machine = attrs.evolve(
        edited(life.edits), metadata=meta, status=machine.status, edited_at=life.server_time
    )
    return True


def toggle_enabled(life: Life) -> bool:
    return toggle(life, "disabled")


def toggle_kill(life: Life) -> bool:
    return toggle(life, "killed")


def toggle_typo(life: Life) -> bool:
    """Add an unknown field to the spec of the RemoteMachine, or remove it."""
    return toggle(life, "misspelt")


def toggle_notice(life: Life) -> bool:
    return toggle(life, "notice")


def toggle_program(life: Life) -> bool:
    return toggle(life, "more programs")


def toggle_taint(life: Life) -> bool:
    return toggle(life, "more taints")


def toggle_rejoin_after(life: Life) -> bool:
    return toggle(life, "rejoins")


def _announces(hours: float, says: str = "active") -> Move:
    def move(life: Life) -> bool:
        end = life.now.replace(microsecond=0) + timedelta(hours=hours)
        if life.says != says or life.history.said_at is None or life.ends_at == end:
            return False
        life.ends_at = end
        return True

    move.__name__ = f"the provider announces that it is {says} for {hours} hours"
    return move


def _metadata(life: Life, **changes: Any) -> None:
    meta = attrs.evolve(life.fake.machine.metadata, **changes)
    life.fake.machine = attrs.evolve(life.fake.machine, metadata=meta)


def delete_object(life: Life) -> bool:
    if life.fake.machine.metadata.deleting:
        return False
    _metadata(life, deleting_since=life.now)
    # An object without a finalizer is deleted at once.
    life.fake.gone = not life.fake.machine.metadata.finalizers
    return True


def toggle_foreign_finalizer(life: Life) -> bool:
    """Add the finalizer of another program, or remove it. A deleted object accepts no new one."""
    meta = life.fake.machine.metadata
    if meta.deleting and FOREIGN_FINALIZER not in meta.finalizers:
        return False
    _metadata(life, finalizers=tuple(sorted({*meta.finalizers} ^ {FOREIGN_FINALIZER})))
    life.fake.gone = meta.deleting and not life.fake.machine.metadata.finalizers
    return True


def annotate(life: Life, key: str, value: str | None) -> None:
    kept = {name: text for name, text in life.fake.machine.metadata.annotations.items() if name != key}
    _metadata(life, annotations=kept if value is None else {**kept, key: value})
    if key == OVERRIDE and value is not None:
        life.history.override = None
    if value is None:
        # `managedFields` has no time for a removal.
        life.history.untimed = True
    else:
        life.fake.machine = attrs.evolve(life.fake.machine, edited_at=life.server_time)


def override_on_for_an_hour(life: Life) -> bool:
    annotate(life, OVERRIDE, str(Override(active=True, until=life.now + timedelta(hours=1))))
    return True


def override_off(life: Life) -> bool:
    annotate(life, OVERRIDE, str(Override(active=False)))
    return True


def clear_override(life: Life) -> bool:
    found = OVERRIDE in life.fake.machine.metadata.annotations
    if found:
        annotate(life, OVERRIDE, None)
    return found


def toggle_pause(life: Life) -> bool:
    paused = CAPI_PAUSED_ANNOTATION in life.fake.machine.metadata.annotations
    annotate(life, CAPI_PAUSED_ANNOTATION, None if paused else "true")
    return True


def toggle_cluster_pause(life: Life) -> bool:
    cluster = life.fake.cluster
    if not isinstance(cluster, Present):
        return False
    view = cluster.value
    life.fake.cluster = Present(attrs.evolve(view, paused=not view.paused, generation=view.generation + 1))
    return True


def toggle_machine_pause(life: Life) -> bool:
    capi = life.fake.capi
    if capi is None:
        return False
    found = dict(capi.metadata.annotations)
    if found.pop(CAPI_PAUSED_ANNOTATION, None) is None:
        found[CAPI_PAUSED_ANNOTATION] = ""
    life.fake.capi = attrs.evolve(capi, metadata=attrs.evolve(capi.metadata, annotations=found))
    return True


def delete_cluster(life: Life) -> bool:
    cluster = life.fake.cluster
    if not isinstance(cluster, Present) or cluster.value.deleting:
        return False
    life.fake.cluster = Present(attrs.evolve(cluster.value, deleting=True, deleting_since=life.server_time))
    return True


def cluster_goes(life: Life) -> bool:
    if isinstance(life.fake.cluster, Absent):
        return False
    life.fake.cluster = Absent()
    # Status forgets a Node whose Cluster is deleted.
    life.unrecorded = True
    return True


def cluster_comes(life: Life) -> bool:
    if not isinstance(life.fake.cluster, Absent):
        return False
    life.fake.cluster = Present(ClusterView())
    return True


def request_reclaim(life: Life) -> bool:
    node = life.fake.node
    if node is None or RECLAIM_REQUESTED in node.annotations:
        return False
    asked = {**node.annotations, RECLAIM_REQUESTED: "true", RECLAIM_REASON: model.REQUEST_REASON}
    life.fake.node = attrs.evolve(node, annotations=asked, requested_at=life.server_time)
    life.history.reclaimed, life.history.asked_at = True, life.server_time
    return True


def release_reclaim(life: Life) -> bool:
    reclaim = life.fake.machine.status.reclaim
    if reclaim is None or reclaim.state is not ReclaimState.HELD or reclaim.observed_at is None:
        return False
    value = format_instant(reclaim.observed_at)
    if life.fake.machine.metadata.annotations.get(RECLAIM_RELEASE) == value:
        return False
    annotate(life, RECLAIM_RELEASE, value)
    life.history.restored_hold = False
    return True


def _capi_acts(life: Life) -> bool:
    """Whether Cluster API reconciles this Machine now."""
    capi, cluster = life.fake.capi, life.fake.cluster
    paused = isinstance(cluster, Present) and cluster.value.paused
    return capi is not None and not paused and CAPI_PAUSED_ANNOTATION not in capi.metadata.annotations


def can_install(life: Life) -> bool:
    """Whether the provider can set up the host now. A host that is condemned, or in use, does not join."""
    fake, capi = life.fake, life.fake.capi
    if capi is None or not _capi_acts(life) or capi.provider_id or capi.failure or capi.metadata.deleting:
        return False
    if fake.infrastructure is None or fake.bootstrap is None or not isinstance(fake.cluster, Present):
        return False
    return not capi.unhealthy and life.permanent is None and bool(fake.infrastructure.host)


def provision(life: Life) -> bool:
    """Set up the host: its Node appears."""
    fake, capi = life.fake, life.fake.capi
    if not can_install(life):
        return False
    stray, life.theirs = fake.node, False
    fake.provision(capi.metadata.uid)
    fake.infrastructure = attrs.evolve(fake.infrastructure, done=True)
    if stray is not None:
        # A kubelet that finds its Node uses it again.
        fake.node = attrs.evolve(stray, provider_id=fake.capi.provider_id if fake.capi else "")
    life.unrecorded = True
    return True


def join(life: Life) -> bool:
    fake = life.fake
    if fake.capi is None or fake.node is None or fake.node.ready or fake.capi.metadata.deleting:
        return False
    if fake.capi.unhealthy:
        return False
    fake.node = attrs.evolve(fake.node, ready=True, reachable=True)
    fake.capi = attrs.evolve(fake.capi, phase="Running")
    return True


def lose_node(life: Life) -> bool:
    """Stop the reports of the kubelet."""
    if life.fake.node is None or not life.fake.node.ready:
        return False
    life.fake.node = attrs.evolve(life.fake.node, ready=False, reachable=False)
    return True


def removal_step(life: Life) -> bool:
    """Do the next step of a removal by Cluster API: infrastructure, bootstrap, Node, Machine."""
    fake = life.fake
    if fake.capi is None or not fake.capi.metadata.deleting or not _capi_acts(life):
        return False
    if fake.infrastructure is not None:
        if fake.infrastructure.access is not None:
            return False
        fake.infrastructure = None
    elif fake.bootstrap is not None:
        fake.bootstrap = None
    elif fake.node is not None and life.child and fake.node.provider_id == fake.capi.provider_id:
        fake.node, fake.pods = None, ()
    else:
        fake.capi = None
    return True


def hasty_removal(life: Life) -> bool:
    """Delete Machine and Node, and leave the rest, as if a user had removed Cluster API's finalizer."""
    if life.fake.capi is None:
        return False
    life.fake.capi = None
    return True


def vanish(life: Life) -> bool:
    """Delete the three objects without the controller. The Node stays."""
    if is_empty(life.fake):
        return False
    life.fake.capi = life.fake.bootstrap = life.fake.infrastructure = None
    return True


def somebody_deletes_machine(life: Life) -> bool:
    capi = life.fake.capi
    if capi is None or capi.metadata.deleting:
        return False
    life.fake.capi = attrs.evolve(capi, metadata=attrs.evolve(capi.metadata, deleting_since=life.now))
    return True


def fail(life: Life) -> bool:
    """Make the Machine fail terminally."""
    capi = life.fake.capi
    if capi is None or capi.failure:
        return False
    life.fake.capi = attrs.evolve(capi, failure="CreateError")
    if not capi.provider_id and not capi.metadata.deleting:
        life.history.failed_at = life.history.failed_at or life.now
    return True


def node_returns(life: Life) -> bool:
    """Start a host that was off when its machine was removed: its old kubelet registers again."""
    last = life.fake.machine.status.last_node
    if life.fake.capi is not None or life.fake.node is not None or last is None or last.name != model.NAME:
        return False
    life.serial += 1
    life.theirs = False
    life.fake.node = NodeView(
        name=last.name,
        uid=f"returned-{life.serial}",
        resource_version="1",
        provider_id=f"sim://{model.NAMESPACE}/{model.NAME}",
        system_uuid=last.system_uuid,
        ready=True,
        labels={K0SMOTRON_MACHINE: model.NAME},
    )
    return True


def take_mark_off(life: Life) -> bool:
    """Remove our cordon mark from a Node that came back, as a user does to take the Node over."""
    node = life.fake.node
    if node is None or life.fake.capi is not None or not node.unschedulable:
        return False
    kept = {key: value for key, value in node.annotations.items() if key != CORDONED_BY}
    life.fake.node = attrs.evolve(node, unschedulable=False, annotations=kept)
    life.theirs = True
    return True


def pods_appear(life: Life) -> bool:
    if life.fake.node is None or life.fake.pods or life.fake.node.unschedulable:
        return False
    if life.plain and not (life.lent and states.is_open(life.fake.node)):
        return False
    life.fake.pods = (POD, DAEMON)
    return True


def pods_end(life: Life) -> bool:
    """Let the kubelet confirm the end of the terminating pods. That of a plain Node has to be awake."""
    if life.plain and life.fake.pods and not life.fake.node.reachable:
        return False
    kept = tuple(pod for pod in life.fake.pods if not pod.deleting)
    changed = kept != life.fake.pods
    life.fake.pods = kept
    return changed


def pod_with_a_volume_appears(life: Life) -> bool:
    """Only a Node that has been Ready can have mounted one."""
    if life.fake.node is None or not life.fake.node.ready or not pods_appear(life):
        return False
    life.fake.pods = (attrs.evolve(POD, claims=("data",)),)
    life.fake.node = attrs.evolve(life.fake.node, volumes_attached=("pv-1",))
    return True


def volume_detaches(life: Life) -> bool:
    node = life.fake.node
    if node is None or not node.volumes_attached or any(pod.claims for pod in life.fake.pods):
        return False
    life.fake.node = attrs.evolve(node, volumes_attached=())
    return True


def pod_returns(life: Life) -> bool:
    """Replace a pod that has left by one that tolerates the cordon."""
    node, pods = life.fake.node, life.fake.pods
    if node is None or not node.unschedulable or any(not pod.daemon and not pod.deleting for pod in pods):
        return False
    life.serial += 1
    life.fake.pods = (attrs.evolve(POD, uid=f"uid-pod-{life.serial}"), DAEMON)
    return True


def _pooled_host_sticks(life: Life, reserved: HostAccess | None) -> bool:
    """Begin the deletion of a RemoteMachine from a pool, which k0smotron cannot finish."""
    fake, capi, host = life.fake, life.fake.capi, life.fake.infrastructure
    if capi is None or not capi.metadata.deleting or host is None or host.access or fake.bootstrap is None:
        return False
    meta = attrs.evolve(host.metadata, deleting_since=life.now, finalizers=(K0SMOTRON_FINALIZER,))
    access = HostAccess(pooled=True, ssh_key="misspelt")
    fake.infrastructure = attrs.evolve(host, metadata=meta, done=bool(capi.provider_id), access=access)
    fake.capi, fake.bootstrap = attrs.evolve(capi, bootstrapped=True), attrs.evolve(fake.bootstrap, done=True)
    life.reserved = reserved
    return True


def empty_pool_delays_deletion(life: Life) -> bool:
    return life.fake.node is None and _pooled_host_sticks(life, None)


def reserved_host_delays_deletion(life: Life) -> bool:
    return _pooled_host_sticks(life, HostAccess(address="192.0.2.42", ssh_key="ssh", addressed=True))


def toggle_agent(life: Life) -> bool:
    """Stop the node agent after a last heartbeat, or start it again."""
    for node in life.nodes:
        life.renew_heartbeat(node.name)
    life.silent = not life.silent
    return True


def toggle_crd(life: Life) -> bool:
    """Install a CRD that lacks fields of status, or the present one."""
    life.old_crd = not life.old_crd
    return True


def cluster_api_is_older(life: Life) -> bool:
    before, life.capi_version = life.capi_version, "v1beta1"
    return before != life.capi_version


def caches_remember_deletions(life: Life) -> bool:
    before, life.remembers = life.remembers, True
    return not before


def work_is_stopped(life: Life) -> bool:
    return not life.fake.gone and life.stop_work()


def controller_restarts(life: Life) -> bool:
    life.restart()
    return True


def restore(life: Life) -> bool:
    """Restore a backup from before any removal: status is lost, and the ScheduledMachine has another uid."""
    machine = life.fake.machine
    if machine.status == type(machine.status)():
        return False
    life.history = life.history.restored(life, released=RECLAIM_RELEASE in machine.metadata.annotations)
    life.fake.machine = attrs.evolve(machine, status=type(machine.status)(), edited_at=life.server_time)
    _metadata(life, uid=f"{machine.metadata.uid}'")
    life.unrecorded, life.memory = True, Memory()
    capi = life.fake.capi
    if capi is not None:
        kept = {key: text for key, text in capi.metadata.annotations.items() if key not in OF_REMOVALS}
        life.fake.capi = attrs.evolve(capi, metadata=attrs.evolve(capi.metadata, annotations=kept))
    return True


def toggle_budget(life: Life) -> bool:
    life.budget = not life.budget
    return True


def next_action_fails(life: Life) -> bool:
    before, life.fault, life.fault_after = life.fault, life.fault or "Forbidden", 0
    return before is None


def toggle_child(life: Life) -> bool:
    life.child = not life.child
    return True


def toggle_access(life: Life) -> bool:
    """Delete the Secret with the kubeconfig, or create it again. The connection still works."""
    life.access_lost = not life.access_lost
    return True


def _unreadable(part: act.Part) -> Move:
    def move(life: Life) -> bool:
        life.unreadable ^= {part}
        return True

    move.__name__ = f"{part.value} cannot be read, or can again"
    return move


def lags(part: act.Part) -> Move:
    def move(life: Life) -> bool:
        if part in life.cache:
            life.cache = {name: seen for name, seen in life.cache.items() if name is not part}
        else:
            life.cache = {**life.cache, part: life.truth(part)}
        return True

    move.__name__ = f"the cache of {part.value} stops, or catches up"
    return move


def time_passes(life: Life) -> bool:
    """Advance the clock to the instant at which the last decision asked to be requeued."""
    if life.wake is None or life.wake <= life.now or life.only_renews_question:
        return False
    life.wait_until(life.wake)
    return True


def an_hour_passes(life: Life) -> bool:
    life.wait_until(life.now + timedelta(hours=1))
    return True


def _set_clock(life: Life, hours: int) -> bool:
    by = timedelta(hours=hours)
    if life.set_by == by:
        return False
    life.now, life.set_by, life.wake = life.now + by, life.set_by + by, None
    for each in life.machines:
        each.history.clock_was_set = True
    return True


def clock_is_set_forward(life: Life) -> bool:
    return _set_clock(life, 1)


def clock_is_set_back(life: Life) -> bool:
    return _set_clock(life, -1)


ACTIVE, INACTIVE, NOT_FOUND, NOT_READY = (
    _says(name) for name in ("active", "inactive", "not found", "not ready")
)
ENDS_SOON, ENDS_LATE = _announces(1.5), _announces(3.5)
OPENS_SOON = _announces(0.5, "inactive")
UNREADABLE: Final = {part: _unreadable(part) for part in act.Part if part is not act.Part.ATTACHED_CLAIMS}
"""No pod of the model asks to be given up, so no decision reads the attached claims."""
LAGS: Final = {part: lags(part) for part in (act.Part.MACHINE, act.Part.INFRASTRUCTURE, act.Part.BOOTSTRAP)}

CLUSTER_API: Final[tuple[Move, ...]] = (provision, join, removal_step, pods_end, volume_detaches)
"""The moves that happen without a user."""
