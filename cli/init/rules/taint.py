"""The taints that `5spot init` writes.

The *lent* taint keeps pods off a lent Node unless they tolerate it. The *start-up* taint keeps them off a new
Node of Cluster API until its agent watches. Only the kubelet can taint a Node from its first second.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any, Final

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest
from fivespot.cli.init.rules.pattern import list_at, with_value, without
from fivespot.cli.init.rules.reclaim import requires_agent
from fivespot.cli.init.rules.report import step
from fivespot.core.decision.cluster_api.startup_taint import KUBELET_FLAG, STARTUP_TAINT, has_taint
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.linting.startup_taint import KUBELET_TAINTS, kubelet_flag_remedy
from fivespot.core.names import AGENT_TAINT, LENT_LABEL_AND_TAINT, LENT_VALUE
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names

TAINT: Final = f"{LENT_LABEL_AND_TAINT}={LENT_VALUE}:NoSchedule"
_TAINT_OBJECT: Final = {"key": LENT_LABEL_AND_TAINT, "value": LENT_VALUE, "effect": "NoSchedule"}
_STARTUP_OBJECT: Final = {"key": AGENT_TAINT, "effect": "NoSchedule"}
_PAGE: Final = "docs/fleet.md#taints-and-tolerations"
_BOOTSTRAP: Final = "spec.bootstrapSpec.spec"


def is_tainted(machine: Manifest) -> bool:
    """Return whether `nodeTaints` of a valid manifest has the taint that marks a Node as lent."""
    return has_taint(machine["spec"].get("nodeTaints"), LENT_LABEL_AND_TAINT, LENT_VALUE)


def registers_with_lent_taint(machine: Manifest) -> bool:
    """Return whether the bootstrap spec makes the kubelet register with the taint that marks a lent Node."""
    return has_taint(machine["spec"].get("bootstrapSpec"), LENT_LABEL_AND_TAINT, LENT_VALUE)


def with_taint(machine: Manifest) -> Manifest:
    """Return a valid manifest with the taint that marks a Node as lent.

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
    return machine if registers_with_lent_taint(machine) else _registering_with(machine, TAINT, _TAINT_OBJECT)


def without_taint(machine: Manifest) -> Manifest:
    """Return a valid manifest without the lent taint. Raise FivespotError if its kubelet sets it."""
    if registers_with_lent_taint(machine):
        raise FivespotError(
            f"{machine['metadata']['name']}: spec.bootstrapSpec has the taint {TAINT}; "
            "remove it in the file of --like, or remove --no-taint"
        )
    if not is_tainted(machine):
        return machine
    if others := [taint for taint in machine["spec"]["nodeTaints"] if taint != _TAINT_OBJECT]:
        return with_value(machine, "spec.nodeTaints", others)
    return without(machine, "spec", "nodeTaints")


def with_startup_taint(machine: Manifest) -> Manifest:
    """Return a valid manifest for Cluster API with the start-up taint, if its place is known."""
    if has_taint(machine["spec"]["bootstrapSpec"], AGENT_TAINT):
        return machine
    return _registering_with(machine, STARTUP_TAINT, _STARTUP_OBJECT)


def _registering_with(machine: Manifest, text: str, taint: Mapping[str, str]) -> Manifest:
    kind = value_at(machine, "spec", "bootstrapSpec", "kind")
    if kind not in KUBELET_TAINTS:
        return machine
    path = f"{_BOOTSTRAP}.{KUBELET_TAINTS[kind]}"
    if (present := list_at(machine, path)) is None:
        return machine  # a value on that path has the wrong type
    if kind == "K0sWorkerConfig":
        return with_value(machine, path, _k0s_arguments_with_taint(present, text))
    if KUBELET_FLAG in str(machine["spec"]["bootstrapSpec"]):
        return machine  # `--register-with-taints` overrides the list at `path`, so adding to it is useless
    return with_value(machine, path, [*present, dict(taint) if kind == "KubeadmConfig" else text])


def taint_notes(machines: Sequence[Manifest]) -> list[Remark]:
    """Return the notes on which pods may run on the hosts of the printed machines."""
    notes = []
    untainted = [
        machine["metadata"]["name"]
        for machine in machines
        if not is_tainted(machine) and not registers_with_lent_taint(machine)
    ]
    has_tainted = len(untainted) < len(machines)
    if has_tainted:
        remedy = f"let pods tolerate {TAINT}; keep one untainted worker for CoreDNS"
        notes.append(step("TolerateTaint", remedy))
    if untainted:
        hosts = join_first_names(untainted, MAX_NAMES_PER_NOTE) if has_tainted else "these hosts"
        notes.append(step("AddTaint", f"add --taint, or any pod may run on {hosts}; see {_PAGE}"))
    # A plain Node needs no taint from its kubelet, because it gets its taints before it opens.
    joining = (machine for machine in machines if not machine["spec"].get("node"))
    return [*notes, *filter(None, map(_late_taint_warning, joining))]


def _late_taint_warning(machine: Manifest) -> Remark | None:
    bootstrap = machine["spec"]["bootstrapSpec"]
    missing = []
    if is_tainted(machine) and not registers_with_lent_taint(machine):
        missing.append(TAINT)
    if requires_agent(machine) and not has_taint(bootstrap, AGENT_TAINT):
        missing.append(STARTUP_TAINT)
    if not missing:
        return None
    text = f"the {bootstrap['kind']} lacks a taint, so a pod may start before the controller sets it"
    remedy = kubelet_flag_remedy(bootstrap, ",".join(missing))
    return warning("KubeletLacksTaint", bootstrap["kind"], text, remedy)


def _k0s_arguments_with_taint(arguments: list[Any], taint: str) -> list[Any]:
    """Return a k0s worker's command-line arguments, with the taint added.

    If an argument already lists taints, the taint joins that list. The kubelet's `--register-with-taints` is
    preferred, because it overrides `--taints` of k0s.
    """
    for flag in (KUBELET_FLAG, "taints"):
        for index, argument in enumerate(arguments):
            if not isinstance(argument, str):
                continue
            if flag_match := re.search(rf"--{flag}[= ][\"']?(?=\w)", argument):
                merged = f"{argument[: flag_match.end()]}{taint},{argument[flag_match.end() :]}"
                return [*arguments[:index], merged, *arguments[index + 1 :]]
    # No flag was found that has its value in the same argument. Another `--taints` is safe even if that
    # flag exists with its value in the next argument, because k0s combines repeated flags.
    return [*arguments, f"--taints={taint}"]
