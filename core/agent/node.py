"""What the agent reads from its Node, and the request that it writes there."""

from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import Any, Final

import attrs

from fivespot.core.api.duration import Duration
from fivespot.core.errors import InvalidSpec
from fivespot.core.instant import format_instant, from_seconds, instant_or_none, later, parse_instant
from fivespot.core.names import (
    AGENT_CONFIG,
    AGENT_HEARTBEAT,
    AGENT_LABEL,
    AGENT_LABEL_VALUE,
    AWAKE_UNTIL,
    AWAY_FOR,
    CLOSED_TAINT,
    KEPT_UNTIL,
    LENT_SINCE,
    RECLAIM_HOLD,
    RECLAIM_REASON,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
    WANTED_UNTIL,
)

_SAME_TIME: Final = timedelta(seconds=5)
"""The API server's time has whole seconds, and its answer takes time. A smaller difference may be none."""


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
        requested_at: the time in the request.
        held: whether a hold keeps it closed.
        away_for: `spec.reclaim.awayFor` of its machine.
        skew: how far the API server's clock is ahead of the host's.
        wanted_until, kept_until, awake_until: the instants in these marks, by the host's clock.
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
    requested_at: datetime | None = None
    held: bool = False
    away_for: Duration | None = None
    skew: timedelta = timedelta()
    wanted_until: datetime | None = None
    kept_until: datetime | None = None
    awake_until: datetime | None = None

    @property
    def is_plain(self) -> bool:
        """Whether it stays registered between two loans."""
        return self.closed or bool(self.lent_since)

    def is_asked(self, now: datetime) -> bool:
        """Whether the controller wants to know if the owner is away."""
        return self.away_for is not None and self.wanted_until is not None and now < self.wanted_until

    def is_kept(self, now: datetime) -> bool:
        """Whether the owner's `request --until` applies."""
        return self.kept_until is not None and now < self.kept_until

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


def wanted_until(annotations: Mapping[str, str]) -> datetime | None:
    """Return until when the agent of a Node reports whether the owner is away; None if it is not asked."""
    return instant_or_none(annotations.get(WANTED_UNTIL))


def awake_until(labels: Mapping[str, str]) -> datetime | None:
    """Return until when the agent of a Node holds the sleep lock; None without a usable label."""
    try:
        return from_seconds(int(labels[AWAKE_UNTIL])) if AWAKE_UNTIL in labels else None
    except (ValueError, OverflowError):
        return None


def node_state(
    node: Mapping[str, Any], server_time: datetime | None = None, host_time: datetime | None = None
) -> NodeState:
    """Read a Node object of the API server, which has answered at these times."""
    skew = server_time - host_time if server_time and host_time else timedelta()
    skew = skew if abs(skew) > _SAME_TIME else timedelta()

    def on_host(at: datetime | None) -> datetime | None:
        return later(at, -skew) if at is not None else None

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
        requested_at=instant_or_none(annotations.get(RECLAIM_REQUESTED_AT)),
        held=RECLAIM_HOLD in annotations,
        away_for=away_for(annotations),
        skew=skew,
        wanted_until=on_host(wanted_until(annotations)),
        kept_until=on_host(instant_or_none(annotations.get(KEPT_UNTIL))),
        awake_until=on_host(awake_until(metadata.get("labels") or {})),
        identity=HostIdentity(
            machine_id=info.get("machineID", ""),
            system_uuid=info.get("systemUUID", ""),
            boot_id=info.get("bootID", ""),
        ),
    )


def away_for(annotations: Mapping[str, str]) -> Duration | None:
    """Return `spec.reclaim.awayFor` of a Node's machine; None without a usable annotation."""
    try:
        return Duration.parse(text) if (text := annotations.get(AWAY_FOR)) else None
    except InvalidSpec:
        return None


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
