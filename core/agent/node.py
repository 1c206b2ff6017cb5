"""What the agent reads from its Node, and whether that is the Node of its host."""

import json
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from typing import Any, Final, NamedTuple

import attrs

from fivespot.core.api.duration import Duration
from fivespot.core.names import AGENT_CONFIG_ANNOTATION, CLAIMED_BY_ANNOTATION, LENT_SINCE, RECLAIM_HOLD
from fivespot.core.protocol import keys
from fivespot.core.protocol.heartbeat import Heartbeat
from fivespot.core.protocol.node_metadata import includes_closed_taint, is_closed, is_labelled, is_managed
from fivespot.core.protocol.pods import ClosedPods
from fivespot.core.protocol.request import RequestCause, cause_in, read_request
from fivespot.core.times.instant import add_clamped, instant_or_none

SANDBOX_REMEDY: Final = "with `5spot sandbox`, paste the command that it prints"
_SAME_TIME: Final = timedelta(seconds=5)
"""The API server's time has whole seconds, and its answer takes time. A smaller difference may be none."""


@attrs.frozen(kw_only=True)
class HostIdentity:
    """The ids that distinguish a host from others; empty if unknown.

    Attributes:
        machine_id: the id of the installation (/etc/machine-id). Clones of a disk share it.
        system_uuid: the id of the hardware. Some vendors give all computers of a series the same one.
        boot_id: the id of the last boot. No two hosts share it.
    """

    machine_id: str = ""
    system_uuid: str = ""
    boot_id: str = ""


@attrs.frozen(kw_only=True)
class NodeState:
    """The parts of a Node that the agent uses.

    Attributes:
        has_agent_label: whether it has the label that asks for an agent.
        identity: the ids of its host, from `status.nodeInfo`.
        request_reason: the reason in the reclaim request; empty without one.
        heartbeat: the last heartbeat that an agent has written.
        config_text: the program list that the controller has written; empty without one.
        age: whole seconds since its creation, by the API server's clock; 0 if unknown.
        closed: whether it stays registered, and is not lent now.
        is_about_to_open: whether its loan has begun, but it still has the taint that closes it.
        lent_since: the value of the annotation; empty unless the Node stays registered, and is lent.
        lent_seconds: whole seconds from `lent_since` to the API server's time; None if unknown.
        requested_at: the time in the request.
        hold_cause: the cause of the hold that keeps it closed.
        pods: the state of the borrowers' pods that remain on a closed Node; None if the controller reports
            none.
        managed: whether a machine may act on it. Otherwise no controller answers a request.
        claimed: whether a machine lends it by `spec.node`.
        away_for: `spec.reclaim.awayFor` of its machine.
        load_limit: `spec.reclaim.onLoad`, in cores.
        clock_skew: how far the API server's clock is ahead of the host's.
        wanted_until, kept_until, awake_until, wake_at, recheck_at: the instants in these annotations, by the
            host's clock.
    """

    uid: str
    resource_version: str
    has_agent_label: bool
    has_reclaim_request: bool
    identity: HostIdentity
    request_reason: str = ""
    cordoned: bool = False
    heartbeat: Heartbeat | None = None
    age: float = 0.0
    closed: bool = False
    is_about_to_open: bool = False
    lent_since: str = ""
    lent_seconds: float | None = None
    config_text: str = ""
    requested_at: datetime | None = None
    hold_cause: RequestCause | None = None
    pods: ClosedPods | None = None
    managed: bool = True
    claimed: bool = False
    away_for: Duration | None = None
    load_limit: float | None = None
    clock_skew: timedelta = timedelta()
    wanted_until: datetime | None = None
    kept_until: datetime | None = None
    awake_until: datetime | None = None
    wake_at: datetime | None = None
    recheck_at: datetime | None = None

    @property
    def is_plain(self) -> bool:
        """Whether the Node stays registered between two loans, unlike a Node of Cluster API."""
        # Only a plain Node is ever closed, or has `lent-since` during a loan.
        return self.closed or bool(self.lent_since)

    @property
    def is_closed_and_idle(self) -> bool:
        """Whether the Node is closed, and has no pod that a reclaim request would end."""
        return self.closed and self.pods is not ClosedPods.STOPPABLE

    @property
    def wants_timer(self) -> bool:
        """Whether the Node has `wake-at` or `recheck-at`, and so asks for a wake-up timer."""
        return self.wake_at is not None or self.recheck_at is not None

    def asks_if_owner_is_away(self, now: datetime) -> bool:
        """Whether the controller wants to know if the owner is away."""
        return self.away_for is not None and self.wanted_until is not None and now < self.wanted_until

    def is_kept(self, now: datetime) -> bool:
        """Whether the owner's `request --until` applies."""
        return self.kept_until is not None and now < self.kept_until

    @property
    def loan_id(self) -> str:
        """A text that differs for each loan of the host; empty while the Node is closed."""
        return "" if self.closed else f"{self.uid} {self.lent_since}".rstrip()


class _Metadata(NamedTuple):
    labels: Mapping[str, str]
    annotations: Mapping[str, str]


def node_state(
    node: Mapping[str, Any], server_time: datetime | None = None, host_time: datetime | None = None
) -> NodeState:
    """Return the `NodeState` of a Node object from the API server.

    `server_time` and `host_time` say when the Node was read, by the API server's clock and by the host's.
    Their difference converts the times in the Node's annotations to the host's clock.
    """
    skew = _clock_skew(server_time, host_time)

    def by_host_clock(at: datetime | None) -> datetime | None:
        return add_clamped(at, -skew) if at is not None else None

    metadata = node["metadata"]
    meta = _Metadata(metadata.get("labels") or {}, metadata.get("annotations") or {})
    request = read_request(meta.annotations, metadata["uid"])
    info = node.get("status", {}).get("nodeInfo", {})
    taints = [(taint["key"], taint["effect"]) for taint in node.get("spec", {}).get("taints") or ()]
    closed = is_closed(taints, meta.annotations)
    cordoned = node.get("spec", {}).get("unschedulable") is True
    return NodeState(
        uid=metadata["uid"],
        resource_version=metadata["resourceVersion"],
        has_agent_label=is_labelled(meta.labels),
        has_reclaim_request=request is not None,
        request_reason=request.text if request else "",
        requested_at=request.at if request else None,
        cordoned=cordoned,
        heartbeat=keys.HEARTBEAT.value_on(meta),
        config_text=meta.annotations.get(AGENT_CONFIG_ANNOTATION, ""),
        age=_seconds_since(instant_or_none(metadata.get("creationTimestamp")), server_time) or 0.0,
        closed=closed,
        is_about_to_open=includes_closed_taint(taints) and not closed and not cordoned,
        lent_since=meta.annotations.get(LENT_SINCE, ""),
        lent_seconds=_seconds_since(keys.LENT_SINCE.value_on(meta), server_time),
        hold_cause=_cause_of_hold(meta.annotations[RECLAIM_HOLD])
        if RECLAIM_HOLD in meta.annotations
        else None,
        pods=keys.HAS_PODS.value_on(meta) if closed else None,
        managed=is_managed(meta.labels, meta.annotations, closed=closed),
        claimed=CLAIMED_BY_ANNOTATION in meta.annotations,
        away_for=keys.AWAY_FOR.value_on(meta),
        load_limit=keys.ON_LOAD.value_on(meta),
        clock_skew=skew,
        wanted_until=by_host_clock(keys.WANTED_UNTIL.value_on(meta)),
        kept_until=by_host_clock(keys.KEPT_UNTIL.value_on(meta)),
        awake_until=by_host_clock(keys.AWAKE_UNTIL.value_on(meta)),
        wake_at=by_host_clock(keys.WAKE_AT.value_on(meta)),
        recheck_at=by_host_clock(keys.RECHECK_AT.value_on(meta)),
        identity=HostIdentity(
            machine_id=info.get("machineID", ""),
            system_uuid=info.get("systemUUID", ""),
            boot_id=info.get("bootID", ""),
        ),
    )


def _clock_skew(server_time: datetime | None, host_time: datetime | None) -> timedelta:
    """Return how far the API server's clock is ahead of the host's; zero if that is small or unknown."""
    if server_time is None or host_time is None:
        return timedelta()
    skew = server_time - host_time
    return skew if abs(skew) > _SAME_TIME else timedelta()


def _cause_of_hold(copy: str) -> RequestCause:
    """`copy` is the hold's request as JSON. An unreadable copy counts as a request by hand."""
    with suppress(ValueError, LookupError, TypeError):
        return cause_in(str(json.loads(copy)["reason"]))
    return RequestCause.BY_HAND


def _seconds_since(instant: datetime | None, now: datetime | None) -> float | None:
    return (now - instant).total_seconds() if now and instant else None


def identity_problem(name: str, host: HostIdentity, node: HostIdentity) -> str:
    """Return why the Node `name` is not the Node of this host, with the remedy; empty if it is.

    This check keeps the agent from reclaiming another host, as it would after a wrong --node-name.

    The machine id and the system UUID are compared only if both `host` and `node` have them. The boot id is
    always compared, because cloned hosts may differ in nothing else.
    """
    # Each real kubelet reports a boot id, so a Node without one may be the sandbox's.
    sandbox_hint = "" if node.boot_id else f"; {SANDBOX_REMEDY}"
    for field, host_id, node_id in (
        ("machineID", host.machine_id, node.machine_id),
        ("systemUUID", host.system_uuid, node.system_uuid),
    ):
        if host_id and node_id and host_id.lower() != node_id.lower():
            return (
                f"Node {name} is not this host: {_difference(field, host_id, node_id)}; "
                f"set --node-name to this host's own Node{sandbox_hint}"
            )
    if host.boot_id.lower() == node.boot_id.lower():
        return ""
    return (
        f"the kubelet has not reported to Node {name} since this host's boot "
        f"({_difference('bootID', host.boot_id, node.boot_id)}); "
        f"if this lasts, check the kubelet, and that --node-name is not another host's{sandbox_hint}"
    )


def _difference(field: str, host_id: str, node_id: str) -> str:
    return f"its status.nodeInfo.{field} is {node_id or 'empty'}, and this host has {host_id or 'none'}"
