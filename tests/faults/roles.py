"""The RBAC manifests of the product as an authorizer for the fake servers. Tests can remove any verb."""

import functools
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from fivespot.cli.doctor.rules.permissions import kubeconfig_roles
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from tests.support.site.scenario import NAMESPACE

DEPLOY = Path(__file__).parents[2] / "deploy"
MANAGEMENT = DEPLOY / "controller" / "rbac.yaml"
CHILD = DEPLOY / "child-cluster" / "rbac.yaml"
OWN = DEPLOY / "own-cluster" / "rbac.yaml"
KUBECONFIGS = [(NAMESPACE, "grid-kubeconfig"), (NAMESPACE, "calm-kubeconfig")]


@dataclass(frozen=True, kw_only=True)
class Right:
    """One verb of one RBAC rule.

    Attributes:
        cluster: `management`, `child` or `own`, for the manifest that contains the rule.
        place: the role, and the number of the rule in it.
        namespace: the namespace of a Role; empty for a ClusterRole.
    """

    cluster: str
    place: str
    groups: tuple[str, ...]
    resources: tuple[str, ...]
    names: tuple[str, ...]
    namespace: str
    verb: str

    def __str__(self) -> str:
        return f"{self.verb} {','.join(self.resources)} in {','.join(self.groups) or 'core'} ({self.cluster})"

    def allows(self, asked: RequestInfo) -> bool:
        """Whether RBAC allows the request by this rule.

        Subresources count as resources; names do not restrict collections.
        """
        resource = f"{asked.resource}/{asked.subresource}" if asked.subresource else asked.resource
        return (
            asked.verb == self.verb
            and asked.group in self.groups
            and ("*" in self.resources or resource in self.resources)
            and self.namespace in ("", asked.namespace)
            and (not self.names or asked.name in self.names or asked.collection)
        )


@functools.cache
def rights(clusters: tuple[str, ...] = ("management", "child")) -> tuple[Right, ...]:
    """Return all granted rights: from the manifests, and from the Roles of `5spot doctor --print-roles`."""
    found = []
    for cluster in clusters:
        path = {"management": MANAGEMENT, "child": CHILD, "own": OWN}[cluster]
        documents = list(yaml.safe_load_all(path.read_text()))
        if cluster == "management":
            documents += kubeconfig_roles(KUBECONFIGS, {})
        for role in [item for item in documents if item["kind"] in ("ClusterRole", "Role")]:
            for number, rule in enumerate(role["rules"]):
                found += list(_of_rule(cluster, role, number, rule))
    return tuple(found)


def _of_rule(cluster: str, role: dict[str, Any], number: int, rule: dict[str, Any]) -> Iterable[Right]:
    for verb in rule["verbs"]:
        yield Right(
            cluster=cluster,
            place=f"{role['kind']} {role['metadata']['name']}, rule {number}",
            groups=tuple("" if group == '""' else group for group in rule["apiGroups"]),
            resources=tuple(rule["resources"]),
            names=tuple(rule.get("resourceNames", ())),
            namespace=role["metadata"].get("namespace", ""),
            verb=verb,
        )


def authorizer(cluster: str, without: Right | None = None) -> Callable[[str, RequestInfo], bool]:
    """Return an authorizer with our controller's rights in a cluster. Every user may use discovery."""
    granted = [right for right in rights((cluster,)) if right != without]
    return lambda _, asked: asked.is_document or any(right.allows(asked) for right in granted)
