"""Read the pods on lent hosts, to check their grace periods."""

from collections.abc import Iterable

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS
from fivespot.adapters.kube.doctor.access import could_not_check
from fivespot.adapters.kube.doctor.policies import admission_policies, policies_named
from fivespot.core.decision.observation import MachineView
from fivespot.core.tools.doctor.admission import GRACE_POLICY
from fivespot.core.tools.doctor.checks import CheckResult
from fivespot.core.tools.doctor.grace_periods import SUBJECT, long_grace_warnings, machines_by_node


async def check_grace_periods(
    gateway: Gateway, machines: Iterable[MachineView], subject_suffix: str = ""
) -> list[CheckResult]:
    """Check the pods on the machines' Nodes, which are in the cluster of `gateway`.

    If the optional policy is installed there, also check that it is enforced. `subject_suffix` names the
    cluster in each result.
    """
    subject = f"{SUBJECT}{subject_suffix}"
    findings = []
    if await policies_named(gateway, GRACE_POLICY.name):
        findings += await admission_policies(gateway, [GRACE_POLICY], subject, as_controller=False)
    if by_node := machines_by_node(machines):
        try:
            # A field selector can name only one Node, and a fleet has thousands.
            findings += long_grace_warnings((await gateway.list(PODS)).each(), by_node, subject)
        except ApiError as error:
            findings.append(could_not_check(subject, error))
    return findings
