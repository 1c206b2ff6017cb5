"""With `spec.reclaim.requireAgent`, the kubelet has to register with a taint. One from the controller races the scheduler."""

import re
from collections.abc import Iterator, Mapping
from typing import Any, Final

from fivespot.core.api.scheduled_machine import ScheduledMachineSpec
from fivespot.core.linting.embedded import Pitfall
from fivespot.core.names import AGENT_TAINT

_TAINT: Final = f"{AGENT_TAINT}:NoSchedule"
_KEY: Final = re.escape(AGENT_TAINT)
_AS_FLAG: Final = re.compile(rf"(?<![\w.-]){_KEY}(=[\w.-]*)?:NoSchedule(?![\w-])")
_IN_FILE: Final = re.compile(rf"""key["']?:\s*["']?{_KEY}(?![\w.-])""")
_PLACES: Final = {
    "K0sWorkerConfig": f"add --taints={_TAINT} to spec.bootstrapSpec.spec.args",
    "KubeadmConfig": f"add {{key: {AGENT_TAINT}, effect: NoSchedule}} to spec.bootstrapSpec.spec.joinConfiguration.nodeRegistration.taints",
    **dict.fromkeys(
        ("RKE2Config", "KThreesConfig"), f"add {_TAINT} to spec.bootstrapSpec.spec.agentConfig.nodeTaints"
    ),
}


def startup_taint_pitfalls(spec: ScheduledMachineSpec) -> Iterator[Pitfall]:
    """Find a machine that requires its agent, and whose bootstrap object lacks the taint."""
    bootstrap = spec.bootstrap_spec
    if spec.reclaim is not None and spec.reclaim.require_agent and not _has_taint(bootstrap.spec):
        yield Pitfall(
            field="spec.reclaim.requireAgent",
            value=True,
            effect="the kubelet registers without the start-up taint, so pods may start before the node agent",
            remedy=_PLACES.get(bootstrap.kind, f"start the kubelet with --register-with-taints={_TAINT}"),
        )


def _has_taint(spec: Mapping[str, Any]) -> bool:
    """Whether any field has the taint: as an object, in a flag, or in a file. Each provider has several ways."""
    left: list[Any] = [spec]
    while left:
        match left.pop():
            case {"key": key, "effect": "NoSchedule"} if key == AGENT_TAINT:
                return True
            case {**fields}:
                left.extend(fields.values())
            case [*items]:
                left.extend(items)
            case str(text) if _AS_FLAG.search(text) or (_IN_FILE.search(text) and "NoSchedule" in text):
                return True
    return False
