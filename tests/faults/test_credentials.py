"""Credentials that are replaced while a gateway runs. It uses the new ones, and open streams continue."""

import asyncio
import json
import ssl
from base64 import b64encode
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing, asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import pytest

from fivespot.adapters.kube.client.errors import LeadershipLost, Unauthorized
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.adapters.kube.runtime.manager import Process
from fivespot.cli.sandbox.apiserver.certs import Credential
from fivespot.cli.shared import process
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.options.process import ProcessOptions
from tests.adapters.kube.scripted import Reply, Request, Scripted, scripted, server_tls
from tests.support.certs import CertificateAuthority
from tests.support.site.scenario import NAMESPACE, run

CONFIG_MAP = {"metadata": {"name": "a", "namespace": NAMESPACE, "resourceVersion": "2"}}


class Server:
    """Identifies its callers by certificate or token. Its stream sends an event for each entry in `news`.

    Attributes:
        wanted: the only user whose requests are accepted. None accepts all users.
        callers: the users of all requests, in order.
        news: one entry for each event that the stream shall send.
        closed: set when the connection of the stream has ended.
    """

    def __init__(self) -> None:
        self.wanted: str | None = "old"
        self.callers: list[str] = []
        self.news: asyncio.Queue[None] = asyncio.Queue()
        self.watching = asyncio.Event()
        self.closed = asyncio.Event()

    async def __call__(self, request: Request, reply: Reply) -> None:
        caller = self._caller(request, reply)
        self.callers.append(caller)
        if self.wanted not in (caller, None):
            await reply.status(401, "Unauthorized")
        elif "watch" in request.query:
            await self._stream(reply)
        else:
            await reply.json(CONFIG_MAP)

    def _caller(self, request: Request, reply: Reply) -> str:
        token = request.headers.get("authorization", "").removeprefix("Bearer ")
        return reply.client_name or token

    async def _stream(self, reply: Reply) -> None:
        await reply.begin()
        self.watching.set()
        try:
            while True:
                await self.news.get()
                await reply.event("MODIFIED", CONFIG_MAP)
        finally:
            self.closed.set()


class Files:
    """A kubeconfig and its files. Tests replace them by renaming, like programs that renew certificates."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.authority = CertificateAuthority()
        self.kubeconfig = folder / "kubeconfig"

    def put(self, name: str, content: bytes) -> None:
        new = self.folder / f"{name}.new"
        new.write_bytes(content)
        new.rename(self.folder / name)

    def certificate(self, user: str) -> None:
        """Replace the client's certificate and key."""
        credential = self.authority.client(user)
        self.put("client.crt", credential.certificate)
        self.put("client.key", credential.key)

    def config(self, url: str, user: dict[str, Any]) -> bytes:
        """Return a kubeconfig for a server and a user."""
        self.put("ca.crt", self.authority.certificate)
        content = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "c", "cluster": {"server": url, "certificate-authority": "ca.crt"}}],
            "users": [{"name": "u", "user": user}],
            "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
            "current-context": "x",
        }
        return json.dumps(content).encode()

    def tls(self) -> ssl.SSLContext:
        """Return the TLS context of a server that asks for client certificates."""
        return server_tls(self.authority.server(), self.authority.certificate)


NAMED = {"client-certificate": "client.crt", "client-key": "client.key"}


def inline(credential: Credential) -> dict[str, str]:
    return {
        "client-certificate-data": b64encode(credential.certificate).decode(),
        "client-key-data": b64encode(credential.key).decode(),
    }


@asynccontextmanager
async def connected(
    folder: Path, user: Callable[[Files], dict[str, Any]] = lambda _: NAMED
) -> AsyncIterator[tuple[Server, Files, Gateway, Scripted]]:
    serving, files = Server(), Files(folder)
    files.certificate("old")
    async with scripted(serving, files.tls()) as server:
        files.put("kubeconfig", files.config(server.url, user(files)))
        async with await Gateway.connect(kubeconfig=files.kubeconfig) as gateway:
            yield serving, files, gateway, server


async def get(gateway: Gateway) -> None:
    await gateway.get(CONFIG_MAPS, NAMESPACE, "a")


async def refused(gateway: Gateway) -> None:
    with pytest.raises(Unauthorized):
        await get(gateway)


@asynccontextmanager
async def an_open_stream(serving: Server, gateway: Gateway) -> AsyncIterator[Callable[[], Any]]:
    """Open a stream, and yield a function that waits for its next event."""
    stream = gateway.watch(CONFIG_MAPS, NAMESPACE, resource_version="1", timeout_seconds=60)
    async with aclosing(stream):
        first = asyncio.ensure_future(anext(stream))
        await serving.watching.wait()
        serving.news.put_nowait(None)
        assert (await first).type == "MODIFIED"

        async def following() -> None:
            serving.news.put_nowait(None)
            await anext(stream)

        yield following


@pytest.mark.quick(0)
def test_replaced_certificate_is_used_after_a_refusal(
    tmp_path: Path,
) -> None:
    async def scenario() -> None:
        async with (
            connected(tmp_path) as (serving, files, gateway, _),
            an_open_stream(serving, gateway) as next_event,
        ):
            await get(gateway)
            files.certificate("new")
            serving.wanted = "new"
            await refused(gateway)
            await get(gateway)
            await next_event()
            await get(gateway)
            assert serving.callers[-3:] == ["old", "new", "new"]
            assert not serving.closed.is_set()

    run(scenario())


@pytest.mark.quick(0)
def test_old_connection_ends_with_its_last_watch(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with connected(tmp_path) as (serving, files, gateway, _):
            old = gateway._connection._session
            async with an_open_stream(serving, gateway) as next_event:
                files.certificate("new")
                serving.wanted = "new"
                await refused(gateway)
                await get(gateway)
                await next_event()
                assert not old.closed
            assert old.closed
            await get(gateway)
            assert serving.callers[-1] == "new"

    run(scenario())


@pytest.mark.slow
def test_replaced_certificate_is_used_without_a_refusal(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with connected(tmp_path) as (serving, files, gateway, _):
            serving.wanted = None
            await get(gateway)
            files.certificate("new")
            # The gateway reads its files every ten seconds.
            while serving.callers[-1] != "new":
                await asyncio.sleep(0.1)
                await get(gateway)

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.parametrize("name", ["client.crt", "client.key", "kubeconfig", "ca.crt"])
@pytest.mark.parametrize("share", [0.0, 0.5], ids=["empty", "half"])
def test_half_written_file_keeps_the_earlier_credentials(tmp_path: Path, name: str, share: float) -> None:
    async def scenario() -> None:
        async with (
            connected(tmp_path) as (serving, files, gateway, _),
            an_open_stream(serving, gateway) as next_event,
        ):
            files.certificate("new")
            whole = (tmp_path / name).read_bytes()
            files.put(name, whole[: int(len(whole) * share)])
            serving.wanted = "new"
            await refused(gateway)
            await refused(gateway)
            serving.wanted = "old"
            await get(gateway)
            assert set(serving.callers) == {"old"}
            await next_event()
            files.put(name, whole)
            serving.wanted = "new"
            await refused(gateway)
            await get(gateway)
            await next_event()

    run(scenario())


def test_certificate_without_its_key_keeps_the_earlier_one(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with connected(tmp_path) as (serving, files, gateway, _):
            credential = files.authority.client("new")
            files.put("client.crt", credential.certificate)
            serving.wanted = "new"
            await refused(gateway)
            await refused(gateway)
            files.put("client.key", credential.key)
            await get(gateway)

    run(scenario())


@pytest.mark.quick(0)
def test_missing_kubeconfig_keeps_the_earlier_credentials(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with connected(tmp_path) as (serving, files, gateway, _):
            whole = files.kubeconfig.read_bytes()
            files.kubeconfig.unlink()
            serving.wanted = "nobody"
            await refused(gateway)
            serving.wanted = "old"
            await get(gateway)
            files.certificate("new")
            files.put("kubeconfig", whole)
            serving.wanted = "new"
            await refused(gateway)
            await get(gateway)

    run(scenario())


@pytest.mark.quick(0)
def test_replaced_inline_kubeconfig_is_used(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with (
            connected(tmp_path, lambda files: inline(files.authority.client("old"))) as found,
            an_open_stream(found[0], found[2]) as next_event,
        ):
            serving, files, gateway, server = found
            files.put("kubeconfig", files.config(server.url, inline(files.authority.client("new"))))
            serving.wanted = "new"
            await refused(gateway)
            await get(gateway)
            files.put("kubeconfig", files.config(server.url, {"token": "newest"}))
            serving.wanted = "newest"
            await refused(gateway)
            await get(gateway)
            await next_event()

    run(scenario())


def plugin(command: str, *arguments: str) -> dict[str, Any]:
    api = "client.authentication.k8s.io/v1"
    return {
        "exec": {"apiVersion": api, "command": command, "args": list(arguments), "interactiveMode": "Never"}
    }


def given(**status: str) -> bytes:
    credential = {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": status}
    return json.dumps(credential).encode()


def issued(files: Files, user: str) -> bytes:
    credential = files.authority.client(user)
    return given(clientCertificateData=credential.certificate.decode(), clientKeyData=credential.key.decode())


def test_new_certificate_of_an_exec_plugin_is_used(tmp_path: Path) -> None:
    def user(files: Files) -> dict[str, Any]:
        files.put("credential", issued(files, "old"))
        return plugin("cat", str(tmp_path / "credential"))

    async def scenario() -> None:
        async with (
            connected(tmp_path, user) as (serving, files, gateway, _),
            an_open_stream(serving, gateway) as next_event,
        ):
            await get(gateway)
            files.put("credential", issued(files, "new"))
            serving.wanted = "new"
            await get(gateway)
            await next_event()

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.parametrize("nonsense", [None, b"", b"{", b"[]", b'{"status": {}}'])
def test_failing_exec_plugin_keeps_the_earlier_credentials(tmp_path: Path, nonsense: bytes | None) -> None:
    def user(files: Files) -> dict[str, Any]:
        files.put("credential", given(token="old"))
        return plugin("cat", str(tmp_path / "credential"))

    async def scenario() -> None:
        async with connected(tmp_path, user) as (serving, files, gateway, _):
            await get(gateway)
            if nonsense is None:
                (tmp_path / "credential").unlink()
            else:
                files.put("credential", nonsense)
            serving.wanted = "new"
            await refused(gateway)
            serving.wanted = "old"
            await get(gateway)
            files.put("credential", given(token="new"))
            serving.wanted = "new"
            await get(gateway)

    run(scenario())


def test_kubeconfig_replaced_during_a_read_is_read_again(tmp_path: Path) -> None:
    """The plugin runs for a while, and another program replaces the kubeconfig in that time."""

    def user(files: Files) -> dict[str, Any]:
        files.put("credential", given(token="old"))
        script = (
            f'cat "{tmp_path}/credential"; '
            f'[ ! -e "{tmp_path}/next" ] || mv "{tmp_path}/next" "{files.kubeconfig}"'
        )
        return plugin("sh", "-c", script)

    async def scenario() -> None:
        serving, elsewhere, files = Server(), Server(), Files(tmp_path)
        elsewhere.wanted = "new"
        async with scripted(serving, files.tls()) as server, scripted(elsewhere, files.tls()) as moved:
            files.put("kubeconfig", files.config(server.url, user(files)))
            files.put("next", files.config(moved.url, {"token": "new"}))
            async with await Gateway.connect(kubeconfig=files.kubeconfig) as gateway:
                await get(gateway)
                serving.wanted = "nobody"
                await refused(gateway)
                await get(gateway)
                assert elsewhere.callers == ["new"]

    run(scenario())


ACTING = {
    "as": "system:serviceaccount:ns:somebody",
    "as-uid": "u-1",
    "as-groups": ["one", "two"],
    "as-user-extra": {"example.com/reason": ["for a test"]},
}


def test_impersonation_is_kept_after_a_renewal(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with connected(tmp_path, lambda _: NAMED | ACTING) as (serving, files, gateway, server):
            await get(gateway)
            files.certificate("new")
            serving.wanted = "new"
            await refused(gateway)
            await get(gateway)
            async with an_open_stream(serving, gateway):
                pass
            assert len(server.requests) == 4
            for request in server.requests:
                assert request.headers["impersonate-user"] == "system:serviceaccount:ns:somebody"
                assert request.headers["impersonate-uid"] == "u-1"
                assert request.headers["impersonate-group"] == "one,two"
                assert request.headers["impersonate-extra-example.com%2freason"] == "for a test"

    run(scenario())


def test_impersonated_user_may_have_any_name(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with connected(
            tmp_path, lambda _: NAMED | {"as": "J\u00f6rg", "as-groups": ["\u20ac"]}
        ) as found:
            await get(found[2])
            headers = found[3].requests[0].headers
            assert (headers["impersonate-user"], headers["impersonate-group"]) == ("J\u00f6rg", "\u20ac")

    run(scenario())


@pytest.mark.quick(0)
def test_gateway_closed_during_a_renewal_leaves_nothing_open(
    tmp_path: Path,
) -> None:
    def user(files: Files) -> dict[str, Any]:
        files.put("credential", given(token="old"))
        files.put("quick", b"")
        script = (
            f'[ -e "{tmp_path}/quick" ] || {{ touch "{tmp_path}/begun"; sleep 0.3; }}; '
            f'cat "{tmp_path}/credential"'
        )
        return plugin("sh", "-c", script)

    async def scenario() -> None:
        async with connected(tmp_path, user) as (_, files, gateway, _):
            await get(gateway)
            (tmp_path / "quick").unlink()
            files.put("kubeconfig", files.kubeconfig.read_bytes())
            gateway._credentials.check_at_next_request()
            asking = asyncio.ensure_future(get(gateway))
            while not (tmp_path / "begun").exists():  # noqa: ASYNC110 - wait for another process
                await asyncio.sleep(0.001)
            await gateway.close()
            await asyncio.gather(asking, return_exceptions=True)
            assert gateway._connection._session.closed
            assert isinstance(asking.exception(), Exception)

    run(scenario())


def _token_file(files: Files, user: str) -> dict[str, Any]:
    files.put("token", user.encode())
    return {"tokenFile": "token"}


def _certificate_files(files: Files, user: str) -> dict[str, Any]:
    files.certificate(user)
    return NAMED


def _plugin_with(files: Files, credential: bytes) -> dict[str, Any]:
    files.put("credential", credential)
    return plugin("cat", str(files.folder / "credential"))


KINDS: dict[str, Callable[[Files, str], dict[str, Any]]] = {
    "token": lambda _, user: {"token": user},
    "token file": _token_file,
    "certificate": lambda files, user: inline(files.authority.client(user)),
    "certificate files": _certificate_files,
    "token of a plugin": lambda files, user: _plugin_with(files, given(token=user)),
    "certificate of a plugin": lambda files, user: _plugin_with(files, issued(files, user)),
}
"""Each one writes the credential of a user, and returns its entry for the kubeconfig."""


@pytest.mark.quick(1)
@pytest.mark.parametrize("renewed", ["before the restart", "after the restart"])
@pytest.mark.parametrize("kind", KINDS)
def test_restart_after_a_lost_lease_uses_the_renewed_credential(
    tmp_path: Path, kind: str, renewed: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(process, "_RESTART_SECONDS", 0.01)
    monkeypatch.setattr(process, "_RETRY_SECONDS", 0.01)
    serving, files = Server(), Files(tmp_path)
    runs: list[str] = []
    entries: list[dict[str, Any]] = []

    def log_in(url: str, user: str) -> None:
        """Write only the file that has the credential, as a renewal does."""
        entries.append(KINDS[kind](files, user))
        if entries[-1] not in entries[:-1]:
            files.put("kubeconfig", files.config(url, entries[-1]))

    async def scenario() -> None:
        async with scripted(serving, files.tls()) as server:

            async def renew_when_refused() -> None:
                refusals = len(serving.callers) + 4
                while renewed == "after the restart" and len(serving.callers) < refusals:  # noqa: ASYNC110
                    await asyncio.sleep(0.001)
                log_in(server.url, "new")

            async def lead(running: Process) -> None:
                runs.append(serving.callers[-1])
                if len(runs) > 1:
                    return
                serving.wanted = "new"
                renewal = group.create_task(renew_when_refused())
                if renewed == "before the restart":
                    await renewal
                    with suppress(Unauthorized):
                        await get(running.gateway)
                    await get(running.gateway)
                raise LeadershipLost("the Lease is lost")

            log_in(server.url, "old")
            async with asyncio.timeout(20), asyncio.TaskGroup() as group:
                await process._run_until_signal(lead, _options(files.kubeconfig), None, restart=True)

    run(scenario())
    assert runs == ["old", "new"]
    assert serving.callers == sorted(serving.callers, reverse=True), "it has gone back to the old one"


def _options(kubeconfig: Path) -> ProcessOptions:
    cluster = ClusterAccess(kubeconfig=str(kubeconfig))
    return ProcessOptions(
        cluster=cluster,
        log_level="info",
        log_format="text",
        metrics_port=None,
        health_port=None,
        bind_address="",
    )
