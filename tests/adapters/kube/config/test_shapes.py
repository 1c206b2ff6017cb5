"""`5spot`, the node agent and the real kubectl reach the same server, as the same user, on the same way."""

import asyncio
import json
import os
import pty
import subprocess
from collections.abc import Awaitable, Callable
from contextlib import closing
from pathlib import Path

import pytest

from fivespot.adapters.kube.client.errors import ApiRequest
from fivespot.adapters.kube.client.resources import PODS
from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import ApiClient
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.core.errors import FivespotError
from tests.adapters.kube.config.bench import Bench, running_bench
from tests.adapters.kube.config.shapes import PLAIN, SHAPES, Shape, Z, config, plugin
from tests.cli.running import FIVESPOT
from tests.support.sizes import sized

Check = Callable[[Bench, Shape], Awaitable[None]]
Each = Callable[[dict[str, Shape], Check], None]


@pytest.fixture
def each(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, subtests: pytest.Subtests) -> Each:
    """Runs a check for each shape, with its files and environment."""
    monkeypatch.chdir(tmp_path)
    for name in list(os.environ):
        if name.upper().endswith("_PROXY") or name.startswith(("KUBE", "SSL_CERT")):
            monkeypatch.delenv(name)

    async def scenario(shapes: dict[str, Shape], check: Check) -> None:
        async with running_bench(tmp_path) as bench:
            for title, shape in shapes.items():
                with subtests.test(title), monkeypatch.context() as patch:
                    for name, value in bench.prepare(shape).items():
                        patch.setenv(name, value)
                    await check(bench, shape)

    return lambda shapes, check: asyncio.run(scenario(shapes, check))


async def ask_as_5spot(shape: Shape) -> None:
    flags = [flag.split("=") for flag in shape.flags]
    groups, last = tuple(value for name, value in flags if name == "--as-group"), dict(flags).get
    async with await ClusterAccess(
        last("--kubeconfig"), last("--context"), last("--as"), groups
    ).connect() as gateway:
        # A read would be retried for seconds after a refused certificate.
        await gateway.merge_patch(PODS, gateway.namespace, "p", {})


def ask_as_agent() -> None:
    access = find_access(None, ())
    with closing(ApiClient(lambda: access)) as client:
        client.request(ApiRequest("get", "pods"), PODS.path(access.context.namespace, "p"), json.load)


async def expect(bench: Bench, shape: Shape, asking: Awaitable[None]) -> object:
    """Check the result of a request, and return what the plugin was told."""
    error = ""
    try:
        await asking
    except FivespotError as refusal:
        error = str(refusal)
    request, told = bench.take()
    if shape.result.startswith("refused: "):
        assert shape.result.removeprefix("refused: ") in error
    else:
        assert (request, error) == (shape.result, "")
    return told


@pytest.mark.quick(0)
def test_both_commands_follow_the_table(each: Each) -> None:
    async def check(bench: Bench, shape: Shape) -> None:
        await expect(bench, shape, ask_as_5spot(shape))
        if shape.agent and not shape.flags:
            await expect(bench, shape, asyncio.to_thread(ask_as_agent))

    each(dict(list(SHAPES.items())[:: sized(3, 1)]), check)


@pytest.mark.ci(0)
@pytest.mark.slow
def test_kubectl_follows_the_table(each: Each, control_plane_programs: Path) -> None:
    async def check(bench: Bench, shape: Shape) -> None:
        command = [str(control_plane_programs / "kubectl"), "get", "pod", "p", "-o=name", *shape.flags]
        done = await asyncio.to_thread(subprocess.run, command, input=b"", capture_output=True, timeout=240)
        request, told = bench.take()
        assert ("refused" if done.returncode else request) == shape.result.partition(": ")[0], done.stderr
        if told:
            assert await expect(bench, shape, ask_as_5spot(shape)) == told

    each(SHAPES, check)


@pytest.mark.quick(0)
def test_context_without_a_user_is_anonymous(each: Each) -> None:
    """With TLS, kubectl asks for a password here."""

    async def check(bench: Bench, shape: Shape) -> None:
        await expect(bench, shape, ask_as_5spot(shape))

    each({"no user": Shape("a default", config(context={"user": ""}))}, check)


def test_running_command_ignores_use_context(each: Each) -> None:
    async def check(bench: Bench, _: Shape) -> None:
        async with await ClusterAccess().connect() as gateway:
            bench.prepare(Shape("", config(user={"token": "new"}, current="z"), Z))
            gateway._credentials.check_at_next_request()
            await gateway.get(PODS, "default", "p")
        assert bench.take()[0] == "a default Bearer new"

    each({"two contexts": Shape(PLAIN, config(), Z)}, check)


@pytest.mark.slow
def test_plugin_can_prompt_on_a_terminal(each: Each) -> None:
    async def check(bench: Bench, _: Shape) -> None:
        keyboard, terminal = pty.openpty()
        with os.fdopen(keyboard, "wb", 0) as keys, os.fdopen(terminal) as stdin:
            keys.write(b'{"token":"typed"}\n')
            command = [*FIVESPOT, "override", "desk-1", "off"]
            done = await asyncio.to_thread(
                subprocess.run, command, stdin=stdin, capture_output=True, timeout=240
            )
        assert done.stderr.startswith(b"Code?\nUsing context x, server https://127.0.0.1")
        assert '"interactive": true' in json.dumps(bench.take()[1])

    script = 'echo Code? >&2; read -r code; one/login "$$code"'
    each({"prompt": plugin("", command="sh", args=["-c", script], interactiveMode="IfAvailable")}, check)
