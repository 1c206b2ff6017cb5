"""Warn if a kubelet lacks the start-up taint, and the controller cannot add it.

A plain Node needs none: it stays closed until its agent reports.
"""

from collections.abc import Iterator
from typing import Final

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.cluster_api.startup_taint import (
    KUBELET_FLAG,
    STARTUP_TAINT,
    bootstrap_to_create,
    has_taint,
)
from fivespot.core.names import AGENT_TAINT
from fivespot.core.public.remarks import Remark, warning

KUBELET_TAINTS: Final = {
    "K0sWorkerConfig": "args",
    "KubeadmConfig": "joinConfiguration.nodeRegistration.taints",
    "RKE2Config": "agentConfig.nodeTaints",
    "KThreesConfig": "agentConfig.nodeTaints",
}
"""For each bootstrap kind, the list in its spec that gives the kubelet its taints."""
_ENTRIES: Final = {
    "K0sWorkerConfig": f"--taints={STARTUP_TAINT}",
    "KubeadmConfig": f"{{key: {AGENT_TAINT}, effect: NoSchedule}}",
}


def startup_taint_pitfalls(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    """Yield a warning if the machine requires its agent, but its kubelet would lack the taint."""
    bootstrap = bootstrap_to_create(spec)
    kind = spec.bootstrap_spec.kind
    if spec.requires_agent and not has_taint(bootstrap, AGENT_TAINT):
        if KUBELET_FLAG in str(bootstrap):
            remedy = f"add {STARTUP_TAINT} to the kubelet's --{KUBELET_FLAG}"
        elif kind in KUBELET_TAINTS:
            taints_field = KUBELET_TAINTS[kind]
            entry_in_syntax_of_kind = _ENTRIES.get(kind, STARTUP_TAINT)
            remedy = f"add {entry_in_syntax_of_kind} to spec.bootstrapSpec.spec.{taints_field}"
        else:
            remedy = f"start the kubelet with --{KUBELET_FLAG}={STARTUP_TAINT}"
        effect = "the kubelet registers without the start-up taint, so pods may start before the node agent"
        yield warning.on_field("StartupTaintMissing", "spec.bootstrapSpec", None, effect, remedy)
