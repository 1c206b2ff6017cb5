"""Access reviews: which rights the controller's account has, and whether every account has all."""

import asyncio
from collections.abc import Iterable
from typing import Final

import attrs

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.cli.doctor.reaching import identity
from fivespot.cli.doctor.reads.installation import account
from fivespot.cli.doctor.rules import authorization, permissions
from fivespot.cli.doctor.rules.access import Access
from fivespot.cli.doctor.rules.permissions import Right
from fivespot.cli.doctor.site import Site
from fivespot.cli.shared.connection import Connection
from fivespot.core.decision.messages import GRANT_NODE_RIGHTS_REMEDY

_OWN_REVIEW: Final = Resource(
    "authorization.k8s.io", "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview", namespaced=False
)
_REVIEW: Final = Resource(
    "authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview", namespaced=False
)


def user_of(namespace: str, name: str) -> str:
    """Return the user name of a ServiceAccount."""
    return f"system:serviceaccount:{namespace}:{name}"


async def access_of(
    connection: Connection, rights: Iterable[Right], service_account: tuple[str, str] | None
) -> Access:
    """Review the rights of a ServiceAccount, by namespace and name; with None, those of our own user."""
    distinct = list(dict.fromkeys(rights))
    own_user = await connection.once(identity, connection.gateway)
    user = own_user if service_account is None else user_of(*service_account)
    # A review of our own rights needs no permission.
    other = None if user == own_user else service_account
    reviews = await asyncio.gather(
        *(connection.once(_review, connection.gateway, right, other) for right in distinct)
    )
    denied = [
        right for right, review in zip(distinct, reviews, strict=True) if review.get("allowed") is not True
    ]
    return Access(user=user, is_own=other is None, count=len(distinct), denied=denied)


async def access_to_nodes(site: Site, rights: Iterable[Right]) -> Access:
    """Review the controller's rights in a cluster with Nodes. In its own, one remedy grants them all."""
    access = await access_of(site.connection, rights, await account(site))
    return access if site.secret else attrs.evolve(access, remedy=GRANT_NODE_RIGHTS_REMEDY)


async def node_rights(site: Site) -> Access:
    """Review the rights that the controller needs for the machines' Nodes in this cluster."""
    return await access_to_nodes(site, permissions.node_cluster_rights(site.lenders))


async def review_of_any_account(site: Site) -> Object:
    """Ask whether every ServiceAccount may do everything.

    A refusal rules out AlwaysAllow, and a grant to any group of our user. It is the usual response to the
    controller's own roles. Only a grant to ServiceAccounts can hide, if our user is none.
    """
    return await _review(site.connection.gateway, authorization.EVERYTHING, authorization.ANY_ACCOUNT)


async def _review(gateway: Gateway, right: Right, service_account: tuple[str, str] | None) -> Object:
    plural, _, sub = right.resource.partition("/")
    attributes = {
        "group": right.group,
        "resource": plural,
        "subresource": sub,
        "verb": right.verb,
        "namespace": right.namespace or "",
        "name": right.name,
    }
    spec: dict[str, object] = {"resourceAttributes": attributes}
    if service_account is not None:
        namespace, name = service_account
        # The server does not add the groups of the user, and a role may be bound to one of them.
        groups = ["system:authenticated", "system:serviceaccounts", f"system:serviceaccounts:{namespace}"]
        spec |= {"user": user_of(namespace, name), "groups": groups}
    review = await gateway.create(_OWN_REVIEW if service_account is None else _REVIEW, None, {"spec": spec})
    status: Object = review.get("status", {})
    return status
