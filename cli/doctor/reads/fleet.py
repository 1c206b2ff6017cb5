"""The machines and their schedules, and what an outage keeps out of their statuses."""

from collections.abc import Sequence
from datetime import datetime

from fivespot.cli.doctor.check import Read
from fivespot.cli.doctor.site import Site
from fivespot.cli.shared.health.kinds import read_kind
from fivespot.cli.shared.health.outages import nodes_named, read_outages, with_waiting_owners
from fivespot.cli.shared.health.rules.attention import unreadable_machines
from fivespot.cli.shared.health.rules.checks import Providers, StoredKind
from fivespot.cli.shared.health.rules.outages import Outages
from fivespot.cli.shared.health.rules.unreported_agents import due_to_report
from fivespot.core.api.kinds import kinds
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.library.fleet import Fleet, Machine


def now(site: Site) -> datetime:
    """Return the cluster's time."""
    return site.now


def machines(site: Site) -> list[MachineView]:
    """Return all machines; none if they could not be read."""
    return site.machines


def in_service(site: Site) -> list[MachineView]:
    """Return the machines that are not switched off."""
    return site.in_service


def with_pauses(site: Site) -> Sequence[Machine]:
    """Return all machines, with what pauses them."""
    return site.fleet.machines


def providers(site: Site) -> Providers:
    """Return the providers that machines need."""
    return site.providers


def with_all_machines(site: Site) -> Fleet:
    """Return the fleet. Raise the error if its machines could not be read."""
    if site.machines_error:
        raise site.machines_error
    return site.fleet


def knows_all_machines(site: Site) -> bool:
    """Whether each machine could be read and decoded."""
    return not site.machines_error and not any(unreadable_machines(site.fleet))


def with_all_providers(site: Site) -> Fleet:
    """Return the fleet. Raise the error if its providers could not be read."""
    if site.providers_error:
        raise site.providers_error
    return site.fleet


def own_kind(name: str) -> Read:
    """Return the read of what the cluster has of one of our kinds."""

    async def stored(site: Site) -> StoredKind:
        return await read_kind(site.connection, next(it for it in kinds(site.allowed) if it.name == name))

    return stored


async def outages(site: Site) -> Outages:
    """Return the outages, with the owners whose requests wait. Without an outage, this reads no Node."""
    return await site.connection.once(_read_outages, site)


async def _read_outages(site: Site) -> Outages:
    found = await read_outages(site.connection, site.machines)
    return await with_waiting_owners(site.connection, site.machines, found, list_all=site.for_doctor)


def due_for_heartbeat(site: Site) -> list[MachineView]:
    """Return the machines that await their agent, although it has had the time to report."""
    return due_to_report(site.machines, site.now)


async def nodes_due_for_heartbeat(site: Site) -> dict[str, NodeView]:
    """Return the Nodes of `due_for_heartbeat`. Usually, there is none to read."""
    names = {each.intent.node_name for each in due_for_heartbeat(site)}
    return await nodes_named(site.connection, names, list_all=site.for_doctor)
