"""Connect to the child clusters with the kubeconfigs in their Secrets, as the controller does."""

import asyncio
from typing import Final

import attrs

from fivespot.adapters.kube.client.denials import reported_denials
from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.control.machine.children import ChildKey, child_key, unreachable
from fivespot.cli.doctor.access import check_authorization, check_connection, check_permissions
from fivespot.cli.doctor.plain_nodes import check_opted_in_nodes, check_users_of_nodes
from fivespot.cli.doctor.pods import check_pods
from fivespot.cli.doctor.pool import check_pool
from fivespot.cli.doctor.rules.permissions import node_cluster_rights
from fivespot.cli.shared.fleets.child_gateway import child_gateway
from fivespot.cli.shared.fleets.server_time import sandbox_time
from fivespot.cli.shared.health.policies import admission_policies
from fivespot.cli.shared.health.rules import admission
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.decision.observation import MachineView
from fivespot.core.errors import FivespotError
from fivespot.core.public.remarks import Level, Remark, failure
from fivespot.core.texts.phrases import count_with_noun

_AT_ONCE: Final = 8
"""Child clusters that are checked at the same time."""


async def child_clusters(
    management: Gateway,
    machines: list[MachineView],
    all_machines: list[MachineView] | None,
    *,
    allow_local: bool,
) -> list[Remark]:
    """Check the Secret, the connection and the permissions of each cluster that `machines` join.

    For `all_machines`, see `check_opted_in_nodes`.
    """
    by_cluster: dict[ChildKey, list[MachineView]] = {}
    for machine in machines:
        lends_node_of_other_cluster = machine.intent.node_name and not machine.intent.in_own_cluster
        if machine.intent.cluster_name or lends_node_of_other_cluster:
            by_cluster.setdefault(child_key(machine), []).append(machine)
    slots = asyncio.Semaphore(_AT_ONCE)

    async def check(key: ChildKey) -> list[Remark]:
        async with slots:
            return await _check_child_cluster(
                management, key, by_cluster[key], all_machines, allow_local=allow_local
            )

    keys = sorted(by_cluster, key=lambda key: (key.namespace, key.secret, key.entry))
    results = await asyncio.gather(*map(check, keys))
    return [finding for findings in results for finding in findings]


async def _check_child_cluster(
    management: Gateway,
    key: ChildKey,
    machines: list[MachineView],
    all_machines: list[MachineView] | None,
    *,
    allow_local: bool,
) -> list[Remark]:
    subject = f"Secret {key.namespace}/{key.secret}"
    try:
        gateway = await child_gateway(management, key, allow_local=allow_local)
    except ApiError as error:
        return [could_not_check(subject, error)]
    # A tenant may have written anything into the Secret. An error must not stop the other checks.
    except Exception as error:  # noqa: BLE001
        own_error = error if isinstance(error, FivespotError) else None
        cause = unreachable(own_error, str(error) or type(error).__name__)
        fix = "put a kubeconfig with inline credentials there, as Cluster API does"
        machines_need = count_with_noun(len(machines), "machine needs", "machines need")
        return [failure(cause.reason, subject, f"{cause.reason}: {cause.why}; {machines_need} it", fix)]
    async with gateway:
        # These refusals concern the account in the Secret. No role of our user would mend them.
        with reported_denials():
            return await _check_connected(gateway, machines, all_machines, subject)


async def _check_connected(
    gateway: Gateway, machines: list[MachineView], all_machines: list[MachineView] | None, subject: str
) -> list[Remark]:
    reached = attrs.evolve(await check_connection(gateway), subject=subject)
    if reached.level is Level.ERROR:
        return [reached]
    findings = await check_permissions(gateway, node_cluster_rights(machines), f"permissions by {subject}")
    if await sandbox_time(gateway) is None:
        findings += await check_authorization(gateway, f" by {subject}")
    if any(machine.intent.reclaim_enabled for machine in machines):
        policies_subject = f"{admission.SUBJECT} by {subject}"
        findings += await admission_policies(
            gateway, admission.CHILD_CLUSTER_POLICIES, policies_subject, as_controller=True
        )
    findings += await check_users_of_nodes(gateway, machines, f" by {subject}")
    findings += await check_opted_in_nodes(gateway, all_machines, f" by {subject}")
    findings += await check_pods(gateway, machines, f" by {subject}")
    findings += await check_pool(gateway, f" by {subject}")
    return [reached, *findings]
