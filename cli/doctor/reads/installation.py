"""How 5-Spot runs: its Deployments, Leases, account and admission policies."""

import contextlib
from typing import Final

from fivespot.adapters.kube.client.errors import ApiError, Forbidden, NotFound
from fivespot.adapters.kube.client.resources import SECRETS, Resource
from fivespot.cli.doctor.rules.deployments import (
    Deployment,
    controller_account,
    our_deployments,
    read_deployment,
)
from fivespot.cli.doctor.site import Site
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health import leases
from fivespot.cli.shared.health.policies import read_policies
from fivespot.cli.shared.health.rules.admission import StoredPolicies
from fivespot.cli.shared.health.rules.leaders import Lease
from fivespot.core.names import CONTROLLER_ACCOUNT, CONTROLLER_TOKEN

_DEPLOYMENTS: Final = Resource("apps", "v1", "deployments", "Deployment", namespaced=True)


def namespace(site: Site) -> str:
    """Return the namespace of 5-Spot."""
    return site.connection.lease.namespace


def lease_name(site: Site) -> str:
    """Return the name of the controller's Lease."""
    return site.connection.lease.name


def is_real(site: Site) -> bool:
    """Whether this is a real cluster. A sandbox has no Deployments, Leases, RBAC or policies to check."""
    return not site.is_sandbox


def needs_leader(site: Site) -> bool:
    """Whether a leader matters. For `status`, it does only with a machine."""
    return is_real(site) and (site.for_doctor or bool(site.machines))


async def controller_leases(site: Site) -> list[Lease]:
    """Return the controller's Leases: of all namespaces, or else our own."""
    return await leases.controller_leases(site.connection)


async def all_controller_leases(site: Site) -> list[Lease]:
    """Return the controller's Leases in all namespaces."""
    return await leases.all_controller_leases(site.connection)


async def provider_leases(site: Site) -> list[Lease]:
    """Return the Leases of the providers; none if the controller's cannot be read, which is reported."""
    try:
        await controller_leases(site)
    except ApiError:
        return []
    return await leases.provider_leases(site.connection, site.machines)


async def policies(site: Site) -> StoredPolicies:
    """Return the admission policies, and their bindings."""
    return await read_policies(site.connection)


async def deployments_of(connection: Connection) -> list[Deployment]:
    """Return the Deployments in the namespace of 5-Spot."""
    try:
        listed = await connection.listed(_DEPLOYMENTS, connection.lease.namespace)
    except NotFound:  # The sandbox does not serve the kind.
        return []
    return [read_deployment(item) for item in listed.each()]


async def deployments(site: Site) -> list[Deployment]:
    """Return the Deployments in the namespace of 5-Spot, for a check."""
    return await deployments_of(site.connection)


async def known_deployments(site: Site) -> list[Deployment] | None:
    """Return the Deployments; None if they cannot be read, in a sandbox, and for `status`."""
    with contextlib.suppress(ApiError):
        return await deployments(site) if site.for_doctor and is_real(site) else None
    return None


async def runs_inside(site: Site) -> bool:
    """Whether 5-Spot is known to have a Deployment."""
    return bool(our_deployments(await known_deployments(site) or ()))


async def runs_outside(site: Site) -> bool:
    """Whether 5-Spot is known to have no Deployment, as in a terminal or as a service of a host."""
    return await known_deployments(site) is not None and not await runs_inside(site)


async def account(site: Site) -> tuple[str, str] | None:
    """Return the namespace and name of the ServiceAccount whose permissions count; None for our own user."""
    if site.secret or site.impersonating or site.is_sandbox:
        return None
    name: str | None = CONTROLLER_ACCOUNT  # the default, if no Deployment names one
    try:
        found = await deployments(site)
    except ApiError as error:
        if isinstance(error, Forbidden) and site.is_controller:
            return None
    else:
        if our_deployments(found):
            name = controller_account(found)
        elif not await _has_token_secret(site):
            return None
    return (namespace(site), name) if name else None


async def _has_token_secret(site: Site) -> bool:
    """Only a controller that runs as a systemd service of a host has one."""
    connection = site.connection
    try:
        await connection.once(connection.gateway.get, SECRETS, namespace(site), CONTROLLER_TOKEN)
    except ApiError:
        return False
    return True
