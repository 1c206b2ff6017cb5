"""Read and delete the two schedules in which stored format 1 has an override."""

import contextlib

import attrs
import click

from fivespot.adapters.kube.client.errors import ApiError, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.cli.shared.changes.rules.override_schedules import KINDS, Undo, override_reference, plan_undo
from fivespot.cli.shared.fleets.in_cluster import resource_of
from fivespot.core.decision.observation import MachineView
from fivespot.core.errors import denial_of
from fivespot.core.public.remarks import Remark, warning


async def find_undo(gateway: Gateway, machine: MachineView) -> Undo:
    """Read the schedules of such an override, and return how to remove it.

    A failed read raises no error, so that a user who cannot read schedules can still override other machines.
    """
    current = override_reference(machine)
    if current is None:
        return Undo()
    schedules = {}
    unread: ApiError | None = None
    for kind in KINDS:
        try:
            schedules[kind] = await gateway.get(resource_of(kind), machine.metadata.namespace, current.name)
        except NotFound:
            continue
        except ApiError as error:
            unread = unread or error
    undo = plan_undo(machine, current, schedules, str(unread or ""))
    return attrs.evolve(undo, denial=denial_of(unread))


async def delete_schedules(gateway: Gateway, undo: Undo) -> list[Remark]:
    """Delete the schedules that `undo` names.

    The machine does not refer to them any more, so a failure is only a warning, which is returned.
    """
    warnings = []
    for kind, meta in undo.deletions:
        shown = f"{kind.name}/{meta.name} of an earlier override"
        try:
            with contextlib.suppress(NotFound):
                await gateway.delete(resource_of(kind), meta.namespace, meta.name, meta.uid)
        except ApiError as error:
            text = f"{shown} is unused, but was not deleted: {error}"
            warnings.append(warning("ScheduleNotDeleted", shown, text, denial=denial_of(error)))
        else:
            # A schedule without an owner reference comes from manifests that were printed for Git.
            in_git = "" if meta.owners else "; if the override is in Git, revert it there too"
            click.echo(f"deleted {shown}{in_git}", err=True)
    return warnings
