"""Find out how 5-Spot runs: its Deployments, its leader and account, and its admission policies."""

from datetime import timedelta
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Forbidden, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import LEASES, NODES, SECRETS, Resource
from fivespot.adapters.kube.runtime.election.lease import read_lease
from fivespot.cli.doctor.access import identity, user_of
from fivespot.cli.doctor.rules.deployments import (
    Deployment,
    check_placement,
    controller_account,
    our_deployments,
    read_deployment,
    replicas,
)
from fivespot.cli.shared.health.outages import check_lease
from fivespot.cli.shared.health.policies import admission_policies
from fivespot.cli.shared.health.rules import admission, checks
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.decision.observation import MachineView
from fivespot.core.names import CONTROLLER_ACCOUNT, CONTROLLER_TOKEN
from fivespot.core.ports import Clock
from fivespot.core.public.remarks import Level, Remark, failure, info

_DEPLOYMENTS: Final = Resource("apps", "v1", "deployments", "Deployment", namespaced=True)


@attrs.frozen
class Running:
    """How 5-Spot runs.

    Attributes:
        account: the controller's ServiceAccount; None for the current user.
        outside: whether it is known to have no Deployment, as in a terminal or as a service of a host.
        movable: False if no Node would take a new pod of a Deployment.
    """

    findings: list[Remark]
    account: str | None = None
    outside: bool = False
    movable: bool = True


@attrs.frozen(kw_only=True)
class InstallationCheck:
    """The 5-Spot that has the Lease `lease` in `namespace`, in the management cluster of `gateway`.

    With `impersonating`, the permissions of the gateway's user are checked, not those of the controller.
    """

    gateway: Gateway
    clock: Clock
    namespace: str
    lease: str
    impersonating: bool

    async def check_how_it_runs(self, machines: list[MachineView]) -> Running:
        """Check the Leases, Deployments and admission policies, and return how 5-Spot runs.

        `machines` are those that lend Nodes of this cluster.
        """
        leader = await self._check_leader()
        other_leaders = await self._check_other_installations()
        installed = await self._check_deployments(machines, has_leader=leader.level is Level.INFO)
        policies = await admission_policies(
            self.gateway,
            admission.MANAGEMENT_CLUSTER_POLICIES,
            admission.SUBJECT,
            as_controller=await self.is_controller(),
        )
        return attrs.evolve(installed, findings=[*installed.findings, leader, *other_leaders, *policies])

    async def deployments(self) -> list[Deployment]:
        """Return the Deployments in the namespace."""
        try:
            listed = await self.gateway.list(_DEPLOYMENTS, self.namespace)
        except NotFound:  # The sandbox does not serve the kind.
            return []
        return [read_deployment(item) for item in listed.each()]

    async def _check_deployments(self, machines: list[MachineView], *, has_leader: bool) -> Running:
        """Check the Deployments of 5-Spot, and whether a Node takes their pods."""
        try:
            deployments = await self.deployments()
        except ApiError as error:
            if isinstance(error, Forbidden) and await self.is_controller():
                return Running(
                    [info("CheckSkipped", "Deployments", "not checked: only other accounts may read them")]
                )
            # The controller's ServiceAccount cannot be read from its Deployment, so assume the default one.
            return Running([could_not_check("Deployments", error)], account=CONTROLLER_ACCOUNT)
        findings = list(replicas(deployments, self.namespace, has_leader=has_leader))
        if not our_deployments(deployments):  # the controller runs outside the cluster, if at all
            return Running(findings, account=await self._service_account(), outside=True)
        try:
            nodes = list((await self.gateway.list(NODES)).each())
        except ApiError as error:
            return Running(
                [*findings, could_not_check("Nodes for the pods of 5-Spot", error)],
                account=controller_account(deployments),
            )
        lent_node_names = {each.intent.node_name for each in machines}
        placement_problems = list(check_placement(deployments, nodes, lent_node_names, self.namespace))
        return Running(
            findings + placement_problems,
            account=controller_account(deployments),
            movable=not placement_problems,
        )

    async def _service_account(self) -> str | None:
        """Return the controller's ServiceAccount if 5-Spot runs as a systemd service of a host; else None.

        Only such an installation has a token Secret.
        """
        try:
            await self.gateway.get(SECRETS, self.namespace, CONTROLLER_TOKEN)
        except ApiError:
            # Without an account, `doctor` reports that it checks the current user's permissions instead.
            return None
        return CONTROLLER_ACCOUNT

    async def is_controller(self) -> bool:
        """Whether we act as the controller: by impersonation, or in a pod of its namespace."""
        if self.impersonating:
            return True
        try:
            user = await identity(self.gateway)
        except ApiError:
            return False
        service_account_prefix = user_of(self.namespace, name="")
        return user.startswith(service_account_prefix)

    async def _check_leader(self) -> Remark:
        name = f"{self.namespace}/{self.lease}"
        try:
            body = await self.gateway.get(LEASES, self.namespace, self.lease)
        except NotFound:
            return checks.leader(name, holder="", renewed=None, lasts=timedelta(), now=self.clock.now())
        except ApiError as error:
            return could_not_check(f"Lease {name}", error)
        return check_lease(body, "controller", self.clock.now())

    async def _check_other_installations(self) -> list[Remark]:
        """Look for the Leases of other installations, each of which has its own namespace."""
        try:
            listed = await self.gateway.list(LEASES, field_selector=f"metadata.name={self.lease}")
        except ApiError as error:
            return [could_not_check("other installations", error)]
        leases = {str(item["metadata"]["namespace"]): read_lease(item) for item in listed.each()}
        findings = []
        for namespace, lease in leases.items():
            if namespace == self.namespace:
                continue
            duration = timedelta(seconds=lease.duration)
            if checks.is_renewed(lease.renewed, duration, self.clock.now()) and lease.holder:
                text = f"{lease.holder} is the leader in another namespace: 5-Spot is installed twice"
                findings.append(
                    failure(
                        "InstalledTwice", f"Lease {namespace}/{self.lease}", text, "uninstall one of the two"
                    )
                )
        return findings
