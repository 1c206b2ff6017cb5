"""Machines in good and bad situations, with the status that `decide` gives them."""

import functools

from fivespot.core.decision.observation import MachineView
from tests.model import moves
from tests.model.moves import ACTIVE, INACTIVE, NOT_FOUND, an_hour_passes
from tests.model.scenarios import UP, Step, after, goes_on, happens

_BLOCKED = (*UP, happens(moves.pods_appear, moves.toggle_budget, INACTIVE))
SITUATIONS: dict[str, tuple[str, str, tuple[Step, ...]]] = {
    "out by its schedule": ("True", "ScheduleInactive", (goes_on,)),
    "in": ("True", "ReconcileSucceeded", (*UP,)),
    "disabled": ("True", "ScheduleDisabled", (*UP, happens(moves.toggle_enabled), goes_on)),
    "killed": ("True", "KillSwitchActivated", (*UP, happens(moves.toggle_kill), goes_on)),
    "held": ("True", "EmergencyReclaimDisabledSchedule", (*UP, happens(moves.request_reclaim), goes_on)),
    "schedule corrected": ("True", "ReconcileSucceeded", (*UP, happens(NOT_FOUND, ACTIVE))),
    "joining": ("Unknown", "Provisioning", (happens(ACTIVE),)),
    "second attempt": ("Unknown", "WaitingForPrevious", (happens(ACTIVE, moves.fail, moves.time_passes),)),
    "draining": ("Unknown", "NodeDraining", (*UP, happens(moves.pods_appear, INACTIVE))),
    "drain blocked": ("Unknown", "NodeDraining", _BLOCKED),
    "drain forced": ("Unknown", "MachineDeleted", (*_BLOCKED, happens(moves.time_passes, moves.pods_end))),
    "paused": ("Unknown", "Paused", (happens(moves.toggle_cluster_pause, ACTIVE),)),
    "in, schedule misspelt": ("False", "ProviderNotFound", (*UP, happens(NOT_FOUND))),
    "out, schedule misspelt": ("False", "ProviderNotFound", (goes_on, happens(NOT_FOUND))),
    "before its schedule": ("False", "ProviderNotFound", (happens(NOT_FOUND),)),
    "installation failed": ("False", "MachineCreationFailed", (happens(ACTIVE, moves.fail),)),
    "host off": ("False", "ProvisioningTimedOut", (happens(ACTIVE, an_hour_passes),)),
    "no Cluster": (
        "False",
        "ReferencesInvalid",
        (happens(moves.delete_cluster, moves.cluster_goes, ACTIVE, an_hour_passes),),
    ),
    "Node not Ready": ("False", "NodeNotReady", (*UP, happens(moves.lose_node))),
    "child cluster down": ("False", "ChildClusterUnreachable", (*UP, happens(moves.toggle_child))),
    "late": ("False", "LentTooLong", (*UP, happens(moves.toggle_cluster_pause, INACTIVE, an_hour_passes))),
}
"""Status and reason of AsWanted, and the steps that lead there."""


@functools.cache
def machine_in(situation: str) -> MachineView:
    """Return the machine after the steps of a situation."""
    return after(*SITUATIONS[situation][2]).life.fake.machine
