"""Group machines that differ only in their names, and simulate one representative of each group.

The representative has a name that no machine can have, so that its messages can be rewritten for every member.
"""

from collections.abc import Collection, Hashable, Iterable
from operator import attrgetter
from typing import Any, Final

import attrs

from fivespot.core.api.scheduled_machine import ScheduledMachineSpec, ScheduledMachineStatus
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.phase import Phase
from fivespot.core.fleet import Machine
from fivespot.core.names import CAPI_GROUP, MACHINE_GROUP

_PRIVATE: Final = "\ue000"
"""A character of the private use area: no Kubernetes name contains it."""
_FOR_CLUSTER_API: Final = ("bootstrap_spec", "infrastructure_spec", "machine_template")
"""Addresses, versions and labels. Decisions depend only on the kinds of the embedded objects."""
_DECIDING: Final = attrgetter(
    *(field.name for field in attrs.fields(ScheduledMachineSpec) if field.name not in _FOR_CLUSTER_API),
    *(f"{embedded}.{field}" for embedded in _FOR_CLUSTER_API[:2] for field in ("api_version", "kind")),
)
_OF_THE_PAST: Final = (
    "last_node",
    "last_join",
    "last_scheduled_time",
    "provider_id",
    "reclaim",
    "spec_check",
    "observed_generation",
)
"""Fields of status that differ from machine to machine, but change no phase of a settled one."""
_REFERENCES: Final = ("machine_ref", "bootstrap_ref", "infrastructure_ref", "node_ref")


@attrs.frozen(kw_only=True)
class MachineGroup:
    """Machines that differ only in their names, and the representative that is simulated for them."""

    representative: Machine
    members: tuple[Machine, ...]

    def with_name(self, member: str, text: str) -> str:
        """Return a message about the representative, with the member's name instead."""
        return text.replace(self.representative.view.metadata.name, member)


def group_machines(machines: Iterable[Machine], alone: Collection[str] = ()) -> tuple[MachineGroup, ...]:
    """Return groups of machines that share one simulation. Each of `alone` (`namespace/name`) represents itself."""
    groups: dict[Hashable, list[Machine]] = {}
    for machine in machines:
        shares = machine.key not in alone and _is_settled(machine.view)
        groups.setdefault(_fingerprint(machine.view) if shares else machine.key, []).append(machine)
    return tuple(
        MachineGroup(
            representative=_representative(members[0], index) if len(members) > 1 else members[0],
            members=tuple(members),
        )
        for index, members in enumerate(groups.values())
    )


def _is_settled(view: MachineView) -> bool:
    """Return whether the machine is new, or is in or out of its cluster with nothing under way."""
    status = view.status
    return not (
        view.spec is None
        or view.metadata.deleting
        or status.shutdown
        or status.provisioning
        or (status.reclaim and status.reclaim.state)
        or (status.spec_check and status.spec_check.reason)
        or not (status.ready if status.phase == Phase.ACTIVE.value else status.machine_ref is None)
    )


def _fingerprint(view: MachineView) -> Hashable:
    """Return everything that decisions about a settled machine depend on, except its name."""
    meta = view.metadata
    annotations = frozenset(
        it for it in meta.annotations.items() if MACHINE_GROUP in it[0] or CAPI_GROUP in it[0]
    )
    return meta.namespace, meta.finalizers, annotations, _DECIDING(view.spec), _status_as(view, _PRIVATE)


def _status_as(view: MachineView, name: str) -> ScheduledMachineStatus:
    """Return the status of a settled machine with another name, and without its uids and its past."""
    status = view.status
    if status.phase is None:
        return status
    changes: dict[str, Any] = dict.fromkeys(_OF_THE_PAST)
    for field in _REFERENCES:
        if reference := getattr(status, field):
            changes[field] = attrs.evolve(reference, name=name, uid=field)
    if status.spot_schedule is not None:
        changes["spot_schedule"] = attrs.evolve(status.spot_schedule, last_transition_time=None)
    message = (status.message or "").replace(f" {view.metadata.name} ", f" {name} ")
    return attrs.evolve(status, conditions=(), message=message, **changes)


def _representative(machine: Machine, index: int) -> Machine:
    view, name = machine.view, f"{_PRIVATE}{index}{_PRIVATE}"
    metadata = attrs.evolve(view.metadata, name=name, uid=f"uid-{index}")
    return attrs.evolve(machine, view=attrs.evolve(view, metadata=metadata, status=_status_as(view, name)))
