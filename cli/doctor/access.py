"""Check the way to an API server: name, connection, TLS, identity and permissions."""

import asyncio
import socket
import ssl
import time
from collections.abc import Iterable
from typing import Final

from fivespot.adapters.kube.client.config.proxy import host_and_port
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, NotFound, Unauthorized, Unavailable
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.cli.doctor.rules import authorization
from fivespot.cli.doctor.rules.permissions import Right, denials
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.api import reasons
from fivespot.core.public.remarks import Remark, failure, info, warning

_SUBJECT: Final = "API server"
_CONNECT_SECONDS: Final = 5.0
_IDENTITY: Final = Resource(
    "authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview", namespaced=False
)
_ACCESS: Final = Resource(
    "authorization.k8s.io", "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview", namespaced=False
)
_ACCESS_OF_OTHERS: Final = Resource(
    "authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview", namespaced=False
)


async def check_connection(gateway: Gateway) -> Remark:
    """Return the server's version and our identity there, or the step that failed."""
    begun = time.monotonic()
    try:
        version = (await gateway.version()).get("gitVersion")
        seconds = time.monotonic() - begun
        user = await identity(gateway)
    except Unauthorized as error:
        return failure(
            "CredentialsRefused",
            _SUBJECT,
            f"{gateway.server} refuses the credentials: {error.message}",
            error.advice(),
        )
    except Unavailable as error:
        return await _diagnose_unreachable(gateway.server, error)
    except ApiError as error:
        return failure(
            "ServerFailed",
            _SUBJECT,
            str(error),
            error.advice() or "does the kubeconfig have the right address?",
        )
    return info(
        "ServerReached",
        _SUBJECT,
        f"{gateway.server} is Kubernetes {version}, and answers {user} in {1000 * seconds:.0f} ms",
    )


async def identity(gateway: Gateway) -> str:
    """Return the user name under which the API server knows this client, or "an unknown user".

    Kubernetes before 1.28 does not serve this request, and a newer cluster may forbid it.
    """
    try:
        review = await gateway.create(_IDENTITY, None, {})
    except NotFound, Forbidden:
        return "an unknown user"
    return str(review.get("status", {}).get("userInfo", {}).get("username", "an unknown user"))


async def _diagnose_unreachable(server: str, error: Unavailable) -> Remark:
    """Find the step at which a server cannot be reached: DNS, TCP, TLS or HTTP."""
    host, port = host_and_port(server)
    try:
        await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM)
    except OSError, UnicodeError:  # UnicodeError: the name is invalid
        fix = "is the server's address in the kubeconfig right, and does DNS work here?"
        return failure("NameNotResolved", _SUBJECT, f"DNS: the name {host} does not resolve", fix)
    try:
        async with asyncio.timeout(_CONNECT_SECONDS):
            _, writer = await asyncio.open_connection(host, port)
        writer.close()
    except TimeoutError:
        fix = "is a firewall or a network policy in between, and is the network (a VPN) up?"
        return failure(
            "ConnectionTimedOut",
            _SUBJECT,
            f"TCP: no answer from {host} port {port} within {_CONNECT_SECONDS:.0f} s",
            fix,
        )
    except OSError as refused:
        fix = "is the server up, and is the port right?"
        return failure(
            "ConnectionFailed", _SUBJECT, f"TCP: {host} port {port}: {refused.strerror or refused}", fix
        )
    if _is_tls_error(error):
        fix = (
            "is certificate-authority-data in the kubeconfig that of this server, "
            "and is its certificate valid today?"
        )
        return failure("TLSFailed", _SUBJECT, f"TLS: {error.message}", fix)
    fix = "does an API server listen there, and does its etcd work?"
    return failure("HTTPFailed", _SUBJECT, f"HTTP: {error.message}", fix)


def _is_tls_error(error: BaseException | None) -> bool:
    while error is not None:
        if isinstance(error, ssl.SSLError):
            return True
        error = error.__cause__ or error.__context__
    return False


def user_of(namespace: str, name: str) -> str:
    """Return the user name of a ServiceAccount."""
    return f"system:serviceaccount:{namespace}:{name}"


async def check_permissions(
    gateway: Gateway,
    rights: Iterable[Right],
    subject: str,
    account: tuple[str, str] | None = None,
    remedy: str = "",
) -> list[Remark]:
    """Check each right with an access review, and return the results.

    If all rights are granted, return a single result. Otherwise return a result for each resource with a
    missing right: a failure, or a warning if the right is optional.

    `remedy` tells the user how to grant all of `rights`. Without it, each result shows the missing RBAC rule.
    """
    distinct = list(dict.fromkeys(rights))
    try:
        own_user = await identity(gateway)
        user = own_user if account is None else user_of(*account)
        # If `account` is our own user, ask about ourselves: that review needs no permission.
        other_account = None if user == own_user else account
        granted = await asyncio.gather(*(_is_granted(gateway, right, other_account) for right in distinct))
    except ApiError as error:
        return [could_not_check(subject, error)]
    denied = [right for right, allowed in zip(distinct, granted, strict=True) if not allowed]
    if not denied:
        return [info("PermissionsGranted", subject, f"all {len(distinct)} are granted to {user}")]
    required = [right for right in denied if not right.effect_if_denied]
    optional = [right for right in denied if right.effect_if_denied]
    prefix = f"{user} " if other_account else ""
    failures = [
        failure(reasons.PERMISSION_DENIED, subject, prefix + missing, remedy or fix)
        for missing, fix in denials(required)
    ]
    warnings = [
        warning(reasons.PERMISSION_DENIED, subject, prefix + missing, remedy or fix)
        for missing, fix in denials(optional)
    ]
    return failures + warnings


async def check_authorization(gateway: Gateway, subject_suffix: str = "") -> list[Remark]:
    """Warn if every ServiceAccount may do everything."""
    subject = f"{authorization.SUBJECT}{subject_suffix}"
    try:
        status = await _review(gateway, authorization.EVERYTHING, authorization.ANY_ACCOUNT)
    except Forbidden:
        # The refusal rules out AlwaysAllow, and a grant to any group of our user. It is the usual response
        # to the controller's own roles. Only a grant to ServiceAccounts can hide, if our user is none.
        return []
    except ApiError as error:
        return [could_not_check(subject, error)]
    return authorization.open_cluster_warnings(status, subject)


async def _is_granted(gateway: Gateway, right: Right, account: tuple[str, str] | None) -> bool:
    return (await _review(gateway, right, account)).get("allowed") is True


async def _review(gateway: Gateway, right: Right, account: tuple[str, str] | None) -> Object:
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
    if account is not None:
        namespace, name = account
        # The server does not add the groups of the user, and a role may be bound to one of them.
        groups = ["system:authenticated", "system:serviceaccounts", f"system:serviceaccounts:{namespace}"]
        spec |= {"user": user_of(namespace, name), "groups": groups}
    review = await gateway.create(_ACCESS if account is None else _ACCESS_OF_OTHERS, None, {"spec": spec})
    status: Object = review.get("status", {})
    return status
