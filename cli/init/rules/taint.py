"""The taint of `5spot init --taint`, which keeps pods off a lent Node unless they tolerate it."""

import re
from collections.abc import Mapping
from typing import Any, Final

from fivespot.cli.init.rules.pattern import list_at, with_value
from fivespot.cli.init.rules.report import Step
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.linting.startup_taint import KUBELET_TAINTS, has_taint
from fivespot.core.names import LENT_LABEL_AND_TAINT, LENT_VALUE
from fivespot.core.texts.phrases import warning

TAINT: Final = f"{LENT_LABEL_AND_TAINT}={LENT_VALUE}:NoSchedule"
_TAINT_OBJECT: Final = {"key": LENT_LABEL_AND_TAINT, "value": LENT_VALUE, "effect": "NoSchedule"}
_PAGE: Final = "docs/fleet.md#taints-and-tolerations"
_BOOTSTRAP: Final = "spec.bootstrapSpec.spec"
_KUBELET_FLAG: Final = "register-with-taints"


def is_tainted(machine: Mapping[str, Any]) -> bool:
    """Return whether `nodeTaints` of a valid manifest has the taint that marks a Node as lent."""
    return has_taint(machine["spec"].get("nodeTaints"), LENT_LABEL_AND_TAINT, LENT_VALUE)


def registers_with_lent_taint(machine: Mapping[str, Any]) -> bool:
    """Return whether the bootstrap spec makes the kubelet register with the taint that marks a lent Node."""
    return has_taint(machine["spec"].get("bootstrapSpec"), LENT_LABEL_AND_TAINT, LENT_VALUE)


def with_taint(machine: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a valid manifest with the taint of `5spot init --taint`, which marks a Node as lent.

    The taint is added to `nodeTaints`. It is also added to the taints with which the kubelet registers, if
    `KUBELET_TAINTS` has their path in this kind of bootstrap spec.

    Raises:
        FivespotError: the manifest has the taint with another value. A Node cannot have both.
    """
    spec = machine["spec"]
    for field in ("nodeTaints", "bootstrapSpec"):
        has_key = has_taint(spec.get(field), LENT_LABEL_AND_TAINT)
        if has_key and not has_taint(spec.get(field), LENT_LABEL_AND_TAINT, LENT_VALUE):
            raise FivespotError(
                f"{machine['metadata']['name']}: "
                f"spec.{field} has the taint {LENT_LABEL_AND_TAINT} with another value; "
                f"change it to {TAINT}, or remove --taint"
            )
    if not is_tainted(machine):
        machine = with_value(
            machine, "spec.nodeTaints", [*(spec.get("nodeTaints") or []), dict(_TAINT_OBJECT)]
        )
    kind = value_at(spec, "bootstrapSpec", "kind")
    if kind not in KUBELET_TAINTS or registers_with_lent_taint(machine):
        return machine
    path = f"{_BOOTSTRAP}.{KUBELET_TAINTS[kind]}"
    if (present := list_at(machine, path)) is None:
        return machine  # a value on that path has the wrong type
    if kind == "K0sWorkerConfig":
        return with_value(machine, path, _k0s_arguments_with_taint(present))
    if _KUBELET_FLAG in str(spec["bootstrapSpec"]):
        return machine  # `--register-with-taints` overrides the list at `path`, so adding to it is useless
    return with_value(machine, path, [*present, dict(_TAINT_OBJECT) if kind == "KubeadmConfig" else TAINT])


def taint_notes(machine: Mapping[str, Any]) -> list[str]:
    """Return the notes of `5spot init` on which pods may run on the hosts, with or without `--taint`."""
    if not is_tainted(machine) and not registers_with_lent_taint(machine):
        return [Step(f"Add --taint, or any pod may run on these hosts; see {_PAGE}.")]
    notes: list[str] = [
        Step(f"Let pods tolerate {TAINT}, and keep one untainted worker for CoreDNS; see {_PAGE}.")
    ]
    # Under Cluster API, a pod may be scheduled on a new Node before the controller taints it. A plain Node
    # (`spec.node`) needs no such warning, because it gets its taints before it opens.
    if not registers_with_lent_taint(machine) and not machine["spec"].get("node"):
        kind = machine["spec"]["bootstrapSpec"]["kind"]
        notes.append(
            warning(
                f"the {kind} lacks the taint, so a pod may come first; "
                f"start the kubelet with --register-with-taints={TAINT}"
            )
        )
    return notes


def _k0s_arguments_with_taint(arguments: list[Any]) -> list[Any]:
    """Return a k0s worker's command-line arguments, with the taint of a lent Node added.

    If an argument already lists taints, the taint joins that list. The kubelet's `--register-with-taints` is
    preferred, because it overrides `--taints` of k0s.
    """
    for flag in (_KUBELET_FLAG, "taints"):
        for index, argument in enumerate(arguments):
            if not isinstance(argument, str):
                continue
            if flag_match := re.search(rf"--{flag}[= ][\"']?(?=\w)", argument):
                merged = f"{argument[: flag_match.end()]}{TAINT},{argument[flag_match.end() :]}"
                return [*arguments[:index], merged, *arguments[index + 1 :]]
    # No flag was found that has its value in the same argument. Another `--taints` is safe even if that
    # flag exists with its value in the next argument, because k0s combines repeated flags.
    return [*arguments, f"--taints={TAINT}"]
