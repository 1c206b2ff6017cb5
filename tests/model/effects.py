"""Laws that every action must keep, also those of `stop_work`. Each returns whether it is broken.

The laws of `laws.py` know only what was observed. These know what exists.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from fivespot.core.decision import actions as act
from fivespot.core.decision.observation import NodeView, Slot
from fivespot.core.reconcile.caps import Stage

if TYPE_CHECKING:
    from tests.model.life import Life

MISSPELT: Final = "adress"
"""A field that no RemoteMachine has."""
CLAIMED: Final = "sim://desks/another"
"""The provider id of another ScheduledMachine's Machine."""


def misspelt(action: act.Action) -> bool:
    """Return whether an action creates an object with an unknown field."""
    return isinstance(action, act.Create) and MISSPELT in action.manifest["spec"]


def node_of(life: Life, action: act.Action) -> NodeView | None:
    """Return the Node that an action changes, or whose pod it ends."""
    if isinstance(action, act.EvictPod | act.DeletePod):
        return life.fake.node
    name = action.node.name if isinstance(action, act.ClearReclaimRequest) else getattr(action, "node", None)
    return next((node for node in life.nodes if node.name == name), None)


def the_node_of_a_users_machine_is_left_alone(life: Life, action: act.Action) -> bool:
    node = node_of(life, action)
    return node is not None and life.users_machine is not None and node is life.fake.node


def the_node_of_another_machine_is_left_alone(life: Life, action: act.Action) -> bool:
    node = node_of(life, action)
    return node is not None and node.provider_id == CLAIMED


def two_machines_never_have_one_host(life: Life, action: act.Action) -> bool:
    if not isinstance(action, act.Create) or action.role is not act.Role.MACHINE or life.other is None:
        return False
    other = life.other.fake
    return other.capi is not None and other.machine.host == life.fake.machine.host


def nothing_is_created_without_a_slot(life: Life, action: act.Action) -> bool:
    if not isinstance(action, act.Create):
        return False
    return life.process.slots.ask(Stage.PROVISIONING, life.view) is not Slot.GRANTED


def nothing_is_created_with_unknown_fields(life: Life, action: act.Action) -> bool:
    """Only a dry run that fails otherwise lets a create begin. The API server then refuses the field."""
    if not isinstance(action, act.Create) or "misspelt" not in life.edits or life.knows_typo:
        return False
    check = life.memory.spec_check or life.view.status.spec_check
    unchecked = check is not None and check.reason in ("DryRunUnanswered", "DryRunRefused")
    return not unchecked or (misspelt(action) and not action.strict)


def objects_have_the_served_version(life: Life, action: act.Action) -> bool:
    if not isinstance(action, act.Create) or action.role is not act.Role.MACHINE:
        return False
    return not action.manifest["apiVersion"].endswith(f"/{life.capi_version}")


def a_reserved_host_keeps_its_finalizer(life: Life, action: act.Action) -> bool:
    """k0smotron may have begun to set the host up, so it has to reset it."""
    forced = isinstance(action, act.UnblockDeletion) and action.finalizers is not None
    return forced and life.reserved is not None


EFFECTS: Final = (
    the_node_of_a_users_machine_is_left_alone,
    the_node_of_another_machine_is_left_alone,
    two_machines_never_have_one_host,
    nothing_is_created_without_a_slot,
    nothing_is_created_with_unknown_fields,
    objects_have_the_served_version,
    a_reserved_host_keeps_its_finalizer,
)


def broken(life: Life, action: act.Action) -> Iterator[str]:
    """Return every law that the action would break."""
    return (f"{law.__name__}: {action}" for law in EFFECTS if law(life, action))
