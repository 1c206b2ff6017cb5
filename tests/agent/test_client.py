"""The agent's connection, and what a failed call becomes."""

import asyncio
import functools
import io
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import attrs
import pytest

from fivespot.adapters.kube.client.errors import ApiError, Conflict, Unavailable
from fivespot.agent.daemon.effects.node import call_node
from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import NodeClient, _node
from fivespot.core.agent.actions import ReadNode
from fivespot.core.agent.events import CallFailure
from fivespot.core.agent.node import NodeState
from fivespot.core.names import AGENT_HEARTBEAT, KEPT_UNTIL_ANNOTATION
from fivespot.core.protocol.heartbeat import Heartbeat
from fivespot.core.times.instant import format_instant
from tests.agent.asking import MORNING
from tests.agent.kubeconfigs import kubeconfig
from tests.agent.nodes import Scene, close, lend, run
from tests.support.faultyapi.faults import Answer


@contextmanager
def answering(folder: Path, response: bytes):
    """Yield a client whose server sends these bytes once, and the future of the request."""

    def respond() -> bytes:
        with server.accept()[0] as connection:
            request = connection.recv(65536)
            connection.sendall(response)
        return request

    with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor() as pool:
        config = kubeconfig(folder / "config", f"http://127.0.0.1:{server.getsockname()[1]}")
        yield NodeClient("desk-7", functools.partial(find_access, config)), pool.submit(respond)


def test_only_a_failure_opens_a_new_connection(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        def socket_after_read() -> object:
            with suppress(ApiError):
                client.read()
            return client._connection and client._connection.sock

        with closing(NodeClient("desk-7", functools.partial(find_access, str(scene.kubeconfig)))) as client:
            first = await asyncio.to_thread(socket_after_read)
            scene.api.faults.add(Answer(409, "Conflict"))
            assert await asyncio.to_thread(socket_after_read) is first
            assert first.gettimeout() == 1, "after a suspend, an open connection is dead"
            scene.api.faults.add(Answer(401))
            assert (await asyncio.to_thread(socket_after_read), first.fileno()) == (None, -1)
            await asyncio.to_thread(client.patch, {"metadata": {"labels": {"a": "b"}}})
            assert client._connection.sock.gettimeout() > 30, "a webhook may take that long"

    run(story, tmp_path)


def test_missing_credentials_are_no_deleted_node(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.kubeconfig.unlink()
        await scene.sync()
        scene.stepped.check()
        assert ("kubeconfig cannot be read" in scene.stepped.loan.why_no_node, scene.stepped.exits) == (
            True,
            [],
        )

    run(story, tmp_path, while_labelled=True)


def test_late_request_has_the_time_of_its_match(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        lend(scene, 7200)
        scene.clock.now -= timedelta(hours=1)
        scene.stepped.submit("process-match: java")
        scene.clock.advance(3600)
        await scene.sync()
        assert scene.stepped.loan.overdue_request_at == scene.stepped.loan.match.at.replace(microsecond=0)

    run(story, tmp_path)


def test_node_is_read_with_the_time_of_its_server() -> None:
    response = io.BytesIO(b'{"metadata": {"uid": "u", "resourceVersion": "1"}}')
    response.headers = {"Date": "Tue, 01 Jan 2999 00:00:00 GMT"}
    assert _node(response).clock_skew > timedelta(days=365)


@pytest.mark.parametrize("is_plain", [False, True])
def test_changed_node_refuses_what_depends_on_its_loan(tmp_path: Path, is_plain: bool) -> None:
    def try_writes(client: NodeClient, node: NodeState) -> None:
        now = datetime.now(UTC)
        for write, value in (
            (client.request_reclaim, "java"),
            (client.write_kept_until, MORNING),
            (client.renew_heartbeat, Heartbeat(digest="a")),
        ):
            with suppress(Conflict):
                write(node, value, now)

    async def story(scene: Scene) -> None:
        if is_plain:
            close(scene)
        await scene.sync()
        scene.change()
        with closing(NodeClient("desk-7", functools.partial(find_access, str(scene.kubeconfig)))) as client:
            await asyncio.to_thread(try_writes, client, scene.stepped.state.node)
        assert set(scene.annotations()) == (set() if is_plain else {AGENT_HEARTBEAT})

    run(story, tmp_path)


def test_end_of_a_keep_follows_a_set_clock(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        end = scene.clock.now.replace(microsecond=500_000) + timedelta(hours=3)
        scene.clock.now -= timedelta(days=1)
        scene.stepped.keep(end - timedelta(days=1))
        scene.clock.now += timedelta(days=1)
        await scene.sync()
        assert scene.annotations()[KEPT_UNTIL_ANNOTATION] == format_instant(end.replace(microsecond=0))

    run(story, tmp_path)


def test_each_status_becomes_its_kind_of_failure(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        with closing(NodeClient("desk-7", functools.partial(find_access, str(scene.kubeconfig)))) as client:
            for status, reason, failure in (
                (409, "Conflict", CallFailure.CONFLICT),
                (403, "Forbidden", CallFailure.REFUSED),
                (422, "Invalid", CallFailure.REFUSED),
                (500, "InternalError", CallFailure.OTHER),
            ):
                scene.api.faults.add(Answer(status, reason))
                assert (await asyncio.to_thread(call_node, client, ReadNode())).failure is failure

    run(story, tmp_path)


@pytest.mark.parametrize(
    "response",
    [
        b"",
        b"no HTTP\r\n",
        *(b"HTTP/1.0 200 OK\r\n\r\n" + it for it in (b"<html>", b"{}", b"[]", b'{"metadata": 1}')),
    ],
)
def test_response_that_is_no_node_is_an_outage(tmp_path: Path, response: bytes) -> None:
    with (
        answering(tmp_path, response) as (client, _),
        pytest.raises(Unavailable, match=r"http://127\.0\.0\.1"),
    ):
        client.read()


@pytest.mark.parametrize("dry_run", [False, True])
def test_only_a_dry_run_says_so(tmp_path: Path, dry_run: bool) -> None:
    with answering(tmp_path, b"") as (client, request), suppress(Unavailable):
        client.patch({}, dry_run=dry_run)
    assert (b"dryRun=All" in request.result()) is dry_run


@pytest.mark.parametrize("status", [403, 404])
@pytest.mark.parametrize("kubelet", ["desk-07", "desk-7", ""])
def test_name_unlike_the_kubelets_is_a_likely_typo(tmp_path: Path, kubelet: str, status: int) -> None:
    response = b'HTTP/1.0 %d\r\n\r\ncannot get resource "nodes"' % status
    with answering(tmp_path, response):
        access = attrs.evolve(find_access(str(tmp_path / "config")), node_name=kubelet)
        with closing(NodeClient("desk-7", lambda: access)) as client, pytest.raises(ApiError) as error:
            client.read()
    is_typo = kubelet == "desk-07"
    assert ("--node-name desk-7 is a typo, write desk-07" in str(error.value)) == is_typo
    assert ("ClusterRole" in str(error.value)) == (status == 403 and not is_typo)
