"""The start-up taint keeps pods off a new Node of Cluster API until its agent watches (ADR/0048).

The kubelet has to register with it: the scheduler could place pods before the controller's patch of the Node.
The controller adds it to each K0sWorkerConfig that it creates. The spec and its digests do not change.
"""

import re
from collections.abc import Mapping
from typing import Any, Final

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.api.packed import unpacked
from fivespot.core.names import AGENT_TAINT

STARTUP_TAINT: Final = f"{AGENT_TAINT}:NoSchedule"
KUBELET_FLAG: Final = "register-with-taints"
"""This flag of the kubelet overrides the taints that a bootstrap provider gives it."""


def bootstrap_to_create(spec: ScheduledMachineSpec) -> Mapping[str, Any]:
    """Return the spec of a new bootstrap object: with the start-up taint, if it needs and can get it."""
    fields = unpacked(spec.bootstrap_spec.spec)
    arguments = fields.get("args") or ()
    takes_flag = spec.bootstrap_spec.kind == "K0sWorkerConfig" and isinstance(arguments, list | tuple)
    if (
        not (spec.requires_agent and takes_flag)
        or has_taint(fields, AGENT_TAINT)
        or KUBELET_FLAG in str(fields)
    ):
        return fields
    # k0s combines repeated flags. Ours comes first, because a shell reads the user's arguments.
    return {**fields, "args": [f"--taints={STARTUP_TAINT}", *arguments]}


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
