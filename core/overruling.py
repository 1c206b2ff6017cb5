"""The rules that keep a machine out of its cluster, whatever its override and its provider say."""

from datetime import datetime
from typing import Final

from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.cluster_api.build_context import context_of
from fivespot.core.decision.observation import MachineView, Observation
from fivespot.core.decision.policy import DEFAULT_POLICY

_ORDINARY: Final = (Decider.OVERRIDE, Decider.PROVIDER, Decider.HELD, Decider.NEVER_RESOLVED)


def why_overruled(machine: MachineView, now: datetime) -> str | None:
    """Return why such a rule keeps the machine out; None if none does."""
    target = context_of(Observation(machine=machine), now, DEFAULT_POLICY).target
    return None if target.decider in _ORDINARY else target.why
