"""What a spec asks of the node agent beside its list of programs, and how a heartbeat confirms it.

CONTRIBUTING.md has the steps for a new trigger.
"""

from collections.abc import Iterable
from typing import Final

import attrs

from fivespot.core.names import ON_LOAD_ANNOTATION

_LOGIND: Final = "on the host, run: systemctl status dbus systemd-logind"


@attrs.frozen(kw_only=True, cache_hash=True)
class AgentFeature:
    """A field of `spec.reclaim` that only the agent can fulfil.

    Attributes:
        field: the name of the field in `spec.reclaim`.
        heartbeat_word: the word that confirms the feature in the heartbeat. `no-` in front says that the
            agent has tried and failed. An agent that ignores the field writes neither.
        failure, remedy: texts for a message: what an agent that has failed cannot do, and what a person can
            do then.
    """

    field: str
    heartbeat_word: str
    failure: str = ""
    remedy: str = ""

    @property
    def path(self) -> str:
        """The path of this feature's field in a ScheduledMachine, for a message."""
        return f"spec.reclaim.{self.field}"


@attrs.frozen(kw_only=True, cache_hash=True)
class Trigger(AgentFeature):
    """An event that requests the machine back, as a listed program does.

    Attributes:
        key: the trigger's key in `reclaim.toml`, which is also the name of its attribute in `ReclaimPolicy`.
        reason: the name of the trigger in the reason of a request (`request.py`).
        event: the words that describe the trigger in a message.
        for_owner, for_owner_if_failed: what `5spot-agent status` says if the trigger works, and if it has
            failed. `{gives}` is replaced by a form of the verb "give".
        annotation: the key under which a plain Node has the value of its field; empty for a boolean field.
    """

    key: str
    reason: str
    event: str
    for_owner: str
    for_owner_if_failed: str
    annotation: str = ""

    @property
    def option(self) -> str:
        """The command-line option that turns this trigger on, such as `--on-unlock`.

        `5spot init` has it. If the trigger takes no value, `5spot-agent install` has it, too.
        """
        return f"--{self.key.replace('_', '-')}"


UNLOCK: Final = Trigger(
    field="onUnlock",
    key="on_unlock",
    heartbeat_word="logind",
    reason="desktop-session",
    event="an unlock or a login",
    failure="cannot reach logind",
    remedy=_LOGIND,
    for_owner="Logging in at the desktop {gives} it back. "
    "So does unlocking the screen, if your desktop reports its lock.",
    for_owner_if_failed="Unlocking the screen does not give it back now",
)
LOAD: Final = Trigger(
    field="onLoad",
    key="on_load",
    annotation=ON_LOAD_ANNOTATION,
    heartbeat_word="load",
    reason="owner-load",
    event="a high load of the owner",
    failure="cannot measure the owner's load",
    remedy="on the host, run: 5spot-agent check",
    for_owner="A high load of your programs {gives} it back.",
    for_owner_if_failed="A high load does not give it back now",
)
TRIGGERS: Final = (UNLOCK, LOAD)
FLAG_TRIGGERS: Final = tuple(it for it in TRIGGERS if not it.annotation)

# These have no key. The controller asks for them on the Node, so an agent with its own list obeys, too.
AWAY_FOR: Final = AgentFeature(field="awayFor", heartbeat_word="away-for")
KEEP_AWAKE: Final = AgentFeature(
    field="keepAwake",
    heartbeat_word="keep-awake",
    failure="gets no sleep lock from logind",
    remedy=f"the agent of deploy/node-agent-pod is not root, so use deploy/node-agent; else, {_LOGIND}",
)
WAKE_UP: Final = AgentFeature(
    field="wakeUp",
    heartbeat_word="wake-up",
    failure="gets no timer from systemd",
    remedy="the host may lack a hardware clock; run `5spot-agent check` there",
)

AGENT_FIELDS: Final = " or ".join(("killIfCommands", *(f"reclaim.{it.field}" for it in TRIGGERS)))
"""The fields that give a machine an agent, for a message."""


def events_of(triggers: Iterable[Trigger]) -> tuple[str, ...]:
    """Return the description of each trigger for a message, such as `an unlock or a login`."""
    return tuple(trigger.event for trigger in triggers)
