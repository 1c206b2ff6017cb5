"""All checks of `doctor` and `status`, in the order of their reports.

A check is a pure function and a row of `CHECKS`; `Check` describes the row. Write a short function here, and
a long one in `rules/`. It gets the values of `reads/`, or the objects of any kind from `listed`.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Final

from fivespot.adapters.kube.client.resources import DAEMON_SETS, NODES, PERSISTENT_VOLUMES, Object
from fivespot.cli.doctor.check import Check, IfDenied, Section, listed, optional
from fivespot.cli.doctor.reads import access, cluster_api, fleet, installation, nodes
from fivespot.cli.doctor.rules import (
    authorization,
    deployments,
    embedded,
    grace_periods,
    plain_nodes,
    pool,
    spread,
    volumes,
)
from fivespot.cli.doctor.rules.access import check_access
from fivespot.cli.doctor.rules.cluster_api import check_cluster_api_runs, check_clusters, check_installed
from fivespot.cli.shared.health.rules import admission, checks, fleet_health
from fivespot.cli.shared.health.rules.attention import unreadable_kinds, unreadable_machines
from fivespot.cli.shared.health.rules.lost_windows import lost_windows
from fivespot.cli.shared.health.rules.outages import Outages, stopped_providers
from fivespot.cli.shared.health.rules.slow_reclaims import slow_reclaims
from fivespot.cli.shared.health.rules.tainted_nodes import taint_remarks, taints_of_machines, without_reported
from fivespot.cli.shared.health.rules.unreported_agents import unreported_agents
from fivespot.core.api.kinds import KINDS, SCHEDULED_MACHINE
from fivespot.core.decision.observation import CapiMachineView, MachineView, NodeView
from fivespot.core.library.fleet import Fleet
from fivespot.core.names import PROVIDER_LEASE
from fivespot.core.public.remarks import Remark, info
from fivespot.core.texts.phrases import count_with_noun


def _own_kind(stored: checks.StoredKind, in_service: Iterable[MachineView]) -> Iterator[Remark]:
    needed = {SCHEDULED_MACHINE.name, *(it.intent.schedule.kind for it in in_service if it.intent.schedule)}
    yield stored.checked(needed=stored.kind.name in needed)


def _sandbox() -> Iterator[Remark]:
    yield info(
        "Sandbox", "controllers", "this is a sandbox: it runs them itself, without Deployments and Leases"
    )


def _controller_policies(stored: admission.StoredPolicies) -> list[Remark]:
    return admission.check_policies(stored, admission.MANAGEMENT_CLUSTER_POLICIES)


def _all_valid(stored: Fleet) -> Iterator[Remark]:
    if not any(unreadable_machines(stored)) and not any(each.view.problems for each in stored.machines):
        yield info(
            "MachinesValid",
            "ScheduledMachines",
            f"{count_with_noun(len(stored.machines), 'machine')}, all valid",
        )


def _waiting_owners(outages: Outages) -> Iterator[Remark]:
    return (each.finding for each in outages.waiting)


def _unread_in_status(pauses: Iterable[Remark], outages: Outages) -> list[Remark]:
    """`doctor` reads the same objects for other checks, which report a failure."""
    return [*pauses, *outages.unread_without_leader]


def _on_machines(linted: Iterable[Remark]) -> Iterator[Remark]:
    return (each for each in linted if each.machines)


def _on_schedules(linted: Iterable[Remark]) -> Iterator[Remark]:
    return (each for each in linted if not each.machines)


def _no_cluster_api() -> Iterator[Remark]:
    yield info("ClusterAPINotNeeded", "Cluster API", "not needed: every machine has spec.node")


def _cluster_api_runs(machines: Sequence[CapiMachineView], now: datetime) -> Iterator[Remark]:
    yield check_cluster_api_runs(machines, now)


def _unreviewed_groups(groups: Sequence[str]) -> Iterator[Remark]:
    if groups:
        yield info(
            "CheckSkipped",
            "permissions",
            f"not checked for kinds of {', '.join(groups)}: no machine uses one",
        )


def _agent_policy(stored: admission.StoredPolicies, is_optional: bool) -> list[Remark]:
    return admission.check_policies(stored, admission.CHILD_CLUSTER_POLICIES, optional=is_optional)


def _foreign_taints(machines: Sequence[MachineView], views: Mapping[str, NodeView]) -> list[Remark]:
    return taint_remarks(without_reported(taints_of_machines(machines, views), machines))


def _grace_policy(stored: admission.StoredPolicies | None) -> list[Remark]:
    if stored is None:  # The policy is optional.
        return []
    return admission.check_policies(
        stored, [admission.GRACE_POLICY], optional=True, subject=grace_periods.SUBJECT
    )


def _own_pods(
    pods: Iterable[Object],
    all_nodes: Sequence[Object],
    found: Sequence[deployments.Deployment] | None,
    lent: set[str],
    namespace: str,
) -> list[Remark]:
    movable = not any(deployments.check_placement(found or (), all_nodes, lent, namespace))
    return plain_nodes.check_own_pod_placement(pods, all_nodes, movable=movable)


def _nodes_without_machine(opted_in: Iterable[NodeView], machines: Iterable[MachineView]) -> list[Remark]:
    """The machines of all clusters count, because several kubeconfigs may lead to this one."""
    return plain_nodes.check_nodes_without_machine(opted_in, {each.intent.node_name for each in machines})


_ALL_NODES: Final = listed(NODES)

CHECKS: Final = (
    *(
        Check(Section.MANAGEMENT, it.name, _own_kind, (fleet.own_kind(it.name), fleet.in_service))
        for it in KINDS
    ),
    Check(Section.MANAGEMENT, "controllers", _sandbox, when=lambda site: site.is_sandbox),
    Check(
        Section.MANAGEMENT,
        "Deployments",
        deployments.replicas,
        (installation.deployments, installation.namespace, optional(installation.controller_leases)),
        when=installation.is_real,
        if_denied=IfDenied.WARN_UNLESS_CONTROLLER,
    ),
    Check(
        Section.MANAGEMENT,
        "Nodes for the pods of 5-Spot",
        deployments.check_placement,
        (installation.deployments, _ALL_NODES, nodes.plain_names, installation.namespace),
        when=installation.runs_inside,
    ),
    Check(
        Section.MANAGEMENT,
        "leader (Lease {lease})",
        deployments.own_leader,
        (
            installation.controller_leases,
            installation.namespace,
            installation.lease_name,
            installation.known_deployments,
        ),
        when=installation.needs_leader,
        in_status=True,
    ),
    Check(
        Section.MANAGEMENT,
        "other installations",
        deployments.other_installations,
        (installation.all_controller_leases, installation.namespace),
        when=installation.is_real,
    ),
    Check(
        Section.MANAGEMENT,
        admission.SUBJECT,
        _controller_policies,
        (installation.policies,),
        when=installation.is_real,
        if_denied=IfDenied.WARN_UNLESS_CONTROLLER,
    ),
    Check(Section.MACHINES, "ScheduledMachines", _all_valid, (fleet.with_all_machines,)),
    Check(
        Section.MACHINES,
        f"provider (Lease {PROVIDER_LEASE})",
        stopped_providers,
        (installation.provider_leases, fleet.machines),
        when=installation.needs_leader,
        if_denied=IfDenied.NOTHING,
        in_status=True,
    ),
    Check(Section.MACHINES, "requests on Nodes", _waiting_owners, (fleet.outages,), in_status=True),
    Check(
        Section.MACHINES,
        "requests on Nodes",
        _unread_in_status,
        (lambda site: site.unread_pauses, fleet.outages),
        in_doctor=False,
        in_status=True,
    ),
    Check(
        Section.MACHINES, "ScheduledMachines", unreadable_machines, (fleet.with_all_machines,), in_status=True
    ),
    # `status` has no sections, and names a cause before its effects.
    Check(Section.SCHEDULES, "schedules", checks.providers, (fleet.providers, fleet.now), in_status=True),
    Check(
        Section.MACHINES,
        "conditions",
        fleet_health.problems,
        (fleet.with_pauses, fleet.providers, fleet.now),
        in_status=True,
    ),
    Check(Section.MACHINES, "node agent", plain_nodes.check_closed_agents, (fleet.in_service,)),
    Check(
        Section.MACHINES,
        "node agent",
        unreported_agents,
        (fleet.due_for_heartbeat, optional(fleet.nodes_due_for_heartbeat)),
        when=fleet.due_for_heartbeat,
        in_status=True,
    ),
    Check(Section.MACHINES, "reclaims", slow_reclaims, (fleet.machines, fleet.now), in_status=True),
    Check(Section.MACHINES, "specs", _on_machines, (lambda site: site.linted,), in_status=True),
    Check(
        Section.MACHINES,
        "windows",
        lost_windows,
        (fleet.machines, fleet.now),
        in_doctor=False,
        in_status=True,
    ),
    Check(
        Section.CLUSTER_API,
        "Cluster API",
        _no_cluster_api,
        when=lambda site: not cluster_api.may_be_needed(site),
    ),
    Check(
        Section.CLUSTER_API,
        "Cluster API",
        check_installed,
        (cluster_api.installed,),
        when=cluster_api.may_be_needed,
    ),
    Check(
        Section.CLUSTER_API,
        "Cluster API",
        _cluster_api_runs,
        (cluster_api.capi_machines, fleet.now),
        when=cluster_api.is_in_use,
    ),
    Check(
        Section.CLUSTER_API,
        "Cluster API",
        check_clusters,
        (fleet.in_service, cluster_api.clusters),
        when=cluster_api.is_in_use,
    ),
    Check(Section.CLUSTER_API, "embedded kinds", embedded.check_kinds, (cluster_api.embedded_kinds,)),
    Check(
        Section.CLUSTER_API,
        embedded.DRY_RUN,
        embedded.check_dry_runs,
        (cluster_api.dry_runs,),
        when=cluster_api.its_machines,
    ),
    Check(Section.PERMISSIONS, "permissions", check_access, (cluster_api.controller_rights,)),
    Check(Section.PERMISSIONS, "permissions", _unreviewed_groups, (cluster_api.groups_without_kind,)),
    Check(
        Section.PERMISSIONS,
        authorization.SUBJECT,
        authorization.open_cluster_warnings,
        (access.review_of_any_account,),
        when=installation.is_real,
        if_denied=IfDenied.NOTHING,
    ),
    Check(Section.SCHEDULES, "schedules", unreadable_kinds, (fleet.with_all_providers,), in_status=True),
    Check(Section.SCHEDULES, "schedules", _on_schedules, (lambda site: site.linted,), in_status=True),
    Check(Section.NODES, "permissions", check_access, (access.node_rights,), when=nodes.lenders),
    Check(
        Section.NODES,
        authorization.SUBJECT,
        authorization.open_cluster_warnings,
        (access.review_of_any_account,),
        when=lambda site: site.secret and not site.is_sandbox,
        if_denied=IfDenied.NOTHING,
    ),
    Check(
        Section.NODES,
        admission.SUBJECT,
        _agent_policy,
        (installation.policies, nodes.needs_no_agent_policy),
        when=nodes.has_reclaims,
        if_denied=IfDenied.WARN_UNLESS_CONTROLLER,
    ),
    Check(
        Section.NODES,
        "taints",
        _foreign_taints,
        (nodes.lenders, nodes.host_views),
        when=nodes.hosts,
        if_denied=IfDenied.NOTHING,
    ),
    Check(
        Section.NODES,
        plain_nodes.DAEMON_SETS,
        plain_nodes.check_daemon_sets,
        (listed(DAEMON_SETS), nodes.plain, nodes.lenders),
        when=nodes.plain_names,
    ),
    Check(
        Section.NODES,
        volumes.SUBJECT,
        volumes.check_volumes,
        (
            listed(PERSISTENT_VOLUMES),
            _ALL_NODES,
            optional(listed(nodes.CLAIMS)),
            nodes.plain_names,
        ),
        when=nodes.plain_names,
    ),
    Check(
        Section.NODES,
        grace_periods.SUBJECT,
        _grace_policy,
        (optional(installation.policies),),
        when=nodes.lenders,
    ),
    Check(
        Section.NODES,
        grace_periods.SUBJECT,
        grace_periods.long_grace_warnings,
        (nodes.pods, nodes.lenders),
        when=nodes.hosts,
    ),
    Check(
        Section.NODES,
        spread.SUBJECT,
        spread.spread_warnings,
        (nodes.spreads, _ALL_NODES, nodes.lenders),
        when=nodes.has_spreads,
    ),
    Check(
        Section.NODES,
        pool.SUBJECT,
        pool.check_pool,
        (nodes.pool_trial,),
        when=lambda site: site.lenders and not site.is_sandbox,
    ),
    Check(
        Section.NODES,
        "pods of 5-Spot",
        _own_pods,
        (
            nodes.own_pods,
            _ALL_NODES,
            installation.known_deployments,
            nodes.plain_names,
            installation.namespace,
        ),
        when=nodes.may_have_own_pods,
    ),
    Check(
        Section.NODES,
        plain_nodes.OPTED_IN,
        _nodes_without_machine,
        (nodes.opted_in, fleet.machines),
        when=fleet.knows_all_machines,
        if_denied=IfDenied.NOTHING,
    ),
)
