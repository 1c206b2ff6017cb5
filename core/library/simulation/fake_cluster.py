"""An in-memory cluster with one machine: `observe` reads it, `perform` changes it.

It behaves as decisions expect: a delete needs the right uid, a Machine keeps its dependents until it is gone,
and creating an object that exists changes nothing. Reads are never stale.
"""

from collections.abc import Mapping
from datetime import datetime
from operator import attrgetter
from typing import Any, Final

import attrs

from fivespot.core.api.common import OwnerReference
from fivespot.core.api.merge_patch import merged
from fivespot.core.decision import actions as act
from fivespot.core.decision.cluster_api.manifest import creations
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.node.patch import NodeWrite, patched_node
from fivespot.core.decision.observation import (
    AgentConfigView,
    CapiMachineView,
    ClusterView,
    DependentView,
    MachineView,
    NodeView,
    Observation,
    PodView,
    ProviderView,
)
from fivespot.core.decision.reading import read_capi_machine, read_dependent
from fivespot.core.library.simulation.agents import ALWAYS_AWAY, SimulatedOwner, agent_writes
from fivespot.core.names import (
    AWAKE_UNTIL_LABEL,
    CAPI_MACHINE_KIND,
    FINALIZER,
    HOST_IN_USE,
    NODE_CLUSTER_NAMESPACE,
    NODE_MACHINE_ANNOTATION,
    RECLAIM_HOLD,
)
from fivespot.core.times.instant import format_instant

_ATTRIBUTE_OF_ROLE: Final = {
    act.Role.MACHINE: "capi",
    act.Role.BOOTSTRAP: "bootstrap",
    act.Role.INFRASTRUCTURE: "infrastructure",
}
_CONFIRMED_ABSENT = Absent(live=True)
_CLUSTER = Present(ClusterView())
_snapshot: Final = attrgetter("machine", *_ATTRIBUTE_OF_ROLE.values(), "node", "pods", "agent_config", "gone")


@attrs.define(kw_only=True)
class FakeCluster:
    """The objects of one machine; those that do not exist are None."""

    machine: MachineView
    capi: CapiMachineView | None = None
    bootstrap: DependentView | None = None
    infrastructure: DependentView | None = None
    node: NodeView | None = None
    pods: tuple[PodView, ...] = ()
    agent_config: AgentConfigView | None = None
    cluster: Known[ClusterView] = _CLUSTER
    gone: bool = False
    owner: SimulatedOwner = ALWAYS_AWAY
    created: int = attrs.field(default=0, eq=False)

    def observe(self, provider: Known[ProviderView], same_host: str = "") -> Observation:
        """Return everything about the machine, read at one instant.

        The caller supplies what lies outside this in-memory cluster. `provider` is the machine's provider.
        `same_host` is `namespace/name` of another machine that has the same host; empty if there is none.
        """
        return Observation(
            machine=self.machine,
            provider=provider,
            cluster=self.cluster,
            capi_machine=_as_known(self.capi),
            bootstrap=_as_known(self.bootstrap),
            infrastructure=_as_known(self.infrastructure),
            node=_as_known(self.node),
            last_node=_as_known(self.node),
            last_node_confirmed=True,
            pods=Present(self.pods),
            agent_config=_as_known(self.agent_config),
            same_host=same_host,
        )

    def perform(self, action: act.Action, now: datetime) -> bool:
        """Apply an action to the in-memory objects as an API server would. Return whether anything changed.

        The simulated node agent then reacts at once, if the action concerns it.
        """
        before = _snapshot(self)
        match action:
            case act.AddFinalizer() | act.RemoveFinalizer():
                self._set_finalizer(add=isinstance(action, act.AddFinalizer))
            case act.CopyHold():
                annotations = merged(self.machine.metadata.annotations, {RECLAIM_HOLD: action.text})
                self.machine = _with_metadata(self.machine, annotations=annotations)
            case act.ForgetHost() | act.SetCleanUpCommands() if self.infrastructure is not None:
                self.infrastructure = _patched_remote_machine(self.infrastructure, action)
            case act.Create():
                self._create(action, now)
            case act.Delete():
                self._delete(action, now)
            case act.AnnotateMachine():
                self._patch_machine({}, action.annotations)
            case act.LabelMachine():
                self._patch_machine(action.labels, action.annotations)
            case act.EvictPod() | act.DeletePod():
                self.pods = tuple(pod for pod in self.pods if pod.uid != action.uid)
            case act.AdoptOwner():
                self._adopt(action)
            case _:
                self._perform_on_node(action)
        if _concerns_agent(action):
            self.run_agent(now)
        return _snapshot(self) != before

    def _set_finalizer(self, *, add: bool) -> None:
        meta = self.machine.metadata
        kept = tuple(name for name in meta.finalizers if name != FINALIZER)
        finalizers = (*kept, FINALIZER) if add else kept
        self.machine = _with_metadata(self.machine, finalizers=finalizers)
        self.gone = meta.deleting and not finalizers

    def _create(self, action: act.Create, now: datetime) -> None:
        # Number the creations, so that every object has a new uid and version, as on an API server.
        self.created += 1
        meta = {
            **action.manifest["metadata"],
            "uid": f"{action.role.value}-{action.name}-{self.created}",
            "resourceVersion": str(self.created),
            "creationTimestamp": format_instant(now),
        }
        document = {**action.manifest, "metadata": meta}
        read = read_capi_machine if action.role is act.Role.MACHINE else read_dependent
        if getattr(self, _ATTRIBUTE_OF_ROLE[action.role]) is None:
            setattr(self, _ATTRIBUTE_OF_ROLE[action.role], read(document))

    def _delete(self, action: act.Delete, now: datetime) -> None:
        """A Machine is only marked as deleting, until `remove`. The other objects disappear at once."""
        existing = getattr(self, _ATTRIBUTE_OF_ROLE[action.role])
        if existing is None or existing.metadata.uid != action.target.uid:
            return
        remaining = None
        if action.role is act.Role.MACHINE:
            remaining = _with_metadata(existing, deleting_since=existing.metadata.deleting_since or now)
        setattr(self, _ATTRIBUTE_OF_ROLE[action.role], remaining)

    def _patch_machine(self, labels: Mapping[str, str | None], annotations: Mapping[str, str | None]) -> None:
        if self.capi is not None:
            labelled = merged(self.capi.metadata.labels, labels)
            annotated = merged(self.capi.metadata.annotations, annotations)
            self.capi = _with_metadata(self.capi, labels=labelled, annotations=annotated)

    def _adopt(self, action: act.AdoptOwner) -> None:
        """Correct an object's owner reference to this machine, whose uid is outdated after a restore."""
        machine = self.machine.metadata
        existing = getattr(self, _ATTRIBUTE_OF_ROLE[action.role])
        if existing is not None:
            owners = tuple(
                attrs.evolve(owner, uid=machine.uid) if owner.name == machine.name else owner
                for owner in existing.metadata.owners
                if not (action.undo and owner.uid == machine.uid)
            )
            setattr(self, _ATTRIBUTE_OF_ROLE[action.role], _with_metadata(existing, owners=owners))

    def _perform_on_node(self, action: act.Action) -> None:
        if self.node is None:
            return
        match action:
            case _ if isinstance(action, NodeWrite):
                self.node = patched_node(self.node, action)
            case act.WriteAgentConfig():
                self.agent_config = AgentConfigView(
                    uid=action.node_uid,
                    node_uid=action.node_uid,
                    text=action.text,
                    owner_first=action.owner_first,
                )
            case act.DeleteAgentConfig():
                self.agent_config = None
            case act.DeleteNode():
                if self.node.uid == action.uid:
                    # Kubernetes deletes the pods of a deleted Node.
                    self.node = None
                    self.pods = ()
            case act.ClearReclaimRequest():
                annotations = merged(self.node.annotations, act.REQUEST_REMOVAL_PATCH)
                self.node = attrs.evolve(self.node, annotations=annotations)
            case _:
                pass

    def run_agent(self, now: datetime) -> None:
        """Write on the Node the heartbeat or the reclaim request that a healthy agent would write."""
        node = self.node
        if node is None or self.agent_config is None:
            return
        if written := agent_writes(self.agent_config, node, self.owner, now):
            self.node = attrs.evolve(node, annotations={**node.annotations, **written})

    # What Cluster API and its providers do; `world.py` calls these when they are due

    def provision(self, uid: str) -> None:
        """Act as Cluster API when a host is set up: the Machine owns its dependents, and a Node appears.

        The Node is not Ready yet. Nothing happens if the Machine with this `uid` is gone or being deleted.
        """
        if self.capi is None or self.capi.metadata.uid != uid or self.capi.metadata.deleting:
            return
        name = self.machine.metadata.name
        owner = OwnerReference(
            api_version=self.capi.api_version, kind=CAPI_MACHINE_KIND, name=name, uid=uid, controller=True
        )
        self.bootstrap = _with_owner(self.bootstrap, owner)
        self.infrastructure = _with_owner(self.infrastructure, owner)
        provider_id = f"sim://{self.machine.metadata.namespace}/{name}"
        self.capi = attrs.evolve(self.capi, phase="Provisioned", provider_id=provider_id, node_name=name)
        self.node = NodeView(
            name=name,
            uid=f"node-{uid}",
            resource_version="1",
            provider_id=provider_id,
            system_uuid=f"system-{name}",
            annotations={
                NODE_MACHINE_ANNOTATION: name,
                NODE_CLUSTER_NAMESPACE: self.machine.metadata.namespace,
            },
        )

    def join(self, uid: str) -> None:
        """Make the simulated Node Ready and its Machine Running, if that Machine has this `uid`."""
        if self.node is not None and self.node.uid == f"node-{uid}" and self.capi is not None:
            self.node = attrs.evolve(self.node, ready=True)
            self.capi = attrs.evolve(self.capi, phase="Running")

    def remove(self, uid: str) -> None:
        """Act as Cluster API after a deletion: remove the Machine `uid`, its dependents and its Node."""
        if self.capi is not None and self.capi.metadata.uid == uid:
            self.capi = self.bootstrap = self.infrastructure = self.node = None
            self.pods = ()


def cluster_from_status(machine: MachineView, cluster: ClusterView | None, now: datetime) -> FakeCluster:
    """Return the in-memory objects with which a machine's simulation starts, as its stored status says.

    If the status names a Machine or a Node, they are created, so that a lent host begins as lent.
    """
    fake = FakeCluster(machine=machine, cluster=Present(cluster or ClusterView()))
    status = machine.status
    spec = machine.spec
    if status.machine_ref is None or spec is None:
        return fake
    for create in creations(machine.metadata, spec, machine.made_of, capi_version="v1beta2"):
        fake.perform(create, now)
    uid = status.machine_ref.uid or ""
    if fake.capi is not None:
        fake.capi = _with_metadata(fake.capi, uid=uid)
    if status.node_ref is not None:
        fake.provision(uid)
        if status.ready:
            fake.join(uid)
    return fake


def _patched_remote_machine(
    remote: DependentView, action: act.ForgetHost | act.SetCleanUpCommands
) -> DependentView:
    if isinstance(action, act.ForgetHost):
        annotations = merged(remote.metadata.annotations, {HOST_IN_USE: action.user})
        return attrs.evolve(_with_metadata(remote, annotations=annotations), host="")
    clean_up = remote.clean_up and attrs.evolve(
        remote.clean_up, commands=action.commands, is_pooled=False, awaits_pool=False
    )
    return attrs.evolve(remote, clean_up=clean_up)


def _concerns_agent(action: act.Action) -> bool:
    if isinstance(action, act.SetLabels):
        # The simulated agent reads this label.
        return AWAKE_UNTIL_LABEL in action.labels
    return isinstance(action, act.ChangeNode | act.WriteAgentConfig)


def _with_metadata[V: (MachineView, CapiMachineView, DependentView)](view: V, **changes: Any) -> V:
    return attrs.evolve(view, metadata=attrs.evolve(view.metadata, **changes))


def _as_known(value: Any) -> Any:
    return Present(value) if value is not None else _CONFIRMED_ABSENT


def _with_owner(view: DependentView | None, owner: OwnerReference) -> DependentView | None:
    if view is None:
        return None
    return _with_metadata(view, owners=(*view.metadata.owners, owner))
