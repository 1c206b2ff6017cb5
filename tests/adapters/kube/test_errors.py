"""Errors from responses. The reason of a Status counts more than the HTTP code."""

from typing import Any

import pytest

from fivespot.adapters.kube.client.errors import (
    AlreadyExists,
    ApiError,
    ApiRequest,
    Conflict,
    Forbidden,
    Gone,
    Invalid,
    NotFound,
    Throttled,
    Unauthorized,
    Unavailable,
    error_of,
)

GET = ApiRequest("get", "machines.cluster.x-k8s.io", "ns", "m1")
PATCH = ApiRequest("patch", "nodes/status", None, "n1")


def status(reason: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Status", "reason": reason, "message": "words of the server", **more}


@pytest.mark.parametrize(
    ("code", "reason", "expected"),
    [
        (409, "AlreadyExists", AlreadyExists),
        (409, "Conflict", Conflict),
        (404, "NotFound", NotFound),
        (403, "Forbidden", Forbidden),
        (401, "Unauthorized", Unauthorized),
        (410, "Gone", Gone),
        (410, "Expired", Gone),
        (422, "Invalid", Invalid),
        (400, "BadRequest", Invalid),
        (429, "TooManyRequests", Throttled),
        (500, "InternalError", Unavailable),
        (500, "ServerTimeout", Unavailable),
        (503, "ServiceUnavailable", Unavailable),
        (504, "Timeout", Unavailable),
        # The reason wins over the code.
        (500, "Expired", Gone),
        (409, "NewReason", Conflict),
        (599, "NewReason", Unavailable),
        (418, "NewReason", ApiError),
        (0, "Expired", Gone),
    ],
)
def test_status_reason_determines_the_error(code: int, reason: str, expected: type[ApiError]) -> None:
    error = error_of(GET, code, status(reason))
    assert type(error) is expected
    assert (error.status, error.reason, error.message) == (code, reason, "words of the server")


@pytest.mark.parametrize(
    ("code", "expected"),
    [(401, Unauthorized), (404, NotFound), (410, Gone), (429, Throttled), (502, Unavailable)],
)
@pytest.mark.parametrize("body", ["<html>proxy</html>", {"error": "other JSON"}, ""])
def test_response_without_a_status_is_judged_by_its_code(
    code: int, expected: type[ApiError], body: dict[str, Any] | str
) -> None:
    assert type(error_of(GET, code, body)) is expected


@pytest.mark.parametrize(
    ("header", "details", "seconds"), [("3", {}, 3.0), (None, {"retryAfterSeconds": 5}, 5.0)]
)
def test_retry_after_is_read_from_header_or_details(
    header: str | None, details: dict[str, Any], seconds: float
) -> None:
    assert error_of(GET, 429, status("TooManyRequests", details=details), header).retry_after == seconds


@pytest.mark.parametrize("header", ["", "soon", "-1", "0", "nan", "inf", "Wed, 21 Oct 2026 07:28:00 GMT"])
def test_invalid_retry_after_is_ignored(header: str) -> None:
    assert error_of(GET, 429, "", header).retry_after is None


def test_disruption_budget_differs_from_a_busy_server() -> None:
    details = {"causes": [{"reason": "DisruptionBudget", "message": "needs 1 healthy pods"}]}
    refused = error_of(PATCH, 429, status("TooManyRequests", details=details))
    assert isinstance(refused, Throttled)
    assert refused.cause == "DisruptionBudget"
    busy = error_of(PATCH, 429, "Too many requests")
    assert isinstance(busy, Throttled)
    assert busy.cause == ""


def test_missing_kind_differs_from_a_missing_object() -> None:
    missing = error_of(GET, 404, "404 page not found\n")
    assert isinstance(missing, NotFound)
    assert missing.kind_not_served
    assert "CustomResourceDefinition" in str(missing)
    # Built-in groups answer so for a version or a plural that they do not have.
    unknown = error_of(GET, 404, status("NotFound", details={}))
    assert isinstance(unknown, NotFound)
    assert unknown.kind_not_served
    absent = error_of(GET, 404, status("NotFound", details={"name": "m1", "kind": "machines"}))
    assert isinstance(absent, NotFound)
    assert not absent.kind_not_served


def test_forbidden_request_names_the_permission_to_grant() -> None:
    message = (
        'nodes "n1" is forbidden: '
        'User "joe" cannot patch resource "nodes/status" in API group "" at the cluster scope'
    )
    error = error_of(PATCH, 403, {"kind": "Status", "reason": "Forbidden", "message": message})
    assert 'grant verb "patch" on resource "nodes/status" in API group "" in a ClusterRole' in str(error)
    denied = error_of(GET, 403, status("Forbidden"))
    assert "admission" in str(denied)


def test_permission_names_group_and_sub_resource() -> None:
    asked = ApiRequest("patch", "machines.cluster.x-k8s.io/status", "ns", "m1")
    message = (
        'User "joe" cannot patch resource "machines/status" in API '
        'group "cluster.x-k8s.io" in the namespace "ns"'
    )
    error = error_of(asked, 403, {"kind": "Status", "reason": "Forbidden", "message": message})
    assert 'on resource "machines/status" in API group "cluster.x-k8s.io" in namespace ns' in str(error)


def test_message_has_verb_object_and_reason_and_is_short() -> None:
    text = str(error_of(GET, 409, status("Conflict")))
    assert text.startswith("get machines.cluster.x-k8s.io ns/m1: words of the server (409 Conflict)")
    assert len(str(error_of(GET, 400, "x" * 100_000))) < 1000


@pytest.mark.parametrize(
    ("asked", "sent", "unknown"), [(PATCH, True, True), (PATCH, False, False), (GET, True, False)]
)
def test_only_a_write_that_was_sent_has_an_unknown_outcome(
    asked: ApiRequest, sent: bool, unknown: bool
) -> None:
    error = Unavailable(asked, sent=sent, message="connection reset")
    assert error.outcome_unknown is unknown
    assert ("may have succeeded" in str(error)) is unknown


@pytest.mark.parametrize("details", [None, [], "x", {"causes": "x"}, {"causes": [1, {}]}])
def test_malformed_details_are_ignored(details: object) -> None:
    error = error_of(GET, 429, status("TooManyRequests", details=details))
    assert isinstance(error, Throttled)
    assert error.cause == ""


def test_refusal_of_a_webhook_is_escaped() -> None:
    status = {"kind": "Status", "message": "webhook denied the request: \x1b[31m\x9b2J"}
    error = error_of(ApiRequest("create", "remotemachines"), 400, status)
    assert error.message == r"webhook denied the request: \u001b[31m\u009b2J"
