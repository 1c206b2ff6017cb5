"""Apply an operator's settings to 5-Spot's own manifests, as the Helm chart does. A test compares the two."""

import copy
from collections.abc import Iterable
from typing import Any, Final

from fivespot.cli.shared.installation.rules.roles import ROLES, TEAM
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups

_TRIAL_KINDS: Final = (
    "CustomResourceDefinition",
    "Namespace",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
)
_NOT_FOR_TEAMS: Final = frozenset({"k0smotron.io"})
"""The API groups whose kinds reach other namespaces, and which no machine needs (ADR/0077)."""


def for_trial(manifests: Iterable[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the manifests that a trial needs. In a trial, a user runs the controller in a terminal.

    The controller then has that user's permissions. The admission policies are included, because without them
    each author of a machine could use these permissions. So are the roles for people.
    """
    return [each for each in manifests if each["kind"] in _TRIAL_KINDS or each["metadata"]["name"] in ROLES]


def with_grace_limit(manifests: Iterable[dict[str, Any]], seconds: int) -> list[dict[str, Any]]:
    """Return a copy of the manifests of deploy/grace-limit that allows grace periods of up to `seconds`."""
    copies = copy.deepcopy(list(manifests))
    for manifest in copies:
        for variable in manifest["spec"].get("variables", ()):
            if variable["name"] == "limit":
                variable["expression"] = str(seconds)
    return copies


def configured(manifest: dict[str, Any], image: str, allowed: AllowedGroups) -> dict[str, Any]:
    """Return a copy of a manifest from deploy/ that uses `image`, and allows the API groups in `allowed`.

    These are the groups of Cluster API's bootstrap and infrastructure objects. They go into the controller's
    flags, and into its RBAC rules and those of a team.
    """
    manifest = copy.deepcopy(manifest)
    if manifest["kind"] in ("Deployment", "DaemonSet"):
        for container in manifest["spec"]["template"]["spec"]["containers"]:
            container["image"] = image
            if container["name"] == "controller":
                container["args"] += _group_flags(allowed)
    withheld = _NOT_FOR_TEAMS if manifest["metadata"]["name"] == TEAM else frozenset()
    for rule in list(manifest.get("rules", ())):
        if set(rule["apiGroups"]) == set(DEFAULT_GROUPS.every) - withheld:
            rule["apiGroups"] = sorted(set(allowed.every) - withheld)
            if not rule["apiGroups"]:  # The API server refuses such a rule.
                manifest["rules"].remove(rule)
    return manifest


def _group_flags(allowed: AllowedGroups) -> list[str]:
    options = (
        ("--bootstrap-group", allowed.bootstrap, DEFAULT_GROUPS.bootstrap),
        ("--infrastructure-group", allowed.infrastructure, DEFAULT_GROUPS.infrastructure),
    )
    flags: list[str] = []
    for flag, groups, default_groups in options:
        if groups != default_groups:
            flags += [f"{flag}={group}" for group in groups]
    return flags
