"""The client against small HTTP servers that answer with faults. A real Prometheus answers in tests/live."""

import asyncio
import socket
from pathlib import Path
from typing import Any

import pytest

from fivespot.adapters.prometheus.client import Prometheus
from fivespot.cli.sandbox.apiserver.certs import CertificateAuthority
from fivespot.core.provider.query import QueryError, QueryResult
from tests.adapters.kube.scripted import Handler, Reply, Request, scripted, server_tls
from tests.adapters.prometheus.answers import answer_true


async def result_from(url: str, **options: Any) -> QueryResult:
    async with Prometheus(url, **options) as prometheus:
        try:
            return QueryResult(await prometheus.query("up > 0 and é"))
        except QueryError as error:
            return error.result


def result_of(handler: Handler) -> QueryResult:
    """Return the result of a query that this handler answers."""

    async def scenario() -> QueryResult:
        async with scripted(handler) as server:
            return await result_from(server.url)

    return asyncio.run(scenario())


@pytest.mark.parametrize("slash", ["", "/"])
def test_query_is_posted_below_the_path_of_the_url(slash: str) -> None:
    async def scenario() -> None:
        async with scripted(answer_true) as server:
            assert await result_from(f"{server.url}/prometheus{slash}") == QueryResult(True)
            (request,) = server.requests
            assert (request.method, request.path) == ("POST", "/prometheus/api/v1/query")
            assert request.body == b"query=up+%3E+0+and+%C3%A9"
            assert "authorization" not in request.headers
            assert "x-scope-orgid" not in request.headers

    asyncio.run(scenario())


@pytest.mark.parametrize(
    ("status", "body", "text"),
    [
        (
            400,
            '{"status": "error", "errorType": "bad_data", "error": "parse error"}',
            "bad_data: parse error",
        ),
        (503, '{"status": "error", "errorType": "timeout", "error": "slow"}', "timeout: slow"),
        (200, "<html>", "answered HTTP 200, but not as Prometheus does"),
        pytest.param(200, "[" * 500_000, "but not as Prometheus does", id="too deep"),
        (404, "", "answered HTTP 404, but not as Prometheus does"),
        (502, '{"status": "down"}', "answered HTTP 502, but not as Prometheus does"),
        (401, "", "answered HTTP 401; check --prometheus-token-file"),
    ],
)
def test_answer_without_result_is_a_failure(status: int, body: str, text: str) -> None:
    async def handler(_: Request, reply: Reply) -> None:
        await reply.text(body, status)

    result = result_of(handler)
    assert (result.active, result.reason) == (None, "QueryFailed")
    assert text in result.text


def test_tenant_is_sent_in_the_header_of_mimir() -> None:
    async def scenario() -> None:
        async with scripted(answer_true) as server:
            await result_from(server.url, tenant="team-a|team-b")
            assert server.requests[0].headers["x-scope-orgid"] == "team-a|team-b"

    asyncio.run(scenario())


def test_redirect_is_not_followed() -> None:
    async def handler(request: Request, reply: Reply) -> None:
        assert request.path == "/api/v1/query"
        await reply.text("", 308, Location="/elsewhere")

    assert "answered HTTP 308" in result_of(handler).message


def test_endless_answer_is_cut_off() -> None:
    async def handler(_: Request, reply: Reply) -> None:
        await reply.begin()
        while True:
            await reply.chunk(b"x" * 65536)

    assert "larger than 1048576 bytes" in result_of(handler).message


def test_broken_connection_is_a_failure() -> None:
    async def handler(_: Request, reply: Reply) -> None:
        reply.cut()

    assert "no answer from http://127.0.0.1" in result_of(handler).message


def test_refused_connection_is_a_failure() -> None:
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        result = asyncio.run(result_from(f"http://127.0.0.1:{reserved.getsockname()[1]}"))
    assert "Connect call failed" in result.text


def test_changed_ca_file_is_used_for_the_next_query(tmp_path: Path) -> None:
    authority, ca = CertificateAuthority(), tmp_path / "ca.crt"
    ca.write_bytes(CertificateAuthority().certificate)

    async def scenario() -> None:
        async with (
            scripted(answer_true, server_tls(authority.server(), authority.certificate)) as server,
            Prometheus(server.url, ca_file=ca) as prometheus,
        ):
            with pytest.raises(QueryError, match=r"not trusted; check --prometheus-ca-file"):
                await prometheus.query("up")
            ca.write_bytes(authority.certificate)
            assert await prometheus.query("up")
            ca.write_text("")
            with pytest.raises(QueryError, match=r"ca\.crt is not a readable PEM file"):
                await prometheus.query("up")
            assert len(server.requests) == 1

    asyncio.run(scenario())


def test_changed_token_file_is_used_for_the_next_query(tmp_path: Path) -> None:
    token = tmp_path / "token"

    async def scenario() -> None:
        async with scripted(answer_true) as server, Prometheus(server.url, token_file=token) as prometheus:
            with pytest.raises(QueryError, match=r"token cannot be read"):
                await prometheus.query("up")
            for text in ("first\n", "second"):
                token.write_text(text)
                await prometheus.query("up")
            sent: list[Any] = [request.headers["authorization"] for request in server.requests]
            assert sent == ["Bearer first", "Bearer second"]

    asyncio.run(scenario())


@pytest.mark.parametrize(("option", "words"), [("token_file", "is empty"), ("ca_file", "not a readable PEM")])
def test_empty_file_is_refused_at_the_first_query(tmp_path: Path, option: str, words: str) -> None:
    (empty := tmp_path / "empty").touch()

    async def scenario() -> None:
        async with scripted(answer_true) as server:
            assert words in (await result_from(server.url, **{option: empty})).text
            assert not server.requests

    asyncio.run(scenario())


@pytest.mark.parametrize("content", ["geh\neim", "geheimé", "geh\x00eim"])
def test_malformed_token_is_refused_and_not_shown(tmp_path: Path, content: str) -> None:
    token = tmp_path / "token"
    token.write_text(content)

    async def scenario() -> None:
        async with scripted(answer_true) as server:
            message = (await result_from(server.url, token_file=token)).text
            assert message == f"--prometheus-token-file {token} contains more than a token"
            assert not server.requests

    asyncio.run(scenario())
