"""The cluster that the checks run on, with the fleet that is read before them."""

from collections.abc import Sequence
from datetime import datetime
from functools import cached_property

import attrs

from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.fleets.in_cluster import provider_scopes, read_machines, read_providers
from fivespot.cli.shared.health.obstacles import read_pauses
from fivespot.cli.shared.health.rules.attention import needed_providers
from fivespot.cli.shared.health.rules.checks import Providers
from fivespot.cli.shared.health.rules.lint_warnings import lint_warnings
from fivespot.cli.shared.health.rules.refused_values import without_refused_values
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.decision.lending import is_switched_off
from fivespot.core.decision.observation import MachineView
from fivespot.core.errors import FivespotError
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.selection import Selection
from fivespot.core.public.remarks import Remark


@attrs.frozen(kw_only=True, eq=False)
class Site:
    """The management cluster or a child cluster, and the fleet of the management cluster.

    Attributes:
        fleet: the selected machines with their pauses, and the providers.
        machines_error, providers_error: why `fleet` lacks its machines, or a kind of providers.
        unserved: the kinds of providers that have no CRD.
        unread_pauses: a warning for each kind whose pauses could not be read.
        for_doctor: False for `status`, which may see only some machines, and sends as few requests as it can.
        is_controller: whether we act as the controller: by `--as`, in a pod of its namespace, or by `secret`.
        impersonating: whether `--as` names the user whose permissions are checked.
        secret: for a child cluster, the Secret with its kubeconfig, as `Secret namespace/name`.
        lenders: the machines whose Nodes are in this cluster.
    """

    connection: Connection
    now: datetime
    fleet: Fleet
    machines_error: FivespotError | None = None
    providers_error: FivespotError | None = None
    unserved: frozenset[str] = frozenset()
    unread_pauses: Sequence[Remark] = ()
    allowed: AllowedGroups = DEFAULT_GROUPS
    for_doctor: bool = False
    is_sandbox: bool = False
    is_controller: bool = False
    impersonating: bool = False
    secret: str = ""
    lenders: Sequence[MachineView] = ()

    @cached_property
    def machines(self) -> list[MachineView]:
        """All machines of `fleet`."""
        return [each.view for each in self.fleet.machines]

    @cached_property
    def in_service(self) -> list[MachineView]:
        """The machines that are not switched off."""
        return [each for each in self.machines if not is_switched_off(each)]

    @cached_property
    def managed(self) -> list[MachineView]:
        """Those in service, and the others with `spec.node`: the controller keeps their Nodes closed."""
        return [each for each in self.machines if each.intent.node_name or not is_switched_off(each)]

    @cached_property
    def providers(self) -> Providers:
        """The providers that machines need, as far as they could be read."""
        return needed_providers(self.fleet, self.unserved)

    @cached_property
    def linted(self) -> list[Remark]:
        """The warnings of `lint` about machines and schedules."""
        return [*lint_warnings(self.fleet, self.now, has_all_machines=self.for_doctor)]


async def read_site(
    connection: Connection, selection: Selection, allowed: AllowedGroups, *, for_doctor: bool
) -> Site:
    """Read the fleet of the management cluster. Only `doctor` goes on if that fails."""
    gateway = connection.gateway
    fleet = Fleet()
    machines_error = None
    try:
        fleet = await read_machines(gateway, selection, allowed)
    except FivespotError as error:
        if not for_doctor:
            raise
        machines_error = error
    providers = await read_providers(
        gateway, fleet.machines, provider_scopes(selection, fleet, gateway.namespace)
    )
    if providers.error and not for_doctor:
        raise providers.error
    pauses, unread_pauses = await read_pauses(connection, fleet.machines, list_all=for_doctor)
    return Site(
        connection=connection,
        now=await connection.now(),
        fleet=without_refused_values(providers.added_to(fleet)).with_pauses(pauses),
        machines_error=machines_error,
        providers_error=providers.error,
        unserved=frozenset(providers.unserved),
        unread_pauses=unread_pauses,
        allowed=allowed,
        for_doctor=for_doctor,
        is_sandbox=await connection.is_sandbox(),
        lenders=[each.view for each in fleet.machines if each.view.intent.in_own_cluster],
    )
