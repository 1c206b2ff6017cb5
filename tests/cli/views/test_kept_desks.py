"""Each command names the end of `5spot-agent request --until`, also if another cause decides now."""

import json
from collections.abc import Iterator
from datetime import timedelta
from functools import cache
from pathlib import Path

import pytest

from fivespot.core import names
from fivespot.core.protocol.request import KEEP_REASON
from fivespot.core.times.instant import format_instant
from tests.cli.running import lines, one_line, run, written
from tests.cli.views.settled_desks import END, KEPT, NOW, settled
from tests.support import builders
from tests.support.builders import Manifest
from tests.support.desks import nights, plain_desk, reclaimed, serving, stored
from tests.support.faultyapi.server import FakeApi

pytestmark = pytest.mark.quick(0)
ALWAYS = builders.reference("toggle", "ManualSpotSchedule")
HOLDS = {"held": "process-match: steam", "kept": KEEP_REASON}
"""Both holds end in an hour. The window of the desk `late` begins in two, and each keep ends in nine."""
DESKS = (*HOLDS, "late")


def after(hours: float) -> str:
    return format_instant(NOW + timedelta(hours=hours))


def _held(name: str, reason: str) -> Manifest:
    machine = reclaimed(plain_desk(name, schedule=ALWAYS, reclaim={"rejoinAfter": "1h"}), reason)
    times = {"observedAt": after(0), "holdUntil": after(1)}
    machine["status"]["reclaim"] |= times | {"history": [{"observedAt": after(0), "heldAt": after(0)}]}
    return machine


@cache
def fleet() -> list[Manifest]:
    window = nights(*(after(hours)[11:16] for hours in (2, 14)), "UTC")
    machines = (*(_held(*each) for each in HOLDS.items()), plain_desk("late", reclaim={}))
    return [*stored([builders.manual(), window], NOW), *(settled(it, None, KEPT, window) for it in machines)]


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeApi]:
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    with serving(json.loads(json.dumps(fleet())), tmp_path / "kubeconfig") as found:
        yield found


def test_forecasts_lend_no_desk_before_the_owners_end(server: FakeApi, tmp_path: Path) -> None:
    found = json.loads(run("status", "-o", "json").out)
    first = {"at": END, "change": "join", "machines": [f"default/{name}" for name in DESKS]}
    assert (found["nextChanges"][0], found["attention"]) == (first, [])
    simulated = run("simulate", written(tmp_path, *fleet()), "--for", "12h").out
    assert [line.split()[0] for line in lines(simulated, " Active ")] == [END] * len(DESKS)
    edited = written(tmp_path, plain_desk("late", schedule=ALWAYS, reclaim={}))
    assert json.loads(run("diff", edited, "-o", "json").out)["joinNow"] == []
    assert one_line(run("doctor").out, "ok", "3 machines, all valid")


def test_explain_agrees_at_any_hour(server: FakeApi, subtests: pytest.Subtests) -> None:
    for name in DESKS:
        for at in ((), *(("--at", after(hours)) for hours in (0.5, 1.5, 3))):
            with subtests.test(name, at=at):
                found = json.loads(run("explain", name, *at, "-o", "json").out)
                assert (found["up"], found["until"], found["keptUntil"]) == (False, END, END)
                text = run("explain", name, *at).out
                assert lines(text, "  next  ", END) or one_line(text, "  owner  ", END)
                assert "  up " not in one_line(text, "  next  ")
        text = run("explain", name, "--at", after(9)).out
        assert ("should be up" in text, "kept closed" in text, END in text) == (True, False, True)


def test_changes_and_lists_name_the_owners_end(server: FakeApi, subtests: pytest.Subtests) -> None:
    listed = json.loads(run("reclaim", "status", "-o", "json").out)["machines"]
    assert [it.get("keptUntil") for it in listed] == [END] * len(HOLDS)
    assert len(lines(run("reclaim", "status").out, f"; the owner keeps it until {END}")) == len(HOLDS)
    for line in ("override {} on", "reclaim release {} --dry-run", "reclaim release {}"):
        for name in DESKS:
            with subtests.test(line.format(name)):
                done = run(*line.format(name).split())
                assert END in (done.out + done.err).partition("Its owner still comes first")[2]


@pytest.mark.parametrize("has_pods", [True, False])
def test_request_on_a_closed_node_needs_pods(server: FakeApi, has_pods: bool) -> None:
    store = server.world.store
    uid = server.create("v1", "nodes", {"metadata": {"name": "late"}})["metadata"]["uid"]
    status = store.get("scheduledmachines.5spot.finos.org", ("default", "late"))["status"]
    status["lastNode"] |= {"uid": uid}
    pods = {"type": "NodeUndisturbed", "status": "False", "reason": "PodsOnClosedNode"}
    status["conditions"] += [status["conditions"][0] | pods] * has_pods
    done = run("reclaim", "request", "late")
    said = "will end the pods on its closed Node" if has_pods else "is not lent"
    assert (done.status, said in done.out + done.err) == (int(not has_pods), True)
    marks = store.get("nodes", ("", "late"))["metadata"].get("annotations") or {}
    assert (names.RECLAIM_REQUESTED in marks) is has_pods
