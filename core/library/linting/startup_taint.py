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


def kubelet_flag_remedy(bootstrap: object, taints: str) -> str:
    """Say how to give the kubelet these taints by its flag. A second flag would replace the first one."""
    if KUBELET_FLAG in str(bootstrap):
        return f"add {taints} to the kubelet's --{KUBELET_FLAG}"
    return f"start the kubelet with --{KUBELET_FLAG}={taints}"


def startup_taint_pitfalls(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    """Yield a warning if the machine requires its agent, but its kubelet would lack the taint."""
    bootstrap = bootstrap_to_create(spec)
    kind = spec.bootstrap_spec.kind
    if spec.requires_agent and not has_taint(bootstrap, AGENT_TAINT):
        if kind in KUBELET_TAINTS and KUBELET_FLAG not in str(bootstrap):
            taints_field = KUBELET_TAINTS[kind]
            entry_in_syntax_of_kind = _ENTRIES.get(kind, STARTUP_TAINT)
            remedy = f"add {entry_in_syntax_of_kind} to spec.bootstrapSpec.spec.{taints_field}"
        else:
            remedy = kubelet_flag_remedy(bootstrap, STARTUP_TAINT)
        effect = "the kubelet registers without the start-up taint, so pods may start before the node agent"
        yield warning.on_field("StartupTaintMissing", "spec.bootstrapSpec", None, effect, remedy)
