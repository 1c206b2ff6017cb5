"""Read the pods of a cluster with lent hosts, to check their grace periods and spread constraints."""

from collections.abc import Sequence

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS
from fivespot.cli.doctor.rules import grace_periods, spread
from fivespot.cli.shared.health.policies import admission_policies, policies_named
from fivespot.cli.shared.health.rules.admission import GRACE_POLICY
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.decision.observation import MachineView
from fivespot.core.public.remarks import Remark


async def check_pods(
    gateway: Gateway, machines: Sequence[MachineView], subject_suffix: str = ""
) -> list[Remark]:
    """Check the pods on and beside the machines' Nodes, which are in the cluster of `gateway`.

    If the optional policy for grace periods is installed there, also check that it is enforced.
    """
    grace_subject = f"{grace_periods.SUBJECT}{subject_suffix}"
    spread_subject = f"{spread.SUBJECT}{subject_suffix}"
    findings = []
    if await policies_named(gateway, GRACE_POLICY.name):
        findings += await admission_policies(gateway, [GRACE_POLICY], grace_subject, as_controller=False)
    if not any(each.host_node_name for each in machines):
        return findings
    try:
        pods = await gateway.list(PODS)
        findings += grace_periods.long_grace_warnings(pods.each(), machines, grace_subject)
    except ApiError as error:
        return [*findings, could_not_check(grace_subject, error), could_not_check(spread_subject, error)]
    try:
        if spreads := spread.find_spreads(pods.each()):
            nodes = await gateway.list(NODES)
            findings += spread.spread_warnings(spreads, nodes.each(), machines, spread_subject)
    except ApiError as error:
        findings.append(could_not_check(spread_subject, error))
    return findings
