"""The wording of a Node's taints, agent and drain."""

from collections.abc import Sequence
from typing import Final

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.actions import PodEndCause
from fivespot.core.decision.observation import WEBHOOK_PREFIX
from fivespot.core.names import AGENT_PROGRAM, CAPI_DRAIN_LABEL, LEAVING_TAINT, SYSTEM_NAMESPACE
from fivespot.core.protocol.features import AgentFeature, Trigger, events_of
from fivespot.core.texts.phrases import count_with_noun, join_first_names

# The Node of the machine

TAINTS_WAIT_FOR_NODE: Final = "the taints are set as soon as the Node exists"
TAINTS_WAIT_FOR_PAUSE: Final = "the taints are set after the pause"
WATCHES_NOTHING: Final = "while the agent watches for nothing, a taint keeps new pods away"
SETTING_TAINTS: Final = "setting the taints"


def leaving_soon(node: str, at: str) -> str:
    return f"Node {node} leaves its cluster at {at}, and takes no new pods: it has the taint {LEAVING_TAINT}"


def taints_set(count: int) -> str:
    return f"{count_with_noun(count, 'taint')} set"


def taint_conflict(taints: Sequence[str]) -> str:
    return (
        f"the Node has {join_first_names(taints)} already, not set by 5-Spot: "
        "remove it from the Node or from spec.nodeTaints"
    )


AGENT_SET_UP: Final = "the list for the node agent is on the Node and in its ConfigMap"
# The controller cannot know how the agent was installed, or was meant to be. So each remedy names both ways.
_AGENT_PODS: Final = "if a DaemonSet installs the agent, run: kubectl describe pods -n 5spot-node-agent"
_FOLLOW: Final = (
    "an agent that was installed by hand follows the spec after you delete /etc/5spot/reclaim.toml "
    f"and run: sudo {AGENT_PROGRAM} install"
)


def no_namespace(*, plain: bool) -> str:
    """`plain` is true for the Node of `spec.node`, and false for a Node of Cluster API."""
    if plain:
        return f"; in the cluster of the Node, run: kubectl create namespace {SYSTEM_NAMESPACE}"
    return "; apply deploy/child-cluster to the child cluster"


def memory_short(node: str) -> str:
    return (
        f"the owner of Node {node} leaves too little memory for new pods, counting the owner's swap; "
        "if this recurs, reserve the owner's usual memory in the kubelet"
    )


def memory_pressure(node: str) -> str:
    return (
        f"the kubelet of Node {node} reports MemoryPressure, and evicts pods; it counts the limit of "
        "spec.reclaim.ownerFirst as their capacity, so compare its evictionHard with the host's free memory"
    )


def agent_watching(node: str, spec: ScheduledMachineSpec) -> str:
    watched = _join_watched(spec, "the programs of spec.killIfCommands", events_of(spec.triggers))
    return f"the node agent on Node {node} watches for {watched}"


def agent_starting(node: str, spec: ScheduledMachineSpec) -> str:
    fields = _join_watched(spec, "spec.killIfCommands", [trigger.path for trigger in spec.triggers])
    return f"waiting for the node agent on Node {node} to confirm {fields}"


def host_stops(node: str) -> str:
    return (
        f"the host of Node {node} has announced a suspend or a shutdown, and its agent has not reported since"
    )


def agent_not_seen(node: str, spec: ScheduledMachineSpec, *, lent: bool, paused: bool) -> str:
    return (
        f"no node agent has reported from Node {node}, "
        f"so {_effect_of_missing_agent(spec, lent=lent, paused=paused)}; "
        f"on the host, run: sudo {AGENT_PROGRAM} check; or install or upgrade the agent as in docs/agent.md"
    )


def agent_silent(node: str, spec: ScheduledMachineSpec, *, lent: bool, paused: bool) -> str:
    return (
        f"the node agent on Node {node} has stopped reporting, "
        f"so {_effect_of_missing_agent(spec, lent=lent, paused=paused)}; "
        f"on the host, run: systemctl status 5spot-reclaim-agent; {_AGENT_PODS}"
    )


def agent_outdated(node: str) -> str:
    return (
        f"the node agent on Node {node} watches for other programs than spec.killIfCommands; "
        f"on the host, run: 5spot-agent status; {_FOLLOW}; {_AGENT_PODS}"
    )


def agent_ignores(node: str, feature: AgentFeature) -> str:
    """The "list of its own" is a configuration file on the host that lacks the trigger."""
    too_old = f"too old for {feature.path} and needs an upgrade"
    # A trigger with an `annotation` reaches the agent through the Node, and not through its configuration.
    if not isinstance(feature, Trigger) or feature.annotation:
        return f"the node agent on Node {node} is {too_old}"
    return (
        f"the node agent on Node {node} does not watch for {feature.event}: it has a list of its own without "
        f"{feature.key} = true, or it is {too_old}; {_FOLLOW}"
    )


def agent_fails(node: str, feature: AgentFeature) -> str:
    return (
        f"the node agent on Node {node} {feature.failure}, so {feature.path} has no effect; {feature.remedy}"
    )


def lock_not_reported(node: str) -> str:
    return (
        f"the desktop on Node {node} has reported no lock since its agent started; if it never does, "
        "the Node stays closed until its owner logs out; to try it, lock the screen, "
        f"and run over SSH: sudo {AGENT_PROGRAM} check"
    )


def _join_watched(spec: ScheduledMachineSpec, programs: str, triggers: Sequence[str]) -> str:
    return " and ".join((programs, *triggers) if spec.kill_if_commands else triggers)


def _effect_of_missing_agent(spec: ScheduledMachineSpec, *, lent: bool, paused: bool) -> str:
    triggers = _join_watched(spec, "the owner's programs", events_of(spec.triggers))
    risk = f"{triggers} may not give the host back"
    if not lent and spec.away_for is not None:
        return f"the Node does not open, and {risk}"
    keeps_pods_away = spec.requires_agent and not paused  # a pause sets no taint
    return f"the Node takes no new pods, and {risk}" if keeps_pods_away else risk


def setting_up_agent(part: str, *, wanted: bool) -> str:
    return f"{'writing' if wanted else 'removing'} the {part} of the node agent"


# The drain

WAITING_FOR_DRAINING_SLOT: Final = "waiting to be drained: the limit --max-draining is reached"
NODE_EMPTY: Final = "its Node is drained"
PODS_UNCONFIRMED: Final = "its host does not answer, so its deleted pods may still run"


def cordon_stays(machine: str) -> str:
    """An administrator might rely on our cordon during repairs, but it stays only until the next loan."""
    return f". 5-Spot has cordoned the Node, and lifts that when it is wanted again{_for_repairs(machine)}"


def cordon_lifted(node: str, machine: str) -> str:
    return f"5-Spot lifts its cordon of Node {node}{_for_repairs(machine)}"


def _for_repairs(machine: str) -> str:
    """`kubectl cordon` writes nothing to a Node that is cordoned already, so we cannot notice it."""
    return f", also after a `kubectl cordon` or `kubectl drain`; for repairs: 5spot override {machine} off"


def drain_timed_out(left: str) -> str:
    return f"the drain timed out with {left}"


HELD_AFTER_TIMEOUT: Final = ". spec.onDrainTimeout is Hold: to end the drain anyway, set it to Force"


def draining(
    node: str,
    left: str,
    *,
    protected: Sequence[str],
    completing: Sequence[str],
    recreated: Sequence[str],
    volumes_unreadable: str | None,
) -> str:
    """`protected` has pods with their PodDisruptionBudget, and `recreated` the controllers of pods."""
    text = f"draining Node {node}: {left}"
    if volumes_unreadable is not None:
        text += f"; VolumeAttachments could not be read: {volumes_unreadable}"
    if protected:
        text += f"; protected: {join_first_names(protected)}"
    if completing:
        text += (
            f"; not evicted, because of the label {CAPI_DRAIN_LABEL}: wait-completed: "
            f"{join_first_names(completing)}"
        )
    if recreated:
        text += (
            "; recreated on this Node after each eviction, because they tolerate the cordon: "
            f"{join_first_names(recreated)}. Remove the toleration, "
            f"or label their pods {CAPI_DRAIN_LABEL}: skip"
        )
    return text


def left_on_node(pods: Sequence[str], volumes: int) -> str:
    parts = [f"{count_with_noun(len(pods), 'pod')} left ({join_first_names(pods)})"] if pods else []
    if volumes:
        parts.append(f"{count_with_noun(volumes, 'volume')} attached")
    return " and ".join(parts) or "nothing left"


def drain_blocked(protected: Sequence[str]) -> str:
    cause = (
        "a webhook" if all(f": {WEBHOOK_PREFIX}" in entry for entry in protected) else "a PodDisruptionBudget"
    )
    return f"{cause} blocks the drain: {join_first_names(protected)}"


# For the authors of pods. Borrowers read these texts, so none names the owner's program, or quotes a request.

_WHY: Final = {
    PodEndCause.SCHEDULE: "its time in the cluster has ended",
    PodEndCause.OPERATOR: "an operator has taken it out of the cluster",
    PodEndCause.REPLACEMENT: "its machine is being replaced",
    PodEndCause.LEFT_OVER: "its host is no longer lent",
    PodEndCause.DRAIN_TIMEOUT: "it leaves the cluster, and its drain has timed out",
    PodEndCause.RECLAIM: "its owner has reclaimed it",
    PodEndCause.KILL_SWITCH: "an operator has used its kill switch",
    PodEndCause.MEMORY: "they did not fit into the memory that its owner leaves",
    PodEndCause.HOST_STOPS: "its host goes to sleep, or shuts down",
    PodEndCause.HOST_SILENT: "its host does not answer, and they tolerate that no longer",
}
_MAY_STILL_RUN: Final = "They may run on until the host answers again"


def pods_ended(node: str, cause: PodEndCause, *, answers: bool) -> str:
    if answers:
        return f"5-Spot has ended the pods on Node {node}, because {_WHY[cause]}"
    return f"5-Spot has deleted the pods on Node {node}, because {_WHY[cause]}. {_MAY_STILL_RUN}"


def with_volume_warning(text: str) -> str:
    return f"{text}. A pod with an attached volume is not given up: its Job waits for the host"


def pods_given_up(node: str) -> str:
    return (
        f"5-Spot has given up the pods on Node {node}, because its host does not answer. "
        f"Their Job replaces them. {_MAY_STILL_RUN}"
    )
