"""`explain` names the borrowers' pods on a lent host, and takes a host's name as its sheet spells it."""

import asyncio
import json
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from fivespot.core.names import MIRROR_POD
from tests.cli.running import Ended, lines, one_line, run, written
from tests.support import builders
from tests.support.desks import MONDAY, nights, placed, plain_desk, serving, stored
from tests.support.faultyapi.faults import Silence
from tests.support.site import scenario
from tests.support.site.scenario import DESK, NAMESPACE, HandClock
from tests.support.site.site import Site, running, site

type Explain = Callable[..., Awaitable[Ended]]


def with_lent_desk(folder: Path, check: Callable[[Site, Explain], Awaitable[None]]) -> None:
    async def explain(*options: str) -> Ended:
        done = await asyncio.to_thread(
            run, "explain", f"{NAMESPACE}/{DESK}", "--allow-local-child", "--kubeconfig", kubeconfig, *options
        )
        assert done.status == 0, done.err
        return done

    async def story() -> None:
        async with site(start=False, clock=HandClock(datetime.now(UTC))) as here:
            async with running(here):
                here.add_machine()
                await here.until_phase("Active")
            kubeconfig.write_text(here.management.kubeconfig())
            await check(here, explain)

    kubeconfig = folder / "kubeconfig"
    scenario.run(story())


async def pods_of(explain: Explain) -> list[str] | None:
    return json.loads((await explain("-o", "json")).out).get("pods")


@pytest.mark.usefixtures("way")
def test_only_pods_of_borrowers_are_named(tmp_path: Path) -> None:
    async def check(here: Site, explain: Explain) -> None:
        here.add_pod("logs", owner="logs", kind="DaemonSet")
        here.add_pod("static", annotations={MIRROR_POD: "1"})
        here.add_pod("elsewhere", node="server")
        here.add_pod("done")
        store, key = here.child.world.store, ("default", "done")
        store.put("pods", key, builders.changed(store.get("pods", key), {"status.phase": "Succeeded"}))
        assert await pods_of(explain) == []
        here.add_pod("job-10")
        here.add_pod("job-9")
        assert await pods_of(explain) == ["default/job-9", "default/job-10"]
        one_line((await explain()).out, "pods now", "default/job-9, default/job-10")

    with_lent_desk(tmp_path, check)


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
@pytest.mark.parametrize("cause", ["forbidden", "no answer"])
def test_unread_pods_are_left_out(tmp_path: Path, cause: str) -> None:
    async def check(here: Site, explain: Explain) -> None:
        here.add_pod("job")
        allowed = await explain()
        if cause == "forbidden":
            here.child.authorizer = lambda _, asked: asked.resource != "pods"
            assert await pods_of(explain) is None
        else:
            here.child.faults.add(Silence(), times=None, verb="list", resource="pods")
        unread = await explain()
        assert (lines(unread.out, "pods now"), unread.err) == ([], allowed.err)

    with_lent_desk(tmp_path, check)


@pytest.mark.quick(0)
def test_pods_of_a_host_that_is_not_lent_are_not_read(tmp_path: Path) -> None:
    at_noon = stored([nights(), plain_desk("pc-01")], MONDAY + timedelta(hours=12))
    with serving(at_noon, tmp_path / "kubeconfig"):
        done = run("explain", "PC_01", "-o", "json", "--kubeconfig", tmp_path / "kubeconfig")
    found = json.loads(done.out)
    assert (found["machine"], "pods" in found) == ("default/pc-01", False)


@pytest.mark.quick(1)
@pytest.mark.parametrize("cell", ["PC_01", "Lab PC 3", "Büro.Example.COM", f"{'Long ' * 12}1.example.com"])
def test_cell_of_the_sheet_finds_its_machine(tmp_path: Path, cell: str) -> None:
    sheet, fleet = tmp_path / "hosts.csv", tmp_path / "fleet.yaml"
    sheet.write_text(f"node\n{cell}\nother\n", encoding="utf-8")
    fleet.write_text(run("init", sheet, "--timezone", "UTC").out)
    for command in ("explain", "history"):
        done = run(command, cell, "-f", fleet)
        assert (done.status, "other" in done.out.split()[0]) == (0, False), done.err


def test_name_in_two_namespaces_is_refused(tmp_path: Path) -> None:
    room = [nights(), plain_desk("pc-01")]
    fleet = written(tmp_path, *room, *placed("lab", room))
    done = run("explain", "PC_01", fleet)
    assert (done.status, "default/pc-01, lab/pc-01" in done.err) == (2, True)
    assert run("explain", "lab/PC_01", fleet).out.startswith("lab/pc-01 ")


def test_valid_name_means_itself(tmp_path: Path) -> None:
    names = ["pc-1", "pc--1", "pc.1"]
    fleet = written(tmp_path, nights(), *map(plain_desk, names))
    assert [run("explain", name, fleet).out.split()[0] for name in names] == [f"default/{it}" for it in names]


def test_command_that_changes_takes_only_the_exact_name() -> None:
    done = run("kill-switch", "desk-1*")
    assert (done.status, "not a valid name" in done.err) == (2, True)
