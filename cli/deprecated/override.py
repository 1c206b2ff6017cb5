"""Finds and deletes the schedules of an override of the first release, and prints `override --dry-run`.

That release overrode a machine by creating schedules for it, and pointing `spec.schedule` at them.
"""

import contextlib
import sys
from collections.abc import Mapping
from typing import Any

import click

from fivespot.adapters.kube.client.errors import ApiError, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.cli.shared.fleets.in_cluster import resource_of
from fivespot.cli.shared.printing.output import echo_remarks, echo_yaml
from fivespot.cli.shared.printing.terminal import fold_lines
from fivespot.core.decision.observation import MachineView
from fivespot.core.deprecated.override import KINDS, Undo, plan_undo, schedule_name
from fivespot.core.names import MACHINE_API_VERSION, MACHINE_KIND


async def find_undo(gateway: Gateway, machine: MachineView) -> Undo:
    """Read the schedules of such an override, and return how to remove it.

    A failed read raises no error, so that a user who cannot read schedules can still override other machines.
    """
    schedules = {}
    unreadable = ""
    for kind in KINDS:
        try:
            schedules[kind] = await gateway.get(
                resource_of(kind), machine.metadata.namespace, schedule_name(machine)
            )
        except NotFound:
            continue
        except ApiError as error:
            unreadable = unreadable or str(error)
    return plan_undo(machine, schedules, unreadable)


async def delete_schedules(gateway: Gateway, undo: Undo) -> None:
    """Delete the schedules of an override that the first release made.

    The machine does not refer to them any more, so a failure is only a warning.
    """
    for kind, meta in undo.deletions:
        shown = f"{kind.name}/{meta.name} of an earlier override"
        try:
            with contextlib.suppress(NotFound):
                await gateway.delete(resource_of(kind), meta.namespace, meta.name, meta.uid)
        except ApiError as error:
            echo_remarks(warnings=[f"{shown} is unused, but was not deleted: {error}"])
        else:
            # A schedule without an owner reference comes from manifests that were printed for Git.
            in_git = "" if meta.owners else "; if the override is in Git, revert it there too"
            click.echo(f"deleted {shown}{in_git}", err=True)


def echo_patch(machine: MachineView, patch: Mapping[str, Any]) -> None:
    """Print the merge patch that `5spot override --dry-run` would send, as YAML for `kubectl patch`."""
    metadata = {"name": machine.metadata.name, "namespace": machine.metadata.namespace, **patch["metadata"]}
    fold_lines(sys.stdout, "yaml")
    click.echo("# A merge patch, for `kubectl patch --type merge`. Nothing was changed.")
    echo_yaml({"apiVersion": MACHINE_API_VERSION, "kind": MACHINE_KIND, **patch, "metadata": metadata})
