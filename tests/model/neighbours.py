"""Moves of others: a user's Machine of the same name, more Nodes, and a second ScheduledMachine."""

from typing import Final

import attrs

from fivespot.core.decision.actions import Part
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import K0SMOTRON_MACHINE
from tests.model import model, moves
from tests.model.effects import CLAIMED
from tests.model.life import DAEMON, PASSES, POD, Life, start


def _users_machine(life: Life, provider_id: str) -> bool:
    """Create a plain Machine with our name. Its Node names the machine just as ours did."""
    fake = life.fake
    if fake.capi is not None or fake.node is not None or life.users_machine is not None:
        return False
    # No controller can notice the Machine while its cache still has ours.
    if life.cache.get(Part.MACHINE):
        return False
    life.serial += 1
    life.users_machine = attrs.evolve(model.CAPI["foreign"].value, provider_id=provider_id)
    fake.node = model.node_view(model.NAME, f"foreign-node-{life.serial}", provider_id=provider_id)
    fake.pods = (POD, DAEMON)
    return True


def users_machine_runs(life: Life) -> bool:
    return _users_machine(life, "metal://users")


def users_machine_joins(life: Life) -> bool:
    """Its Node has no provider id yet."""
    return _users_machine(life, "")


def user_deletes_machine(life: Life) -> bool:
    if life.users_machine is None:
        return False
    life.users_machine, life.fake.node, life.fake.pods = None, None, ()
    if life.fake.gone:
        # The user's Machine referred to them, so the controller has left them alone.
        life.fake.bootstrap = life.fake.infrastructure = None
    return True


USERS: Final = (users_machine_runs, users_machine_joins, user_deletes_machine)


def _second_node(life: Life, uid: str, provider_id: str) -> bool:
    if life.stray is not None:
        return False
    life.serial += 1
    life.stray = NodeView(
        name="old-name",
        uid=f"{uid}-{life.serial}",
        resource_version="1",
        provider_id=provider_id,
        system_uuid="system-old",
        ready=True,
        labels={K0SMOTRON_MACHINE: model.NAME},
    )
    return True


def stray_registers(life: Life) -> bool:
    """Start a host that the machine once had, and that has missed its reset."""
    return _second_node(life, "stray", "")


def claimed_node_appears(life: Life) -> bool:
    """Give such a host to another Machine. Its Node keeps the label with our name."""
    return _second_node(life, "claimed", CLAIMED)


def claimed_node_goes(life: Life) -> bool:
    if life.stray is None or life.stray.provider_id != CLAIMED:
        return False
    life.stray = None
    return True


def _second(life: Life, *edits: str) -> bool:
    if life.other is not None:
        return False
    life.other = start(name="desk-043", edits=frozenset(edits))
    life.other.other, life.other.notes = life, life.notes
    life.other.now, life.other.history.clock_was_set = life.now, life.history.clock_was_set
    life.other.permanent = life.permanent if life.twin else None
    life.restart()
    return True


def second_on_same_host(life: Life) -> bool:
    """One that names a plain Node never finds it, so it has only its switches to offer."""
    return "invalid" not in life.edits and _second(life, "node") if life.plain else _second(life)


def second_on_another_host(life: Life) -> bool:
    """The controller now lets one machine join at a time, and one drain."""
    return _second(life, "another host")


def toggle_second(life: Life) -> bool:
    """Change the answer of the second machine's provider."""
    if life.other is None:
        return False
    life.other.now = life.now
    return moves.ACTIVE(life.other) or moves.INACTIVE(life.other)


def second_takes_the_slot(life: Life) -> bool:
    """Begin a drain of the second machine, which a budget blocks."""
    other = life.other
    other.budget = True
    return moves.pods_appear(other) and toggle_second(life) and second_settles(life)


def second_settles(life: Life) -> bool:
    """Reconcile the second machine until nothing changes."""
    if (other := life.other) is None:
        return False
    other.now, other.set_by = life.now, life.set_by
    return next(passes for passes in range(PASSES) if not other.step()) > 0


def second_goes_on(life: Life) -> bool:
    """Reconcile the second machine. If it is at rest, let Cluster API take its next step."""
    other = life.other
    return second_settles(life) or (other is not None and any(move(other) for move in moves.CLUSTER_API))
