"""The wording of the conditions that report on a machine."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from fivespot.core.api.kinds import INSTALL_CRDS
from fivespot.core.instant import format_instant
from fivespot.core.names import OVERRIDE
from fivespot.core.text import listed


def cluster_missing_for_machine(cluster: str) -> str:
    return f"Cluster {cluster} does not exist, but the Machine still does"


_RESETS: Final = {
    "K0sWorkerConfig": "sudo systemctl stop k0sworker && sudo /usr/local/bin/k0s reset",
    "KubeadmConfig": "sudo kubeadm reset",
}
"""The command that resets a host, by its bootstrap kind. RHEL's sudo does not search /usr/local/bin."""


def _reset(bootstrap_kind: str) -> str:
    command = _RESETS.get(bootstrap_kind)
    return f"run `{command}` on the host" if command else "uninstall the kubelet on the host"


def host_unreachable(node: str, bootstrap_kind: str) -> str:
    effect = "its kubelet may start again until the next join resets the host"
    return f"Node {node} was unreachable at its removal, so {effect}, or you {_reset(bootstrap_kind)}"


def host_left_alone(node: str, bootstrap_kind: str) -> str:
    return (
        f"the host of Node {node} has missed its reset, and this machine is deleted: after each boot, the "
        f"Node may take work, and ignores reclaims. To clean up, {_reset(bootstrap_kind)}, "
        f"then `kubectl delete node {node}` in the child cluster"
    )


def reset_missed(reported: str, bootstrap_kind: str) -> str:
    """For `5spot uninstall`. The condition of an earlier release names no command."""
    remedy = _reset(bootstrap_kind)
    return f"{reported}; no next join follows{'' if remedy in reported else f', so {remedy}'}"


def reset_at_risk(why: str, bootstrap_kind: str) -> str:
    risk = "if the host is off when its Machine is deleted, it misses its reset"
    return f"{why}; {risk}: then {_reset(bootstrap_kind)}"


def node_unseen(node: str, bootstrap_kind: str) -> str:
    return reset_at_risk(f"Node {node} cannot be seen, and this machine is deleted", bootstrap_kind)


def request_ignored(requested_at: str | None, reason: str) -> str:
    remedy = "to honour requests, set spec.killIfCommands or spec.reclaim"
    return f"ignored a reclaim request of {requested_at or 'an unknown time'}: {reason}; {remedy}"


def join_retried(state: str | None) -> str:
    return f"the host has failed to join, and the controller tries again: {state}"


STILL_LENT: Final = "its status does not say that it has left"
REMOVAL_UNFINISHED: Final = "its removal has not finished; status.message says what it waits for"
NODE_STAYS: Final = "its Node is in the cluster without a Machine; status.message says more"


def end_not_confirmed(provider: str | None) -> str:
    return (
        f"{provider or 'its provider'} has not confirmed the end that it announced. "
        "Repair the provider, or take the machine out with `5spot override`"
    )


def lent_too_long(deadline: datetime, why: str) -> str:
    return f"the host was due back by {format_instant(deadline)}, but {why}"


SPEC_VALID: Final = "the spec is valid"
CHILD_REACHABLE: Final = "the child cluster can be reached"


def host_shared(machine: str, other: str, host: str) -> str:
    return f"{machine} and {other} have the same host {host}: only one of them joins at a time"


def node_shared(machine: str, other: str, node: str) -> str:
    return (
        f"{machine} and {other} name the same Node {node}: only the one that has claimed it first lends it; "
        "delete the one that reports NodeRefused"
    )


def host_has_user(host: str, kind: str, name: str) -> str:
    return f"{kind} {name} has the host {host}: this machine does not join while that is so"


def override_removed(said: str, now: str) -> str:
    return (
        f"the annotation {OVERRIDE} was removed while {said}; now {now}. "
        "`kubectl replace` removes it, too. To set it again, run `5spot override`"
    )


def crd_outdated(fields: Sequence[str]) -> str:
    return (
        f"the installed CRD is older than the controller: the API server drops {listed(fields)}. "
        f"A restart of the controller loses these values. Install the CRDs of this version: {INSTALL_CRDS}"
    )


def status_refused(why: str) -> str:
    return (
        f"the API server refuses the status of this machine: {why}. A restart of the controller loses it. "
        f"Correct the field, or install the CRDs of this version: {INSTALL_CRDS}"
    )
