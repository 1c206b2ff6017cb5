"""What the agent of a Node has to confirm, and what its heartbeat confirms."""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Final

from fivespot.core.agent.config.digest import list_digest
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.node.agent_setup import agent_file, programs_digest
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import (
    AGENT_CONFIG_ANNOTATION,
    AWAKE_UNTIL_LABEL,
    WAKE_AT_ANNOTATION,
    WANTED_UNTIL_ANNOTATION,
)
from fivespot.core.protocol import keys
from fivespot.core.protocol.features import AWAY_FOR, KEEP_AWAKE, TRIGGERS, WAKE_UP, AgentFeature, Trigger
from fivespot.core.protocol.heartbeat import Heartbeat

_EMPTY_PROGRAM_LIST_DIGEST: Final = list_digest(AgentConfig())
_ANNOTATION_TIMEOUT: Final = timedelta(seconds=90)
"""How long an agent may take to confirm a trigger in a Node annotation: two heartbeats.

An agent reads its Node before each heartbeat, but the first may repeat an earlier scan.
"""
_CONFIG_TIMEOUT: Final = timedelta(seconds=210)
"""How long an agent may take to confirm a trigger in its configuration: three heartbeats.

The configuration may come through a ConfigMap and an installer.
"""


def is_asked(node: NodeView, now: datetime) -> bool:
    """Whether the Node's `wanted-until` is in the future, so its agent has to report if the owner is away."""
    until = keys.WANTED_UNTIL.value_on(node)
    return until is not None and now < until


def announces_stop(node: NodeView) -> bool:
    """Whether the Node's heartbeat says that its host is about to sleep or shut down."""
    beat = keys.HEARTBEAT.value_on(node)
    return beat is not None and beat.host_stops


def features_to_confirm(spec: ScheduledMachineSpec, node: NodeView) -> tuple[AgentFeature, ...]:
    """Return the features that the agent has to confirm: the spec's triggers, and those set on the Node."""
    requested = (
        (AWAY_FOR, WANTED_UNTIL_ANNOTATION in node.annotations),
        (KEEP_AWAKE, AWAKE_UNTIL_LABEL in node.labels),
        (WAKE_UP, WAKE_AT_ANNOTATION in node.annotations),
    )
    return (*spec.triggers, *(feature for feature, is_requested in requested if is_requested))


def watches_programs_of_spec(spec: ScheduledMachineSpec, beat: Heartbeat) -> bool:
    """Whether the heartbeat shows that the agent watches the list of programs in the spec."""
    return beat.digest == programs_digest(spec.kill_if_commands)


def confirms_owner_detection(spec: ScheduledMachineSpec, beat: Heartbeat) -> bool:
    """Whether the heartbeat confirms all ways to detect the owner: programs, triggers and `awayFor`."""
    return watches_programs_of_spec(spec, beat) and beat.fulfilled >= {*spec.triggers, AWAY_FOR}


def unwatched_triggers_of(triggers: Iterable[Trigger], node: NodeView) -> tuple[Trigger, ...]:
    """Return the triggers that the Node's heartbeat does not mention; none without a heartbeat.

    The agent does not watch for these, so it could miss the owner.
    """
    beat = keys.HEARTBEAT.value_on(node)
    return () if beat is None else tuple([trigger for trigger in triggers if beat.confirms(trigger) is None])


def is_overdue(trigger: Trigger, spec: ScheduledMachineSpec, node: NodeView, repeated_for: timedelta) -> bool:
    """Whether an agent that supports `trigger` would have confirmed it in its heartbeat by now.

    `repeated_for` is how long the heartbeats have kept reporting the same triggers. A trigger is never
    overdue before the controller has written it to the Node, which it does not do during a pause.
    """
    if trigger.annotation:
        return trigger.annotation in node.annotations and repeated_for >= _ANNOTATION_TIMEOUT
    has_arrived = node.annotations.get(AGENT_CONFIG_ANNOTATION) == agent_file(spec, comments=False)
    return has_arrived and repeated_for >= _CONFIG_TIMEOUT


def watches_nothing(node: NodeView) -> bool:
    """Whether the last heartbeat reports an empty list of programs, and no working trigger.

    Such an agent would never give the host back, so a taint keeps new pods away.
    """
    beat = keys.HEARTBEAT.value_on(node)
    return (
        beat is not None and beat.digest == _EMPTY_PROGRAM_LIST_DIGEST and beat.fulfilled.isdisjoint(TRIGGERS)
    )
