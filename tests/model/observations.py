"""Observations with defaults. A test changes only what matters for it.

`up()` is an active machine with a Ready Node, and `down()` an inactive one without any object. All other
states are changes of these two. `stored` puts a decision into the next observation, as a controller would.
"""

from datetime import UTC, datetime, timedelta
from typing import Any, Final

import attrs

from fivespot.core.api.common import Condition, Metadata, ObjectReference, OwnerReference
from fivespot.core.api.machine_status import Manner, ScheduledMachineStatus, Shutdown
from fivespot.core.decision import actions as act
from fivespot.core.decision.decide import decide
from fivespot.core.decision.digests import made_of
from fivespot.core.decision.knowledge import Absent, Present, Unknown
from fivespot.core.decision.observation import (
    CapiMachineView,
    ClusterView,
    DependentView,
    FoundTaint,
    MachineView,
    NodeView,
    Observation,
    PodView,
    ProviderView,
)
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import (
    CORDONED_BY,
    CREATED_FROM_ANNOTATION,
    FINALIZER,
    LENT_LABEL_AND_TAINT,
    LENT_VALUE,
    MACHINE_API_VERSION,
    MACHINE_KIND,
    MACHINE_LABEL,
    NODE_CLUSTER_NAMESPACE,
    NODE_MACHINE_ANNOTATION,
    RECLAIM_REASON,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
)
from tests.support.builders import scheduled_machine

NOW: Final = datetime(2026, 3, 2, 12, tzinfo=UTC)
BORN: Final = NOW - timedelta(hours=1)
"""When the CAPI Machine was created."""
NAME: Final = "desk-042"
NAMESPACE: Final = "floor-2"
UID: Final = "uid-machine"
MARK: Final = f"{NAMESPACE}/{NAME}"
GONE: Final = Absent(live=True)
CACHED: Final = Absent()
UNREADABLE: Final = Unknown("PermissionDenied", "403")
UNREACHABLE: Final = Unknown("ChildClusterUnreachable", "connection refused")
HOUR: Final = timedelta(hours=1)
SECOND: Final = timedelta(seconds=1)
KUBELET_WAIT: Final = timedelta(seconds=3.5)


def machine(
    status: ScheduledMachineStatus | None = None,
    *,
    annotations: dict[str, str] | None = None,
    deleting: bool = False,
    finalizer: bool = True,
    **spec: Any,
) -> MachineView:
    """Return a ScheduledMachine. `spec` replaces or adds fields of its spec, as in a manifest."""
    document = scheduled_machine(NAME, **spec)
    meta = Metadata(
        name=NAME,
        namespace=NAMESPACE,
        uid=UID,
        resource_version="7",
        generation=3,
        annotations=annotations or {},
        finalizers=(FINALIZER,) if finalizer else (),
        created_at=BORN,
        deleting_since=NOW if deleting else None,
    )
    view = read_machine({**document, "metadata": {"name": NAME, "namespace": NAMESPACE}})
    return attrs.evolve(view, metadata=meta, status=status or ScheduledMachineStatus())


def provider(active: Any = True, *, generation: int = 1, **status: Any) -> Present[ProviderView]:
    """Return a provider's object."""
    return Present(ProviderView(generation=generation, status={"active": active, **status}))


def stale_provider(since: datetime, *, active: bool = True) -> Present[ProviderView]:
    """Return a provider that has not answered the edit of its spec."""
    status = {"active": active, "observedGeneration": 1}
    return Present(ProviderView(generation=2, status=status, stale_since=since))


def cluster(**fields: Any) -> Present[ClusterView]:
    """Return the CAPI Cluster."""
    return Present(ClusterView(**{"generation": 4, **fields}))


def _meta(
    uid: str, *, ours: bool = True, owner: str = UID, owners: tuple[OwnerReference, ...] = (), **more: Any
) -> Metadata:
    mine = OwnerReference(api_version=MACHINE_API_VERSION, kind=MACHINE_KIND, name=NAME, uid=owner)
    deleting = more.pop("deleting", False)
    return Metadata(
        **{
            "name": NAME,
            "namespace": NAMESPACE,
            "uid": uid,
            "resource_version": "11",
            "labels": {MACHINE_LABEL: NAME} if ours else {},
            "owners": (mine, *owners) if ours else owners,
            "created_at": BORN,
            "deleting_since": NOW if deleting else None,
            **more,
        }
    )


_OF_META: Final = ("ours", "owner", "owners", "deleting", "annotations", "labels", "created_at")


def capi(uid: str = "uid-capi", **fields: Any) -> Present[CapiMachineView]:
    """Return a running CAPI Machine of ours."""
    of_meta = {name: fields.pop(name) for name in _OF_META if name in fields}
    return Present(
        CapiMachineView(
            **{
                "metadata": _meta(uid, **of_meta),
                "api_version": "cluster.x-k8s.io/v1beta2",
                "phase": "Running",
                "bootstrap": ObjectReference(kind="K0sWorkerConfig", name=NAME),
                "infrastructure": ObjectReference(kind="RemoteMachine", name=NAME),
                "provider_id": "metal://desk-042",
                "node_name": "node-1",
                **fields,
            }
        )
    )


def young_capi(**fields: Any) -> Present[CapiMachineView]:
    """Return a CAPI Machine without a Node."""
    return capi(**{"phase": "Provisioning", "provider_id": "", "node_name": "", **fields})


TAKER: Final = OwnerReference(
    api_version="cluster.x-k8s.io/v1beta2", kind="Machine", name=NAME, uid="uid-capi", controller=True
)


def bootstrap(*, taken: bool = True, kind: str = "K0sWorkerConfig", **meta: Any) -> Present[DependentView]:
    """Return the bootstrap object. With `taken`, a CAPI Machine owns it."""
    owners = (TAKER,) if taken else ()
    view = DependentView(
        metadata=_meta("uid-bootstrap", owners=owners, **meta),
        api_version="bootstrap.cluster.x-k8s.io/v1beta1",
        kind=kind,
    )
    return Present(view)


def infrastructure(*, taken: bool = True, kind: str = "RemoteMachine", **meta: Any) -> Present[DependentView]:
    """Return the infrastructure object. With `taken`, a CAPI Machine owns it."""
    owners = (TAKER,) if taken else ()
    view = DependentView(
        metadata=_meta("uid-infrastructure", owners=owners, **meta),
        api_version="infrastructure.cluster.x-k8s.io/v1beta1",
        kind=kind,
    )
    return Present(view)


def reporting(dependent: Present[DependentView], **fields: Any) -> Present[DependentView]:
    """Return a bootstrap or infrastructure object with what its provider reports."""
    return Present(attrs.evolve(dependent.value, **fields))


def node(**fields: Any) -> Present[NodeView]:
    """Return the Ready Node of the machine, as Cluster API annotates it."""
    annotations = {
        NODE_MACHINE_ANNOTATION: NAME,
        NODE_CLUSTER_NAMESPACE: NAMESPACE,
        **fields.pop("annotations", {}),
    }
    return Present(
        NodeView(
            **{
                "name": "node-1",
                "uid": "uid-node",
                "resource_version": "21",
                "provider_id": "metal://desk-042",
                "system_uuid": "system-1",
                "ready": True,
                "annotations": annotations,
                "labels": {LENT_LABEL_AND_TAINT: LENT_VALUE},
                **fields,
            }
        )
    )


def cordoned(**fields: Any) -> Present[NodeView]:
    """Return the Node with our cordon."""
    annotations = {CORDONED_BY: MARK, **fields.pop("annotations", {})}
    return node(unschedulable=True, annotations=annotations, **fields)


def requested(at: str | None = None, reason: str = "process-match: java") -> dict[str, str]:
    """Return the annotations of a reclaim request."""
    time = {RECLAIM_REQUESTED_AT: at} if at is not None else {}
    return {RECLAIM_REQUESTED: "true", RECLAIM_REASON: reason, **time}


def pod(name: str = "web-1", **fields: Any) -> PodView:
    """Return a pod that a drain evicts."""
    return PodView(**{"namespace": "apps", "name": name, "uid": f"uid-{name}", **fields})


def taint(
    key: str = "example.com/lent", value: str | None = None, effect: str = "NoSchedule", **fields: Any
) -> FoundTaint:
    """Return a taint on a Node."""
    return FoundTaint(key=key, value=value, effect=effect, **fields)


def down(view: MachineView | None = None, **parts: Any) -> Observation:
    """Return an unwanted machine without any object."""
    found: dict[str, Any] = {
        "machine": view or machine(),
        "provider": provider(active=False),
        "cluster": cluster(),
        "capi_machine": GONE,
        "bootstrap": GONE,
        "infrastructure": GONE,
        "node": GONE,
        "last_node": GONE,
        "last_node_confirmed": True,
        "pods": CACHED,
        **parts,
    }
    return Observation(**found)


def standing(view: MachineView | None = None, **parts: Any) -> Observation:
    """Return a machine whose objects all exist, but are not in status yet."""
    view = view or machine()
    origin = {CREATED_FROM_ANNOTATION: made_of(view.spec)} if view.spec is not None else {}
    found: dict[str, Any] = {
        "provider": provider(),
        "capi_machine": capi(annotations=origin),
        "bootstrap": bootstrap(),
        "infrastructure": infrastructure(),
        "node": node(),
        **parts,
    }
    return down(view, **found)


def at_rest(obs: Observation, now: datetime = NOW) -> Observation:
    """Return the observation with the status that is stored when nothing more is written."""
    for _ in range(8):
        decision = decide(obs, now)
        if decision.status == obs.machine.status:
            return obs
        obs = stored(obs, decision)
    message = f"never comes to rest: {obs.machine.status}"
    raise AssertionError(message)


def up(view: MachineView | None = None, **parts: Any) -> Observation:
    """Return an active machine with a Ready Node, changed by `parts`."""
    return attrs.evolve(at_rest(standing(view)), **parts)


def stored(obs: Observation, decision: act.Decision) -> Observation:
    """Return the observation after the status of a decision was written."""
    return attrs.evolve(obs, machine=attrs.evolve(obs.machine, status=decision.status))


def with_spec(obs: Observation, **spec: Any) -> Observation:
    """Return the observation after an edit of the spec."""
    edited = machine(obs.machine.status, **spec)
    return attrs.evolve(obs, machine=attrs.evolve(edited, metadata=obs.machine.metadata))


def with_meta(obs: Observation, **metadata: Any) -> Observation:
    """Return the observation after a change of the machine's metadata."""
    meta = attrs.evolve(obs.machine.metadata, **metadata)
    return attrs.evolve(obs, machine=attrs.evolve(obs.machine, metadata=meta))


def with_status(obs: Observation, **fields: Any) -> Observation:
    """Return the observation with other values in the stored status."""
    status = attrs.evolve(obs.machine.status, **fields)
    return attrs.evolve(obs, machine=attrs.evolve(obs.machine, status=status))


def deleted(obs: Observation) -> Observation:
    """Return the observation after a user has deleted the ScheduledMachine."""
    return with_meta(obs, deleting_since=NOW)


def shutdown(since: datetime = NOW, **fields: Any) -> Shutdown:
    """Return a removal that began at `since`, with the default time limits of five minutes."""
    five = timedelta(minutes=5)
    return Shutdown(
        **{
            "started_at": since,
            "cause": "Provider",
            "drain_deadline": since + five,
            "deadline": since + five,
            **fields,
        }
    )


def leaving(
    *pods: PodView, view: MachineView | None = None, removal: Shutdown | None = None, **parts: Any
) -> Observation:
    """Return a graceful removal whose intent is stored. The Node is cordoned, and its pods are listed."""
    found = {"provider": provider(active=False), "node": cordoned(), "pods": Present(pods), **parts}
    return with_status(up(view, **found), shutdown=removal or shutdown())


def leaving_now(*pods: PodView, **parts: Any) -> Observation:
    """Return an urgent removal whose intent is stored."""
    obs = with_spec(leaving(*pods, **{"node": node(), **parts}), killSwitch=True)
    return with_status(obs, shutdown=shutdown(manner=Manner.NOW, cause="KillSwitch"))


def actions(decision: act.Decision) -> tuple[act.Action, ...]:
    """Return all actions, in order."""
    return tuple(action for group in decision.groups for action in group.actions)


def kinds(decision: act.Decision) -> list[str]:
    """Return the names of all actions, in order. Actions on the three objects have their role."""
    return [_kind(action) for action in actions(decision)]


def _kind(action: act.Action) -> str:
    name = type(action).__name__
    return (
        f"{name} {action.role.value}"
        if isinstance(action, act.Create | act.Delete | act.AdoptOwner)
        else name
    )


def events(decision: act.Decision) -> list[str]:
    """Return the reasons of all Events."""
    return [event.reason for event in decision.events]


def warnings(decision: act.Decision) -> list[str]:
    """Return the reasons of the Warning Events."""
    return [event.reason for event in decision.events if event.severity is act.EventType.WARNING]


def condition(status: ScheduledMachineStatus, of_type: str) -> Condition:
    """Return a condition that must exist."""
    return next(entry for entry in status.conditions if entry.type == of_type)


def reason(decision: act.Decision) -> str:
    """Return the reason of Ready."""
    return condition(decision.status, "Ready").reason


def look(
    obs: Observation, now: datetime = NOW, policy: Policy = DEFAULT_POLICY, **policies: Any
) -> act.Decision:
    """Decide at noon, with the default policy and `policies`."""
    return decide(obs, now, attrs.evolve(policy, **policies))


def follow(obs: Observation, now: datetime = NOW, **policies: Any) -> tuple[Observation, act.Decision]:
    """Decide, and return the observation after the status was written. No action is performed."""
    decision = look(obs, now, **policies)
    return stored(obs, decision), decision
