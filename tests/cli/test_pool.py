"""`5spot pool`, and what `5spot uninstall` does with the pool."""

import asyncio
import json
from datetime import UTC, datetime, timedelta

import pytest

from fivespot.core.api.machine_status import HostSize
from fivespot.core.pool.config_map import data_of
from fivespot.core.pool.count import pool_of
from fivespot.core.pool.offers import Offer
from tests.cli.running import run
from tests.support import builders, pools
from tests.support.command_server import command_server
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import site

NEXT_YEAR = datetime(datetime.now(UTC).year + 1, 7, 1, 17, tzinfo=UTC)


def starting(at):
    size = HostSize(millicores=8000, memory_bytes=2**35)
    return data_of(pool_of([], [Offer(("", "a"), "", size, False, at)], at - timedelta(hours=1)))


def publish(server, data):
    namespace, name = pools.KEY
    if not server.world.namespace(namespace):
        server.create("v1", "namespaces", {"metadata": {"name": namespace}})
    server.create("v1", "configmaps", {"metadata": {"name": name}, "data": data}, namespace)


async def run_on(server, folder, *arguments):
    (folder / "kubeconfig").write_text(server.kubeconfig())
    return await asyncio.to_thread(run, *arguments, "--kubeconfig", folder / "kubeconfig")


@pytest.fixture
def pool(tmp_path):
    def show(data, *options):
        with command_server(tmp_path / "kubeconfig") as server:
            if data is not None:
                publish(server, data)
            return run("pool", *options, "--kubeconfig", tmp_path / "kubeconfig")

    return show


def test_pool_is_shown_in_the_readers_zone(pool):
    assert pool(starting(NEXT_YEAR), "--display-tz", "Europe/Berlin").out.splitlines()[:2] == [
        "Now: no host is lent.",
        f"From {NEXT_YEAR:%a 01 Jul %Y} 19:00 CEST: up to 1 host, 8 cores, 32 GiB, 0 GPUs.",
    ]


def test_last_day_of_the_calendar_is_shown(pool):
    last = datetime(9999, 12, 31, 23, tzinfo=UTC)
    assert "From 31 Dec 9999" in pool(starting(last), "--display-tz", "Asia/Tokyo").out


@pytest.mark.parametrize("stale", [False, True])
def test_pool_is_stale_once_a_time_has_passed(pool, stale):
    data = starting(NEXT_YEAR.replace(year=2020) if stale else NEXT_YEAR)
    assert json.loads(pool(data, "-o", "json").out) == {"stale": stale, **json.loads(data["pool.json"])}
    text = pool(data)
    assert (text.status, text.out.startswith("Stale: "), "Now" in text.out) == (0, stale, not stale)


@pytest.mark.parametrize(
    "text", [None, "", "[" * 9999, "[]", "{}", '{"updatedAt": "\\u001b[2J"}'], ids=range(6)
)
def test_missing_or_damaged_pool_is_an_error(pool, text):
    ended = pool(None if text is None else {"pool.json": text})
    assert (ended.status, ended.out) == (1, "")
    assert ("has no pool" if text is None else "is damaged") in ended.err


@pytest.mark.one_way("only Cluster API is uninstalled without a controller")
@pytest.mark.parametrize(
    ("options", "left", "named"),
    [
        (("--yes", "--allow-local-child"), [False, False], False),
        (("--yes",), [False, True], True),
        (("--allow-local-child",), [True, True], False),
        (("--yes", "--allow-local-child", "-n", "default"), [True, True], False),
    ],
)
def test_uninstall_deletes_pools_with_the_last_machine(tmp_path, options, left, named):
    async def scenario():
        async with site(start=False) as here:
            servers = (here.management, here.child)
            here.add_machine()
            other = builders.scheduled_machine()
            here.management.create(other["apiVersion"], "scheduledmachines", other, "default")
            for server in servers:
                publish(server, starting(NEXT_YEAR))
            ended = await run_on(here.management, tmp_path, "uninstall", *options)
            assert (ended.status, [bool(pools.data(server)) for server in servers]) == (0, left)
            assert (f"{NAMESPACE}/grid-kubeconfig may still have its pool" in ended.err) is named

    asyncio.run(scenario())
