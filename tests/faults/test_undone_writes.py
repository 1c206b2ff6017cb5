"""Another program undoes our writes to a Node at once. The controller slows down, and reports it."""

import asyncio
import copy
from collections.abc import Callable
from itertools import pairwise
from typing import Any

import pytest

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core import names
from tests.support.faultyapi.faults import Answer
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.scenario import DESK

pytestmark = pytest.mark.usefixtures("way")
UNDONE = "another program keeps undoing"
TAINT = {"key": "desk", "effect": "NoSchedule"}


class Tool:
    """A controller that applies `undo` to the Node 50 ms after each change. `times` has when it did."""

    def __init__(self, here: Lab, undo: Callable[[Object], object]) -> None:
        self._here, self._undo = here, undo
        self.times: list[float] = []
        self.stop = here.child.world.store.listen(self._changed)
        self._act()

    def _changed(self, change: Revision) -> None:
        if change.resource == "nodes":
            asyncio.get_running_loop().call_later(0.05, self._act)

    def _act(self) -> None:
        if found := self._here.node():
            self._undo(node := copy.deepcopy(found))
            if node != found:
                self.times.append(self._here.clock.monotonic())
                self._here.child.world.store.put("nodes", ("", DESK), node)


def _without_taint(key: str) -> Callable[[Object], object]:
    def undo(node: Object) -> None:
        if taints := node["spec"].get("taints"):
            node["spec"]["taints"] = [taint for taint in taints if taint["key"] != key]

    return undo


def _without_label(node: Object) -> None:
    node["metadata"].get("labels", {}).pop(names.LENT_LABEL_AND_TAINT, None)


def _without_cordon(node: Object) -> None:
    node["spec"].pop("unschedulable", None)


def _without_closing(node: Object) -> None:
    _without_cordon(node)
    _without_taint(names.CLOSED_TAINT)(node)


async def _lent(here: Lab, **spec: Any) -> None:
    here.add_machine(**spec)
    await here.start_controller()
    await here.until_phase("Active")
    await here.rest(5)


def _warnings(here: Lab) -> list[Object]:
    events = (event for _, event in here.management.world.store.items("events.events.k8s.io"))
    return [event for event in events if event["type"] == "Warning" and UNDONE in event["note"]]


def _requests(here: Lab) -> int:
    return len(here.management.writes) + len(here.child.writes)


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "what",
    [
        pytest.param(
            names.CLOSED_TAINT, marks=pytest.mark.one_way("only a plain Node has it", way=PlainNodeWay)
        ),
        "desk",
        names.LENT_LABEL_AND_TAINT,
        "cordon",
    ],
)
@story_of_a_lab
async def test_undone_write_slows_down_and_is_reported(here: Lab, *, what: str) -> None:
    await _lent(here, nodeTaints=[TAINT], nodeDrainTimeout="1h", gracefulShutdownTimeout="1h")
    if what == "cordon":
        here.add_pod("protected")
        here.protect_pods()
    if what in (names.CLOSED_TAINT, "cordon"):
        here.schedule(active=False)
        await here.rest(10)
    tool = Tool(
        here,
        {names.LENT_LABEL_AND_TAINT: _without_label, "cordon": _without_cordon}.get(
            what, _without_taint(what)
        ),
    )
    await here.rest(5)
    assert 4 <= len(tool.times) <= 12
    await here.rest(115)
    assert UNDONE in here.status()["message"]
    assert what in here.status()["message"]
    assert here.condition("AsWanted")["status"] == "False"
    phases = here.phases()
    await here.rest(200)
    pauses = [round(after - before) for before, after in pairwise(tool.times)]
    assert (pauses[-3:], len(pauses) < 24) == ([60, 60, 60], True)
    assert here.phases() == phases, "the report is steady"
    assert len(_warnings(here)) == 1
    tool.stop()
    await here.rest(130)
    assert UNDONE not in here.status()["message"]
    if what != "cordon":
        assert here.condition("AsWanted")["status"] == "True"
        before = _requests(here)
        await here.rest(400)
        assert _requests(here) == before


@pytest.mark.quick(1)
@story_of_a_lab
async def test_pods_are_evicted_while_the_cordon_waits(here: Lab) -> None:
    await _lent(here)
    here.pod("protected")
    here.budget("protected", 0)
    tool = Tool(here, _without_closing)
    here.schedule(active=False)
    await here.rest(70)
    before = len(tool.times)
    here.pod("late")
    await here.rest(2)
    assert (here.evicted(), len(tool.times)) == (["late"], before)


@pytest.mark.quick(0)
@pytest.mark.parametrize("kill", [False, True], ids=["reclaim", "kill switch"])
@story_of_a_lab
async def test_owner_does_not_wait_for_a_paced_write(here: Lab, *, kill: bool) -> None:
    await _lent(here, reclaim={})
    here.add_pod("protected")
    here.protect_pods()
    tool = Tool(here, _without_closing)
    here.schedule(active=False)
    await here.rest(70)
    before = len(tool.times)
    if kill:
        here.edit(killSwitch=True)
    else:
        at = here.child.world.now()
        here.change_node(annotations={names.RECLAIM_REQUESTED: "true", names.RECLAIM_REQUESTED_AT: at})
    await here.rest(2)
    if not (kill and here.way.resets):
        assert len(tool.times) > before
        assert all("deletionTimestamp" in pod["metadata"] for _, pod in here.child.world.store.items("pods"))
    await here.rest(40)
    assert not here.made()
    assert not here.status().get("lentSince")
    assert len(tool.times) - before < 30


@pytest.mark.quick(0)
@story_of_a_lab
async def test_many_quick_loans_are_not_slowed_down(here: Lab) -> None:
    await _lent(here, nodeTaints=[TAINT])
    took = []
    for _ in range(10):
        begun = here.clock.monotonic()
        here.edit(enabled=False)
        await here.until_phase("Disabled")
        here.edit(enabled=True)
        await here.until_phase("Active")
        took.append(round(here.clock.monotonic() - begun))
    assert max(took) <= took[0] + 1, took


@pytest.mark.quick(1)
@pytest.mark.parametrize("code", [409, 500])
@story_of_a_lab
async def test_refused_writes_are_not_taken_for_undone(here: Lab, code: int) -> None:
    await _lent(here)
    refusal = here.child.faults.add(Answer(code), times=8, verb="patch", resource="nodes")
    here.edit(enabled=False)
    await here.until_phase("Disabled")
    refusal.remove()
    await here.rest(40)
    assert (here.condition("AsWanted")["status"], _warnings(here)) == ("True", [])
