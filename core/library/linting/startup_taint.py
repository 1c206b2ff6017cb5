"""Check that the kubelet of a machine that requires its agent registers with the start-up taint.

That taint keeps pods off a new Node of Cluster API until the node agent runs. If only the controller set it,
the scheduler could place pods first. A plain Node needs none: it stays closed until its agent reports.
"""

import re
from collections.abc import Iterator
from typing import Any, Final

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.names import AGENT_TAINT
from fivespot.core.public.remarks import Remark, warning

KUBELET_TAINTS: Final = {
    "K0sWorkerConfig": "args",
    "KubeadmConfig": "joinConfiguration.nodeRegistration.taints",
    "RKE2Config": "agentConfig.nodeTaints",
    "KThreesConfig": "agentConfig.nodeTaints",
}
"""For each bootstrap kind, the list in its spec that gives the kubelet its taints."""
_TAINT: Final = f"{AGENT_TAINT}:NoSchedule"
_ENTRIES: Final = {
    "K0sWorkerConfig": f"--taints={_TAINT}",
    "KubeadmConfig": f"{{key: {AGENT_TAINT}, effect: NoSchedule}}",
}


def startup_taint_pitfalls(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    """Yield a warning if the machine requires its agent, but its bootstrap spec lacks the start-up taint."""
    bootstrap = spec.bootstrap_spec.spec
    kind = spec.bootstrap_spec.kind
    if spec.requires_agent and not has_taint(bootstrap, AGENT_TAINT):
        if "register-with-taints" in str(bootstrap):  # this flag overrides the list of `KUBELET_TAINTS`
            remedy = f"add {_TAINT} to the kubelet's --register-with-taints"
        elif kind in KUBELET_TAINTS:
            taints_field = KUBELET_TAINTS[kind]
            entry_in_syntax_of_kind = _ENTRIES.get(kind, _TAINT)
            remedy = f"add {entry_in_syntax_of_kind} to spec.bootstrapSpec.spec.{taints_field}"
        else:
            remedy = f"start the kubelet with --register-with-taints={_TAINT}"
        effect = "the kubelet registers without the start-up taint, so pods may start before the node agent"
        yield warning.on_field("StartupTaintMissing", "spec.bootstrapSpec", None, effect, remedy)


def has_taint(spec: object, key: str, value: str | None = None) -> bool:
    """Return whether any field of `spec` has this NoSchedule taint: as an object, in a flag, or in a file.

    All fields are searched, because each bootstrap provider has its own way to set taints. `value` is None to
    accept any value. In a file, the value is not compared.
    """
    value_pattern = r"(=[\w.-]*)?" if value is None else f"={re.escape(value)}"
    # `as_flag` matches `KEY=VALUE:NoSchedule`. `in_file` matches `key: KEY` in an embedded YAML or JSON file.
    as_flag = rf"(?<![\w.-]){re.escape(key)}{value_pattern}:NoSchedule(?![\w-])"
    in_file = rf"""key["']?:\s*["']?{re.escape(key)}(?![\w.-])"""
    pending: list[Any] = [spec]
    while pending:
        match pending.pop():
            case {"key": found, "effect": "NoSchedule", **rest} if found == key:
                if value in (None, rest.get("value", "")):
                    return True
            case {**fields}:
                pending.extend(fields.values())
            case [*items]:
                pending.extend(items)
            case str(text) if "NoSchedule" in text and (re.search(as_flag, text) or re.search(in_file, text)):
                return True
    return False
