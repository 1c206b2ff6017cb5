"""Performs the actions of a decision: one write for each action, with the precondition that the action names.

The response of every write updates the cache, so that the next reconcile sees the change. An action that fails raises
`StepFailed`. The next observation contains it as its `Failure`.
"""

import asyncio
import re
from collections.abc import Awaitable, Mapping
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.errors import (
    AlreadyExists,
    ApiError,
    Conflict,
    Forbidden,
    KindNotServed,
    NotFound,
    Throttled,
)
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NODES, PODS, Object, Resource
from fivespot.adapters.kube.control.machine.children import Child, Children, child_key
from fivespot.adapters.kube.control.streams import AGENT_CONFIGS, CAPI_MACHINES, MACHINES, dependent_stream
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.adapters.telemetry.metrics import BLOCKED, EVICTED, FAILED, Metrics
from fivespot.core.api import reasons
from fivespot.core.api.codec import decode_metadata
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.manifest import drift, owner_reference
from fivespot.core.decision.messages import name_conflict
from fivespot.core.decision.observation import AGENT_STEP, BlockedEviction, FoundTaint, MachineView
from fivespot.core.decision.ownership import is_ours
from fivespot.core.decision.up.taints import taints_annotation
from fivespot.core.decision.urgency import Urgency, urgency_of
from fivespot.core.errors import FivespotError
from fivespot.core.names import (
    AGENT_CONFIG_KEY,
    AGENT_CONFIG_PREFIX,
    AGENT_FIELD_MANAGER,
    AGENT_LABEL,
    AGENT_LABEL_VALUE,
    APPLIED_TAINTS,
    CORDONED_BY,
    FIELD_MANAGER,
    FINALIZER,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
    SYSTEM_NAMESPACE,
    TAINT_FIELD_MANAGER,
)

_BUDGET: Final = re.compile(r"disruption budget (\S+) needs")
_NAMESPACE_TERMINATING: Final = "NamespaceTerminating"
URGENT_PATIENCE: Final = 3.0
"""Seconds for which an urgent machine waits for its child cluster. It is short because the owner needs the host now."""


class StepFailed(FivespotError):  # noqa: N818 - what the core calls a Failure
    """An action failed.

    Attributes:
        step: the action that failed, such as `create infrastructure`.
        reason: the API's reason, or NameConflict.
        retry_after: seconds to wait before the next try, if the server asks for a delay.
    """

    def __init__(self, step: str, reason: str, message: str, retry_after: float | None = None) -> None:
        super().__init__(step, reason, message)
        self.retry_after = retry_after
        self.step = step
        self.reason = reason
        self.message = message

    def __str__(self) -> str:
        return f"{self.step}: {self.message}"


@attrs.define(kw_only=True)
class Outcome:
    """The result of a decision's actions.

    Attributes:
        failed: the first failure. A failure in a required group takes the place of earlier ones.
        outdated: whether a precondition failed because the object has changed. The next reconcile sees the change.
        evicted: uids of pods that were deleted, or whose eviction was accepted.
        blocked: evictions that a PodDisruptionBudget refused.
    """

    failed: StepFailed | None = None
    outdated: bool = False
    evicted: set[str] = attrs.field(factory=set)
    blocked: list[BlockedEviction] = attrs.field(factory=list)


class Performer:
    """Performs actions for any machine. An urgent performer has reserved request slots.

    `machines` is the resource of ScheduledMachines.
    """

    def __init__(
        self,
        gateway: Gateway,
        watches: Watches,
        children: Children,
        machines: Resource,
        metrics: Metrics | None = None,
        *,
        urgent: bool = False,
    ) -> None:
        self._metrics = metrics or Metrics()
        self._urgent = urgent
        self._gateway = gateway.operations(urgent=urgent)
        self._watches = watches
        self._children = children
        self._machines = machines

    async def perform(self, machine: MachineView, groups: tuple[act.Group, ...]) -> Outcome:
        """Perform the groups in order, the actions of a group in parallel. Stop when a required group fails."""
        outcome = Outcome()
        for group in groups:
            results = await asyncio.gather(
                *(self._one(machine, action, outcome) for action in group.actions), return_exceptions=True
            )
            failed: StepFailed | None = None
            outdated = False
            for result in results:
                if isinstance(result, StepFailed):
                    failed = failed or result
                elif isinstance(result, Conflict):
                    outdated = True
                elif result is not None:
                    raise result
            outcome.outdated = outcome.outdated or outdated
            if group.required and (failed or outdated):
                outcome.failed = failed or outcome.failed
                break
            outcome.failed = outcome.failed or failed
        return outcome

    async def _one(self, machine: MachineView, action: act.Action, outcome: Outcome) -> None:
        step = _step(action)
        try:
            match action:
                case act.AddFinalizer() | act.RemoveFinalizer():
                    await self._finalizer(machine, action)
                case act.Create():
                    await self._create(machine, action)
                case act.Delete():
                    await self._delete(machine, action)
                case act.AnnotateMachine() | act.LabelMachine() | act.AdoptOwner():
                    await self._patch_ours(machine, action)
                case _:
                    # The clean-up after a reclaim is not urgent, but must not wait for a silent child cluster, either.
                    urgent = self._urgent or urgency_of(machine) is Urgency.NOW
                    async with asyncio.timeout(URGENT_PATIENCE if urgent else None):
                        await self._in_child(machine, action, outcome)
        except Conflict:
            raise
        except TimeoutError as error:
            message = f"the child cluster has not answered for {URGENT_PATIENCE:g} s"
            raise StepFailed(step, reasons.CHILD_CLUSTER_UNREACHABLE, message) from error
        except (ApiError, KindNotServed) as error:
            reason = error.reason if isinstance(error, ApiError) else "NotServed"
            after = error.retry_after if isinstance(error, ApiError) else None
            raise StepFailed(step, reason or type(error).__name__, str(error), after) from error

    # The ScheduledMachine

    async def _finalizer(self, machine: MachineView, action: act.AddFinalizer | act.RemoveFinalizer) -> None:
        meta = machine.metadata
        kept = [name for name in meta.finalizers if name != FINALIZER]
        finalizers = [*kept, FINALIZER] if isinstance(action, act.AddFinalizer) else kept
        patch = {"metadata": {"resourceVersion": action.resource_version, "finalizers": finalizers}}
        try:
            body = await self._gateway.merge_patch(
                self._machines, meta.namespace, meta.name, patch, field_manager=FIELD_MANAGER
            )
        except NotFound:
            return
        self._feed(MACHINES, body)

    # Its Machine, bootstrap and infrastructure objects

    def _stream(self, machine: MachineView, role: act.Role) -> WatchSpec[Any] | None:
        return CAPI_MACHINES if role is act.Role.MACHINE else dependent_stream(machine, role)

    async def _create(self, machine: MachineView, action: act.Create) -> None:
        group, _, version = str(action.manifest["apiVersion"]).rpartition("/")
        resource = await self._gateway.resolve(group, str(action.manifest["kind"]), version)
        if resource.version != version and action.role is not act.Role.MACHINE:
            # The fields may differ, so only a person can change the version.
            field = f"spec.{action.role.value}Spec.apiVersion"
            message = f"{resource.kind} is not served as {group}/{version}; change {field} to {resource.api_version}, and check the fields beside it"
            raise StepFailed(_step(action), reasons.REFERENCES_INVALID, message)
        namespace = machine.metadata.namespace
        stream = self._stream(machine, action.role)
        reflector = self._watches.reflector(stream) if stream is not None else None
        if reflector is not None:
            reflector.expect(namespace, action.name)
        try:
            self._feed(stream, await self._gateway.create(resource, namespace, dict(action.manifest)))
        except AlreadyExists as error:
            body = await self._gateway.get(resource, namespace, action.name)
            self._require_ours(machine, action, body)
            self._feed(stream, body)
            # It is being deleted, or was created from another spec: the next reconcile replaces it.
            origin = decode_metadata(body.get("metadata")).annotations
            if _going(body) or drift(machine.made_of, origin):
                raise Conflict(
                    error.asked, status=error.status, reason=error.reason, message=error.message
                ) from error
        except Conflict as error:
            # A create has no precondition. The server was updating a ResourceQuota, and created nothing.
            raise StepFailed(_step(action), error.reason, str(error)) from error

    def _require_ours(self, machine: MachineView, action: act.Create, body: Object) -> None:
        """Raise StepFailed if an existing object was not created for this machine: such an object is never adopted."""
        recorded = {
            act.Role.MACHINE: machine.status.machine_ref,
            act.Role.BOOTSTRAP: machine.status.bootstrap_ref,
            act.Role.INFRASTRUCTURE: machine.status.infrastructure_ref,
        }[action.role]
        if not is_ours(decode_metadata(body.get("metadata")), machine.metadata, recorded):
            message = name_conflict(str(body.get("kind")), action.name)
            raise StepFailed(_step(action), reasons.NAME_CONFLICT, message)

    async def _delete(self, machine: MachineView, action: act.Delete) -> None:
        target = action.target
        group, _, version = target.api_version.rpartition("/")
        # References of Cluster API v1beta2 have a group without a version.
        group, version = (target.api_version, "") if not group else (group, version)
        resource = await self._gateway.resolve(group, target.kind, version or None)
        namespace = machine.metadata.namespace
        stream = self._stream(machine, action.role)
        reflector = self._watches.reflector(stream) if stream is not None else None
        deletion = self._gateway.delete(
            resource, namespace, target.name, uid=target.uid, propagation="Background"
        )
        await _deleted(deletion, reflector, namespace, target.name, target.uid)

    async def _patch_ours(
        self, machine: MachineView, action: act.AnnotateMachine | act.LabelMachine | act.AdoptOwner
    ) -> None:
        """Patch the labels, annotations or owner references of an object that belongs to the machine."""
        role = action.role if isinstance(action, act.AdoptOwner) else act.Role.MACHINE
        stream = self._stream(machine, role)
        reflector = self._watches.reflector(stream) if stream is not None else None
        if stream is None or reflector is None:
            return
        namespace, target = machine.metadata.namespace, action.target
        patch: dict[str, Any] = {"uid": target.uid}
        try:
            if isinstance(action, act.AnnotateMachine):
                patch |= {"annotations": dict(action.annotations)}
            elif isinstance(action, act.LabelMachine):
                patch |= {"labels": dict(action.labels), "annotations": dict(action.annotations)}
            elif await self._is_going(machine):
                # `--cascade=orphan` removes the owner reference. If we wrote it again, the garbage collector would delete the object.
                return
            else:
                # A merge patch replaces the whole list, and the cache does not keep all fields of the other owners.
                found = await self._gateway.get(reflector.resource, namespace, target.name)
                patch |= {
                    "resourceVersion": action.resource_version,
                    "ownerReferences": _adopted(found, machine, role),
                }
            body = await self._gateway.merge_patch(
                reflector.resource, namespace, target.name, {"metadata": patch}, field_manager=FIELD_MANAGER
            )
        except NotFound:
            return
        self._feed(stream, body)

    async def _is_going(self, machine: MachineView) -> bool:
        """Return whether the machine's deletion has begun since it was observed. Read it live: the watch may be late."""
        meta = machine.metadata
        body = await self._gateway.get(self._machines, meta.namespace, meta.name)
        self._feed(MACHINES, body)
        return _going(body) and not meta.deleting

    # The child cluster

    async def _in_child(self, machine: MachineView, action: act.Action, outcome: Outcome) -> None:
        child = self._children.get(child_key(machine))
        if isinstance(child, Unknown):
            raise StepFailed(_step(action), child.reason, child.why)
        match action:
            case act.Cordon():
                patch = {
                    "spec": {"unschedulable": True},
                    "metadata": {
                        "resourceVersion": action.resource_version,
                        "annotations": {CORDONED_BY: action.mark},
                    },
                }
                await self._patch_node(child, action.node, patch, FIELD_MANAGER)
            case act.Uncordon():
                patch = {
                    "spec": {"unschedulable": None},
                    "metadata": {
                        "resourceVersion": action.resource_version,
                        "annotations": {CORDONED_BY: None},
                    },
                }
                await self._patch_node(child, action.node, patch, FIELD_MANAGER)
            case act.SetTaints():
                await self._set_taints(child, action)
            case act.EvictPod():
                await self._evict(child, action, outcome)
            case act.DeletePod():
                deletion = self._client(child).delete(
                    PODS, action.namespace, action.name, uid=action.uid, grace_seconds=0
                )
                await _deleted(deletion, None, action.namespace, action.name, action.uid)
                outcome.evicted.add(action.uid)
            case act.WriteAgentConfig():
                await self._write_agent_config(child, action)
            case act.DeleteAgentConfig():
                name = f"{AGENT_CONFIG_PREFIX}{action.node}"
                deletion = self._client(child).delete(CONFIG_MAPS, SYSTEM_NAMESPACE, name, uid=action.uid)
                configs = child.watches.reflector(AGENT_CONFIGS)
                await _deleted(deletion, configs, SYSTEM_NAMESPACE, name, action.uid)
            case act.LabelNode():
                labels = {AGENT_LABEL: AGENT_LABEL_VALUE if action.agent else None}
                patch = {"metadata": {"uid": action.uid, "labels": labels}}
                await self._patch_node(child, action.node, patch, AGENT_FIELD_MANAGER)
            case act.DeleteNode():
                deletion = self._client(child).delete(NODES, None, action.node, uid=action.uid)
                await _deleted(deletion, child.nodes, None, action.node, action.uid)
            case act.ClearReclaimRequest():
                await self._clear_request(child, action)
            case _:
                message = f"no way to perform {action!r}"
                raise TypeError(message)

    def _client(self, child: Child) -> Operations:
        return child.gateway.operations(urgent=self._urgent)

    async def _patch_node(self, child: Child, node: str, patch: Mapping[str, Any], manager: str) -> None:
        body = await self._client(child).merge_patch(NODES, None, node, patch, field_manager=manager)
        if child.nodes is not None:
            child.nodes.feed(body)

    async def _write_agent_config(self, child: Child, action: act.WriteAgentConfig) -> None:
        name = f"{AGENT_CONFIG_PREFIX}{action.node}"
        owner = {"apiVersion": "v1", "kind": "Node", "name": action.node, "uid": action.node_uid}
        body = {
            "metadata": {
                "name": name,
                "labels": {AGENT_LABEL: AGENT_LABEL_VALUE},
                "ownerReferences": [owner],
            },
            "data": {AGENT_CONFIG_KEY: action.text},
        }
        client = self._client(child)
        try:
            written = await client.create(
                CONFIG_MAPS, SYSTEM_NAMESPACE, body, field_manager=AGENT_FIELD_MANAGER
            )
        except AlreadyExists:
            written = await client.merge_patch(
                CONFIG_MAPS, SYSTEM_NAMESPACE, name, body, field_manager=AGENT_FIELD_MANAGER
            )
        child.watches.feed(AGENT_CONFIGS, written)

    async def _set_taints(self, child: Child, action: act.SetTaints) -> None:
        taints = [_taint(taint) for taint in action.taints]
        annotation = taints_annotation(action.applied) if action.applied else None
        patch = {
            "spec": {"taints": taints or None},
            "metadata": {
                "resourceVersion": action.resource_version,
                "annotations": {APPLIED_TAINTS: annotation},
            },
        }
        await self._patch_node(child, action.node, patch, TAINT_FIELD_MANAGER)

    async def _evict(self, child: Child, action: act.EvictPod, outcome: Outcome) -> None:
        try:
            await self._client(child).evict(
                action.namespace, action.name, uid=action.uid, grace_seconds=action.grace_seconds
            )
            self._metrics.evicted(EVICTED)
            outcome.evicted.add(action.uid)
        except NotFound:
            return
        except Throttled as error:
            if not error.cause:
                self._metrics.evicted(FAILED)
                raise
            self._metrics.evicted(BLOCKED)
            outcome.blocked.append(BlockedEviction(uid=action.uid, by=_budget(error)))
        except Forbidden as error:
            if _NAMESPACE_TERMINATING not in error.causes:
                self._metrics.evicted(FAILED)
                raise

    async def _clear_request(self, child: Child, action: act.ClearReclaimRequest) -> None:
        found = child.nodes.get(None, action.node.name) if child.nodes is not None else None
        node = value_of(found)
        annotations = node.annotations if node is not None else {}
        if (
            RECLAIM_REQUESTED not in annotations
            or annotations.get(RECLAIM_REQUESTED_AT) != action.requested_at
        ):
            return
        # Remove only the request that was handled. A newer one has another time, and then the test fails.
        tested = [("/metadata/uid", action.node.uid)]
        tested += [(_annotation(key), annotations[key]) for key in act.NO_REQUEST if key in annotations]
        patch: list[Mapping[str, Any]] = [
            {"op": "test", "path": path, "value": value} for path, value in tested
        ]
        patch += [{"op": "remove", "path": _annotation(key)} for key in act.NO_REQUEST if key in annotations]
        body = await self._client(child).json_patch(
            NODES, None, action.node.name, patch, field_manager=FIELD_MANAGER
        )
        if child.nodes is not None:
            child.nodes.feed(body)

    def _feed(self, stream: WatchSpec[Any] | None, body: Object) -> None:
        if stream is not None:
            self._watches.feed(stream, body)


async def _deleted(
    deletion: Awaitable[Object | None],
    reflector: Reflector[Any] | None,
    namespace: str | None,
    name: str,
    uid: str | None,
) -> None:
    """Wait for the deletion and update the cache. An object that does not exist any more counts as deleted."""
    try:
        body = await deletion
    except NotFound as error:
        if error.kind_not_served:
            # This 404 says nothing about the object: a CRD is being replaced, or a proxy answers.
            raise
        body = None
    if reflector is None:
        return
    if body is not None and _going(body):
        reflector.feed(body)
    else:
        reflector.forget(namespace, name, uid)


def _going(body: Object) -> bool:
    return bool((body.get("metadata") or {}).get("deletionTimestamp"))


def _adopted(body: Object, machine: MachineView, role: act.Role) -> list[dict[str, Any]]:
    """Return the owner references of an object, with one for the machine."""
    ours = owner_reference(machine.metadata, controller=role is act.Role.MACHINE)
    owners = (body.get("metadata") or {}).get("ownerReferences") or []
    mine = [(owner.get("kind"), owner.get("name")) == (ours["kind"], ours["name"]) for owner in owners]
    if not any(mine):
        return [*owners, ours]
    return [{**owner, "uid": ours["uid"]} if own else owner for owner, own in zip(owners, mine, strict=True)]


def _budget(error: Throttled) -> str:
    """Return the budget's name from the server's message. The whole message contains pod counts, which change."""
    causes = error.details.get("causes") or []
    texts = [
        str(cause.get("message")) for cause in causes if isinstance(cause, Mapping) and cause.get("message")
    ]
    text = texts[0] if texts else error.message
    named = _BUDGET.search(text)
    return f"PodDisruptionBudget {named.group(1)}" if named else text


def _annotation(key: str) -> str:
    """Return the JSON pointer (RFC 6901) to an annotation."""
    return f"/metadata/annotations/{key.replace('~', '~0').replace('/', '~1')}"


def _taint(taint: FoundTaint) -> dict[str, str]:
    """Return a taint for a Node's spec. It keeps `timeAdded`, which taints of other controllers may have."""
    fields = (
        ("key", taint.key),
        ("value", taint.value),
        ("effect", taint.effect),
        ("timeAdded", taint.time_added),
    )
    return {name: value for name, value in fields if value}


def _step(action: act.Action) -> str:
    """Return what the action tries, with the verbs that `core.decision.status.report` knows."""
    match action:
        case act.Create() | act.Delete():
            return f"{'create' if isinstance(action, act.Create) else 'delete'} {action.role.value}"
        case act.EvictPod():
            return f"evict {action.namespace}/{action.name}"
        case act.SetTaints():
            return f"taint node {action.node}"
        case act.WriteAgentConfig() | act.DeleteAgentConfig() | act.LabelNode():
            return f"{AGENT_STEP} of Node {action.node}"
        case act.AddFinalizer() | act.RemoveFinalizer():
            return f"{'add' if isinstance(action, act.AddFinalizer) else 'remove'} the finalizer"
        case act.DeletePod():
            return f"remove pod {action.namespace}/{action.name}"
        case act.DeleteNode():
            return f"remove Node {action.node}"
        case act.Cordon() | act.Uncordon():
            return f"{'cordon' if isinstance(action, act.Cordon) else 'uncordon'} Node {action.node}"
        case act.ClearReclaimRequest():
            return f"clear the reclaim request on Node {action.node.name}"
        case act.AdoptOwner() | act.AnnotateMachine() | act.LabelMachine():
            return f"update {action.target.kind} {action.target.name}"
