"""The roles for people, and which of them a refused command needs (ADR/0077).

deploy/roles has their rules. Each role has all permissions of the roles before it.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final

from fivespot.core.errors import Denial

BORROWER: Final = "5spot-borrower"
VIEWER: Final = "5spot-viewer"
ON_CALL: Final = "5spot-on-call"
TEAM: Final = "5spot-team"
ROLES: Final = (BORROWER, VIEWER, ON_CALL, TEAM)

ROLE_OF_COMMAND: Final[Mapping[str, str | None]] = {
    "pool": BORROWER,
    "status": VIEWER,
    "explain": VIEWER,
    "history": VIEWER,
    "reclaim status": VIEWER,
    "diff": VIEWER,
    "init": VIEWER,
    "override": ON_CALL,
    "kill-switch": ON_CALL,
    "reclaim release": ON_CALL,
    "uninstall": TEAM,
    "uninstall --open-nodes": None,
    "reclaim request": None,
    "doctor": None,
    "systemd kubeconfig": None,
}
"""The least role for each command; None for an administrator's. The controllers have their own roles."""


def command_of(arguments: Sequence[str]) -> str | None:
    """Return the longest key of `ROLE_OF_COMMAND` that fits the arguments of `5spot`, if there is one."""

    def fits(command: str) -> bool:
        return all(
            word in (arguments if word.startswith("-") else arguments[position : position + 1])
            for position, word in enumerate(command.split())
        )

    return max(filter(fits, ROLE_OF_COMMAND), key=len, default=None)


def role_notes(
    command: str, denials: Iterable[Denial], manifests: Sequence[Mapping[str, Any]], *, aborted: bool
) -> list[str]:
    """Return a sentence for each role that the user of a command lacks, with the place to bind it.

    `manifests` are the ClusterRoles of `ROLES`. `aborted` says that an error has ended the command.
    """
    needs = {_need(command, denial, manifests, aborted=aborted) for denial in denials}
    return [f"`5spot {command}` {need}; see docs/roles.md" for need in sorted(needs)]


def allows(role: Mapping[str, Any], denial: Denial) -> bool:
    """Whether a rule of one of our roles covers the request. They have no `*` for verbs and groups."""
    return any(
        denial.verb in rule["verbs"]
        and denial.group in rule["apiGroups"]
        and (denial.resource in rule["resources"] or "*" in rule["resources"])
        and ("resourceNames" not in rule or denial.name in rule["resourceNames"])
        for rule in role["rules"]
    )


def _need(command: str, denial: Denial, manifests: Sequence[Mapping[str, Any]], *, aborted: bool) -> str:
    of_command = ROLE_OF_COMMAND[command]
    if of_command is None:
        return "is a command for administrators"
    purpose = f"to {denial.verb} {denial.resource}"
    if denial.resource == "leases":
        purpose = "to check for an outage"
    allowing = [each["metadata"]["name"] for each in manifests if allows(each, denial)]
    if not allowing:
        return f"needs an administrator {purpose}"
    role = min(allowing, key=ROLES.index)
    where = f"in the namespace {denial.namespace}" if denial.namespace else "in the whole cluster"
    if denial.resource != "scheduledmachines" or not aborted:
        return f"needs the role {role} {where} {purpose}"
    # A command reads the machines before it changes them. With the role for that read, it would fail again.
    need = f"needs the role {max(role, of_command, key=ROLES.index)} {where}"
    return (
        need if denial.namespace else f"{need}; if you have it in one namespace, use -n NAMESPACE and no -A"
    )
