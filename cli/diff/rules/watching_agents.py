"""`diff` assumes that each agent watches, also on a host that is switched off now.

A simulation never lends a host that waits for its owner while no agent can report. Both fleets would then
lend it for no hour, and the report would hide each edit of its schedule.
"""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import Condition
from fivespot.core.decision.node.agent_readiness import OWNER_UNSEEN_REASONS
from fivespot.core.library.fleet import Fleet, Machine


def with_watching_agents(fleet: Fleet) -> Fleet:
    """Return the fleet without the stored conditions which say that an agent cannot report."""
    return attrs.evolve(fleet, machines=tuple(map(_with_watching_agent, fleet.machines)))


def _with_watching_agent(machine: Machine) -> Machine:
    stored = machine.view.status.conditions
    kept = tuple(each for each in stored if not _hides_owner(each))
    if len(kept) == len(stored):
        return machine
    status = attrs.evolve(machine.view.status, conditions=kept)
    return attrs.evolve(machine, view=attrs.evolve(machine.view, status=status))


def _hides_owner(condition: Condition) -> bool:
    if condition.type == reasons.AGENT_READY:
        return condition.reason in OWNER_UNSEEN_REASONS
    return condition.type == reasons.READY and condition.reason == reasons.NODE_NOT_READY
