"""Reads one ScheduledMachine of a cluster, and patches it."""

import contextlib
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any, Final

import click

from fivespot.cli.options.objects import NAMESPACE
from fivespot.core.api.kinds import SCHEDULED_MACHINE, Kind
from fivespot.core.api.scheduled_machine import Decider
from fivespot.core.decision.context import context_of
from fivespot.core.decision.observation import MachineView, Observation
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.decision.reading import read_machine

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway
    from fivespot.adapters.kube.client.resources import Resource

namespace_option: Final = click.option(
    "--namespace",
    "-n",
    type=NAMESPACE,
    metavar="NAME",
    help="Namespace of the machine.  [default: the namespace of the context]",
)
all_namespaces_option: Final = click.option(
    "--namespace",
    "-n",
    type=NAMESPACE,
    metavar="NAME",
    help="Only the machines of this namespace.  [default: all namespaces]",
)

_ORDINARY: Final = (Decider.OVERRIDE, Decider.PROVIDER, Decider.HELD, Decider.NEVER_RESOLVED)


def machines() -> "Resource":
    """Return the resource of ScheduledMachines."""
    return resource_of(SCHEDULED_MACHINE)


def resource_of(kind: Kind) -> "Resource":
    """Return the resource of one of our kinds."""
    from fivespot.adapters.kube.client.resources import Resource  # noqa: PLC0415 - not for --help

    return Resource(kind.group, kind.version, kind.plural, kind.name, namespaced=True)


async def get_machine(gateway: "Gateway", namespace: str, name: str) -> MachineView:
    """Read a machine.

    Raises:
        click.ClickException: it does not exist.
    """
    with _naming_the_namespace(namespace, name):
        return read_machine(await gateway.get(machines(), namespace, name))


async def annotate_machine(
    gateway: "Gateway", namespace: str, name: str, annotation: tuple[str, str | None], field_manager: str
) -> MachineView:
    """Set an annotation, or remove it if its value is None, and return the machine.

    Raises:
        click.ClickException: the machine does not exist.
    """
    patch = {"metadata": {"annotations": dict([annotation])}}
    return await patch_machine(gateway, namespace, name, patch, field_manager)


async def patch_machine(
    gateway: "Gateway", namespace: str, name: str, patch: Mapping[str, Any], field_manager: str
) -> MachineView:
    """Send a merge patch, and return the machine.

    Raises:
        click.ClickException: the machine does not exist.
    """
    with _naming_the_namespace(namespace, name):
        return read_machine(
            await gateway.merge_patch(machines(), namespace, name, patch, field_manager=field_manager)
        )


def stronger_rule(machine: MachineView) -> str:
    """Return a sentence with the rule that keeps a machine out despite its override and provider; empty if there is none."""
    target = context_of(Observation(machine=machine), datetime.now(UTC), DEFAULT_POLICY).target
    return (
        "" if target.decider in _ORDINARY else f". Another rule keeps it out of the cluster now: {target.why}"
    )


@contextlib.contextmanager
def _naming_the_namespace(namespace: str, name: str) -> Iterator[None]:
    from fivespot.adapters.kube.client.errors import NotFound  # noqa: PLC0415 - not for --help

    try:
        yield
    except NotFound as error:
        if error.kind_not_served:
            raise
        message = f"sm/{name} does not exist in namespace {namespace}; give its namespace with -n"
        raise click.ClickException(message) from error
