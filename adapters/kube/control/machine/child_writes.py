"""The actions on Nodes, pods and the ConfigMaps of node agents, as requests to a child cluster."""

import asyncio
import re
from collections.abc import Mapping
from typing import Any, Final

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
from fivespot.core.decision.node.labels import HOUR_LABELS_REMOVAL
from fivespot.core.decision.node.taints import taints_annotation
from fivespot.core.decision.observation import WEBHOOK_PREFIX, BlockedEviction, FoundTaint
from fivespot.core.names import (
    AGENT_CONFIG_PREFIX,
    AGENT_FIELD_MANAGER,
    AGENT_LABEL,
    AGENT_LABEL_VALUE,
    APPLIED_TAINTS,
    CORDONED_BY,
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
_MAX_WEBHOOK_TEXT: Final = 300
_NAMESPACE_TERMINATING: Final = "NamespaceTerminating"


@attrs.frozen
class ChildWrites:
    """Writes to one child cluster."""

    child: Child
    client: Operations
    metrics: Metrics

    async def perform(self, action: act.Action, outcome: Outcome) -> None:  # noqa: C901, PLR0912 - a table
        """Send the request of one action. Add ended pods and blocked evictions to `outcome`."""
        match action:
            case act.Cordon() | act.Uncordon():
                await self._set_cordon(action)
            case act.SetTaints():
                await self._set_taints(action)
            case act.SetLabels():
                patch = {"metadata": {"uid": action.uid, "labels": dict(action.labels)}}
                await self._patch_node(action.node, patch, FIELD_MANAGER)
            case act.ChangeNode():
                await self._change_node(action)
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
            case act.LabelNode():  # sets or removes the label that makes the agent's DaemonSet run here
                metadata = {"labels": dict(action.labels), "annotations": dict(action.annotations)}
                patch = {"metadata": {"uid": action.uid, **metadata}}
                await self._patch_node(action.node, patch, AGENT_FIELD_MANAGER)
            case act.DeleteNode():
                deletion = self.client.delete(NODES, None, action.node, uid=action.uid)
                await await_deleted(deletion, self.child.nodes, None, action.node, action.uid)
            case act.ClearReclaimRequest():
                await self._clear_request(action)
            case _:
                raise TypeError(f"no way to perform {action!r}")

    async def _patch_node(self, node: str, patch: Mapping[str, Any], manager: str) -> None:
        body = await self.client.merge_patch(NODES, None, node, patch, field_manager=manager)
        self.child.watches.feed(streams.NODES, body)

    async def _set_cordon(self, action: act.Cordon | act.Uncordon) -> None:
        # In a merge patch, None removes a field.
        mark = action.mark if isinstance(action, act.Cordon) else None
        meta = {"resourceVersion": action.resource_version, "annotations": {CORDONED_BY: mark}}
        # A cordon also removes the labels that say how long the Node stays, such as `hours-left`.
        meta |= {"labels": dict(HOUR_LABELS_REMOVAL)} if mark else {}
        patch = {"spec": {"unschedulable": True if mark else None}, "metadata": meta}
        await self._patch_node(action.node, patch, FIELD_MANAGER)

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

    async def _set_taints(self, action: act.SetTaints) -> None:
        """The patch replaces the whole list, so the resourceVersion guards other controllers' taints."""
        taints = [_taint(taint) for taint in action.taints]
        annotation = taints_annotation(action.applied) if action.applied else None
        meta = {"resourceVersion": action.resource_version, "annotations": {APPLIED_TAINTS: annotation}}
        patch = {"spec": {"taints": taints or None}, "metadata": meta}
        await self._patch_node(action.node, patch, TAINT_FIELD_MANAGER)

    async def _change_node(self, action: act.ChangeNode) -> None:
        spec: dict[str, Any] = {}
        if action.taints is not None:
            spec["taints"] = [_taint(taint) for taint in action.taints] or None
        if action.cordoned is not None:
            spec["unschedulable"] = action.cordoned or None
        meta = {
            "resourceVersion": action.resource_version,
            "labels": dict(action.labels),
            "annotations": dict(action.annotations),
        }
        await self._patch_node(action.node, {"spec": spec, "metadata": meta}, FIELD_MANAGER)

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
