"""What the agent reads from its Node, and the request that it writes there."""

from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any

import attrs

from fivespot.core.instant import format_instant, parse_instant
from fivespot.core.names import (
    AGENT_CONFIG,
    AGENT_HEARTBEAT,
    AGENT_LABEL,
    AGENT_LABEL_VALUE,
    CLOSED_TAINT,
    LENT_SINCE,
    RECLAIM_REASON,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
)


@attrs.frozen(kw_only=True)
class HostIdentity:
    """The ids that distinguish a host from others; empty if unknown.

    Attributes:
        machine_id: of the installation (/etc/machine-id). Clones of a disk share it.
        system_uuid: of the hardware. Some vendors give all computers of a series the same one.
        boot_id: of the last boot. No two hosts share it.
    """

    machine_id: str = ""
    system_uuid: str = ""
    boot_id: str = ""


@attrs.frozen(kw_only=True)
class NodeState:
    """The parts of a Node that the agent uses.

    Attributes:
        uid: of the Node.
        resource_version: of this state.
        labelled: whether it has the label that asks for an agent.
        requested: whether it carries a reclaim request.
        identity: of its host.
        reason: of the request.
        cordoned: whether it takes no new pods.
        heartbeat: the value of the agent's annotation.
        config: the list that the controller has written; empty without one.
        age: whole seconds since its creation, by the API server's clock; 0 if unknown.
        closed: whether it stays registered, and is not lent now.
        lent_since: the value of the annotation; empty unless the Node stays registered, and is lent.
        lent_for: whole seconds from `lent_since` to the API server's time; None if unknown.
    """

    uid: str
    resource_version: str
    labelled: bool
    requested: bool
    identity: HostIdentity
    reason: str = ""
    cordoned: bool = False
    heartbeat: str = ""
    age: float = 0.0
    closed: bool = False
    lent_since: str = ""
    lent_for: float | None = None
    config: str = ""

    @property
    def loan_id(self) -> str:
        """A text that differs for each loan of the host; empty while the Node is closed."""
        return "" if self.closed else f"{self.uid} {self.lent_since}".rstrip()


def is_labelled(labels: Mapping[str, str]) -> bool:
    """Whether these labels of a Node select it for the node agent."""
    return labels.get(AGENT_LABEL) == AGENT_LABEL_VALUE


def is_closed(taints: Iterable[tuple[str, str]], annotations: Mapping[str, str]) -> bool:
    """Whether the Node of `spec.node` is not lent: it is closed and drained. `taints`: keys and effects."""
    return LENT_SINCE not in annotations and (CLOSED_TAINT, "NoSchedule") in taints


def node_state(node: Mapping[str, Any], server_time: datetime | None = None) -> NodeState:
    """Read a Node object of the API server."""
    metadata = node["metadata"]
    annotations, created = metadata.get("annotations") or {}, metadata.get("creationTimestamp")
    info = node.get("status", {}).get("nodeInfo", {})
    taints = [(taint["key"], taint["effect"]) for taint in node.get("spec", {}).get("taints") or ()]
    return NodeState(
        uid=metadata["uid"],
        resource_version=metadata["resourceVersion"],
        labelled=is_labelled(metadata.get("labels") or {}),
        requested=annotations.get(RECLAIM_REQUESTED) == "true",
        reason=annotations.get(RECLAIM_REASON, ""),
        cordoned=node.get("spec", {}).get("unschedulable") is True,
        heartbeat=annotations.get(AGENT_HEARTBEAT, ""),
        config=annotations.get(AGENT_CONFIG, ""),
        age=_seconds_since(created or "", server_time) or 0.0,
        closed=is_closed(taints, annotations),
        lent_since=annotations.get(LENT_SINCE, ""),
        lent_for=_seconds_since(annotations.get(LENT_SINCE, ""), server_time),
        identity=HostIdentity(
            machine_id=info.get("machineID", ""),
            system_uuid=info.get("systemUUID", ""),
            boot_id=info.get("bootID", ""),
        ),
    )


def _seconds_since(instant: str, now: datetime | None) -> float | None:
    try:
        return (now - parse_instant(instant)).total_seconds() if now else None
    except ValueError:
        return None


def request_patch(uid: str, reason: str, at: datetime, resource_version: str = "") -> dict[str, Any]:
    """Return the merge patch that requests the machine back.

    The API server refuses the patch if the Node has another uid: the request was for the old Node. With a
    `resource_version`, it also refuses it if the Node has changed since: it may carry a request already.
    """
    annotations = {
        RECLAIM_REQUESTED: "true",
        RECLAIM_REASON: reason,
        RECLAIM_REQUESTED_AT: format_instant(at.replace(microsecond=0)),
    }
    version = {"resourceVersion": resource_version} if resource_version else {}
    return {"metadata": {"uid": uid, "annotations": annotations, **version}}


def identity_problem(name: str, host: HostIdentity, node: HostIdentity) -> str:
    """Return why the Node `name` is not the Node of this host, with the remedy; empty if it is.

    A value that one side does not know is not compared, except the boot id: without it, clones look alike.
    """
    for field, here, there in (
        ("machineID", host.machine_id, node.machine_id),
        ("systemUUID", host.system_uuid, node.system_uuid),
    ):
        if here and there and here.lower() != there.lower():
            return f"Node {name} is not this host: {_difference(field, here, there)}; set --node-name"
    if host.boot_id.lower() == node.boot_id.lower():
        return ""
    return (
        f"the kubelet has not reported to Node {name} since this host's boot "
        f"({_difference('bootID', host.boot_id, node.boot_id)}); "
        "if this lasts, check the kubelet, and that --node-name is not another host's"
    )


def _difference(field: str, here: str, there: str) -> str:
    return f"its status.nodeInfo.{field} is {there or 'empty'}, and this host has {here or 'none'}"
