"""Simulate and explain one machine for all that are in the same state.

`simulate` runs each machine with a stored status by itself, because its messages name its own objects. The views show
only the messages of a group's first machine, so a cluster with thousands of machines needs only a few simulations.
"""

from collections.abc import Hashable, Mapping, Sequence

import attrs

from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.phase import Phase
from fivespot.core.fleet import Fleet, Machine
from fivespot.core.names import CAPI_GROUP, MACHINE_GROUP


def representatives(fleet: Fleet) -> tuple[Fleet, Mapping[str, Sequence[str]]]:
    """Return the fleet with one machine for each state, and by its `namespace/name` the names of all in that state."""
    groups: dict[Hashable, list[Machine]] = {}
    for machine in sorted(fleet.machines, key=lambda each: each.key):
        groups.setdefault(_state(machine.view), []).append(machine)
    names = {group[0].key: [each.view.metadata.name for each in group] for group in groups.values()}
    return attrs.evolve(fleet, machines=tuple(group[0] for group in groups.values())), names


def _state(view: MachineView) -> Hashable:
    """Return everything that the future phases of a machine depend on, and its error."""
    meta, status, spot = view.metadata, view.status, view.status.spot_schedule
    has_own_timers = (
        (status.reclaim is not None and status.reclaim.state is not None)
        or (status.provisioning is not None and status.provisioning.not_before is not None)
        or (spot is not None and spot.ignored_answer is not None)
    )
    if view.spec is None or meta.deleting or has_own_timers:
        return meta.key
    return (
        (meta.namespace, view.intent, view.spec.reclaim, view.spec.notice),
        frozenset(
            each for each in meta.annotations.items() if each[0].startswith((MACHINE_GROUP, CAPI_GROUP))
        ),
        (status.phase, status.ready, status.decided_by, status.machine_ref is None, status.node_ref is None),
        spot and (spot.resolved, spot.active, spot.held_from, len(spot.changed_at or ())),
        status.shutdown and status.shutdown.manner,
        status.phase == Phase.ERROR.value and (status.message or "").replace(meta.name, ""),
    )
