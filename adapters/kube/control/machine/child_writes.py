"""The actions on Nodes, pods and the ConfigMaps of node agents, as requests to a child cluster."""

import asyncio
import re
from collections.abc import Mapping
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import AlreadyExists, Forbidden, NotFound, Throttled, unless_gone
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NODES, PODS, Object
from fivespot.adapters.kube.control import streams
from fivespot.adapters.kube.control.machine.children import Child
from fivespot.adapters.kube.runtime.deletion import await_deleted
from fivespot.adapters.telemetry.metrics import BLOCKED, EVICTED, FAILED, Metrics
from fivespot.core.agent.config.config_map import FULL_KEY, config_map_data
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.node.patch import NodeWrite, patch_of
from fivespot.core.decision.observation import WEBHOOK_PREFIX, BlockedEviction, FoundTaint
from fivespot.core.names import (
    AGENT_CONFIG_PREFIX,
    AGENT_FIELD_MANAGER,
    AGENT_LABEL,
    AGENT_LABEL_VALUE,
    FIELD_MANAGER,
    OWNER_FIRST_KEY,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
    SYSTEM_NAMESPACE,
    TAINT_FIELD_MANAGER,
)
from fivespot.core.reconcile.outcome import Outcome
from fivespot.core.texts.phrases import one_line

_BUDGET: Final = re.compile(r"disruption budget (\S+) needs")
_FIELD_MANAGERS: Final = {act.SetTaints: TAINT_FIELD_MANAGER, act.LabelNode: AGENT_FIELD_MANAGER}
_MAX_WEBHOOK_TEXT: Final = 300
_NAMESPACE_TERMINATING: Final = "NamespaceTerminating"


@attrs.frozen
class ChildWrites:
    """Writes to one child cluster."""

    child: Child
    client: Operations
    metrics: Metrics

    async def perform(self, action: act.Action, outcome: Outcome) -> None:
        """Send the request of one action. Add ended pods and blocked evictions to `outcome`."""
        match action:
            case _ if isinstance(action, NodeWrite):
                await self._patch_node(action)
            case act.EvictPod():
                await self._evict(action, outcome)
            case act.DeletePod():
                await self._delete_pod(action, outcome)
            case act.GiveUpPod():
                await self.child.authors.give_up(action)
            case act.WriteAgentConfig():
                await self._write_agent_config(action)
            case act.DeleteAgentConfig():
                await self._delete_agent_config(action)
            case act.DeleteNode():
                deletion = self.client.delete(NODES, None, action.node, uid=action.uid)
                await await_deleted(deletion, self.child.nodes, None, action.node, action.uid)
            case act.ClearReclaimRequest():
                await self._clear_request(action)
            case _:
                raise TypeError(f"no way to perform {action!r}")

    async def _patch_node(self, action: NodeWrite) -> None:
        manager = _FIELD_MANAGERS.get(type(action), FIELD_MANAGER)
        patch = merge_patch_of(action)
        body = await self.client.merge_patch(NODES, None, action.node, patch, field_manager=manager)
        self.child.watches.feed(streams.NODES, body)

    async def _delete_agent_config(self, action: act.DeleteAgentConfig) -> None:
        name = f"{AGENT_CONFIG_PREFIX}{action.node}"
        deletion = self.client.delete(CONFIG_MAPS, SYSTEM_NAMESPACE, name, uid=action.uid)
        cache = self.child.watches.reflector(streams.AGENT_CONFIGS)
        await await_deleted(deletion, cache, SYSTEM_NAMESPACE, name, action.uid)

    async def _write_agent_config(self, action: act.WriteAgentConfig) -> None:
        """The Node owns the ConfigMap, so the ConfigMap is deleted with the Node."""
        name = f"{AGENT_CONFIG_PREFIX}{action.node}"
        owner = {"apiVersion": "v1", "kind": "Node", "name": action.node, "uid": action.node_uid}
        body: dict[str, Object] = {
            "metadata": {
                "name": name,
                "labels": {AGENT_LABEL: AGENT_LABEL_VALUE},
                "ownerReferences": [owner],
            },
            "data": {
                **config_map_data(action.text),
                OWNER_FIRST_KEY: "true" if action.owner_first else "false",
            },
        }
        try:
            written = await self.client.create(
                CONFIG_MAPS, SYSTEM_NAMESPACE, body, field_manager=AGENT_FIELD_MANAGER
            )
        except AlreadyExists:
            # A stored ConfigMap may have the former list under `FULL_KEY`. In a merge patch, None removes it.
            body["data"][FULL_KEY] = None
            written = await self.client.merge_patch(
                CONFIG_MAPS, SYSTEM_NAMESPACE, name, body, field_manager=AGENT_FIELD_MANAGER
            )
        self.child.watches.feed(streams.AGENT_CONFIGS, written)

    async def _delete_pod(self, action: act.DeletePod, outcome: Outcome) -> None:
        """A pod that is already gone counts as deleted, but gets no Event."""
        await self.child.authors.mark_disruption_target(action)
        deletion = self.client.delete(
            PODS, action.namespace, action.name, uid=action.uid, grace_seconds=action.grace_seconds
        )
        if await unless_gone(deletion) is not None:
            self.child.authors.count_ended(action)
        self.child.pod_deleted_at = asyncio.get_running_loop().time()
        outcome.evicted.add(action.uid)

    async def _evict(self, action: act.EvictPod, outcome: Outcome) -> None:
        """It is no error if the pod is gone, its namespace is being deleted, or it has to wait."""
        try:
            await self.client.evict(
                action.namespace, action.name, uid=action.uid, grace_seconds=action.grace_seconds
            )
            self.metrics.count_eviction_request(EVICTED)
            self.child.authors.count_ended(action)
            outcome.evicted.add(action.uid)
        except NotFound as error:
            if error.kind_not_served:
                raise
        except Throttled as error:
            is_of_webhook = error.message.startswith(WEBHOOK_PREFIX)
            if not (error.cause or is_of_webhook):  # the server is overloaded
                self.metrics.count_eviction_request(FAILED)
                raise
            self.metrics.count_eviction_request(BLOCKED)
            by = _budget(error) if error.cause else one_line(error.message, _MAX_WEBHOOK_TEXT)
            outcome.blocked.append(BlockedEviction(uid=action.uid, by=by))
        except Forbidden as error:
            if _NAMESPACE_TERMINATING not in error.causes:
                self.metrics.count_eviction_request(FAILED)
                raise

    async def _clear_request(self, action: act.ClearReclaimRequest) -> None:
        """Remove the handled reclaim request from the Node, unless a newer one has replaced it."""
        node = value_of(self.child.named(action.node.name))
        annotations = node.annotations if node is not None else {}
        if (
            RECLAIM_REQUESTED not in annotations
            or annotations.get(RECLAIM_REQUESTED_AT) != action.requested_at
        ):
            return
        # The cache may be stale. If the Node has a newer request, the patch's `test` operations fail, and
        # the server removes nothing.
        request = {
            _annotation(key): annotations[key] for key in act.REQUEST_REMOVAL_PATCH if key in annotations
        }
        tested = {"/metadata/uid": action.node.uid, **request}
        patch = [{"op": "test", "path": path, "value": value} for path, value in tested.items()]
        patch += [{"op": "remove", "path": path} for path in request]
        body = await self.client.json_patch(NODES, None, action.node.name, patch)
        self.child.watches.feed(streams.NODES, body)


def merge_patch_of(action: NodeWrite) -> Object:
    """Return the body of the action's request, with its precondition. None removes a field."""
    patch = patch_of(action)
    spec: Object = {}
    if patch.taints is not None:
        spec["taints"] = [_taint(taint) for taint in patch.taints] or None
    if patch.cordoned is not None:
        spec["unschedulable"] = patch.cordoned or None
    meta: Object = {"labels": dict(patch.labels), "annotations": dict(patch.annotations)}
    if isinstance(action, act.SetLabels | act.LabelNode):
        return {"metadata": {"uid": action.uid, **_without_empty(meta)}}
    if not isinstance(action, act.ChangeNode):
        meta = _without_empty(meta)
    # The patch replaces the whole list of taints, so the resourceVersion guards those of other controllers.
    return {"spec": spec, "metadata": {"resourceVersion": action.resource_version, **meta}}


def _without_empty(fields: Object) -> Object:
    return {name: value for name, value in fields.items() if value}


def _budget(error: Throttled) -> str:
    """Return `PodDisruptionBudget <name>` for a refused eviction; the server's message if it has no name.

    The name is preferred, because the message has pod counts that change between attempts.
    """
    causes = error.details.get("causes") or []
    texts = (cause.get("message") for cause in causes if isinstance(cause, Mapping))
    text = str(next(filter(None, texts), error.message))
    named = _BUDGET.search(text)
    return f"PodDisruptionBudget {named.group(1)}" if named else text


def _annotation(key: str) -> str:
    """Return the JSON pointer (RFC 6901) to an annotation."""
    return f"/metadata/annotations/{key.replace('~', '~0').replace('/', '~1')}"


def _taint(taint: FoundTaint) -> dict[str, str]:
    """Return a taint for a Node's spec. It keeps `timeAdded`, which taints of other controllers may have."""
    fields = {"key": taint.key, "value": taint.value, "effect": taint.effect, "timeAdded": taint.time_added}
    return {name: value for name, value in fields.items() if value}
