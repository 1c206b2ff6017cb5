"""Explain many machines at the cost of a few: the machines of a group behave alike."""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from datetime import datetime

import attrs

from fivespot.core.api.machine_status import Decider
from fivespot.core.library.explanation import Explanation, verdicts
from fivespot.core.library.fleet import Fleet
from fivespot.core.reconcile.hosts import killed_by


def explain_groups(fleet: Fleet, groups: Iterable[Sequence[str]], at: datetime) -> dict[str, Explanation]:
    """Return the explanations by machine key. A group lists the keys of machines that share a simulation.

    A machine may get the explanation of another one. Only its `target`, `verdict`, `provider` and `phase` are
    then true of both.
    """
    on_shared_hosts = _keys_on_shared_hosts(fleet)
    alike = ([key for key in keys if key not in on_shared_hosts] for keys in groups)
    keys_by_first = {keys[0]: keys for keys in alike if keys}
    explained = _explain(fleet, {*on_shared_hosts, *keys_by_first}, at)
    kept_by_owners = set[str]()
    for first, keys in keys_by_first.items():
        if explained[first].target.decider is Decider.OWNER:  # this reason names the machine's Node
            kept_by_owners.update(keys[1:])
        else:
            explained |= dict.fromkeys(keys, explained[first])
    return explained | _explain(fleet, kept_by_owners, at)


def _keys_on_shared_hosts(fleet: Fleet) -> set[str]:
    """The target of such a machine can depend on another machine, and name it."""
    machines_per_host = Counter(machine.host_key for machine in fleet.machines)
    return {it.key for it in fleet.machines if machines_per_host[it.host_key] > 1 or killed_by(it.view)}


def _explain(fleet: Fleet, keys: Collection[str], at: datetime) -> dict[str, Explanation]:
    if not keys:
        return {}
    machines = tuple(machine for machine in fleet.machines if machine.key in keys)
    return {each.machine: each for each in verdicts(attrs.evolve(fleet, machines=machines), at)}
