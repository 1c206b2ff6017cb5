"""Decide whether the machine should exist, and how fast it must leave if not.

`_CHAIN` has all steps in order of precedence: the first that applies decides. `5spot explain` prints the same steps.
"""

from collections.abc import Callable
from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api.scheduled_machine import Decider, Manner
from fivespot.core.decision import messages, reclaim
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.observation import Observation
from fivespot.core.decision.override import Override
from fivespot.core.decision.verdict import Effective
from fivespot.core.errors import InvalidSpec


@attrs.frozen(kw_only=True)
class Facts:
    """The input of the steps.

    Attributes:
        requested: a request that starts a reclaim now.
        override: the annotation's override, even if it has ended. An InvalidSpec says why it is ignored.
    """

    obs: Observation
    schedule: Effective
    requested: reclaim.Request | None
    override: Override | InvalidSpec | None
    now: datetime


@attrs.frozen
class _Link:
    """One step: whether it applies, what it found (for people), and whether the machine is then wanted."""

    decider: Decider
    decides: Callable[[Facts], bool]
    text: Callable[[Facts], str]
    up: Callable[[Facts], bool] = lambda _: False


@attrs.frozen(kw_only=True)
class Step:
    """One step with its result, as `5spot explain` prints it."""

    decider: Decider
    decides: bool
    up: bool
    text: str


@attrs.frozen(kw_only=True)
class Target:
    """Whether the machine is wanted, and why, in one sentence.

    `manner` matters only if `up` is False. `until` is the end of the override; None if it has none, or does not decide.
    """

    up: bool
    decider: Decider
    manner: Manner
    why: str
    until: datetime | None = None


def _reclaim_decides(facts: Facts) -> bool:
    machine = facts.obs.machine
    stored = machine.status.reclaim
    if facts.requested is not None or reclaim.in_progress(stored):
        return True
    return reclaim.held(stored) and not reclaim.is_released(machine, facts.now)


def _reclaim_text(facts: Facts) -> str:
    stored, requested = facts.obs.machine.status.reclaim, facts.requested
    if stored is not None and reclaim.in_progress(stored):
        return messages.reclaim_in_progress(stored.reason)
    if stored is not None and _reclaim_decides(facts) and requested is None:
        return messages.reclaim_held(stored.reason)
    return messages.reclaim_requested(requested.reason) if requested is not None else messages.NO_RECLAIM


def _cluster_deleting(facts: Facts) -> bool:
    cluster = value_of(facts.obs.cluster)
    return cluster is not None and cluster.deleting


def _cluster_text(facts: Facts) -> str:
    cluster = f"Cluster {facts.obs.machine.intent.cluster_name}"
    return messages.being_deleted(cluster, deleting=_cluster_deleting(facts))


def _override(facts: Facts) -> Override | None:
    """Return the override, unless it has ended."""
    found = facts.override
    return found if isinstance(found, Override) and found.applies(facts.now) else None


def _override_text(facts: Facts) -> str:
    found = facts.override
    if isinstance(found, Override):
        return messages.override(str(found), ended=not found.applies(facts.now))
    return str(found) if found is not None else messages.NO_OVERRIDE


def _override_is_on(facts: Facts) -> bool:
    found = _override(facts)
    return found is not None and found.active


_CHAIN: Final = (
    _Link(
        Decider.DELETED,
        lambda facts: facts.obs.machine.metadata.deleting,
        lambda facts: messages.being_deleted(
            "the ScheduledMachine", deleting=facts.obs.machine.metadata.deleting
        ),
    ),
    _Link(
        Decider.KILL_SWITCH,
        lambda facts: facts.obs.machine.intent.kill_switch,
        lambda facts: messages.switch("spec.killSwitch", on=facts.obs.machine.intent.kill_switch),
    ),
    _Link(Decider.RECLAIM, _reclaim_decides, _reclaim_text),
    _Link(
        Decider.DISABLED,
        lambda facts: not facts.obs.machine.intent.enabled,
        lambda facts: messages.switch("spec.enabled", on=facts.obs.machine.intent.enabled),
    ),
    _Link(Decider.CLUSTER_DELETING, _cluster_deleting, _cluster_text),
    _Link(Decider.OVERRIDE, lambda facts: _override(facts) is not None, _override_text, _override_is_on),
)
"""The steps, strongest first. If none of them applies, the schedule decides."""


def chain(facts: Facts) -> tuple[Step, ...]:
    """Return all steps with their results, strongest first."""
    links = tuple(
        Step(decider=link.decider, decides=link.decides(facts), up=link.up(facts), text=link.text(facts))
        for link in _CHAIN
    )
    schedule = facts.schedule
    last = Step(decider=schedule.decider, decides=True, up=schedule.active, text=schedule.text)
    return (*links, last)


def target_of(facts: Facts) -> Target:
    """Return the target from the first step that applies."""
    for link in _CHAIN:
        if link.decides(facts):
            return _target(facts, link.decider, link.text(facts), up=link.up(facts))
    schedule = facts.schedule
    return _target(facts, schedule.decider, schedule.text, up=schedule.active)


def _target(facts: Facts, decider: Decider, why: str, *, up: bool) -> Target:
    override = _override(facts) if decider is Decider.OVERRIDE else None
    return Target(
        up=up,
        decider=decider,
        manner=Manner.GRACEFUL if up else _manner(facts),
        why=why,
        until=override.until if override is not None else None,
    )


def _manner(facts: Facts) -> Manner:
    """Return NOW for the kill switch and a reclaim, whichever step decides. A removal never goes back to GRACEFUL."""
    machine = facts.obs.machine
    stored = machine.status.shutdown
    urgent = (
        machine.intent.kill_switch
        or facts.requested is not None
        or reclaim.in_progress(machine.status.reclaim)
        or (stored is not None and stored.manner is Manner.NOW)
    )
    return Manner.NOW if urgent else Manner.GRACEFUL
