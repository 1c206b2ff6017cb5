"""Explain many machines at the cost of a few: the machines of a group behave alike."""

from collections.abc import Iterable, Sequence
from datetime import datetime

import attrs

from fivespot.core.library.explanation import Explanation, verdicts
from fivespot.core.library.fleet import Fleet


def explain_groups(fleet: Fleet, groups: Iterable[Sequence[str]], at: datetime) -> dict[str, Explanation]:
    """Return the explanations by machine key. A group lists keys, and all get the first one's explanation."""
    keys_by_first = {keys[0]: keys for keys in groups}
    first_machines = tuple(machine for machine in fleet.machines if machine.key in keys_by_first)
    explanations = verdicts(attrs.evolve(fleet, machines=first_machines), at)
    return {key: each for each in explanations for key in keys_by_first[each.machine]}
