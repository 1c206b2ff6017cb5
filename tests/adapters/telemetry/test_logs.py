"""The format of log lines. They contain no secrets."""

import io
import json
import logging
from collections.abc import Iterator
from typing import Any

import pytest

from fivespot.adapters.telemetry.logs import LONGEST, STRUCK, Format, configure, sanitize_for_log
from tests.support.fake_terminal import Terminal

JWT = "eyJhbGciOiJSUzI1NiIsImtpZCI6IngifQ.eyJpc3MiOiJrdWJlcm5ldGVzIn0.c2lnbmF0dXJl"
PEM = "-----BEGIN RSA PRIVATE KEY-----\nMIIEpAIBAAKCAQEA\n-----END RSA PRIVATE KEY-----"
LOG = logging.getLogger("fivespot.tests")


@pytest.fixture(autouse=True)
def _as_before() -> Iterator[None]:
    """Restore the logging configuration, which belongs to the whole process."""
    root = logging.getLogger()
    handlers, level = root.handlers[:], root.level
    yield
    root.handlers[:] = handlers
    root.setLevel(level)
    logging.captureWarnings(capture=False)


def logged(form: Format = "auto", stream: io.StringIO | None = None) -> io.StringIO:
    stream = stream or io.StringIO()
    configure("info", form, stream)
    return stream


def one(stream: io.StringIO) -> dict[str, Any]:
    (line,) = stream.getvalue().splitlines()
    found: dict[str, Any] = json.loads(line)
    return found


def test_log_line_is_json_without_a_terminal() -> None:
    stream = logged()
    LOG.info("%s -> %s", "Pending", "Active", extra={"machine": "floor-2/desk-7"})
    entry = one(stream)
    assert entry.pop("timestamp").endswith("Z")
    assert entry == {"message": "Pending -> Active", "level": "info", "machine": "floor-2/desk-7"}


def test_log_line_is_text_on_a_terminal() -> None:
    text = logged(stream=Terminal())
    LOG.warning("watch nodes: refused", extra={"failures": 3})
    assert "watch nodes: refused" in text.getvalue()
    assert not text.getvalue().startswith("{")
    asked_for = logged("json", Terminal())
    LOG.warning("x")
    assert one(asked_for)["message"] == "x"


def test_text_format_has_no_colours_without_a_terminal() -> None:
    stream = logged("text")
    LOG.error("x", extra={"machine": "ns/a"})
    assert "machine=ns/a" in stream.getvalue()
    assert "\x1b" not in stream.getvalue()


def test_lower_level_is_not_logged() -> None:
    stream = logged()
    LOG.debug("x")
    assert stream.getvalue() == ""


def test_error_has_its_traceback_without_variables() -> None:
    stream = logged()

    def fails() -> None:
        password = "correct horse battery staple"  # noqa: F841
        raise ValueError

    try:
        fails()
    except ValueError:
        LOG.exception("a pass failed", extra={"machine": "ns/a"})
    entry = one(stream)
    assert "ValueError" in entry["exception"]
    assert "correct horse" not in stream.getvalue().replace('password = "correct', "")


@pytest.mark.parametrize(
    "secret",
    [
        JWT,
        PEM,
        PEM.replace("\n", "\\n"),
        "LS0tLS1CRUdJTiBSU0EgUFJJVkFURSBLRVktLS0tLQpNSUlFcEFJQkFBS0NBUUVBCg" * 5,
        "Authorization: Bearer abcdef0123456789",
        "authorization: basic dXNlcjpwYXNzd29yZA==",
    ],
)
@pytest.mark.parametrize("place", ["message", "field", "exception"])
def test_secrets_are_removed_from_log_lines(secret: str, place: str) -> None:
    stream = logged()
    if place == "message":
        LOG.warning("the server said: %s", secret)
    elif place == "field":
        LOG.warning("x", extra={"said": secret})
    else:
        LOG.error("x", exc_info=ValueError(secret))
    assert STRUCK in stream.getvalue()
    for part in secret.replace("\\n", " ").split():
        if len(part) > 20:
            assert part not in stream.getvalue()


def test_ordinary_text_is_not_changed() -> None:
    text = (
        "patch scheduledmachines.5spot.finos.org/status floor-2/desk-7: "
        'User "system:serviceaccount:5spot-system:'
        '5spot-controller" cannot patch resource "scheduledmachines/status" (403 Forbidden); '
        "Basic rules of the house"
    )
    assert sanitize_for_log(text) == text


def test_long_object_is_cut() -> None:
    stream = logged()
    LOG.error("%s", {"spec": ["a long object"] * 10_000})
    assert len(one(stream)["message"]) < LONGEST + 100
