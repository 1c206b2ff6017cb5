"""The client waits for a slow login, and a command also for a server that throttles."""

import asyncio
import json
import signal
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import psutil
import pytest

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client import http
from fivespot.adapters.kube.client.errors import ApiError, LeadershipLost, Unavailable
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.adapters.kube.client.service_account import single_context
from fivespot.cli.shared.options.cluster import ClusterAccess
from tests.adapters.kube.scripted import Reply, Request, Scripted, scripted
from tests.cli.running import FIVESPOT
from tests.support.controlplane.waiting import eventually

V1 = "client.authentication.k8s.io/v1"
CONFIG_MAP = {"metadata": {"name": "a", "namespace": "ns", "resourceVersion": "2"}}


def access(folder: Path, server: Scripted, user: dict[str, Any]) -> ClusterAccess:
    path = folder / "kubeconfig"
    path.write_text(json.dumps(single_context({"server": server.url}, user)))
    return ClusterAccess(str(path))


class Login:
    """An exec plugin whose child process waits until the test calls `issue`."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        (folder / "runs").touch()
        child = "echo $$ >>runs; for _ in $(seq 12000); do [ -e issued ] && break; sleep 0.05; done"
        script = f"cd '{folder}'; sh -c '{child}' 2>&-; cat issued; rm issued"
        self.user = {
            "exec": {"apiVersion": V1, "command": "sh", "args": ["-c", script], "interactiveMode": "Never"}
        }

    def issue(self, **status: str) -> None:
        draft = self._folder / "draft"
        draft.write_text(json.dumps({"apiVersion": V1, "kind": "ExecCredential", "status": status}))
        draft.rename(self._folder / "issued")

    def runs(self) -> list[int]:
        return [int(pid) for pid in (self._folder / "runs").read_text().split()]

    def has_ended(self) -> bool:
        with suppress(psutil.NoSuchProcess):
            return psutil.Process(self.runs()[-1]).status() == psutil.STATUS_ZOMBIE
        return True


async def accept_new_token(request: Request, reply: Reply) -> None:
    if request.headers["authorization"] == "Bearer new":
        await reply.json(CONFIG_MAP)
    else:
        await reply.status(401, "Unauthorized")


@asynccontextmanager
async def logged_out(folder: Path, **status: str) -> AsyncIterator[tuple[Login, Gateway, Scripted]]:
    login = Login(folder)
    login.issue(token="old", **status)
    async with (
        asyncio.timeout(30),
        scripted(accept_new_token) as server,
        await access(folder, server, login.user).connect() as gateway,
    ):
        yield login, gateway, server


def patch(gateway: Gateway) -> asyncio.Task[Any]:
    return asyncio.create_task(gateway.merge_patch(CONFIG_MAPS, "ns", "a", {}))


async def abandon_a_login(login: Login, gateway: Gateway) -> None:
    """Cancel the request that has begun a login, and close its client, as a lost Lease does."""
    async with gateway.second_client() as client:
        request = patch(client)
        await eventually(lambda: len(login.runs()) == 2)
        await cancel_and_wait(request)


@pytest.mark.parametrize("expires", ["", "2020-01-01T00:00:00Z"], ids=["refused", "expired"])
def test_login_outlasts_its_request_and_is_shared(tmp_path: Path, expires: str) -> None:
    async def scenario() -> None:
        async with logged_out(tmp_path, expirationTimestamp=expires) as (login, gateway, server):
            gateway._credentials.check_at_next_request()
            await abandon_a_login(login, gateway)
            server.requests.clear()
            requests = [patch(gateway) for _ in range(3)]
            await eventually(lambda: len(server.requests) == 3)
            login.issue(token="new")
            await asyncio.gather(*requests)
            assert len(login.runs()) == 2

    asyncio.run(scenario())


def test_failure_of_an_abandoned_login_is_logged(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def scenario() -> None:
        async with logged_out(tmp_path) as (login, gateway, _):
            await abandon_a_login(login, gateway)
            login.issue()
            await eventually(lambda: "printed neither a token" in caplog.text)

    asyncio.run(scenario())


def test_failed_login_is_not_repeated_at_once(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with logged_out(tmp_path, expirationTimestamp="2020-01-01T00:00:00Z") as (login, gateway, _):
            gateway._credentials.check_at_next_request()
            for _ in range(2):
                login.issue()
                with pytest.raises(ApiError):
                    await patch(gateway)
            assert len(login.runs()) == 2

    asyncio.run(scenario())


def test_write_is_fenced_again_after_a_login(tmp_path: Path) -> None:
    def not_leading() -> float:
        raise LeadershipLost("another process leads")

    async def scenario() -> None:
        async with logged_out(tmp_path) as (login, gateway, server), gateway.second_client() as client:
            request = patch(client)
            await eventually(lambda: len(login.runs()) == 2)
            client.fence = not_leading
            login.issue(token="new")
            with pytest.raises(LeadershipLost):
                await request
            assert len(server.requests) == 1

    asyncio.run(scenario())


def test_close_ends_a_request_from_before_a_login(tmp_path: Path) -> None:
    async def hold_one(request: Request, reply: Reply) -> None:
        if request.path.endswith("/held"):
            await asyncio.Event().wait()
        await accept_new_token(request, reply)

    async def scenario() -> None:
        login = Login(tmp_path)
        login.issue(token="old")
        async with scripted(hold_one) as server:
            async with await access(tmp_path, server, login.user).connect() as gateway:
                held = asyncio.create_task(gateway.merge_patch(CONFIG_MAPS, "ns", "held", {}))
                await eventually(lambda: server.requests)
                login.issue(token="new")
                await patch(gateway)
            await eventually(held.done)
            assert isinstance(held.exception(), Unavailable)

    asyncio.run(scenario())


def test_close_ends_a_login(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with logged_out(tmp_path) as (login, gateway, _):
            await abandon_a_login(login, gateway)
        await eventually(login.has_ended)

    asyncio.run(scenario())


def test_only_a_controller_times_out_during_a_login(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(http, "REQUEST_TIMEOUT", 0.1)

    async def scenario() -> None:
        async with logged_out(tmp_path) as (login, command, _), command.second_client() as controller:
            request = patch(command)
            with pytest.raises(Unavailable):
                await patch(controller)
            login.issue(token="new")
            assert await request == CONFIG_MAP

    asyncio.run(scenario())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "number", "status"), [("controller run", signal.SIGTERM, 0), ("status", signal.SIGINT, 130)]
)
def test_signal_ends_the_first_login(tmp_path: Path, command: str, number: int, status: int) -> None:
    async def scenario() -> None:
        login = Login(tmp_path)
        log = tmp_path / "log"
        async with scripted(accept_new_token) as server:
            option = f"--kubeconfig={access(tmp_path, server, login.user).kubeconfig}"
            with log.open("w") as file:
                process = await asyncio.create_subprocess_exec(
                    *FIVESPOT, *command.split(), option, stderr=file
                )
            try:
                await eventually(login.runs)
                if command == "controller run":
                    await eventually(lambda: "waiting for the kubeconfig's exec plugin sh" in log.read_text())
                process.send_signal(number)
                assert await asyncio.wait_for(process.wait(), 20) == status
                await eventually(login.has_ended)
                assert "Traceback" not in log.read_text()
            finally:
                with suppress(ProcessLookupError):
                    process.kill()
                await process.wait()

    asyncio.run(scenario())


BUDGET = {"kind": "Status", "details": {"causes": [{"reason": "DisruptionBudget"}]}}


def test_command_repeats_only_throttled_requests(tmp_path: Path, subtests: pytest.Subtests) -> None:
    async def tries(send: Callable[[Gateway], Any], code: int, header: str, body: object, times: int) -> int:
        async def refuse(_: Request, reply: Reply) -> None:
            if len(server.requests) > times:
                await reply.json(CONFIG_MAP)
            else:
                await reply.json(body, code, **({"Retry_After": header} if header else {}))

        async with scripted(refuse) as server, await access(tmp_path, server, {}).connect() as gateway:
            with suppress(ApiError):
                await send(gateway)
        return len(server.requests)

    async def patch_as_controller(gateway: Gateway) -> None:
        async with gateway.second_client() as client:
            await patch(client)

    for name, *case, expected in (
        ("patch", patch, 429, "0.001", {}, 99, 11),
        ("delete", lambda it: it.delete(CONFIG_MAPS, "ns", "a"), 429, "0.001", {}, 1, 2),
        ("get", lambda it: it.get(CONFIG_MAPS, "ns", "a"), 429, "0.001", {}, 99, 11),
        ("no header", patch, 429, "", {}, 1, 2),
        ("malformed header", patch, 429, "soon", {}, 1, 2),
        ("huge header", patch, 429, "86400", {}, 1, 1),
        ("budget", patch, 429, "0.001", BUDGET, 1, 1),
        ("unknown outcome", patch, 504, "0.001", {}, 1, 1),
        ("controller", patch_as_controller, 429, "0.001", {}, 1, 1),
    ):
        with subtests.test(name):
            assert asyncio.run(tries(*case)) == expected
