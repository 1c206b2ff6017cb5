"""The spec of a ScheduledMachine: when to lend a machine, and how it joins the cluster.

Manifests for finos/5-spot v1beta1 must work unchanged, so fields and bounds stay compatible.
"""

from collections.abc import Mapping
from typing import Any, Final

import attrs

from fivespot.core.api import cores
from fivespot.core.api.allowed import GROUP_PATTERN, VERSION_PATTERN
from fivespot.core.api.common import (
    KEY_PREFIX_LENGTH,
    KIND_NAME,
    LABEL_VALUE,
    NO_TEXTS,
    OBJECT_NAME,
    QUALIFIED_KEY,
    QUALIFIED_KEYS,
)
from fivespot.core.api.duration import Duration
from fivespot.core.api.reserved import NO_RESERVED_KEYS, NOT_RESERVED_TAINT
from fivespot.core.api.schema import Bounds, Rule, prop, rules
from fivespot.core.names import KUBECONFIG_SECRET_KEY, PROVIDER_GROUP, group_of
from fivespot.core.protocol.features import AGENT_FIELDS, TRIGGERS, Trigger
from fivespot.core.public.values import TextEnum

_LABELS: Final = Bounds(max_properties=64, item=LABEL_VALUE, rules=(NO_RESERVED_KEYS, QUALIFIED_KEYS))
_ANNOTATIONS: Final = Bounds(
    max_properties=64, item=Bounds(max_length=8192), rules=(NO_RESERVED_KEYS, QUALIFIED_KEYS)
)
_CLUSTER_NAME: Final = Bounds(
    pattern="^[A-Za-z0-9][A-Za-z0-9._-]*$",
    min_length=1,
    max_length=63,
    remedy="write the name of the Cluster: at most 63 letters, digits, '.', '_' or '-', "
    "beginning with a letter or digit",
)


class DrainTimeout(TextEnum):
    """What happens when the drain bound passes and budgets still protect pods."""

    FORCE = "Force"
    HOLD = "Hold"


class TaintEffect(TextEnum):
    """Kubernetes' taint effects."""

    NO_SCHEDULE = "NoSchedule"
    PREFER_NO_SCHEDULE = "PreferNoSchedule"
    NO_EXECUTE = "NoExecute"


@attrs.frozen(kw_only=True)
class ScheduleReference:
    """A schedule in the same namespace."""

    api_version: str = prop(
        "Group and version of the schedule.",
        bounds=Bounds(
            pattern=f"^{PROVIDER_GROUP.replace('.', '[.]')}/{VERSION_PATTERN}$",
            max_length=253,
            states="group and version",
            remedy=f"only providers of the group {PROVIDER_GROUP} are trusted; "
            f"write {PROVIDER_GROUP}/v1alpha1",
            rules=(
                Rule(
                    cel=f"self.startsWith('{PROVIDER_GROUP}/')",
                    holds=lambda value: group_of(value) == PROVIDER_GROUP,
                    remedy=f"the group must be {PROVIDER_GROUP}",
                ),
            ),
        ),
    )
    kind: str = prop(
        "Kind of the schedule.",
        bounds=attrs.evolve(KIND_NAME, remedy="write the kind in PascalCase, such as TimeBasedSpotSchedule"),
    )
    name: str = prop("Name of the schedule.", bounds=OBJECT_NAME)

    @property
    def label(self) -> str:
        """Name for messages: `TimeBasedSpotSchedule/nights`."""
        return f"{self.kind}/{self.name}"


@attrs.frozen(kw_only=True)
class EmbeddedMetadata:
    """Labels and annotations of an object that we create."""

    labels: Mapping[str, str] = prop("Labels.", default=NO_TEXTS, bounds=_LABELS)
    annotations: Mapping[str, str] = prop("Annotations.", default=NO_TEXTS, bounds=_ANNOTATIONS)


_EMBEDDED_GROUP: Final = Bounds(
    pattern=f"^{GROUP_PATTERN}/{VERSION_PATTERN}$",
    max_length=253,
    remedy="write the group and version of a kind, such as infrastructure.cluster.x-k8s.io/v1beta1",
)
"""Accepts every group that could be allowed. The operator decides which ones are (`allowed.py`)."""


@attrs.frozen(kw_only=True)
class EmbeddedTemplate:
    """The bootstrap or infrastructure object of the machine. Its `spec` is copied unchanged."""

    api_version: str = prop("Group and version.", bounds=_EMBEDDED_GROUP)
    kind: str = prop(
        "Kind of the object.",
        bounds=attrs.evolve(
            KIND_NAME, remedy="write the kind in PascalCase, such as K0sWorkerConfig or RemoteMachine"
        ),
    )
    metadata: EmbeddedMetadata = prop(
        "Labels and annotations. Name and namespace are those of the ScheduledMachine.",
        default=EmbeddedMetadata(),
        bounds=Bounds(forbidden=("name", "namespace")),
    )
    spec: Mapping[str, Any] = prop(
        "Copied into the created object. For k0smotron, the controller may add the start-up taint and "
        "clean-up commands."
    )


_NO_TEMPLATE: Final = EmbeddedTemplate(api_version="", kind="", spec={})


@attrs.frozen(kw_only=True)
class PlainNode:
    """A plain Node in its cluster."""

    name: str = prop("Name of the Node.", bounds=OBJECT_NAME)


@attrs.frozen(kw_only=True)
class NodeTaint:
    """A taint of the Node. Key and effect identify it."""

    key: str = prop(
        "Key of the taint, such as example.com/role.",
        bounds=attrs.evolve(QUALIFIED_KEY, rules=(KEY_PREFIX_LENGTH, NOT_RESERVED_TAINT)),
    )
    value: str | None = prop("Value of the taint.", default=None, bounds=LABEL_VALUE)
    effect: TaintEffect = prop("NoSchedule, PreferNoSchedule or NoExecute.")


@attrs.frozen(kw_only=True)
class SecretKeyReference:
    """One key of a Secret in the same namespace."""

    name: str = prop("Name of the Secret.", bounds=OBJECT_NAME)
    key: str = prop(
        "Key in the data of the Secret.",
        default=KUBECONFIG_SECRET_KEY,
        server_default=KUBECONFIG_SECRET_KEY,
        bounds=Bounds(
            pattern="^[-._a-zA-Z0-9]+$",
            min_length=1,
            max_length=253,
            remedy="write the key of the Secret's data: at most 253 letters, digits, '-', '_' or '.'",
        ),
    )


@rules(
    Rule(
        cel="false",
        holds=lambda _: False,
        states="not supported ([migrating.md](migrating.md))",
        remedy="5-Spot does not deliver this file; remove `kata`, and write "
        "/etc/k0s/containerd.d/kata.toml with `files` in bootstrapSpec.spec of kind K0sWorkerConfig",
    )
)
@attrs.frozen(kw_only=True)
class KataFile:
    """A file for the host, in finos/5-spot.

    If the schema lacked the field, the API server would drop it silently. The schema has all parts, because
    the API server accepts an unchanged stored value only then.
    """

    kind: str | None = prop("ConfigMap or Secret.", default=None)
    name: str | None = prop("Its name.", default=None)
    namespace: str | None = prop("Its namespace.", default=None)
    key: str | None = prop("Its key.", default=None)
    restart_service: str | None = prop("A unit of systemd.", default=None)


IMPLIED_AWAY_FOR: Final = Duration.parse("5m")


class Rejoin(TextEnum):
    """The event that ends a hold."""

    NEXT_WINDOW = "NextWindow"


@rules(
    Rule(
        cel="!(has(self.rejoin) && has(self.rejoinAfter))",
        holds=lambda value: value.get("rejoin") is None or value.get("rejoinAfter") is None,
        states="not together with `rejoinAfter`",
        remedy="rejoin and rejoinAfter exclude each other; remove one of them",
        field="rejoin",
    ),
    Rule(
        cel="!(has(self.wakeUp) && self.wakeUp) || (has(self.keepAwake) && self.keepAwake)",
        holds=lambda value: not value.get("wakeUp") or bool(value.get("keepAwake")),
        states="needs `keepAwake`",
        remedy="the host would fall asleep again under its pods; set keepAwake: true, or remove wakeUp",
        field="wakeUp",
    ),
    Rule(
        cel="!has(self.onLoad) || has(self.awayFor)",
        holds=lambda value: value.get("onLoad") is None or value.get("awayFor") is not None,
        states="needs `awayFor`",
        remedy="set awayFor, such as 10m: it says for how long the load has to be low before the next loan; "
        "without spec.node, remove onLoad",
        field="onLoad",
    ),
)
@attrs.frozen(kw_only=True)
class ReclaimPolicy:
    """Allows reclaim requests of people, even without `killIfCommands`."""

    rejoin_after: Duration | None = prop(
        "How long a reclaimed machine stays out of its cluster. Each repeated reclaim doubles this time, "
        "up to 24h. Without this field, `rejoin` or `awayFor`, it stays out until a user releases it.",
        default=None,
    )
    rejoin: Rejoin | None = prop(
        "NextWindow: a reclaimed machine joins again when its schedule turns active after at least an hour "
        "of being inactive.",
        default=None,
    )
    owner_first: bool | None = prop(
        "true: while the host is lent, its own processes get processor time, disk and memory before the "
        "pods. Needs killIfCommands, onUnlock or onLoad. Default: true with any of these.",
        default=None,
    )
    require_agent: bool | None = prop(
        "true: the Node takes no new pods while the condition AgentReady is not True. "
        "Needs killIfCommands, onUnlock or onLoad. Default: true with any of these, but a failure of "
        "keepAwake then keeps no pods away. With Cluster API, "
        "the kubelet has to register with the taint 5spot.finos.org/agent-not-ready:NoSchedule; "
        "the controller adds it to a K0sWorkerConfig.",
        default=None,
    )
    on_unlock: bool | None = prop(
        "true: when a person unlocks the screen or logs in at a desktop session, the machine leaves the "
        "cluster at once. The host needs logind. Like killIfCommands, this installs the node agent.",
        default=None,
    )
    on_load: str | None = prop(
        "When the owner's processes have used more than this many cores over 30 seconds, the machine leaves "
        "the cluster at once. Needs awayFor. Like killIfCommands, this installs the node agent.",
        default=None,
        bounds=Bounds(pattern=cores.PATTERN, max_length=8, remedy=cores.REMEDY),
    )
    away_for: Duration | None = prop(
        "The Node opens only when the owner has been away for this long: no program of killIfCommands has "
        "run, with onUnlock no desktop was unlocked, and with onLoad the load was low. That also ends the "
        "hold of such a reclaim. Less than 10s counts as 10s. Needs spec.node, and one of these three. "
        f"Default: {IMPLIED_AWAY_FOR.text} with onUnlock on a plain Node; that ends a hold only without "
        "rejoin and rejoinAfter.",
        default=None,
    )
    keep_awake: bool | None = prop(
        "true: the host does not sleep from the beginning of a loan to the end of its drain, unless it runs "
        "on battery or its lid is closed. The host needs logind. Needs killIfCommands, onUnlock or onLoad.",
        default=None,
    )
    wake_up: bool | None = prop(
        "true: a timer on the host ends its sleep in time for the next loan, and the host stays awake until "
        "its Node opens. Needs spec.node and keepAwake.",
        default=None,
    )


def _needs_agent(field: str, *, is_flag: bool = True) -> Rule:
    """Return the rule that `field` of spec.reclaim needs a node agent. For a flag, false means unset."""

    def holds(spec: Mapping[str, Any]) -> bool:
        reclaim = spec.get("reclaim") or {}
        has_agent = spec.get("killIfCommands") or any(reclaim.get(trigger.field) for trigger in TRIGGERS)
        return not reclaim.get(field) or bool(has_agent)

    def cel_is_set(name: str, *, is_flag: bool) -> str:
        has_field = f"has(self.reclaim.{name})"
        return f"{has_field} && self.reclaim.{name}" if is_flag else has_field

    # A trigger with an `annotation` takes a value, as `onLoad` does. All other triggers are boolean flags.
    return Rule(
        cel=(
            f"!(has(self.reclaim) && {cel_is_set(field, is_flag=is_flag)}) || "
            "(has(self.killIfCommands) && size(self.killIfCommands) > 0) || "
            + " || ".join(
                f"({cel_is_set(trigger.field, is_flag=not trigger.annotation)})" for trigger in TRIGGERS
            )
        ),
        holds=holds,
        states="needs " + " or ".join(f"`{name}`" for name in AGENT_FIELDS.split(" or ")),
        remedy=f"{field} needs the node agent; list the owner's programs in spec.killIfCommands, "
        f"set {' or '.join(trigger.path for trigger in TRIGGERS)}, or remove {field}",
        field=f"reclaim.{field}",
    )


_AWAY_NEEDS_NODE: Final = Rule(
    cel="!(has(self.reclaim) && has(self.reclaim.awayFor)) || has(self.node)",
    holds=lambda spec: (spec.get("reclaim") or {}).get("awayFor") is None or spec.get("node") is not None,
    states="needs `node`",
    remedy="with Cluster API, no agent can report between two loans; "
    "lend the host with spec.node, or use spec.reclaim.rejoin instead of awayFor and onLoad",
    field="reclaim.awayFor",
)
_WAKE_NEEDS_NODE: Final = Rule(
    cel="!(has(self.reclaim) && has(self.reclaim.wakeUp) && self.reclaim.wakeUp) || has(self.node)",
    holds=lambda spec: not (spec.get("reclaim") or {}).get("wakeUp") or spec.get("node") is not None,
    states="needs `node`",
    remedy="with Cluster API, no agent can set a timer between two loans; "
    "lend the host with spec.node, or remove wakeUp",
    field="reclaim.wakeUp",
)


def _required_without_node(field: str) -> Rule:
    # A machine with neither way of lending lacks several fields, and needs this advice once.
    alternative = "set spec.node to lend an existing Node without Cluster API"
    return Rule(
        cel=f"has(self.node) || has(self.{field})",
        holds=lambda spec: spec.get("node") is not None or spec.get(field) is not None,
        states="required without `node`",
        remedy=f"set {field}; only a machine with spec.node has none",
        field=field,
        requires=True,
        alternative=alternative if field == "bootstrapSpec" else "",
    )


def _refused_with_node(field: str) -> Rule:
    return Rule(
        cel=f"!(has(self.node) && has(self.{field}))",
        holds=lambda spec: spec.get("node") is None or spec.get(field) is None,
        states="not together with `node`",
        remedy=f"{field} is for Cluster API, and spec.node lends a Node without it; remove one of them",
        field=field,
    )


_REQUIRED_FOR_CAPI: Final = ("clusterName", "bootstrapSpec", "infrastructureSpec")


@rules(
    _needs_agent("ownerFirst"),
    _needs_agent("requireAgent"),
    _needs_agent("keepAwake"),
    _needs_agent("awayFor", is_flag=False),
    _AWAY_NEEDS_NODE,
    _WAKE_NEEDS_NODE,
    *map(_required_without_node, _REQUIRED_FOR_CAPI),
    *map(_refused_with_node, (*_REQUIRED_FOR_CAPI, "machineTemplate", "version", "failureDomain")),
)
@attrs.frozen(kw_only=True)
class ScheduledMachineSpec:
    """The desired state of a machine."""

    schedule: ScheduleReference = prop("The schedule that says when this host is lent.")
    enabled: bool = prop(
        "false takes the machine out of its cluster, whatever its schedule says.",
        default=True,
        server_default=True,
    )
    node: PlainNode | None = prop(
        "Lend a plain Node, without Cluster API: 5-Spot opens and closes it by a taint.",
        default=None,
    )
    cluster_name: str = prop(
        "Name of the Cluster that the machine joins. It cannot change while a Machine exists.",
        default="",
        bounds=_CLUSTER_NAME,
    )
    bootstrap_spec: EmbeddedTemplate = prop(
        "The bootstrap object to create, such as a K0sWorkerConfig. It turns the host into a Node.",
        default=_NO_TEMPLATE,
    )
    infrastructure_spec: EmbeddedTemplate = prop(
        "The infrastructure object to create, such as a RemoteMachine. It describes the host.",
        default=_NO_TEMPLATE,
    )
    machine_template: EmbeddedMetadata | None = prop(
        "Labels and annotations of the CAPI Machine.", default=None
    )
    version: str | None = prop(
        "Kubernetes version of the Node, copied to Machine.spec.version.",
        default=None,
        bounds=Bounds(min_length=1, max_length=256),
    )
    failure_domain: str | None = prop(
        "Copied to Machine.spec.failureDomain.", default=None, bounds=Bounds(min_length=1, max_length=256)
    )
    priority: int = prop(
        "If many machines wait to join or to be drained, those with a higher priority go first.",
        default=50,
        server_default=50,
        bounds=Bounds(minimum=0, maximum=255, remedy="write a whole number from 0 to 255"),
    )
    graceful_shutdown_timeout: Duration = prop(
        "Longest time of a graceful removal. After that, "
        "the host goes back even if its Node is not drained, unless onDrainTimeout is Hold.",
        default=Duration.parse("5m"),
        server_default="5m",
    )
    node_drain_timeout: Duration = prop(
        "Longest time of the drain. A shorter gracefulShutdownTimeout ends it earlier.",
        default=Duration.parse("5m"),
        server_default="5m",
    )
    on_drain_timeout: DrainTimeout = prop(
        "After nodeDrainTimeout, if pods are left: end them and give the host back (Force), or wait (Hold).",
        default=DrainTimeout.FORCE,
        server_default="Force",
    )
    kill_switch: bool = prop(
        "true gives the host back at once, without a drain, whatever else is set.",
        default=False,
        server_default=False,
    )
    kill_if_commands: tuple[str, ...] | None = prop(
        "Programs of the owner. When one of them starts, the machine leaves the cluster at once. "
        "An entry is a name, a path or a part of a command line. A name also matches in another case, and "
        "with a version or a short ending. An entry may begin with `exact:`, `nocase:` or `except:`.",
        default=None,
        bounds=Bounds(
            max_items=100,
            remedy="write at most 100 commands",
            item=Bounds(
                min_length=1,
                max_length=256,
                pattern="[^\\t\\n\\v\\f\\r ]",
                remedy="write a command of 1 to 256 characters that is not blank",
            ),
        ),
    )
    reclaim: ReclaimPolicy | None = prop(
        "If set, `5spot reclaim` works for this machine, even without killIfCommands.", default=None
    )
    notice: Duration | None = prop(
        "This long before its announced end, the Node gets the taint 5spot.finos.org/leaving:NoSchedule. "
        "From its join, it has that end in the label 5spot.finos.org/leaves-at.",
        default=None,
    )
    node_taints: tuple[NodeTaint, ...] = prop(
        "Taints that the Node has while the machine is in the cluster; with `node`, all day.",
        default=(),
        bounds=Bounds(
            max_items=100,
            map_keys=("key", "effect"),
            remedy="each pair of key and effect may occur once, at most 100",
        ),
    )
    kubeconfig_secret_ref: SecretKeyReference | None = prop(
        "The Secret with the kubeconfig of the cluster that the machine joins. Default: "
        "key value of Secret <clusterName>-kubeconfig; with `node`, the controller's own cluster.",
        default=None,
    )
    kata: KataFile | None = prop("Refused: a field of finos/5-spot.", default=None)

    @property
    def triggers(self) -> tuple[Trigger, ...]:
        """The triggers that `spec.reclaim` turns on, such as `onUnlock`; not `killIfCommands`."""
        if not self.reclaim:
            return ()
        return tuple([trigger for trigger in TRIGGERS if getattr(self.reclaim, trigger.key)])

    @property
    def trigger_annotations(self) -> dict[str, str | None]:
        """The settings of the triggers that take a value, such as `onLoad`, by the key of their annotation.

        The controller writes these annotations on a plain Node, where the agent reads them. A trigger that
        is not set has the value None, which removes its annotation.
        """
        return {
            trigger.annotation: getattr(self.reclaim, trigger.key, None)
            for trigger in TRIGGERS
            if trigger.annotation
        }

    @property
    def has_agent(self) -> bool:
        """Whether the host gets a node agent."""
        return bool(self.kill_if_commands) or bool(self.triggers)

    @property
    def requires_agent(self) -> bool:
        """`reclaim.requireAgent`. If it is absent, it is true for a machine with an agent."""
        return self.has_agent and (self.reclaim is None or self.reclaim.require_agent is not False)

    @property
    def puts_owner_first(self) -> bool:
        """`reclaim.ownerFirst`. If it is absent, it is true for a machine with an agent."""
        return self.has_agent and (self.reclaim is None or self.reclaim.owner_first is not False)

    @property
    def away_for(self) -> Duration | None:
        """`reclaim.awayFor`. `onUnlock` implies it on a plain Node, so no loan begins at an unlocked desk."""
        if self.reclaim is None:
            return None
        is_implied = self.node is not None and self.reclaim.on_unlock
        return self.reclaim.away_for or (IMPLIED_AWAY_FOR if is_implied else None)

    @property
    def absence_ends_hold(self) -> bool:
        """Whether `away_for` may end a hold. An implied one leaves that to `rejoin` or `rejoinAfter`."""
        reclaim = self.reclaim
        return reclaim is None or reclaim.away_for is not None or not (reclaim.rejoin or reclaim.rejoin_after)

    @property
    def accepts_reclaims(self) -> bool:
        """Whether the controller acts on a reclaim request, from the node agent or from a person."""
        return self.has_agent or self.reclaim is not None
