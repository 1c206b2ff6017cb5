"""The exceptions for requests to an API server that fail.

The `reason` in the Status decides the type: a 409 alone does not say whether the object exists or has
changed. Without a Status, a proxy or a filter in front of the API has answered, and the HTTP code decides.

The message is for people. It names the request, the object, the server's response and the remedy.
"""

from collections.abc import Awaitable, Mapping
from typing import Any, ClassVar, TypeVar

import attrs

from fivespot.core.errors import Denial, FivespotError, Outdated, RequestFailed
from fivespot.core.texts.phrases import escape_controls

T = TypeVar("T")

DISRUPTION_BUDGET_CAUSE: str = "DisruptionBudget"
"""The cause of a refused eviction: a PodDisruptionBudget, not the server's load."""

_MAX_MESSAGE_LENGTH = 600
"""The most characters of the server's message that ours repeats."""


@attrs.frozen
class ApiRequest:
    """A request to the server, in the terms of an RBAC rule.

    Attributes:
        verb: as in RBAC: get, list, watch, create, update, patch, delete.
        resource: `machines.cluster.x-k8s.io`, `pods/eviction`, or a path.
        namespace: the namespace of the request; None for cluster-wide requests.
        name: the name of the object; None for collections.
    """

    verb: str
    resource: str
    namespace: str | None = None
    name: str | None = None

    @property
    def writes(self) -> bool:
        """Whether the request is a write."""
        return self.verb not in ("get", "list", "watch")

    def __str__(self) -> str:
        target = "/".join(part for part in (self.namespace, self.name) if part)
        action = f"{self.verb} {self.resource}"
        return f"{action} {target}" if target else action


class ApiError(RequestFailed):
    """The request did not succeed.

    Attributes:
        status: the HTTP code; 0 if no response came.
        reason: the Status' reason; empty if the response was no Status.
        message: what the server, or the transport, said.
        details: the Status' details: `causes`, `kind`, `uid`, ...
        retry_after: seconds that the server asks to wait, if it does.
        specific_advice: replaces `advice` in the message, if the caller knows more about the cause.
    """

    remedy: ClassVar[str] = ""

    def __init__(
        self,
        request: ApiRequest,
        *,
        status: int = 0,
        reason: str = "",
        message: str = "",
        details: Mapping[str, Any] | None = None,
        retry_after: float | None = None,
    ) -> None:
        super().__init__(request, status, reason, message)
        self.request = request
        self.status = status
        self.reason = reason
        self.message = message
        self.details: Mapping[str, Any] = details or {}
        self.retry_after = retry_after
        self.specific_advice = ""

    @property
    def cause_entries(self) -> list[dict[str, Any]]:
        """The entries of the Status' `details.causes`, in the server's order."""
        causes = self.details.get("causes")
        return [cause for cause in causes if isinstance(cause, dict)] if isinstance(causes, list) else []

    @property
    def causes(self) -> tuple[str, ...]:
        """The reason of each of `cause_entries`."""
        return tuple(str(cause.get("reason", "")) for cause in self.cause_entries)

    def advice(self) -> str:
        """Return the remedy, as a sentence without a full stop; empty if there is none."""
        return self.remedy

    @property
    def fact(self) -> str:
        """The request and the server's response, without the advice."""
        explanation = self.message.strip() or self.reason or "no explanation"
        if len(explanation) > _MAX_MESSAGE_LENGTH:
            explanation = f"{explanation[:_MAX_MESSAGE_LENGTH]}..."
        text = f"{self.request}: {explanation}"
        if self.status:
            code_and_reason = f"{self.status} {self.reason}".rstrip()
            text += f" ({code_and_reason})"
        return text

    def __str__(self) -> str:
        advice = self.specific_advice or self.advice()
        return f"{self.fact}; {advice}" if advice else self.fact


class NotFound(ApiError):  # noqa: N818 - the server's own word, as are the names below
    """The object does not exist, or the server does not serve its kind."""

    @property
    def kind_not_served(self) -> bool:
        """Whether the 404 means that the server lacks the whole kind, and not only the object.

        The response is then plain text, without a `reason`. In a built-in API group, it is a Status without
        `details`.
        """
        return not self.reason or not self.details

    def advice(self) -> str:
        """Return the likely cause if the kind is not served."""
        if not self.kind_not_served:
            return ""
        return (
            f"the cluster does not serve {self.request.resource}: is its CustomResourceDefinition installed?"
        )


class AlreadyExists(ApiError):  # noqa: N818
    """An object of that name exists already. It may be another client's: read it to find out."""


class Conflict(ApiError, Outdated):  # noqa: N818
    """The object has another resourceVersion, uid or field owner than the request expects."""

    remedy = "the object has changed: read it again, and repeat the change"


class Forbidden(ApiError):  # noqa: N818
    """The account lacks a permission, or admission refuses the object. The request is not retried."""

    @property
    def lacks_permission(self) -> bool:
        """Whether the message has the form of RBAC's. Any other 403 comes from an admission plugin."""
        return f'cannot {self.request.verb} resource "' in self.message

    @property
    def denial(self) -> Denial | None:
        """The permission that the account lacks; None if admission has refused the request."""
        if not self.lacks_permission:
            return None
        # The request has `plural.group/subresource`. A rule has `plural/subresource`, and the group apart.
        plural, _, rest = self.request.resource.partition(".")
        group, slash, subresource = rest.partition("/")
        plural = f"{plural}/{subresource}" if slash else plural
        return Denial(self.request.verb, group, plural, self.request.namespace, self.request.name)

    def advice(self) -> str:
        """Return the RBAC rule to grant, or else say that an admission plugin has refused the request."""
        if (denial := self.denial) is None:
            return "admission refuses it; the message says why"
        where = f"in namespace {denial.namespace}" if denial.namespace else "in a ClusterRole"
        rule = f'verb "{denial.verb}" on resource "{denial.resource}" in API group "{denial.group}"'
        return f"grant {rule} {where}"


class Unauthorized(ApiError):  # noqa: N818
    """The server does not know the caller: token or certificate is wrong, or has expired."""

    remedy = "renew the token or the client certificate"


class Gone(ApiError):  # noqa: N818
    """The resourceVersion is too old to continue from."""

    remedy = "list again"


class Invalid(ApiError):  # noqa: N818
    """The object, patch or request is invalid. A retry does not help."""


class Throttled(ApiError):  # noqa: N818
    """The server asks for a later try (`retry_after`), or a disruption budget forbids an eviction for now."""

    @property
    def cause(self) -> str:
        """`DisruptionBudget` if an eviction has to wait for a budget; empty if the server is overloaded."""
        return DISRUPTION_BUDGET_CAUSE if DISRUPTION_BUDGET_CAUSE in self.causes else ""


class Unavailable(ApiError):  # noqa: N818
    """No response came, or a 5xx. `sent` is False only if the request cannot have reached the server."""

    def __init__(self, request: ApiRequest, *, sent: bool = True, **details: Any) -> None:
        super().__init__(request, **details)
        self.sent = sent

    @property
    def outcome_unknown(self) -> bool:
        """Whether the request is a write that may have been applied."""
        return self.sent and self.request.writes

    def advice(self) -> str:
        """Return a warning if a write may have been applied."""
        if self.outcome_unknown:
            return "the request may have succeeded: read the object before you try again"
        return ""


class KindNotServed(FivespotError):  # noqa: N818
    """The cluster does not serve the kind in any version of the group."""

    def __init__(self, group: str, kind: str) -> None:
        super().__init__(group, kind)
        self.group = group
        self.kind = kind

    def __str__(self) -> str:
        where = f"group {self.group}" if self.group else "the core group"
        return f"the cluster serves no kind {self.kind} in {where}; install its CustomResourceDefinition"


class NoCluster(FivespotError):  # noqa: N818
    """There is no kubeconfig, it cannot be used, or it does not have the context."""


class NoKubeconfig(NoCluster):
    """There is no kubeconfig."""


class LeadershipLost(FivespotError):  # noqa: N818 - a fact about this process
    """This process does not lead, or no longer does, and may not write."""


_BY_REASON: dict[str, type[ApiError]] = {
    "NotFound": NotFound,
    "AlreadyExists": AlreadyExists,
    "Conflict": Conflict,
    "Forbidden": Forbidden,
    "Unauthorized": Unauthorized,
    "Gone": Gone,
    "Expired": Gone,
    "Invalid": Invalid,
    "BadRequest": Invalid,
    "RequestEntityTooLarge": Invalid,
    "TooManyRequests": Throttled,
    "ServerTimeout": Unavailable,
    "Timeout": Unavailable,
    "InternalError": Unavailable,
    "ServiceUnavailable": Unavailable,
}
_BY_CODE: dict[int, type[ApiError]] = {
    400: Invalid,
    401: Unauthorized,
    403: Forbidden,
    404: NotFound,
    409: Conflict,
    410: Gone,
    413: Invalid,
    422: Invalid,
    429: Throttled,
}
_SERVER_ERROR = 500


def error_of(
    request: ApiRequest, code: int, body: Mapping[str, Any] | str, retry_after: str | None = None
) -> ApiError:
    """Return the exception for an error response, or for a Status inside a watch.

    `body` is the Status as decoded JSON, or the text of any other response. `retry_after` is the header.
    """
    status = body if isinstance(body, Mapping) and body.get("kind") == "Status" else {}
    reason = str(status.get("reason") or "")
    raw_details = status.get("details")
    details: Mapping[str, Any] = raw_details if isinstance(raw_details, Mapping) else {}
    message = body if isinstance(body, str) else str(status.get("message") or "")
    fallback = Unavailable if code >= _SERVER_ERROR else ApiError
    error_class = _BY_REASON.get(reason) or _BY_CODE.get(code) or fallback
    return error_class(
        request,
        status=code,
        reason=reason,
        # The server quotes webhooks, such as a provider's, and the text reaches conditions and Events.
        message=escape_controls(message),
        details=details,
        retry_after=_retry_seconds(retry_after) or _retry_seconds(details.get("retryAfterSeconds")),
    )


def _retry_seconds(value: object) -> float | None:
    """Return the seconds if they are a positive number. No API server sends Retry-After as an HTTP date."""
    try:
        number = float(value) if isinstance(value, str | int | float) else 0.0
    except ValueError:
        return None
    return number if 0 < number < float("inf") else None


async def unless_gone(request: Awaitable[T]) -> T | None:
    """Await a request, and return its result; None if its object does not exist.

    A 404 for the whole kind is raised, because it does not show that the object is gone: its CRD may be
    being replaced, or a proxy may have sent the response.
    """
    try:
        return await request
    except NotFound as error:
        if error.kind_not_served:
            raise
        return None
