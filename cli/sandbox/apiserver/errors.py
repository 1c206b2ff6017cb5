"""The server's errors: Status bodies with the real messages, and two exceptions that are no Status."""

from collections.abc import Mapping, Sequence
from typing import Any

type Object = dict[str, Any]
"""One object as decoded JSON. Never change a stored object in place."""

type Cause = tuple[str, str, str]
"""Reason, field and message of an entry in a Status' `details.causes`."""


class Refused(Exception):  # noqa: N818 - the server refuses a request; this is no defect
    """The server responds to the request with this Status."""

    def __init__(
        self,
        code: int,
        reason: str,
        message: str,
        details: Object | None = None,
        *,
        headers: Mapping[str, str] | None = None,
        metadata: Object | None = None,
    ) -> None:
        super().__init__(code, reason, message)
        self.code = code
        self.headers = dict(headers or {})
        self.status: Object = {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": metadata or {},
            "status": "Failure",
            "message": message,
            **({"reason": reason} if reason else {}),
            **({} if details is None else {"details": details}),
            "code": code,
        }


class NotServed(Exception):  # noqa: N818
    """The API has no such path. The response is 404 in plain text, not a Status."""


class NotUnderstood(Exception):  # noqa: N818
    """The server does not support the request, so it cannot know the real server's response."""


def label(group: str, plural: str) -> str:
    """Return a resource's name with its group: `leases.coordination.k8s.io`, or `pods` in the core group."""
    return f"{plural}.{group}" if group else plural


def details(name: str, group: str, kind: str, **more: Any) -> Object:
    """Return the details of a Status. Empty fields are omitted, as in Go."""
    named = {"name": name, "group": group, "kind": kind, **more}
    return {key: value for key, value in named.items() if value}


def bad_request(message: str) -> Refused:
    """Return the 400 error for a request that cannot be read."""
    return Refused(400, "BadRequest", message)


def unauthorized() -> Refused:
    """Return the 401 error for a request without a known bearer token."""
    return Refused(401, "Unauthorized", "Unauthorized")


def not_found(group: str, plural: str, name: str) -> Refused:
    """The object does not exist."""
    message = f'{label(group, plural)} "{name}" not found'
    return Refused(404, "NotFound", message, details(name, group, plural))


def no_such_path() -> Refused:
    """Return the 404 Status for a path in a built-in API group that names no served kind."""
    return Refused(404, "NotFound", "the server could not find the requested resource", {})


def method_not_allowed() -> Refused:
    """The path exists, but not for this verb."""
    message = "the server does not allow this method on the requested resource"
    return Refused(405, "MethodNotAllowed", message, {})


def unrecognized(kind: str, why: str) -> Refused:
    """Return the 400 error for a body that is not an object of the path's kind."""
    return bad_request(f"the object provided is unrecognized (must be of type {kind}): {why}")


def patch_makes_no_object(why: str) -> Refused:
    """Return the 422 error for a patch whose result is not a valid object of the kind."""
    group = kind = name = ""  # this error names no object
    return invalid(group, kind, name, ("FieldValueInvalid", "patch", f'Invalid value: "...": {why}'))


def precondition_failed(group: str, plural: str, etcd_key: str, wanted_uid: str, stored_uid: str) -> Refused:
    """Return the 409 error for an update whose uid is not that of the stored object.

    `stored_uid` is empty if there is no object. The message is that of the real storage layer.
    """
    why = f"Precondition failed: UID in precondition: {wanted_uid}, UID in object meta: {stored_uid}"
    name = etcd_key.rpartition("/")[2]
    message = (
        f"StorageError: invalid object, Code: 4, Key: {etcd_key}, ResourceVersion: 0, "
        f"AdditionalErrorMsg: {why}"
    )
    return conflict(group, plural, name, message)


def already_exists(group: str, plural: str, name: str, *, is_terminating: bool) -> Refused:
    """An object of this name exists."""
    prefix = "object is being deleted: " if is_terminating else ""
    message = f'{prefix}{label(group, plural)} "{name}" already exists'
    return Refused(409, "AlreadyExists", message, details(name, group, plural))


def conflict(group: str, plural: str, name: str, why: str) -> Refused:
    """The object has changed, or is another one than the client expects."""
    message = f'Operation cannot be fulfilled on {label(group, plural)} "{name}": {why}'
    return Refused(409, "Conflict", message, details(name, group, plural))


def forbidden(group: str, plural: str, name: str, why: str, causes: Sequence[Cause] = ()) -> Refused:
    """The user, or the state of the object, does not allow the request."""
    named = f'{label(group, plural)} "{name}"' if name else label(group, plural)
    about = details(name, group, plural, causes=_causes(causes))
    return Refused(403, "Forbidden", f"{named} is forbidden: {why}", about)


def expired(message: str, continue_token: str = "") -> Refused:
    """Return the 410 error for a resourceVersion that is too old.

    With `continue_token`, the client can continue a list.
    """
    return Refused(410, "Expired", message, metadata={"continue": continue_token} if continue_token else None)


def too_old(version: int, oldest: int) -> Refused:
    """Return the 410 error for a watch from `version`, when the history begins only at `oldest`."""
    return expired(f"too old resource version: {version} ({oldest})")


def invalid(group: str, kind: str, name: str, *causes: Cause) -> Refused:
    """The object breaks rules of its kind; the Status lists every cause."""
    problems = [f"{field}: {message}" for _, field, message in causes]
    listed = problems[0] if len(problems) == 1 else f"[{', '.join(problems)}]"
    message = f'{label(group, kind)} "{name}" is invalid: {listed}'
    return Refused(422, "Invalid", message, details(name, group, kind, causes=_causes(causes)))


def unprocessable() -> Refused:
    """A JSON patch cannot be applied. The real server sends empty details."""
    return Refused(422, "Invalid", "the server rejected our request due to an error in our request", {})


def unsupported_media_type(accepted: Sequence[str]) -> Refused:
    """The server does not read bodies of this content type."""
    message = (
        "the body of the request was in an unknown format - accepted media types include: "
        f"{', '.join(accepted)}"
    )
    return Refused(415, "UnsupportedMediaType", message)


def budget_refused(message: str, retry_after: int = 0) -> Refused:
    """A PodDisruptionBudget refuses an eviction. `retry_after` is in seconds."""
    status_details: Object = {"causes": _causes([("DisruptionBudget", "", message)])}
    summary = "Cannot evict pod as it would violate the pod's disruption budget."
    if not retry_after:
        return Refused(429, "TooManyRequests", summary, status_details)
    status_details["retryAfterSeconds"] = retry_after
    return Refused(429, "TooManyRequests", summary, status_details, headers={"Retry-After": str(retry_after)})


def _causes(causes: Sequence[Cause]) -> list[Object]:
    return [
        {"reason": reason, "message": message, **({"field": field} if field else {})}
        for reason, field, message in causes
    ]
